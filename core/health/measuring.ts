/**
 * Measures a node's links and its disk, in rounds. A node may call `nextRound` whenever `probeAt` has come.
 *
 * - One stall means nothing. It gives one late sample, or counts as one silence.
 * - A delay is late only if it is several times that of the others, so uniform slowness marks nothing.
 * - A delay does not count while either end is busy, because overload would follow the leader to any node. A silence counts
 *   unless it was announced: a node that keeps crashing is busy after each start.
 * - A mark stays until `healthyAfterMs` have passed without its cause.
 */

import { monotonicMs, nextMultiple, type MonotonicMs, type NodeId } from '../machine/units.js';
import { majorityOf } from '../raft/configuration.js';
import { chooseDetours } from './detours.js';
import { worseOf, type Delays, type Health, type LinkTrouble, type Peer, type Probe } from './state.js';
import { isWell, troubleOfLinks } from './verdict.js';

export interface HealthOptions {
  readonly heartbeatIntervalMs: number;
  readonly electionTimeoutMs: number;
  readonly healthyAfterMs: number;
}

/** What a node knows of itself at the time of a round. */
export interface Observed {
  readonly now: MonotonicMs;
  readonly others: readonly Pick<Peer, 'node' | 'isVoter'>[];
  readonly isVoter: boolean;
  readonly lastWrite: number;
  readonly durableWrite: number;
  /** It has more work than its processor or its links can do in time. */
  readonly isBusy: boolean;
}

export interface Round {
  readonly health: Health;
  readonly probes: readonly { readonly to: NodeId; readonly probe: Probe }[];
}

/** A node whose uncommitted entries have this size is busy, because they fill its links. */
export const BUSY_BYTES: number = 4 << 20;

/** In heartbeat intervals: the time between rounds, and the delay up to which a link or a disk is never late. */
export const ROUND = 2;
const LEAST_LATE_LINK = 1.5;
const LEAST_LATE_DISK = 3;
/** A late delay is this many times that of the others. */
const SLOWER = 4;
/** The part of a peak that is left after a sample. */
const PEAK_KEPT = 0.9;
/** This many samples in time make up for a late one. */
const LATE_DEBT = 30;
const SLOW_DEBT = 4 * LATE_DEBT;
/** After a single failure, such as a restart, a node is given leaderships this many times sooner. */
const SOONER_AFTER_ONE = 3;
/** In silences: nodes notice a change at different times, so a node is avoided only when it has been worse for this long. */
const WORSE_FOR = 3;
/** In silences: a mark that has lasted this long is not taken back when the others become slow too. */
const CONFIRMED_AFTER = 2 * WORSE_FOR;
/** In silences. A probe may have waited through a long pause, and writes wait for a transfer that is timed by the samples. */
const LONGEST_SAMPLE = 2;

const NO_DELAYS: Delays = { peakMs: 0, debt: 0, slowSince: 0, slowUntil: 0 };

const NO_HEALTH: Health = {
  probeAt: monotonicMs(0),
  peers: [],
  disk: NO_DELAYS,
  watched: undefined,
  trouble: undefined,
  worseSince: undefined,
  isAvoided: false,
  detours: [],
};

/** @param known undefined before the first round. */
export function nextRound(known: Health | undefined, options: HealthOptions, observed: Observed): Round {
  const { now } = observed;
  const roundMs = roundMsOf(options);
  const before = known ?? NO_HEALTH;
  const peers = measureLinks(before, options, observed);
  const { disk, watched } = measureDisk(before, options, observed);
  const trouble = now < disk.slowUntil ? 'disk' : troubleOfLinks(peers, observed.isVoter);
  const worseSince = trouble !== undefined && peers.some(isWell) ? (before.worseSince ?? now) : undefined;
  const health: Health = {
    // Rounds fall on heartbeats, so that they share turns and frames.
    probeAt: nextMultiple(now, roundMs),
    peers,
    disk,
    watched,
    trouble,
    worseSince,
    isAvoided: worseSince !== undefined && now - worseSince >= WORSE_FOR * silenceMsOf(options),
    detours: chooseDetours(peers),
  };
  return { health, probes: probesOf(health, roundMs, observed) };
}

export function probeReceived(
  health: Health,
  options: HealthOptions,
  now: MonotonicMs,
  { from, probe }: { readonly from: NodeId; readonly probe: Probe },
): Health {
  const heard = (known: Peer): Peer => {
    const peer = { ...known, probe, heardAt: now };
    // The nodes of a cluster start at different times.
    if (known.probe === undefined) return peer;
    const gapMs = now - known.heardAt;
    if (gapMs < silenceMsOf(options)) {
      const delayMs = Math.max(gapMs - roundMsOf(options), now - (probe.echo ?? now));
      const sampleMs = Math.min(
        LONGEST_SAMPLE * silenceMsOf(options),
        Math.max(known.sampleMs ?? 0, delayMs),
      );
      return { ...peer, sampleMs };
    }
    if (known.heardAt < known.excusedUntil) return peer;
    const { healthyAfterMs } = options;
    const isRepeated = known.heardAt - (known.returnedAt ?? -Infinity) < healthyAfterMs;
    return {
      ...peer,
      returnedAt: now,
      unsteadyUntil: isRepeated ? now + healthyAfterMs : known.unsteadyUntil,
    };
  };
  return { ...health, peers: health.peers.map((peer) => (peer.node === from ? heard(peer) : peer)) };
}

/** Notes that these peers have announced a silence. This node announces its own by naming all of them. */
export function withExcusedLinks(health: Health, nodes: readonly NodeId[], until: number): Health {
  const peers = health.peers.map((peer) =>
    nodes.includes(peer.node) && peer.excusedUntil < until ? { ...peer, excusedUntil: until } : peer,
  );
  return { ...health, peers };
}

function roundMsOf({ heartbeatIntervalMs }: HealthOptions): number {
  return ROUND * heartbeatIntervalMs;
}

/** A peer is silent when its next probe is an election timeout late. */
function silenceMsOf(options: HealthOptions): number {
  return roundMsOf(options) + options.electionTimeoutMs;
}

function measureLinks(
  before: Health,
  options: HealthOptions,
  { now, others, isVoter, isBusy }: Observed,
): readonly Peer[] {
  const reported = before.peers.flatMap((peer) => currentProbeOfVoter(peer)?.majorityMs ?? []);
  const othersMs = Math.min(majorityMsOf(before.peers, isVoter), ...reported);
  const leastMs = LEAST_LATE_LINK * options.heartbeatIntervalMs;
  return others.map((other) => {
    const peer = before.peers.find(({ node }) => node === other.node) ?? newPeer(other, now);
    const isExcused = isBusy || peer.probe?.isBusy === true || now - roundMsOf(options) < peer.excusedUntil;
    const delays = withSample(peer.delays, options, now, { ms: peer.sampleMs, leastMs, othersMs, isExcused });
    const measured = { ...peer, isVoter: other.isVoter, delays, sampleMs: undefined };
    const complaint = complaintOf(measured, options, now);
    const hasJustReturned = now - (peer.returnedAt ?? -Infinity) < options.healthyAfterMs / SOONER_AFTER_ONE;
    return { ...measured, complaint, link: worseOf(complaint, peer.probe?.complaint), hasJustReturned };
  });
}

function complaintOf(peer: Peer, options: HealthOptions, now: number): LinkTrouble | undefined {
  if (now - peer.heardAt >= silenceMsOf(options)) return 'silent';
  if (now < peer.unsteadyUntil) return 'unsteady';
  return now < peer.delays.slowUntil ? 'slow' : undefined;
}

function measureDisk(
  { disk, watched, peers }: Health,
  options: HealthOptions,
  { now, isVoter, isBusy, lastWrite, durableWrite }: Observed,
): Pick<Health, 'disk' | 'watched'> {
  const isPending = watched !== undefined && durableWrite < watched.write;
  const ms = isPending ? now - watched.since : 0;
  const reported = peers.flatMap((peer) => currentProbeOfVoter(peer)?.diskMs ?? []);
  const othersMs = reported.sort((a, b) => a - b)[majorityOf(votersIn(peers, isVoter)) - 1];
  const leastMs = LEAST_LATE_DISK * options.heartbeatIntervalMs;
  const next = durableWrite < lastWrite ? { write: lastWrite, since: now } : undefined;
  return {
    disk: withSample(disk, options, now, { ms, leastMs, othersMs, isExcused: isBusy }),
    watched: isPending ? watched : next,
  };
}

interface Sample {
  readonly ms: number | undefined;
  /** It is late above `leastMs`, if it is also much longer than `othersMs`. That is undefined while too few nodes are heard. */
  readonly leastMs: number;
  readonly othersMs: number | undefined;
  readonly isExcused: boolean;
}

function withSample(
  delays: Delays,
  options: HealthOptions,
  now: number,
  { ms, leastMs, othersMs, isExcused }: Sample,
): Delays {
  if (ms === undefined) return delays;
  const peakMs = Math.max(ms, Math.floor(PEAK_KEPT * delays.peakMs));
  const isMarked = now < delays.slowUntil;
  // When all become slow at once, the others' reports of it are slow too. So the first samples may have set a wrong mark. An older
  // mark stays, or each stall of the others would give a slow node its groups back.
  const isConfirmed = isMarked && now - delays.slowSince >= CONFIRMED_AFTER * silenceMsOf(options);
  if (!isConfirmed && othersMs !== undefined && othersMs > leastMs && peakMs <= SLOWER * othersMs)
    return { ...NO_DELAYS, peakMs };
  const isLate = ms > Math.max(leastMs, SLOWER * (othersMs ?? Infinity));
  if (!isLate || isExcused) return { ...delays, peakMs, debt: Math.max(0, delays.debt - 1) };
  const debt = Math.min(SLOW_DEBT, delays.debt + LATE_DEBT);
  if (debt < SLOW_DEBT) return { ...delays, peakMs, debt };
  return {
    peakMs,
    debt,
    slowSince: isMarked ? delays.slowSince : now,
    slowUntil: now + options.healthyAfterMs,
  };
}

function probesOf(
  { peers, trouble, disk }: Health,
  roundMs: number,
  { now, isVoter, isBusy }: Observed,
): Round['probes'] {
  const report: Probe = {
    sentAt: now,
    badLinks: peers.flatMap(({ node, link }) => (link === undefined ? [] : { node, trouble: link })),
    ...(trouble && { trouble }),
    majorityMs: majorityMsOf(peers, isVoter),
    diskMs: disk.peakMs,
    isBusy,
  };
  return peers.map(({ node, probe, heardAt, complaint }) => {
    // Clocks run at different rates, so an old probe would give a wrong round trip.
    const isRecent = probe !== undefined && now - heardAt <= 2 * roundMs;
    const echo = isRecent && { echo: probe.sentAt + now - heardAt };
    return { to: node, probe: { ...report, ...echo, ...(complaint && { complaint }) } };
  });
}

/** Of the links that are not silent. If those are too few, it is that of the slowest. */
function majorityMsOf(peers: readonly Peer[], isVoter: boolean): number {
  const heard = peers.filter((peer) => currentProbeOfVoter(peer) !== undefined);
  const peaks = heard.map(({ delays }) => delays.peakMs).sort((a, b) => a - b);
  const needed = majorityOf(votersIn(peers, isVoter)) - Number(isVoter);
  return peaks.slice(0, needed).at(-1) ?? 0;
}

function currentProbeOfVoter({ isVoter, link, probe }: Peer): Probe | undefined {
  return isVoter && link !== 'silent' ? probe : undefined;
}

function votersIn(peers: readonly Peer[], isVoter: boolean): number {
  return peers.filter((peer) => peer.isVoter).length + Number(isVoter);
}

function newPeer({ node, isVoter }: Observed['others'][number], now: number): Peer {
  return {
    node,
    isVoter,
    probe: undefined,
    heardAt: now,
    sampleMs: undefined,
    delays: NO_DELAYS,
    returnedAt: undefined,
    unsteadyUntil: 0,
    excusedUntil: 0,
    complaint: undefined,
    link: undefined,
    hasJustReturned: false,
  };
}
