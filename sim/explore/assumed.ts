/** How the assumptions of a system limit its exploration. Only `systemModel` sets these. */

import { keepsOrder } from '../faults/assumed-links.js';
import { limitsOnDown, mayBeDown, type Assumptions } from '../faults/assumptions.js';
import { roleNames } from '../scenario/roles.js';
import type { MachineSpec } from './machine-spec.js';

export interface Assumed {
  /** Messages between two nodes may be lost, but do not overtake each other and are not repeated. */
  readonly linksKeepOrder?: boolean;
  /** Each message arrives exactly once, unless its receiver crashes. */
  readonly neverLoses?: boolean;
  /** Each message takes exactly this long, and timers and syncs are never late. This needs one exact clock. */
  readonly linkMs?: number;
  /** Whether all of these nodes may crash on one path; each of them may crash again. Absent: all may. */
  readonly mayCrash?: (nodes: readonly number[]) => boolean;
  /**
   * How the wall clocks behave. With this, `commonClock` only means that the monotonic clocks move together. Each begins at 0
   * when its node starts.
   */
  readonly wallClocks?: WallClocks;
  /** The role of each node, from node 1 on. */
  readonly roles?: readonly string[];
}

type WallClocks =
  /** A wall clock stands still until its node's timer fires. Then it moves by the timer's length, or catches up. A start sets it to 0. */
  | { readonly type: 'Jumping' }
  /** The wall clocks move with the monotonic clocks. From the start, one of them may be `apartMs` ahead of all others, or behind them. */
  | { readonly type: 'Steady'; readonly apartMs: number };

export type AssumedSpec<S, M, Q, A, D, H> = MachineSpec<S, M, Q, A, D, H> & Assumed;

/** The offset between wall clocks that is explored if the system assumes no bound on their error. */
const DAY_MS = 86_400_000;

export function assumedBy(
  assumes: Assumptions,
  nodes: number,
  hasJudge: boolean,
): Assumed & { readonly commonClock: boolean; readonly reduction?: boolean } {
  const limits = limitsOnDown(assumes, nodes);
  const { linkMs, linksLose = true } = assumes;
  const isExact = hasJudge || linkMs !== undefined;
  return {
    linksKeepOrder: keepsOrder(assumes),
    neverLoses: !linksLose,
    ...(assumes.roles && { roles: roleNames(assumes.roles) }),
    ...(linkMs !== undefined && { linkMs }),
    // A reliable, ordered link loses a message only while its receiver is down. So the reduction that restarts a crashed node at
    // once is turned off.
    ...(!linksLose && keepsOrder(assumes) && { reduction: false }),
    // In simulation, a node counts as down until `paceMs` after its restart. An explored path may let no time pass, so here every
    // node that has ever crashed counts.
    ...(limits.length > 0 && {
      mayCrash: (crashed) => mayBeDown(limits, crashed),
    }),
    // A judge compares the times of the history with those in the answers, so it needs one exact clock.
    commonClock: isExact || assumes.clockJumps !== 'any',
    ...(!isExact && assumes.clockJumps !== 'any' && { wallClocks: wallClocksOf(assumes) }),
  };
}

function wallClocksOf({ clockJumps, maxClockErrorMs }: Assumptions): WallClocks {
  // Two clocks may be off in opposite directions, so they can be just under twice the bound apart.
  if (maxClockErrorMs !== undefined) return { type: 'Steady', apartMs: Math.max(0, 2 * maxClockErrorMs - 1) };
  return clockJumps === 'none' ? { type: 'Steady', apartMs: DAY_MS } : { type: 'Jumping' };
}
