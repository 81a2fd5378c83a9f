/** The outboxes of a partition stay within their share of the memory, and all work still ends. */

import { expect, it } from 'vitest';
import { lackingCode } from '../../../core/actors/entities/lacking.js';
import { courierOf } from '../../../core/actors/entities/state.js';
import { lacksCode } from '../../../core/entities/errors.js';
import {
  dataCodec,
  defineEffect,
  defineEntity,
  defineWorkflow,
  groupId,
  KeyValueCode,
  type Entity,
  type Flow,
} from '../../../core/index.js';
import { mapGet } from '../../../core/collections/ordered-map.js';
import { startApplication } from './application.js';
import { newToken } from './kept-apart.js';
import { limited } from './support.js';

const pay = defineEffect({
  name: 'pay',
  timeoutMs: 3_600_000,
  idempotencyKey: 'perCall',
  run: async (_: number) => true,
  fake: { initial: {}, receive: () => true },
});

interface Order {
  readonly calls?: number;
  /** Each result leads to this number of further calls. */
  readonly more?: number;
  readonly children?: number;
  readonly notes?: number;
  readonly afterMs?: number;
  readonly throws?: string;
  readonly result?: unknown;
}

const box: Entity<{ results: number }, Order, undefined> = defineEntity<{ results: number }, Order>({
  name: 'box',
  initial: { results: 0 },
  receive(
    state,
    { calls = 0, more = 0, children = 0, notes = 0, afterMs, throws, result },
    { call, send, after },
  ) {
    if (throws !== undefined) throw new Error(throws);
    if (afterMs !== undefined) return void after(afterMs, { calls });
    if (result !== undefined) state.results += 1;
    for (let i = 0; i < calls; i += 1) call(pay, i, { calls: more } as never);
    for (let i = 0; i < children; i += 1) send(box.of(`child${i}`), { calls: 5 });
    for (let i = 0; i < notes; i += 1) send(box.of('reader'), {});
  },
});
const hasty = defineWorkflow({
  name: 'hasty',
  *run({ call, sleep, race }: Flow, _: null) {
    yield* race([call(pay, 1), sleep(1_000)]);
    yield* call(pay, 2);
  },
});
const tidy = defineWorkflow({
  name: 'tidy',
  *run(flow: Flow, _: null) {
    try {
      yield* flow.sleep(3_600_000);
    } finally {
      yield* flow.uncancellable(flow.call(pay, 0));
    }
  },
});

/** The share has room for ten calls, and new work for eight. */
function start(options = {}) {
  const app = startApplication([pay, box, hasty, tidy], { ...limited({ outboxBytes: 20_000 }), ...options });
  /** Answers all calls, until none comes any more. */
  function drain() {
    let calls = 0;
    let mostOpen = 0;
    for (let open = app.attempts(); open.length > 0; open = app.attempts()) {
      mostOpen = Math.max(mostOpen, open.length);
      calls += 1;
      app.succeed(open[0]);
      app.cluster.pass(open.length === 1 ? 10_000 : 50);
    }
    return { calls, mostOpen, left: courierOf(app.own(), groupId(1)).memory };
  }
  return { ...app, drain };
}
const EMPTY = { bytes: 0, effectBytes: 0 };

it('clients add nothing to full outboxes, also under a new leader, but their other messages are handled', () => {
  const app = start();
  app.ask('box/a', { calls: 8 });
  app.restart();

  const refused = app.ask('box/b', { calls: 1 });
  const plain = app.ask('box/b', {});
  app.succeed(app.attempts()[0]);
  const later = app.ask('box/b', { calls: 1 });

  expect(refused).toMatchObject({
    code: KeyValueCode.mustRetry,
    reason: expect.stringContaining('partition 1 fill their 20000 bytes'),
  });
  expect([plain?.code, later?.code]).toEqual([KeyValueCode.set, KeyValueCode.set]);
  expect(app.drain()).toEqual({ calls: 8, mostOpen: 8, left: EMPTY });
});

it('the handlers of one batch share the room', () => {
  const app = start();
  const message = dataCodec().encode({ calls: 4 });
  const requests = ['a', 'b', 'c', 'd'].map(
    (id) => ({ operation: { type: 'AskEntity', key: app.keyOf(`box/${id}`), message } }) as const,
  );

  app.cluster
    .leader()
    .turn(...requests.map((request) => ({ type: 'RequestReceived', token: newToken(), request }) as const));
  app.cluster.pass(10);

  expect(app.attempts()).toHaveLength(8);
});

it('delivered messages free their room, although a refused client keeps asking their sender', () => {
  const app = start();
  app.ask('box/a', { notes: 8 });

  const codes = Array.from({ length: 8 }, () => {
    app.cluster.pass(50);
    return app.ask('box/a', { calls: 1 })?.code;
  });

  expect([codes[0], codes.at(-1)]).toEqual([KeyValueCode.mustRetry, KeyValueCode.set]);
});

it('a timer waits for room, and then fires once', () => {
  const app = start();
  app.ask('box/a', { calls: 8 });
  app.ask('box/b', { calls: 1, afterMs: 100 });

  app.cluster.pass(3_000);

  expect(app.drain()).toEqual({ calls: 9, mostOpen: 8, left: EMPTY });
});

it.each([
  ['messages', { children: 12 }, 60],
  ['results', { calls: 8, more: 5 }, 48],
])('%s that multiply calls wait, and each call is made once', (_, order, calls) => {
  const app = start();
  app.ask('box/a', order);
  app.cluster.pass(100);

  const drained = app.drain();

  expect(drained).toMatchObject({ calls, left: EMPTY });
  expect(drained.mostOpen).toBeLessThan(15);
  expect(mapGet(app.own().counts, 'box')?.errors).toBe(0);
});

it('a timeout and a cancellation go on beside full outboxes', () => {
  const app = start();
  app.ask('hasty/1', { start: null });
  app.ask('tidy/1', { start: null });
  app.ask('box/a', { calls: 20 });

  const cancelled = app.ask('tidy/1', { cancel: '' });
  app.cluster.pass(2_000);

  expect(cancelled?.code).toBe(KeyValueCode.set);
  expect(app.stored('hasty/1').timers).toEqual([]);
});

it('one long outbox stops nobody on a node with many partitions', () => {
  const app = start({ partitions: 32, ...limited({ outboxBytes: 640_000 }) });

  const codes = [20, 20, 1].map((calls) => app.ask('box/a', { calls })?.code);

  expect(codes).toEqual([KeyValueCode.set, KeyValueCode.set, KeyValueCode.mustRetry]);
});

it('a loaded outbox does not keep the record of its entity in memory', () => {
  const app = start();
  app.ask('box/a', { calls: 1 });

  app.restart();

  expect(app.attempts().map(({ input }) => input.buffer.byteLength)).toEqual([1]);
});

it('the words of an error do not make a type lack its code', () => {
  const app = start();

  const answer = app.ask('box/a', { throws: lacksCode('1') });

  expect(answer?.reason).toBe(lacksCode('1'));
  expect(lackingCode(app.own())).toEqual([]);
});
