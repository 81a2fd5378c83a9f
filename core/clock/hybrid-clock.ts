/**
 * Hybrid logical clock: timestamps that never decrease, are close to wall time, and are consistent with causality.
 *
 * Kulkarni et al., "Logical Physical Clocks and Consistent Snapshots in Globally Distributed Databases" (2014).
 * Timestamps are ordered by wall milliseconds, then by counter, then by node. Safety does not depend on them: if a
 * wall clock is wrong, timestamps follow it, but still only increase.
 */

import type { NodeId, WallMs } from '../machine/units.js';
import { NO_NODE } from '../machine/units.js';

/** A reading of the hybrid logical clock. */
export interface Timestamp {
  /** The node that made it; 0 in the zero timestamp. */
  readonly node: NodeId;
  /** Wall milliseconds since 1970. */
  readonly wall: WallMs;
  readonly counter: number;
}

/** Stands for "none" or "newest" on the wire. */
export const ZERO_TIMESTAMP: Timestamp = { node: NO_NODE, wall: 0 as WallMs, counter: 0 };

/**
 * Counters must fit into an unsigned 32-bit field on the wire; after the highest one the wall time advances by a
 * millisecond.
 */
const MAX_COUNTER = 0xffff_ffff;

/** Negative if `a` is before `b`, zero if they are equal, positive if `a` is after `b`. */
export function compareTimestamps(a: Timestamp, b: Timestamp): number {
  return a.wall - b.wall || a.counter - b.counter || a.node - b.node;
}

export function isLater(one: Timestamp, other: Timestamp): boolean {
  return compareTimestamps(one, other) > 0;
}

/** The number of tags by which `nextName` distinguishes the runs (process starts) of a node. */
export const RUN_TAGS = 1 << 20;

/**
 * The next timestamp for an identifier that must be unique across the restarts of a node. The lower bits of its counter are a tag
 * of this run of the process, so runs with different tags never make the same timestamp, even if the wall clock was set back or
 * stood still between them.
 *
 * @param tag at least 0, below `RUN_TAGS`.
 */
export function nextName(last: Timestamp, node: NodeId, wall: WallMs, tag: number): Timestamp {
  const next = nextTimestamp(last, node, wall);
  const below = next.counter - (next.counter % RUN_TAGS) + tag;
  const counter = below < next.counter ? below + RUN_TAGS : below;
  return counter <= MAX_COUNTER
    ? { node, wall: next.wall, counter }
    : { node, wall: (next.wall + 1) as WallMs, counter: tag };
}

/** The timestamp of a new event on `node`: after `last`, and not before the wall clock. */
export function nextTimestamp(last: Timestamp, node: NodeId, wall: WallMs): Timestamp {
  if (wall > last.wall) return { node, wall, counter: 0 };
  if (last.counter < MAX_COUNTER) return { node, wall: last.wall, counter: last.counter + 1 };
  return { node, wall: (last.wall + 1) as WallMs, counter: 0 };
}

/** The timestamp that a node gives `steps` times after `last`, while its wall clock stands still. */
export function timestampAfter({ node, wall, counter }: Timestamp, steps: number): Timestamp {
  const sum = counter + steps;
  return sum <= MAX_COUNTER
    ? { node, wall, counter: sum }
    : { node, wall: (wall + 1) as WallMs, counter: sum - MAX_COUNTER - 1 };
}
