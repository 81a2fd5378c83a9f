/** The workflows with which the mistakes of runs are hunted: a saga, children, continued runs and a shared deadline. `mutant.ts` copies this file. */

import fc from 'fast-check';
import { defineEffect, defineEntity, defineWorkflow, type Flow } from '../../../core/index.js';
import { entitySystem } from '../../../sim/arbitraries/index.js';

export const payments = defineEffect({
  name: 'payments',
  timeoutMs: 500,
  idempotencyKey: 'perCall',
  run: (request: string) => Promise.resolve(request),
  fake: { initial: {}, receive: (_state, request) => request },
});

const start = fc.constant({ start: null });

/** Its clean-up goes to the same effect as its next step. */
export const order = defineWorkflow({
  name: 'order',
  *run({ call }: Flow, _input: null) {
    try {
      yield* call(payments, 'authorize');
      yield* call(payments, 'capture');
    } catch (error) {
      yield* call(payments, 'void');
      throw error;
    }
  },
  messages: start,
});

export const invoice = defineWorkflow({
  name: 'invoice',
  *run({ call, sleep, continueAsNew }: Flow, { month, parts }: { month: number; parts: number }) {
    yield* sleep(100);
    yield* call(payments, `charge ${month}`);
    return parts > 1 ? yield* continueAsNew({ month, parts: parts - 1 }) : month;
  },
});

/** With `true`, it uses the id of its first child again. */
export const subscription = defineWorkflow({
  name: 'subscription',
  *run({ id, child }: Flow, hasOneId: boolean) {
    for (const month of [1, 2])
      yield* child(invoice.of(hasOneId ? id : `${id} ${month}`), { month, parts: month });
  },
  messages: fc.record({ start: fc.boolean() }),
});

export const shop = defineEntity<{ sales: number }, 'sell'>({
  name: 'shop',
  initial: { sales: 0 },
  receive(state, _message, { id, send }) {
    state.sales += 1;
    send(invoice.of(`${id} sale ${state.sales}`), { start: { month: 0, parts: 1 } });
  },
  messages: fc.constant('sell'),
});

export const seats = defineEntity<{ taken: number }, number>({
  name: 'seats',
  initial: { taken: 0 },
  receive: (state, change) => void (state.taken += change),
});

/** One of its branches always throws. */
export const booking = defineWorkflow({
  name: 'booking',
  *run({ id, all, call, sleep, uncancellable }: Flow, _input: null) {
    function* letter() {
      yield* sleep(100);
      throw new Error('no address');
    }
    yield* uncancellable(call(seats.of(id), 1));
    try {
      yield* all<unknown>([call(payments, 'deposit'), letter()]);
    } finally {
      yield* uncancellable(call(seats.of(id), -1));
    }
  },
  messages: start,
});

const DEADLINE_MS = 5_000;

/** It uses one step twice. */
export const review = defineWorkflow({
  name: 'review',
  *run(flow: Flow, _input: null) {
    const since = flow.now;
    const deadline = flow.sleep(DEADLINE_MS);
    yield* flow.race([flow.sleep(1), deadline]);
    yield* deadline;
    return flow.now - since;
  },
  messages: start,
  invariants: { 'no review expires early': ({ output = DEADLINE_MS }) => output >= DEADLINE_MS },
});

/** It swallows one cancellation. */
export const job = defineWorkflow({
  name: 'job',
  *run({ sleep }: Flow, _input: null) {
    try {
      yield* sleep(1_000);
    } catch {
      yield* sleep(2_000);
    }
  },
  messages: start,
});

export const system = entitySystem(
  [order, invoice, subscription, shop, seats, booking, review, job, payments],
  {
    always: {
      'a failed booking has no seat': ({ states }) =>
        [...states(booking)].every(
          ([id, { status }]) => status !== 'failed' || states(seats).get(id)?.taken === 0,
        ),
    },
    mayFail: true,
    operations: 100,
  },
);
