import { describe, expect, it } from 'vitest';
import { mapGet } from '../../../core/collections/ordered-map.js';
import { logIndex } from '../../../core/machine/units.js';
import { KeyValueCode, SetFlag, type Reclaim } from '../../../core/operations/command.js';
import { LockCode } from '../../../core/operations/lock-command.js';
import { TransactionCode } from '../../../core/operations/transaction-command.js';
import { MAX_RECLAIMED_PAGES } from '../../../core/partition/dead/reclaim.js';
import { applyCommand } from '../../../core/partition/partition.js';
import { pageName, type HistoryPage } from '../../../core/partition/mvcc/archived-revisions.js';
import { mapSet } from '../../../core/collections/ordered-map.js';
import { baseOf, observationOf, revisionIn } from '../../../core/transactions/key-view.js';
import {
  acquire,
  bytes,
  get,
  pagedPartition,
  release,
  remove,
  set,
  stamp,
  type PartitionUnderTest,
} from './support.js';
import { atOnce, HERE, prepareElsewhere, put, sawRange, validate } from './transaction-support.js';

const LATER = 1_000_000;
const STRIP = { keys: ['k'], locks: [], stripBeforeMs: LATER, removeBeforeMs: 0 };
const REMOVE = { ...STRIP, removeBeforeMs: LATER };

function reclaim(partition: PartitionUnderTest, rules: Reclaim) {
  return partition.apply({ type: 'GetFloor' }, { reclaim: rules });
}

/** Writes the key `k` `writes` times, and then deletes it. */
function deleted(writes = 2, kept = new Map<number, Uint8Array>()) {
  const partition = pagedPartition(kept);
  let livedAt = stamp(0);
  for (let i = 0; i < writes; i += 1) livedAt = partition.apply(set('k', bytes(i))).outcome.lastModified;
  return { partition, livedAt, diedAt: partition.apply(remove('k')).outcome.lastModified };
}

function expired() {
  const partition = pagedPartition();
  const livedAt = partition.apply(set('k', bytes(1), { expiresMs: 1 })).outcome.lastModified;
  partition.apply(get('k'), { lapsed: [{ space: 'key', name: 'k', armedAt: logIndex(1) }] });
  return { partition, livedAt, diedAt: partition.state.lastModified };
}

describe('a key that is stripped', () => {
  it('loses its history and its archived revisions, and keeps its revision', () => {
    const kept = new Map<number, Uint8Array>();
    const { partition, livedAt, diedAt } = deleted(70, kept);
    expect(kept.size).toBeGreaterThan(1);

    reclaim(partition, STRIP);

    expect([kept.size, mapGet(partition.state.keys, 'k')?.history]).toEqual([0, []]);
    expect(partition.read(get('k', { revision: 69 })).code).toBe(KeyValueCode.errored);
    expect(partition.read(get('k', { at: livedAt })).code).toBe(KeyValueCode.errored);
    expect(partition.read(get('k', { at: diedAt })).code).toBe(KeyValueCode.doesNotExist);
    expect(partition.apply(set('k', null)).outcome.revision).toBe(71);
  });

  it('is never read as a key without a value, also after it is written again', () => {
    const { partition, livedAt, diedAt } = expired();
    const codes = () =>
      [{ revision: 0 }, { at: livedAt }, { at: diedAt }].map((of) => partition.read(get('k', of)).code);

    reclaim(partition, STRIP);

    const expected = [KeyValueCode.errored, KeyValueCode.errored, KeyValueCode.doesNotExist];
    expect([mapGet(partition.state.keys, 'k')?.value, codes()]).toEqual([null, expected]);
    for (let i = 0; i < 40; i += 1) partition.apply(set('k', bytes(2)));
    expect(codes()).toEqual(expected);
  });

  it('needs several commands if its history is very long', () => {
    const { partition } = deleted(40);
    const { past } = partition.state;
    const page = mapGet(past?.pages ?? (undefined as never), pageName('k', 0)) as HistoryPage;
    let pages = past?.pages ?? (undefined as never);
    for (let i = 1; i < MAX_RECLAIMED_PAGES + 5; i += 1)
      pages = mapSet(pages, pageName('k', i), { ...page, oldest: i as never });
    const command = {
      requestId: 'r' as never,
      basis: logIndex(41),
      stampedAt: stamp(5_000),
      reclaim: REMOVE,
    };
    const step = (state: typeof partition.state) =>
      applyCommand(state, logIndex(state.applied + 1), { ...command, operation: { type: 'GetFloor' } }, 9)
        .state;

    const first = step({ ...partition.state, past: { pages, written: pages.size } });
    const second = step(first);

    expect([first, second].map((state) => [state.keys.size, state.past?.pages.size])).toEqual([
      [1, 5],
      [0, 0],
    ]);
  });
});

describe('a dead key stays', () => {
  const protections: Record<string, (made: ReturnType<typeof deleted>) => unknown> = {
    'under a hold of a time at which it lived': ({ partition, livedAt }) =>
      partition.apply({ type: 'SetFloor', group: HERE, timestamp: livedAt, position: logIndex(1) }),
    'under a write intent': ({ partition }) =>
      partition.apply(prepareElsewhere('t', { writes: [put('k', null)] })),
    'while its range is sent': ({ partition }) =>
      partition.apply({
        type: 'BeginSending',
        group: HERE,
        move: 1,
        span: { keySpace: 'k', start: '', end: '' },
      }),
    'if it was written again': ({ partition }) => partition.apply(set('k', null)),
  };

  it.each(Object.entries(protections))('%s', (_, protect) => {
    const made = deleted();
    protect(made);

    reclaim(made.partition, REMOVE);

    expect(made.partition.read(get('k', { at: made.livedAt })).value).toEqual(bytes(1));
  });

  it('until it is old enough', () => {
    const { partition, diedAt } = deleted();

    reclaim(partition, { ...STRIP, stripBeforeMs: diedAt.wall, removeBeforeMs: diedAt.wall });

    expect(mapGet(partition.state.keys, 'k')?.history).toHaveLength(2);
  });
});

describe('after a key is removed', () => {
  it('it counts as never written, and begins above its old revisions', () => {
    const { partition } = deleted();
    const flags = SetFlag.ifEqualToRevision;

    reclaim(partition, REMOVE);

    expect(partition.state.keys.size).toBe(0);
    expect(partition.apply(set('k', null, { flags, compareRevision: 2 })).outcome).toMatchObject({
      code: KeyValueCode.notSet,
      revision: -1,
    });
    expect(partition.apply(set('k', null, { flags, compareRevision: -1 })).outcome.revision).toBe(3);
  });

  it('reads and scans of a time at which it lived are refused, and later ones are answered', () => {
    const { partition, livedAt, diedAt } = deleted();
    const codes = () =>
      [livedAt, diedAt].flatMap((at) => [
        partition.read(get('k', { at })).code,
        partition.read({ type: 'Scan', prefix: 'k', limit: 5, at }).code,
      ]);

    reclaim(partition, REMOVE);

    const { errored, doesNotExist, got } = KeyValueCode;
    expect(codes()).toEqual([errored, errored, doesNotExist, got]);
    partition.apply(set('k', null));
    expect(codes()).toEqual([errored, errored, doesNotExist, got]);
    expect(partition.read(get('k', { revision: 1 })).code).toBe(errored);
  });

  it('a transaction is told the revision that its new key gets', () => {
    const { partition } = deleted();
    reclaim(partition, REMOVE);
    const base = baseOf(partition.read({ ...get('new'), tombstone: true }));
    const view = { key: 'new', participant: { group: HERE }, base, observed: true };
    const staged = put('new', null);

    partition.apply(atOnce('t', { writes: [staged], reads: [observationOf(view)] }));

    expect([revisionIn(view), revisionIn({ ...view, staged })]).toEqual([-1, 3]);
    expect(partition.read(get('new')).revision).toBe(3);
  });

  it('a transaction is aborted that saw it absent before its whole life', () => {
    const { partition } = deleted();
    reclaim(partition, REMOVE);
    const base = baseOf(partition.read({ ...get('k'), tombstone: true }));
    const reads = [observationOf({ key: 'k', participant: { group: HERE }, base, observed: true })];
    const all = [reads, [sawRange(partition.state, 'k')]];
    const codes = () => all.map((each) => partition.read(validate('t', each)).code);
    expect(codes()).toEqual([TransactionCode.done, TransactionCode.done]);

    partition.apply(set('k', null));
    partition.apply(remove('k'));
    reclaim(partition, REMOVE);

    expect(codes()).toEqual([TransactionCode.aborted, TransactionCode.aborted]);
  });

  it('the target of a move takes the floors of its source', () => {
    const { partition: source } = deleted();
    const target = pagedPartition();
    const move = { group: HERE, move: 1, span: { keySpace: 'k', start: '', end: '' } };
    reclaim(source, REMOVE);

    const { outcome } = source.apply({ type: 'BeginSending', ...move });
    target.apply({
      type: 'BeginReceiving',
      ...move,
      isExclusive: false,
      ...{ removed: (outcome as never)['removed'] },
    });

    expect(target.apply(set('k', null)).outcome.revision).toBe(3);
  });
});

it('a free lock is removed, a held one is not, and no token repeats', () => {
  const partition = pagedPartition();
  const owner = bytes(1);
  for (let i = 0; i < 3; i += 1) {
    partition.apply(acquire('free', owner));
    partition.apply(release('free', owner));
  }
  partition.apply(acquire('held', owner));

  reclaim(partition, { ...REMOVE, keys: [], locks: ['free', 'held'] });

  expect(partition.state.locks.size).toBe(1);
  expect(partition.apply(acquire('held', bytes(2))).outcome.code).toBe(LockCode.busy);
  expect(partition.apply(acquire('free', owner)).outcome.fencingToken).toBe(3);
});
