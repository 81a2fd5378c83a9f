/** What the courier of a led partition keeps in memory (`courier.ts`). A new leader builds it again from the records. */

import type { Timestamp } from '../../clock/hybrid-clock.js';
import { emptyOrderedMap, type OrderedMap } from '../../collections/ordered-map.js';
import type { Outgoing } from '../../entities/record.js';

export interface Courier {
  /** By the key of their entity. */
  readonly outboxes: OrderedMap<Outbox>;
  /** The sends and calls that are proposed or committed, by their target and then their id. */
  readonly undelivered: OrderedMap<true>;
  /** How many messages are on their way. */
  readonly deliveries: number;
  /** What the host is to run now, by id. Each attempt is a new object. */
  readonly attempts: OrderedMap<EffectAttempt>;
  /** The entities that wait until fewer run. */
  readonly forDelivery: OrderedMap<true>;
  readonly forAttempt: OrderedMap<true>;
}

export interface Outbox {
  /** Those of the newest committed record. */
  readonly items: readonly Outgoing[];
  readonly committedAt: Timestamp;
  /** By id. */
  readonly progress: OrderedMap<Progress>;
  /** The wake-up that writes the outbox anew. */
  readonly upkeep?: string | undefined;
}

export interface Progress {
  readonly phase: 'ready' | 'running' | 'waiting' | 'delivered';
  readonly failures: number;
  /** Why it is stuck. */
  readonly error?: string;
  /** The end of its attempt or its pause. */
  readonly wakeUp?: string;
}

export interface EffectAttempt {
  /** The key of the entity, and the id in its outbox. */
  readonly key: string;
  readonly id: string;
  readonly effect: string;
  readonly input: Uint8Array;
}

export const IDLE_COURIER: Courier = {
  outboxes: emptyOrderedMap(),
  undelivered: emptyOrderedMap(),
  deliveries: 0,
  attempts: emptyOrderedMap(),
  forDelivery: emptyOrderedMap(),
  forAttempt: emptyOrderedMap(),
};
