/**
 * The limits of a node, and the tiny values that storms give them. Every setting and every internal limit takes part, unless it is
 * listed as no limit. So a new one needs no entry here.
 */

import type { Tunable } from '../../../core/machine/tunable.js';
import { INTERNAL_LIMIT_NAMES, type InternalLimitName } from '../../../core/settings/internal-limits.js';
import { NODE_TUNING, TUNABLE_NAMES, type TunableName } from '../../../core/settings/tuning.js';
import { tinyValuesByUnit } from '../../faults/tiny-values.js';

export type LimitName = TunableName | InternalLimitName;

const NO_LIMITS: readonly TunableName[] = [
  // A scenario draws these timeouts and periods together, in proportion to its network and its disks.
  'heartbeatIntervalMs',
  'electionTimeoutMs',
  'leaseMs',
  'readFallbackMs',
  'appendFallbackMs',
  'maxClockDriftPercent',
  'maxClockErrorMs',
  'quiesceAfterMs',
  'diskStallMs',
  'requestTimeoutMs',
  'forwardTimeoutMs',
  'intentGraceMs',
  'settleWaitMs',
  'scriptLockWaitMs',
  'expirySweepMs',
  'placementIntervalMs',
  'placementSettleMs',
  'rangeCollectionIntervalMs',
  'rangeSplitLoadPollIntervalMs',
  'rebalanceIntervalMs',
  'loadReportIntervalMs',
  // These choose a policy, and have profiles of their own.
  'persistentRevisionRetentionCount',
  'persistentRevisionRetentionAgeMs',
  'persistentRevisionCleanupMs',
  'removeDeadEntriesAfterMs',
  'replicationFactor',
  'rangeSplitThreshold',
  'rangeSplitLoadThreshold',
  // The default is the smallest value.
  'hotRevisions',
  // Faults fill the disk and the heap.
  'minFreeDiskBytes',
  'maxHeapPercent',
  // Only the host reads these.
  'scrubBytesPerSecond',
  'entityTimeLimitMs',
];

export const LIMIT_NAMES: readonly LimitName[] = [
  ...TUNABLE_NAMES.filter((name) => !NO_LIMITS.includes(name) && !isSwitch(NODE_TUNING[name])),
  ...INTERNAL_LIMIT_NAMES,
];

/** The limits for which the values of their unit would allow no work, or would never be reached. */
const OWN_VALUES: Readonly<Partial<Record<LimitName, readonly number[]>>> = {
  // A request is refused if this number of writes comes between its start and its entry.
  retryWindow: [6, 12, 16, 24],
  // A commit of one round has at least two.
  oneRoundParts: [1, 2],
  sharedCommitParts: [2, 3],
  // Room for one write, or a few, in each of the two generations.
  rememberedWriteBytes: [1, 600, 2_000],
  maxUncommittedBytes: [400, 1_000],
  snapshotEveryEntries: [2, 5],
  snapshotChunkBytes: [80, 400],
  maxJoinedWrites: [2, 3],
  maxSnapshotsSending: [1],
  maxSnapshotsReceiving: [1],
  maxSnapshotsWriting: [1],
  maxHoldsPerHolder: [1],
  // One entity gets a small part of it.
  entityReserveBytes: [1 << 14],
  // The host may fill half of this list.
  damagedRecords: [2, 4],
  rangeSplitLoadMinQueueDepth: [0],
  rangeSplitLoadWindowMs: [300],
  rangeMoveQuiesceTtlMs: [100, 500],
  deadNodeAfterMs: [500, 1_000],
  drainTimeoutMs: [100, 1_000],
  maxPartitions: [3, 4],
  rangeMaxRangesPerKeySpace: [2],
};

export function tinyValuesOf(name: LimitName): readonly number[] {
  return OWN_VALUES[name] ?? tinyValuesByUnit(name);
}

export function isSetting(name: LimitName): name is TunableName {
  return name in NODE_TUNING;
}

function isSwitch({ least, most }: Tunable): boolean {
  return least === 0 && most === 1;
}
