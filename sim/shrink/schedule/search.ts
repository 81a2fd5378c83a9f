/** Keeps the smallest failing schedule so far, and decides whether a candidate replaces it. */

import type { Scenario } from '../../scenario/scenario.js';
import type { ScheduledStep } from '../../scenario/schedule.js';
import type { AnySystem } from '../../system/system.js';
import { drawBelow, streamOf } from '../../world/chance.js';
import type { Failure } from '../../world/state.js';
import type { Budget } from '../budget.js';
import { isSameFailure } from '../shrink.js';
import type { Attempt, Search } from './passes.js';
import { recordSteps } from './record.js';
import { scenarioOf, type Candidate, type Taken, type Trials } from './trial.js';

export interface Failing {
  readonly taken: Taken;
  readonly failure: Failure;
  /** Where the failure shows: in a step, in the history after the last step, or only in the fault-free phase that follows. */
  readonly shownBy: 'step' | 'history' | 'calm';
}

/**
 * How many more unanswered operations than the best schedule a candidate may have. A history with many of them can cost its
 * checker seconds.
 */
const MORE_UNANSWERED = 6;
/** How many different sets of final requests one call of `leaveCalm` tries. */
const OTHER_REQUESTS = 12;

export function costOf({ steps, events }: Taken): number {
  return steps.length + events;
}

/** Replays recorded steps as a schedule, without a fault-free phase after them. Returns the failure if it is the `wanted` one. */
export function failingSteps(trials: Trials, recorded: Candidate, wanted: Failure): Failing | undefined {
  const taken = trials.takeSteps({ ...recorded, base: withRequestNumbersFor(recorded) }, 'content');
  const failure = taken && (taken.broken ?? taken.judge());
  if (taken === undefined || failure === undefined || !isSameFailure(wanted, failure)) return undefined;
  if (taken.broken !== undefined) return { taken, failure, shownBy: 'step' };
  // A checker that needs the final reads rejects any history without them. Detect that: it rejects even a run with no steps.
  const isMisled = trials.takeSteps({ ...taken, steps: [] }, 'strict')?.judge() !== undefined;
  return isMisled ? undefined : { taken, failure, shownBy: 'history' };
}

/** Raises `operationsPerClient`, so that the final requests get numbers that no step has. */
export function withRequestNumbersFor({ base, steps }: Pick<Candidate, 'base' | 'steps'>): Scenario {
  const { workload } = base;
  const operationsPerClient = steps.reduce(
    (most, step) => Math.max(most, 'number' in step ? step.number : 0),
    workload.operationsPerClient,
  );
  return { ...base, workload: { ...workload, operationsPerClient } };
}

export class ScheduleSearch implements Search {
  readonly sizes: readonly number[];
  /** A candidate counts as stalled after this much of the fault-free phase. That may be wrong, so `confirm` runs the whole phase. */
  private calmMs = 0;
  private confirmed: Failing;
  private readonly stream = streamOf(0, 'shrinking');
  private draws = 0;
  private otherRequests = 0;

  constructor(
    private readonly system: AnySystem,
    private readonly trials: Trials,
    private readonly budget: Budget,
    public failing: Failing,
    private readonly onRun: (isTaken: boolean) => void,
  ) {
    this.sizes = system.sizes ?? [];
    this.confirmed = failing;
    if (failing.shownBy !== 'calm') return;
    const paceMs = system.paceMs?.(this.best.base.settings) ?? 1_000;
    this.calmMs = 6 * paceMs + Math.ceil(trials.takeCalm({ ...this.best, steps: [] }, 40 * paceMs).tookMs);
  }

  get best(): Taken {
    return this.failing.taken;
  }

  isOver(): boolean {
    return this.budget.isSpent();
  }

  below(n: number): number {
    return drawBelow(this.stream, n, (this.draws += 1));
  }

  attempt(steps: readonly ScheduledStep[], how: Attempt = {}): boolean {
    const { best } = this;
    const { matchings = ['loose', 'strict'], base = best.base, isPlainer = false } = how;
    for (const matching of matchings) {
      if (this.isOver()) return false;
      const taken = this.trials.takeSteps({ ...best, base, steps }, matching);
      if (taken === undefined) continue;
      const failure =
        costOf(taken) > costOf(best) * (isPlainer ? 1.1 : 1) ? undefined : this.failureOf(taken);
      const isTaken = failure?.property === this.failing.failure.property;
      if (isTaken) this.failing = { taken, failure, shownBy: this.failing.shownBy };
      this.onRun(isTaken);
      if (isTaken && (costOf(taken) < costOf(best) || matching === matchings.at(-1))) return true;
      // Every step ran exactly as given, so another way of matching deliveries to messages would give the same result.
      if (taken.steps.every((step, i) => step === steps[i])) return isTaken;
    }
    return this.best !== best;
  }

  /**
   * Runs the whole fault-free phase. Returns false if the shortened one gave a false stall. The search then returns to the last
   * confirmed schedule, and uses a longer phase.
   */
  confirm(): boolean {
    if (this.failing.shownBy !== 'calm' || this.failing === this.confirmed) return true;
    const { failure, tookMs } = this.trials.takeCalm(this.best, Infinity);
    const isConfirmed = failure !== undefined && isSameFailure(this.failing.failure, failure);
    if (isConfirmed) this.confirmed = { ...this.failing, failure };
    else this.calmMs = Math.ceil(1.5 * Math.max(this.calmMs, tookMs));
    this.failing = this.confirmed;
    return isConfirmed;
  }

  /**
   * For a failure that shows only in the fault-free phase after the steps: looks for a request that gets a wrong answer in that
   * phase, and appends the steps of the phase to the schedule. The failure then shows in the steps themselves, which makes its
   * cause easier to see.
   */
  leaveCalm(): boolean {
    const { taken, failure, shownBy } = this.failing;
    const { workload } = taken.base;
    if (shownBy !== 'calm' || workload.clients === 0) return false;
    for (let i = 0; i < OTHER_REQUESTS && !this.isOver(); i += 1) {
      const base = {
        ...taken.base,
        workload: { ...workload, operationsPerClient: workload.operationsPerClient + this.otherRequests },
      };
      this.otherRequests += 1;
      const scenario = scenarioOf({ ...taken, base });
      const calm = recordSteps(this.system, scenario, (scenario.calm.atMs + this.calmMs) * 1_000);
      this.budget.spend(calm.events);
      const messages = new Map([...taken.messages, ...calm.messages]);
      const failing = failingSteps(
        this.trials,
        { ...taken, base, steps: [...taken.steps, ...calm.steps], messages },
        failure,
      );
      if (failing === undefined) continue;
      this.failing = failing;
      return true;
    }
    return false;
  }

  private failureOf(taken: Taken): Failure | undefined {
    const { shownBy, failure } = this.failing;
    if (shownBy === 'step') return taken.broken;
    if (taken.broken !== undefined || taken.unanswered > this.best.unanswered + MORE_UNANSWERED)
      return undefined;
    if (shownBy === 'history') return taken.judge();
    const calm = this.trials.takeCalm(taken, this.calmMs);
    return calm.isOver ? calm.failure : failure;
  }
}
