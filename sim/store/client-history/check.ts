/**
 * Judges a store only by what its clients saw, in real time. The simulator and the nemesis both use it.
 *
 * The rules of the nodes compare an answer with one partition's log. They cannot see an answer that is right for that log, but lacks
 * a transaction that another partition has already made committed.
 */

import { expiryViolations, type LeasePromises } from './expiry.js';
import type { ClientOperation, Violation } from './history.js';
import { orderViolations } from './order.js';
import { timestampViolations } from './timestamps.js';

/** The first violation of each rule; empty for none. */
export function checkClientHistory(
  history: readonly ClientOperation[],
  promises: LeasePromises,
): readonly Violation[] {
  const timed = new Set(
    history.flatMap(({ writes }) => writes.flatMap((one) => (one.timeToLiveMs === undefined ? [] : one.key))),
  );
  const ofLists = history.map((operation) => ({
    ...operation,
    reads: operation.reads.filter(({ key }) => !timed.has(key)),
    writes: operation.writes.filter(({ key }) => !timed.has(key)),
  }));
  return [
    orderViolations(ofLists),
    timestampViolations(ofLists),
    expiryViolations(history, promises),
  ].flatMap(firstOfEachRule);
}

function firstOfEachRule(violations: Iterable<Violation>): readonly Violation[] {
  const first = new Map<string, Violation>();
  for (const violation of violations)
    if (!first.has(violation.property)) first.set(violation.property, violation);
  return [...first.values()];
}
