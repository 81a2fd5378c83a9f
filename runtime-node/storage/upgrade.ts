/**
 * Upgrades a data folder of format 2, which keeps the whole log in LevelDB, by moving the log to files of its own. The old log
 * records are deleted in the same batch that stores the new format. So after a crash before that batch, the folder still has
 * format 2, and the next start begins the upgrade again.
 */

import { randomBytes } from 'node:crypto';

import type { LogChange } from '../../core/wal/record.js';
import type { RecoveredLog } from '../../core/wal/recovery.js';
import type { FolderId } from '../../core/wal/segment.js';
import type { CachedFile } from './cached-file.js';
import { damagedFolder } from './damage.js';
import { encodeIdentity, type DataIdentity, type FolderIdentity } from './identity.js';
import { createLog, recoverLog } from './log-folder.js';
import { createLogWriter } from './log-writer.js';
import type { Database } from './database.js';
import { IDENTITY_KEY, machineKey, sealRecord, unsealRecord, WARM_RANGES } from './record.js';

/** The approximate number of bytes of the old log that go into one record of the new one. */
const RECORD_BYTES = 1 << 20;
const ROWS_PER_READ = 1_000;

/** Makes the log files of a new folder, or of one of format 2. */
export async function giveLog(
  database: Database,
  folder: string,
  identity: DataIdentity,
  format: number,
  isState: (key: string) => boolean,
): Promise<{ readonly id: FolderId; readonly log: RecoveredLog }> {
  const id = randomBytes(16).toString('hex');
  const encoded = encodeIdentity(identity, id, format);
  await createLog(folder, id, sealRecord(IDENTITY_KEY, encoded));
  const moved = await copyLog(database, folder, id, isState);
  const batch = database.batch().put(IDENTITY_KEY, encoded);
  for (const key of moved) batch.del(key);
  await batch.write({ sync: true });
  return { id, log: await readBack(folder, id) };
}

/**
 * Stores a new format number in the database and then beside the log, so that older releases refuse the folder. After a crash
 * between the two writes, the old format applies.
 */
export async function raiseFormat(
  database: Database,
  identityFile: CachedFile,
  identity: FolderIdentity,
): Promise<void> {
  const encoded = encodeIdentity(identity, identity.folder, identity.format, identity);
  await database.batch().put(IDENTITY_KEY, encoded).write({ sync: true });
  await identityFile.replace(sealRecord(IDENTITY_KEY, encoded));
}

/** @returns the keys in LevelDB that are obsolete once the new log is in use. */
async function copyLog(
  database: Database,
  folder: string,
  id: FolderId,
  isState: (key: string) => boolean,
): Promise<readonly string[]> {
  const keys: string[] = [];
  const log = await createLogWriter({
    folder,
    id,
    recovered: await readBack(folder, id),
    settle: () => Promise.resolve(),
  });
  try {
    let changes: LogChange[] = [];
    let bytes = 0;
    for (const range of WARM_RANGES) {
      const iterator = database.iterator(range);
      for (
        let rows = await iterator.nextv(ROWS_PER_READ);
        rows.length > 0;
        rows = await iterator.nextv(ROWS_PER_READ)
      ) {
        for (const [stored, sealed] of rows) {
          const key = machineKey(stored);
          if (isState(key)) continue;
          const value = unsealRecord(stored, sealed);
          if (value === undefined)
            throw damagedFolder(folder, `the record "${key}" cannot be read (its checksum does not match)`);
          changes.push({ type: 'Put', key, value });
          keys.push(stored);
          bytes += value.length;
          if (bytes < RECORD_BYTES) continue;
          await log.append(changes, 0);
          changes = [];
          bytes = 0;
        }
      }
      await iterator.close();
    }
    if (changes.length > 0) await log.append(changes, 0);
  } finally {
    await log.close();
  }
  return keys;
}

async function readBack(folder: string, id: FolderId): Promise<RecoveredLog> {
  const read = await recoverLog(folder, id);
  if (read.ok) return read.log;
  throw damagedFolder(folder, `${read.damage}, although it was just written`);
}
