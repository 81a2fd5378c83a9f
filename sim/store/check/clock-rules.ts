/**
 * No timestamp runs far ahead: whatever one clock shows, a node dates nothing later than a majority's clocks allow, plus the error
 * that it is told to accept.
 *
 * What a majority allows is the time that the slowest majority has ever shown, relative to true time. It never falls: timestamps only
 * grow, so a time that was right once may show in later ones.
 *
 * A node that has no report of some voter cannot tell whether its own clocks run fast or those that it hears run slow. What its monotonic clock
 * gains meanwhile is allowed too. A wrong wall clock alone gains nothing.
 */

import { NODE_TUNING } from '../../../core/settings/tuning.js';
import type { Clocks } from '../../../core/machine/machine.js';
import type { NodeState } from '../../../core/node/state.js';
import type { PartitionState } from '../../../core/partition/partition.js';
import { EPOCH_MS } from '../../world/clock.js';
import { PropertyBroken } from '../../world/world.js';

export interface ClockLimits {
  /** The voters are the nodes 1 to this; rules do not follow changes of members. */
  readonly voters: number;
  /** See `NodeOptions`. */
  readonly maxClockErrorMs?: number | undefined;
  /** What reports may be wrong by, since clocks run unevenly. */
  readonly slackMs: number;
}

export interface ClockRules {
  /** A node takes a turn with this reading of its clocks. */
  read(node: number, now: Clocks): void;
  /** A node as a turn has left it. */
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
  /** By node: its monotonic clock less true time, now and when the node last had reports of all voters. */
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
      // A node that has not spoken yet may show any time.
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
      // Before a node has heard of others it has no time but its own.
      if (time.source !== 'own' || voters === 1) check(clock.wall, node);
    },
    checkPartition(node, group, { lastModified }) {
      check(lastModified.wall, node, group);
    },
  };
}
