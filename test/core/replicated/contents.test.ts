import fc from 'fast-check';
import { expect, it } from 'vitest';
import { codeIn } from '../../../core/replicated/carried.js';
import { runCommand, runRead, type Code } from '../../../core/replicated/code.js';
import { bytesOf, closeContents, digestOf, openContents } from '../../../core/replicated/contents.js';
import { cutPart, FIRST_CURSOR, joinPart, type Cursor } from '../../../core/replicated/parts.js';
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
  (lists, at) => {
    const seen: unknown[] = [];
    lists.forEach((_, each) => seen.push(each) < 3 && lists.delete(at) && lists.set(at, []));
    return seen;
  },
);

it('a stored map behaves as a Map, across commands and snapshots', () => {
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
          const replica = { ...firstReplica(code, []), contents: closeContents(state) };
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

  expect(runRead({ ...code, reads }, code.initial, 'large', null, false)).toContain('limitReached');
  expect(runRead(code, code.initial, 'constructor', null, false)).toContain(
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
  expect(cluster.ask({ command: 'x'.repeat(2 << 20) })).toMatchObject({ code: 'invalidInput' });
});
