import { expect, it } from 'vitest';
import { NO_EFFECT, TOO_MANY, type CallInput } from '../../../../sim/store/processes/calls.js';
import {
  judgeClients,
  watchClients,
  type ClientFact,
} from '../../../../sim/store/processes/client-checks.js';

const sees = (revision: number, value = 'v'): ClientFact => ({ type: 'sees', key: 'k', revision, value });
const holds = (owner: string, token: number): ClientFact => ({ type: 'holds', lock: 'job', owner, token });
const counts = (leftMs: number): ClientFact => ({ type: 'counts', leftMs, sinceSentMs: 100, askedMs: 1_000 });
const finds = (found: string): ClientFact => ({
  type: 'finds',
  subject: 'wallet',
  after: ['deposit'],
  found,
  allowed: ['0', '30'],
});

it.each<[string, ClientFact, ClientFact]>([
  ['one holder at a time', holds('a', 2), holds('b', 1)],
  ['one holder at a time', holds('a', 2), holds('b', 2)],
  ['a lease counts from its request', counts(900), counts(901)],
  ['an acquired lock is live', counts(1), counts(0)],
  ['a call takes effect once', finds('30'), finds('60')],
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

/** The first three keys are acknowledged before the listing, and `a/open` has no answer. */
function judgeListing(of: object, output: unknown) {
  const call = (kind: CallInput['kind'], input: unknown, at: number, answer: unknown) => ({
    id: at,
    client: 'alice',
    key: '',
    input: { kind, input },
    output: answer,
    invokedAt: 10 * at,
    answeredAt: answer === undefined ? undefined : 10 * at + 1,
  });
  return judgeClients([
    call('stock', ['a/1', 'ab/1', 'a/b/1'], 1, 'stocked'),
    call('stock', ['a/open'], 2, undefined),
    call('stock', ['a/refused'], 3, NO_EFFECT),
    call('listing', { by: 'a test', of, rowsThatFit: 2 }, 4, output),
  ]).failure?.property;
}

it.each<[object, unknown, string | undefined]>([
  [{ bucket: 'a' }, ['a/1'], undefined],
  [{ bucket: 'a' }, ['a/1', 'a/open'], undefined],
  [{ prefix: 'a' }, TOO_MANY, undefined],
  [{ bucket: 'a' }, ['a/open'], 'a listing is whole'],
  [{ prefix: 'a' }, ['a/1', 'ab/1'], 'a listing is whole'],
  [{ bucket: 'a' }, ['a/1', 'ab/1'], 'a listing has only its own keys'],
  [{ bucket: 'a' }, ['a/1', 'a/b/1'], 'a listing has only its own keys'],
  [{ bucket: 'a' }, ['a/1', 'a/1'], 'a listing has only its own keys'],
  [{ bucket: 'a' }, ['a/1', 'a/refused'], 'a listing has only its own keys'],
  [{ bucket: 'a' }, TOO_MANY, 'a listing that fits is given'],
])('a listing of %j that gives %j breaks %s', (of, output, property) => {
  expect(judgeListing(of, output)).toBe(property);
});
