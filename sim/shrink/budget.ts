/** The budget of shrinking. It counts work and not time, so a busy computer gives the same result. */

export interface Limits {
  /** The maximum number of candidates that are run. */
  readonly maxRuns?: number;
  /** The maximum number of events in all candidates together. */
  readonly maxWork?: number;
  /** Called before every run. Use it for a time limit. */
  readonly shouldStop?: () => boolean;
}

export function hasLimit({ maxRuns, maxWork, shouldStop }: Limits): boolean {
  return (maxRuns ?? maxWork ?? shouldStop) !== undefined;
}

export interface Budget {
  readonly runs: number;
  readonly work: number;
  /** Counts one run with this work. */
  spend(work: number): void;
  isSpent(): boolean;
  /** Creates a sub-budget with a share of the remaining work. Its spending also counts against this budget. */
  part(share: number): Budget;
}

/** The fixed cost of setting up a run, as an equivalent number of events. */
const RUN_WORK = 10;

const TIMED_WORK = { least: 100_000, most: 500_000 };
const WHOLE_RUNS = 60;

/**
 * The default budget for shrinking faults and operations. A long run gets enough for `WHOLE_RUNS` candidates of its own size.
 * Work beyond `TIMED_WORK.least` is allowed only as long as `isSmall` returns false.
 */
export function timedBudget(events: number, isSmall: () => boolean): Budget {
  const { least, most } = TIMED_WORK;
  const budget: Budget = createBudget({
    maxWork: Math.max(least, Math.min(most, WHOLE_RUNS * events)),
    shouldStop: () => budget.work >= least && isSmall(),
  });
  return budget;
}

/**
 * The limits on the work for shrinking a schedule: `most` in all, and `onceSmall` more after the schedule has become small. They
 * are higher than `TIMED_WORK`, because a step of a schedule costs less than an event of a whole simulation.
 */
const SCHEDULE_WORK = { onceSmall: 400_000, most: 2_500_000 };

/** The default budget for shrinking the schedule of a machine. */
export function scheduleBudget(isSmall: () => boolean): Budget {
  let end = Infinity;
  const budget: Budget = createBudget({
    maxWork: SCHEDULE_WORK.most,
    shouldStop() {
      if (isSmall()) end = Math.min(end, budget.work + SCHEDULE_WORK.onceSmall);
      return budget.work >= end;
    },
  });
  return budget;
}

export function createBudget({ maxRuns = Infinity, maxWork = Infinity, shouldStop }: Limits): Budget {
  let [runs, spent] = [0, 0];
  const upTo = (most: number): Budget => ({
    get runs() {
      return runs;
    },
    get work() {
      return spent;
    },
    spend(work) {
      runs += 1;
      spent += RUN_WORK + work;
    },
    isSpent: () => runs >= maxRuns || spent >= most || shouldStop?.() === true,
    part: (share) => upTo(spent + (most - spent) * share),
  });
  return upTo(maxWork);
}
