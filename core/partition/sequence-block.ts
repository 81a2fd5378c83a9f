/**
 * Blocks of a sequence: which values a reservation can take from the record, and from the rest of a block.
 *
 * Pure functions over numbers, for the replicated state and for the leader that plans a reservation. All values of
 * one reservation come from one block. Values lie within ±(2^53 - 1), but an intermediate product or difference may
 * not, and is then computed exactly.
 */

import type { SequenceEntry } from './sequence-entry.js';
import type { SequenceAllocation, SequenceRecord } from '../operations/sequence-command.js';

/** The number of allocations that a sequence remembers by idempotency key before cluster version 9. */
export const MAX_KEYED_ALLOCATIONS = 256;
export const KEYED_ALLOCATION_MS = 600_000;

/** Values that are reserved for one leader and not allocated yet. */
export interface SequenceBlock {
  /** The next value to allocate. */
  readonly next: number;
  readonly increment: number;
  /** The number of values left. */
  readonly left: number;
  /** The revision that the sequence's record got when the block was reserved. */
  readonly revision: number;
  readonly incarnation: number;
}

/**
 * The size of a new block from which `count` values are taken at once: the record's block size, or `blockSize` if the
 * record has none, but at least `count`, and no more than the limit allows. Undefined if the limit does not allow
 * `count` values.
 */
export function planReservation(
  record: SequenceRecord,
  count: number,
  blockSize: number,
): number | undefined {
  const remaining = roomIn(record);
  if (remaining < count) return undefined;
  return Math.min(Math.max(record.blockSize ?? blockSize, count), remaining);
}

/** The number of values between the high-water mark and the limit. */
export function roomIn({ currentValue, increment, maxValue }: SequenceRecord): number {
  const limit = maxValue ?? Number.MAX_SAFE_INTEGER;
  if (limit < currentValue) return 0;
  const distance = limit - currentValue;
  if (Number.isSafeInteger(distance)) return (distance - (distance % increment)) / increment;
  const remaining = (BigInt(limit) - BigInt(currentValue)) / BigInt(increment);
  return Math.min(Number(remaining), Number.MAX_SAFE_INTEGER);
}

/** The value that is `steps` steps after `from`. The caller has checked that it is a safe integer. */
export function valueAfter(from: number, increment: number, steps: number): number {
  const distance = increment * steps;
  if (Number.isSafeInteger(distance)) return from + distance;
  return Number(BigInt(from) + BigInt(increment) * BigInt(steps));
}

/** An allocation of `count` values that starts at `start`. */
export function runFrom(
  start: number,
  increment: number,
  count: number,
  revision: number,
): SequenceAllocation {
  return { start, end: valueAfter(start, increment, count - 1), count, revision };
}

/**
 * The values that the leader may still allocate from memory after a command that changed the sequence's record: the newly
 * reserved block, without the values that the caller got. Undefined if the command reserved no block, or the caller got all of
 * it; the leader's previous block is invalid in both cases. If the record is still the same object, the command reserved nothing,
 * and the previous block stays valid.
 */
export function blockLeft(
  before: SequenceEntry | undefined,
  after: SequenceEntry | undefined,
  allocation: SequenceAllocation | null,
): SequenceBlock | undefined {
  if (before === undefined || after === undefined || allocation === null) return undefined;
  const { currentValue, increment, revision, incarnation } = after.record;
  if (before.record.revision === revision || allocation.end === currentValue) return undefined;
  const next = allocation.end + increment;
  return {
    next,
    increment,
    left: countBetween(allocation.end, currentValue, increment),
    revision,
    incarnation,
  };
}

function countBetween(from: number, to: number, increment: number): number {
  const distance = to - from;
  if (Number.isSafeInteger(distance)) return distance / increment;
  return Number((BigInt(to) - BigInt(from)) / BigInt(increment));
}

/** The next `count` values of a block, and the rest of the block; undefined if fewer are left. */
export function takeFromBlock(
  block: SequenceBlock,
  count: number,
): { readonly allocation: SequenceAllocation; readonly rest: SequenceBlock | undefined } | undefined {
  const { next, increment, left, revision } = block;
  if (count > left) return undefined;
  const allocation = runFrom(next, increment, count, revision);
  if (count === left) return { allocation, rest: undefined };
  return { allocation, rest: { ...block, next: allocation.end + increment, left: left - count } };
}
