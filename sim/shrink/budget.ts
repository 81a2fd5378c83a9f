/** What shrinking may cost. It counts work and not time, so a busy machine gives the same result. */

export interface Limits {
  /** Candidates that are run at most. */
  readonly maxRuns?: number;
  /** Events that all candidates together may hand to machines. */
  readonly maxWork?: number;
  /** Asked before every run; for a limit on time. */
  readonly shouldStop?: () => boolean;
}

export interface Budget {
  readonly runs: number;
  readonly work: number;
  /** Counts one run with this work. */
  spend(work: number): void;
  isSpent(): boolean;
  /** A budget that draws on this one, with a share of the work that is left. */
  part(share: number): Budget;
}

/** The work of setting up a run. */
const RUN_WORK = 10;

/** The steps of a schedule cost less than the events of a whole simulation. */
const DEFAULT_WORK = { schedule: 500_000, timed: 100_000, most: 500_000 };
const WHOLE_RUNS = 60;

/** A long run gets more: enough for `WHOLE_RUNS` candidates of its own size, but only until `isSmall`. */
export function defaultBudget(hasSchedules: boolean, events: number, isSmall: () => boolean): Budget {
  if (hasSchedules) return createBudget({ maxWork: DEFAULT_WORK.schedule });
  const maxWork = Math.max(DEFAULT_WORK.timed, Math.min(DEFAULT_WORK.most, WHOLE_RUNS * events));
  const budget: Budget = createBudget({
    maxWork,
    shouldStop: () => budget.work >= DEFAULT_WORK.timed && isSmall(),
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
