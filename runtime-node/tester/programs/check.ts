/** The `check` of `wavetank/processes`. It runs many seeds like the `check` of `wavetank/test`, and demands more of them. */

import { problemWithFields } from '../../../core/machine/definition-fields.js';
import { knownByName } from '../../../core/machine/known-options.js';
import type { ProcessSystem } from '../../../sim/tester/processes/system.js';
import { divergenceOf } from '../../../sim/sweep/determinism.js';
import { scenarioOfSeed } from '../../../sim/system/choose-profile.js';
import type { AnySystem } from '../../../sim/system/system.js';
import { noteShell } from '../../service/modules/note-shell.js';
import { callingFiles } from '../../service/check/system-source.js';
import { mustBeAwaited } from '../../service/check/awaited.js';
import { checkScenario, demandValid, missedGoals } from '../../service/check/check.js';
import { validateOptions } from '../../service/check/options.js';
import { sweepInTest } from '../../service/check/sweep.js';
import { testedSystem } from '../../service/sweep/tested-system.js';

/** The options of `check`. */
export interface CheckOptions {
  /** How many seeds are tried. Default 100. */
  readonly seeds?: number;
  /** The first seed. Default 1. */
  readonly from?: number;
  /** One kind of scenario, such as `crashes`. By default the kinds take turns. */
  readonly profile?: string;
  /** One of the `variants` of the system. */
  readonly variant?: string;
  /** Runs only this saved scenario or trace: a path from the working directory, or a file URL. */
  readonly scenario?: string | URL;
  /** The maximum number of runs spent on shrinking a failure. Default 300. */
  readonly shrinkRuns?: number;
}

/**
 * Like `check` of `wavetank/test`, for programs only, and without writing files. It also rejects when the first seed gives two different runs, and when a goal of
 * `sometimes` was never reached, however few the seeds are.
 */
export function check(plain: ProcessSystem, options: CheckOptions = {}): Promise<void> {
  noteShell(callingFiles());
  return mustBeAwaited(checkPrograms(plain, options));
}

async function checkPrograms(plain: ProcessSystem, options: CheckOptions): Promise<void> {
  const { seeds = 100, from = 1, shrinkRuns = 300 } = options;
  validateOptions(options.scenario === undefined ? { seeds } : { scenario: options.scenario });
  const problem = problemWithFields(options, knownByName(OPTIONS), PLACES);
  if (problem !== undefined) throw new TypeError(`the options of check: ${problem}`);
  const system = testedSystem(plain as unknown as AnySystem, options);
  const test = { system, options: { ...options, shrinkRuns } };
  if (options.scenario !== undefined) return checkScenario(test, String(options.scenario));
  const swept = await sweepInTest(test, ({ report }) => {
    if (report.seed !== from || report.verdict !== 'valid') return;
    if (divergenceOf(system, scenarioOfSeed(system, from), report) !== undefined)
      throw new Error(`seed ${from} of "${system.name}": ${NOT_REPEATED}`);
  });
  if (swept === undefined) return;
  demandValid(swept);
  const missed = missedGoals(swept);
  if (missed !== undefined) throw new Error(missed);
}

const OPTIONS = [
  'seeds',
  'from',
  'profile',
  'variant',
  'scenario',
  'shrinkRuns',
  'signal',
  'verbose',
  'seconds',
  'shrinkSeconds',
  'keepGoing',
];
const PLACES = {
  'Checks belong to defineProcesses and postgres()': [
    'watch',
    'judge',
    'sometimes',
    'never',
    'always',
    'eventually',
    'atEnd',
    'accept',
  ],
  'Give it to each program or database in `processes`': ['faults'],
};
const NOT_REPEATED =
  'A second run of the seed went another way. Look for state that outlives a run: a variable outside `watch`, or a changed built-in object.';
