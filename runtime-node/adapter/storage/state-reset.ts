/** Replaces a damaged database with an empty one. The write-ahead log is kept, so the node forgets no vote and no log entry. */

import { FolderDamaged } from './damage.js';
import type { DatabaseEngine } from './database.js';
import { examineLog } from './examine.js';
import { encodeIdentity, FORMAT_WITH_REPAIR, type DataIdentity } from './identity.js';
import { LEVELDB } from './leveldb.js';
import { LOG_NAMES } from './log-folder.js';
import { BATCHES_KEY, IDENTITY_KEY, REMOVED_KEY, sealNumber } from './record.js';
import { setAside } from './set-aside.js';

/**
 * If a crash interrupts this, the database still counts as damaged, and the next start repeats it.
 *
 * @returns the folder to which the old database was moved. Undefined, with nothing changed, if the log is damaged too or the
 * folder's format predates repairs from peers.
 */
export async function resetState(
  folder: string,
  expected: DataIdentity,
  engine: DatabaseEngine = LEVELDB,
): Promise<string | undefined> {
  const found = await examineLog(folder, expected).catch((error: unknown) => {
    if (error instanceof FolderDamaged) return undefined;
    throw error;
  });
  if (found === undefined || found.identity.format < FORMAT_WITH_REPAIR) return undefined;
  const { identity, log } = found;
  const aside = await setAside(folder, new Date(), LOG_NAMES);
  const database = await engine.open(folder, false);
  await database
    .batch()
    .put(IDENTITY_KEY, encodeIdentity(identity, identity.folder, identity.format))
    .put(BATCHES_KEY, sealNumber(BATCHES_KEY, log.stateBatches))
    .put(REMOVED_KEY, sealNumber(REMOVED_KEY, log.sequence))
    .write({ sync: true })
    .finally(() => database.close());
  return aside;
}
