/**
 * The in-memory state of the courier, which delivers the outboxes of the entities in a partition that this node leads
 * (`courier.ts`). A new leader rebuilds it from the entities' records.
 */

import type { Timestamp } from '../../clock/hybrid-clock.js';
import { emptyOrderedMap, type OrderedMap } from '../../collections/ordered-map.js';
import type { Outgoing } from '../../entities/record.js';
import type { GroupId } from '../../machine/units.js';
import type { RequestId } from '../../operations/command.js';

export interface Courier {
  /** The outboxes that have items, by the key of their entity. */
  readonly outboxes: OrderedMap<Outbox>;
  /** The sends and calls that are proposed or committed, by their target and then their id. */
  readonly undelivered: OrderedMap<true>;
  /** The attempts that the host must run now, by id. Each attempt is a new object. */
  readonly attempts: OrderedMap<EffectAttempt>;
  /** Those of them that the host must abort, and whose end it must still report (`losers.ts`). */
  readonly aborted?: OrderedMap<EffectAttempt>;
  /** Of the items that are proposed or committed (`outbox-room.ts`). Absent until there is one. */
  readonly memory?: OutboxMemory;
}

export interface OutboxMemory {
  readonly bytes: number;
  /** The part of `bytes` for calls of effects that have no result yet. */
  readonly effectBytes: number;
}

export interface Outbox {
  /** The items of the newest committed record. */
  readonly items: readonly Outgoing[];
  readonly committedAt: Timestamp;
  /** The delivery progress of each item, by item id. */
  readonly progress: OrderedMap<Progress>;
  /** The ids of the undelivered messages, by their target and then their id. Only the first message to each target is in flight. */
  readonly lines: OrderedMap<string>;
  /**
   * The ids of the items that the entity's next record must update: remove them because they are delivered, or store a new error
   * with them.
   */
  readonly outdated: OrderedMap<true>;
  /** For fair queuing (`queues.ts`): by queue name, the round that the entity's last call got in that queue. */
  readonly rounds: OrderedMap<number>;
  /** The name of the scheduled wake-up that rewrites the entity's record to apply `outdated`; undefined for none. */
  readonly upkeep: string | undefined;
}

export interface Progress {
  readonly item: Outgoing;
  /**
   * `behind`: the item waits for an earlier message to the same target. `queued`: it waits for capacity. `waiting`: it pauses
   * before a retry.
   */
  readonly phase: 'behind' | 'queued' | 'running' | 'waiting' | 'delivered';
  readonly failures: number;
  /** The error that keeps the item from completing; undefined if there is none. */
  readonly error: string | undefined;
  /** The name of the item's scheduled wake-up: for the timeout of its attempt, the end of its pause, or its deadline. */
  readonly wakeUp: string | undefined;
  /** The item's key in its queue while the phase is `queued`. */
  readonly ticket: string | undefined;
  /** The request id of the last message that notified the entity that this call has ended. */
  readonly told?: RequestId;
  /** For a call with a stored key that this leader has found in an outbox: an attempt of an earlier leader may run until this monotonic time. */
  readonly inheritedUntil?: number;
}

/** A queue that limits how many effects or deliveries run at a time (`queues.ts`). */
export interface Queue {
  readonly running: number;
  readonly round: number;
  /** The waiting calls, by ticket: a key that sorts by round and then by arrival. */
  readonly waiting: OrderedMap<Queued>;
}

export interface Queued {
  readonly place: { readonly group: GroupId; readonly key: string };
  readonly id: string;
  readonly round: number;
}

export interface EffectAttempt {
  /** The key of the entity, and the id in its outbox. */
  readonly key: string;
  readonly id: string;
  readonly effect: string;
  readonly input: Uint8Array;
  /** Absent if the key is derived from the partition and the id (`idempotencyKeyOf` in `attempts.ts`). */
  readonly idempotencyKey?: string;
}

export const IDLE_COURIER: Courier = {
  outboxes: emptyOrderedMap(),
  undelivered: emptyOrderedMap(),
  attempts: emptyOrderedMap(),
};
