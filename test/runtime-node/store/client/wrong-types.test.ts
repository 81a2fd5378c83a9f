/** No argument or option of a wrong type reaches a node. An embedded node has no wire format that would refuse it. */

import { afterAll, describe, expect, it } from 'vitest';

import { startHost, startMachineServer, startServer } from '../../../../runtime-node/index.js';
import { startEmbedded } from '../../../../runtime-node/store/embedded/embedded.js';

const node = await startEmbedded({ timeoutMs: 300_000 });
const { keys, locks, sequences, holds, historyHolds } = node;
await keys.set('a/1', 'kept');
await sequences.create('s');
afterAll(() => node.close());

/** What a program without a type check may pass. */
const untyped = (given: unknown): never => given as never;
const LEASE = { leaseMs: 60_000 };
const inSession = (given: unknown): Promise<unknown> =>
  node.transaction((tx) => tx.set('a/1', untyped(given)));

async function expectRefusal(call: () => unknown, advice: string): Promise<void> {
  await expect((async () => call())()).rejects.toMatchObject({
    code: 'invalidInput',
    isOutcomeUnknown: false,
    attempts: 0,
    message: expect.stringContaining(advice),
  });
  expect(await keys.getText('a/1')).toBe('kept');
}

type Place = readonly [name: string, call: (given: never) => unknown];

const NEVER_RIGHT = [undefined, { a: 1 }, ['a', 'b'], new Date(NaN), NaN, Symbol('s'), new Uint16Array(1)];

const TEXTS: readonly Place[] = [
  ['the key of set', (given) => keys.set(given, 'x')],
  ['the value of set', (given) => keys.set('a/1', given)],
  ['the value in a session', inSession],
  ['the value of an item', (given) => keys.setMany([{ key: 'a/1', value: given }])],
  ['ifValue', (given) => keys.delete('a/1', { ifValue: given })],
  ['the key of get', (given) => keys.get(given)],
  ['an item of getMany', (given) => keys.getMany([given])],
  ['the key of an item', (given) => keys.deleteMany([{ key: given }])],
  ['the prefix of scan', (given) => keys.scan(given)],
  ['the bucket of iterate', (given) => keys.iterate(given)],
  ['the scope of a watch', (given) => keys.watch(given)],
  ['the key of a watch', (given) => keys.watch({ key: given })],
  ['the bucket of a lock', (given) => node.transaction((tx) => tx.lockBucket(given))],
  ['the name of a lock', (given) => locks.acquire(given, { expiresMs: 1_000 })],
  ['the owner of a lock', (given) => locks.release('l', given)],
  ['the name of a sequence', (given) => sequences.next(given)],
  ['the holder of a hold', (given) => holds.acquire(given, Date.now(), LEASE)],
  ['the id of a history hold', (given) => historyHolds.release([given])],
  ['the source of a script', (given) => node.script(given)],
  ['a key space', (given) => node.registerKeyRange(given)],
];

const NUMBERS: readonly Place[] = [
  ['the time of extend', (given) => keys.extend('b/1', given)],
  ['ifRevision', (given) => keys.set('b/1', 'x', { ifRevision: given })],
  ['the lease of a lock', (given) => locks.acquire('l', { expiresMs: given })],
  ['the new lease of a lock', (given) => locks.extend('l', 'ann', given)],
  ['the count of reserve', (given) => sequences.reserve('s', given)],
  ['the moment of a hold', (given) => holds.acquire('ann', given, LEASE)],
  ['the lease of a hold', (given) => holds.renew('h', { leaseMs: given })],
  ['a partition of a history hold', (given) => historyHolds.acquire('ann', [given], Date.now(), LEASE)],
  ['the moment of a history hold', (given) => historyHolds.acquire('ann', [1], given, LEASE)],
  ['a replication factor', (given) => node.setReplicationFactor(1, given)],
];

const OPTIONAL_NUMBERS: readonly Place[] = [
  ['expiresMs', (given) => keys.set('b/1', 'x', { expiresMs: given })],
  ['expiresMs in a session', (given) => node.transaction((tx) => tx.set('b/1', 'x', { expiresMs: given }))],
  ['revision', (given) => keys.get('a/1', { revision: given })],
  ['at', (given) => keys.get('a/1', { at: given })],
  ['at of a batch', (given) => keys.getMany(['a/1'], { at: given })],
  ['at of a scan', (given) => keys.scan('a', { at: given })],
  ['at of a session', (given) => node.transaction((tx) => tx.get('a/1'), { at: given })],
  ['limit', (given) => keys.range('a', { limit: given })],
  ['from', (given) => keys.watch('a/', { from: given }).opened],
  ['capacity', (given) => keys.watch('a/', { capacity: given }).opened],
  ['increment', (given) => sequences.create('t', { increment: given })],
  ['currentValue', (given) => sequences.update('s', { currentValue: given })],
  ['lifetimeMs', (given) => node.transaction((tx) => tx.get('b/1'), { lifetimeMs: given })],
  ['admissionWaitMs', (given) => node.transaction((tx) => tx.get('b/1'), { admissionWaitMs: given })],
  ['leaseMs of a session', (given) => node.transaction((tx) => tx.lock('b/1', { leaseMs: given }))],
];

describe('a value of a wrong type is refused', () => {
  it.each(TEXTS)('as %s', async (_, call) => {
    for (const given of [...NEVER_RIGHT, 5, true]) await expectRefusal(() => call(untyped(given)), '');
  });

  it.each(NUMBERS)('as %s', async (_, call) => {
    for (const given of [...NEVER_RIGHT, '5', 5n, null]) await expectRefusal(() => call(untyped(given)), '');
  });

  it.each(OPTIONAL_NUMBERS)('as %s', async (_, call) => {
    for (const given of ['5', 5n, null, NaN, {}]) await expectRefusal(() => call(untyped(given)), 'must be');
  });
});

it.each([...NUMBERS, ...OPTIONAL_NUMBERS])('a number out of range as %s stops no node', async (_, call) => {
  for (const given of [-5, 1.5, -Infinity, Infinity, 2 ** 70]) {
    await (async () => call(untyped(given)))().catch(() => undefined);

    expect([given, await keys.getText('a/1')]).toEqual([given, 'kept']);
  }
});

const set = (options: unknown) => () => keys.set('a/1', 'x', untyped(options));
const begin = (options: unknown) => () => node.begin(untyped(options));
const run = (parameters: unknown) => () => node.script('set `a/1` @v').run(untyped(parameters));

it.each<[string, () => unknown]>([
  [
    'set: the second argument must be a string, a Uint8Array or null, not a number. Convert it',
    () => inSession(5),
  ],
  ['at index 0 of the first argument, "value" is missing', () => keys.setMany([untyped({ key: 'a/1' })])],
  ['the first argument must be an array, not a string', () => keys.deleteMany(untyped('a/1'))],
  ['the options must be an object, not a Date', () => keys.get('a/1', untyped(new Date(0)))],
  ['ifNotExists must be true or false, not a string', set({ ifNotExists: 'true' })],
  ['ifNotExists must be true or false, not a number', set({ ifNotExists: 1 })],
  ['ephemeral must be true or false', set({ ephemeral: 'true' })],
  ['signal must be an AbortSignal', set({ signal: new AbortController() })],
  ['or use ifNotExists', set({ ifRevision: undefined })],
  ['ifValue is undefined', () => keys.deleteMany([untyped({ key: 'a/1', ifValue: undefined })])],
  ['autoExtend must be', () => locks.acquire('l', untyped({ expiresMs: 1, autoExtend: 'true' }))],
  ['"expiresMs" is missing', () => locks.acquire('l', untyped(undefined))],
  [
    'the parameter v must be a string, a number, a bigint, a boolean or null, not undefined',
    run({ v: undefined }),
  ],
  ['not an object. Give null', run({ v: { a: 1 } })],
  ['not a Map', run(new Map([['v', 'x']]))],
  ['Did you mean "optimistic"?', begin({ locking: 'optimistc' })],
  ['Did you mean "high"?', begin({ priority: 'hihg' })],
  ['Did you mean "yield"?', begin({ conflictPolicy: 'yeild' })],
  ['Did you mean "stale"?', () => keys.get('a/1', untyped({ read: 'stail' }))],
  ['not an empty string', () => sequences.next('s', { idempotencyKey: '' })],
])('a refusal says: %s', (advice, call) => expectRefusal(call, advice));

describe('an option that is undefined counts as absent', () => {
  it('in a call', async () => {
    await keys.set('c/1', Buffer.from('x'), untyped({ ephemeral: true, ifExists: undefined }));
    const items = [untyped({ key: 'c/1', ephemeral: undefined })];

    const rows = await keys.deleteMany(items, untyped({ ephemeral: true, timeoutMs: undefined }));

    expect(rows).toMatchObject([{ outcome: 'deleted' }]);
  });

  it('in the tuning', async () => {
    await using other = await startEmbedded({ tuning: untyped({ expirySweepMs: undefined }) });

    expect(await other.keys.exists('a/1')).toBe(false);
  });
});

it.each<[string, () => unknown]>([
  ['startServer: "cluster", "node", "peers"', () => startServer(untyped({ dataFolder: 'unused' }))],
  ['"dataFolder", "log", "onFatal" are missing', () => startMachineServer(untyped({}), untyped(undefined))],
  ['startHost: "machine"', () => startHost(untyped({}))],
  ['folder must be a string', () => startEmbedded(untyped({ folder: 5 }))],
])('a start is refused: %s', async (advice, start) => {
  await expect((async () => start())()).rejects.toMatchObject({
    name: 'StartRefused',
    message: expect.stringContaining(advice),
  });
});
