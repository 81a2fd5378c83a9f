/** A sweep for a test runner. */

import type { Environment } from '../../sim/processes/protocol.js';
import type { ProcessSystem } from '../../sim/processes/system.js';
import { shrinkRun } from '../../sim/shrink/run.js';
import type { Shrunk } from '../../sim/shrink/shrink.js';
import { describeShrunk } from '../../sim/shrink/story.js';
import { tellFailure } from '../../sim/story/failure.js';
import { chooseProfile } from '../../sim/system/choose-profile.js';
import { chooseVariant } from '../../sim/system/choose-variant.js';
import { subjectOf } from '../../sim/system/plain-subject.js';
import { recordSystem } from '../../sim/system/record.js';
import { runSystem } from '../../sim/system/run.js';
import { TRACE_FORMAT } from '../../sim/trace/record.js';
import { buildTimeline } from '../../sim/trace/timeline.js';
import { inOwnTask } from '../support/own-task.js';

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
  /** The most runs that are spent on shrinking a failure. Default 300. */
  readonly shrinkRuns?: number;
}

/**
 * Runs seeds until one fails. Then it rejects with the shrunk story of that seed. It also rejects when the sweep has shown nothing: a run has no
 * verdict, the first seed gives two different runs, a check never had anything to look at, or a goal of `sometimes` was never reached.
 */
export async function check(plain: ProcessSystem, options: CheckOptions = {}): Promise<void> {
  const { seeds = 100, from = 1, profile, variant, shrinkRuns = 300 } = options;
  if (!Number.isSafeInteger(seeds) || seeds < 1)
    throw new TypeError(`seeds is ${seeds}, but must be a whole number of 1 or more`);
  const varied = variant === undefined ? plain : chooseVariant(plain, variant);
  const system = profile === undefined ? varied : chooseProfile(varied, profile);
  const unreached = new Set(system.sometimes);
  const checked = new Map<string, boolean>();
  for (let seed = from; seed < from + seeds; seed += 1) {
    const scenario = system.storm(seed);
    const report = await inOwnTask(() => runSystem(system, scenario));
    const name = `seed ${seed} of "${system.name}"`;
    if (report.failure !== undefined) {
      const shrunk = await inOwnTask(() => shrinkRun(system, scenario, { maxRuns: shrinkRuns }));
      const story =
        shrunk === undefined
          ? `${report.failure.detail}\n${NOT_REPEATED}`
          : await inOwnTask(() => tell(system, shrunk));
      throw new Error(`${name} breaks "${report.failure.property}"\n\n${story}`);
    }
    if (report.verdict === 'unknown') throw new Error(`${name} has no verdict: ${report.excuse}`);
    if (seed === from && (await inOwnTask(() => runSystem(system, scenario))).hash !== report.hash)
      throw new Error(`${name}: ${NOT_REPEATED}`);
    for (const goal of unreached) if (goal in report.reached) unreached.delete(goal);
    for (const [what, hasLooked] of Object.entries(report.checked ?? {}))
      checked.set(what, hasLooked || checked.get(what) === true);
  }
  for (const [what, hasLooked] of checked)
    if (!hasLooked)
      throw new Error(
        `${what} had nothing to check in ${seeds} seeds. Call \`note\` or \`record\` of wavetank/facts in a program.`,
      );
  if (unreached.size > 0) throw new Error(`none of ${seeds} seeds reached: ${[...unreached].join(', ')}`);
}

function tell(system: ProcessSystem, shrunk: Shrunk<Environment>): string {
  const { scenario, failure } = shrunk;
  const subject = subjectOf(system);
  const header = {
    wavetank: 'trace',
    format: TRACE_FORMAT,
    version: '',
    about: '',
    scenario,
    failure,
  } as const;
  const timeline = buildTimeline({ header, lines: recordSystem(system, scenario).lines }, subject);
  return [describeShrunk(shrunk, subject.names), '', ...tellFailure(timeline, undefined, system)].join('\n');
}

const NOT_REPEATED =
  'A second run of the seed went another way. Look for state that outlives a run: a variable outside `watch`, or a changed built-in object.';
