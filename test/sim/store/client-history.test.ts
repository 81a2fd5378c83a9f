import { describe, expect, it } from 'vitest';
import { nodeId, wallMs } from '../../../core/index.js';
import { checkClientHistory } from '../../../sim/store/client-history/check.js';
import type { ClientOperation, Guarantee, KeyWrite } from '../../../sim/store/client-history/history.js';

const time = (wall: number) => ({ node: nodeId(1), wall: wallMs(wall), counter: 0 });

/** An operation that takes 5 ms. */
function operation(invokedAt: number, more: Partial<ClientOperation>): ClientOperation {
  const common = {
    client: `c${invokedAt}`,
    kind: 'call',
    guarantee: 'atomic',
    outcome: 'committed',
  } as const;
  return { ...common, invokedAt, answeredAt: invokedAt + 5, reads: [], writes: [], ...more };
}

const write = (at: number, keys: string, more: Partial<ClientOperation> = {}) =>
  operation(at, { writes: [...keys].map((key) => ({ key, element: `${at}` })), ...more });

const read = (
  at: number,
  guarantee: Guarantee,
  lists: Record<string, number[]>,
  more: Partial<ClientOperation> = {},
) =>
  operation(at, {
    guarantee,
    reads: Object.entries(lists).map(([key, found]) => ({ key, found: found.map(String) })),
    ...more,
  });

const broken = (history: ClientOperation[], promises = {}) =>
  checkClientHistory(history, { keepsToDrift: true, ...promises }).map(({ property }) => property);

const STALE = 'clients see what was acknowledged';
const TORN = 'snapshots are of one time';

describe('lists', () => {
  it.each([
    ['atomic', [STALE]],
    ['each key', [STALE]],
    ['listing', [STALE]],
    ['past', []],
    ['stale', []],
  ] as const)('a read (%s) that lacks an acknowledged write breaks %j', (guarantee, expected) => {
    expect(broken([write(0, 'a'), read(10, guarantee, { a: [] }), read(20, 'atomic', { a: [0] })])).toEqual(
      expected,
    );
  });

  it('a listing that lacks a write is found although nobody reads that write', () => {
    expect(broken([write(0, 'a'), read(10, 'listing', { a: [] })])).toEqual([STALE]);
  });

  it.each([
    ['atomic', [STALE]],
    ['each key', []],
    ['listing', [TORN]],
    ['past', [TORN]],
    ['stale', []],
  ] as const)('a read (%s) of half a concurrent transaction breaks %j', (guarantee, expected) => {
    expect(broken([write(0, 'ab'), read(1, guarantee, { a: [0], b: [] })])).toEqual(expected);
  });

  it.each(['past', 'stale'] as const)('a %s read shows no later and no aborted write', (guarantee) => {
    expect(broken([read(0, guarantee, { a: [10] }), write(10, 'a')])).toEqual([STALE]);
    expect(broken([write(0, 'a', { outcome: 'aborted' }), read(10, guarantee, { a: [0] })])).toContain(STALE);
  });

  it('a listing may order two concurrent writes by their timestamps, against real time', () => {
    const listing = read(0, 'listing', { a: [], b: [30] }, { answeredAt: 50 });

    expect(broken([listing, write(10, 'a'), read(20, 'atomic', { a: [10], b: [] }), write(30, 'b')])).toEqual(
      [],
    );
  });

  it('a write with an unknown outcome may appear late, but not vanish', () => {
    const history = [
      write(0, 'a', { outcome: 'unknown', answeredAt: undefined }),
      read(10, 'listing', { a: [] }),
      read(20, 'listing', { a: [0] }),
    ];

    expect(broken(history)).toEqual([]);
    expect(broken([...history, read(30, 'listing', { a: [] })])).toEqual([STALE]);
  });

  it('a key exists only after a write', () => {
    const exists = (at: number) => operation(at, { reads: [{ key: 'a', found: 'exists' }] });

    expect(broken([write(10, 'a'), exists(20)])).toEqual([]);
    expect(broken([write(10, 'a'), exists(0)])).toEqual(['clients see only what was written']);
  });
});

describe('timestamps', () => {
  it('are the same for all keys of a commit', () => {
    const dated = (key: string, wall: number) => ({ key, found: ['0'], lastModified: time(wall) });

    expect(broken([write(0, 'ab'), operation(10, { reads: [dated('a', 1), dated('b', 2)] })])).toEqual([
      'a commit has one time',
    ]);
  });

  it.each([
    [99, [], true],
    [99, [0], false],
    [100, [], false],
    [100, [0], true],
  ])('of a commit at 100: a snapshot at %i with %j is right: %s', (wall, a, isRight) => {
    const history = [write(0, 'a', { at: time(100) }), read(10, 'past', { a }, { at: time(wall) })];

    expect(broken(history)).toEqual(isRight ? [] : ['a snapshot has the commits up to its time']);
  });
});

describe('times to live', () => {
  const LATE = 'a time to live counts from its commit';
  const timed = (at: number, key: string, timeToLiveMs: number, more: Partial<KeyWrite> = {}) =>
    operation(at, { writes: [{ key, element: `${at}`, timeToLiveMs, ...more }] });

  it('do not end early, unless clocks drift too much', () => {
    const history = (at: number) => [timed(0, 'b/a', 100), read(at, 'listing', { 'b/a': [] })];

    expect([broken(history(90)), broken(history(95))]).toEqual([['no key expires early'], []]);
    expect(broken(history(90), { keepsToDrift: false })).toEqual([]);
  });

  it('do not begin again', () => {
    const history = (guarantee: Guarantee) => [
      timed(0, 'b/a', 100),
      read(200, 'atomic', { 'b/a': [] }),
      read(300, guarantee, { 'b/a': [0] }),
    ];

    expect([broken(history('listing')), broken(history('stale'))]).toEqual([
      ['an expired key stays away'],
      [],
    ]);
  });

  it('end before a longer one of the same bucket that began later', () => {
    const history = (witness: string, ms: number, more = {}) => [
      timed(0, 'b/a', 100),
      timed(10, witness, ms),
      read(400, 'atomic', { [witness]: [] }),
      read(410, 'atomic', { 'b/a': [0] }, more),
    ];

    expect(broken(history('b/w', 300))).toEqual([LATE]);
    for (const allowed of [
      history('c/w', 300),
      history('b/w', 150),
      history('b/w', 300, { isFromFollower: true }),
    ])
      expect(broken(allowed)).toEqual([]);
  });

  it('are reported from the commit on, unless they extend a key', () => {
    const shown = operation(10, {
      reads: [{ key: 'b/a', found: ['0'], lastModified: time(1), expires: time(102) }],
    });

    expect(broken([timed(0, 'b/a', 100), shown])).toEqual([LATE]);
    expect(broken([timed(0, 'b/a', 100, { isExtension: true }), shown])).toEqual([]);
  });

  it('of an aborted write show no key', () => {
    const aborted = { ...timed(0, 'b/a', 100), outcome: 'aborted' } as const;

    expect(broken([aborted, read(10, 'stale', { 'b/a': [0] })])).toEqual([
      'clients see only what was written',
    ]);
  });
});
