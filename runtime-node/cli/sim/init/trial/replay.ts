/**
 * Sends the first recorded requests to the guessed service, one at a time and without faults. Failures reveal a wrong schema,
 * secret or address.
 */

import type { ProcessSystem } from '../../../../../sim/processes/system.js';
import type { Scenario } from '../../../../../sim/scenario/scenario.js';
import type { Report } from '../../../../../sim/system/run.js';
import { succeeds } from '../../../../../sim/comparison/outcome.js';
import { resultOf } from '../../../../simulator/comparison/runs.js';
import { chooseSteps } from '../../../../simulator/comparison/steps.js';
import { comparisonOf, scenarioOfJob } from '../../../../simulator/comparison/system.js';
import { neverSucceeded, shouldSucceed } from '../../../../simulator/comparison/replay.js';
import type { Replay } from './evidence.js';

const STEPS = { inAll: 40, perSequence: 8 };

/** Undefined if the system has no recorded requests. */
export function scenarioOfReplay(system: ProcessSystem, calm: Scenario): Scenario | undefined {
  const options = comparisonOf(system);
  if (options === undefined) return undefined;
  const { sequences } = chooseSteps(options);
  const share = Math.max(STEPS.perSequence, Math.floor(STEPS.inAll / sequences.length));
  const steps = sequences.flatMap((sequence) => sequence.slice(0, share)).slice(0, STEPS.inAll);
  return scenarioOfJob(calm, { type: 'tour', steps });
}

export function replayOf(report: Report): Replay {
  const { tour, problem = report.failure?.detail ?? report.excuse } = resultOf(report);
  const visits = tour?.visits.filter(({ step }) => shouldSucceed(step)) ?? [];
  return {
    sent: visits.length,
    succeeded: visits.filter(({ outcome }) => succeeds(outcome)).length,
    failing: neverSucceeded(visits),
    lacked: tour?.lacked ?? [],
    ...(problem !== undefined && { problem }),
  };
}
