/** The stored record of an entity. Every message makes one record, which is one revision of the entity's key. */

import type { Envelope } from '../operations/entity-command.js';
import type { Value } from '../operations/key-value-command.js';

export interface EntityRecord {
  /** The version of the code that wrote the state; 0 while there is none. */
  readonly version: number;
  /** Null until a message was handled without an error, and after `destroy`. */
  readonly state: Value;
  /** The digest of the shape of that code's `initial` (`shape.ts`). Absent for a workflow, and before cluster version 9. */
  readonly shape?: number;
  readonly timers: readonly EntityTimer[];
  /** How many timers were ever set. They are numbered from 1. */
  readonly timersSet: number;
  /** The message that led to this record, its time, and the number of its timer; 0 for a client's message. */
  readonly message: Uint8Array;
  readonly now: number;
  readonly timer: number;
  /** Null when the handler gave none. A repeated request gets it from here. */
  readonly reply: Value;
  /** Why the message failed; empty when it did not. */
  readonly error: string;
  /** Absent for the message of a client or a timer. */
  readonly envelope?: Envelope;
  /** The digest of the message before a schema changed it, and the verified client that sent it; see `AskEntityOperation`. */
  readonly sentDigest?: string;
  readonly caller?: string;
  /** Only in the first record after a restore or a recovery, whose revision has jumped: the revision before it. */
  readonly follows?: number;
  /** The revision before the entity's first one. Absent if that one is 0, and for an entity that was created before cluster version 9. */
  readonly createdAfter?: number;
  /** The undelivered messages and open calls, in the order of their ids. `outbox`, `handled` and `events` are absent when empty. */
  readonly outbox?: readonly Outgoing[];
  readonly handled?: readonly Handled[];
  /** The events that the message has published. */
  readonly events?: readonly EntityEvent[];
  /** A warning for the sender of a message that was handled. */
  readonly warning?: string;
  /**
   * An exception of the user's code that did not make the message fail: a workflow run has failed, or the outbox keeps a result
   * whose handler threw.
   */
  readonly failure?: string;
  /** The earlier steps of a workflow run. Each element is stored as a row, a key of its own next to the record. */
  readonly journal?: readonly Uint8Array[];
  /** Set only on a record as it is stored, which lacks its journal and part of its outbox (`wire/records/entity-rows.ts`). */
  readonly rows?: RowCounts;
}

/** For the journal and for the outbox: how many rows (keys next to the record) are in use, and how many exist (`…Slots`). */
export interface RowCounts {
  readonly journal: number;
  readonly journalSlots: number;
  readonly outbox: number;
  readonly outboxSlots: number;
}

export const OUTGOING_KINDS = ['send', 'call', 'result', 'failure', 'effect'] as const;

/** A message stays in the outbox until it is delivered. A call or an effect stays until its result is handled. */
export interface Outgoing {
  readonly kind: (typeof OUTGOING_KINDS)[number];
  /** The id of the message: greater than the ids of all messages that the partition has sent before. */
  readonly id: string;
  /** The key of an entity, or the name of an effect. */
  readonly to: string;
  readonly message: Uint8Array;
  /** The encoded `then` of a call: the message that this entity gets with the result. Null if nobody waits for a result. */
  readonly next: Value;
  /** For a result or a failure: the id of its call. */
  readonly call?: string;
  /** For an effect: the timeout of one attempt, and the deadline of the call. */
  readonly timeoutMs?: number;
  readonly deadline?: number;
  /** The error that keeps this item from being delivered or completed. */
  readonly error?: string;
  /** The idempotency key of an effect that names it, or that a workflow calls. Other calls derive one from their id. */
  readonly key?: string;
  /** The call's result, stored here because this entity's handler failed on it. */
  readonly result?: CallResult;
}

/** The `deadline` that a workflow gives a call to stop it: 1 ms after 1970, which has passed on every clock. */
export const STOPPED = 1;
/** Like `STOPPED`, for a call that has lost a race. Its running attempt is aborted too. */
export const LOST = 2;

export function isStopped({ deadline }: Outgoing): boolean {
  return deadline === STOPPED || deadline === LOST;
}

export const RESULT_KINDS = ['result', 'failure', 'unknown', 'drop'] as const;

/** The envelope and the message that have ended a call. */
export interface CallResult {
  readonly kind: (typeof RESULT_KINDS)[number];
  readonly from: string;
  readonly message: Uint8Array;
}

/**
 * Whether the item counts towards the limits of the outbox. A result that waits for delivery to a caller does not, so that a
 * stuck caller cannot block this entity.
 */
export function isOwnItem({ call }: Outgoing): boolean {
  return call === undefined;
}

/** The entity has handled all messages that the partition `channel` sent to it with ids above `after`, up to `last`. */
export interface Handled {
  readonly channel: number;
  readonly after: string;
  readonly last: string;
}

export interface EntityEvent {
  readonly bytes: Uint8Array;
}

export interface EntityTimer {
  readonly number: number;
  /** The delay, which the leader counts on its monotonic clock. */
  readonly delayMs: number;
  /** When the timer is due. Its handler never sees a `now` before this time. */
  readonly dueAt: number;
  readonly message: Uint8Array;
  /** The reading of the partition's lease clock when the timer was set; absent for 0. A later leader counts the delay from there. */
  readonly setAtMs?: number;
  readonly name?: string;
  /** True if the timer fires at `dueAt` by the wall clock, and has no delay. */
  readonly isDate?: true;
  /** Why the entity is stuck. The timer tries it again. */
  readonly error?: string;
}

/** Whether the entity is destroyed. A record without a state and with an error is that of a first message that failed. */
export function isDestroyed({ state, error }: EntityRecord): boolean {
  return state === null && error === '';
}

/** The placeholder record of an entity that never got a message. */
export const NO_ENTITY_RECORD: EntityRecord = {
  version: 0,
  state: null,
  timers: [],
  timersSet: 0,
  message: new Uint8Array(0),
  now: 0,
  timer: 0,
  reply: null,
  error: '',
};
