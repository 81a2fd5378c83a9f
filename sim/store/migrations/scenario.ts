/** Converts the settings of the store's scenarios of releases 0.1.0 to 0.8.0. */

import { DEFAULT_TUNING, type FullTuning, type TunableName } from '../../../core/settings/tuning.js';
import { CLUSTER_VERSION } from '../../../core/versions/cluster-version.js';
import {
  isStored,
  withAbsentFields,
  withConverted,
  withoutFields,
  type Stored,
} from '../../scenario/migrations/stored.js';

/** A scenario that is older than a feature lacks its setting. These values turn the feature off. */
const BEFORE_FEATURES: Partial<FullTuning> = {
  hotRevisions: 16,
  scriptLockWaitMs: 0,
  maxJoinedWrites: 1,
  versionsPerBlock: 0,
  readFallbackMs: 0,
  appendFallbackMs: 0,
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

/** Switches of releases up to 0.8.0. A node always does what they turned on. */
const SWITCHES = [
  'shortCommits',
  'detectLostLocks',
  'namesItsRun',
  'checksReplicas',
  'oneRoundCommits',
  'savesTurns',
  'usesBackgroundLane',
];

/** Up to release 0.7.0, the value 0 turned these safeguards off. They get the defaults. */
const SAFEGUARDS: readonly TunableName[] = [
  'minAppendFallbackMs',
  'healthyAfterMs',
  'expirySweepMs',
  'diskStallMs',
  'scrubBytesPerSecond',
  'minFreeDiskBytes',
];

export function migrateStoreScenario(scenario: Stored): Stored {
  return withConverted(scenario, 'settings', (stored) => {
    const settings = withoutFields(withShortCommits(stored), SWITCHES);
    return withConverted(withConverted(settings, 'node', migrateNodeSettings), 'upgrade', migrateUpgrade);
  });
}

/** A scenario that had turned one-round commits off gets a limit that no such commit fits. */
function withShortCommits(settings: Stored): Stored {
  const { node, internalLimits = {} } = settings;
  if (!isStored(node) || node['oneRoundCommits'] !== 0 || !isStored(internalLimits)) return settings;
  return { ...settings, internalLimits: { ...internalLimits, oneRoundParts: 1 } };
}

/** Also for the options in the recording of a real node. */
export function migrateNodeSettings(node: Stored): Stored {
  const turnedOff = SAFEGUARDS.filter((name) => node[name] === 0);
  return withAbsentFields(withoutFields(node, [...SWITCHES, ...turnedOff]), FOR_ABSENT);
}

/** A running node knows only the previous cluster version. */
function migrateUpgrade(upgrade: Stored): Stored {
  const { from } = upgrade;
  const previous = CLUSTER_VERSION - 1;
  return typeof from === 'number' && from >= 1 && from < previous ? { ...upgrade, from: previous } : upgrade;
}
