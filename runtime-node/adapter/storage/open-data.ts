/**
 * Opens a data folder and reads it. If it is damaged, these steps are tried in order, so that the node loses as little as
 * possible:
 *
 * 1. Single flipped bits in the log and in LevelDB are corrected.
 * 2. If the log is intact and the node can repair its state from its peers, it starts with the log and an empty database.
 * 3. If the cluster has other members, the node starts with an empty folder. They detect its loss, and send it the data again.
 */

import type { StoredRecord } from '../../../core/machine/machine.js';
import type { Log } from '../support/log.js';
import { correctFolder } from './bit-correction.js';
import { FolderDamaged } from './damage.js';
import { openScrubbedStorage, type Repairs, type ScrubbedStorage, type StorageOptions } from './open.js';
import { setAside } from './set-aside.js';
import { resetState } from './state-reset.js';
import { refusalFor } from './trouble.js';

export interface ScrubbedData<Stored> {
  readonly storage: ScrubbedStorage<Stored>;
  readonly stored: readonly StoredRecord<Stored>[];
}

export interface OpenDataOptions<Stored> extends StorageOptions<Stored> {
  /** Whether the cluster has other members, which have the data and would notice that this node has lost its copy. */
  readonly hasOthers: boolean;
  readonly log: Log;
}

/** @throws StartRefused */
export async function openScrubbedData<Stored>(
  options: OpenDataOptions<Stored>,
  repairs: Repairs,
): Promise<ScrubbedData<Stored>> {
  const { log, hasOthers } = options;
  const report = ({ folder, damage }: FolderDamaged, aside: string, next: string): void =>
    log.error(
      { event: 'data-damaged', damage, aside },
      `the data folder ${folder} is damaged: ${damage}. The damaged data are in ${aside} now, and may be deleted when the ` +
        `cluster is well. This node ${next} and gets its data from the other members`,
    );

  let opened = await openAndLoad(options, repairs);
  if (opened instanceof FolderDamaged && (await correctBits(opened, log)))
    opened = await openAndLoad(options, repairs);
  if (opened instanceof FolderDamaged && repairs === 'from peers') {
    const aside = await resetState(opened.folder, options.identity, options.database);
    if (aside !== undefined) {
      report(opened, aside, 'keeps its log');
      opened = await openAndLoad(options, repairs);
    }
  }
  if (opened instanceof FolderDamaged && hasOthers) {
    report(opened, await setAside(opened.folder, new Date()), 'starts with an empty folder');
    opened = await openAndLoad(options, repairs);
  }
  if (opened instanceof FolderDamaged) throw opened;
  return opened;
}

async function correctBits({ folder }: FolderDamaged, log: Log): Promise<boolean> {
  const files = await correctFolder(folder).catch((error: unknown) => {
    throw refusalFor(folder, error) ?? error;
  });
  if (files.length > 0)
    log.warn(
      { event: 'bits-corrected', files },
      `corrected flipped bits in ${files.join(', ')} of ${folder}. Check the disk`,
    );
  return files.length > 0;
}

async function openAndLoad<Stored>(
  options: OpenDataOptions<Stored>,
  repairs: Repairs,
): Promise<ScrubbedData<Stored> | FolderDamaged> {
  let storage: ScrubbedStorage<Stored> | undefined;
  try {
    storage = await openScrubbedStorage(options, repairs);
    const stored = await storage.load();
    if (storage.upgradedFrom !== undefined) {
      options.log.info(
        { event: 'data-upgraded', from: storage.upgradedFrom },
        `the data folder ${storage.folder} was converted from format ${storage.upgradedFrom}; the release that wrote it cannot read it any more`,
      );
    }
    return { storage, stored };
  } catch (error) {
    await storage?.close();
    if (error instanceof FolderDamaged) return error;
    throw error;
  }
}
