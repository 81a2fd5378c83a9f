/** The process of one calm run. It gets a guess, and sends back the evidence. */

import type { Guess } from '../guess.js';
import { runCalm } from './calm-run.js';
import type { ReplayPlan } from './replay.js';

process.once('disconnect', () => process.exit());
process.once('message', ([guess, plan]: [Guess, ReplayPlan]) => {
  void runCalm(process.cwd(), guess, plan).then((evidence) => process.send?.(evidence, () => process.exit()));
});
