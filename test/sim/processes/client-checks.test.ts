import { expect, it } from 'vitest';
import {
  judgeClients,
  NO_EFFECT,
  watchClients,
  type CallInput,
  type ClientFact,
} from '../../../sim/store/processes/client-checks.js';

const sees = (revision: number, value = 'v'): ClientFact => ({ type: 'sees', key: 'k', revision, value });

it.each<[string, ClientFact, ClientFact]>([
  ['one holder at a time', { type: 'holds', token: 2 }, { type: 'holds', token: 1 }],
  [
    'a lease counts from its request',
    { type: 'holds', token: 1, endsAfterMs: 1_000 },
    { type: 'holds', token: 2, endsAfterMs: 1_001 },
  ],
  ['a watch gives each change once', sees(1), sees(3)],
  ['a watch gives each change once', sees(1), sees(1)],
  ['a revision has one value', { type: 'wrote', key: 'k', revision: 1, value: 'other' }, sees(1)],
])('facts can break "%s"', (property, first, second) => {
  const watcher = watchClients(['alice']);
  const note = (fact: ClientFact) => watcher.note?.({ ...fact, process: 'alice', atMs: 0 });

  expect([note({ type: 'watches' }), note(first)]).toEqual([undefined, undefined]);
  expect(note(second)).toContain(`${property}:`);
});

const append = { type: 'append', key: 'k', value: 'a' };
const acquire = (owner: string) => ({ owner, request: { type: 'acquire', leaseMs: 1_000 } });

it.each<[string, CallInput['kind'], ...[input: unknown, output: unknown][]]>([
  [
    'linearizability',
    'register',
    [{ type: 'write', value: 'a' }, NO_EFFECT],
    [{ type: 'read' }, { type: 'read', value: 'a' }],
  ],
  [
    'strict serializability',
    'transaction',
    [[append], NO_EFFECT],
    [[], [{ type: 'list', key: 'k', values: ['a'] }]],
  ],
  [
    'locks',
    'lock',
    [acquire('a'), { type: 'locked', token: 0 }],
    [acquire('b'), { type: 'locked', token: 1 }],
  ],
])('a history can break "%s"', (property, kind, ...calls) => {
  const history = calls.map(([input, output], id) => ({
    id,
    client: 'alice',
    key: 'k',
    input: { kind, input },
    output,
    invokedAt: 10_000 * id,
    answeredAt: 10_000 * id + 1_000,
  }));

  expect(judgeClients(history).failure?.property).toBe(property);
});
