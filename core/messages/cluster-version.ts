/**
 * The cluster version says which formats the nodes use, between each other and on their disks. A cluster that the previous release created
 * keeps the previous version until its upgrade is finalized (`actors/membership/upgrade.ts`).
 */

import type { WriteNumber } from '../machine/units.js';

/**
 * What each cluster version enables. A new feature that changes what nodes send, propose or store is added to the newest row while that
 * is not released, and to a new row afterwards.
 */
export const CLUSTER_VERSIONS = {
  1: {
    release: '0.1.0 (d69ba8f)',
    protocol: 3,
    dataFormat: 2,
    backupFormat: 1,
    features: [],
  },
  2: {
    release: '0.1.0 (8f834b8c)',
    protocol: 8,
    dataFormat: 7,
    backupFormat: 2,
    features: ['entities', 'historyHolds', 'yieldingTransactions', 'statementSnapshots', 'partitionMap'],
  },
  3: {
    release: '0.2.0',
    protocol: 9,
    dataFormat: 8,
    backupFormat: 3,
    features: [
      // Retention for a prefix, set at run time; `compact` and `erase`.
      'retentionPolicies',
      // Dead keys and locks are reclaimed, and scans skip them. Locks and sequences are paged.
      'deadEntries',
    ],
  },
} as const;

export type Feature = (typeof CLUSTER_VERSIONS)[keyof typeof CLUSTER_VERSIONS]['features'][number];

/** The cluster version that enables each feature. */
const ENABLED_FROM = Object.fromEntries(
  Object.entries(CLUSTER_VERSIONS).flatMap(([version, { features }]) =>
    features.map((feature) => [feature, Number(version)]),
  ),
) as Readonly<Record<Feature, number>>;

/** The part of a node's state, or of what its actors publish, that has the cluster version. */
interface Versioned {
  readonly upgrade?: Upgrade;
}

/**
 * Whether this node may propose, send and store what a feature needs. It works on every thread, and never changes back to false.
 *
 * Nodes finalize at different moments. So the rules that apply a command must depend on the command alone, and never on this.
 */
export function isEnabled(
  turn: { readonly published: { readonly membership: { readonly state: Versioned } } },
  feature: Feature,
): boolean {
  return hasFeature(turn.published.membership.state, feature);
}

/** The same outside a turn, for the `membership` of a node's state. */
export function hasFeature({ upgrade }: Versioned, feature: Feature): boolean {
  return upgrade?.phase !== 'pending' || ENABLED_FROM[feature] <= PREVIOUS_CLUSTER_VERSION;
}

/** The formats of release 0.1.0. */
export const PREVIOUS_CLUSTER_VERSION = 1;
export const CLUSTER_VERSION = 2;
export type ClusterVersion = typeof PREVIOUS_CLUSTER_VERSION | typeof CLUSTER_VERSION;

/** The storage key of `StoredClusterVersion`. */
export const CLUSTER_VERSION_RECORD = 'cluster-version';

/** The previous release created this cluster, and the upgrade is finalized. A cluster that began at the current version has no such record. */
export interface StoredClusterVersion {
  readonly type: 'ClusterVersion';
  readonly version: number;
}

export type UpgradePhase = 'pending' | 'finalized';

/** How far a node is, in a cluster that the previous release created. */
export interface Upgrade {
  readonly phase: UpgradePhase;
  /** The write that stores the phase; 0 for one of an earlier run. */
  readonly write: WriteNumber;
}

/** Whether a node still uses the formats of the previous release. */
export function isUpgradePending(state: { readonly membership: { readonly upgrade?: Upgrade } }): boolean {
  return state.membership.upgrade?.phase === 'pending';
}
