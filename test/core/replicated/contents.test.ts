import fc from 'fast-check';
import { expect, it, vi } from 'vitest';
import { readValue, writeValue } from '../../../core/data/tagged-json.js';
import { codeIn } from '../../../core/replicated/carried.js';
import { runCommand, runRead, type Code } from '../../../core/replicated/code.js';
import {
  bytesOf,
  closeContents,
  digestOf,
  openContents,
  type Contents,
} from '../../../core/replicated/contents.js';
import { copyOf } from '../../../core/data/copies.js';
import { isUnchanged } from '../../../core/replicated/unchanged.js';
import { cutPart, FIRST_CURSOR, joinPart, type Cursor } from '../../../core/replicated/parts.js';
import { closeWithPatch, patched } from '../../../core/replicated/patch.js';
import { problemWithRequest, type Request } from '../../../core/replicated/protocol.js';
import { firstReplica, type Replica } from '../../../core/replicated/replica.js';
import { defined } from '../../support/defined.js';
import { handCluster, map } from './cluster.js';

type Lists = Map<unknown, number[]>;
const code = defined(codeIn(map));
const key = fc.constantFrom<unknown>(
  'a',
  '1',
  1,
  1n,
  0,
  -0,
  NaN,
  null,
  undefined,
  true,
  '',
  '__proto__',
  '\ud800',
);
const action = fc.constantFrom<(lists: Lists, at: unknown) => unknown>(
  (lists, at) => lists.set(at, [1]).size,
  (lists, at) => lists.get(at)?.push(2),
  (lists, at) => [lists.has(at), lists.delete(at), lists.has({})],
  (lists, at) => at === '' && lists.clear(),
  (lists) => [...lists.values()].map((list) => list.push(3)),
  (lists) => [...lists].map(([at, list]) => list === lists.get(at)),
  (lists) => [...lists].map(([at, list]) => lists.delete(at) && lists.set(at, list).size),
  (lists, at) => {
    const seen: unknown[] = [];
    lists.forEach((_, each) => seen.push(each) < 3 && lists.delete(at) && lists.set(at, []));
    return seen;
  },
);

it('a stored map behaves as a Map, across commands, patches and snapshots', () => {
  fc.assert(
    fc.property(
      fc.array(fc.array(fc.tuple(action, key))),
      fc.integer({ min: 1, max: 300 }),
      (commands, partBytes) => {
        const lists: Lists = new Map();
        let contents = closeContents({ lists });
        for (const command of commands) {
          const state = openContents(contents);
          for (const [act, at] of command) expect(act(state['lists'] as Lists, at)).toEqual(act(lists, at));
          const closed = closeWithPatch(contents, state);
          const replica = { ...firstReplica(code, []), contents: patched(contents, closed.patch) };
          expect([...(openContents(closed.contents)['lists'] as Lists)]).toEqual([...lists]);
          let joined: Replica | undefined;
          for (let cursor: Cursor | null = FIRST_CURSOR; cursor !== null;) {
            const cut = cutPart(replica, cursor, partBytes);
            [joined, cursor] = [joinPart(joined, cut.part), cut.next];
          }
          ({ contents } = defined(joined));

          expect([...(openContents(contents)['lists'] as Lists)]).toEqual([...lists]);
          expect([bytesOf(replica.contents), digestOf(replica.contents)]).toEqual([
            bytesOf(contents),
            digestOf(contents),
          ]);
        }
      },
    ),
  );
});

it('a scan sees the changes of a command, but not those of a read or of a refused command', () => {
  const accounts = () => new Map(Array.from({ length: 2_000 }, (_, id) => [id, { sum: 1 }]));
  const open = (contents: Contents) => openContents(contents) as { all: ReturnType<typeof accounts> };
  const total = (contents: Contents) =>
    [...open(contents).all.values()].reduce((all, { sum }) => all + sum, 0);
  const before = closeContents({ all: accounts() });
  const state = open(before);

  for (const [id, account] of state.all) if (id % 1_000 === 7) account.sum += 1;
  const { contents, patch } = closeWithPatch(before, state);

  expect([total(before), total(contents), patch.edits.length]).toEqual([2_000, 2_002, 2]);
});

it('a second scan neither decodes nor encodes the entries that it does not change', () => {
  const contents = closeContents({
    all: new Map(Array.from({ length: 500 }, (_, id) => [id, { id, tags: ['a'] }])),
  });
  const scan = () => {
    const state = openContents(contents);
    expect([...(state['all'] as Lists)]).toHaveLength(500);
    closeContents(state);
  };
  scan();
  using parse = vi.spyOn(JSON, 'parse');
  using stringify = vi.spyOn(JSON, 'stringify');

  scan();

  expect(parse.mock.calls.length + stringify.mock.calls.length).toBeLessThan(10);
});

const data = fc.anything({ withMap: true, withSet: true, withDate: true, withBigInt: true, maxDepth: 2 });

it('a copy equals its original, and counts as unchanged only with the same encoding', () => {
  const similar = fc.constantFrom<unknown>(
    { a: 1, b: 2 },
    { b: 2, a: 1 },
    { a: 1 },
    [0],
    [-0],
    new Set([0]),
    Uint8Array.of(0),
    Uint8Array.of(1),
    new Date(0),
    new Date(1),
  );
  fc.assert(
    fc.property(fc.oneof(data, similar), fc.oneof(data, similar), (one, other) => {
      const original = readValue(writeValue(one));

      expect(writeValue(copyOf(original))).toBe(writeValue(one));
      expect(!isUnchanged(original, other) || writeValue(other) === writeValue(one)).toBe(true);
    }),
    { numRuns: 2_000 },
  );
});

it('a patch turns any fields and maps into any others', () => {
  const field = fc.oneof(
    data.map((value) => [value]),
    fc.constantFrom('\\",😀'.repeat(300), '\\",😁'.repeat(301), new Map([[1, 2]])),
  );
  const name = fc.constantFrom('a', 'b', '1', '$c');
  fc.assert(
    fc.property(fc.dictionary(name, field), fc.dictionary(name, field), name, (first, changes, moved) => {
      const before = closeContents(first);
      const state = openContents(before);
      const { contents, patch } = closeWithPatch(before, { ...state, b: state[moved], ...changes });

      expect(writeValue(openContents(patched(before, patch)))).toBe(writeValue(openContents(contents)));
    }),
  );
});

it('a patch has only the changed parts of large fields', () => {
  const list = Array.from({ length: 5_000 }, (_, i) => i);
  const { patch } = closeWithPatch(closeContents({ count: 1, list }), { count: 2, list: [...list, 7] });

  expect(JSON.stringify(patch).length).toBeLessThan(200);
});

it.each<[string, Code['apply']]>([
  ['state.count is an instance of URL', (state) => void (state['count'] = new URL('http://a'))],
  ['an object as a key', (state) => void (state['values'] as Lists).set({}, [])],
  [
    'split it into several entries',
    (state) => void (state['values'] as Map<number, string>).set(1, 'x'.repeat(4 << 20)),
  ],
  ['keep what grows in a Map', (state) => void (state['count'] = 'x'.repeat(4 << 20))],
  ['the reply has 262146 bytes', () => 'x'.repeat(256 << 10)],
  ['needs new Map(map) first', (state) => Object.assign(state, structuredClone(state))],
  ['remove `async`', () => Promise.reject(new Error('late'))],
])('a command is refused with "%s"', (reason, apply) => {
  const { contents, outcome } = runCommand({ ...code, apply }, code.initial, null, {
    now: 0,
    version: 1,
    maxBytes: code.maxBytes,
    isForDebugger: false,
  });

  expect(outcome).toContain(reason);
  expect(contents).toBe(code.initial);
});

it('a read has a limit, and only the names of `reads`', () => {
  const reads = new Map([['large', () => 'x'.repeat(16 << 20)]]);

  expect(runRead({ ...code, reads }, code.initial, 'large', null, { now: 0 }, false)).toContain(
    'limitReached',
  );
  expect(runRead(code, code.initial, 'constructor', null, { now: 0 }, false)).toContain(
    'its reads are: count, now, keys',
  );
});

it('each request is refused with a reason or answered, and none is that of an operator', () => {
  const cluster = handCluster();
  const value = fc.oneof(
    fc.anything({ withMap: true, withBigInt: true }),
    fc.nat(2),
    fc.record({ id: fc.string(), number: fc.nat(3), since: fc.nat() }),
  );
  const field = fc.constantFrom(
    'command',
    'commands',
    'session',
    'read',
    'input',
    'version',
    'idempotencyKey',
    'position',
    'change',
    'upgrade',
    'handOver',
  );

  fc.assert(
    fc.property(fc.oneof(value, fc.dictionary(field, value, { maxKeys: 2 })), (request) => {
      if (problemWithRequest(request) !== undefined) return;
      expect(Object.keys(request as object).join()).not.toMatch(/change|upgrade|handOver/);
      expect(cluster.ask(request as Request, 2)).toBeDefined();
    }),
    { numRuns: 1_000 },
  );
  expect(cluster.ask({ command: 'x'.repeat(2 << 20) })).toMatchObject({ code: 'limitReached' });
});
