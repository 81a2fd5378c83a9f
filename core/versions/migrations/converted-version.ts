/** Releases before 0.8.0: the record that a folder of the store gets when it is converted. */

import { FIRST_CLUSTER_VERSION, PREVIOUS_VERSION, type StoredClusterVersion } from '../cluster-version.js';

/**
 * The record keeps whether the cluster began at the first version, because the entries of that time have their own rule.
 *
 * @param ofFormat the cluster version of the folder's format.
 * @param stored the record of an earlier finalization.
 * @returns undefined if the folder needs no conversion.
 */
export function convertedVersion(
  ofFormat: number,
  stored: StoredClusterVersion | undefined,
): StoredClusterVersion | undefined {
  if (Math.max(ofFormat, stored?.version ?? 0) >= PREVIOUS_VERSION) return undefined;
  const beganLater = stored === undefined ? ofFormat > FIRST_CLUSTER_VERSION : stored.beganLater === true;
  return { type: 'ClusterVersion', version: PREVIOUS_VERSION, ...(beganLater && { beganLater }) };
}
