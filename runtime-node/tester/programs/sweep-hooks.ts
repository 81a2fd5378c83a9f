/** What a sweep does in its own way for programs. */

import { ANSWERS } from '../../../sim/tester/processes/clients.js';
import { behindThrow } from '../../../sim/tester/processes/going-on.js';
import { THROWS } from '../../../sim/tester/processes/host-failure.js';
import { KEEPS_RUNNING } from '../../../sim/tester/processes/lives.js';
import type { ProcessSystem } from '../../../sim/tester/processes/system.js';
import { withToolHooks } from '../../../sim/system/form-of.js';
import { comparisonOf } from '../comparison/system.js';
import type { Finding } from '../../service/sweep/failure-files.js';
import type { SweepHooks } from '../../service/sweep/hooks.js';
import { judgeCalmFailure } from './calm-run.js';

export function withSweepHooks(system: ProcessSystem): ProcessSystem {
  const hooks: SweepHooks = {
    judgeCalmFailure,
    isWorthShrinking,
    behindFailure: (scenario, { failure }) =>
      failure?.property === THROWS ? behindThrow(scenario) : undefined,
    ...(comparisonOf(system) !== undefined && {
      // Only a sweep needs this code.
      runPhase: async (...given) =>
        (await import('../comparison/sweep/phase.js')).compareBeforeSeeds(...given),
    }),
  };
  return withToolHooks(system, hooks);
}

/**
 * A program that never starts leaves nothing to shrink, and each try is slow. A finding of the comparison (a request with and
 * without one fault) is already minimal.
 */
function isWorthShrinking({ failure, report, scenario }: Finding): boolean {
  const neverAnswers = failure.property === ANSWERS && failure.profile !== undefined && report.answered === 0;
  return scenario.comparison === undefined && failure.property !== KEEPS_RUNNING && !neverAnswers;
}
