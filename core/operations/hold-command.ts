/**
 * Operations on snapshot holds, and their outcomes; and the operation that sets
 * what a partition must retain.
 *
 * The codes are Kahuna's numbers of the key/value store, because they cross the public wire as they are.
 */

import type { Timestamp } from '../clock/hybrid-clock.js';
import type { GroupId, LogIndex } from '../machine/units.js';
import { KeyValueCode, RESERVED_KEY_PREFIX } from './key-value-command.js';

export const HoldCode = {
  /** The hold was acquired or renewed, or the floor was set. */
  set: KeyValueCode.set,
  /** The answer to `GetFloor`: the outcome has the earliest held time. */
  got: KeyValueCode.got,
  released: KeyValueCode.deleted,
  errored: KeyValueCode.errored,
  invalidInput: KeyValueCode.invalidInput,
  mustRetry: KeyValueCode.mustRetry,
  /** The hold never existed, was released, or has expired. */
  doesNotExist: KeyValueCode.doesNotExist,
  /** No more holds are allowed, in all or for this holder. */
  limitReached: 112,
} as const;
export type HoldCode = (typeof HoldCode)[keyof typeof HoldCode];

/** The group that stores the holds of the whole cluster. */
export const HOLDS_GROUP = 0 as GroupId;

/** The prefix of the keys in `HOLDS_GROUP` that store history holds (`watches/hold-records.ts`). */
export const HISTORY_HOLD_KEY_PREFIX: string = `${RESERVED_KEY_PREFIX}history-hold:`;

/** The prefix of the keys in `HOLDS_GROUP` that store the leases of nodes that take a backup (`placement/backup-learners.ts`). */
const BACKUP_LEARNER_KEY_PREFIX = `${RESERVED_KEY_PREFIX}backup-learner:`;

/** The key in `HOLDS_GROUP` that stores the times of the cluster's backups (`backup/taken.ts`). */
export const TAKEN_BACKUPS_KEY: string = `${RESERVED_KEY_PREFIX}backups`;

/** The key in `HOLDS_GROUP` that stores the retention policies (`partition/mvcc/policies.ts`). */
export const RETENTION_POLICIES_KEY: string = `${RESERVED_KEY_PREFIX}retention`;

/**
 * Whether the operation's key is reserved for a history hold, for backups or for the retention policies. These keys are in the
 * meta partition.
 */
export function isAboutHistoryHold({ key }: { readonly type: string; readonly key?: string }): boolean {
  if (key?.startsWith(RESERVED_KEY_PREFIX) !== true) return false;
  return (
    key.startsWith(HISTORY_HOLD_KEY_PREFIX) ||
    key.startsWith(BACKUP_LEARNER_KEY_PREFIX) ||
    key === TAKEN_BACKUPS_KEY ||
    key === RETENTION_POLICIES_KEY
  );
}

/** @opaque */
export type HoldWrite = AcquireHoldOperation | RenewHoldOperation | ReleaseHoldOperation;
/** The operations that clients may send. */
export type HoldOperation = HoldWrite | GetFloorOperation;

/**
 * Acquires a hold: a lease that keeps all data as of `timestamp` readable. Another request with the same holder and time refers
 * to the same hold, and restarts its lease.
 */
export interface AcquireHoldOperation {
  readonly type: 'AcquireHold';
  /** 1 … 1,024 characters. */
  readonly holder: string;
  /** A timestamp of any clock, perhaps without a node; not zero. */
  readonly timestamp: Timestamp;
  /** Milliseconds: 1 … 2^31 - 1. */
  readonly leaseMs: number;
}

/** The new lease counts from now, and may end sooner than the old one. */
export interface RenewHoldOperation {
  readonly type: 'RenewHold';
  readonly hold: string;
  readonly leaseMs: number;
}

export interface ReleaseHoldOperation {
  readonly type: 'ReleaseHold';
  readonly hold: string;
}

/** A read of the earliest held time. @opaque */
export interface GetFloorOperation {
  readonly type: 'GetFloor';
}

/**
 * Sent by the leader of the meta partition: the earliest time whose data a partition must retain from now on. Clients cannot send
 * it. @opaque
 */
export interface SetFloorOperation {
  readonly type: 'SetFloor';
  readonly group: GroupId;
  /** The earliest held time; zero for none. */
  readonly timestamp: Timestamp;
  /** The index in the meta partition's log at which the holds gave this floor. Of two floors, the one with the higher position is valid. */
  readonly position: LogIndex;
}

/** @opaque */
export interface HoldOutcome {
  readonly family: 'hold';
  readonly code: HoldCode;
  /** 32 hexadecimal digits; empty if the outcome refers to no hold. */
  readonly hold: string;
  /** When the lease ends, by the clock of the leader that granted it; the hold may last longer. Zero for none. */
  readonly expires: Timestamp;
  /** The earliest held time, and the number of holds; only with `got`. Zero for none. */
  readonly floor: Timestamp;
  readonly live: number;
}

/** The longest name of a holder, in UTF-16 units. */
export const MAX_HOLDER_LENGTH = 1_024;
