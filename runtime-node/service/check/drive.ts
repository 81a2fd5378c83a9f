/** `drive`: a test that takes the steps of one run itself. */

import { refuseUnknown } from '../../../core/machine/known-options.js';
import type { Machine } from '../../../core/machine/machine.js';
import { FLAG, NUMBER, TEXT } from '../../../core/machine/value-checks.js';
import type { Driver } from '../../../sim/hand/driver-types.js';
import { StepDriver } from '../../../sim/hand/driver.js';
import type { Scenario } from '../../../sim/scenario/scenario.js';
import { baseOf } from '../../../sim/shrink/schedule/shrink.js';
import { runOnceOrTwice } from '../../../sim/sweep/determinism.js';
import { failureOfSeed } from '../../../sim/sweep/report.js';
import type { ClusterOfRoles } from '../../../sim/system/role-types.js';
import type { Cluster } from '../../../sim/system/property.js';
import { SIZED_STORM, type WithSizedStorm } from '../../../sim/system/storms.js';
import type { AnySystem } from '../../../sim/system/system.js';
import { FAILURE_FOLDER } from '../../adapter/support/ignored-folder.js';
import { inOwnTask } from '../../adapter/support/own-task.js';
import { isSystem } from '../modules/service-file.js';
import { writeScenario, writeTrace } from '../sweep/failure-files.js';
import { claimName } from '../sweep/failure-names.js';
import { testedSystem } from '../sweep/tested-system.js';
import { errorOf, type Test } from './failure.js';
import { findSystemFile, type Source } from './system-source.js';

/** The options of `drive`. */
export interface DriveOptions<Settings> {
  /** One of the system's sizes. Default: the smallest. */
  readonly nodes?: number;
  /** Decides the settings, and the random bits of each step. Default 1. */
  readonly seed?: number;
  /** In place of those of the seed. */
  readonly settings?: Settings;
  /** One of the `variants` of the system. */
  readonly variant?: string;
  /** Adds all settings and the last states to the report. */
  readonly verbose?: boolean;
}

/** The driver that a test of this system gets. */
export type DriverOf<Tested> = Tested extends {
  machineOf(
    scenario: never,
  ): (
    node: never,
    version: never,
  ) => Machine<infer State, infer Message, infer Request, infer Answer, infer Stored>;
}
  ? Driver<
      State,
      Message,
      Request,
      Answer,
      Tested extends { readonly roles: infer Given } ? ClusterOfRoles<Given> : Cluster<State, Stored>
    >
  : never;

export async function driveTest(
  given: unknown,
  steps: (driver: StepDriver) => unknown,
  options: DriveOptions<unknown>,
  source: Source,
): Promise<void> {
  if (!isSystem(given) || given.rules?.hasSchedules !== true)
    throw new TypeError('drive takes a system of defineSystem. Test any other with check');
  if (typeof steps !== 'function')
    throw new TypeError('drive takes its steps as a function: drive(system, (run) => { … }, options)');
  refuseUnknown(
    'drive',
    options,
    { nodes: NUMBER, seed: NUMBER, settings: true, variant: TEXT, verbose: FLAG },
    TypeError,
  );
  const { variant, verbose } = options;
  const system = testedSystem(given, { variant });
  const driver = await inOwnTask(() => new StepDriver(system, quietScenario(system, options)));
  let thrown: { readonly error: unknown } | undefined;
  try {
    if (!driver.hasFailed) await steps(driver);
  } catch (error) {
    thrown = { error };
  }
  const mistake = driver.close();
  if (mistake !== undefined) thrown ??= { error: new TypeError(mistake) };
  const scenario = driver.scenario();
  const result = await inOwnTask(() => runOnceOrTwice(system, scenario, 0));
  const failure = failureOfSeed(result);
  const test: Test = {
    system,
    source,
    isByHand: true,
    options: { shrinkSeconds: 0, ...(variant !== undefined && { variant }), ...(verbose && { verbose }) },
  };
  if (thrown === undefined || driver.hasFailed) {
    // The test's own assertions may be its only checks.
    if (failure !== undefined && result.report.verdict !== 'valid')
      throw await errorOf(test, { failure, report: result.report, scenario });
    if (!driver.hasFailed) return;
  }
  const { error = new Error('the nodes break a check at their start') } = thrown ?? {};
  if (!(error instanceof Error)) throw error;
  const finding = {
    failure: { seed: scenario.seed, verdict: 'invalid', property: 'the test', detail: '', atMs: 0 },
    report: result.report,
    scenario,
  } as const;
  const file = await findSystemFile(source, finding);
  const name = claimName(system, finding, `${FAILURE_FOLDER}/steps`);
  const trace = writeTrace(`${name}.jsonl`, scenario, system, { system: file });
  writeScenario(`${name}.json`, scenario);
  const look = `\n\nThe steps until then, in ${scenario.calm.atMs} ms: ${trace.view}${file === undefined ? ' --system FILE' : ''}`;
  if (trace.problem === undefined) {
    const stack = error.stack?.replace(error.message, () => error.message + look);
    Object.assign(error, { message: error.message + look, stack });
  }
  throw error;
}

/** A scenario without faults, whose clocks agree. After the steps, its clients only read, so that no write repairs the damage. */
function quietScenario(
  system: AnySystem & WithSizedStorm<unknown>,
  options: DriveOptions<unknown>,
): Scenario {
  const { sizes = [] } = system;
  const { nodes = Math.min(...sizes), seed = 1, variant } = options;
  if (!sizes.includes(nodes))
    throw new TypeError(
      `drive: nodes is ${nodes}, but the system has ${[...new Set(sizes)].join(' or ')} nodes`,
    );
  if (!Number.isSafeInteger(seed) || seed < 0)
    throw new TypeError(`drive: seed is ${seed}, but must be a whole number of 0 or more`);
  const calm = baseOf(system[SIZED_STORM]?.('calm', seed, nodes) ?? system.storm(seed));
  const { settings = calm.settings } = options;
  return {
    ...calm,
    settings,
    workload: { ...calm.workload, finalRequests: 'reads', mayGoUnanswered: true },
    clocks: { maxDriftPpm: 0, maxWallOffsetMs: 0 },
    ...(variant !== undefined && { variant }),
  };
}
