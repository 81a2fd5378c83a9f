/**
 * Cluster time: the wall time that a node uses, derived from its own wall clock and those of the other voters.
 *
 * Nodes report their wall clocks in heartbeats, answers and votes. A node stores each report as an offset from its
 * own monotonic clock, so that it stays usable between two messages. A majority supports a time if at least a
 * majority of clocks show it or less, and at least a majority show it or more. With an odd number of reports this is
 * their median (compare Marzullo and Owicki, "Maintaining the Time in a Distributed System", 1983). The estimate
 * advances with the monotonic clock and is corrected only when a majority contradicts it. So one wrong clock does not
 * change it, even while another node is away. A delayed report shows too early a time, so only a measured round trip moves it back.
 *
 * A node uses its own wall clock while that is close to the estimate, and the estimate otherwise. Safety does not
 * depend on the estimate.
 */

import { withFields } from '../collections/with-fields.js';
import { wallMs, type MonotonicMs, type NodeId, type WallMs } from '../machine/units.js';
import type { Clocks } from '../machine/machine.js';
import { isFresh, latestOf, type ClockReport, type ClockRules } from './majority-time.js';

export interface ClusterTime {
  /** In ascending order of nodes. */
  readonly reports: readonly ClockReport[];
  /** The offset of the node's own wall clock when it was last compared. */
  readonly ownMs: number;
  readonly estimateMs: number;
  /** The source of the estimate: the node's own clock, the clocks of a majority, or the estimate of another node. */
  readonly source: 'own' | 'majority' | 'relayed';
  /** When the own wall clock was first too far from the estimate; undefined while it is close. */
  readonly wrongSince: MonotonicMs | undefined;
  /** Since when the reports have shown a time far before the estimate; undefined while they do not. @internal */
  readonly behindSince?: MonotonicMs | undefined;
  /** How far the estimate may be behind because reports were delayed; undefined if that is little. @internal */
  readonly delayMs?: number | undefined;
  /** Set while the own clock is not used, although such delays may be the only cause. It does not count as wrong then. @internal */
  readonly isExcused?: true | undefined;
  /** The last period in which the clock was wrong. It is kept because it may end before anybody asks for the status. */
  readonly lastWrong?: { readonly since: MonotonicMs; readonly aheadMs: number };
}

/** The state of a node's wall clock, for people and tools. */
export interface ClockStatus {
  /** How far the clock is ahead of the time that the node uses; negative if it is behind. */
  readonly aheadMs: number;
  /** The clock is too far from that time, so the node does not use it. */
  readonly wrong: boolean;
  /** How far the clocks of other nodes are ahead, by their last reports. */
  readonly others: readonly { readonly node: NodeId; readonly aheadMs: number }[];
}

/** A node's report of its clock. */
export interface ClockReading {
  readonly wall: WallMs;
  readonly estimate?: WallMs | undefined;
}

/**
 * A delayed message makes its sender's clock look slow. So of a node's reports within this number of milliseconds, the one that
 * puts its clock furthest ahead counts, not the last one.
 */
const REPORT_KEPT_MS = 2_000;

const BEHIND_MS = 1_000;

/** Without reports of other nodes, a wall clock that jumped is accepted after it has run steadily for this time. */
export const CLOCK_SETTLES_MS = 5_000;

export function startClusterTime({ wall, monotonic }: Clocks): ClusterTime {
  const ownMs = wall - monotonic;
  return { reports: [], ownMs, estimateMs: ownMs, source: 'own', wrongSince: undefined };
}

/** Compares the node's wall clock with the estimate. Usually nothing changes, and the same object is returned. */
export function compareOwnClock(
  time: ClusterTime,
  { wall, monotonic }: Clocks,
  maxClockErrorMs: number,
): ClusterTime {
  const ownMs = wall - monotonic;
  const { estimateMs, wrongSince, reports } = time;
  const differenceMs = Math.abs(ownMs - estimateMs);
  if (wrongSince === undefined && differenceMs <= maxClockErrorMs) {
    const follows = time.source === 'own' && differenceMs > maxClockErrorMs / 8;
    return follows ? withFields(time, { ownMs, estimateMs: ownMs }) : time;
  }
  // Hysteresis: without it a clock at the limit would change between right and wrong all the time.
  const unexcused = time.isExcused && { isExcused: undefined };
  if (differenceMs <= maxClockErrorMs / 2)
    return withFields(time, { ownMs, wrongSince: undefined, ...unexcused });
  const isSame = wrongSince !== undefined && Math.abs(ownMs - time.ownMs) <= maxClockErrorMs;
  const since = isSame ? wrongSince : monotonic;
  const isAlone = !reports.some(({ at }) => isFresh(at, monotonic));
  if (isAlone && monotonic - since >= CLOCK_SETTLES_MS) {
    return withFields(time, {
      ownMs,
      estimateMs: ownMs,
      source: 'own',
      wrongSince: undefined,
      ...unexcused,
      ...(time.delayMs !== undefined && { delayMs: undefined }),
    });
  }
  const wasWrong = wrongSince !== undefined && time.isExcused !== true;
  if (!wasWrong && ownMs > estimateMs && differenceMs <= maxClockErrorMs / 2 + (time.delayMs ?? 0))
    return isSame ? time : withFields(time, { ownMs, wrongSince: since, isExcused: true });
  if (isSame && wasWrong) return time;
  // A clock that keeps drifting restarts `wrongSince` again and again. `lastWrong` keeps the time at which it first became wrong.
  const lastWrong = wasWrong ? time.lastWrong : { since, aheadMs: ownMs - estimateMs };
  return withFields(time, { ownMs, wrongSince: since, ...(lastWrong && { lastWrong }), ...unexcused });
}

export function clockStatusOf(time: ClusterTime): ClockStatus {
  const { ownMs, estimateMs, wrongSince, isExcused, reports, delayMs = 0 } = time;
  const others = reports.map(({ node, offsetMs }) => ({ node, aheadMs: offsetMs - estimateMs }));
  const wrong = wrongSince !== undefined && isExcused !== true;
  const aheadMs = ownMs - estimateMs;
  return { aheadMs: wrong || aheadMs < 0 ? aheadMs : Math.max(0, aheadMs - delayMs), wrong, others };
}

/** The wall time that the node uses. */
export function wallTimeOf({ wrongSince, estimateMs }: ClusterTime, { wall, monotonic }: Clocks): WallMs {
  return wrongSince === undefined ? wall : wallMs(Math.max(0, monotonic + estimateMs));
}

/**
 * Adds the report of another node.
 *
 * @param roundTripMs if it is known: the report has taken at most this long.
 */
export function clockReported(
  time: ClusterTime,
  now: Clocks,
  from: NodeId,
  reading: ClockReading,
  rules: () => ClockRules,
  roundTripMs?: number,
): ClusterTime {
  const { monotonic } = now;
  const offsetMs = reading.wall - monotonic;
  const known = time.reports.find(({ node }) => node === from);
  const isKept = known !== undefined && offsetMs <= known.offsetMs && monotonic - known.at < REPORT_KEPT_MS;
  const measured =
    roundTripMs === undefined ? undefined : { offsetMs: offsetMs + roundTripMs, at: monotonic };
  const ceiling = measured && isTighter(measured, offsetMs, known, rules()) ? measured : known?.ceiling;
  if (isKept && ceiling === known.ceiling) return time;
  const estimateMs = reading.estimate === undefined ? undefined : reading.estimate - monotonic;
  const plain: ClockReport = isKept ? known : { node: from, offsetMs, estimateMs, at: monotonic };
  const report = ceiling === undefined ? plain : { ...plain, ceiling };
  const others = time.reports.filter(({ node, at }) => node !== from && isFresh(at, monotonic));
  const reports = [...others, report].sort((a, b) => a.node - b.node);
  const applied = rules();
  const reported = withFields(time, { reports, ownMs: now.wall - monotonic });
  const estimated = unlessDelayed(reported, estimate(reported, monotonic, applied), monotonic, applied);
  return compareOwnClock(estimated, now, applied.maxClockErrorMs);
}

/** Whether a new ceiling replaces the known one: it is notably lower, or the clock has jumped above the known one. */
function isTighter(
  ceiling: NonNullable<ClockReport['ceiling']>,
  offsetMs: number,
  known: ClockReport | undefined,
  rules: ClockRules,
): boolean {
  if (known?.ceiling === undefined) return true;
  const knownMs = latestOf({ ...known, offsetMs: -Infinity }, ceiling.at, rules);
  return ceiling.offsetMs < knownMs - rules.maxClockErrorMs / 8 || offsetMs > knownMs;
}

/**
 * A node that has stood still reads the messages that have waited for it, so all other clocks seem far behind. Fresh messages follow
 * at once. So an estimate goes far back only after the reports have demanded that for `BEHIND_MS`.
 */
function unlessDelayed(
  before: ClusterTime,
  after: ClusterTime,
  now: MonotonicMs,
  { maxClockErrorMs }: ClockRules,
): ClusterTime {
  const { estimateMs, source, behindSince = now } = before;
  const isFarBack = source !== 'own' && estimateMs - after.estimateMs > maxClockErrorMs / 2;
  if (isFarBack && now - behindSince < BEHIND_MS) return withFields(before, { behindSince });
  return after.behindSince === undefined ? after : withFields(after, { behindSince: undefined });
}

/**
 * Whether no clock report of the node `from` was stored within the last `REPORT_KEPT_MS`. A new report then replaces the old one,
 * even if it shows an earlier time.
 */
export function needsReport({ reports }: ClusterTime, from: NodeId, at: MonotonicMs): boolean {
  return !reports.some((report) => report.node === from && at - report.at < REPORT_KEPT_MS);
}

function estimate(time: ClusterTime, now: MonotonicMs, rules: ClockRules): ClusterTime {
  const { self, voters } = rules;
  const { reports, ownMs, estimateMs, source } = time;
  // The node's own clock is the only one that counts; `compareOwnClock` handles it.
  if (voters.length === 1 && voters[0] === self) return time;
  const shown: number[] = [];
  /** The most that each of those clocks can show. */
  const latest: number[] = [];
  for (const voter of voters) {
    const report = reports.find(({ node }) => node === voter);
    const offsetMs = voter === self ? ownMs : report?.offsetMs;
    if (offsetMs === undefined) continue;
    shown.push(offsetMs);
    latest.push(
      report === undefined ? offsetMs : Math.min(latestOf(report, now, rules), Number.MAX_SAFE_INTEGER),
    );
  }
  const majority = Math.floor(voters.length / 2) + 1;
  if (voters.length === 0 || shown.length < majority) {
    const relayed = reports.findLast((report) => report.estimateMs !== undefined)?.estimateMs;
    if (relayed === undefined) return time;
    // Nothing bounds the delay of a relayed estimate.
    return withFields(time, { estimateMs: relayed, source: 'relayed', delayMs: Number.MAX_SAFE_INTEGER });
  }
  shown.sort((a, b) => a - b);
  const least = shown[shown.length - majority] as number;
  latest.sort((a, b) => a - b);
  const most = latest[majority - 1] as number;
  // The first estimate is the earliest time that a majority supports, because timestamps that are ahead cannot be taken back.
  const next = source === 'own' ? least : Math.min(Math.max(estimateMs, least), most);
  const unsureMs = (latest[latest.length - majority] as number) - next;
  const delayMs = unsureMs > rules.maxClockErrorMs / 2 ? unsureMs : undefined;
  return withFields(time, {
    estimateMs: next,
    source: 'majority',
    ...(delayMs !== time.delayMs && { delayMs }),
  });
}
