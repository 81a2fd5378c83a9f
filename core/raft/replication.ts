/**
 * Log replication: Raft sections 5.3 and 5.4.2.
 *
 * Decides how a leader brings its followers up to date, when it commits, and how a follower takes entries. The
 * leader's own log counts only as far as it is durable, and a follower accepts entries only when they are durable.
 * The leader sends appends while its own write is still in progress.
 */

import { EMPTY_LIST, listWith } from '../collections/list.js';
import { assert } from '../machine/assert.js';
import { buggify } from '../machine/bend.js';
import { logIndex, type LogIndex, type NodeId, type Term } from '../machine/units.js';
import { radixGet } from '../collections/radix-array.js';
import { chooseFollowers, isSpared } from './append-quorum.js';
import { appendEntry, entriesFrom, entryAt, lastNotAbove, payloadBytes, termAt } from './log.js';
import type { Append, AppendAccepted, AppendRefused, Entry } from './messages.js';
import {
  answersUs,
  bytesInFlight,
  heardFrom,
  inMode,
  reachedByMembers,
  replacePeer,
  withFlow,
  withProbing,
} from './progress.js';
import { wake } from './quiescence.js';
import { configurationCommitted, takeConfiguration } from './reconfigure.js';
import { followLeader } from './role.js';
import { sendSnapshot } from './snapshot.js';
import type { Progress } from './state.js';
import {
  afterEverything,
  afterHardState,
  AT_ONCE,
  logChangedFrom,
  send,
  truncateLog,
  type RaftTurn,
} from './turn.js';

// The leader's side.

/** The answer to `Propose`. An accepted entry is not committed yet. */
export type Proposal =
  | { readonly type: 'Accepted'; readonly index: LogIndex; readonly term: Term }
  | {
      readonly type: 'Refused';
      readonly why: 'not the leader' | 'leadership is being transferred' | 'overloaded';
      readonly leader: NodeId;
    };

/** Appends a payload to the leader's log. The entry is sent and written when the turn closes; it is not committed yet. */
export function propose<Image>(turn: RaftTurn<Image>, payload: Uint8Array): Proposal {
  const { raft, context } = turn;
  if (raft.role === 'leader') wake(turn);
  if (raft.role !== 'leader') return { type: 'Refused', why: 'not the leader', leader: raft.leader };
  if (raft.transfer !== undefined) {
    return { type: 'Refused', why: 'leadership is being transferred', leader: raft.self };
  }
  const bytes = raft.uncommittedBytes + payload.length;
  // A single payload above the limit is accepted when nothing else is uncommitted; otherwise it could never be
  // proposed.
  const full =
    bytes > context.options.maxUncommittedBytes || buggify(context.bend, 'too much is uncommitted');
  if (raft.uncommittedBytes > 0 && full) {
    return { type: 'Refused', why: 'overloaded', leader: raft.self };
  }
  raft.uncommittedBytes = bytes;
  raft.log = appendEntry(raft.log, { term: raft.term, payload });
  logChangedFrom(turn, raft.log.lastIndex);
  return { type: 'Accepted', index: raft.log.lastIndex, term: raft.term };
}

/** Sends the followers the entries that their windows allow; called once, when the turn closes. */
export function replicate<Image>(turn: RaftTurn<Image>): void {
  const { raft } = turn;
  chooseFollowers(turn);
  for (let i = 0; i < raft.peers.length; i += 1) {
    let progress = raft.peers[i] as Progress;
    if (progress.mode === 'replicate' && isSpared(raft.appendQuorum, i)) continue;
    while (maySend(turn, progress)) progress = sendAppend(turn, progress);
    replacePeer(turn, i, progress);
  }
}

function maySend<Image>(turn: RaftTurn<Image>, progress: Progress): boolean {
  const hasMore = progress.next <= turn.raft.log.lastIndex;
  switch (progress.mode) {
    case 'probe':
      return !progress.probing && (hasMore || progress.match + 1 < progress.next);
    case 'replicate':
      return hasMore && hasCapacity(turn, progress);
    case 'snapshot':
      return false;
  }
}

/**
 * Whether the window allows one more append. A single one is always allowed, or an entry above the limit could never
 * be sent.
 */
function hasCapacity<Image>(turn: RaftTurn<Image>, progress: Progress): boolean {
  const { maxInflightAppends, maxInflightBytes } = turn.context.options;
  const { length } = progress.inflight;
  if (length === 0) return true;
  if (length >= maxInflightAppends) return false;
  // If the entry is no longer in the log, the leader sends a snapshot instead.
  const next = radixGet(turn.raft.log.entries, progress.next);
  return bytesInFlight(progress) + (next?.payload.length ?? 0) <= maxInflightBytes;
}

function sendAppend<Image>(turn: RaftTurn<Image>, progress: Progress): Progress {
  const { raft, context } = turn;
  const previousIndex = logIndex(progress.next - 1);
  const previousTerm = termAt(raft.log, previousIndex);
  if (previousTerm === undefined) return sendSnapshot(turn, progress);

  const { maxAppendBytes, maxInflightBytes } = context.options;
  const budget = Math.min(maxAppendBytes, maxInflightBytes - bytesInFlight(progress));
  const maxBytes = buggify(context.bend, 'one entry in an append') ? 0 : budget;
  const entries = isEmptyProbe(turn, progress) ? EMPTY_LIST : entriesFrom(raft.log, progress.next, maxBytes);
  const { term, commit } = raft;
  send(turn, progress.peer, { type: 'Append', term, previousIndex, previousTerm, entries, commit }, AT_ONCE);
  if (progress.mode === 'probe') return withProbing(progress, true);

  const last = logIndex(previousIndex + entries.length);
  const inflight = listWith(progress.inflight, { last, bytes: payloadBytes(entries) });
  return withFlow(progress, progress.match, logIndex(last + 1), inflight);
}

/**
 * Whether to send an empty append that only checks whether the logs agree. A probe is repeated at every heartbeat
 * until it is answered, so a large entry would be sent many times before it arrives once.
 */
function isEmptyProbe<Image>({ raft, context }: RaftTurn<Image>, { mode, next }: Progress): boolean {
  if (mode !== 'probe') return false;
  const entry = radixGet(raft.log.entries, next);
  return entry !== undefined && entry.payload.length > context.options.maxAppendBytes;
}

export function appendAccepted<Image>(turn: RaftTurn<Image>, from: NodeId, answer: AppendAccepted): void {
  const { raft } = turn;
  if (!answersUs(turn, from)) return;
  const at = heardFrom(turn, from);
  const known = raft.peers[at] as Progress;
  assert(
    answer.index <= raft.log.lastIndex,
    () =>
      `node ${from} accepted index ${answer.index} of term ${raft.term}; the log ends at ${raft.log.lastIndex}`,
  );
  const match = logIndex(Math.max(known.match, answer.index));
  let progress = withFlow(
    known,
    match,
    logIndex(Math.max(known.next, match + 1)),
    known.inflight.filter(({ last }) => last > match),
  );
  const levels =
    (known.mode === 'probe' && answer.index >= known.match) ||
    (known.mode === 'snapshot' && match >= raft.log.baseIndex);
  if (levels) progress = inMode(progress, 'replicate', logIndex(match + 1));
  replacePeer(turn, at, progress);
  if (match > known.match) advanceCommit(turn);
}

export function appendRefused<Image>(turn: RaftTurn<Image>, from: NodeId, answer: AppendRefused): void {
  const { raft } = turn;
  if (!answersUs(turn, from)) return;
  const at = heardFrom(turn, from);
  const known = raft.peers[at] as Progress;
  switch (known.mode) {
    case 'replicate':
      // An append in flight was lost. Everything up to `match` still matches: continue from there.
      if (answer.refused > known.match) {
        replacePeer(turn, at, inMode(known, 'probe', logIndex(known.match + 1)));
      }
      return;
    case 'probe': {
      if (answer.refused !== known.next - 1) return;
      // The hint is the last index where the follower's log could agree. From there skip the terms that the follower
      // cannot have. Below the base there is nothing to skip: the follower will need the snapshot.
      const hint = Math.min(answer.hintIndex, answer.refused - 1);
      const agreed = hint < raft.log.baseIndex ? hint : lastNotAbove(raft.log, hint, answer.hintTerm).index;
      const next = logIndex(Math.max(agreed, known.match) + 1);
      replacePeer(turn, at, withProbing(withFlow(known, known.match, next, known.inflight), false));
      return;
    }
    case 'snapshot':
      return;
  }
}

/**
 * Commits what is durable on a majority, if it is of this term. An entry of an older term is not safe when a majority
 * holds it (section 5.4.2, figure 8); it is committed together with the first entry of this term.
 */
export function advanceCommit<Image>(turn: RaftTurn<Image>): void {
  const { raft } = turn;
  if (raft.role !== 'leader') return;
  const majority = reachedByMembers(raft, raft.durable.lastIndex, matchOf);
  if (majority <= raft.commit) return;
  if (termAt(raft.log, majority) !== raft.term) return;
  commitTo(turn, logIndex(majority));
  configurationCommitted(turn);
}

function matchOf(progress: Progress): number {
  return progress.match;
}

/** Raises the commit index; it never decreases. */
export function commitTo<Image>(turn: RaftTurn<Image>, index: LogIndex): void {
  const { raft } = turn;
  if (raft.role === 'leader') {
    for (let i = Math.max(raft.commit + 1, raft.termStart); i <= index; i += 1) {
      raft.uncommittedBytes -= entryAt(raft.log, i).payload.length;
    }
  }
  raft.commit = index;
}

// The follower's side. The caller has checked that the message has this node's term.

export function appendReceived<Image>(turn: RaftTurn<Image>, from: NodeId, append: Append): void {
  const { raft } = turn;
  followLeader(turn, from);
  const { previousIndex, previousTerm, entries } = append;
  if (previousIndex < raft.commit) {
    // The logs agree up to the commit index; the leader continues from there.
    send(turn, from, { type: 'AppendAccepted', term: raft.term, index: raft.commit }, afterEverything(turn));
    return;
  }
  if (termAt(raft.log, previousIndex) !== previousTerm) {
    const hint = lastNotAbove(raft.log, previousIndex, previousTerm);
    const refused = previousIndex;
    const { term } = raft;
    send(
      turn,
      from,
      { type: 'AppendRefused', term, refused, hintIndex: hint.index, hintTerm: hint.term },
      afterHardState(turn),
    );
    return;
  }
  takeEntries(turn, previousIndex, entries);
  const lastNew = logIndex(previousIndex + entries.length);
  // Commits only entries that this append has shown to match.
  const commit = logIndex(Math.min(append.commit, lastNew));
  if (commit > raft.commit) commitTo(turn, commit);
  send(turn, from, { type: 'AppendAccepted', term: raft.term, index: lastNew }, afterEverything(turn));
}

/** Appends new entries. Only a conflict (same index, another term) removes existing ones. */
function takeEntries<Image>(turn: RaftTurn<Image>, previousIndex: LogIndex, entries: readonly Entry[]): void {
  const { raft } = turn;
  for (let i = 0; i < entries.length; i += 1) {
    const entry = entries[i] as Entry;
    const index = previousIndex + 1 + i;
    if (index <= raft.log.lastIndex) {
      if (termAt(raft.log, index) === entry.term) continue;
      assert(
        index > raft.commit,
        () => `node ${raft.self} was asked to overwrite index ${index}, committed up to ${raft.commit}`,
      );
      truncateLog(turn, index);
    }
    raft.log = appendEntry(raft.log, entry);
    if (entry.config !== undefined) takeConfiguration(turn, raft.log.lastIndex, entry.config);
    logChangedFrom(turn, index);
  }
}
