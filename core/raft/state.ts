/**
 * The state of one Raft group on one node, as an immutable record.
 *
 * Sources: Ongaro and Ousterhout, "In Search of an Understandable Consensus Algorithm" (extended version), figure 2;
 * Ongaro's thesis, chapters 3, 6 and 9. One thing departs from the papers: `term`, `vote` and `log` have the newest
 * values, written or not, and `durable` says what a crash would preserve. Each message that depends on a write
 * carries the number of that write, and the node holds it back until the write is durable.
 */

import { emptyFifo, type Fifo } from '../collections/fifo.js';
import { EMPTY_LIST } from '../collections/list.js';
import { assert } from '../machine/assert.js';
import {
  logIndex,
  monotonicMs,
  NO_NODE,
  term,
  writeNumber,
  type GroupId,
  type LogIndex,
  type MonotonicMs,
  type NodeId,
  type Term,
  type WriteNumber,
} from '../machine/units.js';
import { simpleConfiguration, type Configuration, type PlacedConfiguration } from './configuration.js';
import {
  NO_FOLLOWER_READS,
  NO_LEASE,
  readFallbackAt,
  type FollowerReads,
  type Lease,
  type ReadAsk,
  type ReadQuorum,
  type ReadRound,
} from './read-state.js';
import { appendEntry, emptyLogAfter, type RaftLog } from './log.js';
import type { Entry, Snapshot } from './messages.js';

export type Role = 'follower' | 'precandidate' | 'candidate' | 'leader';

/** Sizes and times of a group; the same fields as in `NodeOptions`, where they are documented. */
export interface RaftOptions {
  readonly heartbeatIntervalMs: number;
  readonly electionTimeoutMs: number;
  readonly maxAppendBytes: number;
  readonly maxInflightAppends: number;
  readonly maxInflightBytes: number;
  readonly maxUncommittedBytes: number;
  readonly maxKeepEntries: number;
  readonly maxKeepBytes: number;
  readonly maxPromotionLag: number;
  readonly leaseMs: number;
  readonly maxClockDriftPercent: number;
  readonly quiesceAfterMs: number;
  readonly readFallbackMs?: number;
  readonly appendFallbackMs?: number;
  readonly minAppendFallbackMs?: number;
}

/** A leader's choice of followers for new entries (`append-quorum.ts`). A set of followers has one bit for each place in `peers`. */
export interface AppendQuorum {
  readonly spared: number;
  readonly slow: number;
  /** How many watched entries in a row were committed without a chosen follower, or without the leader's own copy. */
  readonly misses: number;
  /** The index of an entry that is not committed yet, or 0. If that still holds at `fallbackAt`, no follower is spared. */
  readonly watched: number;
  readonly fallbackAt: MonotonicMs;
  /** The first entry after either time goes to all followers. */
  readonly compareAt: MonotonicMs;
  readonly busyUntil: MonotonicMs;
  /** When `watched` was chosen, and the mean time in which such entries are committed. */
  readonly watchedAt: MonotonicMs;
  readonly commitUs: number;
  /** For this many further commits, `fallbackAt` follows `commitUs`. */
  readonly shortWaits: number;
}

/** One member of a Raft group. A caller reads `role`, `leader`, `term`, `commit`, `config`, `snapshot` and `log`, and passes the rest on. @opaque */
export interface RaftState<Image> {
  readonly group: GroupId;
  readonly self: NodeId;
  /** The newest of `configs`. */
  readonly config: Configuration;
  /**
   * The configurations in the log, in ascending order, after the one that was in force before them. A truncation
   * removes configurations at the end, but never the first: it is committed, or it is the initial one (index 0).
   */
  readonly configs: readonly PlacedConfiguration[];

  /** Never decreases. */
  readonly term: Term;
  /** Changes only with the term, or from no vote. */
  readonly vote: NodeId;
  readonly log: RaftLog;
  /** Replaces the log's dropped prefix; its index is between the log's base and `commit`. */
  readonly snapshot: Snapshot<Image> | undefined;
  /** Never decreases within one run; never above the log's last index. */
  readonly commit: LogIndex;

  readonly durable: Durable;
  /** Writes that were issued and are not durable yet, oldest first. */
  readonly unsynced: Fifo<UnsyncedWrite>;
  /** The newest write that holds data of this group, and the newest that changed its term or vote. */
  readonly lastWrite: WriteNumber;
  readonly lastHardWrite: WriteNumber;

  readonly role: Role;
  /** The leader of this term, as far as this node knows; 0 for none. */
  readonly leader: NodeId;
  /**
   * When this node last heard from a leader, of any term: for an election timeout after that it grants no other node
   * a vote. Starts with the time of the node's start, because it may have heard from a leader just before.
   */
  readonly leaderHeardAt: MonotonicMs;
  /** When a node that does not lead starts an election. */
  readonly electionDeadline: MonotonicMs;
  /** The election timeout that was drawn for this node; every message of the leader restarts it. */
  readonly electionPatienceMs: number;

  /**
   * Answers to this node's campaign, or to its PreVote, without its own vote; only the first answer of each voter
   * counts.
   */
  readonly votes: readonly VoteHeard[];

  /** A leader's progress records of the other members, learners included, in ascending order; empty on other nodes. */
  readonly peers: readonly Progress[];
  /** Index of the empty entry that opened the leader's term: no read is answered before that entry is committed. */
  readonly termStart: LogIndex;
  readonly heartbeatAt: MonotonicMs;
  readonly quorumCheckAt: MonotonicMs;
  readonly uncommittedBytes: number;
  /** The newest read-confirmation round that this leader opened in its term. */
  readonly round: number;
  /** Reads that wait for the confirmation of their round, oldest first. */
  readonly readRounds: Fifo<ReadRound>;
  readonly readQuorum?: ReadQuorum | undefined;
  readonly appendQuorum?: AppendQuorum | undefined;
  /** Reads that arrived before the leader's first entry was committed. */
  readonly earlyReads: readonly number[];
  /** Followers' requests for a read index that arrived before that entry was committed. */
  readonly earlyAsks: readonly ReadAsk[];
  /** Allows a leader to answer reads without a round of heartbeats. */
  readonly lease: Lease;
  /** Reads for which this node asks its leader. */
  readonly followerReads: FollowerReads;
  /** The transfer of this leader's leadership; undefined when there is none. */
  readonly transfer: Transfer | undefined;
  /** This leader has asked another node to campaign. From then on an election may start at any time while it leads. */
  readonly askedToCampaign: boolean;
  /**
   * The index of the committed configuration without this node, as a leader reported it; 0 for none. A message of
   * this term's leader resets it.
   */
  readonly leftOutAt: LogIndex;

  /** Whether the group is quiescent on this node. */
  readonly rest: Rest;
  /** On a leader: when it last had work. */
  readonly busyAt: MonotonicMs;
}

/** A transfer of leadership in progress (thesis, section 3.10). The leader refuses proposals meanwhile. */
export interface Transfer {
  readonly target: NodeId;
  /** The transfer is aborted at this time if the target has not been elected. */
  readonly deadline: MonotonicMs;
  /** The target was asked to campaign. */
  readonly told: boolean;
}

/** The state that would survive a crash now. */
export interface Durable {
  readonly write: WriteNumber;
  readonly term: Term;
  readonly vote: NodeId;
  /** The *present* log is durable up to this index; decreases when the log is truncated below it. */
  readonly lastIndex: LogIndex;
}

/** The state that becomes durable with this write. A later write that truncates the log below `lastIndex` lowers it. */
export interface UnsyncedWrite {
  readonly write: WriteNumber;
  readonly term: Term;
  readonly vote: NodeId;
  readonly lastIndex: LogIndex;
}

export interface VoteHeard {
  readonly voter: NodeId;
  readonly granted: boolean;
}

/**
 * The progress of a follower, as its leader knows it. Always `match < next`; `match` never decreases within a term of
 * leadership.
 */
export interface Progress {
  readonly peer: NodeId;
  readonly match: LogIndex;
  readonly next: LogIndex;
  /**
   * `probe`: one append at a time, until the logs are known to match. `replicate`: a window of appends in flight.
   * `snapshot`: no appends until the snapshot is answered or has timed out.
   */
  readonly mode: 'probe' | 'replicate' | 'snapshot';
  /** In probe mode: the one append is in flight. */
  readonly probing: boolean;
  /**
   * The appends in flight, oldest first: at most `maxInflightAppends` of them, with at most `maxInflightBytes` unless
   * there is only one.
   */
  readonly inflight: readonly InFlight[];
  /** In snapshot mode: the index of the offered snapshot, and when its transfer last made progress; else 0. */
  readonly snapshotIndex: LogIndex;
  readonly snapshotMovedAt: MonotonicMs;
  readonly heardAt: MonotonicMs;
  /** The newest round that this peer answered. */
  readonly round: number;
  /** `match` at the last heartbeat. A follower that is behind and has not moved since may have lost appends. */
  readonly matchAtTick: LogIndex;
}

/** An append that is not answered yet. */
export interface InFlight {
  /** The index of its last entry. */
  readonly last: LogIndex;
  /** The total size of its payloads. */
  readonly bytes: number;
}

/**
 * The quiescence of a group, and which followers agreed to it. Every change makes a new object, so that a change can
 * be detected by identity.
 */
export interface Rest {
  readonly asleep: boolean;
  /**
   * The heartbeat round in which the leader asked for quiescence; 0 when the group is active and the leader does not
   * ask.
   */
  readonly round: number;
  readonly term: Term;
  readonly leader: NodeId;
  /** On the leader: the followers that agreed in this round. */
  readonly agreed: readonly NodeId[];
  /**
   * On the leader: silent followers, for which it does not wait. When the group is active again, heartbeats show
   * whether they have returned.
   */
  readonly without: readonly NodeId[];
}

export const AWAKE: Rest = {
  asleep: false,
  round: 0,
  term: term(0),
  leader: NO_NODE,
  agreed: EMPTY_LIST,
  without: EMPTY_LIST,
};

/** The durable state from which a group starts. */
export interface DurableImage<Image> {
  readonly term: Term;
  readonly vote: NodeId;
  readonly snapshot: Snapshot<Image> | undefined;
  /** The entries after the snapshot's index, without gaps. */
  readonly entries: readonly Entry[];
  /** The log is committed at least up to here; absent when only the snapshot is known to be committed. */
  readonly commit?: LogIndex;
}

/**
 * A follower that has just started from its durable image. `voters` are those of the group's first configuration,
 * which applies as long as neither the log nor a snapshot has another one; a node that is to join has none.
 */
export function restoreRaft<Image>(
  members: { readonly group: GroupId; readonly self: NodeId; readonly voters: readonly NodeId[] },
  image: DurableImage<Image>,
  now: MonotonicMs,
  electionPatienceMs: number,
): RaftState<Image> {
  const { snapshot } = image;
  let log = emptyLogAfter(snapshot?.index ?? logIndex(0), snapshot?.term ?? term(0));
  const first = snapshot?.config ?? simpleConfiguration(members.voters);
  let configs: readonly PlacedConfiguration[] = [{ index: log.baseIndex, config: first }];
  for (const entry of image.entries) {
    log = appendEntry(log, entry);
    if (entry.config !== undefined) configs = [...configs, { index: log.lastIndex, config: entry.config }];
  }
  assert(
    image.term >= log.lastTerm,
    () => `group ${members.group} stored term ${image.term}, but its log ends in term ${log.lastTerm}`,
  );
  return {
    group: members.group,
    self: members.self,
    config: newestOf(configs).config,
    configs,
    term: image.term,
    vote: image.vote,
    log,
    snapshot,
    commit: logIndex(Math.min(Math.max(image.commit ?? 0, log.baseIndex), log.lastIndex)),
    durable: { write: writeNumber(0), term: image.term, vote: image.vote, lastIndex: log.lastIndex },
    unsynced: emptyFifo(),
    lastWrite: writeNumber(0),
    lastHardWrite: writeNumber(0),
    role: 'follower',
    leader: NO_NODE,
    // A node in term 0 has never answered a leader, because no answer is sent before its term is durable.
    leaderHeardAt: image.term > 0 ? now : monotonicMs(now - electionPatienceMs),
    electionDeadline: monotonicMs(now + electionPatienceMs),
    electionPatienceMs,
    votes: EMPTY_LIST,
    peers: EMPTY_LIST,
    termStart: logIndex(0),
    heartbeatAt: monotonicMs(0),
    quorumCheckAt: monotonicMs(0),
    uncommittedBytes: 0,
    round: 0,
    readRounds: emptyFifo(),
    readQuorum: undefined,
    appendQuorum: undefined,
    earlyReads: EMPTY_LIST,
    transfer: undefined,
    askedToCampaign: false,
    leftOutAt: logIndex(0),
    earlyAsks: [],
    lease: NO_LEASE,
    followerReads: NO_FOLLOWER_READS,
    rest: AWAKE,
    busyAt: monotonicMs(0),
  };
}

/**
 * Restarts the election timers of a follower that only now begins to take part in its group. As after a restart of the node, it
 * grants no votes for one election timeout, unless it is in term 0.
 */
export function restartRaft<Image>(
  raft: RaftState<Image>,
  now: MonotonicMs,
  electionPatienceMs: number,
): RaftState<Image> {
  return Object.assign(copyOfRaft(raft), {
    leaderHeardAt: raft.term > 0 ? now : monotonicMs(now - electionPatienceMs),
    electionDeadline: monotonicMs(now + electionPatienceMs),
    electionPatienceMs,
  });
}

/**
 * Copies the state with an object literal. Any other way to copy this many fields would give a slow dictionary-mode object in V8,
 * and one such object permanently slows all code that reads these states.
 */
export function copyOfRaft<Image>(state: RaftState<Image>): RaftState<Image> {
  return {
    group: state.group,
    self: state.self,
    config: state.config,
    configs: state.configs,
    term: state.term,
    vote: state.vote,
    log: state.log,
    snapshot: state.snapshot,
    commit: state.commit,
    durable: state.durable,
    unsynced: state.unsynced,
    lastWrite: state.lastWrite,
    lastHardWrite: state.lastHardWrite,
    role: state.role,
    leader: state.leader,
    leaderHeardAt: state.leaderHeardAt,
    electionDeadline: state.electionDeadline,
    electionPatienceMs: state.electionPatienceMs,
    votes: state.votes,
    peers: state.peers,
    termStart: state.termStart,
    heartbeatAt: state.heartbeatAt,
    quorumCheckAt: state.quorumCheckAt,
    uncommittedBytes: state.uncommittedBytes,
    round: state.round,
    readRounds: state.readRounds,
    readQuorum: state.readQuorum,
    appendQuorum: state.appendQuorum,
    earlyReads: state.earlyReads,
    transfer: state.transfer,
    askedToCampaign: state.askedToCampaign,
    leftOutAt: state.leftOutAt,
    earlyAsks: state.earlyAsks,
    lease: state.lease,
    followerReads: state.followerReads,
    rest: state.rest,
    busyAt: state.busyAt,
  };
}

/** The configuration in force, with its index. */
export function newestOf(configs: readonly PlacedConfiguration[]): PlacedConfiguration {
  return configs[configs.length - 1] as PlacedConfiguration;
}

/** When this group next has to act without input; undefined while it is quiescent. */
export function nextDeadline<Image>(raft: RaftState<Image>): MonotonicMs | undefined {
  if (raft.rest.asleep) return undefined;
  if (raft.role !== 'leader') return raft.electionDeadline;
  const { appendQuorum: quorum } = raft;
  const mayFallBack = quorum !== undefined && quorum.spared !== 0 && quorum.watched !== 0;
  return monotonicMs(
    Math.min(raft.heartbeatAt, readFallbackAt(raft) ?? Infinity, mayFallBack ? quorum.fallbackAt : Infinity),
  );
}
