/**
 * Checks the keys that end by their date, before their time to live has passed since their commit.
 *
 * The clocks of a majority must really be past the date. And in true time, the time to live must have passed since the write was proposed.
 * Only an error that a majority of the clocks has had may shorten it, so one wrong clock among three gains nothing.
 */

import type { Timestamp } from '../../../core/clock/hybrid-clock.js';
import type { Clocks } from '../../../core/machine/machine.js';
import type { NodeState } from '../../../core/node/state.js';
import { namedIn, type LogEntry } from '../../../core/operations/log-entry.js';
import { nodeOfMember } from '../../../core/placement/member-id.js';
import { rosterVoters } from '../../../core/placement/roster.js';
import { NODE_TUNING } from '../../../core/settings/tuning.js';
import { EPOCH_MS } from '../../world/clock.js';
import { later, type KeyFact } from './reference/keys.js';

export interface DateRules {
  /** Called when a node takes a turn with these clock readings. */
  read(node: number, now: Clocks, state: NodeState): void;
  /** Notes the times to live that a leader with the feature `keyDates` proposes now. */
  proposed(entry: LogEntry): void;
  /** Whether the date of a key allows that it has ended `agoMs` before now. */
  hasPassed(key: string, fact: KeyFact, agoMs: number): boolean;
  /**
   * A key must have ended if its `expires` is before this wall time. It follows from the reports that the node of the last `read` has.
   * Minus infinity if they prove nothing.
   */
  overdueBefore(): number;
  /** How much the errors of a majority of the clocks may have shortened a time to live. */
  earlyMs(): number;
  /** The keys that may have ended by their date. */
  readonly ended: ReadonlySet<string>;
}

const ROUNDING_MS = 5;
const REPORT_EXPIRES_MS = 10_000;

/** @param nodes the size of the cluster at its start. */
export function createDateRules(
  nodes: number,
  tuning: { readonly maxClockErrorMs?: number; readonly maxClockDriftPercent: number },
  nowUs: () => number,
): DateRules {
  const { maxClockErrorMs = NODE_TUNING.maxClockErrorMs.default, maxClockDriftPercent } = tuning;
  const founders = Array.from({ length: nodes }, (_, i) => i + 1);
  /** By node: the least and the most that its wall clock was ahead of true time. */
  const least: number[] = [];
  const most: number[] = [];
  /** The voters of each roster that a node has had. */
  const electorates = new Map<object | undefined, readonly number[]>([[undefined, founders]]);
  /** By key and `expires`: when the time to live ends in true time. */
  const trueEnds = new Map<string, number>();
  const ended = new Set<string>();
  let last: { readonly node: number; readonly now: Clocks; readonly state: NodeState } | undefined;
  const trueMs = (): number => EPOCH_MS + nowUs() / 1_000;

  /** The most that any majority has reached or exceeded. */
  const ofMajority = (valueOf: (node: number) => number): number =>
    Math.max(...[...electorates.values()].map((voters) => reachedByMajority(voters.map(valueOf))));
  const aheadMs = (): number => ofMajority((node) => most[node] ?? -Infinity);
  const behindMs = (): number => ofMajority((node) => -(least[node] ?? Infinity));
  const earlyMs = (): number => Math.max(0, aheadMs() + behindMs());

  return {
    ended,
    earlyMs,
    read(node, now, state) {
      const ahead = now.wall - trueMs();
      least[node] = Math.min(least[node] ?? ahead, ahead);
      most[node] = Math.max(most[node] ?? ahead, ahead);
      const { roster } = state.membership;
      if (roster !== undefined && !electorates.has(roster))
        electorates.set(roster, rosterVoters(roster).map(nodeOfMember));
      last = { node, now, state };
    },
    proposed(entry) {
      for (const { operation } of namedIn(entry)) {
        const writes = operation === undefined ? [] : 'writes' in operation ? operation.writes : [operation];
        for (const write of writes)
          if ('key' in write && 'expiresMs' in write && write.expiresMs !== undefined)
            trueEnds.set(
              nameOf(write.key, later(entry.stampedAt, write.expiresMs)),
              trueMs() + write.expiresMs,
            );
      }
    },
    hasPassed(key, { expires, isUndated }, agoMs) {
      const atMs = trueMs() - agoMs + ROUNDING_MS;
      if (isUndated === true || atMs + aheadMs() < expires.wall + maxClockErrorMs) return false;
      ended.add(key);
      return atMs + earlyMs() >= (trueEnds.get(nameOf(key, expires)) ?? -Infinity);
    },
    overdueBefore() {
      if (last === undefined) return -Infinity;
      const { node, now, state } = last;
      const { reports, wrongSince, estimateMs } = state.time;
      const usedMs = wrongSince === undefined ? now.wall : now.monotonic + estimateMs;
      const shownBy = (voter: number): number => {
        if (voter === node) return Math.min(now.wall, usedMs);
        const report = reports.find((one) => nodeOfMember(one.node) === voter);
        const ageMs = now.monotonic - (report?.at ?? -Infinity);
        if (report === undefined || ageMs >= REPORT_EXPIRES_MS) return -Infinity;
        return (
          now.monotonic + report.offsetMs - (ageMs * 2 * maxClockDriftPercent) / (100 - maxClockDriftPercent)
        );
      };
      const passedMs = reachedByMajority((electorates.get(state.membership.roster) ?? []).map(shownBy));
      // The leader's table expects the dates by its own time, and follows that in steps.
      return Math.min(passedMs, usedMs - 0.75 * maxClockErrorMs) - maxClockErrorMs - ROUNDING_MS;
    },
  };
}

function reachedByMajority(values: readonly number[]): number {
  return values.toSorted((a, b) => b - a)[Math.floor(values.length / 2)] ?? -Infinity;
}

function nameOf(key: string, { node, wall, counter }: Timestamp): string {
  return `${node}.${wall}.${counter} ${key}`;
}
