import { expect, it } from 'vitest';
import { z } from 'zod';
import { compareTimestamps } from '../../../core/clock/hybrid-clock.js';
import { mapGet } from '../../../core/collections/ordered-map.js';
import { dataCodec, defineEffect, defineEntity, KeyValueCode, groupId } from '../../../core/index.js';
import { entityKey, plainEnvelope, type Envelope } from '../../../core/operations/entity-command.js';
import type { ClientCall, RequestId, Result } from '../../../core/index.js';
import { decodeEntityRecord } from '../../../core/wire/records/entity-record.js';
import { groupOf, startReadyCluster, type TestCluster } from './support.js';
import { ledPartition, NO_ENTITIES } from '../../../core/actors/entities/state.js';
import { DEFAULT_LIMITS } from '../../../core/settings/internal-limits.js';

const slow = defineEffect({
  name: 'slow',
  timeoutMs: 60_000,
  idempotencyKey: 'perCall',
  run: async () => 0,
  fake: { initial: {}, receive: () => 0 },
});
let isBroken = false;

type Message = { do: string; n?: number | undefined } | { do: 'result'; result: Result<unknown> };

const box = defineEntity<{ log: unknown[] }, Message, undefined>({
  name: 'box',
  initial: { log: [] },
  schema: z.object({ do: z.string().refine((word) => word !== 'note'), n: z.number().optional() }),
  receive({ log }, message, { now, send, call, at, after, cancel, destroy }) {
    if ('result' in message) return void log.push(message.result);
    const { do: what, n = 0 } = message;
    if (what === 'note' && isBroken) throw new Error('broken');
    if (what === 'note') log.push(n);
    if (what === 'send') for (let i = 0; i < n; i += 1) send(box.of('b'), { do: 'note', n: i });
    if (what === 'effects') for (let i = 0; i < n; i += 1) call(slow, undefined, { do: 'result' } as never);
    if (what === 'at') at(now + n, { do: 'note', n }, 'only');
    if (what === 'after') after(n, { do: 'note', n }, 'only');
    if (what === 'cancel') cancel('only');
    if (what === 'destroy') destroy();
  },
});

let token = 0;
function start(options = {}, size = 1) {
  isBroken = false;
  const cluster: TestCluster = startReadyCluster(size, {
    entities: { types: [box] },
    separateValuesFrom: 1 << 20,
    ...options,
  });
  const request = (call: ClientCall) => {
    token += 1;
    cluster.ask(1, token, call);
    cluster.settle();
    return cluster.node(1).answers.get(token);
  };
  const ask = (id: string, message: unknown, more: Partial<ClientCall> = {}, envelope?: Envelope) =>
    request({
      operation: {
        type: 'AskEntity',
        key: entityKey('box', id),
        message: dataCodec().encode(message),
        ...(envelope && { envelope }),
      },
      ...more,
    });
  const entry = (id: string) =>
    mapGet(groupOf(cluster.leader().state, 1).partition.keys, entityKey('box', id));
  const record = (id: string) => {
    const decoded = decodeEntityRecord((entry(id)?.value as Uint8Array) ?? new Uint8Array(0));
    if (!decoded.ok) throw new Error(decoded.reason);
    return decoded.value;
  };
  const log = (id: string) => JSON.parse(new TextDecoder().decode(record(id).state ?? undefined) || '{}').log;
  const led = () => ledPartition(cluster.leader().state.entities ?? NO_ENTITIES, groupId(1));
  return { cluster, ask, entry, record, log, led };
}

it('delivers in order, and then keeps nothing but one interval', () => {
  const { cluster, ask, record, log, led } = start();
  ask('a', { do: 'send', n: 3 });
  cluster.pass(3_000);

  expect(log('b')).toEqual([0, 1, 2]);
  expect(record('b').handled).toHaveLength(1);
  expect(record('a').outbox).toBeUndefined();
  const { outboxes, undelivered } = led().courier;
  const deliveries = cluster.leader().state.entities?.queues.size;
  expect([outboxes.size, undelivered.size, deliveries, led().wakeUps.size, led().unloaded.size]).toEqual([
    0, 0, 0, 0, 0,
  ]);
});

it('a message is handled at a later timestamp than it was sent', () => {
  const { ask, entry } = start();
  const sentAt = { node: 2, wall: 9e12, counter: 0 } as never;
  ask('b', { do: 'note' }, { isInternal: true }, { ...plainEnvelope('send', 'x'), sentAt });

  expect(compareTimestamps(entry('b')?.lastModified ?? sentAt, sentAt)).toBeGreaterThan(0);
});

it('a stuck message shows its reason, fills the outbox, and can be dropped or tried again', () => {
  const { cluster, ask, record, log } = start();
  isBroken = true;
  ask('a', { do: 'send', n: DEFAULT_LIMITS.fullOutbox });
  cluster.pass(100_000);
  const [first, second] = record('a').outbox ?? [];
  expect(first).toMatchObject({ error: 'broken' });
  expect(ask('a', { do: 'nothing' })).toMatchObject({
    code: KeyValueCode.mustRetry,
    reason: expect.stringContaining('undelivered'),
  });

  ask('a', null, { isInternal: true }, plainEnvelope('drop', first?.id ?? ''));
  cluster.pass(100_000);
  isBroken = false;
  ask('a', null, { isInternal: true }, plainEnvelope('retry', second?.id ?? ''));
  cluster.pass(500);

  expect(log('b')).toEqual(Array.from({ length: DEFAULT_LIMITS.fullOutbox - 1 }, (_, i) => i + 1));
});

it.each(['at', 'after'])(
  'a timer of `%s` that is replaced or cancelled neither fires nor stays in memory',
  (how) => {
    const { cluster, ask, log, led } = start();
    for (const n of [1_000, 2_000, 5_000]) ask('a', { do: how, n });
    ask('b', { do: how, n: 1_000 });
    ask('b', { do: 'cancel' });
    expect(led().wakeUps.size).toBe(1);

    cluster.pass(4_900);
    expect(log('a')).toEqual([]);
    cluster.pass(1_000);
    expect([log('a'), log('b')]).toEqual([[5_000], []]);
  },
);

it('a destroyed entity loses its history without retention, and its revisions go on', () => {
  const { cluster, ask, entry, log } = start({ persistentRevisionCleanupMs: 1_000 });
  for (let i = 0; i < 40; i += 1) ask('a', { do: 'after', n: 60_000 });
  ask('a', { do: 'destroy' });
  cluster.pass(6_000);

  expect(entry('a')).toMatchObject({ value: null, history: [] });
  expect(groupOf(cluster.leader().state, 1).partition.past?.pages.size ?? 0).toBe(0);
  expect(ask('a', { do: 'nothing' })).toMatchObject({ code: KeyValueCode.set, revision: 41 });
  expect(log('a')).toEqual([]);
});

it('a destroyed entity still delivers what it has sent, to a later leader too', () => {
  const { cluster, ask, log } = start({ persistentRevisionCleanupMs: 1_000 }, 3);
  isBroken = true;
  ask('a', { do: 'send', n: 1 });
  ask('a', { do: 'destroy' });
  cluster.pass(8_000);
  cluster.restart(cluster.leader().id);
  isBroken = false;
  cluster.pass(8_000);

  expect(log('b')).toEqual([0]);
});

it('with `removeDeadEntriesAfterMs` nothing stays of it, and no revision repeats', () => {
  const { cluster, ask, entry } = start({
    persistentRevisionCleanupMs: 1_000,
    removeDeadEntriesAfterMs: 1_000,
  });
  for (const what of ['nothing', 'destroy']) ask('a', { do: what });
  cluster.pass(6_000);

  expect(entry('a')).toBeUndefined();
  expect([1, 2].map(() => ask('a', { do: 'nothing' }))).toMatchObject([{ revision: 2 }, { revision: 3 }]);
});

it('what the schema refuses writes nothing, and a client cannot send an envelope', () => {
  const { ask, entry } = start();

  expect(ask('a', { do: 'note' })).toMatchObject({
    code: KeyValueCode.invalidInput,
    reason: expect.stringContaining('do: Invalid'),
  });
  expect(ask('a', { do: 'note' }, {}, plainEnvelope('send', 'x'))).toMatchObject({
    code: KeyValueCode.invalidInput,
  });
  expect(entry('a')).toBeUndefined();
});

it('a request id with another message is refused', () => {
  const { ask } = start();
  const more = { requestId: 'key' as RequestId };
  ask('a', { do: 'x', n: 1 }, more);

  expect(ask('a', { n: 1, do: 'x' }, more)).toMatchObject({ code: KeyValueCode.set, revision: 0 });
  expect(ask('a', { do: 'x', n: 2 }, more)).toMatchObject({
    reason: expect.stringContaining('another message'),
  });
});

it('a repeated message is compared as it was sent, whatever its schema adds or drops', () => {
  let drawn = 1;
  const schema = z.object({ do: z.string(), n: z.number().default(() => drawn) });
  const { ask, log } = start({ entities: { types: [{ ...box, schema }] } });
  const again = (message: object) => ask('a', message as Message, { requestId: 'key' as RequestId });
  again({ do: 'note', more: { a: 1, b: 2 } });
  ask('a', { do: 'note', n: 9 });
  drawn = 2;

  expect(again({ more: { b: 2, a: 1 }, do: 'note' })).toMatchObject({ code: KeyValueCode.set, revision: 0 });
  expect(again({ do: 'note', n: 1 })).toMatchObject({ reason: expect.stringContaining('another message') });
  expect(log('a')).toEqual([1, 9]);
});

it('an entity with a full outbox still takes the messages of entities', () => {
  const { ask, log } = start();
  ask('a', { do: 'effects', n: DEFAULT_LIMITS.fullOutbox });

  ask('a', { do: 'note', n: 7 }, { isInternal: true }, plainEnvelope('send', 'x'));

  expect(log('a')).toEqual([7]);
});

it('`destroy` fails while a call is open', () => {
  const { ask, log } = start();
  ask('a', { do: 'effects', n: 1 });

  expect(ask('a', { do: 'destroy' })).toMatchObject({ reason: expect.stringContaining('open calls') });
  expect(log('a')).toEqual([]);
});
