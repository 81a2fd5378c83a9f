/** Messages to consensus, which has the Raft state and the replicated state of every partition of this node. */

import type { Relief } from '../health/verdict.js';
import type { GroupId, LogIndex, NodeId, Term, WriteNumber } from '../machine/units.js';
import type { Expiry, SequenceTake, Work } from '../operations/command.js';
import type { Upkeep } from '../operations/log-entry.js';
import type { PartitionState } from '../partition/partition.js';
import type { Snapshot } from '../raft/messages.js';
import type { Execution } from './execution.js';
import type {
  Forward,
  HeartbeatAnswers,
  Heartbeats,
  SnapshotAnswer,
  SnapshotChunk,
  SpokenMessage,
} from './node-message.js';
import type { Roster } from '../placement/roster.js';
import type { Search } from '../partition/paging/footprint.js';
import type { PageRecord } from './disk.js';
import type { CopyAsk, DigestNote } from './repair.js';

/** The actors that know when leases end. */
export type LeaseOwner = 'key-values' | 'locks';

export type ToConsensus = FromNetwork | Proposals | FromMembership | FromBackgroundWriter | Other;

type FromNetwork =
  | {
      readonly to: 'consensus';
      readonly type: 'RaftReceived';
      readonly from: NodeId;
      readonly group: GroupId;
      readonly message: SpokenMessage;
    }
  | {
      readonly to: 'consensus';
      readonly type: 'HeartbeatsReceived';
      readonly from: NodeId;
      readonly message: Heartbeats;
    }
  | {
      readonly to: 'consensus';
      readonly type: 'HeartbeatsAnswered';
      readonly from: NodeId;
      readonly message: HeartbeatAnswers;
    }
  /** Another node forwards a request, because it believes that this node leads the group. */
  | {
      readonly to: 'consensus';
      readonly type: 'Forwarded';
      readonly from: NodeId;
      readonly forward: Forward;
    }
  /** A part of a snapshot arrived; consensus knows whether the group lacks it. */
  | {
      readonly to: 'consensus';
      readonly type: 'ChunkReceived';
      readonly from: NodeId;
      readonly chunk: SnapshotChunk;
    };

type Proposals =
  /** Execute an operation. */
  | { readonly to: 'consensus'; readonly type: 'Submit'; readonly execution: Execution<Work> }
  /** Execute a write again that has waited for a transaction. */
  | { readonly to: 'consensus'; readonly type: 'Resume'; readonly execution: Execution }
  /** Execute a reservation that has waited for a block of its sequence. */
  | { readonly to: 'consensus'; readonly type: 'ResumeReservation'; readonly execution: Execution }
  /** Confirm that this node still leads, then execute. */
  | { readonly to: 'consensus'; readonly type: 'Confirm'; readonly execution: Execution }
  /** Append a write to the log. Its result goes to the reply address when it is applied. */
  | {
      readonly to: 'consensus';
      readonly type: 'Propose';
      readonly execution: Execution<Work>;
      readonly lapsed: readonly Expiry[] | undefined;
    }
  /**
   * Append a read to the log, because an entry that it reads has expired, or because it reads at a timestamp that the partition
   * has not reached yet.
   */
  | {
      readonly to: 'consensus';
      readonly type: 'ProposeRead';
      readonly execution: Execution;
      readonly lapsed: readonly Expiry[] | undefined;
    }
  /** Append a reservation to the log. The sequences actor gets `Proposed`. */
  | {
      readonly to: 'consensus';
      readonly type: 'ProposeReservation';
      readonly execution: Execution;
      readonly take: SequenceTake;
    }
  /** Append an entry of the leader itself. The sender gets `Proposed`. */
  | {
      readonly to: 'consensus';
      readonly type: 'ProposeOwn';
      /** Absent if the actor needs no answer. */
      readonly from?: LeaseOwner;
      readonly group: GroupId;
      readonly upkeep: Upkeep;
    }
  /** Propose an empty entry, unless the log has this index already. */
  | {
      readonly to: 'consensus';
      readonly type: 'AdvanceLog';
      readonly group: GroupId;
      readonly index: LogIndex;
    }
  /** When the first timer of the partition's entities is due; undefined when there is none any more. */
  | {
      readonly to: 'consensus';
      readonly type: 'TimersChanged';
      readonly group: GroupId;
      readonly firstAt: number | undefined;
    }
  /** Propose a tick: an entry that writes the leader's clock into the log, for leases and timers (`actors/consensus/ticks.ts`). */
  | { readonly to: 'consensus'; readonly type: 'Tick'; readonly group: GroupId };

type FromMembership =
  /** Bring the members of a group that this node leads closer to the roster. Membership gets `Reconciled`. */
  | {
      readonly to: 'consensus';
      readonly type: 'Reconcile';
      readonly group: GroupId;
      readonly roster: Roster;
    }
  /** Hand over the leadership of a group to any suitable node. */
  | {
      readonly to: 'consensus';
      readonly type: 'HandOver';
      readonly group: GroupId;
      readonly roster: Roster;
      readonly leaving: readonly NodeId[];
      /** These get it only if no other node can. @internal */
      readonly avoided: readonly NodeId[];
    }
  /** Hand over the leadership of a group to a healthy node, if one can take it. */
  | {
      readonly to: 'consensus';
      readonly type: 'Relieve';
      readonly group: GroupId;
      readonly roster: Roster;
      readonly relief: Relief;
    }
  /** Hand over the leadership of a group, if another node should lead it. Membership gets `LeaderMoved`. */
  | {
      readonly to: 'consensus';
      readonly type: 'MoveLeader';
      readonly group: GroupId;
      readonly roster: Roster;
      readonly leaving: readonly NodeId[];
    }
  /** Hand over the leadership of a group as an operator asks; without a target to the best node. Membership gets `TransferStarted`. */
  | {
      readonly to: 'consensus';
      readonly type: 'Transfer';
      readonly group: GroupId;
      readonly target: NodeId | undefined;
      readonly roster: Roster;
      /** Without a target, these get it only if no other node can. @internal */
      readonly avoided: readonly NodeId[];
      readonly task: number;
    }
  /**
   * Makes consensus visit the group in this turn, and does nothing else. The visit checks whether a transfer of leadership has
   * timed out, and continues checkpoints, snapshot transfers and repairs.
   */
  | { readonly to: 'consensus'; readonly type: 'CheckTransfer'; readonly group: GroupId };

type FromBackgroundWriter =
  /** The answer to `LoadPages`, for one page. */
  | {
      readonly to: 'consensus';
      readonly type: 'PageLoaded';
      readonly group: GroupId;
      readonly record: PageRecord;
    }
  /** A snapshot of the group's own state is complete: drop the log before it. */
  | {
      readonly to: 'consensus';
      readonly type: 'Compact';
      readonly group: GroupId;
      readonly state: PartitionState;
      readonly keepEntries: number;
    }
  /** All chunks of a leader's snapshot have arrived: install it. */
  | {
      readonly to: 'consensus';
      readonly type: 'SnapshotReceived';
      readonly group: GroupId;
      readonly from: NodeId;
      readonly term: Term;
      readonly snapshot: Snapshot<PartitionState>;
    }
  /** A follower has answered a chunk. The background writer gets `SnapshotConfirmed` if this node still leads in that term. */
  | {
      readonly to: 'consensus';
      readonly type: 'SnapshotAnswered';
      readonly from: NodeId;
      readonly answer: SnapshotAnswer;
    }
  /** A follower took a further part of the snapshot at this index. */
  | {
      readonly to: 'consensus';
      readonly type: 'SnapshotMoved';
      readonly group: GroupId;
      readonly peer: NodeId;
      readonly index: LogIndex;
    };

/** The periodic work of a group's leader. */
export type LeaderWork =
  /** Look for expired keys and holds, and for revisions that are no longer retained. */
  | { readonly to: 'key-values'; readonly type: 'Sweep'; readonly group: GroupId }
  /** Look for dead entries that can be reclaimed. */
  | { readonly to: 'key-values'; readonly type: 'FindDeadEntries'; readonly group: GroupId }
  /** Go on with the search for expired replies of idempotency keys. */
  | { readonly to: 'key-values'; readonly type: 'FindReplies'; readonly group: GroupId }
  /** Look for expired locks. */
  | { readonly to: 'locks'; readonly type: 'Sweep'; readonly group: GroupId }
  /** Look for abandoned transactions. */
  | { readonly to: 'intent-resolver'; readonly type: 'Resolve'; readonly group: GroupId };

/** Resumes a leader's search after the pages that it needs have been loaded. */
export type SearchGoesOn =
  | { readonly to: 'locks'; readonly type: 'FindLeases'; readonly group: GroupId }
  | {
      readonly to: 'key-values';
      readonly type: 'FindLeases' | 'FindOldRevisions' | 'FindDeadEntries' | 'FindReplies';
      readonly group: GroupId;
    }
  | {
      readonly to: 'entities';
      readonly type: 'FindTimers';
      readonly group: GroupId;
      readonly term: Term;
      /** Undefined for the first span of forgotten timers (`actors/entities/timer-spans.ts`). */
      readonly from: string | undefined;
    }
  | {
      readonly to: 'entities';
      readonly type: 'FindEndedRuns';
      readonly group: GroupId;
      readonly term: Term;
      readonly from: string;
    };

/** Work that needs keys which are on the disk. */
export type WaitingWork =
  /** A write or a stale read. It is submitted again. */
  | { readonly type: 'Submitted'; readonly execution: Execution<Work> }
  /** An operation for which the leadership was confirmed in `term`. It also waits until the log is applied up to `index`. */
  | {
      readonly type: 'Confirmed';
      readonly execution: Execution;
      readonly term: Term;
      readonly index: LogIndex;
    }
  | { readonly type: 'Search'; readonly search: Search; readonly then: SearchGoesOn };

type Other =
  | {
      readonly to: 'consensus';
      readonly type: 'AwaitPages';
      readonly group: GroupId;
      readonly work: WaitingWork;
    }
  | {
      readonly to: 'consensus';
      readonly type: 'CopyAsked';
      readonly group: GroupId;
      readonly from: NodeId;
      readonly ask: CopyAsk;
    }
  | {
      readonly to: 'consensus';
      readonly type: 'DigestNoted';
      readonly group: GroupId;
      readonly from: NodeId;
      readonly note: DigestNote;
    }
  | { readonly to: 'consensus'; readonly type: 'TimerDue' }
  /** This node's replica differs, or is deleted at the end of this turn: end its leadership, and refuse the requests that wait for it. */
  | { readonly to: 'consensus'; readonly type: 'Resign'; readonly group: GroupId }
  | {
      readonly to: 'consensus';
      readonly type: 'WriteCompleted';
      readonly groups: readonly GroupId[];
      readonly write: WriteNumber;
    }
  /** Wake a quiescent group that this node leads. If it still leads then, the sender gets its message again. */
  | { readonly to: 'consensus'; readonly type: 'Wake'; readonly then: LeaderWork }
  /** Transfer the leadership to a node that has newer code of an entity, if it can lead now. */
  | { readonly to: 'consensus'; readonly type: 'YieldTo'; readonly group: GroupId; readonly target: NodeId }
  /** The host reports the free space of the disk. */
  | {
      readonly to: 'consensus';
      readonly type: 'SpaceReported';
      readonly freeBytes: number;
      readonly totalBytes: number;
    };
