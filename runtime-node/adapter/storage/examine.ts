/**
 * Examines a data folder before anything in it is opened: its contents, its owner, and whether it is intact. A refused folder is
 * left unchanged.
 */

import { mkdir, readdir, stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';

import type { RecoveredLog } from '../../../core/wal/recovery.js';
import { StartRefused } from '../support/start-refused.js';
import { damagedFolder, DatabaseDamaged, FolderDamaged } from './damage.js';
import type { DatabaseEngine } from './database.js';
import { syncFolder } from './files.js';
import { checkIdentity, hasLogFiles, type DataIdentity, type FolderIdentity } from './identity.js';
import { checkDatabase } from './leveldb-check.js';
import { LEVELDB } from './leveldb.js';
import { LOG_NAMES, readLogIdentity, recoverLog } from './log-folder.js';
import { peek, PEEK_FOLDER, type LevelDatabase } from './peek.js';
import { makePrivate } from './private-folder.js';
import { IDENTITY_KEY, unsealRecord } from './record.js';
import { isSetAside } from './set-aside.js';
import { codeOf, reasonOf, refusalFor } from './trouble.js';

export type Found =
  /** The folder is empty, or has only the leftovers of an interrupted first start. */
  | { readonly type: 'New' }
  /** A folder whose log is stored in LevelDB, as in format 2. */
  | { readonly type: 'Old'; readonly identity: FolderIdentity }
  | { readonly type: 'Current'; readonly identity: FolderIdentity; readonly log: RecoveredLog };

/** The files that LevelDB creates before `CURRENT`. */
const FIRST_FILES = /^(LOCK|LOG|LOG\.old|MANIFEST-000001|000001\.dbtmp)$/;
const DATABASE_FILES = /^(records|LOCK|LOG|LOG\.old|CURRENT(\.tmp)?|MANIFEST-\d+|\d+\.(log|ldb|sst|dbtmp))$/;

/**
 * Examines the folder. If it does not exist, it is created durably. A folder that is accepted becomes private.
 *
 * @throws StartRefused
 */
export async function examineFolder(
  folder: string,
  expected: DataIdentity,
  engine: DatabaseEngine = LEVELDB,
): Promise<Found> {
  const names = await prepareFolder(folder);
  try {
    const found = await examine(folder, names, expected, engine);
    makePrivate(folder);
    return found;
  } catch (error) {
    // Reading while another process writes can show false damage.
    if (error instanceof FolderDamaged && (await engine.isInUse(folder))) throw folderInUse(folder);
    throw error;
  }
}

export function folderInUse(folder: string): StartRefused {
  return new StartRefused(
    `the data folder ${folder} is in use by another process. Stop the node that runs on it (\`npx wavetank status\` ` +
      'shows process ids), or give another folder (--data).',
  );
}

async function prepareFolder(folder: string): Promise<readonly string[]> {
  try {
    const firstMade = await mkdir(folder, { recursive: true });
    if (firstMade !== undefined) await syncParents(folder, firstMade);
    return await readdir(folder);
  } catch (error) {
    throw (
      refusalFor(folder, error) ??
      new StartRefused(
        `the data folder ${folder} cannot be used: ${reasonOf(error)}. Give a folder that this user may write to (--data).`,
      )
    );
  }
}

/** Syncs the parents of new folders, because a folder survives a power failure only once its parent is synced. */
async function syncParents(folder: string, firstMade: string): Promise<void> {
  for (let made = folder; ; made = dirname(made)) {
    await syncFolder(dirname(made));
    if (made === firstMade || dirname(made) === made) return;
  }
}

async function examine(
  folder: string,
  names: readonly string[],
  expected: DataIdentity,
  engine: DatabaseEngine,
): Promise<Found> {
  const data = names.filter((name) => name !== PEEK_FOLDER && !isSetAside(name));
  if (!data.includes('CURRENT') && !data.includes('wal')) return examineRest(folder, data);
  const found = await examineLog(folder, expected);
  if (found === undefined) return examineDatabase(folder, expected);
  const database = await engine.check(folder);
  if (!database.ok) throw new DatabaseDamaged(folder, database.damage);
  const { stateBatches } = found.log;
  if (database.batches !== undefined && database.batches < stateBatches)
    throw missingBatches(folder, database.batches, stateBatches);
  return found;
}

/** Reads and checks the folder's identity and write-ahead log. Returns undefined for a folder without log files. */
export async function examineLog(
  folder: string,
  expected: DataIdentity,
): Promise<Extract<Found, { readonly type: 'Current' }> | undefined> {
  const sealed = await readLogIdentity(folder);
  if (sealed === undefined) return undefined;
  const bytes = unsealRecord(IDENTITY_KEY, sealed);
  if (bytes === undefined) throw damagedFolder(folder, 'the file wal/identity is missing or damaged');
  const identity = checkIdentity(folder, bytes, expected);
  const log = await recoverLog(folder, identity.folder);
  if (!log.ok) throw damagedFolder(folder, log.damage);
  return { type: 'Current', identity, log: log.log };
}

export function missingBatches(folder: string, found: number, expected: number): FolderDamaged {
  return damagedFolder(folder, `its database ends with batch ${found}, but batch ${expected} was durable`);
}

/** Examines a folder without a database: a new one, or one that has lost its `CURRENT` file. */
async function examineRest(folder: string, names: readonly string[]): Promise<Found> {
  const foreign = names.find((name) => !DATABASE_FILES.test(name) && !LOG_NAMES.includes(name));
  if (foreign !== undefined) {
    throw new StartRefused(
      `the folder ${folder} is not a Wavetank data folder: it holds "${foreign}" and no database. ` +
        'Give an empty folder, or one that does not exist yet (--data).',
    );
  }
  for (const name of names) {
    if (FIRST_FILES.test(name) || LOG_NAMES.includes(name)) continue;
    if ((await stat(join(folder, name))).size > 0)
      throw damagedFolder(folder, 'its database cannot be opened: its file CURRENT is missing');
  }
  return { type: 'New' };
}

/** Examines a folder that has a database but no log files: it has an old format, or its first start was interrupted. */
async function examineDatabase(folder: string, expected: DataIdentity): Promise<Found> {
  const database = await checkDatabase(folder);
  if (!database.ok) throw damagedFolder(folder, database.damage);
  try {
    return await peek(folder, (opened) => identify(folder, opened, expected));
  } catch (error) {
    if (error instanceof StartRefused) throw error;
    if (codeOf(error) === 'LEVEL_LOCKED') throw folderInUse(folder);
    throw (
      refusalFor(folder, error) ?? damagedFolder(folder, `its database cannot be opened (${reasonOf(error)})`)
    );
  }
}

async function identify(folder: string, database: LevelDatabase, expected: DataIdentity): Promise<Found> {
  // The types promise a value, but LevelDB returns undefined for a missing key.
  const bytes = (await database.get(IDENTITY_KEY)) as Uint8Array | undefined;
  if (bytes === undefined) {
    const [anyKey] = await database.keys({ limit: 1 }).all();
    if (anyKey === undefined) return { type: 'New' };
    throw new StartRefused(
      `the folder ${folder} holds a LevelDB database that is not Wavetank's, or one that lost its identity: ` +
        `it has keys (the first is ${JSON.stringify(anyKey)}) but no "${IDENTITY_KEY}". Give another folder (--data).`,
    );
  }
  const identity = checkIdentity(folder, bytes, expected);
  if (!hasLogFiles(identity)) return { type: 'Old', identity };
  throw damagedFolder(folder, 'its folder "wal" is missing');
}
