/**
 * Branded numbers: the compiler refuses to mix a term with a log index, or monotonic with wall time.
 *
 * All are safe integers (at most 2^53 - 1). The constructors check this, and arithmetic goes through them again, so
 * an overflow is a failed assertion and not a silent rounding.
 */

import { ImpossibleState } from './assert.js';

/** The brand's key is a string, not a unique symbol, so that the copies of these types in `wavetank-client` are compatible with them. */
type Branded<Name extends string> = number & { readonly '~brand': Name };

/** Identifies a node of the cluster: 1 or more. */
export type NodeId = Branded<'NodeId'>;
/** Identifies a Raft group and the partition that it replicates: 1 or more; 0 is the meta group. */
export type GroupId = Branded<'GroupId'>;
/** A Raft term: 0 before the first election. */
export type Term = Branded<'Term'>;
/** A position in a Raft log: the first entry is 1; 0 stands for "before the log". */
export type LogIndex = Branded<'LogIndex'>;
/** The number of a durable write of one run of a node: 1, 2, 3 …; 0 stands for "nothing to wait for". */
export type WriteNumber = Branded<'WriteNumber'>;
/** The number of writes of a key, less one: the first write is revision 0; -1 stands for "never written". */
export type Revision = Branded<'Revision'>;
/** Milliseconds of a clock that never jumps and is never set. Its zero has no meaning; use it for durations. */
export type MonotonicMs = Branded<'MonotonicMs'>;
/** Milliseconds since 1970 by the computer's wall clock. The hybrid clock uses it; safety does not depend on it. */
export type WallMs = Branded<'WallMs'>;

function integer(value: number, what: string): number {
  // Checked without `assert`: this runs many times in a turn, and creating the closure would cost more than the
  // check.
  if (!Number.isSafeInteger(value)) {
    throw new ImpossibleState(`${what} must be a safe integer, but is ${value}`);
  }
  return value;
}

/** Marks a number as a node id. */
export const nodeId = (value: number): NodeId => integer(value, 'a node id') as NodeId;
/** The id of a Raft group. */
export const groupId = (value: number): GroupId => integer(value, 'a group id') as GroupId;
/** A term of Raft. */
export const term = (value: number): Term => integer(value, 'a term') as Term;
/** A position in a log, from 1. */
export const logIndex = (value: number): LogIndex => integer(value, 'a log index') as LogIndex;
/** Marks a number as the number of a write. A machine counts its writes from 1. */
export const writeNumber = (value: number): WriteNumber => integer(value, 'a write number') as WriteNumber;
/** Marks a number as the revision of a key. */
export const revision = (value: number): Revision => integer(value, 'a revision') as Revision;
/** Marks a number as a reading of the monotonic clock, in milliseconds. */
export const monotonicMs = (value: number): MonotonicMs => integer(value, 'a monotonic time') as MonotonicMs;
/** Marks a number as a reading of the wall clock, in milliseconds since 1970. */
export const wallMs = (value: number): WallMs => integer(value, 'a wall time') as WallMs;

/** Stands for "no node": no vote given, no leader known. */
export const NO_NODE = 0 as NodeId;

/** The first multiple of the interval after `now`. Work that is timed in this way shares its turns. */
export function nextMultiple(now: number, intervalMs: number): MonotonicMs {
  return monotonicMs((Math.floor(now / intervalMs) + 1) * intervalMs);
}
