/**
 * The profile `limits`. Most limits belong to a part of the store that few seeds use. So each of its seeds takes one part, builds a
 * scenario that keeps this part busy, and makes half of the part's limits tiny.
 */

import { present } from '../../../core/machine/assert.js';
import { sizesOf } from '../../faults/storm.js';
import { takeTurns } from '../../faults/turns.js';
import type { Fault } from '../../scenario/fault.js';
import type { KeyValueScenario, NodeSettings, SideClientName } from '../settings.js';
import { addEntities, addSideClients, withBursts } from '../side-clients/scenarios.js';
import { makeTiny } from './tiny-limits.js';
import type { LimitName } from './tiny-values.js';

export interface Part {
  /** The profiles on which its scenarios build. */
  readonly bases: readonly Base[];
  readonly sideClients?: readonly SideClientName[];
  readonly hasEntities?: true;
  readonly node?: Partial<NodeSettings>;
  readonly change?: (scenario: KeyValueScenario) => KeyValueScenario;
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

/** Nothing refuses the scripts of the side clients. */
const UNREFUSED = {
  maxRequests: 100_000,
  maxScripts: 10_000,
  maxConcurrentScripts: 0,
  maxUnsettledTransactions: 16_384,
  maxSessions: 100_000,
  maxOpenReads: 1_000,
  maxBlockedOperations: 1_000,
  maxUncommittedBytes: 1 << 20,
};

export const PARTS: Readonly<Record<string, Part>> = {
  retries: {
    bases: ['mixed', 'transactions', 'range-transactions'],
    sideClients: ['pairs', 'bursts'],
    node: UNREFUSED,
    change: withFewFaults,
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
      'checkpointBytesPerTurn',
      'maxUncommittedBytes',
    ],
  },
  transfers: {
    bases: ['snapshots'],
    node: {
      snapshotChunkBytes: 80,
      maxInflightChunks: 1,
      maxSnapshotsSending: 1,
      maxSnapshotsReceiving: 1,
      snapshotEveryEntries: 10,
      keepEntries: 0,
      maxKeepEntries: 0,
    },
    change: interruptTransfers,
    limits: ['chunksCutPerTurn'],
  },
  pages: {
    bases: ['mixed', 'hot-keys'],
    sideClients: ['buckets', 'names'],
    node: { maxKeyBytesInMemory: 3_000, maxValueBytesInMemory: 0, separateValuesFrom: 3, ...UNREFUSED },
    limits: [
      'writesPerTurn',
      'excessValueBytes',
      'appliedBytesPerTurn',
      'unappliedEntries',
      'pageLoads',
      'pinnedPageBytes',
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
    node: { maxKeyBytesInMemory: 400_000, snapshotChunkBytes: 400, snapshotEveryEntries: 20, ...UNREFUSED },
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
    sideClients: ['buckets', 'crowds'],
    node: { expirySweepMs: 100, maxJoinedWrites: 1, maxRequests: 100_000 },
    change: limitEphemeralData,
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
    node: { removeDeadEntriesAfterMs: 1, persistentRevisionCleanupMs: 100, expirySweepMs: 100, ...UNREFUSED },
    limits: ['deadSearchLeaves', 'deadSearchNameBytes'],
  },
  history: {
    // Erasures succeed only without holds.
    bases: ['held-pasts', 'hot-keys'],
    sideClients: ['erasures'],
    node: {
      persistentRevisionRetentionCount: 18,
      persistentRevisionCleanupMs: 300,
      versionsPerBlock: 4,
      hotRevisions: 1,
      snapshotEveryEntries: 20,
      snapshotPercentOfRecords: 0,
    },
    change: withFewFaults,
    limits: [
      'historyPagesPerTurn',
      'blocksCleanedAtOnce',
      'dropsPerWrite',
      'maxHolds',
      'maxHoldsPerHolder',
      'maxWaitingHolds',
    ],
  },
  repair: {
    bases: ['damage'],
    sideClients: ['names'],
    change: flipTogether,
    limits: ['damagedRecords', 'recordsRepairedAtOnce', 'readsForPeers'],
  },
  sequences: {
    bases: ['hot-sequences'],
    sideClients: ['names', 'crowds'],
    node: { maxRequests: 100_000 },
    limits: ['sequenceBlocks', 'sequenceBlockSize', 'maxWaitingReservations'],
  },
  commits: {
    bases: ['mixed', 'transactions'],
    sideClients: ['pairs', 'bursts'],
    node: UNREFUSED,
    change: withFewFaults,
    limits: [
      'waitingFinishes',
      'oneRoundParts',
      'sharedCommitParts',
      'rememberedWriteBytes',
      'blockedScriptRuns',
      'planBytes',
      'joinedBytes',
      'scriptSlicesPerTurn',
      'scriptsResumedPerTurn',
      'intentsResolvedPerTurn',
      'maxBlockedOperations',
    ],
  },
  admission: {
    bases: ['hot-transactions'],
    sideClients: ['statements', 'listings'],
    node: { maxConcurrentSessions: 3, maxSessions: 100_000 },
    limits: [
      'listingRows',
      'shownValues',
      'reservedSlots',
      'priorityAgingMs',
      'maxQueuedAdmissions',
      'transactionLocks',
      'transactionLockBytes',
      'endedTransactions',
    ],
  },
  moves: {
    bases: ['ranges', 'range-transactions'],
    sideClients: ['inquiries'],
    node: { rangeMoveBatchKeys: 1, rangeMergeMinSize: 10, rangeSplitSettleWindowMs: 0 },
    limits: [
      'rangeMoveQuiesceTtlMs',
      'copyRounds',
      'rangeMoveBatchKeys',
      'rangeCommandTimeoutMs',
      'rangeRetireAfterMs',
    ],
  },
  'frozen ranges': {
    bases: ['range-transactions'],
    change: pauseWhenFrozen,
    limits: ['rangeMoveSettleTimeoutMs'],
  },
  splits: {
    bases: ['ranges'],
    sideClients: ['inquiries'],
    node: {
      rangeSplitThreshold: 2,
      rangeSplitSettleWindowMs: 300,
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
    change: letNodeLeave,
    limits: ['maxReplicaMoves', 'deadNodeAfterMs', 'drainTimeoutMs', 'placementTransfers', 'maxPromotionLag'],
  },
  entities: {
    bases: ['mixed', 'hot-keys'],
    hasEntities: true,
    // Only timers that are two sweeps away can stay on the disk.
    node: { expirySweepMs: 100 },
    limits: [
      'maxEntityMessages',
      'waitingMessageBytes',
      'entityWrites',
      'entityJobsPerTurn',
      'fullOutbox',
      'deliveries',
      'fanOutFrom',
      'fanOutDeliveries',
      'wakeUpsPerTurn',
      'timerSearchKeys',
      'timerBytes',
      'outboxBytes',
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
      'stepsAtOnce',
      'stepBytesAtOnce',
      'stepsInState',
      'replySearchKeys',
      'repliesRemovedAtOnce',
      'entityReserveBytes',
    ],
  },
};

const partOfSeed = takeTurns('parts with limits', Object.values(PARTS));

/** The length of the fault phase, in election timeouts. Moves of ranges and replicas need this long. */
const PACES = 30;

/** Draws the scenario of another profile, with a fault phase of this length. */
export type BaseOf = (base: Base, seed: number, paces: number) => KeyValueScenario;

export function reachLimits(seed: number, baseOf: BaseOf): KeyValueScenario {
  const part = partOfSeed(seed);
  return makeTiny(withBursts(busyIn(part, seed, baseOf)), halfOf(part.limits, seed));
}

export function halfOf(limits: readonly LimitName[], seed: number): readonly LimitName[] {
  const half = limits.filter((name) => sizesOf(seed)(`half of the limits: ${name}`, [false, true]));
  return half.length > 0 ? half : limits;
}

export function busyIn(part: Part, seed: number, baseOf: BaseOf): KeyValueScenario {
  const { bases, sideClients = [], hasEntities, node, change = (same) => same } = part;
  const busy = addSideClients(baseOf(sizesOf(seed)('base of the part', bases), seed, PACES), sideClients);
  const whole = hasEntities ? addEntities(busy) : busy;
  return change({ ...whole, settings: { ...whole.settings, node: { ...whole.settings.node, ...node } } });
}

/** Under all faults of a profile, few transactions commit, and so few of them meet each other. */
function withFewFaults(scenario: KeyValueScenario): KeyValueScenario {
  return { ...scenario, faults: scenario.faults.filter((_, i) => i % 4 === 3) };
}

/** Two followers miss all writes. They then have their links in turns, so each takes the other's place, and later resumes its transfer. */
function interruptTransfers(scenario: KeyValueScenario): KeyValueScenario {
  const { settings, network, workload } = scenario;
  const paceMs = settings.node.electionTimeoutMs;
  const cut = (node: number, from: number, until: number): Fault => ({
    type: 'Isolate',
    atMs: from * paceMs,
    untilMs: until * paceMs,
    target: { node },
  });
  return {
    ...scenario,
    nodes: 5,
    spares: 0,
    settings: { ...settings, partitions: 1, services: 0, readPercent: 0 },
    // A follower gets about ten chunks in one election timeout.
    network: { ...network, minDelayUs: 40 * paceMs, maxDelayUs: 50 * paceMs, slowChance: 0, lossChance: 0 },
    workload: { ...workload, clients: 6, operationsPerClient: 6, thinkMs: 1 },
    faults: [cut(4, 0, 18), cut(5, 0, 21), cut(4, 19, 24), cut(5, 22, 27), cut(4, 25, PACES)],
  };
}

/** The leader of each range stands still just after it has frozen the range. */
function pauseWhenFrozen(scenario: KeyValueScenario): KeyValueScenario {
  const { settings } = scenario;
  const ranges = present(settings.ranges, () => 'only a scenario with key ranges freezes any');
  const strikes = [1, 4, 2, 8].map(
    (paces) =>
      ({
        atMs: 0,
        after: 'frozen',
        how: 'pause',
        victim: 'actor',
        downMs: paces * settings.node.electionTimeoutMs,
      }) as const,
  );
  return withFewFaults({ ...scenario, settings: { ...settings, ranges: { ...ranges, strikes } } });
}

/** It is no internal limit, so `makeTiny` does not know it. */
function limitEphemeralData(scenario: KeyValueScenario): KeyValueScenario {
  if (sizesOf(scenario.seed)('room for ephemeral data', [false, true])) return scenario;
  const node = { ...scenario.settings.node, ephemeralBytes: 3_000 };
  return { ...scenario, settings: { ...scenario.settings, node } };
}

const FLIPS_TOGETHER = 6;

/** Several values of one node are damaged before its next check of the disk. */
function flipTogether(scenario: KeyValueScenario): KeyValueScenario {
  const { settings } = scenario;
  const bitFlips = (settings.bitFlips ?? [])
    .slice(-3)
    .flatMap((flip) =>
      Array.from(
        { length: FLIPS_TOGETHER },
        (_, i) => ({ ...flip, atMs: flip.atMs - i, in: 'value', restarts: false }) as const,
      ),
    );
  return { ...scenario, settings: { ...settings, bitFlips } };
}

/** The node must first give its replicas to others. If it still runs in the calm, it refuses the final requests. */
function letNodeLeave(scenario: KeyValueScenario): KeyValueScenario {
  const leave = {
    type: 'Leave',
    atMs: scenario.calm.atMs >>> 1,
    node: scenario.nodes,
    stopAfterMs: 2_000,
  } as const;
  const { finalRequests: _, ...workload } = scenario.workload;
  return { ...scenario, workload, faults: [...scenario.faults, leave].sort((a, b) => a.atMs - b.atMs) };
}
