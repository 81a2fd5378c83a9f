/** Rebuilds a replicated service from the data folders of its surviving nodes. */

import { randomBytes } from 'node:crypto';

import { recoverReplica } from '../../../core/recovery/replicated.js';
import { RecoveryRefused } from '../../../core/recovery/survivors.js';
import { MissingCode, type Code } from '../../../core/replicated/code.js';
import type { Stored } from '../../../core/replicated/records.js';
import { fullClusterName, REPLICATED } from '../../service/machines/cluster-name.js';
import { acceptsOtherState } from '../../service/machines/settings.js';
import { formatAddress, type Address } from '../../adapter/support/address.js';
import type { LayoutOf } from '../recovery/old-folder.js';
import { withOldFolders, type Recovery } from '../recovery/recovery.js';
import { REPLICATED_LAYOUT, writeReplicatedFolders } from './folders.js';

/**
 * @param work an empty folder for temporary files. The caller removes it.
 * @throws RecoveryRefused
 */
export function openServiceRecovery(
  paths: readonly string[],
  work: string,
  { code, peers }: { readonly code: Code; readonly peers: ReadonlyMap<number, Address> | undefined },
): Promise<Recovery> {
  const suffix = fullClusterName({ cluster: '', system: code.name, kind: REPLICATED });
  const layoutOf: LayoutOf<Stored> = (path, { cluster }) => {
    if (cluster.endsWith(suffix)) return REPLICATED_LAYOUT;
    throw new RecoveryRefused(
      `${path} is of the cluster "${cluster}", and not of the replicated service "${code.name}". Correct --system, or leave it out for the store.`,
    );
  };
  const addresses = new Map([...(peers ?? [])].map(([node, address]) => [node, formatAddress(address)]));
  return withOldFolders({ paths, work, layoutOf }, (folders) => {
    const recovered = recoverReplica(folders, { code, acceptsOtherState: acceptsOtherState() });
    const seed = randomBytes(16).toString('hex');
    return Promise.resolve({
      report: recovered.report,
      cluster: folders[0]?.cluster.slice(0, -suffix.length) ?? '',
      partitions: 1,
      write: (target, cluster, voters) =>
        writeReplicatedFolders({ target, cluster, voters, seed, addresses, service: code.name }, recovered),
    });
  }).catch((error: unknown) => {
    throw error instanceof MissingCode ? new RecoveryRefused(`${error.message}.`) : error;
  });
}
