/** The server's part of a cluster upgrade: the options that follow from its data folder, and its log messages. */

import { recoverUpgrade } from '../../../core/actors/membership/upgrade.js';
import type { NodeOptions } from '../../../core/settings/options.js';
import type { StoredRecord } from '../../../core/machine/machine.js';
import {
  CLUSTER_VERSION,
  versionInUse,
  type ClusterVersion,
} from '../../../core/versions/cluster-version.js';
import type { Stored } from '../../../core/messages/disk.js';
import type { NodeState } from '../../../core/node/state.js';
import type { Log } from '../../adapter/support/log.js';
import { logFinalized, warnIfPending } from '../../adapter/upgrades/reporting.js';

export interface NodeUpgrade {
  readonly nodeOptions: Pick<NodeOptions, 'clusterVersion'>;
  readonly transportOptions: {
    readonly clusterVersion: ClusterVersion;
    readonly isUpgraded: boolean;
  };
  /** Must be called with the state after every step, before the messages of that step are sent. */
  follow(state: NodeState, transport: { endPreviousProtocol(clusterVersion: ClusterVersion): void }): void;
}

export function clusterVersionOf(state: NodeState): ClusterVersion {
  return versionInUse(state.membership);
}

/** @param ofFolder the cluster version with which the data folder was opened. */
export function nodeUpgrade(
  ofFolder: ClusterVersion | undefined,
  stored: readonly StoredRecord<Stored>[],
  log: Log,
): NodeUpgrade {
  const nodeOptions =
    ofFolder !== undefined && ofFolder < CLUSTER_VERSION ? { clusterVersion: ofFolder } : {};
  const upgrade = recoverUpgrade(nodeOptions, stored);
  const atStart = upgrade === undefined ? {} : { upgrade };
  let clusterVersion = versionInUse(atStart);
  let isUpgraded = upgrade !== undefined;
  warnIfPending(clusterVersion, log);
  return {
    nodeOptions,
    transportOptions: { clusterVersion, isUpgraded },
    follow(state, transport) {
      const before = clusterVersion;
      clusterVersion = clusterVersionOf(state);
      if (clusterVersion === before && isUpgraded === (state.membership.upgrade !== undefined)) return;
      isUpgraded = true;
      transport.endPreviousProtocol(clusterVersion);
      if (clusterVersion !== before) logFinalized({ before, clusterVersion }, log);
    },
  };
}
