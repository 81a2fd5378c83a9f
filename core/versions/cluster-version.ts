/**
 * The cluster version says which formats the nodes use, between each other and on their disks. A cluster of the previous release
 * keeps its version until its upgrade is finalized (`actors/membership/upgrade.ts`).
 */

import type { WriteNumber } from '../machine/units.js';
import { FEATURES, type Feature } from './features.js';

/** The release that brought each cluster version, and its formats. The rows of earlier versions identify stored data and old peers. */
export const CLUSTER_VERSIONS = {
  1: { release: 'release 0.1.0 (commit d69ba8f)', protocol: 3, dataFormat: 2, backupFormat: 1 },
  2: { release: 'release 0.1.0 (commit 8f834b8c)', protocol: 8, dataFormat: 7, backupFormat: 2 },
  3: { release: 'release 0.2.0', protocol: 10, dataFormat: 10, backupFormat: 3 },
  4: { release: 'release 0.3.0', protocol: 11, dataFormat: 11, backupFormat: 4 },
  5: { release: 'release 0.4.0', protocol: 12, dataFormat: 12, backupFormat: 5 },
  6: { release: 'release 0.5.0', protocol: 13, dataFormat: 13, backupFormat: 6 },
  7: { release: 'release 0.6.0', protocol: 14, dataFormat: 14, backupFormat: 7 },
  8: { release: 'release 0.7.0', protocol: 15, dataFormat: 15, backupFormat: 8 },
  9: { release: 'release 0.8.0', protocol: 16, dataFormat: 16, backupFormat: 9 },
  10: { release: 'release 0.9.0', protocol: 17, dataFormat: 17, backupFormat: 10 },
} as const;

/** Says which formats the nodes of a cluster use. */
export type ClusterVersion = 9 | 10;
export type KnownVersion = keyof typeof CLUSTER_VERSIONS;

/** Oldest first. */
export const KNOWN_VERSIONS = Object.keys(CLUSTER_VERSIONS).map(Number) as readonly KnownVersion[];
/** The oldest cluster version whose data this program reads. Its partitions archive revisions by other rules. */
export const FIRST_CLUSTER_VERSION = 1;
/** The oldest cluster version at which a node runs. A folder of an earlier one is converted to it when it is opened. */
export const PREVIOUS_VERSION = 9;
/** The version of a new cluster, and of an upgraded one after it is finalized. */
export const CLUSTER_VERSION = 10;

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
  return FEATURES[feature] <= version;
}

export function versionInUse({ upgrade }: Versioned): ClusterVersion {
  return upgrade?.version ?? CLUSTER_VERSION;
}

/** Whether the cluster began at the first version. Its log may then have commands that must be applied by the rules of that version. */
export function beganAtFirstVersion({ upgrade }: Versioned): boolean {
  return upgrade !== undefined && upgrade.beganLater !== true;
}

/** Names the release whose newest cluster version this is. Two releases call themselves 0.1.0, so the name has the commit. */
export function releaseOf(version: number): string {
  return version in CLUSTER_VERSIONS
    ? CLUSTER_VERSIONS[version as KnownVersion].release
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
  readonly version: ClusterVersion;
  /** The version on the disk until `write` is durable. */
  readonly before?: ClusterVersion;
  /** The cluster was created at a later version than `FIRST_CLUSTER_VERSION`. */
  readonly beganLater?: true;
}

/** Whether a node still uses the formats of an earlier release. */
export function isUpgradePending(state: { readonly membership: Versioned }): boolean {
  return state.membership.upgrade?.phase === 'pending';
}
