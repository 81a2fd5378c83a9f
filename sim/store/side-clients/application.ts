/** The entities, workflows and effect that the store's own sweep hosts. Together they use each feature of entities. */

import fc from 'fast-check';
import { defineEffect, type Effect } from '../../../core/machine/effect.js';
import { defineEntity, type Entity } from '../../../core/machine/entity.js';
import type { Result } from '../../../core/machine/target.js';
import type { Flow } from '../../../core/workflows/flow.js';
import { defineWorkflow } from '../../../core/workflows/workflow.js';
import type { WorldProperties } from '../entities/application.js';

/** Its fake remembers the keys under which each step was asked for. */
const book: Effect<string, string, Map<string, Set<string>>> = defineEffect({
  name: 'book',
  timeoutMs: 300,
  idempotencyKey: 'perCall',
  concurrency: 2,
  run(step: string): never {
    throw new Error(`only the fake may book ${step}`);
  },
  fake: {
    initial: new Map<string, Set<string>>(),
    receive(keys, step, key): string {
      keys.set(step, new Set(keys.get(step)).add(key));
      return step;
    },
  },
});

/** An input of this length is stored in a row of its own, and a result of it moves the steps of a run into its journal. */
const LONG_TEXT = 600;
/** A run keeps fewer steps than this in its state. */
const MANY_STEPS = 40;

const leg = defineWorkflow({
  name: 'leg',
  keepMs: 1_500,
  *run({ id, call, sleep, continueAsNew }: Flow, left: number) {
    yield* call(book, `${id} leg ${left}`);
    yield* sleep(100);
    return left > 0 ? yield* continueAsNew(left - 1) : id;
  },
});

const PLANS = ['short', 'long', 'large', 'child', 'race'] as const;

const trip = defineWorkflow({
  name: 'trip',
  *run(flow: Flow<string, string>, plan: (typeof PLANS)[number]) {
    const { id, all, call, child, publish, race, receive, sleep, uncancellable } = flow;
    try {
      yield* call(book, `${id} out`.padEnd(plan === 'large' ? LONG_TEXT : 0, '.'));
      if (plan === 'long') yield* all(Array.from({ length: MANY_STEPS }, (_, i) => sleep(10 * i)));
      if (plan === 'child') yield* child(leg.of(id), 1);
      if (plan === 'race') yield* race([call(book, `${id} upgrade`), sleep(20)]);
      yield* publish(plan);
      return yield* receive(500);
    } finally {
      yield* uncancellable(call(book, `${id} back`));
    }
  },
  messages: fc.oneof(
    { weight: 3, arbitrary: fc.record({ start: fc.constantFrom(...PLANS) }) },
    { weight: 1, arbitrary: fc.constant({ signal: 'arrived' }) },
  ),
});

type Relayed =
  | { readonly type: 'Send' | 'Call'; readonly to: string; readonly hops: number }
  | { readonly type: 'Effect' | 'Broadcast' | 'Note' | 'Alarm' | 'Cancel' | 'Destroy' | 'Refuse' }
  | { readonly type: 'Ring'; readonly alarm: number }
  | { readonly type: 'Answered'; readonly result: Result<unknown> };

interface Relay {
  /** Its calls that have no result yet. */
  open: number;
  count: number;
  /** The number of the alarm that is set; 0 for none. */
  alarm: number;
}

const IDS = ['id-0', 'id-1', 'id-2', 'id-3'] as const;
/** An outbox with this number of messages is stored in rows. */
const BROADCAST = 20;

const relay: Entity<Relay, Relayed, number, number> = defineEntity<Relay, Relayed, number, number>({
  name: 'relay',
  idempotencyKeyMs: 1_000,
  initial: { open: 0, count: 0, alarm: 0 },
  receive(state, message, { id, now, reply, send, call, at, cancel, publish, destroy }) {
    state.count += 1;
    reply(state.count);
    if (state.count % 2 === 0) publish(state.count);
    switch (message.type) {
      case 'Send':
        if (message.hops > 0) send(relay.of(message.to), { type: 'Send', to: id, hops: message.hops - 1 });
        return;
      case 'Call':
        state.open += 1;
        return call(
          relay.of(message.to),
          { type: message.hops === 0 ? 'Refuse' : 'Note' },
          { type: 'Answered' },
        );
      case 'Effect':
        state.open += 1;
        return call(book.within(1_000), `${id} ${now} ${state.count}`, { type: 'Answered' });
      case 'Answered':
        state.open -= 1;
        return;
      case 'Broadcast':
        for (let i = 0; i < BROADCAST; i += 1) send(relay.of(`id-${i % IDS.length}`), { type: 'Note' });
        return;
      case 'Alarm':
        state.alarm = state.count;
        return at(now + 700, { type: 'Ring', alarm: state.count }, 'alarm');
      case 'Cancel':
        state.alarm = 0;
        return cancel('alarm');
      case 'Destroy':
        return state.open === 0 ? destroy() : undefined;
      case 'Refuse':
        throw new Error('the message asks for an error');
      case 'Note':
      case 'Ring':
        return;
    }
  },
  messages: fc.oneof(
    fc.record({ type: fc.constantFrom('Send', 'Call'), to: fc.constantFrom(...IDS), hops: fc.nat(2) }),
    fc.record({
      type: fc.constantFrom('Effect', 'Effect', 'Alarm', 'Alarm', 'Cancel', 'Destroy', 'Refuse', 'Broadcast'),
    }),
  ),
  invariants: {
    'no call gets two results': ({ open }) => open >= 0,
    'a cancelled or replaced timer does not fire': ({ alarm }, { message }) =>
      message.type !== 'Ring' || message.alarm === alarm,
  },
});

export const ENTITY_TYPES = [relay, trip, leg] as unknown as readonly Entity[];
export const EFFECTS = [book] as unknown as readonly Effect[];

export const ALWAYS: WorldProperties = {
  'a call has one key': ({ fake }) =>
    [...fake(book)].every(([step, keys]) => step.includes(' leg ') || keys.size === 1),
};

export const EVENTUALLY: WorldProperties = {
  'every call has a result': ({ states }) => [...states(relay).values()].every(({ open }) => open === 0),
};
