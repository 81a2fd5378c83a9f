/**
 * Snapshots: Raft section 7.
 *
 * Decides when a snapshot replaces the log's prefix, on the node that took it and on a follower that needs it. The
 * image is opaque to Raft. So is its transfer: Raft offers a snapshot and later receives the whole; the node
 * transfers it in chunks (`actors/background-writer`). A follower acknowledges an installed snapshot only when
 * it is durable.
 */

import { assert } from '../machine/assert.js';
import { logIndex, type LogIndex, type NodeId, type Term } from '../machine/units.js';
import type { PlacedConfiguration } from './configuration.js';
import { dropThrough, emptyLogAfter, entryAt, termAt } from './log.js';
import type { InstallSnapshot, Snapshot } from './messages.js';
import { isSilent, replacePeer, withSnapshot } from './progress.js';
import { becomeFollower, followLeader } from './role.js';
import { AWAKE, type Progress, type RaftState } from './state.js';
import { afterEverything, afterHardState, AT_ONCE, forgetDurableFrom, send, type RaftTurn } from './turn.js';

/**
 * Records a snapshot of the applied state, and drops the log up to it. Keeps `keepEntries` entries for followers that
 * are slightly behind, and entries that followers still need. Does nothing on a node that does not know the members
 * yet.
 */
export function compact<Image>(
  turn: RaftTurn<Image>,
  index: number,
  state: Image,
  keepEntries: number,
): void {
  const { raft } = turn;
  const snapshot = snapshotAt(raft, index, state);
  const configs = raft.configs.slice(placeAt(raft.configs, index));
  const { config } = snapshot;
  // A node that has not received the entry that adds it knows no members; its snapshot would say that there are none.
  if (config.voters.length === 0) return;
  raft.configs = configs;
  raft.snapshot = snapshot;
  turn.newSnapshot = snapshot;
  raft.log = dropThrough(raft.log, keptFrom(turn, index, keepEntries));
}

/** A snapshot of the state after the committed entry at `index`. */
export function snapshotAt<Image>(raft: RaftState<Image>, index: number, state: Image): Snapshot<Image> {
  const term = termAt(raft.log, index);
  assert(
    index <= raft.commit && term !== undefined,
    () => `a snapshot at ${index} needs an entry there, and none above the commit index ${raft.commit}`,
  );
  const { config } = raft.configs[placeAt(raft.configs, index)] as PlacedConfiguration;
  return { index: logIndex(index), term, config, state };
}

/** The position in `configs` of the configuration that is in force at this index of the log. */
function placeAt(configs: readonly PlacedConfiguration[], index: number): number {
  let at = configs.length - 1;
  while (at > 0 && (configs[at] as PlacedConfiguration).index > index) at -= 1;
  return at;
}

/**
 * The index after which the log is kept. If the next entry of a follower were dropped, the follower would need the
 * new snapshot. So the log keeps the entries that followers need, within limits, but none for a silent follower.
 */
function keptFrom<Image>(turn: RaftTurn<Image>, index: number, keepEntries: number): LogIndex {
  const { raft, context } = turn;
  const { maxKeepEntries, maxKeepBytes } = context.options;
  let wanted = index - keepEntries;
  for (const progress of raft.peers) {
    const { mode, match, snapshotIndex } = progress;
    if (mode === 'probe' || isSilent(progress, context.now, context.options)) continue;
    const needs = mode === 'snapshot' ? snapshotIndex : match;
    wanted = Math.min(wanted, Math.max(needs, index - maxKeepEntries));
  }
  const lowest = Math.max(wanted, raft.log.baseIndex);
  let from = index;
  for (let bytes = 0; from > lowest; from -= 1) {
    bytes += entryAt(raft.log, from).payload.length;
    if (bytes > maxKeepBytes) break;
  }
  return logIndex(from);
}

/**
 * Offers the snapshot to a follower whose next entry is no longer in the log. Appends to it pause until the follower
 * answers or the offer times out.
 */
export function sendSnapshot<Image>(turn: RaftTurn<Image>, progress: Progress): Progress {
  const { raft, context } = turn;
  const { snapshot } = raft;
  assert(
    snapshot !== undefined,
    () => `the log begins after ${raft.log.baseIndex}, but there is no snapshot`,
  );
  send(turn, progress.peer, { type: 'InstallSnapshot', term: raft.term, snapshot }, AT_ONCE);
  return withSnapshot(progress, snapshot.index, context.now);
}

/** The follower received another part of the snapshot at this index: restarts the timeout. */
export function snapshotMoved<Image>(turn: RaftTurn<Image>, peer: NodeId, index: LogIndex): void {
  const { raft, context } = turn;
  const at = raft.peers.findIndex((known) => known.peer === peer);
  const progress = raft.peers[at];
  if (progress?.mode !== 'snapshot') return;
  replacePeer(turn, at, withSnapshot(progress, index, context.now));
}

/** A snapshot that made no progress for an election timeout counts as lost. */
export function snapshotTimedOut<Image>(turn: RaftTurn<Image>, progress: Progress): boolean {
  const { context } = turn;
  return (
    progress.mode === 'snapshot' &&
    context.now - progress.snapshotMovedAt >= context.options.electionTimeoutMs
  );
}

/**
 * A part of a snapshot arrived from a node that leads, or led, `term`. Returns false if that node is not this node's
 * leader; a node with an older term is told the new one.
 */
export function hearsLeader<Image>(turn: RaftTurn<Image>, from: NodeId, term: Term): boolean {
  const { raft } = turn;
  if (from === raft.self) return false;
  if (term < raft.term) {
    send(turn, from, { type: 'HeartbeatAnswer', term: raft.term, round: 0 }, afterHardState(turn));
    return false;
  }
  if (term > raft.term) becomeFollower(turn, term, from);
  return true;
}

/** The index and term of a snapshot. */
export interface SnapshotPlace {
  readonly index: LogIndex;
  readonly term: Term;
}

/** Whether a follower needs the snapshot that its leader offers. If not, the offer is answered at once. */
export function lacksSnapshot<Image>(turn: RaftTurn<Image>, from: NodeId, offered: SnapshotPlace): boolean {
  const { raft } = turn;
  followLeader(turn, from);
  const { index, term } = offered;
  if (index > raft.commit) {
    if (termAt(raft.log, index) !== term) return true;
    // The log already contains this state; only its commit was not known.
    raft.commit = index;
  }
  accept(turn, from);
  return false;
}

export function snapshotReceived<Image>(
  turn: RaftTurn<Image>,
  from: NodeId,
  message: InstallSnapshot<Image>,
): void {
  const { raft } = turn;
  const { snapshot } = message;
  if (!lacksSnapshot(turn, from, snapshot)) return;
  // An outdated request may have made this node quiescent after the leader decided to send the snapshot.
  raft.rest = AWAKE;
  const { index, term } = snapshot;
  forgetDurableFrom(turn, 1);
  raft.log = emptyLogAfter(index, term);
  raft.configs = [{ index, config: snapshot.config }];
  raft.config = snapshot.config;
  raft.snapshot = snapshot;
  raft.commit = index;
  turn.newSnapshot = snapshot;
  turn.logReplaced = true;
  turn.changedFrom = 0;
  accept(turn, from);
}

function accept<Image>(turn: RaftTurn<Image>, from: NodeId): void {
  const { raft } = turn;
  send(turn, from, { type: 'AppendAccepted', term: raft.term, index: raft.commit }, afterEverything(turn));
}
