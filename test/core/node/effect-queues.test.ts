/** When the leader begins, repeats and gives up the attempts of effects, and what it does with their results. */

import { expect, it } from 'vitest';
import { ledPartition } from '../../../core/actors/entities/state.js';
import {
  dataCodec,
  groupId,
  defineEffect,
  defineEntity,
  defineWorkflow,
  type Flow,
  EffectError,
  KeyValueCode,
  type Result,
} from '../../../core/index.js';
import { failureOf } from '../../../core/machine/retries.js';
import { plainEnvelope } from '../../../core/operations/entity-command.js';
import { DEFAULT_LIMITS } from '../../../core/settings/internal-limits.js';
import { startApplication } from './application.js';

const effect = (name: string, options = {}) =>
  defineEffect({
    name,
    timeoutMs: 600_000,
    idempotencyKey: 'perCall',
    run: async (_: unknown): Promise<unknown> => 0,
    fake: { initial: {}, receive: () => 0 },
    ...options,
  });
const effects = {
  model: effect('model', { concurrency: 2 }),
  pay: effect('pay'),
  mail: effect('mail', { attempts: 3, backoff: { firstMs: 1_000, maxMs: 1_500 } }),
};
let isBroken = false;

type Message =
  { to: keyof typeof effects | 'stock'; count?: number; within?: number } | { result: Result<unknown> };

const stock = defineEntity({
  name: 'stock',
  initial: {},
  receive: (_state, _message, { reply }) => reply(undefined),
});
const box = defineEntity<{ results: unknown[] }, Message>({
  name: 'box',
  initial: { results: [] },
  receive({ results }, message, { call }) {
    if ('result' in message && isBroken) throw new Error('broken');
    if ('result' in message) return void results.push(message.result);
    const { to, count = 1, within } = message;
    const target = to === 'stock' ? stock.of('tea') : within ? effects[to].within(within) : effects[to];
    for (let i = 0; i < count; i += 1) call(target, i, {} as never);
  },
});

function start(size = 1) {
  isBroken = false;
  return startApplication([box, stock, ...Object.values(effects)], {}, size);
}

it('each effect has its own limit, and entities take turns in its queue', () => {
  const app = start();
  app.ask('box/a', { to: 'model', count: 20 });
  app.ask('box/b', { to: 'model', count: 2 });
  app.ask('box/c', { to: 'pay' });
  expect(app.attempts().map(({ effect }) => effect)).toEqual(['model', 'model', 'pay']);
  app.succeed(app.attempts()[2]);

  const begun = new Set(app.attempts());
  // Iterating a set also visits the items that are added meanwhile.
  for (const oldest of begun) {
    expect(app.attempts().length).toBeLessThanOrEqual(2);
    app.succeed(oldest);
    for (const attempt of app.attempts()) begun.add(attempt);
  }

  const order = [...begun].map(({ key }) => key.at(-1));
  expect(order.lastIndexOf('b')).toBeLessThan(9);
  expect(order).toHaveLength(22);
  expect(app.own().queues.size).toBe(0);
});

it('a call reaches its deadline in the queue, and is then never attempted', () => {
  const app = start();
  app.ask('box/a', { to: 'model', count: 2 });
  app.ask('box/b', { to: 'model', within: 2_000 });
  app.cluster.pass(2_100);
  expect(app.state('box/b').results).toMatchObject([
    { ok: false, error: expect.stringContaining('in time') },
  ]);

  app.succeed(app.attempts()[0]);

  expect(app.attempts()).toHaveLength(1);
});

it('a new leader begins no attempt after the deadline, and the old one forgets its queues', () => {
  const app = start(3);
  app.ask('box/a', { to: 'model', count: 5 });
  app.ask('box/b', { to: 'pay', within: 50 });
  const old = app.cluster.leader();
  app.cluster.succeed(1, ({ from, to }) => from !== old.id && to !== old.id);
  app.cluster.pass(1_000);

  expect(app.attempts().map(({ effect }) => effect)).toEqual(['model', 'model']);
  expect(app.state('box/b').results).toMatchObject([{ isOutcomeUnknown: true }]);
  expect(old.state.entities?.queues.size).toBe(0);
});

it('the pauses follow `backoff`, and the call ends after `attempts`', () => {
  const app = start();
  app.ask('box/a', { to: 'mail' });
  for (const pauseMs of [1_000, 1_500]) {
    app.fail(app.attempts()[0], { reason: 'down' });
    app.cluster.pass(pauseMs - 100);
    expect(app.attempts()).toEqual([]);
    app.cluster.pass(200);
  }
  app.fail(app.attempts()[0], { reason: 'still down' });
  app.cluster.pass(10);

  expect(app.state('box/a').results).toEqual([
    {
      ok: false,
      error: 'the effect "mail" gave no result in 3 attempts: still down',
      isOutcomeUnknown: true,
    },
  ]);
});

it('`run` names its pause, or ends the call', () => {
  const app = start();
  app.ask('box/a', { to: 'pay' });
  app.fail(app.attempts()[0], failureOf(new EffectError('slow down', { retryAfterMs: 30_000 })));
  app.cluster.pass(29_000);
  expect(app.attempts()).toEqual([]);
  app.cluster.pass(2_000);

  app.fail(app.attempts()[0], failureOf(new EffectError('declined', { isFinal: true })));

  expect(app.state('box/a').results).toEqual([{ ok: false, error: 'declined', isOutcomeUnknown: false }]);
});

it('a result whose handler fails is kept, also by a new leader, and the effect does not run again', () => {
  const app = start(3);
  app.ask('box/a', { to: 'pay' });
  isBroken = true;
  const [attempt] = app.attempts();
  app.succeed(attempt, 'first');
  app.succeed(attempt, 'second');
  app.cluster.pass(3_000);
  expect(app.attempts()).toEqual([]);
  app.restart();
  expect(app.attempts()).toEqual([]);
  expect(app.stored('box/a').outbox).toMatchObject([{ error: 'broken' }]);

  isBroken = false;
  app.cluster.pass(10_000);

  expect(app.state('box/a').results).toEqual([{ ok: true, value: 'first' }]);
  // Released clients can read it.
  expect(app.stored('box/a').envelope?.kind).toBe('result');
  expect(app.stored('box/a').outbox).toBeUndefined();
});

it('an operator can drop a kept result', () => {
  const app = start();
  app.ask('box/a', { to: 'pay' });
  isBroken = true;
  const [attempt] = app.attempts();
  app.succeed(attempt);

  app.ask('box/a', null, { envelope: plainEnvelope('drop', attempt?.id ?? '') });

  expect(app.stored('box/a').outbox).toBeUndefined();
});

it('results wait at their stuck callers, and not at the entity that was called', () => {
  const app = start();
  isBroken = true;
  app.ask('box/a', { to: 'stock', count: 3 });
  app.cluster.pass(3_000);

  expect(app.stored('stock/tea').outbox).toBeUndefined();
  expect(app.stored('box/a').outbox?.map(({ result }) => result?.kind)).toEqual([
    'result',
    'result',
    'result',
  ]);
});

it('an attempt is stopped when nobody wants its result any more', () => {
  const run = ({ race, call, sleep }: Flow) => race([call(effects.pay, 1), sleep(100)]);
  const app = startApplication([defineWorkflow({ name: 'w', run })]);
  app.ask('w/1', { start: 1 });
  expect(app.attempts()).toHaveLength(1);

  app.cluster.pass(200);

  expect([app.attempts(), app.stored('w/1').outbox]).toEqual([[], undefined]);
});

it('a fan-out has few messages on their way at once, and all arrive', () => {
  const item = defineEntity({ name: 'item', initial: {}, receive: () => undefined });
  const wide = defineEntity({
    name: 'wide',
    initial: {},
    receive(_state, _message, { send }) {
      for (let i = 0; i < 300; i += 1) send(item.of(`${i}`), 0);
    },
  });
  const app = startApplication([wide, item]);
  const node = app.cluster.leader();
  node.turn({
    type: 'RequestReceived',
    token: 0,
    request: { operation: { type: 'AskEntity', key: app.keyOf('wide/1'), message: dataCodec().encode(0) } },
  } as never);
  let most = 0;
  while (node.underWay.length > 0) {
    node.complete();
    most = Math.max(most, ledPartition(app.own(), groupId(1)).active.size);
  }
  app.cluster.pass(100);

  expect(most).toBe(32 + 128);
  expect(app.keys(app.keyOf('item/'))).toHaveLength(300);
});

it('results that cannot be delivered do not make an entity refuse clients', () => {
  const app = start();
  for (let i = 0; i < DEFAULT_LIMITS.fullOutbox; i += 1) {
    const envelope = {
      ...plainEnvelope('call', `${1_000 + i}`),
      from: app.keyOf('unhosted/x'),
      previous: `${999 + i}`,
    };
    app.ask('stock/tea', 1, { envelope });
  }

  expect(app.ask('stock/tea', 'refill')).toMatchObject({ code: KeyValueCode.set });
});
