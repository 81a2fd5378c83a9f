/** The entities with which mistakes of their host are hunted: timers, errors, messages, effects, and an upgrade in every run. `mutant.ts` copies this file. */

import fc from 'fast-check';
import { defineEffect, defineEntity, type EntityContext, type Result } from '../../../core/index.js';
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

const echo = defineEffect({
  name: 'echo',
  timeoutMs: 300,
  run: (hops: number) => Promise.resolve(hops),
  fake: { initial: {}, receive: (_state, hops) => hops },
});

type Relayed =
  | { type: 'Send' | 'Call'; to: string; hops: number }
  | { type: 'Effect' | 'Alarm' | 'Ring' | 'Cancel' | 'Destroy' | 'Refuse' }
  | { type: 'Answered'; result: Result<number> };

const NEXT: Readonly<Record<string, string>> = { 'id-0': 'id-1', 'id-1': 'id-2' };

export const relay = defineEntity<{ open: number; count: number }, Relayed, number>({
  name: 'relay',
  initial: { open: 0, count: 0 },
  receive(state, message, { id, now, reply, send, call, at, cancel, destroy }) {
    if (message.type === 'Refuse') throw new Error('as asked');
    state.count += 1;
    reply(state.count);
    if (message.type === 'Answered') state.open -= 1;
    if (message.type === 'Alarm') at(now + 2_000, { type: 'Ring' }, 'alarm');
    if (message.type === 'Cancel') cancel('alarm');
    if (message.type === 'Destroy' && state.open === 0) destroy();
    if (message.type === 'Effect') call(echo.within(1_000), state.count, { type: 'Answered' });
    if (message.type === 'Effect' || message.type === 'Call') state.open += 1;
    if (!('hops' in message)) return;
    const to = relay.of(message.to);
    const next: Relayed = { type: 'Send', to: NEXT[id] ?? 'id-0', hops: message.hops - 1 };
    if (message.type === 'Call')
      call(to, message.hops === 0 ? { type: 'Refuse' } : next, { type: 'Answered' });
    else for (let copy = 0; copy < message.hops; copy += 1) send(to, next);
  },
  messages: fc.oneof(
    {
      weight: 2,
      arbitrary: fc.record({
        type: fc.constantFrom('Send', 'Call'),
        to: fc.constantFrom('id-0', 'id-1', 'id-2', 'id-3'),
        hops: fc.nat(2),
      }),
    },
    { weight: 1, arbitrary: fc.record({ type: fc.constantFrom('Effect', 'Alarm', 'Cancel', 'Destroy') }) },
  ),
  invariants: { 'no call gets two results': ({ open }) => open >= 0 },
});

export const system = entitySystem([second, relay, echo], {
  eventually: {
    'every call has a result': ({ states }) => [...states(relay).values()].every(({ open }) => open === 0),
  },
  previous: [first],
  mayFail: true,
});
