/** The state of consensus: the Raft groups of a node, their replicated states, and the requests that wait for either. */

import type { DeadlineHeap } from '../../collections/deadlines.js';
import { added, EMPTY_LIST } from '../../collections/list.js';
import type { OrderedMap } from '../../collections/ordered-map.js';
import { radixGet, type RadixArray } from '../../collections/radix-array.js';
import type { Timing } from '../../leases/timing.js';
import { ImpossibleState } from '../../machine/assert.js';
import type { GroupId, LogIndex, MonotonicMs, NodeId, Term } from '../../machine/units.js';
import type { Execution, ReplyAddress } from '../../messages/execution.js';
import type { GroupHeartbeat, GroupHeartbeatAnswer } from '../../messages/node-message.js';
import type { RequestId, Work } from '../../operations/command.js';
import type { PartitionState } from '../../partition/partition.js';
import { heardQuiescent } from '../../raft/quiescence.js';
import type { RaftState, Rest } from '../../raft/state.js';
import { openTurn, type RaftTurn, type TurnContext } from '../../raft/turn.js';
import { cannotLead } from '../damage.js';
import { linkOf } from '../links.js';
import type { Link, StoredView, Turn } from '../turn.js';
import { openView } from '../views.js';
import type { Comparison } from './comparison-state.js';
import type { PageRecord } from '../../messages/disk.js';
import { META_GROUP } from '../../placement/roster.js';
import type { WaitingWork } from '../../messages/to-consensus.js';
import { isBehind } from '../../raft/purged-log.js';
import type { RefusedCopies } from './refused-copies.js';

/** The mutable working copy of the state of consensus during one turn. */
export interface Consensus {
  /** All groups, as they were when the turn began. */
  readonly groups: RadixArray<ConsensusGroup & StoredView>;
  /** The working copies of the groups that this turn has touched, in that order. When there are many, they are also indexed by id. */
  open: readonly OpenGroup[];
  openById: Map<GroupId, OpenGroup> | undefined;
  /** The context that the Raft turns of all groups share. */
  raftContext: TurnContext;

  /** Operations that wait until it is confirmed that this node leads, by number; and how many there are. */
  reads: RadixArray<PendingRead>;
  nextRead: number;
  openReads: number;
  /** When each group must be checked next. */
  groupAlarms: DeadlineHeap | undefined;

  /** For each peer, the liveness record of the quiescent groups shared with it (`liveness.ts`); sorted by node. */
  links: readonly Link[];
  /** When the next beats (shared heartbeats of quiescent groups) are due; undefined while no peer needs them. */
  beatAt: MonotonicMs | undefined;
  readonly beatIsDue: boolean;
  /** Whether silent nodes were looked for in this turn. */
  areLinksChecked: boolean;
  /** Heartbeats and their answers, by receiver. */
  bundles: readonly Bundle[];
  /** The disk has less free space than `minFreeDiskBytes`: new data is refused. */
  isDiskLow: true | undefined;
  refusedCopies: RefusedCopies | undefined;
  /** The sum of the `keyBytes` of all groups, and the bytes that this turn has added since it last checked the memory limit. */
  keyBytes: number;
  addedKeyBytes: number;
  /** The memory of the entries that were written since the last round of `packing.ts`. */
  bytesSincePacking: number;
}

export interface ConsensusGroup {
  readonly raft: RaftState<PartitionState>;
  readonly partition: PartitionState;
  /** Requests that wait for the entry at an index; empty unless leading. */
  readonly waiting: RadixArray<Waiter>;
  /** The log index of every request that is proposed here and not yet applied. A repeated request waits for the same entry. */
  readonly proposed: OrderedMap<LogIndex>;
  /** The term for which the partition's other actors were told that this node leads; undefined for none. */
  readonly ledIn: Term | undefined;
  /** The alarm that is set for the group; undefined for none. */
  readonly alarmAt: MonotonicMs | undefined;
  /** While the group has no known leader: the time from which silent peers count as unreachable (`reach.ts`). */
  readonly silenceCountsFrom: MonotonicMs | undefined;
  /**
   * The estimated memory of the group's entries, references to pages and leader's tables: the last measurement plus the bytes
   * added since. 0 for the meta partition, which stays in memory.
   */
  readonly keyBytes: number;
  /** The state of loading and evicting the group's key pages; undefined as long as neither was needed. */
  readonly paging: Paging | undefined;
  /** When the leader writes the time into the log, for leases and timers (`ticks.ts`). */
  readonly timing?: Timing | undefined;
  /** The digests of this replica and its peers (`comparison.ts`); undefined before the first. */
  readonly comparison?: Comparison | undefined;
}

/** The state of loading a group's key pages from the disk (`page-faults.ts`) and of evicting them (`eviction.ts`). */
export interface Paging {
  /** The work that waits for pages, in the order of arrival. */
  readonly waits: readonly PageWait[];
  /** The pages of the log entries up to the index `through` were requested at the time `since`. */
  readonly prefetch: { readonly through: LogIndex; readonly since: MonotonicMs } | undefined;
  /** When the last checkpoint was complete. */
  readonly checkpointAt: MonotonicMs | undefined;
  /** During a write-back: dirty leaves that have not changed since this time must be written to the disk as pages. */
  readonly writeBackTo: MonotonicMs | undefined;
  /**
   * For the eviction of leaves with mostly dead entries (`dead-leaves.ts`): the next round, the entries that have died since the
   * last round, and the bytes freed since the last checkpoint.
   */
  readonly dead?: DeadLeaves | undefined;
  readonly deaths?: number;
  readonly freedBytes?: number;
  /** All leaves that were last used before this time are packed. It is updated only during a checkpoint. @internal */
  readonly packedBefore?: number;
}

export interface DeadLeaves {
  readonly at: MonotonicMs;
  /** The round evicts leaves that were last used by this time. */
  readonly usedBy: number;
  /** The applied log index at the previous round of eviction. */
  readonly applied: LogIndex;
}

export interface PageWait {
  readonly work: WaitingWork;
  /** When the first page was asked for; undefined until then. */
  readonly since: MonotonicMs | undefined;
}

/** The mutable working copy of a group during one turn. */
export interface OpenGroup {
  readonly raftTurn: RaftTurn<PartitionState>;
  /** The Raft state as the turn has it. */
  readonly raft: RaftTurn<PartitionState>['raft'];
  partition: PartitionState;
  waiting: RadixArray<Waiter>;
  proposed: OrderedMap<LogIndex>;
  ledIn: Term | undefined;
  alarmAt: MonotonicMs | undefined;
  silenceCountsFrom: MonotonicMs | undefined;
  keyBytes: number;
  paging: Paging | undefined;
  timing: Timing | undefined;
  comparison: Comparison | undefined;
  /** Pages that were loaded, and are not in the state yet. */
  arrived: readonly PageRecord[];
  /** True if a copy of a peer's state has become Raft's snapshot, and must still replace `partition` (`state-copy.ts`). */
  isReplaced: boolean;
  /** True if this turn has left committed entries until the disk has caught up. */
  waitsForDisk: boolean;
  /** The group at the start of the turn. */
  readonly before: ConsensusGroup & StoredView;
  /** The stage of the group in this turn. Every message for it resets the stage. */
  stage: Stage;
  /** The leader and the term that were last announced to other actors (`announceLeader`). */
  announced: Pick<RaftState<PartitionState>, 'leader' | 'term'>;
  /** For the meta partition: the version of the partition map that this turn has announced. */
  announcedMap: number | undefined;
  /** The group's quiescence state as it was last counted in the tallies of `Consensus.links`. */
  counted: Rest;
  /** Operations that were submitted in this turn. */
  submitted: number;
  /** The working copies of the other actors of the partition. Only `core/node` uses this field. */
  actors: unknown;
}

/**
 * The stages of a group in a turn. `touched`: it has got a message. `settled`: its committed entries are applied. `confirmed`:
 * its reads are confirmed too.
 */
export const Stage = { touched: 0, settled: 1, confirmed: 2 } as const;
export type Stage = (typeof Stage)[keyof typeof Stage];

/** Requests that wait for the entry that was proposed at an index, in this term. */
export interface Waiter {
  readonly term: Term;
  readonly requestId: RequestId;
  readonly operation: Work;
  readonly replyTo: readonly ReplyAddress[];
}

/** An operation that is executed once the leadership in this term is confirmed. It need not be a read. */
export interface PendingRead {
  readonly execution: Execution;
  readonly term: Term;
}

/** The heartbeats and answers of a turn for one peer. */
export interface Bundle {
  readonly to: NodeId;
  heartbeats: readonly GroupHeartbeat[];
  answers: readonly GroupHeartbeatAnswer[];
  agrees: boolean | undefined;
}

/** Up to this number of open groups, a linear search is quicker than a map. */
const FEW_GROUPS = 8;

/**
 * This turn's working copy of a group, which the first call creates. The copy is stored back (closed) once, at the end of the
 * turn, so all inputs of the turn lead to a single write.
 */
export function openGroup(turn: Turn, own: Consensus, id: GroupId): OpenGroup {
  const known = openView(own, id);
  if (known !== undefined) {
    known.stage = Stage.touched;
    return known;
  }
  const before = radixGet(own.groups, id);
  if (before === undefined) throw new ImpossibleState(`this node has no group ${id}`);
  if (before.away !== undefined) throw new ImpossibleState(`thread ${before.away.thread} has group ${id}`);
  const context = contextOf(turn, own, before.raft);
  const raftTurn = openTurn(
    before.raft,
    cannotLead(turn, before) ? { ...context, cannotLead: true } : context,
  );
  const opened: OpenGroup = {
    raftTurn,
    raft: raftTurn.raft,
    partition: before.partition,
    waiting: before.waiting,
    proposed: before.proposed,
    ledIn: before.ledIn,
    alarmAt: before.alarmAt,
    silenceCountsFrom: before.silenceCountsFrom,
    keyBytes: before.keyBytes,
    paging: before.paging,
    timing: before.timing,
    comparison: before.comparison,
    arrived: EMPTY_LIST,
    isReplaced: false,
    waitsForDisk: false,
    before,
    stage: Stage.touched,
    announced: before.raft,
    announcedMap: undefined,
    counted: before.raft.rest,
    submitted: 0,
    actors: undefined,
  };
  if (opened.counted.asleep) heardByLinks(turn, own, opened);
  own.open = added(own.open, opened);
  if (own.openById !== undefined) own.openById.set(id, opened);
  else if (own.open.length > FEW_GROUPS) {
    own.openById = new Map(own.open.map((one) => [one.raft.group, one]));
  }
  return opened;
}

function contextOf(
  { published }: Turn,
  { raftContext }: Consensus,
  { group, log }: ConsensusGroup['raft'],
): TurnContext {
  const { state } = published.hosting;
  const purged = state === undefined ? undefined : radixGet(state.replicas, group)?.record;
  return purged !== undefined && isBehind(log, purged) ? { ...raftContext, purged } : raftContext;
}

/** Updates when the members of a quiescent group were last heard, from the beats that this node exchanges with their nodes. */
function heardByLinks({ options }: Turn, { links }: Consensus, { raftTurn, counted }: OpenGroup): void {
  const follows = counted.leader !== options.node;
  heardQuiescent(raftTurn, (peer) => {
    const { agreedAt, answeredAt } = linkOf(links, peer);
    return follows ? agreedAt : answeredAt;
  });
}

/** Whether this node leads the group, and the other actors of the partition know it. */
export function isLeading({ raft, ledIn }: OpenGroup): boolean {
  return ledIn !== undefined && raft.role === 'leader' && raft.term === ledIn;
}

const NO_PAGING: Paging = {
  waits: EMPTY_LIST,
  prefetch: undefined,
  checkpointAt: undefined,
  writeBackTo: undefined,
};

/** The operations that wait for pages. They count as open reads. */
export function pageWaitsOf({ paging }: Pick<ConsensusGroup, 'paging'>): number {
  return paging?.waits.filter(({ work }) => work.type !== 'Search').length ?? 0;
}

export function changePaging(opened: OpenGroup, change: Partial<Paging>): void {
  opened.paging = { ...(opened.paging ?? NO_PAGING), ...change };
}

export function setKeyBytes(own: Consensus, opened: OpenGroup, bytes: number): void {
  own.keyBytes += bytes - opened.keyBytes;
  opened.keyBytes = bytes;
}

export function addKeyBytes(own: Consensus, opened: OpenGroup, bytes: number): void {
  if (opened.raft.group === META_GROUP) return;
  setKeyBytes(own, opened, opened.keyBytes + bytes);
  own.addedKeyBytes += bytes;
}
