/** Mistakes in the work that a sweep leaves out to be fast. Each is listed under its test. */

import { bugsOf, edit, type Bug } from './bug.js';

const bug = bugsOf('runtime');

export const LEAN_SEEDS: Readonly<Record<string, readonly Bug[]>> = {
  'test/sim/sweep/purity-sample.test.ts': [
    bug(
      'any-message-shared',
      'a late seed passes on a message that is no plain data',
      edit('sim/system/guard.ts', 'shares.Send && isAsItsCopy(effect.messages)', 'shares.Send'),
    ),
    bug(
      'own-codec-skipped',
      "a late seed leaves out the user's codec",
      edit('sim/system/define.ts', ' && keepsPlainData(definition.messageCodec)', ''),
    ),
    bug(
      'shared-message-diverges',
      'a run that fails only without copies is reported',
      edit('sim/sweep/purity-sample.ts', '  if (passes(quick)) return checked;\n', ''),
    ),
    bug(
      'costs-stay-uncounted',
      'a check sees no costs in a seed that skips the counts',
      edit('sim/system/cost-meter.ts', '    measured() {\n      count();\n', '    measured() {\n'),
    ),
    bug(
      'counted-goal-skipped',
      'a goal that is a kind of step is never reached',
      edit('sim/system/run.ts', ' && !mayNeedCounts(system)', ''),
    ),
  ],
  'test/sim/replicated/services.test.ts': [
    bug(
      'script-needs-fewer-events',
      'a short run with many commands is not shrunk',
      edit('sim/shrink/small-storms.ts', '    mayAddEvents: true,\n', ''),
    ),
  ],
  'test/sim/why/why.test.ts': [
    bug(
      'stream-shared-between-runs',
      'a continuation reseeds a kept stream, and so changes later runs of its seed',
      edit('sim/world/chance.ts', 'return { ...known };', 'return known;'),
    ),
  ],
  'test/sim/world/state.test.ts': [
    bug(
      'foreign-failure-thrown',
      'a failure from another copy of the package ends the command',
      edit('sim/world/state.ts', 'this === PropertyBroken &&', 'false &&'),
    ),
  ],
  'test/runtime-node/service/sweep/early-story.test.ts': [
    bug(
      'early-story-repeats',
      'each smaller run prints a story',
      edit('runtime-node/service/sweep/early-story.ts', 'tell(best()) ? 0 :', 'tell(best()) ? 1 :'),
    ),
    bug(
      'early-story-missing',
      'a schedule has no early story',
      edit('sim/shrink/run.ts', 'onBest?.(size, () => savedScenario(best));', ''),
    ),
  ],
  'test/runtime-node/service/sweep/step-limit.test.ts': [
    bug(
      'pause-slows-all-seeds',
      'after one pause, each later step has a time limit of its own',
      edit('runtime-node/service/sweep/step-limit.ts', '        isSuspect = before;\n', ''),
    ),
  ],
};
