/** Orders: reserve the goods, charge the customer at a payment service, and undo both if that fails. */

import * as fc from 'fast-check';
import type { EntitySystemOptions } from 'wavetank';
import { defineEffect, defineEntity, defineWorkflow } from 'wavetank/client';
import { z } from 'zod';

interface Payment {
  type: 'charge' | 'void';
  order: string;
  cents: number;
}

export const payments = defineEffect({
  name: 'payments',
  timeoutMs: 800,
  idempotencyKey: { from: ({ type, order }) => `${type}-${order}` },
  async run(payment: Payment, { key, signal }) {
    const answer = await fetch(`${process.env['PAYMENTS']}/${payment.type}`, {
      method: 'POST',
      headers: { 'idempotency-key': key },
      body: JSON.stringify(payment),
      signal,
    });
    if (answer.status >= 500) throw new Error(`status ${answer.status}`);
    return answer.ok;
  },
  fake: {
    initial: { charges: new Map<string, string>(), voided: new Set<string>() },
    receive({ charges, voided }, { type, order, cents }, key) {
      if (type === 'void') voided.add(order);
      else if (voided.has(order) || cents % 10 === 7) return false;
      else charges.set(key, order);
      return true;
    },
  },
});

export const stock = defineEntity<{ free: number }, { change: number }, boolean>({
  name: 'stock',
  initial: { free: 0 },
  schema: z.object({ change: z.number().int().positive() }),
  receive(state, { change }, { reply }) {
    const isEnough = state.free + change >= 0;
    if (isEnough) state.free += change;
    reply(isEnough);
  },
  messages: fc.record({ change: fc.integer({ min: 1, max: 3 }) }),
});

const amount = z.number().int().positive();
const Order = z.object({ item: z.string().min(1).max(100), count: amount, cents: amount });
const someAmount = (max: number): fc.Arbitrary<number> => fc.integer({ min: 1, max });

export const order = defineWorkflow({
  name: 'order',
  schema: Order,
  *run({ id, call, uncancellable }, { item, count, cents }: z.infer<typeof Order>) {
    const reserved = yield* uncancellable(call(stock.of(item), { change: -count }));
    if (!reserved.ok || !reserved.value) return 'sold out';
    let isPaid = false;
    try {
      const paid = yield* call(payments.within(6_000), { type: 'charge', order: id, cents });
      isPaid = paid.ok && paid.value;
      return isPaid ? 'paid' : 'cancelled';
    } finally {
      // This also runs when the order is cancelled. A charge that has timed out may still arrive.
      if (!isPaid) {
        yield* uncancellable(call(payments, { type: 'void', order: id, cents }));
        yield* uncancellable(call(stock.of(item), { change: count }));
      }
    }
  },
  messages: fc.record({
    start: fc.record({ item: fc.constant('id-0'), count: someAmount(3), cents: someAmount(99) }),
  }),
});

// For the simulator, which only the file of the system loads.
export const parts = [order, stock, payments];
export const properties: EntitySystemOptions = {
  eventually: {
    'charged once if paid, else never': ({ states, fake }) => {
      const { charges, voided } = fake(payments);
      for (const [id, { output }] of states(order)) {
        const charged = voided.has(id) ? 0 : [...charges.values()].filter((each) => each === id).length;
        if (charged !== (output === 'paid' ? 1 : 0))
          return `order ${id} is ${output}, with ${charged} charges`;
      }
      return true;
    },
  },
};
