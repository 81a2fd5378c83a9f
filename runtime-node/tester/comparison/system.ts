/** Extends a system that has `httpClients`, so that it can also run the scenarios of the comparison. */

import type { Environment } from '../../../sim/tester/processes/protocol.js';
import type { ProcessSystem } from '../../../sim/tester/processes/system.js';
import type { ComparisonJob } from '../../../sim/scenario/comparison.js';
import type { Scenario } from '../../../sim/scenario/scenario.js';
import type { Problem } from '../../../sim/scenario/shape.js';
import type { ToolContext } from '../../../sim/system/run-listener.js';
import { runSystem } from '../../../sim/system/run.js';
import type { AnySystem } from '../../../sim/system/system.js';
import { reasonOf } from '../../adapter/support/reason.js';
import { withOwnHosts } from '../programs/run/machine.js';
import { namesInLinks } from '../requests/links.js';
import { hasMarks, hider, mapTexts, revealed } from '../../adapter/support/private/private-values.js';
import { requestOf } from '../requests/read.js';
import { isRecord } from '../requests/text.js';
import type { KnownOutcomes } from './fresh-runs.js';
import { beginComparison } from './runs.js';
import type { ComparisonOptions, Hosts } from './settings.js';
import { timeOf, type StepRequest } from './steps.js';

/**
 * The key under which a system holds the options of its comparison. It is a registered symbol, because a test runner may load two
 * copies of this module.
 */
const COMPARISON_OPTIONS = Symbol.for('wavetank.comparison');

const LIMIT = { ms: 24 * 3_600_000, events: 20_000_000 };

/** @param prepare is called before each run. */
export function withComparison(
  plain: ProcessSystem,
  hosts: Hosts,
  options: ComparisonOptions,
  prepare: () => void,
): ProcessSystem {
  const known = new Map<string, KnownOutcomes>();
  const { rules, subject } = plain;
  const reporting = subject?.tellingMachineOf as unknown as ProcessSystem['machineOf'] | undefined;
  const system: ProcessSystem = {
    ...plain,
    ...(options.sources.length > 0 && { [COMPARISON_OPTIONS]: options }),
    ...(rules && {
      rules: {
        ...rules,
        compares: true,
        check: (scenario) => [
          ...rules.check(scenario),
          ...problemsOfSteps(scenario.comparison && withPrivateValues(scenario.comparison, options)),
        ],
      },
    }),
    // The tour (the comparison's first phase) uses the reporting machine, which notes the source line that sends each statement.
    machineOf: (scenario) =>
      scenario.comparison?.type === 'tour' && reporting !== undefined && options.isBrief !== true
        ? reporting(scenario)
        : plain.machineOf(scenario),
    begin(scenario, context) {
      if (scenario.comparison === undefined) return plain.begin(scenario, context);
      prepare();
      const { accept } = context as ToolContext;
      const run = (other: Scenario<Environment>): ReturnType<typeof runSystem> =>
        withOwnHosts(() => runSystem(system, other));
      return beginComparison(
        { hosts, options, known, run, ...(accept && { accept }) },
        scenario,
        withPrivateValues(scenario.comparison, options),
      );
    },
  };
  return system;
}

/** The options of the system's comparison. Undefined if its sweeps run no comparison. */
export function comparisonOf(system: AnySystem | ProcessSystem): ComparisonOptions | undefined {
  return Reflect.get(system, COMPARISON_OPTIONS) as ComparisonOptions | undefined;
}

/**
 * Builds the scenario for a job of the comparison. Its delays are short, so that a request that is held back stays within the
 * service's timeouts. @param calm a scenario of the system without faults.
 */
export function scenarioOfJob(calm: Scenario, comparison: ComparisonJob): Scenario {
  const { epochMs: _, ...rest } = calm;
  const epochMs = timeOf(comparison.steps);
  return {
    ...rest,
    ...(epochMs !== undefined && { epochMs }),
    network: { ...calm.network, minDelayUs: 100, maxDelayUs: 300, inOrder: true },
    disk: { ...calm.disk, minSyncUs: 200, maxSyncUs: 1_000 },
    bends: { ...calm.bends, onChance: 0 },
    workload: {
      clients: 0,
      operationsPerClient: 0,
      thinkMs: 0,
      clientTimeoutMs: 1,
      giveUpChance: 0,
      skip: [],
    },
    faults: [],
    calm: { atMs: 0, heal: 'all', limitMs: LIMIT.ms },
    minimumMs: 0,
    budgets: { ...calm.budgets, maxEvents: LIMIT.events },
    comparison,
  };
}

/** A scenario may be committed as a test, so it has the marks of the request file in place of private values. */
export function withoutPrivateValues(scenario: Scenario, { recording }: ComparisonOptions): Scenario {
  const { comparison } = scenario;
  if (comparison === undefined || recording?.privateValues === undefined) return scenario;
  const steps = mapTexts(
    comparison.steps,
    hider(recording.privateValues, () => false),
  );
  return { ...scenario, comparison: { ...comparison, steps } };
}

/** A job without marks is not copied, because its steps share their rows. */
function withPrivateValues(job: ComparisonJob, { recording }: ComparisonOptions): ComparisonJob {
  const values = recording?.privateValues;
  if (values === undefined || !job.steps.some((step) => hasMarks(JSON.stringify(step)))) return job;
  return { ...job, steps: mapTexts(job.steps, (text) => revealed(text, values)) };
}

function problemsOfSteps(job: ComparisonJob | undefined): readonly Problem[] {
  const isRow = (row: unknown): boolean =>
    isRecord(row) && Object.values(row).every((value) => value === null || typeof value === 'string');
  return (job?.steps ?? []).flatMap(({ recorded, tables = [] }, place) => {
    try {
      if (!tables.every(({ rows }) => rows.every(isRow)))
        throw new Error('a row must have a text or null for each column');
      if (recorded === undefined) return [];
      if (
        !isRecord(recorded) ||
        typeof recorded['method'] !== 'string' ||
        typeof recorded['path'] !== 'string'
      )
        throw new Error('a request must have a method and a path');
      requestOf(recorded, new Set(namesInLinks(recorded as unknown as StepRequest)));
      return [];
    } catch (error) {
      return {
        path: `comparison.steps[${place}]`,
        seen: 'malformed',
        expected: 'a step',
        advice: `The cause: ${reasonOf(error)}.`,
      };
    }
  });
}
