/**
 * The cluster version says which formats the nodes use, between each other and on their disks. A cluster that an earlier release created
 * keeps its version until its upgrade is finalized (`actors/membership/upgrade.ts`).
 */

import type { WriteNumber } from '../machine/units.js';

/**
 * The features that each cluster version enables. A new feature that changes what nodes send, propose or store is added to the
 * newest row while that is not released, and to a new row afterwards.
 */
export const CLUSTER_VERSIONS = {
  1: {
    release: 'release 0.1.0 (commit d69ba8f)',
    protocol: 3,
    dataFormat: 2,
    backupFormat: 1,
    features: [],
  },
  2: {
    release: 'release 0.1.0 (commit 8f834b8c)',
    protocol: 8,
    dataFormat: 7,
    backupFormat: 2,
    features: ['entities', 'historyHolds', 'yieldingTransactions', 'statementSnapshots', 'partitionMap'],
  },
  3: {
    release: 'release 0.2.0',
    protocol: 10,
    dataFormat: 10,
    backupFormat: 3,
    features: [
      // Retention for a prefix, set at run time, and `erase`.
      'retentionPolicies',
      // Dead keys and locks are reclaimed, and scans skip them. Locks and sequences are paged.
      'deadEntries',
      // A replicated clock for leases, which log entries advance, and expiries that say when they were due.
      'leaseClock',
      // Times to live and leases of more than 2^31 - 1 ms.
      'longLeases',
      // Keys remember the expiries that extensions have replaced.
      'expiryHistory',
      // The leader of the meta partition may take over the leadership of all partitions.
      'leadersTogether',
      // Several writes in one command.
      'joinedWrites',
      // Entities send, call, publish and destroy, and their timers have names and dates.
      'entityMessages',
      // Superseded versions are archived in blocks that the keys of a partition share.
      'versionBlocks',
    ],
  },
  4: {
    release: 'release 0.3.0',
    protocol: 11,
    dataFormat: 11,
    backupFormat: 4,
    features: [
      // A partition remembers under which prefixes it has removed keys.
      'removalsByPrefix',
      // Backups have the retention policies.
      'policiesInBackups',
      // The record of an entity has a digest of the message as the client sent it.
      'sentDigests',
      // Replicas give each other records and states that are damaged on a disk.
      'repair',
      // Entities have rows (keys next to their record) for long outboxes, the journals of workflows, and the replies for
      // idempotency keys. An outbox keeps a result whose handler has failed.
      'entityRows',
    ],
  },
  5: {
    release: 'release 0.4.0',
    protocol: 12,
    dataFormat: 12,
    backupFormat: 5,
    features: [
      // Workflow runs record the inputs of their steps, and the version of the rules under which they began. They take the
      // `accept` command, and tell a child run why they stop waiting for it.
      'recordedInputs',
      // A message that fails does not use up its idempotency key.
      'reusableKeys',
    ],
  },
  6: {
    release: 'release 0.5.0',
    protocol: 13,
    dataFormat: 13,
    backupFormat: 6,
    features: [
      // Workflow runs derive idempotency keys from inputs, abort the losers of races, and look for cycles of children.
      'keysFromInputs',
      // The deletion that erases an entity names the revision that it expects.
      'conditionalErasures',
      // A node passes on a message between entities for a node that cannot reach the target's leader.
      'relays',
    ],
  },
  7: {
    release: 'release 0.6.0',
    protocol: 14,
    dataFormat: 14,
    backupFormat: 7,
    features: [
      // The nodes of a replicated service send and store how much each has written, to notice an older copy of a folder.
      'folderMarks',
      // Effects name their idempotency keys, and a resumed run asks its failed children again.
      'namedKeys',
      // A later `keepMs` removes the runs that have ended before it.
      'laterKeepMs',
      // The log of a replicated service has the results of commands. Its state has timers, calls of effects and used keys.
      'replicatedResults',
      // A transaction is committed as soon as all its partitions are prepared.
      'oneRoundCommits',
    ],
  },
  8: {
    release: 'release 0.7.0',
    protocol: 15,
    dataFormat: 15,
    backupFormat: 8,
    features: [
      // A migration of a replicated service converts the commands of its timers and open calls.
      'convertedAgendas',
      // The times to live that a transaction gives count from its prepare.
      'leasesFromPrepare',
      // The partition map names the cause of a move that is undone.
      'undoCauses',
      // Nodes probe each other, avoid unhealthy leaders, and pass messages on around a bad link.
      'nodeHealth',
      // A watch of a replicated service runs only when what it has read changes, and its request may wait for long.
      'selectiveWatches',
      // A replicated service has any number of open calls. An operator can retry and drop calls and timers, and reset its time.
      'mendedAgendas',
    ],
  },
  9: {
    release: 'release 0.8.0',
    protocol: 16,
    dataFormat: 16,
    backupFormat: 9,
    features: [
      // Deletions and extensions of keys have conditions.
      'conditionalChanges',
      // A commit validates the read of a bucket without the keys of nested buckets.
      'bucketObservations',
      // The expiry of a key is a change that watches deliver.
      'toldExpiries',
      // An extension of a key has a timestamp, and a commit checks the expiry of each key that it has read.
      'validatedExpiry',
      // A request for a lock names the claim of its handle, and a lock keeps the leases that earlier claims count on.
      'lockClaims',
      // A write carries its client's mark, and is refused if the retry records since then are gone.
      'marks',
      // Backups have the leases of held locks.
      'locksInBackups',
      // A key also ends by its date, unless it is marked as undated. Probes carry clocks.
      'keyDates',
      // A sequence keeps the allocation of each idempotency key in a row, for its whole time.
      'allocationRows',
      // Replicas compare the digests of their states, and a snapshot says whether its state came from a peer.
      'comparedStates',
      // A state and its blocks of old versions say whether `hotRevisions` has ever had another value than 1.
      'ownBlocks',
      // A node tells the others that its disk is almost full, and their leaders refuse new data for it.
      'fullDisks',
      // The record of an entity has the digest of the shape of `initial`.
      'entityShapes',
      // A replicated service keeps idempotency keys by user. The header `Idempotency-Key` is itself the key, and not its digest with the command.
      'userKeys',
    ],
  },
} as const;

/** Says which formats the nodes of a cluster use. */
export type ClusterVersion = keyof typeof CLUSTER_VERSIONS;
export type Feature = (typeof CLUSTER_VERSIONS)[ClusterVersion]['features'][number];

/** Oldest first. */
export const KNOWN_VERSIONS = Object.keys(CLUSTER_VERSIONS).map(Number) as readonly ClusterVersion[];
/** The oldest cluster version whose data this program reads. Its partitions archive revisions by other rules. */
export const FIRST_CLUSTER_VERSION = 1;
/** The oldest cluster version at which a node runs. A folder of an earlier one is converted to it when it is opened. */
export const PREVIOUS_VERSION = 8;
/** The version of a new cluster, and of an upgraded one after it is finalized. */
export const CLUSTER_VERSION = 9;

/** The cluster version that enables each feature. */
const ENABLED_FROM = Object.fromEntries(
  Object.entries(CLUSTER_VERSIONS).flatMap(([version, { features }]) =>
    features.map((feature) => [feature, Number(version)]),
  ),
) as Readonly<Record<Feature, number>>;

/** The part of a node's membership state from which the cluster version follows. */
interface Versioned {
  readonly upgrade?: Upgrade;
}

/**
 * Whether this node may propose, send and store the data that a feature needs. It works on every thread, and never changes back
 * to false.
 *
 * Nodes finalize an upgrade at different moments. So the rules that apply a command must depend on the command alone, and never
 * on this function.
 */
export function isEnabled(
  turn: { readonly published: { readonly membership: { readonly state: Versioned } } },
  feature: Feature,
): boolean {
  return hasFeature(turn.published.membership.state, feature);
}

/** Like `isEnabled`, outside a turn, for the `membership` of a node's state. */
export function hasFeature(membership: Versioned, feature: Feature): boolean {
  return isInVersion(versionInUse(membership), feature);
}

export function isInVersion(version: ClusterVersion, feature: Feature): boolean {
  return ENABLED_FROM[feature] <= version;
}

export function versionInUse({ upgrade }: Versioned): ClusterVersion {
  return upgrade?.phase === 'pending' ? (upgrade.version ?? FIRST_CLUSTER_VERSION) : CLUSTER_VERSION;
}

/** Whether the cluster began at the first version. Its log may then have commands that must be applied by the rules of that version. */
export function beganAtFirstVersion({ upgrade }: Versioned): boolean {
  return upgrade !== undefined && upgrade.beganLater !== true;
}

/** Names the release whose newest cluster version this is. Two releases call themselves 0.1.0, so the name has the commit. */
export function releaseOf(version: number): string {
  return version in CLUSTER_VERSIONS
    ? CLUSTER_VERSIONS[version as ClusterVersion].release
    : `a later release (cluster version ${version})`;
}

/** The storage key of `StoredClusterVersion`. */
export const CLUSTER_VERSION_RECORD = 'cluster-version';

/** An upgrade to this version is finalized. A cluster that was never upgraded has no such record. */
export interface StoredClusterVersion {
  readonly type: 'ClusterVersion';
  readonly version: number;
  /** The cluster was created at a later version than `FIRST_CLUSTER_VERSION`. */
  readonly beganLater?: true;
}

/** `pending` while a node uses a cluster version before `CLUSTER_VERSION`. */
export type UpgradePhase = 'pending' | 'finalized';

/** The upgrade state of a node in a cluster that an earlier release created. */
export interface Upgrade {
  readonly phase: UpgradePhase;
  /** The disk write that stores the version; 0 if it was stored before this start of the node. */
  readonly write: WriteNumber;
  /** The cluster version in use. Read it with `versionInUse`. */
  readonly version?: ClusterVersion;
  /** The version on the disk until `write` is durable. */
  readonly before?: ClusterVersion;
  /** The cluster was created at a later version than `FIRST_CLUSTER_VERSION`. */
  readonly beganLater?: true;
}

/** Whether a node still uses the formats of an earlier release. */
export function isUpgradePending(state: { readonly membership: Versioned }): boolean {
  return state.membership.upgrade?.phase === 'pending';
}
