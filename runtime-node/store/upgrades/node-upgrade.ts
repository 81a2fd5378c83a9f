/** The server's part of a cluster upgrade: the options that follow from its data folder, and its log messages. */

import { recoverUpgrade } from '../../../core/actors/membership/upgrade.js';
import type { NodeOptions } from '../../../core/settings/options.js';
import type { StoredRecord } from '../../../core/machine/machine.js';
import type { NodeId } from '../../../core/machine/units.js';
import {
  CLUSTER_VERSION,
  versionInUse,
  type ClusterVersion,
} from '../../../core/versions/cluster-version.js';
import type { Stored } from '../../../core/messages/disk.js';
import type { NodeState } from '../../../core/node/state.js';
import { announcesUpgrade } from '../../../core/node/upgrade-mail.js';
import type { Log } from '../../support/log.js';
import { saySeldom } from '../../support/rate-limited-log.js';
import { logFinalized, warnIfPending } from '../../upgrades/reporting.js';

export interface NodeUpgrade {
  readonly nodeOptions: Pick<NodeOptions, 'clusterVersion'>;
  readonly transportOptions: {
    readonly clusterVersion: ClusterVersion;
    readonly isUpgraded: boolean;
    readonly onPendingPeer: (peer: NodeId) => void;
  };
  /** Must be called with the state after every step, before the messages of that step are sent. */
  follow(state: NodeState, transport: { endPreviousProtocol(clusterVersion: ClusterVersion): void }): void;
}

const HINT_INTERVAL_MS = 30_000;

export function clusterVersionOf(state: NodeState): ClusterVersion {
  return versionInUse(state.membership);
}

/** @param ofFolder the cluster version with which the data folder was opened. */
export function nodeUpgrade(
  ofFolder: ClusterVersion | undefined,
  stored: readonly StoredRecord<Stored>[],
  log: Log,
): NodeUpgrade {
  const hints = saySeldom(HINT_INTERVAL_MS);
  const nodeOptions =
    ofFolder !== undefined && ofFolder < CLUSTER_VERSION ? { clusterVersion: ofFolder } : {};
  const upgrade = recoverUpgrade(nodeOptions, stored);
  const atStart = upgrade === undefined ? {} : { upgrade };
  let clusterVersion = versionInUse(atStart);
  let isUpgraded = announcesUpgrade(atStart);
  let isSeeking = false;
  warnIfPending(clusterVersion, log);
  return {
    nodeOptions,
    transportOptions: {
      clusterVersion,
      isUpgraded,
      onPendingPeer(peer) {
        if (!isSeeking) return;
        hints.about('pending', () =>
          log.warn(
            { peer },
            `this node has no data, and the upgrade of node ${peer} is pending: it can take part after \`wavetank upgrade finalize\`. ` +
              'To add a node before that, start it with a new --id, an empty folder and --join, while the seeds run',
          ),
        );
      },
    },
    follow(state, transport) {
      isSeeking = state.identity?.phase === 'seeking';
      const before = clusterVersion;
      clusterVersion = clusterVersionOf(state);
      if (clusterVersion === before && isUpgraded === announcesUpgrade(state.membership)) return;
      isUpgraded = true;
      transport.endPreviousProtocol(clusterVersion);
      if (clusterVersion !== before) logFinalized({ before, clusterVersion }, log);
    },
  };
}
