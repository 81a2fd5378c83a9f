/** Converts the settings of the store's scenarios of releases 0.1.0 to 0.7.0. */

import { DEFAULT_TUNING, type FullTuning, type TunableName } from '../../../core/settings/tuning.js';
import { withAbsentFields, withConverted, type Stored } from '../../scenario/migrations/stored.js';

/** A scenario that is older than a feature lacks its setting. These values turn the feature off. */
const BEFORE_FEATURES: Partial<FullTuning> = {
  hotRevisions: 16,
  shortCommits: 0,
  oneRoundCommits: 0,
  scriptLockWaitMs: 0,
  detectLostLocks: 0,
  maxJoinedWrites: 1,
  versionsPerBlock: 0,
  readFallbackMs: 0,
  appendFallbackMs: 0,
  minAppendFallbackMs: 0,
  healthyAfterMs: 0,
};

/** The traces that the first release shipped lack these settings too. They get the defaults. */
const LATER_LIMITS: readonly TunableName[] = [
  'persistentRevisionRetentionCount',
  'persistentRevisionRetentionAgeMs',
  'persistentRevisionCleanupMs',
  'maxBlockedOperations',
  'intentGraceMs',
  'maxUnsettledTransactions',
  'maxConcurrentSessions',
  'maxConcurrentScripts',
  'reservedSlots',
  'priorityAgingMs',
  'maxQueuedAdmissions',
  'separateValuesFrom',
  'maxValueBytesInMemory',
  'maxValueReads',
  'snapshotEveryValueBytes',
  'maxOpenReads',
  'expirySweepMs',
  'sequenceBlockSize',
  'maxWaitingReservations',
];

const FOR_ABSENT: Stored = {
  ...BEFORE_FEATURES,
  ...Object.fromEntries(LATER_LIMITS.map((name) => [name, DEFAULT_TUNING[name]])),
};

export function migrateStoreScenario(scenario: Stored): Stored {
  return withConverted(scenario, 'settings', (settings) => withConverted(settings, 'node', migrateNode));
}

function migrateNode(node: Stored): Stored {
  return withAbsentFields(node, FOR_ABSENT);
}
