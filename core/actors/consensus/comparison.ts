/**
 * Finds out whether this replica's state differs from that of the others. That takes a bug, unequal settings, or damage that no
 * checksum has shown.
 *
 * The log decides at which indexes all replicas take a _mark_: the digest of the state there. They send it to each other. A replica
 * _differs_ if a majority of the voters has one and the same other digest. It then stops applying, serving and leading, until a copy
 * has replaced its state (`state-copy.ts`). It keeps its log and its vote.
 *
 * - Each digest includes all earlier ones. So the members of that majority cannot be outvoted in turn, and in a tie nobody is.
 * - A state that came from a peer would vote for that peer's error. It counts only once all voters have had the same digest.
 * - The verdict needs a mark at or after this replica's snapshot. So every majority has a member whose copy fits the log here.
 */

import { EMPTY_LIST } from '../../collections/list.js';
import { buggify } from '../../machine/bend.js';
import type { LogIndex, NodeId } from '../../machine/units.js';
import { repairMessage, type DigestNote } from '../../messages/repair.js';
import type { LogEntry } from '../../operations/log-entry.js';
import { META_GROUP } from '../../placement/roster.js';
import { hasQuorum, isMember, membersOf, votersOf } from '../../raft/configuration.js';
import { isStateUnusable } from '../damage.js';
import { notify, sendAtOnce } from '../outbox.js';
import { send, type Turn } from '../turn.js';
import { NO_COMPARISON, type Comparison, type Mark, type PeerMark } from './comparison-state.js';
import type { OpenGroup } from './state.js';

/** All replicas must share these two. An entry begins a new period if its time or its index has passed a multiple of them. */
const PERIOD_MS = 2_000;
const PERIOD_ENTRIES = 4_096;
/** The marks that are kept of each replica. One that lags by more is compared when it has caught up. */
const KEPT_MARKS = 4;

/** Whether the replicas of the group compare their states. */
export function isCompared({ raft: { config } }: OpenGroup): boolean {
  return config.voters.length + config.outgoing.length + config.learners.length > 1;
}

/** Takes a mark if the entry that was just applied begins a period, or is a leader's first one. */
export function markEntry(opened: OpenGroup, entry: LogEntry | undefined): void {
  if (entry === undefined) return takeMark(opened);
  const period =
    Math.floor(entry.stampedAt.wall / PERIOD_MS) + Math.floor(opened.partition.applied / PERIOD_ENTRIES);
  if (period !== opened.comparison?.period) takeMark(opened, { period });
}

function takeMark(opened: OpenGroup, also?: Partial<Comparison>): void {
  const { applied: index, digest } = opened.partition;
  const own = [...(opened.comparison?.own ?? EMPTY_LIST), { index, digest }].slice(-KEPT_MARKS);
  change(opened, { ...also, own, hasNews: true });
}

function change(opened: OpenGroup, changes: Partial<Comparison>): void {
  opened.comparison = { ...(opened.comparison ?? NO_COMPARISON), ...changes };
}

/** Forgets the marks of a state that a peer's snapshot or copy has replaced. */
export function stateReplaced(opened: OpenGroup): void {
  opened.comparison = { ...NO_COMPARISON, isCopy: true, outvotedAt: opened.comparison?.outvotedAt };
}

/** Sends the newest mark, and compares new marks. Called when the group has applied its entries. */
export function compareStates(turn: Turn, opened: OpenGroup): void {
  if (isStateUnusable(opened) || !isCompared(opened)) return;
  const { raft, partition } = opened;
  // The replicas of a quiescent group are all at one index, and no entry will follow.
  if (raft.rest.asleep && partition.applied > (opened.comparison?.own.at(-1)?.index ?? 0)) takeMark(opened);
  const { own, told, hasNews } = opened.comparison ?? NO_COMPARISON;
  const newest = own.at(-1);
  if (newest !== undefined && newest.index > told && isDurable(opened, newest)) {
    change(opened, { told: newest.index });
    for (const peer of membersOf(raft.config))
      if (peer !== raft.self) tell(turn, opened, peer, newest, false);
  }
  const hasApplied = partition.applied > opened.before.partition.applied;
  if (!hasNews && !(hasApplied && isFalseAlarm(turn, opened))) return;
  change(opened, { hasNews: false });
  for (const mark of own) if (!isStateUnusable(opened)) compareAt(turn, opened, mark);
}

/** A peer may rely on a mark for a copy at that index, also after a restart of this node. */
function isDurable({ raft }: OpenGroup, { index }: Mark): boolean {
  return index <= raft.durable.lastIndex;
}

function tell(turn: Turn, opened: OpenGroup, to: NodeId, { index, digest }: Mark, isAnswer: boolean): void {
  const { group } = opened.raft;
  const isCopy = opened.comparison?.isCopy === true;
  sendAtOnce(turn, to, repairMessage({ type: 'DigestNote', group, index, digest, isCopy, isAnswer }));
}

export function digestNoted(turn: Turn, opened: OpenGroup, from: NodeId, note: DigestNote): void {
  const { config } = opened.raft;
  if (isStateUnusable(opened) || !isCompared(opened) || !isMember(config, from)) return;
  const { index, digest, isCopy } = note;
  const { own, peers } = opened.comparison ?? NO_COMPARISON;
  const others = peers.filter(({ peer }) => peer !== from && isMember(config, peer));
  const earlier = peers.filter((mark) => mark.peer === from && mark.index !== index);
  const kept = [...earlier, { peer: from, index, digest, isCopy }].sort((a, b) => a.index - b.index);
  change(opened, { peers: [...others, ...kept.slice(-KEPT_MARKS)], hasNews: true });
  // The sender may have restarted since this replica sent its own mark, or has a new state.
  const mine = own.find((mark) => mark.index === index);
  if (mine !== undefined && !note.isAnswer && (isCopy || mine.digest !== digest) && isDurable(opened, mine))
    tell(turn, opened, from, mine, true);
}

function compareAt(turn: Turn, opened: OpenGroup, { index, digest }: Mark): void {
  const { config, self } = opened.raft;
  const { peers, isCopy } = opened.comparison ?? NO_COMPARISON;
  const marks = peers.filter((mark) => mark.index === index);
  const agrees = (voter: NodeId): boolean =>
    voter === self || marks.some((mark) => mark.peer === voter && mark.digest === digest);
  if (isCopy && votersOf(config).every(agrees)) return change(opened, { isCopy: false });
  const majority = majorityAmong(opened, marks);
  if (majority === undefined || hasLaterSnapshot(turn, opened, index)) return;
  if (majority.digest !== digest || isFalseAlarm(turn, opened))
    stopServing(turn, opened, index, majority.witnesses);
}

/** The digest that a majority of the voters has computed, not counting this replica. */
function majorityAmong(
  { raft }: OpenGroup,
  marks: readonly PeerMark[],
): { readonly digest: number; readonly witnesses: readonly NodeId[] } | undefined {
  const counted = marks.filter(({ isCopy }) => !isCopy);
  for (const { digest } of counted) {
    const witnesses = counted.filter((mark) => mark.digest === digest).map(({ peer }) => peer);
    if (hasQuorum(raft.config, (voter) => witnesses.includes(voter))) return { digest, witnesses };
  }
  return undefined;
}

function hasLaterSnapshot({ published }: Turn, { raft }: OpenGroup, index: LogIndex): boolean {
  return (
    (raft.snapshot?.index ?? 0) > index ||
    published.writer.writing.some(({ group, state }) => group === raft.group && state.applied > index)
  );
}

/** The simulator lets one member take itself for outvoted, once after each start. The cluster must not suffer from that. */
function isFalseAlarm(turn: Turn, { raft, comparison }: OpenGroup): boolean {
  const mayBe = raft.self === 1 && comparison !== undefined && comparison.outvotedAt === undefined;
  return mayBe && buggify(turn.bend, 'a state seems to differ');
}

function stopServing(turn: Turn, opened: OpenGroup, index: LogIndex, witnesses: readonly NodeId[]): void {
  const { group, role } = opened.raft;
  change(opened, { outvotedBy: witnesses, outvotedAt: index });
  if (role !== 'follower') send(turn, { to: 'consensus', type: 'Resign', group });
  // The changes that the node keeps for watches may be wrong too.
  if (group !== META_GROUP) notify(turn, { type: 'ReplicaDropped', partition: group });
}
