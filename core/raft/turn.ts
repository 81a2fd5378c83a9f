/**
 * A turn of one Raft group: a mutable copy of its state for the length of one step, with the messages and writes that the changes
 * need.
 *
 * A turn is private to the step that opened it. It starts as a copy of the state, one literal of fixed shape. The rules assign to
 * its fields as figure 2 of the paper does, and closing the turn gives the next state. So a step stays pure, and many inputs of
 * one turn make one write and few messages.
 */

import { finish, mixNumber } from '../data/digest.js';
import { fifoFrom, fifoToArray } from '../collections/fifo.js';
import { added, EMPTY_LIST } from '../collections/list.js';
import { buggify, type Buggifier } from '../machine/bend.js';
import {
  logIndex,
  monotonicMs,
  writeNumber,
  type LogIndex,
  type MonotonicMs,
  type NodeId,
  type WriteNumber,
} from '../machine/units.js';
import { truncateFrom } from './log.js';
import type { RaftMessage, Snapshot } from './messages.js';
import { copyOfRaft, newestOf, type RaftOptions, type RaftState } from './state.js';
import type { ReadAsk, ReadyReads } from './read-state.js';
import type { Pause } from './pause.js';
import type { LogEnd } from './purged-log.js';

type Mutable<T> = { -readonly [Field in keyof T]: T[Field] };

/** The options, the time and the randomness of one step. */
export interface TurnContext {
  readonly options: RaftOptions;
  readonly now: MonotonicMs;
  readonly entropy: number;
  /** The number of the write that this turn makes, if any. */
  readonly write: WriteNumber;
  /** When the heartbeats of all groups of this node are due next; one interval from now when absent. */
  readonly heartbeatAt?: MonotonicMs;
  /** If this member once deleted its log of the group: where that log ended. Present while the new log is behind it (`purged-log.ts`). */
  readonly purged?: LogEnd;
  /** This member votes, but does not campaign. */
  readonly cannotLead?: boolean;
  /** This node prefers not to lead: it gives other nodes time to be elected before it campaigns. */
  readonly reluctant?: boolean;
  /** The newest pause of this node. @internal */
  readonly pause?: Pause | undefined;
  /** Lets the simulator force rare but legal paths (`machine/bend.ts`). Absent in production. */
  readonly bend?: Buggifier | undefined;
}

/** A message, and the number of the write that must be durable before it is sent; 0: send at once. */
export interface Outgoing<Image> {
  readonly to: NodeId;
  readonly message: RaftMessage<Image>;
  readonly after: WriteNumber;
}

export interface RaftTurn<Image> {
  readonly context: TurnContext;
  readonly raft: Mutable<RaftState<Image>>;
  outgoing: readonly Outgoing<Image>[];
  /** The term or the vote changed. */
  hardChanged: boolean;
  /** The lowest index whose entry changed; 0 for none. */
  changedFrom: number;
  /** A snapshot that was taken or installed. An installed one replaces the whole log on disk. */
  newSnapshot: Snapshot<Image> | undefined;
  logReplaced: boolean;
  /**
   * The reads requested in this turn, in four lists: ordinary reads at the leader, reads by its lease, reads at a follower, and
   * followers' requests for a read index.
   */
  newReads: readonly number[];
  newLeaseReads: readonly number[];
  newFollowerReads: readonly number[];
  newAsks: readonly ReadAsk[];
  readsReady: readonly ReadyReads[];
  readsRefused: readonly number[];
  /** A leader has put a new configuration in force. */
  membersChanged: boolean;
  /** Whether this turn has made its own copy of the list of peers. */
  ownsPeers: boolean;
  draws: number;
  /** No follower is spared in this turn (`append-quorum.ts`). */
  sendsToAll: boolean;
}

export function openTurn<Image>(state: RaftState<Image>, context: TurnContext): RaftTurn<Image> {
  return {
    context,
    raft: copyOfRaft(state),
    outgoing: EMPTY_LIST,
    hardChanged: false,
    changedFrom: 0,
    newSnapshot: undefined,
    logReplaced: false,
    newReads: EMPTY_LIST,
    newLeaseReads: EMPTY_LIST,
    newFollowerReads: EMPTY_LIST,
    newAsks: EMPTY_LIST,
    readsReady: EMPTY_LIST,
    readsRefused: EMPTY_LIST,
    membersChanged: false,
    ownsPeers: false,
    draws: 0,
    sendsToAll: false,
  };
}

export function send<Image>(
  turn: RaftTurn<Image>,
  to: NodeId,
  message: RaftMessage<Image>,
  after: WriteNumber,
): void {
  turn.outgoing = added(turn.outgoing, { to, message, after });
}

/** When a leader that sends heartbeats now sends the next ones. */
export function nextHeartbeatAt({ now, options, heartbeatAt }: TurnContext): MonotonicMs {
  return heartbeatAt ?? monotonicMs(now + options.heartbeatIntervalMs);
}

/** For messages that do not depend on a write. */
export const AT_ONCE = writeNumber(0);

/** The write after which the present term and vote are durable. */
export function afterHardState<Image>(turn: RaftTurn<Image>): WriteNumber {
  if (turn.hardChanged) return turn.context.write;
  return turn.raft.lastHardWrite > turn.raft.durable.write ? turn.raft.lastHardWrite : AT_ONCE;
}

/** The write after which the present term, vote, log and snapshot are durable. */
export function afterEverything<Image>(turn: RaftTurn<Image>): WriteNumber {
  if (turn.hardChanged || turn.changedFrom > 0 || turn.newSnapshot !== undefined) return turn.context.write;
  return turn.raft.lastWrite > turn.raft.durable.write ? turn.raft.lastWrite : AT_ONCE;
}

/** Records that the log changed from `index` on. */
export function logChangedFrom<Image>(turn: RaftTurn<Image>, index: number): void {
  if (turn.changedFrom === 0 || index < turn.changedFrom) turn.changedFrom = index;
}

/**
 * Removes the entries from `from` on, and lowers what is, or will be, durable. A write in progress that holds removed
 * entries must not count for them when it completes, even if entries with the same index and term are appended again
 * before that: index and term alone cannot tell the two apart.
 */
export function truncateLog<Image>(turn: RaftTurn<Image>, from: number): void {
  const { raft } = turn;
  raft.log = truncateFrom(raft.log, from);
  forgetConfigurationsFrom(turn, from);
  forgetDurableFrom(turn, from);
  logChangedFrom(turn, from);
}

/** After a truncation the configuration before the removed ones is in force again. */
function forgetConfigurationsFrom<Image>(turn: RaftTurn<Image>, from: number): void {
  const { raft } = turn;
  if (newestOf(raft.configs).index < from) return;
  raft.configs = raft.configs.filter(({ index }) => index < from);
  raft.config = newestOf(raft.configs).config;
}

export function forgetDurableFrom<Image>(turn: RaftTurn<Image>, from: number): void {
  const { raft } = turn;
  const kept = logIndex(from - 1);
  dropMessagesBeyond(turn, kept);
  if (raft.durable.lastIndex > kept) raft.durable = { ...raft.durable, lastIndex: kept };
  raft.unsynced = fifoFrom(
    fifoToArray(raft.unsynced).map((write) =>
      write.lastIndex > kept ? { ...write, lastIndex: kept } : write,
    ),
  );
}

/**
 * Drops the messages of this turn that refer to removed entries: they are no longer true, and the turn's write will
 * not make them true. Raft tolerates lost messages.
 */
function dropMessagesBeyond<Image>(turn: RaftTurn<Image>, kept: LogIndex): void {
  turn.outgoing = turn.outgoing.filter(({ message }) => {
    if (message.type === 'VoteRequest') return message.lastIndex <= kept;
    return message.type !== 'AppendAccepted' || message.index <= kept;
  });
}

/**
 * Draws a new election timeout, uniformly from [`electionTimeoutMs`, twice `electionTimeoutMs`), and starts it
 * (section 5.2).
 */
export function restartElectionTimer<Image>(turn: RaftTurn<Image>): void {
  const { context, raft } = turn;
  turn.draws += 1;
  raft.electionPatienceMs = buggify(context.bend, 'the shortest election timeout')
    ? context.options.electionTimeoutMs
    : drawElectionTimeout(
        context.options.electionTimeoutMs,
        mixNumber(mixNumber(mixNumber(context.entropy, raft.group), raft.self), turn.draws),
      );
  raft.electionDeadline = monotonicMs(context.now + raft.electionPatienceMs);
}

export function drawElectionTimeout(electionTimeoutMs: number, chance: number): number {
  return electionTimeoutMs + (finish(chance) % electionTimeoutMs);
}
