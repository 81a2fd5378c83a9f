/**
 * Every timeout and limit of a node: its default, its range and what it is for. One table, from which the checks at the
 * start, the command line's list of settings and the schema of scenarios are made.
 */

import { DEFAULT_MIN_FREE_DISK_BYTES, DEFAULT_REQUEST_TIMEOUT_MS, type Tunable } from '../machine/tunable.js';
import { MAX_HOLDS } from '../operations/hold-command.js';
import { RETRY_WINDOW } from '../partition/retry-table.js';

export const NODE_TUNING = {
  heartbeatIntervalMs: {
    default: 100,
    least: 1,
    about: 'A leader sends heartbeats to its followers this often.',
  },
  electionTimeoutMs: {
    default: 600,
    least: 1,
    about:
      'A follower that has heard nothing for a time drawn from [this, twice this) starts an election. At least twice heartbeatIntervalMs.',
  },
  leaseMs: {
    default: 600,
    least: 0,
    about:
      'For so long at least a voter that heard from its leader helps nobody else to an election, so a leader may answer reads by lease for nearly as long without asking. The same on every node, and at most electionTimeoutMs; 0 for no leases: then reads by lease are confirmed like all others.',
  },
  maxClockDriftPercent: {
    default: 1,
    least: 0,
    // With clocks that may be wronger than this, next to nothing would be left of a lease.
    most: 90,
    about:
      'No monotonic clock of the cluster, or of a client that holds a lock, runs faster or slower than true time by more than this percentage. Leases of locks and times to live last longer by what two clocks may drift apart meanwhile; reads by lease may be stale if one drifts further.',
  },
  maxClockErrorMs: {
    default: 500,
    least: 1,
    about:
      'A node goes by its own wall clock while that is no further than this from what the clocks of a majority show, and by theirs otherwise. So timestamps are never further ahead than this.',
  },
  quiesceAfterMs: {
    default: 1_500,
    least: 0,
    about:
      'A group to which nothing has happened for so long becomes quiescent: it sends no heartbeats and has no timers until it is woken. 0 for never.',
  },
  maxAppendBytes: {
    default: 1 << 20,
    least: 1,
    about: 'Entries of one append message, together, unless a single one is larger.',
  },
  maxInflightAppends: {
    default: 16,
    least: 1,
    about: 'Append messages to one follower that may be unanswered at a time.',
  },
  maxInflightBytes: {
    default: 16 << 20,
    least: 1,
    about: 'Payload bytes of those messages, together; a single message may have more.',
  },
  maxUncommittedBytes: {
    default: 64 << 20,
    least: 1,
    about:
      'Proposals of one group that may be uncommitted at a time; beyond it a client is told to try again.',
  },
  maxPromotionLag: {
    default: 1_000,
    least: 0,
    about: 'A learner becomes a voter only when it lacks no more than this many entries of its group.',
  },
  snapshotEveryEntries: {
    default: 10_000,
    least: 1,
    about:
      'A partition takes a checkpoint (a snapshot of its own state) after this many applied entries at the earliest …',
  },
  snapshotPercentOfRecords: {
    // Of records that are all new there are more than entries, by those of the retry table: 100 would be never.
    default: 25,
    least: 0,
    about:
      '… and when they are this many percent of the records (keys, locks, sequences and retries) that the snapshot will hold, so that the work of writing it stays in proportion to the work that led to it.',
  },
  keepEntries: {
    default: 1_000,
    least: 0,
    about: 'Entries kept behind a snapshot, for followers that are only a little behind.',
  },
  maxKeepEntries: {
    default: 50_000,
    least: 0,
    about:
      'A leader keeps more of the log for followers that still read it, or that are being sent an older snapshot: so many entries behind its snapshot at most …',
  },
  maxKeepBytes: {
    default: 64 << 20,
    least: 0,
    about: '… and never more payload bytes than this, whoever needs them.',
  },
  persistentRevisionRetentionCount: {
    default: 0,
    least: 0,
    about:
      'Of a persistent key so many of its newest revisions are kept at least, and not many more; the newest 16 always are, until the key is deleted or expires. 0 for all of them.',
  },
  persistentRevisionRetentionAgeMs: {
    default: 0,
    least: 0,
    about:
      'A revision of a persistent key that was superseded so long ago may go. 0 for never. What a hold protects stays, whatever these two say.',
  },
  persistentRevisionCleanupMs: {
    default: 300_000,
    least: 1,
    about:
      'A leader looks this often for archived revisions and dead entries that are no longer retained. A dead entry stays at least so long.',
  },
  removeDeadEntriesAfterMs: {
    default: 0,
    least: 0,
    about:
      'A deleted or expired key and a free lock are removed completely after this time, unless a hold or persistentRevisionRetentionAgeMs keeps them. New keys and locks then begin above all removed revisions and fencing tokens. 0 for never.',
  },
  hotRevisions: {
    default: 1,
    least: 1,
    most: 16,
    about:
      'Superseded revisions that stay with their key at least. Older ones are archived on the disk, 16 at a time. The same on every node.',
  },
  maxKeyBytesInMemory: {
    default: 512 << 20,
    least: 0,
    about:
      'Estimated memory for keys with their small values, locks and sequences, in all partitions of a node; the rest is on the disk. Leases, ephemeral entries and references to pages take up to three quarters of it. A server lowers the default to fit its memory limit.',
  },
  separateValuesFrom: {
    default: 512,
    least: 1,
    about:
      'Values of at least this many bytes are separated from their keys: memory holds those that were used last, the disk all of them.',
  },
  maxValueBytesInMemory: {
    default: 256 << 20,
    least: 0,
    about:
      'Bytes of such values that a node keeps in memory, in all its partitions. More only for as long as they are on their way to the disk.',
  },
  maxValueReads: {
    default: 1_024,
    least: 1,
    about:
      'Reads of clients that may wait on a node for values from its disk at a time; beyond it a client is told to try again.',
  },
  snapshotEveryValueBytes: {
    default: 8 << 20,
    least: 1,
    about:
      'A partition also takes a checkpoint when this many bytes of such values were applied since the last one, if that is no less than its records take: the log, which is in memory, has them too until then.',
  },
  snapshotChunkBytes: {
    default: 256 << 10,
    least: 1,
    about:
      'Snapshots are written and sent in chunks of about this many bytes, unless a single key or retry record is larger. The work of one step for a snapshot is that of a chunk.',
  },
  maxInflightChunks: {
    default: 4,
    least: 1,
    about: 'Chunks of one snapshot that may be on their way, unanswered, at a time.',
  },
  maxSnapshotsSending: {
    default: 2,
    least: 1,
    about: 'Snapshots that a node sends at a time, in all its groups.',
  },
  maxSnapshotsReceiving: { default: 2, least: 1, about: 'Snapshots that a node receives at a time.' },
  maxSnapshotsWriting: {
    default: 2,
    least: 1,
    about: 'Checkpoints that the background writer of a node writes at a time.',
  },
  minFreeDiskBytes: {
    default: DEFAULT_MIN_FREE_DISK_BYTES,
    least: 0,
    about:
      'While the disk of a leader has less room than this, new writes are refused; reads, deletes, releases and extensions go on. It must last for those. 0 for never; without effect on a disk that is smaller than four times this.',
  },
  diskStallMs: {
    default: 10_000,
    least: 0,
    about:
      'A disk has stalled when it ends none of its writes, or none of its reads, for this long. The node then hands over what it leads and is not ready, until the disk answers. 0 for never.',
  },
  requestTimeoutMs: {
    default: DEFAULT_REQUEST_TIMEOUT_MS,
    least: 1,
    about: "How long a client's request may wait, elections included, before it is told to try again.",
  },
  forwardTimeoutMs: {
    default: 1_000,
    least: 1,
    about: 'How long a forwarded request waits for its answer before it is sent again.',
  },
  retryWindow: {
    default: RETRY_WINDOW,
    least: 1,
    about:
      'How many of the newest writes of a partition are remembered, so that a repeated request is not executed twice. The same on every node.',
  },
  maxRequests: {
    default: 100_000,
    least: 1,
    about:
      'Requests of clients that a node has under way at a time; beyond it a client is told to try again.',
  },
  maxAdminRequests: {
    default: 1_000,
    least: 1,
    about:
      'Administrative requests that a node has under way at a time; beyond it a client is told to try again.',
  },
  maxOpenReads: {
    default: 65_536,
    least: 1,
    about:
      'Reads, and whatever else waits for a leader to be confirmed or for keys from the disk, that a node holds at a time; beyond it a client is told to try again.',
  },
  expirySweepMs: {
    default: 1_000,
    least: 0,
    about:
      'A leader looks this often for keys and locks that have expired and that nobody asks for. 0 for never: they then stay until they are asked for, and leaders write no ticks, so leases begin again with each leader.',
  },
  sequenceBlockSize: {
    default: 1_000,
    least: 1,
    most: 2_147_483_647,
    about:
      'How many values of a sequence its leader reserves at a time, where the sequence itself does not say. 1 for one write for each value, without gaps.',
  },
  maxWaitingReservations: {
    default: 1_024,
    least: 1,
    about:
      'Reservations of one sequence that may wait for its next block at a time; beyond it a client is told to try again.',
  },
  maxWaitingHolds: {
    default: 10_000,
    least: 1,
    about:
      'Acquisitions of snapshot holds that may wait for the partitions at a time; beyond it a client is told to try again.',
  },
  maxEntityMessages: {
    default: 4_096,
    least: 1,
    about: 'Messages that may wait for one entity at a time; beyond it a client is told to try again.',
  },
  entityTimeLimitMs: {
    default: 100,
    least: 1,
    most: 60_000,
    about:
      'The handler of an entity is interrupted when it has computed for so long. The node does nothing else meanwhile, so keep it well below electionTimeoutMs.',
  },
  maxBlockedOperations: {
    default: 4_096,
    least: 1,
    about:
      'Operations on one partition that may wait for write intents of prepared transactions at a time; beyond it a client is told to try again.',
  },
  intentGraceMs: {
    default: 5_000,
    least: 1,
    about:
      'Write intents may stay unresolved for this long. Then the leader of their partition aborts the transaction if it is undecided, and settles it if it is committed.',
  },
  shortCommits: {
    default: 1,
    least: 0,
    most: 1,
    about:
      'With 1 the last prepare of a transaction carries its decision where it can, and scripts that only set keys first try without locks. With 0 every step has a log entry of its own.',
  },
  detectLostLocks: {
    default: 1,
    least: 0,
    most: 1,
    about:
      'With 1 a transaction that has lost a lock in a change of leader is aborted at its commit. With 0 it commits if all that it has read is unchanged.',
  },
  transactionOriginTags: {
    default: 0,
    least: 0,
    most: 1,
    about:
      'With 1 the origin label of a transaction that begins on this node is stored with its writes, for watch events. With 0 it is ignored.',
  },
  maxUnsettledTransactions: {
    default: 16_384,
    least: 1,
    about:
      'Transactions that may be prepared in a partition, or have a record there, and are not settled everywhere; beyond it those that come to prepare are aborted.',
  },
  maxSessions: {
    default: 100_000,
    least: 1,
    about:
      'Sessions that a node has at a time, those that are about to end included; beyond it a client is told to try again.',
  },
  maxScripts: {
    default: 10_000,
    least: 1,
    about: 'Scripts that a node runs at a time; beyond it a client is told to try again.',
  },
  maxConcurrentSessions: {
    default: 0,
    least: 0,
    about:
      'Transactions of sessions that a node has under way at a time; more wait to be admitted. 0 for any number.',
  },
  maxConcurrentScripts: {
    default: 0,
    least: 0,
    about:
      'The same of scripts that are transactions; a script that is a single command always runs. 0 for any number.',
  },
  maxTransactionMutations: {
    default: 0,
    least: 0,
    about:
      'Keys that one transaction may write, and locks that it may hold. Beyond it a session gets code 113 and stays open; a script is aborted. 0 for no such limit.',
  },
  maxHolds: {
    default: MAX_HOLDS,
    least: 1,
    most: MAX_HOLDS,
    about: 'Snapshot holds in the cluster. One more is refused with code 112.',
  },
  maxHoldsPerHolder: {
    default: 0,
    least: 0,
    about: 'Snapshot holds of one holder. One more is refused with code 112. 0 for no such limit.',
  },
  reservedSlots: {
    default: 0,
    least: 0,
    about:
      'So many places of either kind are kept for transactions of the priorities high and critical. Less than the number of places.',
  },
  priorityAgingMs: {
    default: 1_000,
    least: 0,
    about: 'Waiting for so long to be admitted counts as one priority more, up to high; 0 for never.',
  },
  maxQueuedAdmissions: {
    default: 4_096,
    least: 0,
    about: 'Transactions of either kind that may wait to be admitted; beyond it a client is refused.',
  },
  placementIntervalMs: {
    default: 500,
    least: 0,
    about: 'Leaderships move to their preferred nodes this often, some at a time; 0 for never.',
  },
  placementSettleMs: {
    default: 5_000,
    least: 0,
    about: '… and those only that have led for so long, with the same members.',
  },
  placementTransfers: {
    default: 16,
    least: 1,
    about: 'Leaders that a node hands over in one such interval, at most.',
  },
  rangeSplitThreshold: {
    default: 1_000,
    least: 0,
    about: 'A range of a registered key space is split when it has this many keys; 0 for never.',
  },
  rangeSplitMinRangeSize: {
    default: 10,
    least: 1,
    about: 'An automatic split leaves at least this many keys in each half.',
  },
  rangeMergeMinSize: {
    default: 10,
    least: 0,
    about:
      'Two adjacent ranges are merged when each has fewer keys than this, and neither is busy; 0 for never. An automatic merge also needs each below half of rangeSplitThreshold.',
  },
  rangeCollectionIntervalMs: {
    default: 60_000,
    least: 0,
    about: 'The sizes of all ranges are checked this often; 0 for never.',
  },
  rangeSplitSettleWindowMs: {
    default: 10_000,
    least: 0,
    about: 'After a split or a merge, a range is not split or merged automatically for so long.',
  },
  rangeSplitLoadThreshold: {
    default: 0,
    least: 0,
    about:
      'A range is split when it takes this many writes a second for rangeSplitLoadWindowMs; 0 for never.',
  },
  rangeSplitLoadMinQueueDepth: {
    default: 8,
    least: 0,
    about: 'A split by load also needs this many entries that wait in the log of the partition.',
  },
  rangeSplitLoadWindowMs: {
    default: 15_000,
    least: 1,
    about: 'A split by load needs the load for so long without a break.',
  },
  rangeSplitLoadPollIntervalMs: {
    default: 5_000,
    least: 1,
    about: 'The load of all ranges is checked this often, if rangeSplitLoadThreshold is set.',
  },
  rangeMoveSettleTimeoutMs: {
    default: 10_000,
    least: 0,
    about:
      'A split or a merge waits so long for prepared transactions in the frozen range, and is undone then.',
  },
  rangeMoveQuiesceTtlMs: {
    default: 30_000,
    least: 1,
    about: 'A split or a merge is undone when it has made no progress for so long.',
  },
  rangeMoveBatchKeys: {
    default: 1_024,
    least: 1,
    about: 'Keys that a split or a merge copies or deletes with one log entry.',
  },
  rangeCommandTimeoutMs: {
    default: 30_000,
    least: 1,
    about: 'A command about ranges is answered after this time at the latest. What it began continues.',
  },
  rangeRetireAfterMs: {
    default: 30_000,
    least: 0,
    about: 'A partition that a merge has emptied stays for so long, to answer late requests.',
  },
  rangeMaxRangesPerKeySpace: {
    default: 0,
    least: 0,
    about: 'No split gives a key space more ranges than this; 0 for no limit.',
  },
  maxPartitions: {
    default: 0,
    least: 0,
    about: 'No split gives the cluster more data partitions than this; 0 for no limit.',
  },
  replicationFactor: {
    default: 0,
    least: 0,
    about: 'The voters of each data partition; 0 for all voters of the cluster. The same on every node.',
  },
  placementRebalancer: {
    default: 0,
    least: 0,
    most: 1,
    about: '1: replicas are rebuilt, trimmed and evened out automatically. 0: they move only on command.',
  },
  rebalanceIntervalMs: {
    default: 5_000,
    least: 1,
    about: 'The rebalancer plans moves this often.',
  },
  deadNodeAfterMs: {
    default: 30_000,
    least: 1,
    about: 'The rebalancer rebuilds the replicas of a node that has been silent for so long.',
  },
  drainTimeoutMs: {
    default: 120_000,
    least: 1,
    about: 'A leaving node waits so long for its replicas to move.',
  },
  leaderBalancer: {
    default: 0,
    least: 0,
    most: 1,
    about: '1: leaders are moved to even out the load of the nodes. 0: only their number is evened out.',
  },
  loadReportIntervalMs: {
    default: 1_000,
    least: 1,
    about: 'Where there is a partition map, each node reports its load to the leader of group 0 this often.',
  },
  maxReplicaMoves: {
    default: 4,
    least: 1,
    about: 'The rebalancer begins at most so many moves of replicas at a time.',
  },
} as const satisfies Readonly<Record<string, Tunable>>;

export type TunableName = keyof typeof NODE_TUNING;

/** Settings that the first release did not have. Options and scenarios may leave them out, and get the default. A new setting belongs here. */
export const OPTIONAL_TUNABLES = [
  'maxClockErrorMs',
  'minFreeDiskBytes',
  'diskStallMs',
  'maxRequests',
  'maxAdminRequests',
  'maxSessions',
  'maxScripts',
  'maxWaitingHolds',
  'maxEntityMessages',
  'entityTimeLimitMs',
  'hotRevisions',
  'shortCommits',
  'detectLostLocks',
  'transactionOriginTags',
  'maxKeyBytesInMemory',
  'maxTransactionMutations',
  'maxHolds',
  'maxHoldsPerHolder',
  'rangeSplitThreshold',
  'rangeSplitMinRangeSize',
  'rangeMergeMinSize',
  'rangeCollectionIntervalMs',
  'rangeSplitSettleWindowMs',
  'rangeSplitLoadThreshold',
  'rangeSplitLoadMinQueueDepth',
  'rangeSplitLoadWindowMs',
  'rangeSplitLoadPollIntervalMs',
  'rangeMoveSettleTimeoutMs',
  'rangeMoveQuiesceTtlMs',
  'rangeMoveBatchKeys',
  'rangeCommandTimeoutMs',
  'rangeRetireAfterMs',
  'rangeMaxRangesPerKeySpace',
  'maxPartitions',
  'replicationFactor',
  'placementRebalancer',
  'rebalanceIntervalMs',
  'deadNodeAfterMs',
  'drainTimeoutMs',
  'leaderBalancer',
  'loadReportIntervalMs',
  'maxReplicaMoves',
  'removeDeadEntriesAfterMs',
] as const satisfies readonly TunableName[];
type OptionalTunable = (typeof OPTIONAL_TUNABLES)[number];

/** A value for each setting. */
export type FullTuning = { readonly [Name in TunableName]: number };

/** The settings as a program gives them. */
export type NodeTuning = Omit<FullTuning, OptionalTunable> & Partial<Pick<FullTuning, OptionalTunable>>;

/** In the order of the table. */
export const TUNABLE_NAMES = Object.keys(NODE_TUNING) as readonly TunableName[];

export const DEFAULT_TUNING = Object.fromEntries(
  TUNABLE_NAMES.map((name) => [name, NODE_TUNING[name].default]),
) as FullTuning;

/** What is wrong with a value by itself, in words; undefined when nothing is. */
export function problemWithTunable(name: TunableName, value: number): string | undefined {
  return problemWithSetting(name, NODE_TUNING[name], value);
}

/** The same for a setting of any table. */
export function problemWithSetting(
  name: string,
  { least, most }: Tunable,
  value: number,
): string | undefined {
  if (Number.isSafeInteger(value) && value >= least && value <= (most ?? value)) return undefined;
  const range = most === undefined ? `of ${least} or more` : `from ${least} to ${most}`;
  return `${name} must be a whole number ${range}, but is ${value}`;
}
