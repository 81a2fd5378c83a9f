/**
 * The bounds of a node's tables, windows, batches and caches that no operator sets. They are part of the node's options only so that
 * storms can make them tiny, as they do with the settings (`sim/store/limits`). A node must work with each of them at 1.
 *
 * A bound that all replicas must share is part of a format, and stays a constant beside its rule.
 */

import { RUN_LIMITS, type RunLimits } from '../entities/run-limits.js';
import { SESSION_LIMITS, type SessionLimits } from '../transactions/session-limits.js';

const LIMITS = {
  // Shares of the memory. A server takes them from its budget (`runtime-node/adapter/support/memory-budget.ts`).
  /** The leases of all partitions, if this node leads them all. Further leases stay in their pages. */
  leaseBytes: 256 << 20,
  /** Likewise the timers of entities. Further ones stay in the records of their entities. */
  timerBytes: 256 << 20,
  /** Likewise the undelivered messages and open calls of entities. Handlers that would add further ones wait. */
  outboxBytes: 1 << 30,
  /** Idle entities with journals or long outboxes. The newest may exceed it. */
  restingBytes: 128 << 20,
  /** The messages that wait for entities. An entity without any still takes one. */
  waitingMessageBytes: 1 << 30,
  /** The total length of the scripts whose plans are cached. */
  cachedScriptBytes: 4 << 20,
  /** The values that are being read from the disk for clients. A single read may exceed it. */
  readValueBytes: 1 << 30,
  /** The pages by which waiting work may exceed the key cache. The oldest scan may exceed it. */
  pinnedPageBytes: 1 << 30,
  /** The reads and writes of large sessions. A single session may exceed it. */
  sessionBytes: 1 << 30,
  /** The variables and rows of large scripts, and likewise the pages of scans that are on their way to scripts. */
  scriptBytes: 1 << 30,
  /** The newest writes of this node's scripts, on which later scripts run until the node's replicas have them. */
  rememberedWriteBytes: 2 << 20,
  /** The plans of the long scripts that are running. The newest may exceed it. */
  planBytes: 1 << 30,
  /** The locks of transactions. One that is alone in a partition may exceed it. */
  transactionLockBytes: 1 << 30,

  // Applying the log
  /** Writes that a partition with pages on the disk applies in one turn. */
  writesPerTurn: 1_024,
  /** Bytes that the entries of one turn add to the key cache. Each partition applies at least one entry. */
  appliedBytesPerTurn: 4 << 20,
  /** A follower takes no entries while it has this number of committed ones that it has not applied. */
  unappliedEntries: 100_000,
  /** Values and pages on their way to the disk may exceed the value cache by this much. */
  excessValueBytes: 4 << 20,
  /** A log with this number of unapplied proposals counts as behind. */
  backlogProposals: 64,

  // Key pages
  /** Pages that a group loads at a time, for its log and likewise for other work. A single operation may exceed it. */
  pageLoads: 128,
  /** How far a group looks ahead in its log for pages that it will need. */
  prefetchedEntries: 512,
  /** Bytes of leaves that one turn evicts. It may exceed this by the bytes that the turn has added. */
  evictedBytesPerTurn: 1 << 20,
  /** A turn writes back this much of a group, and four times what it has added, so that it keeps up with writes. */
  writeBackBytes: 32 << 10,
  /** The target size of a page. A leaf that takes more memory is split into several pages. */
  pageBytes: 64 << 10,
  /** Dead entries are not evicted while they take less memory than this, or than a sixteenth of the key cache. */
  deadLeafBytes: 128 << 10,
  /** While entries keep dying, a leaf must be unused for this long. Otherwise busy locks would be written and loaded all the time. */
  busyLeafUnusedMs: 10_000,
  /** The memory of a thread for entries that are objects. It is at most a quarter of the cache. */
  looseBytes: 24 << 20,
  /** Leaves are packed each time that writes have added this much. A round weighs all changed leaves, so more rounds cost more. */
  packingRoundBytes: 2 << 20,
  /** A round packs at most this much more than was added, so that a backlog does not stall the node. */
  packingBacklogBytes: 4 << 20,

  // Checkpoints, values and repairs
  /** Checkpoints that are fewer than this number of writes apart are small, and need not be staggered. */
  smallCheckpointWrites: 5_000,
  /** A checkpoint is due early after this number of written key pages. A restart would load and write them all again. */
  replayedPages: 2_500,
  /** Bytes of records that one turn encodes. That takes about half a millisecond. */
  checkpointBytesPerTurn: 32 << 10,
  /** Chunks that one turn encodes again to find where a transfer resumes. The search continues at the next answer. */
  chunksCutPerTurn: 32,
  /** Records that one write removes. */
  dropsPerWrite: 1_024,
  /** Blocks of one group that are read from the disk at a time. */
  blocksCleanedAtOnce: 128,
  /** Damaged records that a group tracks. Reports of the host may fill only half of the list; the host repeats ignored ones. */
  damagedRecords: 256,
  /** Damaged records that a group reads again, or requests from peers, at a time. */
  recordsRepairedAtOnce: 16,
  /** Reads for peers in progress. Further requests are ignored, and the peers repeat them. */
  readsForPeers: 128,

  // Expiry and retention
  /** Entries that a new leader scans in one turn when it searches for the leases that earlier leaders granted. */
  leaseSearchEntries: 1_024,
  /** No more expiries are proposed while this number of them wait to be applied. */
  unappliedExpiries: 8_192,
  /** Leases that one command ends. */
  leasesEndedAtOnce: 1_024,
  /** The total length of the names of the leases that one command ends. */
  endedNameBytes: 128 << 10,
  /** History pages that a leader examines in one turn. */
  historyPagesPerTurn: 1_000,
  /** Leaves that one search for dead entries examines. */
  deadSearchLeaves: 64,
  /** That search also ends after the leaf with which the found names reach this length. */
  deadSearchNameBytes: 256 << 10,
  /** Dead ephemeral entries that a partition keeps, unless `removeDeadEntriesAfterMs` is set. */
  deadEphemeralEntries: 1_000,
  /** Their approximate total size. */
  deadEphemeralBytes: 4 << 20,

  // Requests, transactions and scripts
  /** A batch that has reached this number of bytes takes no further write. */
  joinedBytes: 256 << 10,
  /** A larger write gains little from being in a batch, and would delay the other writes. */
  joinableWriteBytes: 16 << 10,
  /** Sequences of a partition whose blocks a leader holds, not counting those with waiting requests. */
  sequenceBlocks: 4_096,
  /** Locks that transactions hold in a partition, plus those that they wait for. */
  transactionLocks: 65_536,
  /** A leader remembers at least this number of the transactions that it has seen end. */
  endedTransactions: 1_024,
  /** Outcomes of ended sessions that a node keeps. */
  retainedOutcomes: 10_000,
  /** How long it keeps each. */
  outcomeRetainedMs: 300_000,
  /** `Finish` operations that wait for a short commit to ride on. */
  waitingFinishes: 256,
  /** Unresolved transactions that one turn examines. The next turn follows at once. */
  intentsResolvedPerTurn: 64,
  /** Slices (uninterrupted stretches of a script) in one turn. The node does nothing else while scripts compute. */
  scriptSlicesPerTurn: 1_024,
  /** Scripts in one turn that continue after using up the steps of a slice. It is low because each of them computes for long. */
  scriptsResumedPerTurn: 4,
  /** Attempts without a session for a script that only sets keys and keeps meeting write intents. */
  blockedScriptRuns: 8,
  /** Rows of a bucket that is read at once, and of a scan in a script. A longer listing is refused. */
  listingRows: 4_096,

  // Key ranges
  /** Rounds in which a range is copied before it is frozen. */
  copyRounds: 8,
  /** Log entries that a leader reads to measure the load of a range, and keys that it reports. */
  loadSampleEntries: 512,
  /** The bytes of those entries. */
  loadSampleBytes: 4 << 20,

  // Entities
  /** Uncommitted writes of one entity. */
  entityWrites: 64,
  /** Messages that the handlers take in one turn. */
  entityJobsPerTurn: 256,
  /** Rows of a journal that one job replays. */
  replayedRows: 32,
  /** The bytes of those rows. */
  replayedRowBytes: 256 << 10,
  /** An entity with this number of undelivered messages and open calls accepts no messages from clients. A workflow always does. */
  fullOutbox: 256,
  /** Messages in flight for each partition. */
  deliveries: 1_024,
  /** The messages of one handler beyond this number are a fan-out, and have a queue of their own. */
  fanOutFrom: 32,
  /** Messages of fan-outs in flight for each partition. With more, the turns of the targets get so long that elections begin. */
  fanOutDeliveries: 128,
  /** Timers of one partition that one turn fires or finds. */
  wakeUpsPerTurn: 64,
  /** Keys of one partition that one turn searches for timers. */
  timerSearchKeys: 4_096,
  /** A search for timers slows down while more of the entities that it has found are not loaded. */
  unloadedEntities: 256,
  /** Kept replies that one turn examines for their expiry. */
  replySearchKeys: 4_096,
  /** Expired replies that one command removes. */
  repliesRemovedAtOnce: 1_024,
};

export type InternalLimits = Readonly<typeof LIMITS> & RunLimits & SessionLimits;
export type InternalLimitName = keyof InternalLimits;

export const DEFAULT_LIMITS: InternalLimits = { ...LIMITS, ...RUN_LIMITS, ...SESSION_LIMITS };
export const INTERNAL_LIMIT_NAMES = Object.keys(DEFAULT_LIMITS) as readonly InternalLimitName[];

/** Steps ask for the limits many times. */
const COMPLETED = new WeakMap<object, InternalLimits>();

export function limitsOf({ limits }: { readonly limits?: Partial<InternalLimits> }): InternalLimits {
  if (limits === undefined) return DEFAULT_LIMITS;
  let all = COMPLETED.get(limits);
  if (all === undefined) COMPLETED.set(limits, (all = { ...DEFAULT_LIMITS, ...limits }));
  return all;
}
