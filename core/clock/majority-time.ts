/**
 * What the wall clocks of a majority certainly show. Unlike the estimate of `cluster-time.ts`, these bounds are safe to act on: a right
 * clock lies between them, as long as a majority of the clocks is right.
 */

import type { MonotonicMs, NodeId } from '../machine/units.js';

/**
 * The report of another node. Offsets are differences between a wall time and this node's monotonic clock, in
 * milliseconds.
 */
export interface ClockReport {
  readonly node: NodeId;
  readonly offsetMs: number;
  /** The estimate of that node, if it has reports of a majority; otherwise undefined. */
  readonly estimateMs: number | undefined;
  readonly at: MonotonicMs;
  /** The most that its offset was at some time, as a round trip has shown. @internal */
  readonly ceiling?: { readonly offsetMs: number; readonly at: MonotonicMs };
}

/** Which clocks count, and how far a clock may be from the estimate. */
export interface ClockRules {
  readonly self: NodeId;
  readonly voters: readonly NodeId[];
  readonly maxClockErrorMs: number;
  /** @internal */
  readonly driftPercent?: number;
}

/** Older reports are ignored. */
const REPORT_EXPIRES_MS = 10_000;

export function isFresh(at: number, now: number): boolean {
  return now - at < REPORT_EXPIRES_MS;
}

/** Offsets from this node's monotonic clock. Each is infinite if too few clocks are known. */
export interface Bounds {
  /** A majority of the clocks shows this or more. */
  readonly leastMs: number;
  /** A majority of the clocks shows this or less. */
  readonly mostMs: number;
}

/** @param own what this node's clock counts as. */
export function boundsOfMajority(
  reports: readonly ClockReport[],
  own: Bounds,
  now: number,
  rules: ClockRules,
): Bounds {
  const all = rules.voters.map((voter) =>
    voter === rules.self ? own : boundsOf(reports, voter, now, rules),
  );
  const last = Math.floor(all.length / 2);
  return {
    leastMs: all.map(({ leastMs }) => leastMs).sort((a, b) => b - a)[last] ?? -Infinity,
    mostMs: all.map(({ mostMs }) => mostMs).sort((a, b) => a - b)[last] ?? Infinity,
  };
}

const UNKNOWN: Bounds = { leastMs: -Infinity, mostMs: Infinity };

function boundsOf(reports: readonly ClockReport[], node: NodeId, now: number, rules: ClockRules): Bounds {
  const report = reports.find((one) => one.node === node);
  if (report === undefined || !isFresh(report.at, now)) return UNKNOWN;
  return {
    leastMs: report.offsetMs - driftSince(report.at, now, rules),
    mostMs: latestOf(report, now, rules),
  };
}

/** The most that the reporting clock can show. A delayed message makes a clock look slow, and only a round trip bounds the delay. */
export function latestOf(report: ClockReport, now: number, rules: ClockRules): number {
  const { offsetMs, ceiling } = report;
  if (ceiling === undefined) return Infinity;
  return Math.max(offsetMs, ceiling.offsetMs + driftSince(ceiling.at, now, rules));
}

/** How far two clocks may have drifted apart. */
function driftSince(at: number, now: number, { driftPercent = 0 }: ClockRules): number {
  return Math.ceil(((now - at) * 2 * driftPercent) / (100 - driftPercent));
}
