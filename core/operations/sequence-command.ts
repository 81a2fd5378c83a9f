/**
 * Operations of the sequencer, and their outcomes.
 *
 * The codes are Kahuna's numbers, because they cross the public wire as they are.
 *
 * Values are whole numbers within ±(2^53 - 1): the range that every client can read. A sequence whose next value
 * would be outside answers `maxValueExceeded`, as Kahuna does at the end of 64 bits.
 */

import type { Timestamp } from '../clock/hybrid-clock.js';

/** Outcome codes of the sequencer. */
export const SequenceCode = {
  success: 0,
  notFound: 1,
  alreadyExists: 2,
  invalidInput: 3,
  maxValueExceeded: 4,
  mustRetry: 5,
  aborted: 6,
  error: 99,
} as const;
export type SequenceCode = (typeof SequenceCode)[keyof typeof SequenceCode];

export { SEQUENCE_KEY_PREFIX } from '../keys/row-keys.js';

/** An operation that changes a sequence. */
export type SequenceWrite =
  CreateSequenceOperation | UpdateSequenceOperation | ReserveSequenceOperation | DeleteSequenceOperation;
export type SequenceOperation = SequenceWrite | GetSequenceOperation;

/** Creates a sequence. */
export interface CreateSequenceOperation {
  readonly type: 'CreateSequence';
  /** Trimmed, 1 … 1,024 characters. */
  readonly name: string;
  readonly initialValue: number;
  /** 1 or more. */
  readonly increment: number;
  /** Absent for none. */
  readonly maxValue?: number;
  /** How many values a leader reserves at a time; absent for the node's setting. */
  readonly blockSize?: number;
}

/** Changes the given fields and keeps absent ones. At least one must be given. */
export interface UpdateSequenceOperation {
  readonly type: 'UpdateSequence';
  readonly name: string;
  /** The next value is the one after this. */
  readonly currentValue?: number;
  readonly increment?: number;
  readonly initialValue?: number;
  /** Null removes the limit. */
  readonly maxValue?: number | null;
  /** Null selects the node's setting. */
  readonly blockSize?: number | null;
}

/** Takes values of a sequence. */
export interface ReserveSequenceOperation {
  readonly type: 'ReserveSequence';
  readonly name: string;
  /** 1 … 2^31 - 1 consecutive values. */
  readonly count: number;
  /**
   * A repeated request with the same key returns the same allocation; absent for none. Trimmed, at most 1,024 bytes
   * of UTF-8.
   */
  readonly idempotencyKey?: string;
}

/** Deletes a sequence. */
export interface DeleteSequenceOperation {
  readonly type: 'DeleteSequence';
  readonly name: string;
}

/** Reads a sequence. */
export interface GetSequenceOperation {
  readonly type: 'GetSequence';
  readonly name: string;
}

/** The stored state of a sequence. */
export interface SequenceRecord {
  readonly name: string;
  /** The highest value that is durably reserved. A leader reserves values in blocks, so this is not the last value that a client got. */
  readonly currentValue: number;
  readonly initialValue: number;
  readonly increment: number;
  readonly maxValue: number | null;
  /** 0 when created; every change of the record adds 1. */
  readonly revision: number;
  readonly blockSize: number | null;
  /** 0 when created; every update adds 1. Values of a block from before an update are no longer allocated. */
  readonly incarnation: number;
  readonly createdAt: Timestamp;
  readonly updatedAt: Timestamp;
}

/** The values that `sequences.reserve` gave, from `start` to `end` inclusive. */
export interface SequenceAllocation {
  readonly start: number;
  readonly end: number;
  readonly count: number;
  /** The revision that the sequence's record got when the block with these values was reserved. */
  readonly revision: number;
}

/** The outcome of an operation on a sequence. */
export interface SequenceOutcome {
  readonly family: 'sequence';
  readonly code: SequenceCode;
  /** The sequence, if the code is `success` (except after a deletion) or `alreadyExists`; otherwise null. */
  readonly record: SequenceRecord | null;
  /** The reserved values after a successful `ReserveSequence`; otherwise null. */
  readonly allocation: SequenceAllocation | null;
}
