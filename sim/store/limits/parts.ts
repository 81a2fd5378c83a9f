/**
 * The profile `limits`. Most limits belong to a part of the store that few seeds use. So each of its seeds takes one part, builds a
 * scenario that keeps this part busy, and makes half of the part's limits tiny.
 */

import { sizesOf } from '../../faults/storm.js';
import { takeTurns } from '../../faults/turns.js';
import type { KeyValueScenario, NodeSettings, SideClientName } from '../settings.js';
import { addEntities, addSideClients } from '../side-clients/scenarios.js';
import { makeTiny } from './tiny-limits.js';
import type { LimitName } from './tiny-values.js';

export interface Part {
  /** The profiles on which its scenarios build. */
  readonly bases: readonly Base[];
  readonly sideClients?: readonly SideClientName[];
  readonly hasEntities?: true;
  readonly node?: Partial<NodeSettings>;
  readonly limits: readonly LimitName[];
}

type Base =
  | 'mixed'
  | 'snapshots'
  | 'damage'
  | 'ranges'
  | 'range-transactions'
  | 'placement'
  | 'held-pasts'
  | 'hot-keys'
  | 'hot-sequences'
  | 'hot-transactions'
  | 'transactions';

/** Nothing refuses the overlapping commits of the side client `pairs`. */
const MANY_COMMITS = {
  maxRequests: 100_000,
  maxScripts: 10_000,
  maxConcurrentScripts: 0,
  maxUnsettledTransactions: 16_384,
};

export const PARTS: Readonly<Record<string, Part>> = {
  retries: {
    bases: ['mixed', 'transactions', 'range-transactions'],
    sideClients: ['pairs'],
    node: MANY_COMMITS,
    limits: ['retryWindow'],
  },
  snapshots: {
    bases: ['snapshots'],
    sideClients: ['pairs'],
    node: { snapshotChunkBytes: 80, maxInflightChunks: 4 },
    limits: [
      'maxSnapshotsSending',
      'maxSnapshotsReceiving',
      'maxSnapshotsWriting',
      'maxKeepEntries',
      'maxKeepBytes',
      'chunksCutPerTurn',
      'checkpointBytesPerTurn',
      'maxUncommittedBytes',
    ],
  },
  pages: {
    bases: ['mixed', 'hot-keys'],
    sideClients: ['buckets', 'names'],
    node: { maxKeyBytesInMemory: 3_000, maxValueBytesInMemory: 0, separateValuesFrom: 3 },
    limits: [
      'writesPerTurn',
      'excessValueBytes',
      'appliedBytesPerTurn',
      'unappliedEntries',
      'pageLoads',
      'prefetchedEntries',
      'pageBytes',
      'evictedBytesPerTurn',
      'replayedPages',
      'readValueBytes',
    ],
  },
  cache: {
    bases: ['mixed', 'hot-keys'],
    sideClients: ['buckets', 'names'],
    node: { maxKeyBytesInMemory: 400_000, snapshotChunkBytes: 400, snapshotEveryEntries: 20 },
    limits: [
      'writeBackBytes',
      'deadLeafBytes',
      'busyLeafUnusedMs',
      'looseBytes',
      'packingRoundBytes',
      'packingBacklogBytes',
      'scriptBytes',
      'sessionBytes',
    ],
  },
  expiry: {
    bases: ['hot-keys'],
    sideClients: ['buckets', 'names'],
    node: { expirySweepMs: 100, maxJoinedWrites: 1 },
    limits: [
      'leaseBytes',
      'leaseSearchEntries',
      'unappliedExpiries',
      'leasesEndedAtOnce',
      'endedNameBytes',
      'backlogProposals',
      'deadEphemeralEntries',
      'deadEphemeralBytes',
    ],
  },
  'dead entries': {
    bases: ['mixed', 'hot-keys'],
    sideClients: ['buckets', 'names'],
    node: { removeDeadEntriesAfterMs: 1, persistentRevisionCleanupMs: 100, expirySweepMs: 100 },
    limits: ['deadSearchLeaves', 'deadSearchNameBytes'],
  },
  history: {
    bases: ['held-pasts'],
    sideClients: ['erasures'],
    node: {
      persistentRevisionRetentionCount: 18,
      persistentRevisionCleanupMs: 300,
      versionsPerBlock: 4,
      hotRevisions: 1,
    },
    limits: [
      'historyPagesPerTurn',
      'blocksCleanedAtOnce',
      'dropsPerWrite',
      'maxHolds',
      'maxHoldsPerHolder',
      'maxWaitingHolds',
    ],
  },
  repair: { bases: ['damage'], limits: ['damagedRecords', 'recordsRepairedAtOnce', 'readsForPeers'] },
  sequences: {
    bases: ['hot-sequences'],
    sideClients: ['names'],
    limits: ['sequenceBlocks', 'sequenceBlockSize', 'maxWaitingReservations'],
  },
  commits: {
    bases: ['mixed', 'transactions'],
    sideClients: ['pairs'],
    node: MANY_COMMITS,
    limits: [
      'waitingFinishes',
      'blockedScriptRuns',
      'joinedBytes',
      'scriptSlicesPerTurn',
      'scriptsResumedPerTurn',
      'intentsResolvedPerTurn',
      'maxBlockedOperations',
    ],
  },
  admission: {
    bases: ['hot-transactions'],
    sideClients: ['statements'],
    node: { maxConcurrentSessions: 3, maxSessions: 100_000 },
    limits: [
      'reservedSlots',
      'priorityAgingMs',
      'maxQueuedAdmissions',
      'transactionLocks',
      'endedTransactions',
    ],
  },
  moves: {
    bases: ['ranges', 'range-transactions'],
    sideClients: ['buckets', 'inquiries'],
    limits: [
      'copyRounds',
      'rangeMoveBatchKeys',
      'rangeMoveSettleTimeoutMs',
      'rangeCommandTimeoutMs',
      'rangeRetireAfterMs',
    ],
  },
  splits: {
    bases: ['ranges'],
    sideClients: ['inquiries'],
    node: {
      rangeSplitThreshold: 4,
      rangeCollectionIntervalMs: 700,
      rangeSplitLoadThreshold: 3,
      rangeSplitLoadPollIntervalMs: 500,
    },
    limits: [
      'rangeSplitMinRangeSize',
      'rangeMergeMinSize',
      'rangeSplitSettleWindowMs',
      'rangeSplitLoadMinQueueDepth',
      'rangeSplitLoadWindowMs',
      'rangeMoveQuiesceTtlMs',
      'rangeMaxRangesPerKeySpace',
      'maxPartitions',
      'loadSampleEntries',
      'loadSampleBytes',
    ],
  },
  replicas: {
    bases: ['placement'],
    sideClients: ['inquiries'],
    node: { placementRebalancer: 1, replicationFactor: 3, leaderBalancer: 1 },
    limits: ['maxReplicaMoves', 'deadNodeAfterMs', 'drainTimeoutMs', 'placementTransfers', 'maxPromotionLag'],
  },
  entities: {
    bases: ['mixed', 'hot-keys'],
    hasEntities: true,
    limits: [
      'maxEntityMessages',
      'entityWrites',
      'entityJobsPerTurn',
      'fullOutbox',
      'deliveries',
      'wakeUpsPerTurn',
      'timerSearchKeys',
      'timerBytes',
      'unloadedEntities',
    ],
  },
  journals: {
    bases: ['mixed', 'hot-keys'],
    hasEntities: true,
    node: { persistentRevisionCleanupMs: 300 },
    limits: [
      'replayedRows',
      'replayedRowBytes',
      'restingBytes',
      'replySearchKeys',
      'repliesRemovedAtOnce',
      'entityReserveBytes',
    ],
  },
};

const partOfSeed = takeTurns('parts with limits', Object.values(PARTS));

/** @param baseOf draws the scenario of another profile for this seed. */
export function reachLimits(seed: number, baseOf: (base: Base) => KeyValueScenario): KeyValueScenario {
  const pick = sizesOf(seed);
  const { bases, sideClients = [], hasEntities, node, limits } = partOfSeed(seed);
  const busy = addSideClients(baseOf(pick('base of the part', bases)), sideClients);
  const whole = hasEntities ? addEntities(busy) : busy;
  const tuned = { ...whole, settings: { ...whole.settings, node: { ...whole.settings.node, ...node } } };
  const half = limits.filter((name) => pick(`half of the limits: ${name}`, [false, true]));
  return makeTiny(tuned, half.length > 0 ? half : limits);
}
