/**
 * The work that consensus does in a turn once no message between actors waits: it applies committed entries, answers confirmed
 * reads, and looks for silent nodes.
 *
 * If this work sends messages to actors, they are delivered, and `settle` runs again. It then visits only the groups that got a
 * message since its last run.
 */

import { addDeadline } from '../../collections/deadlines.js';
import { isAnyDue } from '../../leases/leases.js';
import { monotonicMs, NO_NODE, type MonotonicMs } from '../../machine/units.js';
import { META_GROUP } from '../../placement/roster.js';
import { closeReads, settleMembers } from '../../raft/step.js';
import { isSweepDue } from '../leader-state.js';
import { configuresPlacement } from '../../settings/options.js';
import { reclaimsDead } from '../policies.js';
import { isWorthCheckpoint } from '../garbage.js';
import { nodeOfAllLeaders } from '../group-rosters.js';
import { send, type Turn } from '../turn.js';
import { applyCommitted } from './applying.js';
import { compareStates } from './comparison.js';
import { resumeWork, serveReads } from './execute.js';
import { noticeLeadership } from './leadership.js';
import { checkLinks } from './liveness.js';
import { packIfDue } from './packing.js';
import { releaseWaiters } from './proposals.js';
import { Stage, type Consensus, type OpenGroup } from './state.js';
import { evictIfDue } from './eviction.js';
import { installPages } from './page-faults.js';
import { mapVersion } from '../../placement/partition-map.js';
import { evictDeadIfDue } from './dead-leaves.js';

export function settle(turn: Turn, own: Consensus): void {
  if (!own.areLinksChecked) {
    own.areLinksChecked = true;
    if (own.links.length > 0) checkLinks(turn, own);
  }
  const sent = turn.mail.length;
  for (const opened of own.open) {
    if (opened.stage !== Stage.touched) continue;
    opened.stage = Stage.settled;
    settleGroup(turn, own, opened);
  }
  if (turn.mail.length > sent) return;
  // Confirm reads last, so that all reads of the turn share one round of heartbeats. A leader with a lease, or a sole voter,
  // needs no round, and serves them here.
  for (const opened of own.open) {
    if (opened.stage !== Stage.settled) continue;
    opened.stage = Stage.confirmed;
    closeReads(opened.raftTurn);
    serveReads(turn, own, opened);
  }
  if (turn.mail.length > sent || turn.outbox.halt !== undefined) return;
  if (!turn.isMuted) for (const opened of own.open) evictDeadIfDue(turn, own, opened);
  if (turn.mail.length === sent) packIfDue(turn, own);
  if (turn.mail.length === sent) evictIfDue(turn, own);
}

function settleGroup(turn: Turn, own: Consensus, opened: OpenGroup): void {
  const { group } = opened.raft;
  const isMeta = group === META_GROUP;
  installPages(turn, own, opened);
  if (turn.isMuted) {
    // A muted node applies committed entries and answers reads, but skips the work that would write: member changes, proposals
    // and checkpoints.
    applyCommitted(turn, own, opened);
    resumeWork(turn, own, opened);
    serveReads(turn, own, opened);
    if (isMeta) notifyOfRoster(turn, opened);
    return;
  }
  settleMembers(opened.raftTurn);
  noticeLeadership(turn, opened);
  releaseWaiters(turn, opened);
  applyCommitted(turn, own, opened);
  compareStates(turn, opened);
  resumeWork(turn, own, opened);
  serveReads(turn, own, opened);
  if (isMeta) {
    notifyOfRoster(turn, opened);
    send(turn, { to: 'holds', type: 'MetaSettled' });
    notifyOfMap(turn, opened);
  }
  announceLeader(turn, opened);
  if (opened.ledIn !== undefined) remindActors(turn, opened);
  const isAlarmed = opened.alarmAt === undefined && isWorthCheckpoint(turn, opened);
  const hasChanged = opened.partition !== opened.before.partition || isAlarmed;
  if (hasChanged || turn.published.writer.writing.length > 0) {
    send(turn, { to: 'background-writer', type: 'Checkpoint', group, hasChanged });
  }
}

/**
 * The actors of a partition share the alarm of its group. Sends a message to each actor that may have work now; in most turns
 * none has. Work that becomes due during this turn sets the alarm.
 */
function remindActors(turn: Turn, { raft: { group }, before, ledIn, timing }: OpenGroup): void {
  const { keyValues, locks, resolver } = before;
  const now = turn.now.monotonic;
  const isNew = before.ledIn !== ledIn || keyValues === undefined || locks === undefined;
  if (isNew || isSweepDue(keyValues, now) || reclaimsDead(turn))
    send(turn, { to: 'key-values', type: 'Sweep', group });
  if (isNew || isSweepDue(locks, now)) {
    // Expire the due keys first, because the expiry of a lock advances the partition's time.
    if (!isNew && isAnyDue(keyValues.leases, now)) send(turn, { to: 'key-values', type: 'CatchUp', group });
    send(turn, { to: 'locks', type: 'Sweep', group });
  }
  if (now >= (timing?.lead?.tickAt ?? Number.POSITIVE_INFINITY))
    send(turn, { to: 'consensus', type: 'Tick', group });
  if (now >= (keyValues?.ephemeral.checkAt ?? Infinity))
    send(turn, { to: 'key-values', type: 'Sweep', group });
  if (now >= (keyValues?.replies?.dueAt ?? Infinity)) send(turn, { to: 'key-values', type: 'Sweep', group });
  if (now >= (keyValues?.waitersAt ?? Infinity)) send(turn, { to: 'key-values', type: 'WaitersDue', group });
  if (now >= (locks?.waitersAt ?? Infinity)) send(turn, { to: 'locks', type: 'WaitersDue', group });
  if (now >= (locks?.ephemeral.checkAt ?? Infinity)) send(turn, { to: 'locks', type: 'Sweep', group });
  if (isNew || resolver?.unresolved === undefined || resolver.unresolved.wakeAt !== undefined) {
    send(turn, { to: 'intent-resolver', type: 'Resolve', group });
  }
}

/** Notifies other actors when the group's leader changes, or when the group must be reconciled with the roster. */
function announceLeader(turn: Turn, opened: OpenGroup): void {
  const { raft, before, announced } = opened;
  const { group, leader, term, role } = raft;
  if (role === 'leader' && (before.raft.role !== 'leader' || before.raft.config !== raft.config)) {
    send(turn, { to: 'membership', type: 'GroupChanged', group });
  }
  if (leader === announced.leader && term === announced.term) return;
  opened.announced = { leader, term };
  if (leader !== NO_NODE) send(turn, { to: 'gateway', type: 'LeaderLearnt', group });
  else if (group === META_GROUP && announced.leader !== NO_NODE) {
    send(turn, { to: 'membership', type: 'MetaLeaderLost' });
  }
}

/** Notifies the membership actor when keys of the meta partition have changed, because one of them holds the roster. */
function notifyOfRoster(turn: Turn, { partition, before }: OpenGroup): void {
  const hasStarted = partition.parameters?.startedMs !== before.partition.parameters?.startedMs;
  if (partition.keys !== before.partition.keys || hasStarted)
    send(turn, { to: 'membership', type: 'MetaApplied' });
}

function notifyOfMap(turn: Turn, opened: OpenGroup): void {
  const { partition, before } = opened;
  const version = mapVersion(partition);
  if (version > 0 || configuresPlacement(turn.options) || nodeOfAllLeaders(turn) !== NO_NODE)
    send(turn, { to: 'placement', type: 'MetaSettled' });
  if (version === 0) return;
  if (partition.keys !== before.partition.keys) send(turn, { to: 'hosting', type: 'MetaApplied' });
  // Notify the gateway only once for each version of the map. The gateway repeats its waiting requests, and a request that the
  // meta partition refuses again would lead back here in an endless loop.
  if (version !== (opened.announcedMap ?? mapVersion(before.partition)))
    send(turn, { to: 'gateway', type: 'MapChanged' });
  opened.announcedMap = version;
  send(turn, { to: 'ranges', type: 'MetaSettled' });
}

/** The time from which the silence of peers counts against a group without a known leader; undefined while it has one. */
export function silenceCountsFrom(
  { options, now }: Turn,
  { raft, silenceCountsFrom: known, before }: OpenGroup,
): MonotonicMs | undefined {
  const { leader, role } = raft;
  if (leader !== NO_NODE) return undefined;
  const { electionTimeoutMs } = options;
  // The election timeouts to wait before silence counts. A former leader has been contacting its peers all along, so it need not
  // wait. A candidate waits for answers to its vote requests, and a follower until it has campaigned.
  const waits = before.raft.role === 'leader' ? 0 : role === 'follower' ? 2 : 0.5;
  const from = monotonicMs(now.monotonic + waits * electionTimeoutMs);
  return known === undefined || from < known ? from : known;
}

/** Sets the alarm of the group to this time, unless an earlier one is set. */
export function setGroupAlarm(own: Consensus, opened: OpenGroup, deadline: MonotonicMs | undefined): void {
  if (deadline === undefined || (opened.alarmAt !== undefined && deadline >= opened.alarmAt)) return;
  opened.alarmAt = deadline;
  own.groupAlarms = addDeadline(own.groupAlarms, deadline, opened.raft.group);
}
