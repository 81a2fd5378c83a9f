/** The process of the calm runs. For each guess, it sends back the evidence, and the private values that it may have. */

import { KNOWN_VALUES } from '../../../adapter/support/private/known-values.js';
import { tuneV8ForSweep } from '../../../service/sweep/engine.js';
import type { Guess } from '../guess.js';
import { runCalm } from './calm-run.js';
import type { ReplayPlan } from './replay.js';

tuneV8ForSweep(1);
process.once('disconnect', () => process.exit());
process.on('message', ([guess, plan]: [Guess, ReplayPlan]) => {
  void runCalm(process.cwd(), guess, plan).then((evidence) =>
    process.send?.([evidence, KNOWN_VALUES.knowledge()]),
  );
});
