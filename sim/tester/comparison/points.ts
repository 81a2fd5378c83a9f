/** Chooses the statements at which a request or a job is held back or interrupted. */

import { present } from '../../../core/machine/assert.js';
import type { StatementName } from '../../scenario/comparison.js';
import { conflict, type Footprint, type Statement } from './outcome.js';

export interface Point extends Statement {
  readonly at: StatementName;
}

/** The maximum number of a request's statements at which one experiment holds the request back, or injects one kind of fault. */
export const MAX_POINTS = 16;
/** Less likely holds are added until a request has this many. */
const ENOUGH_HOLDS = 5;

/** Names the statements of the requests, or those of the jobs. */
export function pointsOf(statements: readonly Statement[], of?: 'job'): readonly Point[] {
  const counts = new Map<string, number>();
  return statements
    .filter(({ when }) => (when === 'background') === (of === 'job'))
    .map((statement) => {
      const nth = (counts.get(statement.shape) ?? 0) + 1;
      counts.set(statement.shape, nth);
      return { ...statement, at: { shape: statement.shape, nth, ...(of && { of }) } };
    });
}

/** Chooses at most `most` points. If a loop sends the same statement many times, its later occurrences are dropped first. */
export function spread(all: readonly Point[], most: number = MAX_POINTS): readonly Point[] {
  const chosen = new Set(all.toSorted((a, b) => a.at.nth - b.at.nth).slice(0, most));
  return all.filter((each) => chosen.has(each));
}

export function meets({ tables, writes, locks }: Statement, other: Footprint): boolean {
  return conflict({ touches: tables, writes: writes || locks === true ? tables : [] }, other);
}

/**
 * The points at which a request is held back:
 *
 * - the last stale read before a write, a lock or a commit. The reads before it are stale by then too;
 * - the first lock of a transaction, because locks that are taken in different orders deadlock there;
 * - the end of a transaction, when the other request still sees none of it;
 * - each commit but the last, when the other request sees a part of the work.
 *
 * @param isStale whether the other request changes the answer of a read.
 */
export function holdsOf(
  points: readonly Point[],
  other: Footprint,
  isStale: (read: Point) => boolean = () => true,
): readonly Point[] {
  const holds = new Set<Point>();
  const others: Point[] = [];
  let read: Point | undefined;
  let hasLock = false; // in the open transaction
  let isVisible = false; // a part of the work
  for (const [place, each] of points.entries()) {
    const { writes, commits, locks = false } = each;
    if (read !== undefined && (writes || locks || commits)) {
      holds.add(read);
      read = undefined;
    }
    if (commits && !writes && hasLock)
      holds.add(present(points[place - 1], () => 'a lock is held before the first statement'));
    if (place === points.length - 1) break;
    if (commits && (writes ? meets(each, other) : hasLock)) {
      holds.add(each);
      isVisible = true;
      hasLock &&= writes;
    } else if (meets(each, other)) {
      if (locks && !hasLock) holds.add(each);
      hasLock ||= locks;
      if (!writes && isStale(each)) read = each;
      // The other request may act on the part of the work that it sees, and only then change this read.
      else if (!writes && isVisible) others.push(each);
      if ((locks && !writes) || isStale(each)) others.push(each);
    }
  }
  for (const each of others) if (holds.size < ENOUGH_HOLDS) holds.add(each);
  return points.filter((each) => holds.has(each));
}

/** The writes and commits of a request. Of the writes within one transaction only the first counts, because a fault undoes them all. */
export function faultPointsOf(points: readonly Point[]): readonly Point[] {
  return points
    .filter(({ writes, commits }) => writes || commits)
    .filter(({ commits }, place, all) => commits || (all[place - 1]?.commits ?? true));
}
