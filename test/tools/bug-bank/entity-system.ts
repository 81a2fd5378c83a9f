/** The entities with which mistakes of their host are hunted: timers, errors, messages, effects, events, a workflow, and an upgrade in every run. `mutant.ts` copies this file. */

import fc from 'fast-check';
import {
  defineEffect,
  defineEntity,
  defineWorkflow,
  type EntityContext,
  type Flow,
  type Result,
} from '../../../core/index.js';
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
  idempotencyKey: 'perCall',
  run: (hops: number) => Promise.resolve(hops),
  fake: { initial: {}, receive: (_state, hops) => hops },
});

/** Its fake knows the keys under which each step was asked for. */
const book = defineEffect({
  name: 'book',
  timeoutMs: 300,
  idempotencyKey: 'perCall',
  run: (step: string) => Promise.resolve(step),
  fake: {
    initial: new Map<string, Set<string>>(),
    receive(keys, step, key) {
      keys.set(step, new Set(keys.get(step)).add(key));
      return step;
    },
  },
});

/** The versions have the same steps, and other outputs. */
function tripOf(version: number) {
  return function* ({ id, all, call, sleep }: Flow, _input: null) {
    const results = yield* all(['out', 'back'].map((way) => call(book, `${id} ${way}`)));
    yield* sleep(5_000);
    return [version, ...results.map((result) => result.ok && result.value)].join();
  };
}

const firstTrip = defineWorkflow({ name: 'trip', run: tripOf(1) });
const trip = defineWorkflow({ name: 'trip', version: 2, run: tripOf(2), previous: { 1: tripOf(1) } });

type Relayed =
  | { type: 'Send' | 'Call'; to: string; hops: number }
  | { type: 'Effect' | 'Trip' | 'Alarm' | 'Cancel' | 'Destroy' | 'Refuse' }
  | { type: 'Ring'; alarm: number }
  | { type: 'Answered'; result: Result<number> };

const NEXT: Readonly<Record<string, string>> = { 'id-0': 'id-1', 'id-1': 'id-2' };

export const relay = defineEntity<{ open: number; count: number; alarm: number }, Relayed, number, number>({
  name: 'relay',
  initial: { open: 0, count: 0, alarm: 0 },
  receive(state, message, { id, now, reply, send, call, at, cancel, publish, destroy }) {
    if (message.type === 'Refuse') throw new Error('as asked');
    state.count += 1;
    reply(state.count);
    if (message.type === 'Answered') state.open -= 1;
    for (let event = 0; event < state.count % 3; event += 1) publish(3 * state.count + event);
    if (message.type === 'Trip') send(trip.of(`${id}/${state.count}`), { start: null });
    if (message.type === 'Alarm') at(now + 2_000, { type: 'Ring', alarm: state.count }, 'alarm');
    if (message.type === 'Alarm' || message.type === 'Cancel')
      state.alarm = message.type === 'Alarm' ? state.count : 0;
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
    {
      weight: 1,
      arbitrary: fc.record({ type: fc.constantFrom('Effect', 'Trip', 'Alarm', 'Cancel', 'Destroy') }),
    },
  ),
  invariants: {
    'no call gets two results': ({ open }) => open >= 0,
    'a cancelled or replaced timer does not fire': ({ alarm }, { message }) =>
      message.type !== 'Ring' || message.alarm === alarm,
    '`destroy` leaves no state': ({ open }, { message }) => message.type !== 'Destroy' || open > 0,
  },
});

export const system = entitySystem([second, relay, trip, echo, book], {
  always: {
    'a workflow takes each step once': ({ fake }) =>
      [...fake(book).values()].every((keys) => keys.size === 1),
    'a run ends with its own version and results': ({ states }) =>
      [...states(trip)].every(
        ([id, run]) => !run.isDone || run.output === `${Reflect.get(run, 'version')},${id} out,${id} back`,
      ),
  },
  eventually: {
    'every call has a result': ({ states }) => [...states(relay).values()].every(({ open }) => open === 0),
  },
  previous: [first, firstTrip],
  mayFail: true,
});
