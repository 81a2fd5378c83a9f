/**
 * Runs one stage in this thread. The runs are those of `check`, and the kinds of their findings decide:
 *
 * - What is broken costs the points. A stage also demands that the clients get answers, and that each check has something to look at,
 *   because a solution that answers nothing breaks no safety property.
 * - What is untested is a fault of the exercise or a limit of ours. Unless another run is broken, there is no grade.
 * - Advice is printed.
 */

import type { Operation } from '../../../sim/check/linearizability/history.js';
import type { Scenario } from '../../../sim/scenario/scenario.js';
import { findingsOfReads } from '../../../sim/sweep/blind-checks.js';
import { runSampled } from '../../../sim/sweep/purity-sample.js';
import { beginSweep, createTally, neverReached } from '../../../sim/sweep/report.js';
import { neverChecked } from '../../../sim/sweep/verdict.js';
import { ALL_PROFILES, scenarioOfSeed } from '../../../sim/system/choose-profile.js';
import { finding, kindOf, nameOf, type Finding } from '../../../sim/system/findings/finding.js';
import { verdictOfKinds } from '../../../sim/system/findings/kinds.js';
import type { AnyRunListener } from '../../../sim/system/run-listener.js';
import { VACUOUS } from '../../../sim/system/run.js';
import type { AnySystem } from '../../../sim/system/system.js';
import type { Finding as FailedRun } from '../../service/sweep/failure-files.js';
import { createInspector } from '../../service/sweep/reads/inspector.js';
import { withStepLimit } from '../../service/sweep/step-limit.js';
import { RECHECK_PERCENT } from '../../service/sweep/task.js';
import { withModuleVariables } from '../../service/sweep/variables/reachable.js';
import { reasonOf } from '../../adapter/support/reason.js';
import { packageVersion } from '../../adapter/support/version.js';
import type { Exercise, ExerciseStage } from './exercise.js';
import { GENERAL_HINTS, hintFor } from './hints.js';
import { NoGrade } from './no-grade.js';
import type { StageFailure } from './result.js';
import { fixedSeedsOf } from './seeds.js';

export const ANSWERED = 'clients get answers';
export const FEW_EVENTS = 'a run stays within its events';
export const EXERCISED = 'every check has something to judge';

/** The time limit of one step. An endless loop costs this time in every stage, and a correct step takes a thousandth of it. */
const STEP_LIMIT_MS = 1_000;

const SILENCE_HINT =
  'No operation got a final answer. Each one needs context.reply(token, answer), at once or in a later handler.';

export interface FailedStage {
  readonly failure: StageFailure;
  /** The run that broke a property. Absent if the failure has no story. */
  readonly finding?: FailedRun;
}

type History = readonly Operation<unknown, unknown>[];

/** @param ownCode as for `withModuleVariables`. */
export function limitedSystem(
  exercise: Exercise,
  stage: ExerciseStage,
  solution: object,
  ownCode?: ReadonlySet<string>,
): AnySystem {
  return withStepLimit(withModuleVariables(exercise.systemOf(stage.name, solution), ownCode), STEP_LIMIT_MS);
}

/** Undefined if the solution earns the points. @throws NoGrade */
export function runStage(
  system: AnySystem,
  stage: ExerciseStage,
  from: number,
  warn?: (text: string) => void,
): FailedStage | undefined {
  const untested: Finding[] = [];
  const failed = firstFailure(system, stage, from, { untested, warn });
  const verdict = verdictOfKinds([...(failed ? (['broken'] as const) : []), ...untested.map(kindOf)]);
  if (verdict === 'unknown')
    throw new NoGrade(`the stage "${stage.name}" has no verdict: ${untested[0]?.text}`);
  return failed;
}

/** Takes what the runs notice, except for a failure. */
interface Notes {
  readonly untested: Finding[];
  readonly warn: ((text: string) => void) | undefined;
}

function firstFailure(
  system: AnySystem,
  stage: ExerciseStage,
  from: number,
  { untested, warn }: Notes,
): FailedStage | undefined {
  const answers = new AnswerCounts();
  const failed = (failure: StageFailure): FailedStage => {
    const isSilent = answers.areAllMissing() && !(failure.property in GENERAL_HINTS);
    const parts = [isSilent && SILENCE_HINT, hintFor(stage, failure.property, system.properties)];
    const hint = parts.filter(Boolean).join('\n');
    return { failure: { ...failure, ...(hint !== '' && { hint }) } };
  };
  const runSeed = (seed: number, first: number, tally: Tally): FailedStage | undefined => {
    const scenario = drawScenario(system, stage, seed);
    let history = (): History => [];
    const listener: AnyRunListener = {
      begun: (_world, hooks) => void (history = () => hooks.history?.() ?? []),
    };
    const result = runSampled(system, scenario, { from: first, recheckPercent: RECHECK_PERCENT }, () => ({
      listeners: [listener],
      mayRestart: true,
      inspector: createInspector(),
    }));
    const { report } = result;
    for (const text of report.warnings ?? []) warn?.(text);
    const failure = tally.add(result);
    answers.add(history(), seed);
    if (failure === undefined) return undefined;
    const { property, detail, verdict } = failure;
    if (verdict === 'invalid')
      return { ...failed({ property, detail, seed }), finding: { failure, report, scenario } };
    const { maxEvents } = scenario.budgets;
    if (report.events > maxEvents)
      return failed({
        property: FEW_EVENTS,
        detail:
          `The nodes got more than ${maxEvents} messages, timers and requests in the first ${report.virtualMs} ms. ` +
          'Look for messages that cause each other without end, and for very short timers.',
        seed,
      });
    if (property === VACUOUS) return failed({ property: ANSWERED, detail, seed });
    if (report.verdict === 'valid') return failed({ property: EXERCISED, detail, seed });
    const { findings = [] } = report;
    // A run has the name of a finding only if nothing else has left it undecided.
    if (findings.every((each) => nameOf(each) !== property))
      untested.push(finding('a run of a stage is undecided', `in seed ${seed}, ${detail}`));
    for (const each of findings) {
      // A student cannot write `accept`, and a counter for debugging must not hold up a grade.
      if (each.rule === 'a variable outside the state changes') warn?.(each.text);
      else untested.push(each);
    }
    return undefined;
  };
  const tally = tallyOf(system, stage, from);
  for (let seed = from; seed < from + stage.seeds; seed += 1) {
    const broken = runSeed(seed, from, tally);
    if (broken !== undefined) return broken;
  }
  const unanswered = answers.below(stage.answeredPercent);
  if (unanswered !== undefined) return failed({ property: ANSWERED, ...unanswered });
  const sweep = tally.report(0);
  const idle = [...neverChecked(sweep), ...neverReached(sweep)];
  // An undecided run may be the one in which a check had something to look at.
  if (idle.length > 0 && untested.length === 0)
    return failed({ property: EXERCISED, detail: `No run got as far as: ${idle.join(', ')}.` });
  untested.push(...findingsOfReads(sweep, false).filter((each) => kindOf(each) === 'untested'));
  // The fixed seeds come last, and count for no share. So they change a grade only if one of them fails.
  const ofFixed = tallyOf(system, stage, 1);
  for (const seed of fixedSeedsOf(stage, from)) {
    const broken = runSeed(seed, 1, ofFixed);
    if (broken !== undefined) return broken;
  }
  return undefined;
}

/** The solution has no part in this, so an error is the exercise's. */
function drawScenario(system: AnySystem, { name }: ExerciseStage, seed: number): Scenario {
  try {
    return scenarioOfSeed(system, seed);
  } catch (cause) {
    throw new NoGrade(`the stage "${name}" has no scenario for seed ${seed}: ${reasonOf(cause)}`, { cause });
  }
}

type Tally = ReturnType<typeof createTally>;

function tallyOf({ name, sometimes }: AnySystem, { seeds }: ExerciseStage, from: number): Tally {
  return createTally(
    beginSweep({
      version: packageVersion(),
      system: name,
      profile: ALL_PROFILES,
      from,
      count: seeds,
      shard: { index: 1, of: 1 },
      sometimes,
    }),
  );
}

/** Counts each type of operation alone. Otherwise a solution could answer the reads, ignore the writes, and never be wrong. */
class AnswerCounts {
  readonly #byType = new Map<string, { asked: number; answered: number; seed?: number }>();

  add(history: History, seed: number): void {
    for (const { input, answeredAt } of history) {
      const { type } = Object(input) as { readonly type?: unknown };
      const name = typeof type === 'string' ? `"${type}" operations` : 'operations';
      const counts = this.#byType.get(name) ?? { asked: 0, answered: 0 };
      this.#byType.set(name, counts);
      counts.asked += 1;
      if (answeredAt === undefined) counts.seed ??= seed;
      else counts.answered += 1;
    }
  }

  areAllMissing(): boolean {
    return this.#byType.size > 0 && [...this.#byType.values()].every(({ answered }) => answered === 0);
  }

  /**
   * Returns a failure if some type of operation got no answers, or fewer than `percent` percent. Its `seed` is the first in which
   * an operation of that type got none.
   */
  below(percent: number): Omit<StageFailure, 'property'> | undefined {
    for (const [name, { asked, answered, seed }] of this.#byType) {
      if (seed === undefined || (answered > 0 && 100 * answered >= percent * asked)) continue;
      const wanted = percent === 0 ? 'one' : `${percent} %`;
      const detail = `${answered} of ${asked} ${name} got a final answer before the client gave up. The stage needs ${wanted}.`;
      return { detail, seed };
    }
    return undefined;
  }
}
