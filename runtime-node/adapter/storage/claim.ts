/** Makes sure that the database and the log of a folder belong together and to this node, and that neither lags behind the other. */

import type { RecoveredLog } from '../../../core/wal/recovery.js';
import type { Codec } from '../host/codec.js';
import { damagedFolder } from './damage.js';
import type { Database } from './database.js';
import { missingBatches, type Found } from './examine.js';
import { checkIdentity, encodeIdentity, hasLogFiles, type DataIdentity } from './identity.js';
import { moveLogToFiles } from './migrations/log-in-database.js';
import { newLog, type Claimed } from './new-log.js';
import { BATCHES_KEY, IDENTITY_KEY, REMOVED_KEY, unsealNumber } from './record.js';
import type { StateProgress } from './state-store.js';
import type { VersionOptions } from './versions.js';

interface ClaimOptions<Stored> extends VersionOptions<Stored> {
  readonly identity: DataIdentity;
  readonly codec: Codec<Stored>;
  readonly isState: (key: string) => boolean;
}

/** @param format that of a new folder. */
export async function claimFolder<Stored>(
  database: Database,
  folder: string,
  found: Found,
  format: number,
  options: ClaimOptions<Stored>,
): Promise<Claimed> {
  if (found.type === 'Old') return moveLogToFiles(database, folder, found.identity, options);
  const { identity, log } = found.type === 'New' ? await newLog(folder, options.identity, format) : found;
  const bytes = await database.get(IDENTITY_KEY);
  if (bytes === undefined) {
    if (log.sequence > 0) throw damagedFolder(folder, 'its database is empty, but its log is not');
    // The folder is new, or its first start was interrupted after it created the log.
    await database
      .batch()
      .put(IDENTITY_KEY, encodeIdentity(identity, identity.folder, identity.format))
      .write({ sync: true });
    return { identity, log };
  }
  const ofDatabase = checkIdentity(folder, bytes, options.identity);
  // A crash has interrupted the move before its last step.
  if (!hasLogFiles(ofDatabase)) return moveLogToFiles(database, folder, ofDatabase, options);
  if (ofDatabase.folder !== identity.folder)
    throw damagedFolder(folder, 'its database and its log are of different folders');
  return { identity, log };
}

export async function readProgress(
  database: Database,
  folder: string,
  log: RecoveredLog,
): Promise<StateProgress> {
  const numberOf = async (key: string): Promise<number> => {
    const sealed = await database.get(key);
    const number = sealed === undefined ? 0 : unsealNumber(key, sealed);
    if (number === undefined)
      throw damagedFolder(folder, `the record "${key}" of its database cannot be read`);
    return number;
  };
  const batches = await numberOf(BATCHES_KEY);
  if (batches < log.stateBatches) throw missingBatches(folder, batches, log.stateBatches);
  return { batches, removedUpTo: await numberOf(REMOVED_KEY) };
}
