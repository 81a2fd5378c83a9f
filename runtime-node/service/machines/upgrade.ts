/**
 * The cluster version of a node that runs a user's machine. The messages and records are the user's, so the host keeps the version:
 * in the identity of the data folder, and in the hello.
 *
 * A node finalizes when it is asked to (`upgrade-routes.ts`), or when it gets the hello of a node that has. It first makes the
 * version durable, and then replaces its connections, so each later message follows a hello with the new version. A node that gets
 * such a hello drops all messages until it has finalized too. So no folder that an earlier release would open gets data in a new
 * format, whichever nodes crash.
 */

import { CLUSTER_VERSION, type ClusterVersion } from '../../../core/versions/cluster-version.js';
import type { TransportPort } from '../../adapter/host/host.js';
import type { ScrubbedStorage } from '../../adapter/storage/open.js';
import type { Log } from '../../adapter/support/log.js';
import { reasonOf } from '../../adapter/support/reason.js';
import { clusterVersionIn, type Hello } from '../../adapter/transport/hello.js';
import type { TransportOptions } from '../../adapter/transport/options.js';
import { logFinalized, warnIfPending } from '../../adapter/upgrades/reporting.js';

export interface MachineUpgrade {
  readonly transportOptions: Pick<TransportOptions<unknown>, 'clusterVersion' | 'isUpgraded'>;
  /** The durable cluster version. */
  readonly version: () => ClusterVersion;
  /** The transport as the host must use it. */
  around(transport: UpgradedTransport): TransportPort<unknown>;
  /** Resolves when the version is durable, or the node has stopped. */
  finalize(version: ClusterVersion): Promise<void>;
  readonly close: () => Promise<void>;
}

/** The part of `Transport` that an upgrade needs. */
interface UpgradedTransport extends TransportPort<unknown> {
  endPreviousProtocol(version: ClusterVersion): void;
  renew(): void;
  followHellos(listener: (hello: Hello) => void): void;
}

export interface UpgradeHooks {
  readonly log: Log;
  /** Called before the machine gets any message of the new version. */
  readonly finalized: (version: ClusterVersion) => void;
  /** The folder cannot be written. */
  readonly stopFor: (reason: string) => void;
}

export function createMachineUpgrade(
  storage: Pick<ScrubbedStorage<unknown>, 'wasFinalized' | 'finalize'>,
  atStart: ClusterVersion,
  { log, finalized, stopFor }: UpgradeHooks,
): MachineUpgrade {
  let version = atStart;
  /** It is later than `version` while the folder is written. */
  let wanted = atStart;
  let switching = Promise.resolve();
  let transport: UpgradedTransport | undefined;
  let isClosed = false;
  warnIfPending(version, log);

  function finalize(later: ClusterVersion): Promise<void> {
    if (later <= wanted || isClosed) return switching;
    wanted = later;
    switching = switching
      .then(() => switchTo(later))
      .catch((error: unknown) => stopFor(`the cluster version cannot be stored: ${reasonOf(error)}`));
    return switching;
  }

  async function switchTo(later: ClusterVersion): Promise<void> {
    await storage.finalize(later);
    logFinalized({ before: version, clusterVersion: later }, log);
    version = later;
    transport?.endPreviousProtocol(later);
    transport?.renew();
    finalized(later);
  }

  function onHello(hello: Hello): void {
    const theirs = clusterVersionIn(hello);
    if (hello.isUpgraded === true && theirs === CLUSTER_VERSION) void finalize(theirs);
  }

  return {
    transportOptions: {
      clusterVersion: version,
      isUpgraded: storage.wasFinalized,
    },
    version: () => version,
    around(opened) {
      transport = opened;
      opened.followHellos(onHello);
      return {
        send: (to, messages) => opened.send(to, messages),
        start: (receive) =>
          opened.start((from, messages) => {
            if (version === wanted) receive(from, messages);
          }),
      };
    },
    finalize,
    close() {
      isClosed = true;
      return switching;
    },
  };
}
