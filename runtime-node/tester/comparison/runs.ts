/**
 * Runs a scenario that has a `comparison` job. Such a run has its own clients and checks, in place of the system's workload and
 * `watch`.
 *
 * A job of the type `experiment` first makes each trial in a separate run with the same seed. The scenario's own run then repeats
 * only the trial that failed. So the trace and the report are short, and the result depends on no outcome that an earlier version
 * of the service gave.
 *
 * A run that could not do its job is `valid` too. It says so by `problem` and by `checked`, and the sweep must read those.
 */

import { assert } from '../../../core/machine/assert.js';
import type { Outcome } from '../../../sim/tester/comparison/outcome.js';
import type { HostWorld } from '../../../sim/tester/processes/clients.js';
import { THROWS } from '../../../sim/tester/processes/host-failure.js';
import type { Environment } from '../../../sim/tester/processes/protocol.js';
import type { ProcessSystem } from '../../../sim/tester/processes/system.js';
import type { ComparisonJob } from '../../../sim/scenario/comparison.js';
import type { Scenario } from '../../../sim/scenario/scenario.js';
import { SAME_TWICE } from '../../../sim/sweep/report.js';
import { firstUnaccepted } from '../../../sim/system/accept.js';
import { finding } from '../../../sim/system/findings/finding.js';
import { fingerprint } from '../../../sim/system/fingerprint.js';
import type { Report } from '../../../sim/system/run.js';
import { EPOCH_MS } from '../../../sim/world/clock.js';
import { PropertyBroken, type Failure } from '../../../sim/world/state.js';
import type { Examined, Judging } from './examiner.js';
import { decide, type Decision, type KnownOutcomes } from './fresh-runs.js';
import { watchIdle, type Watched } from './idle.js';
import { LimitError, StateError } from './questions.js';
import { screen } from './screen.js';
import { runScript, type Script } from './script.js';
import { Service } from './service.js';
import type { ComparisonOptions, Hosts } from './settings.js';
import type { Beginning } from './start-states.js';
import { makeTour, type Tour } from './tour.js';
import { Trials } from './trials.js';

/** The result that a run of the comparison returns to the sweep, as plain data. */
export interface JobResult {
  readonly watched?: Watched;
  readonly tour?: Tour;
  readonly examined?: readonly Examined[];
  readonly outcomes?: readonly Outcome[];
  readonly beginning?: Beginning;
  /** Why the run could not do its job. */
  readonly problem?: string;
}

export function resultOf(report: Report): JobResult {
  return (report as Report & { readonly compared?: JobResult }).compared ?? {};
}

/** The name of the check in reports. */
const SERIAL_ORDERS = 'the comparison with serial orders';

export interface Runner extends Judging {
  readonly hosts: Hosts;
  readonly options: ComparisonOptions;
  /** Runs another scenario of the same system. */
  run(scenario: Scenario<Environment>): Report;
  /** The outcomes of the newest experiments. A failing scenario is run several times to write its report files. */
  readonly known: Map<string, KnownOutcomes>;
}

type Hooks = ReturnType<ProcessSystem['begin']>;

const MAX_KNOWN = 16;

export function beginComparison(runner: Runner, scenario: Scenario<Environment>, job: ComparisonJob): Hooks {
  const decision = job.type === 'experiment' ? decideWithCache(runner, scenario, job) : undefined;
  let service: Service | undefined;
  let endUs = 0;
  const decided: JobResult | undefined =
    decision &&
    (decision.examined === undefined
      ? { problem: 'a trial has not ended' }
      : { examined: [decision.examined] });
  // Without a trial to repeat, the service need not start.
  let result = decision?.trial === undefined ? decided : undefined;

  function* work(world: HostWorld): Script<JobResult> {
    const trials = new Trials(service as Service, job.steps, scenario.seed, scenario.epochMs ?? EPOCH_MS);
    try {
      yield* trials.open(job.idle);
      if (job.type === 'idle') return { watched: yield* watchIdle(trials.service, job.steps[0]?.tables) };
      if (job.type === 'tour') return { tour: yield* makeTour(trials, job.steps) };
      if (job.type === 'screen') return { examined: yield* screen(trials, job, runner) };
      if (job.type === 'beginning')
        return {
          outcomes: [yield* trials.make(job.trial)],
          beginning: yield* trials.states.beginningOf(job.trial),
        };
      const outcomes: Outcome[] = [];
      trials.hasLabels = true;
      for (const trial of job.type === 'trials' ? job.trials : [decision?.trial ?? []].flat())
        outcomes.push(yield* trials.make(trial, outcomes.length));
      const broken = decision?.broken;
      if (broken === undefined) return decided ?? { outcomes };
      if (digestOf(outcomes[0]) !== digestOf(broken.outcome))
        throw new PropertyBroken(
          SAME_TWICE,
          `two runs of one trial leave different rows, at ${Math.floor(world.nowUs / 1_000)} ms`,
        );
      result = decided;
      throw new PropertyBroken(broken.property, broken.detail, broken.place);
    } catch (error) {
      if (error instanceof StateError) return { problem: error.message };
      if (error instanceof LimitError) {
        const { lastRoute } = trials.states;
        const after = lastRoute === undefined ? 'at the start' : `after ${lastRoute}`;
        return {
          problem: `${after}, ${error.message}. Give the service less data, or leave that request out`,
        };
      }
      throw error;
    }
  }

  const isChecked = (): boolean =>
    result?.problem === undefined && (decision === undefined || (result?.examined?.[0]?.trials ?? 0) > 0);
  return {
    observer: {
      started: (node, _boot, step) => service?.see(node, step),
      stepped: (node, _before, _turn, step) => service?.see(node, step),
      synced: () => undefined,
      crashed: () => undefined,
    },
    startClients(world) {
      if (result !== undefined) return;
      service = new Service(world, runner.hosts, runner.options);
      runScript(world, work(world), (done) => ([result, endUs] = [done, world.nowUs]));
    },
    unfinished: () => Number(result === undefined),
    settled: () => true,
    describe: () => 'the comparison has not ended',
    judge() {
      // The sweep reports only what a run has broken, so it would drop the confirmed failure.
      assert(
        decision?.broken === undefined || result?.examined === undefined,
        () => `the comparison has found "${decision?.broken?.property}", but its run ends without a failure`,
      );
      // `init` only asks which requests replay.
      const failure = runner.options.isBrief === true ? undefined : crashOfTour(result?.tour, runner, endUs);
      return { verdict: failure === undefined ? 'valid' : 'invalid', failure };
    },
    checked: () => ({ [SERIAL_ORDERS]: isChecked() }),
    operations: () => ({ asked: 0, answered: 0 }),
    outcome() {
      const examined = decision?.examined;
      const reason =
        result?.problem ?? 'the requests of this scenario no longer succeed and write. Run the sweep again';
      return {
        compared: result,
        findings: isChecked()
          ? (examined?.warnings.map(({ property, text }) => ({ rule: property, text })) ?? [])
          : [finding('nothing was compared', `nothing was compared: ${reason}`)],
        ...(examined?.accepted[0] !== undefined && {
          accepted: Object.fromEntries(examined.accepted.map((name) => [name, 1])),
        }),
      };
    },
    finalHash: () => fingerprint(result?.examined ?? null),
  };
}

/** The tour goes on after a crash, because the plan needs all its requests. */
function crashOfTour(tour: Tour | undefined, { accept }: Judging, atUs: number): Failure | undefined {
  const failures = (tour?.visits ?? []).flatMap(({ outcome: { crash, isDiscarded, requests } }) => {
    if (crash === undefined || isDiscarded === true) return [];
    const { method, path } = requests[0] ?? {};
    const detail = `${crash.detail}\nThe request was ${method} ${path}, without an overlap or a fault.`;
    return { property: THROWS, detail, place: crash.place, atUs };
  });
  return firstUnaccepted(accept, failures, (each) => each);
}

function digestOf(outcome: Outcome | undefined): number {
  return fingerprint(JSON.stringify([outcome?.answers.map(({ status }) => status), outcome?.changes]));
}

function decideWithCache(
  runner: Runner,
  scenario: Scenario<Environment>,
  job: Extract<ComparisonJob, { readonly type: 'experiment' }>,
): Decision {
  const { known } = runner;
  const { steps, idle } = job;
  const name = JSON.stringify([{ ...scenario, comparison: undefined }, steps, idle, job.experiment]);
  const outcomes: KnownOutcomes = known.get(name) ?? new Map<string, readonly Outcome[]>();
  known.set(name, outcomes);
  for (const old of [...known.keys()].slice(0, -MAX_KNOWN)) known.delete(old);
  return decide(
    job,
    runner,
    outcomes,
    (trials) =>
      resultOf(
        runner.run({ ...scenario, comparison: { type: 'trials', steps, trials, ...(idle && { idle }) } }),
      ).outcomes ?? [],
  );
}
