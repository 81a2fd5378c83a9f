/**
 * Adds one of a few situations to a scenario with built-in clients: a burst of requests, concurrent requests of one user (`two
 * tabs`), or faults while the service starts. The situations rotate with the seed. The length of their list is a prime, so that
 * each is combined with every profile.
 */

import type { Scenario, WorkloadSettings } from '../../scenario/scenario.js';
import { mapTimes } from '../../shrink/times.js';
import { drawBelow, drawOne, streamOf } from '../../world/chance.js';
import type { ClientsPlan } from './clients.js';
import type { Environment } from './protocol.js';

const SITUATIONS = [
  'plain',
  'plain',
  'burst',
  'two tabs',
  'early faults',
  'plain',
  'burst',
  'two tabs',
  'two tabs',
  'early faults',
  'burst',
] as const;

/** The numbers of extra clients in a burst. They exceed the usual pool sizes of 10 and 20 connections. */
const BURST_SIZES = [24, 24, 48];
/**
 * `early faults` begin at a random moment while the service starts. That moment is moved earlier by this many times `paceMs`, but
 * not below 0, so that some runs have faults from the very beginning.
 */
const EARLY_PACES = 4;
/** The share of the measured start time in which early faults may begin. The measurement includes a margin. */
const EARLY_PART = 0.75;
/**
 * Few requests get through during the faults. So in the `two tabs` situation, the clients first work without faults for this many
 * times `paceMs`.
 */
const QUIET_PACES = 4;
/** The time for recovery after the faults is at least this many times as long as the service takes to start. */
const STARTS_IN_CALM = 3;

export interface SituationPlan {
  readonly clients: ClientsPlan;
  readonly paceMs: number;
  readonly finishWithinMs?: number | undefined;
  /**
   * Whether the system has a judge for its history. A judge's running time is exponential in the number of concurrent requests,
   * so such a system gets fewer of them.
   */
  readonly hasJudge: boolean;
}

/**
 * Adds the seed's situation to a drawn scenario, and delays its faults and clients until the service has started.
 *
 * @param startMs when the service begins to answer. The times in `drawn` count from then.
 */
export function inSituation(
  plan: SituationPlan,
  drawn: Scenario<Environment>,
  startMs: number,
): Scenario<Environment> {
  const { seed, faults, calm } = drawn;
  const situation = SITUATIONS[(seed + SITUATIONS.length - 1) % SITUATIONS.length];
  const stream = streamOf(seed, 'situation');
  const beginMs =
    situation === 'early faults' && faults.length > 0 && startMs > 0
      ? Math.max(0, drawBelow(stream, Math.ceil(startMs * EARLY_PART), 0) - EARLY_PACES * plan.paceMs)
      : startMs;
  const { count, overlaps } = plan.clients;
  const tabs = (): Partial<WorkloadSettings> => ({
    logins: count,
    clients: count + (plan.hasJudge ? 1 : count),
  });
  // The first burst comes during the faults. The second comes at their end, so that no later restart hides its damage.
  const burst = (): Partial<WorkloadSettings> => ({
    logins: count,
    clients: count + drawOne(stream, BURST_SIZES, 1),
    burstsAtMs: [plan.paceMs + drawBelow(stream, Math.ceil(calm.atMs / 2), 2), calm.atMs - 1],
  });
  const more = !overlaps
    ? {}
    : situation === 'two tabs'
      ? tabs()
      : situation === 'burst' && !plan.hasJudge
        ? burst()
        : {};
  const scenario = {
    ...drawn,
    workload: { ...drawn.workload, ...more, ...(beginMs > 0 && { beginMs }) },
    calm: {
      ...calm,
      limitMs: Math.max(calm.limitMs, plan.finishWithinMs === undefined ? STARTS_IN_CALM * startMs : 0),
    },
  };
  const byMs = beginMs + (overlaps && situation === 'two tabs' ? QUIET_PACES * plan.paceMs : 0);
  return byMs === 0 ? scenario : mapTimes(scenario, (atMs) => atMs + byMs);
}
