/** `wavetank restore` with its default flags, on a backup store in memory. */

import { chainOf, leafOf } from '../../../core/backup/catalog.js';
import { foundingIdentity } from '../../../core/backup/founding.js';
import { laterBackups, readLaterBackup, type Later } from '../../../core/backup/newest-sequences.js';
import {
  planRestore,
  withNote,
  type RestoreChoices,
  type RestoreNote,
} from '../../../core/backup/restore-plan.js';
import { restoreChain } from '../../../core/backup/restore.js';
import type { NodeId } from '../../../core/machine/units.js';
import { applyWrite } from '../../world/disk.js';
import { catalogOf, finishTask, memoryHost, type MemoryHost } from '../backups/memory-host.js';
import { asProperty } from '../backups/rules.js';
import type { Folder } from './computers.js';

export interface BackupStore {
  readonly files: MemoryHost['files'];
  /** The contents of `restores.json`. */
  notes: readonly RestoreNote[];
}

export interface RestoreFlags extends Pick<RestoreChoices, 'voters' | 'token' | 'lockWaitMs'> {
  readonly backup: string;
}

/** Writes the folder of one node, as with `--id`. */
export function restoreFolder(store: BackupStore, { backup, ...flags }: RestoreFlags, node: NodeId): Folder {
  return asProperty(() => {
    const host = memoryHost(store.files);
    const catalog = catalogOf(store.files);
    const chain = chainOf(catalog, backup);
    const { timeMs } = leafOf(chain);
    const later: Later = { sequences: new Map(), longestLeaseMs: 0 };
    for (const [newest] of laterBackups(catalog, chain[0], timeMs))
      if (newest !== undefined) finishTask(host, readLaterBackup(newest, timeMs, later));
    const { plan, seed, note } = planRestore({ ...flags, node, chain, timeMs }, later, store.notes);
    finishTask(host, restoreChain(plan));
    store.notes = withNote(store.notes, note);
    applyWrite(host.disk, [foundingIdentity(seed, plan.voters, node)]);
    return host.disk.durable;
  });
}
