/** Chooses the chain for a restore. It refuses when in doubt: a backup that is older than the operator thinks would lose data unnoticed. */

import {
  chainOf,
  clusterOf,
  manifestsIn,
  unreadableIn,
  writtenMsOf,
  type Catalog,
  type Chain,
} from './catalog.js';
import type { Manifest } from './manifest.js';
import { BackupError } from './outcome.js';

/**
 * The chain of backups to restore.
 *
 * @param id the last backup of the chain. Without it: the first backup whose chain covers `timeMs`, or the newest backup if no
 * time is given.
 * @param listCommand the command that lists this store without a node.
 * @throws BackupError
 */
export function chooseChain(
  catalog: Catalog,
  id: string | undefined,
  timeMs: number | undefined,
  describe: (ms: number) => string,
  listCommand: string = 'wavetank backup list --backup-store STORE',
): Chain {
  if (id !== undefined) return chainOf(catalog, id);
  const giveId = `Give the id of a backup: \`wavetank restore ID …\`. \`${listCommand}\` shows them, and needs no node`;
  const manifests = manifestsIn(catalog);
  const newest = manifests.at(-1);
  const timeOf = (other: string): number => catalog.get(other)?.manifest?.timeMs ?? -Infinity;
  const covering = manifests.find(
    ({ timeMs: end, parent }) =>
      timeMs !== undefined &&
      (end === timeMs || (end > timeMs && parent !== null && timeOf(parent.id) <= timeMs)),
  );
  // Fail on an unreadable backup only if it could be the requested one.
  const newestMs = timeMs === undefined && newest !== undefined ? writtenMsOf(catalog.get(newest.id)) : 0;
  for (const { problem, writtenMs } of covering === undefined ? unreadableIn(catalog) : [])
    if (writtenMs >= newestMs) throw new BackupError(problem.outcome, `${problem.message}. ${giveId}`);
  if (newest === undefined)
    throw new BackupError('ParentMissing', 'the store has no backups: check --backup-store');
  const clusters = [...new Set(manifests.map(clusterOf))];
  if (clusters.length > 1)
    throw new BackupError(
      'SeveralClusters',
      `the store has backups of the clusters ${clusters.join(' and ')}. ` +
        `The newest is ${newest.id}, of ${clusterOf(newest)} at ${describe(newest.timeMs)}. ${giveId}`,
    );
  if (timeMs === undefined) return chainOf(catalog, newest.id);
  if (covering !== undefined) return chainOf(catalog, covering.id);
  const before = manifests.findLast((manifest) => manifest.timeMs < timeMs);
  const remedy =
    before === undefined
      ? `The oldest is of ${describe((manifests[0] as Manifest).timeMs)}`
      : `The last before it is ${before.id}, of ${describe(before.timeMs)}. ` +
        `If the cluster still runs, \`wavetank backup create --parent ${before.id}\` covers the time since`;
  throw new BackupError('TargetOutsideCoverage', `no backup covers ${describe(timeMs)}. ${remedy}`);
}
