/** What is stored of an entity. Every message makes one record, which is one revision of the entity's key. */

import type { Value } from '../operations/key-value-command.js';

export interface EntityRecord {
  /** The version of the code that wrote the state; 0 while there is none. */
  readonly version: number;
  /** Null until a message was handled without an error. */
  readonly state: Value;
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
}

export interface EntityTimer {
  readonly number: number;
  /** The owner counts it on its monotonic clock. */
  readonly delayMs: number;
  /** The least `now` that its handler sees. */
  readonly dueAt: number;
  readonly message: Uint8Array;
  /** The lease clock of the partition when it was set; absent for 0. A later owner counts from there. */
  readonly setAtMs?: number;
}

/** Stands for the record of an entity that never got a message. */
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
