/** Entities and workflows on a node whose disk or heap is full. */

import { describe, expect, it } from 'vitest';
import { BYTES_OF_WRITE, SHARES } from '../../../core/actors/entities/reserve.js';
import {
  defineEffect,
  defineEntity,
  defineWorkflow,
  KeyValueCode,
  type Entity,
  type Flow,
} from '../../../core/index.js';
import { hostRequest } from '../../../core/messages/admin.js';
import { plainEnvelope } from '../../../core/operations/entity-command.js';
import { stuckMessages } from '../../../runtime-node/store/observe/stuck-messages.js';
import { startApplication } from './application.js';

const HOUR = 3_600_000;
const pay = defineEffect({
  name: 'pay',
  timeoutMs: HOUR,
  idempotencyKey: 'perCall',
  run: async (_: string) => true,
  fake: { initial: {}, receive: () => true },
});
const tally = defineEntity<{ count: number }, number>({
  name: 'tally',
  initial: { count: 0 },
  receive: (state, change) => void (state.count += change),
});
const part = defineWorkflow({ name: 'part', run: ({ sleep }: Flow, _: null) => sleep(20) });
const order = defineWorkflow({
  name: 'order',
  keepMs: 500,
  *run({ id, call, child }: Flow, _: null) {
    yield* call(pay, id);
    yield* call(tally.of('orders'), 1);
    yield* child(part.of(id), null);
  },
});
const endless = defineWorkflow({
  name: 'endless',
  *run(flow: Flow<string>, way: 'sleep' | 'pay' | 'wait') {
    try {
      for (;;) yield* way === 'pay' ? flow.call(pay, flow.id) : flow.sleep(way === 'sleep' ? 1 : HOUR);
    } finally {
      yield* flow.uncancellable(flow.call(tally.of('undone'), 1));
    }
  },
});
/** Each entity passes its message on to a new one. */
const chain: Entity<object, null> = defineEntity({
  name: 'chain',
  initial: {},
  receive: (_state, _message: null, { id, send }) => send(chain.of(String(Number(id) + 1)), null),
});

const RESERVE = 1 << 19;

describe.each(['disk', 'heap'] as const)('with a full %s', (what) => {
  function start(entityReserveBytes = RESERVE) {
    const app = startApplication([pay, tally, part, order, endless, chain], { entityReserveBytes });
    const setFull = (isFull: boolean) =>
      app.request(
        (what === 'disk'
          ? { admin: { type: 'ReportSpace', freeBytes: isFull ? 0 : 1e12, totalBytes: 1e12 } }
          : hostRequest({ type: 'ReportHeap', isFull })) as never,
      );
    const stuck = () =>
      stuckMessages(app.cluster.leader().state).stuck.map(({ from, error }) => `${from}: ${error}`);
    return { ...app, setFull, stuck, applied: () => app.partition().applied };
  }

  it('the new work of clients is refused, and runs no handler', () => {
    const app = start();
    app.ask('endless/1', { start: 'wait' });
    app.ask('tally/1', 1);
    app.setFull(true);
    const applied = app.applied();

    const answers = [
      app.ask('order/1', { start: null }),
      app.ask('order/2', { terminate: '' }),
      app.ask('endless/1', { signal: '' }),
      app.ask('tally/1', 1),
    ];

    for (const answer of answers)
      expect(answer).toMatchObject({
        code: KeyValueCode.mustRetry,
        reason: expect.stringMatching(`the ${what} of node 1.*no new work`),
      });
    expect(app.applied()).toBe(applied);
  });

  it('a run takes its result, calls a new entity, starts a child, ends and is removed', () => {
    const app = start();
    app.ask('order/1', { start: null });
    app.setFull(true);

    app.succeed(app.attempts()[0]);
    app.cluster.pass(200);
    expect([app.state('order/1').status, app.state('tally/orders')]).toEqual(['done', { count: 1 }]);

    app.cluster.pass(600);
    expect(app.state('order/1')).toBeNull();
  });

  it('an endless run waits at its share and is listed, while others end; it goes on with room', () => {
    const app = start();
    app.ask('endless/1', { start: 'sleep' });
    app.ask('order/1', { start: null });
    app.setFull(true);
    const before = Number(app.state('endless/1').ends ?? 0);

    app.cluster.pass(1_000);
    const { ends } = app.state('endless/1');
    app.succeed(app.attempts()[0]);
    app.cluster.pass(300);

    expect(Number(ends) - before).toBeLessThanOrEqual(RESERVE / SHARES / BYTES_OF_WRITE);
    expect([app.state('endless/1').ends, app.state('order/1').status]).toEqual([ends, 'done']);
    expect(app.stuck()).toEqual([expect.stringMatching(/^endless\/1: .*its share of the reserve/)]);

    app.setFull(false);
    app.cluster.pass(700);
    expect(app.state('endless/1').ends).toBeGreaterThan(Number(ends));
    expect([app.stuck(), app.own().reserve]).toEqual([[], undefined]);
  });

  it('endless new entities stop at half of the reserve, and a cancelled run still cleans up', () => {
    const app = start(1 << 16);
    app.ask('endless/1', { start: 'wait' });
    app.setFull(true);
    app.ask('chain/0', null, { envelope: plainEnvelope('send', '1000') });

    app.cluster.pass(2_000);
    const { length } = app.keys(app.keyOf('chain/'));
    app.ask('endless/1', { cancel: '' });
    app.cluster.pass(2_000);

    expect(length).toBeGreaterThan(1);
    expect(length).toBeLessThanOrEqual((1 << 15) / BYTES_OF_WRITE);
    expect(app.keys(app.keyOf('chain/'))).toHaveLength(length);
    expect([app.state('endless/1').status, app.state('tally/undone')]).toEqual(['cancelled', { count: 1 }]);
  });

  it('without any reserve, a result is kept and listed, and its effect does not run again', () => {
    const app = start(0);
    app.ask('order/1', { start: null });
    app.setFull(true);

    expect(app.succeed(app.attempts()[0])?.code).toBe(KeyValueCode.set);
    app.cluster.pass(1_000);
    expect([app.attempts(), app.state('tally/orders')]).toEqual([[], null]);
    expect(app.stuck()).toEqual([expect.stringMatching(/^order\/1: it waits for room/)]);

    app.setFull(false);
    app.cluster.pass(2_000);
    expect(app.state('tally/orders')).toEqual({ count: 1 });
  });

  it('without any reserve, runs are terminated and removed, and entities erased', () => {
    const app = start(0);
    app.ask('order/1', { start: null });
    app.ask('tally/1', 1);
    app.setFull(true);

    app.ask('order/1', { terminate: '' });
    expect([app.state('order/1').status, app.attempts()]).toEqual(['cancelled', []]);
    app.ask('tally/1', null, { envelope: plainEnvelope('erase', '') });
    app.cluster.pass(600);

    expect([app.state('order/1'), app.state('tally/1')]).toEqual([null, null]);
  });
});
