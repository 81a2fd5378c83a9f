/**
 * Opens a data folder and reads it. Where the data are damaged, a node that has other members starts with an empty folder:
 * they know what it has forgotten, and give it back.
 */

import type { StoredRecord } from '../../core/machine/machine.js';
import type { Log } from '../support/log.js';
import { FolderDamaged } from './damage.js';
import { openStorage, type Storage, type StorageOptions } from './open.js';
import { setAside } from './set-aside.js';

export interface OpenedData<Stored> {
  readonly storage: Storage<Stored>;
  readonly stored: readonly StoredRecord<Stored>[];
}

export interface OpenDataOptions<Stored> extends StorageOptions<Stored> {
  /** Other members have the data, and notice that this node has lost its own. */
  readonly hasOthers: boolean;
  readonly log: Log;
}

/** @throws StartRefused */
export async function openData<Stored>(options: OpenDataOptions<Stored>): Promise<OpenedData<Stored>> {
  try {
    return await openAndLoad(options);
  } catch (error) {
    if (!options.hasOthers || !(error instanceof FolderDamaged)) throw error;
    const { folder, damage } = error;
    const aside = await setAside(folder, new Date());
    options.log.error(
      { event: 'data-damaged', damage, aside },
      `the data folder ${folder} is damaged: ${damage}. The damaged data are in ${aside} now, and may be deleted when the ` +
        'cluster is well. This node starts with an empty folder and gets its data from the other members',
    );
    return openAndLoad(options);
  }
}

async function openAndLoad<Stored>(options: OpenDataOptions<Stored>): Promise<OpenedData<Stored>> {
  const storage = await openStorage(options);
  try {
    const stored = await storage.load();
    if (storage.upgradedFrom !== undefined) {
      options.log.info(
        { event: 'data-upgraded', from: storage.upgradedFrom },
        `the data folder ${storage.folder} was converted from format ${storage.upgradedFrom}; older versions cannot read it any more`,
      );
    }
    return { storage, stored };
  } catch (error) {
    await storage.close();
    throw error;
  }
}
