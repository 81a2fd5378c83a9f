/**
 * The run without faults that comes before the seeds when programs are tested. It is not one of the seeds, and is the same in
 * every shard.
 */

import { COMPARISON_OPTIONS } from '../../../sim/comparison/summary.js';
import { ANSWERS } from '../../../sim/processes/clients.js';
import { KEEPS_RUNNING } from '../../../sim/processes/lives.js';
import type { HostStep } from '../../../sim/processes/protocol.js';
import { NO_SERVER_ERROR } from '../../../sim/processes/request-tally.js';
import type { Scenario } from '../../../sim/scenario/scenario.js';
import { failureOfSeed, type SweepPlan } from '../../../sim/sweep/report.js';
import { ALL_PROFILES } from '../../../sim/system/choose-profile.js';
import { formOf } from '../../../sim/system/form-of.js';
import type { RequestCounts } from '../../../sim/system/outcome.js';
import { runListened, runSystem } from '../../../sim/system/run.js';
import type { AnySystem } from '../../../sim/system/system.js';
import { inOwnTask } from '../../support/own-task.js';
import type { ComparisonOptions } from '../comparison/settings.js';
import type { Finding } from './failure-files.js';
import { STEPS_END } from './step-limit.js';

export interface CalmRun {
  readonly warnings: readonly string[];
  readonly notes?: readonly string[];
  /** The server errors that this run's requests got. All counts are 0, because only the seeds' requests are counted. */
  readonly requests?: RequestCounts;
  /** The accepted failures, each with the count 0, because this run is not a seed. */
  readonly accepted?: Readonly<Record<string, number>>;
  readonly finding?: Finding;
  /** The service does not work even without faults, so running the seeds is pointless. */
  readonly endsSweep?: boolean;
}

/**
 * Whether shrinking would be wasted. A program that never starts leaves nothing to shrink, and each try is slow. So is each try
 * with a step that never returns. A finding of the comparison (a request with and without one fault) is already minimal.
 */
export function isNotWorthShrinking({ failure, report, scenario }: Finding): boolean {
  return (
    scenario.comparison !== undefined ||
    failure.property === KEEPS_RUNNING ||
    failure.property === STEPS_END ||
    (failure.property === ANSWERS && failure.profile !== undefined && report.answered === 0)
  );
}

/** Runs the system once without faults. Returns undefined for a system that has no such run. */
export async function runCalm(
  system: AnySystem,
  { profile, from }: SweepPlan,
  keepGoing: boolean,
): Promise<CalmRun | undefined> {
  const calm = system.profiles?.find(
    ({ name }) => name === formOf(system).sweeping.firstProfile && name !== profile,
  );
  if (calm === undefined) return undefined;
  // Drawing a scenario of programs may itself need a run.
  const scenario = await inOwnTask(() => calm.storm(from));
  const report = await inOwnTask(() => runSystem(system, scenario));
  const { warnings = [], notes = [] } = report;
  const accepted = Object.fromEntries(Object.keys(report.accepted ?? {}).map((name) => [name, 0]));
  const failure = failureOfSeed({ report, rechecked: false, divergence: undefined });
  if (failure?.verdict !== 'invalid')
    return { warnings, requests: serverErrorsIn(report.requests), accepted };
  // A service with recorded requests has worked in its tests. So the cause is rather in how the simulator starts it.
  if (await neverListens(system, scenario)) {
    const detail = `${failure.detail}\nCorrect the system file, and check it with \`wavetank init --retry\`.`;
    const unknown = {
      ...failure,
      verdict: 'unknown',
      property: 'the service does not start',
      detail,
      profile: calm.name,
    } as const;
    return { warnings, notes, endsSweep: true, finding: { failure: unknown, report, scenario } };
  }
  // Run again with server errors allowed, so that one failing request does not hide the other bugs of a service that otherwise
  // works.
  const looksOn = keepGoing && failure.property === NO_SERVER_ERROR;
  const lenient = { ...system, accept: { ...system.accept, [NO_SERVER_ERROR]: 'it is known' } };
  const last = looksOn ? (await inOwnTask(() => runSystem(lenient, scenario))).failure : failure;
  const endsSweep = [KEEPS_RUNNING, ANSWERS, NO_SERVER_ERROR].includes(last?.property ?? '');
  // Only warn: if the user has chosen one profile of faults, the properties may rely on those faults.
  if (!endsSweep && profile !== ALL_PROFILES)
    return { warnings: [...warnings, `a run of the profile ${calm.name} breaks "${failure.property}"`] };
  return {
    warnings,
    notes,
    endsSweep,
    finding: { failure: { ...failure, profile: calm.name }, report, scenario },
  };
}

/** Whether the system has recorded requests, and their service accepts no connection. */
async function neverListens(system: AnySystem, scenario: Scenario): Promise<boolean> {
  const options = Reflect.get(system, COMPARISON_OPTIONS) as ComparisonOptions | undefined;
  if (options?.recording === undefined) return false;
  const accepting = new Set<number>();
  const stepped = (node: number, _before: unknown, _turn: unknown, step: unknown): void => {
    const sent = (step as HostStep).effects.flatMap((effect) =>
      effect.type === 'Send' ? effect.messages : [],
    );
    if (sent.some(({ type }) => type === 'Accept')) accepting.add(node);
  };
  await inOwnTask(() => runListened(system, scenario, { listeners: [{ stepped }] }));
  return !options.targets.some(({ node }) => accepting.has(node));
}

/** Keeps only the server errors, with zero counts. All request names stay, in their order. */
function serverErrorsIn(requests: RequestCounts = {}): RequestCounts {
  if (Object.values(requests).every(({ serverError }) => serverError === undefined)) return {};
  return Object.fromEntries(
    Object.entries(requests).map(([name, { group, serverError }]) => [
      name,
      { sent: 0, succeeded: 0, ...(group && { group }), ...(serverError !== undefined && { serverError }) },
    ]),
  );
}
