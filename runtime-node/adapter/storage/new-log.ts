/** Makes the log files of a folder that has none. They count only once the database has the same identity. */

import { randomBytes } from 'node:crypto';

import type { RecoveredLog } from '../../../core/wal/recovery.js';
import type { FolderId } from '../../../core/wal/segment.js';
import { damagedFolder } from './damage.js';
import { encodeIdentity, type DataIdentity, type FolderIdentity } from './identity.js';
import { createLog, recoverLog } from './log-folder.js';
import { IDENTITY_KEY, sealRecord } from './record.js';

/** A folder that belongs to this node, and its log. */
export interface Claimed {
  readonly identity: FolderIdentity;
  readonly log: RecoveredLog;
}

export async function newLog(folder: string, owner: DataIdentity, format: number): Promise<Claimed> {
  const { cluster, node, partitions, voters } = owner;
  const id = randomBytes(16).toString('hex');
  await createLog(folder, id, sealRecord(IDENTITY_KEY, encodeIdentity(owner, id, format)));
  return {
    identity: { cluster, node, partitions, voters, format, folder: id },
    log: await readNewLog(folder, id),
  };
}

export async function readNewLog(folder: string, id: FolderId): Promise<RecoveredLog> {
  const read = await recoverLog(folder, id);
  if (read.ok) return read.log;
  throw damagedFolder(folder, `${read.damage}, although it was just written`);
}
