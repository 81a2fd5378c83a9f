/** Keeps the first failure of each group, regardless of the order in which the runs end. */

import { groupNameOf } from '../../../sim/sweep/groups.js';
import type { Finding } from './failure-files.js';

/** The maximum number of different failures that get a report. The summary counts all. */
export const MAX_REPORTS = 10;

export interface Placed {
  readonly finding: Finding;
  /** The index of the scenario in its sweep. */
  readonly place: number;
}

export class FirstFindings {
  #firsts: readonly Placed[] = [];

  add(placed: Placed): void {
    const names = new Set<string>();
    const isFirst = ({ finding }: Placed): boolean =>
      names.size < names.add(groupNameOf(finding.failure)).size;
    this.#firsts = [...this.#firsts, placed].sort(byRank).filter(isFirst).slice(0, MAX_REPORTS);
  }

  worst(): Placed | undefined {
    return this.#firsts[0];
  }

  broken(): readonly Placed[] {
    return this.#firsts.filter(isBroken);
  }
}

const isBroken = ({ finding }: Placed): boolean => finding.failure.verdict === 'invalid';
const isBehind = ({ finding }: Placed): boolean => finding.failure.isBehindThrow === true;

/**
 * Broken properties rank before undecided runs. A failure that was found by running on past an uncaught exception ranks later,
 * because its story is longer.
 */
function byRank(a: Placed, b: Placed): number {
  return (
    Number(isBroken(b)) - Number(isBroken(a)) ||
    Number(isBehind(a)) - Number(isBehind(b)) ||
    a.place - b.place
  );
}
