/**
 * Decides which steps of a schedule a system's assumptions about clocks and disks rule out. `mail.ts` enforces the assumptions
 * about links, and `World.mayStop` enforces `maxDown`.
 */

import { diskLossOf, maxLostDisks, type Assumptions } from '../faults/assumptions.js';
import { groupsOf, isWithin } from '../faults/node-groups.js';
import type { ClockChange, ScheduledStep } from '../scenario/schedule.js';

/** Whether the assumptions allow this step. @param swapped the nodes that have got another disk so far. */
export function allowsStep(
  assumes: Assumptions,
  step: ScheduledStep,
  nodes: number,
  swapped: ReadonlySet<number>,
): boolean {
  if (step.type === 'Clock') return allowsClockChange(assumes, step);
  if (step.type !== 'SwapDisk') return true;
  const isMinority = isWithin(groupsOf(assumes, nodes), [...swapped, step.node], maxLostDisks);
  return isMinority && diskLossOf(assumes, step.node).includes(step.undone === undefined ? 'empty' : 'older');
}

function allowsClockChange(
  { clockJumps = 'wall', clockDriftPercent = 1, maxClockErrorMs }: Assumptions,
  { driftPpm = 0, frozen = false, addWallMs = 0, addMonotonicMs = 0 }: ClockChange,
): boolean {
  if (maxClockErrorMs !== undefined || Math.abs(driftPpm) > clockDriftPercent * 10_000) return false;
  if (frozen || addMonotonicMs !== 0) return clockJumps === 'any';
  return addWallMs === 0 || clockJumps !== 'none';
}
