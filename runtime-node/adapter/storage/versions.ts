/**
 * The cluster version of a data folder. While an upgrade is pending, the folder keeps the format of the previous release, so that
 * release can still be started on it. An older folder is first converted to that format (`migrations`).
 */

import type { StorageChange, StoredRecord } from '../../../core/machine/machine.js';
import {
  CLUSTER_VERSION,
  CLUSTER_VERSION_RECORD,
  CLUSTER_VERSIONS,
  PREVIOUS_VERSION,
  type ClusterVersion,
  type StoredClusterVersion,
} from '../../../core/versions/cluster-version.js';
import type { Found } from './examine.js';
import type { FormatFile } from './format-file.js';
import { clusterVersionOfFolder, type DataIdentity } from './identity.js';

/** @opaque */
export interface VersionOptions<Stored> {
  /** A folder of an earlier release gets the current format only when its upgrade is finalized. Without this, it gets it at once. */
  readonly keepsOldFormat?: boolean;
  /** Gives the cluster version at which a new folder begins. Default: the current one. */
  readonly versionOfNewFolder?: () => Promise<ClusterVersion>;
  /** The machine keeps a `StoredClusterVersion` in the log, as the store does. */
  readonly storesVersion?: boolean;
  /** Gets the records of a folder that is about to be converted. If it throws, the folder's release can still open it. */
  readonly beforeConversion?: (
    stored: readonly StoredRecord<Stored>[],
    identity: DataIdentity,
  ) => Promise<void>;
}

/** The cluster version in whose format the folder is opened. */
export async function versionToOpen<Stored>(
  found: Found,
  { keepsOldFormat, versionOfNewFolder }: VersionOptions<Stored>,
): Promise<ClusterVersion> {
  if (found.type === 'New') return (await versionOfNewFolder?.()) ?? CLUSTER_VERSION;
  const isPending = keepsOldFormat === true && clusterVersionOfFolder(found.identity) < CLUSTER_VERSION;
  return isPending ? PREVIOUS_VERSION : CLUSTER_VERSION;
}

/** If the changes store a cluster version, raises the folder's format to that version's. */
export function followVersion<Stored>(
  formatFile: FormatFile,
  changes: readonly StorageChange<Stored>[],
): Promise<void> | undefined {
  const put = changes.findLast((change) => change.type === 'Put' && change.key === CLUSTER_VERSION_RECORD);
  if (put?.type !== 'Put') return undefined;
  const { version } = put.value as StoredClusterVersion;
  return formatFile.raiseBeforeRecord(CLUSTER_VERSIONS[version as ClusterVersion].dataFormat);
}
