/**
 * Checks that no timestamp runs far ahead. Whatever a single clock shows, no timestamp is later than the majority's time plus the
 * configured clock error.
 *
 * The majority's time is the largest lead over true time that the slowest majority has ever had. It never falls: timestamps only
 * grow, so a time that was once allowed may appear in later ones.
 *
 * A node that lacks a clock report of some voter cannot know whether its own clocks are fast or the others are slow. So what its
 * monotonic clock gains meanwhile is allowed too. A wrong wall clock alone gains nothing.
 */

import { NODE_TUNING } from '../../../core/settings/tuning.js';
import type { Clocks } from '../../../core/machine/machine.js';
import type { NodeState } from '../../../core/node/state.js';
import type { PartitionState } from '../../../core/partition/partition.js';
import { EPOCH_MS } from '../../world/clock.js';
import { PropertyBroken } from '../../world/state.js';

export interface ClockLimits {
  /** The voters are the nodes 1 to `voters`. These rules do not follow membership changes. */
  readonly voters: number;
  /** See `NodeOptions`. */
  readonly maxClockErrorMs?: number | undefined;
  /** The maximum error of a node's estimate of another node's clock, which comes from different clock rates. */
  readonly slackMs: number;
}

export interface ClockRules {
  /** Called when a node takes a turn with these clock readings. */
  read(node: number, now: Clocks): void;
  /** Checks a node's state after a turn. */
  checkNode(node: number, state: NodeState): void;
  checkPartition(node: number, group: number, partition: PartitionState): void;
}

export function createClockRules(
  { voters, maxClockErrorMs = NODE_TUNING.maxClockErrorMs.default, slackMs }: ClockLimits,
  nowUs: () => number,
  reach: (feature: string) => void,
): ClockRules {
  /** By node: how far its wall clock was ahead of true time, at most. */
  const aheadMs: number[] = Array.from({ length: voters }, () => Number.NEGATIVE_INFINITY);
  let allowedMs = Number.POSITIVE_INFINITY;
  /** By node: its monotonic clock minus true time. `compared` has that offset from when the node last had clock reports from all voters. */
  const offsetMs: number[] = [];
  const compared: { readonly incarnation: string; readonly offsetMs: number }[] = [];
  let gainedMs = 0;
  const trueMs = (): number => EPOCH_MS + nowUs() / 1_000;

  const check = (wall: number, node: number, group?: number): void => {
    const ahead = wall - trueMs();
    if (ahead <= allowedMs + maxClockErrorMs + slackMs + gainedMs) return;
    const what = `the newest timestamp of ${group === undefined ? '' : `group ${group} on `}node ${node}`;
    throw new PropertyBroken(
      'timestamps stay near the clocks of a majority',
      `${what} is ${Math.round(ahead)} ms ahead of true time, but the clocks of a majority never were more than ${Math.round(allowedMs)} ms ahead`,
    );
  };

  return {
    read(node, { wall, monotonic }) {
      offsetMs[node] = monotonic - trueMs();
      const ahead = wall - trueMs();
      if (node > voters || ahead <= (aheadMs[node - 1] as number)) return;
      aheadMs[node - 1] = ahead;
      // A node that has not taken a turn yet may have any time.
      if (aheadMs.includes(Number.NEGATIVE_INFINITY)) return;
      allowedMs = aheadMs.toSorted((a, b) => a - b)[Math.floor(voters / 2)] as number;
    },
    checkNode(node, { clock, time, incarnation }) {
      const offset = offsetMs[node] ?? 0;
      const last = compared[node];
      if (last?.incarnation !== incarnation || time.reports.length >= voters - 1)
        compared[node] = { incarnation, offsetMs: offset };
      else gainedMs = Math.max(gainedMs, offset - last.offsetMs);
      if (time.wrongSince !== undefined && time.source !== 'own') reach('wrong clock noticed');
      // A node that has not heard from its peers can use only its own clock, so its timestamps are not checked yet.
      if (time.source !== 'own' || voters === 1) check(clock.wall, node);
    },
    checkPartition(node, group, { lastModified }) {
      check(lastModified.wall, node, group);
    },
  };
}
