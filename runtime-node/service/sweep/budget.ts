/**
 * The budget of a default sweep. It counts events in the order of the seeds, so a system gets the same seeds on every computer and with
 * any number of jobs.
 */

import { seedsDone, seedsToRun, type SeedResult, type SweepReport } from '../../../sim/sweep/report.js';

export const BUDGET = { events: 300_000, seeds: 1_000 } as const;

export class Budget {
  #seeds: number;
  #events: number;
  readonly #toRun: Iterator<number, undefined>;
  #next: number | undefined;
  /** The results that have come before that of an earlier seed. */
  readonly #early = new Map<number, SeedResult>();

  /** @param leastSeeds these run, whatever they cost. */
  constructor(
    start: SweepReport,
    readonly leastSeeds: number,
  ) {
    this.#seeds = seedsDone(start);
    this.#events = start.events;
    this.#toRun = seedsToRun(start);
    this.#next = this.#toRun.next().value;
  }

  /** From 0 to 1. */
  get spent(): number {
    const ofLimits = Math.max(this.#events / BUDGET.events, this.#seeds / BUDGET.seeds);
    return Math.min(1, this.#seeds / this.leastSeeds, ofLimits);
  }

  /** Takes a result in any order. Gives those that are now due, in the order of their seeds, until the budget is spent. */
  *due(result: SeedResult): Generator<SeedResult, undefined> {
    this.#early.set(result.report.seed, result);
    while (this.spent < 1 && this.#next !== undefined) {
      const next = this.#early.get(this.#next);
      if (next === undefined) return;
      this.#early.delete(this.#next);
      this.#next = this.#toRun.next().value;
      this.#seeds += 1;
      this.#events += next.report.events + (next.extraEvents ?? 0);
      yield next;
    }
  }
}
