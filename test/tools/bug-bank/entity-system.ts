/** The entities with which mistakes of their host are hunted: timers, errors, and an upgrade in every run. `mutant.ts` copies this file. */

import fc from 'fast-check';
import { defineEntity, type EntityContext } from '../../../core/index.js';
import { entitySystem } from '../../../sim/arbitraries/index.js';

type Message = { type: 'Add' | 'Later'; amount: number } | { type: 'Read' | 'Fail' | 'FailLater' };

const messages = fc.oneof(
  {
    weight: 4,
    arbitrary: fc.record({
      type: fc.constantFrom('Add', 'Add', 'Later'),
      amount: fc.integer({ min: 1, max: 9 }),
    }),
  },
  { weight: 1, arbitrary: fc.record({ type: fc.constantFrom('Read', 'Read', 'Fail', 'FailLater') }) },
);

function add(sum: number, message: Message, { reply, after }: EntityContext<Message, number>): number {
  if (message.type === 'Fail') throw new Error('as asked');
  if (message.type === 'FailLater') after(3_000, { type: 'Fail' });
  if (message.type === 'Later') after(1_000 * message.amount, { ...message, type: 'Add' });
  reply(sum);
  return message.type === 'Add' ? sum + message.amount : sum;
}

export const first = defineEntity<{ sum: number }, Message, number>({
  name: 'counter',
  initial: { sum: 0 },
  receive: (state, message, context) => void (state.sum = add(state.sum, message, context)),
  messages,
});

export const second = defineEntity<{ total: bigint }, Message, number>({
  name: 'counter',
  version: 2,
  initial: { total: 0n },
  migrate: (old) => ({ total: BigInt((old as { sum: number }).sum) }),
  receive: (state, message, context) =>
    void (state.total = BigInt(add(Number(state.total), message, context))),
  messages,
});

export const system = entitySystem([second], { previous: [first], mayFail: true });
