/**
 * Tests the clean-up of workflows whose author has not asked for cancellations. A correct program may expect each run to complete,
 * so a cancellation must not fail it. Nor may one hide a real failure. So the run without them gives the verdict and the hash. If
 * it is valid, the scenario runs again with them, and a failure of that trial is a warning.
 */

import { addOutcomes } from '../../system/outcome.js';
import type { Report } from '../../system/run.js';
import type { RunContext, RunHooks } from '../../system/system.js';
import { IS_CANCELLED, type CleanUps } from './cancellations.js';

export function withTrialCancellations<S, M, Q, A, D>(
  context: RunContext,
  {
    begin,
    runAgain,
  }: {
    readonly begin: (cleanUps: CleanUps) => RunHooks<S, M, Q, A, D>;
    readonly runAgain: (cleanUps: CleanUps) => Report;
  },
): RunHooks<S, M, Q, A, D> {
  const found = new Set<string>();
  const hooks = begin({ found, areCancelled: false });
  const warnings: string[] = [];
  return {
    ...hooks,
    judge() {
      const judgement = hooks.judge();
      if (judgement.verdict !== 'valid' || found.size === 0) return judgement;
      const { failure, reached } = runAgain({ found, areCancelled: true });
      const names = [...found].sort((a, b) => (a < b ? -1 : 1));
      for (const name of names) if (name + IS_CANCELLED in reached) context.reach(name + IS_CANCELLED);
      if (failure !== undefined)
        warnings.push(
          `"${failure.property}" is broken if runs of "${names.join('" and "')}" are cancelled. ` +
            'Give entitySystem `cancels: true` to make that a failure with a report, or `cancels: false` if nobody cancels them',
        );
      return judgement;
    },
    outcome: () => addOutcomes(hooks.outcome?.() ?? {}, { warnings }),
  };
}
