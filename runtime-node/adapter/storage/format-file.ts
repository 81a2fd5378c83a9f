/**
 * Raises the format of an open data folder, so that earlier releases refuse it. The identity is stored in the database, and then
 * beside the log. After a crash between the two writes, the old format applies.
 */

import type { CachedFile } from './cached-file.js';
import type { Database } from './database.js';
import { encodeIdentity, type FolderIdentity } from './identity.js';
import { IDENTITY_KEY, sealRecord } from './record.js';

export interface FormatFile {
  readonly identity: () => FolderIdentity;
  /** For a machine that stores its cluster version afterwards. Until it has, the folder counts as one of the earlier version. */
  raiseBeforeRecord(format: number): Promise<void>;
  /** Gives the folder the cluster version of this format for good. */
  raise(format: number, more?: Pick<FolderIdentity, 'isFinalized'>): Promise<void>;
}

export function formatFileOf(database: Database, file: CachedFile, found: FolderIdentity): FormatFile {
  let identity = found;

  async function store(next: FolderIdentity): Promise<void> {
    const encoded = encodeIdentity(next, next.folder, next.format, next);
    await database.batch().put(IDENTITY_KEY, encoded).write({ sync: true });
    await file.replace(sealRecord(IDENTITY_KEY, encoded));
    identity = next;
  }

  return {
    identity: () => identity,
    async raiseBeforeRecord(format) {
      if (format > identity.format) await store({ ...identity, format, raisedFrom: identity.format });
    },
    raise(format, more) {
      const { raisedFrom: _, ...settled } = identity;
      return store({ ...settled, format, ...more });
    },
  };
}
