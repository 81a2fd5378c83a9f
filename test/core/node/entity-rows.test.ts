/** The rows of entities: long outboxes, the steps of long runs, and the replies for idempotency keys. */

import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { ledPartition } from '../../../core/actors/entities/state.js';
import { mapGet } from '../../../core/collections/ordered-map.js';
import { lackingCode, unhostedTypes } from '../../../core/actors/entities/lacking.js';
import {
  withinBytes,
  NOBODY_RESTS,
  withResting,
  type Resting,
} from '../../../core/actors/entities/resting.js';
import {
  dataCodec,
  groupId,
  defineEffect,
  defineEntity,
  defineWorkflow,
  KeyValueCode,
  type Flow,
} from '../../../core/index.js';
import { entityKey, plainEnvelope } from '../../../core/operations/entity-command.js';
import { partitionOfKey } from '../../../core/keys/partition-of-key.js';
import {
  expiryOfReply,
  ownerOfRow,
  replyKey,
  REPLY_PREFIX,
  ROW_PREFIX,
  rowsOf,
} from '../../../core/keys/row-keys.js';
import { hasReclaimable } from '../../../core/partition/dead/search.js';
import { startApplication } from './application.js';

const work = defineEffect({
  name: 'work',
  timeoutMs: 600_000,
  idempotencyKey: 'perCall',
  run: async (n: number) => n,
  fake: { initial: {}, receive: () => 0 },
});
let resumed = 0;
const job = defineWorkflow({
  name: 'job',
  keepMs: 1_000,
  *run({ all, call }: Flow, { width, length }: { width: number; length: number }) {
    let sum = 0;
    for (let round = 0; round < length; round += 1, resumed += 1)
      for (const result of yield* all(Array.from({ length: width }, (_, i) => call(work, i))))
        sum += Number(result.ok && result.value === 1);
    return sum;
  },
});
const account = defineEntity<{ cents: number }, number, number>({
  name: 'account',
  idempotencyKeyMs: 60_000,
  initial: { cents: 0 },
  receive: (state, cents, { reply }) => reply((state.cents += cents)),
});

const start = (options = {}, size = 1) =>
  startApplication([job, account, work], { persistentRevisionCleanupMs: 1_000, ...options }, size);
type App = ReturnType<typeof start>;
const finish = (app: App, count: number) => {
  for (let i = 0; i < count; i += 1) app.succeed(app.attempts()[0], 1);
};
const withRemains = (app: App, prefix: string) =>
  app.keys(prefix).filter(({ value, history }) => value !== null || history.length > 0);

it('a row is in the partition of its entity, and belongs to no other one', () => {
  const id = fc.string({ unit: fc.constantFrom('a', '/', '|', '~', '0', '1', ':'), minLength: 1 });
  fc.assert(
    fc.property(id, id, fc.nat(), (one, more, time) => {
      const key = entityKey('type', one);
      const rows = [`${rowsOf(key)}j000001`, replyKey(key, more, time)];

      expect(rows.map((row) => [ownerOfRow(row), partitionOfKey(row, 1_000)])).toEqual(
        rows.map(() => [key, partitionOfKey(key, 1_000)]),
      );
      expect(rowsOf(key + more).startsWith(rowsOf(key))).toBe(false);
      expect(expiryOfReply(rows[1] as string)).toBe(time);
    }),
  );
});

it('a short run has no rows', () => {
  const app = start();
  app.ask('job/1', { start: { width: 2, length: 3 } });
  finish(app, 6);

  expect([app.state('job/1').output, app.keys(ROW_PREFIX), app.own().resting.bytes]).toEqual([6, [], 0]);
});

it('a long outbox stays out of the record, survives its leader, and uses its rows again', () => {
  const app = start({}, 3);
  app.ask('job/1', { start: { width: 30, length: 2 } });
  finish(app, 10);
  expect(app.stored('job/1').outbox?.length ?? 0).toBeLessThanOrEqual(8);
  app.restart();
  expect(app.attempts()).toHaveLength(20);

  finish(app, 50);

  expect(app.state('job/1').output).toBe(60);
  expect(app.stored('job/1').rows).toMatchObject({ outbox: 0, outboxSlots: 22 });
});

it('a long run is replayed only by a new leader, and in parts', () => {
  const parts: number[] = [];
  let calls = 0;
  const timeLimit = (work: () => void) => {
    const before = resumed;
    work();
    // The test cluster takes each step twice, and the second time has to replay.
    if ((calls += 1) % 2 === 1) parts.push(resumed - before);
    return true;
  };
  const app = start({ entities: { types: [job], timeLimit } });
  app.ask('job/1', { start: { width: 1, length: 101 } });
  // Each of these results gets a row.
  for (let i = 0; i < 100; i += 1) app.succeed(app.attempts()[0], 'x'.repeat(600));
  expect(Math.max(...parts.splice(0))).toBeLessThanOrEqual(2);
  app.restart();

  finish(app, 1);

  expect(app.state('job/1').status).toBe('done');
  expect(parts.filter((count) => count > 0)).toEqual([32, 32, 32, 4, 1]);
});

it('a refused write does not make the leader read the rows again', () => {
  const app = start();
  app.ask('job/1', { start: { width: 30, length: 1 } });
  const itemOf = () =>
    mapGet(ledPartition(app.own(), groupId(1)).courier.outboxes, app.keyOf('job/1'))?.items.at(-1);
  const item = itemOf();
  app.request({ admin: { type: 'ReportSpace', freeBytes: 0, totalBytes: 1e12 } } as never);

  expect(app.ask('job/1', { signal: 1 })?.code).not.toBe(KeyValueCode.set);
  expect(app.ask('job/1', { signal: 1 })?.code).not.toBe(KeyValueCode.set);
  expect(itemOf()).toBe(item);
});

it('a destroyed run loses all its rows, also when they are more than one record deletes', () => {
  const app = start();
  app.ask('job/1', { start: { width: 1_100, length: 1 } });
  app.cluster.pass(100);
  app.ask('job/1', { terminate: '' });
  app.cluster.pass(500);
  expect(app.stored('job/1').rows?.outboxSlots).toBeGreaterThan(1_024);

  app.cluster.pass(12_000);

  expect(
    withRemains(app, '__kahuna:')
      .map(({ key }) => key)
      .slice(0, 3),
  ).toEqual([]);
  expect([hasReclaimable(app.partition(), false), app.own().resting.bytes]).toEqual([false, 0]);
});

it('an erasure leaves nothing of the rows and the replies, and spares other entities', () => {
  const app = start();
  for (const id of ['job/1', 'job/10'])
    app.ask(id, { start: { width: 30, length: 1 } }, { keepsReply: true }, id);
  const erase = () =>
    app.request({ operation: { type: 'Delete', key: app.keyOf('job/1'), erases: true }, isInternal: true });
  const others = withRemains(app, '__kahuna:').filter(({ key }) => key.includes('job:10'));

  // The steps delete the key, delete its rows, and strip them all.
  expect([erase()?.code, erase()?.code, erase()?.code]).toEqual([
    KeyValueCode.deleted,
    KeyValueCode.mustRetry,
    KeyValueCode.doesNotExist,
  ]);
  expect(withRemains(app, '__kahuna:')).toEqual(others);
});

it('the message of an erasure stops the timers and the calls of an entity', () => {
  const app = start();
  app.ask('job/1', { start: { width: 30, length: 1 } });

  app.ask('job/1', null, { envelope: plainEnvelope('erase', '') });

  expect([app.attempts(), app.state('job/1')]).toEqual([[], null]);
});

it('the entities that rest in memory have a bound, and the oldest go first', () => {
  let resting: Resting<number> = NOBODY_RESTS;
  for (let i = 0; i < 10; i += 1)
    resting = withinBytes(withResting(resting, { group: 1, key: `${i}` }, i, 100), 400);

  expect([resting.bytes, resting.heads.size, resting.order.size]).toEqual([400, 4, 4]);
  expect(JSON.stringify(resting.order)).toContain('1:9');
});

describe.each([{}, { maxKeyBytesInMemory: 1 }])('an idempotency key, with %o,', (options) => {
  const deposit = (app: App, key: string, cents = 100, caller?: string) =>
    app.ask('account/ada', cents, { keepsReply: true, ...(caller && { caller }) }, key);

  it('outlasts the retry table, the history and the leader, and is removed after its time', () => {
    const app = start({ retryWindow: 8, persistentRevisionRetentionCount: 1, ...options });
    deposit(app, 'first', 100, '{"user":"ada"}');
    for (let i = 0; i < 70; i += 1) deposit(app, `other ${i}`, 0);
    app.restart();
    const size = app.partition().keys.size;

    expect(deposit(app, 'first')).toMatchObject({ revision: 0, value: dataCodec().encode(100) });
    expect(deposit(app, 'first', 5)).toMatchObject({ reason: expect.stringContaining('another message') });
    expect(deposit(app, 'first', 100, '{"user":"eve"}')).toMatchObject({ code: KeyValueCode.invalidInput });
    app.cluster.pass(50_000);
    expect(app.partition().keys.size).toBe(size);
    app.cluster.pass(15_000);
    expect(app.partition().keys.size).toBe(size - 71);
    // New keys of users still begin at revision 0.
    expect(app.partition().removed).toBeUndefined();
    expect(deposit(app, 'first')).toMatchObject({ value: dataCodec().encode(200) });
  });

  it('is found behind any number of its expired replies', () => {
    const meter = defineEntity<{ count: number }, null, number>({
      name: 'meter',
      idempotencyKeyMs: 100,
      initial: { count: 0 },
      receive: (state, _, { reply }) => reply((state.count += 1)),
    });
    const app = startApplication([meter], { retryWindow: 1, ...options }, 1);
    const tick = () => {
      // These writes make the retry table forget the key.
      for (let i = 0; i < 3; i += 1) app.ask('meter/2', null);
      return app.ask('meter/1', null, { keepsReply: true }, 'tick');
    };
    for (let i = 0; i < 70; i += 1) {
      tick();
      app.cluster.pass(101);
    }

    const value = dataCodec().encode(71);
    expect([tick(), tick()]).toMatchObject([{ value }, { value }]);
  });
});

it('only idempotency keys get a row', () => {
  const app = start();
  app.ask('account/ada', 1, {}, 'of a client');

  expect(app.keys(REPLY_PREFIX)).toEqual([]);
});

it('a leader notes a version that its code lacks', () => {
  const types = [job];
  const app = start({ entities: { types } });
  app.ask('job/1', { start: { width: 1, length: 1 } });
  expect(lackingCode(app.own())).toEqual([]);
  types[0] = defineWorkflow({ name: 'job', version: 2, run: ({ sleep }) => sleep(1) }) as never;

  finish(app, 1);

  expect(lackingCode(app.own())).toEqual([
    { name: 'job', reason: expect.stringContaining('began with version 1') },
  ]);
});

it('a replica tells which stored types are not hosted, unless their entities are destroyed', () => {
  const app = start();
  app.ask('account/ada', 1);
  app.ask('job/1', { start: { width: 1, length: 0 } });
  expect([[], [job], [account, job]].map((hosted) => unhostedTypes(app.partition(), hosted))).toEqual([
    ['account', 'job'],
    ['account'],
    [],
  ]);

  app.cluster.pass(1_200);

  expect(unhostedTypes(app.partition(), [])).toEqual(['account']);
});
