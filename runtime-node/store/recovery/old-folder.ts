/**
 * Reads a data folder without changing a byte of it. Opening a folder repairs, converts and compacts it, so a private copy is
 * opened. LevelDB's tables and the record files, which are most of the data, are linked into the copy and not duplicated. The
 * folder's lock is held meanwhile, so that no node starts on it. If LevelDB's files do not fit its manifest, the copy gets a
 * rebuilt database.
 */

import { chmod, copyFile, link, mkdir, readdir, symlink } from 'node:fs/promises';
import { join, resolve } from 'node:path';

import { Level } from 'level';

import { damaged, holdsNoData, RecoveryRefused, type Folder } from '../../../core/recovery/survivors.js';
import { StartRefused } from '../../adapter/support/start-refused.js';
import { FolderDamaged } from '../../adapter/storage/damage.js';
import { checkFormat, readIdentity, type FolderIdentity } from '../../adapter/storage/identity.js';
import { checkDatabase, liveTables } from '../../adapter/storage/leveldb-check.js';
import { rebuildDatabase, usableFiles } from '../../adapter/storage/leveldb-rebuild.js';
import { logFolder, readLogIdentity } from '../../adapter/storage/log-folder.js';
import { openStorage, type Storage } from '../../adapter/storage/open.js';
import { peek } from '../../adapter/storage/peek.js';
import { recordFilesIn, RECORDS_FOLDER } from '../../adapter/storage/record-files.js';
import { IDENTITY_KEY, unsealRecord } from '../../adapter/storage/record.js';
import { codeOf, reasonOf } from '../../adapter/storage/trouble.js';
import type { RecordLayout } from '../backups/new-cluster.js';

/** A folder whose database was rebuilt without its manifest. */
export interface RebuiltFolder {
  readonly name: string;
  /** Why the database did not open. */
  readonly damage: string;
  /** The tables that are unfinished or damaged. */
  readonly leftOut: readonly string[];
}

export interface OldFolder<Stored> extends Folder<Stored> {
  /** If this is set, records may be missing or old. Each must be compared with its reference. */
  readonly rebuilt: RebuiltFolder | undefined;
  /**
   * False if the folder's lock could not be taken, because this user may not write there. It is then unknown whether a node runs
   * on the folder.
   */
  readonly isLocked: boolean;
  /** Reads a record that stays on disk and is not loaded at the start, such as a large value. @throws RecoveryRefused */
  read(key: string): Promise<Stored | undefined>;
  close(): Promise<void>;
}

/** @throws RecoveryRefused for a folder of another kind. */
export type LayoutOf<Stored> = (path: string, identity: FolderIdentity) => RecordLayout<Stored>;

interface Lock {
  close(): Promise<void>;
}

/**
 * @param work a folder that does not exist yet, for the copy. The caller removes it.
 * @throws RecoveryRefused
 */
export async function openOldFolder<Stored>(
  path: string,
  work: string,
  layoutOf: LayoutOf<Stored>,
): Promise<OldFolder<Stored>> {
  const copy = resolve(work, 'copy');
  let lock: Lock | undefined;
  let storage: Storage<Stored> | undefined;
  const close = async (): Promise<void> => {
    await storage?.close();
    await lock?.close();
  };
  try {
    const names = await namesIn(path);
    await mkdir(copy, { recursive: true });
    lock = names.includes('LOCK') ? await lockFolder(path, join(work, 'lock')) : undefined;
    const rebuilt = await copyDatabase(path, copy, join(work, 'tables'));
    await copyLogAndRecords(path, copy);
    const identity = await identityOf(path, copy);
    checkFormat(path, identity, RecoveryRefused);
    const opened = await openStorage({ folder: copy, identity, ...layoutOf(path, identity) });
    storage = opened;
    const { cluster, node, partitions, voters } = identity;
    const read = (key: string): Promise<Stored | undefined> =>
      opened.read(key).catch((error: unknown) => {
        throw damaged(path, `"${key}": ${reasonOf(error)}`);
      });
    const isLocked = lock !== undefined || !names.includes('LOCK');
    return {
      name: path,
      cluster,
      node,
      partitions,
      voters,
      stored: await opened.load(),
      isLocked,
      rebuilt,
      read,
      close,
    };
  } catch (error) {
    await close();
    throw refusalOf(error, path);
  }
}

async function namesIn(path: string): Promise<readonly string[]> {
  const names = await readdir(path);
  if (names.includes('CURRENT') || names.includes('wal')) return names;
  const inner = names.filter((name) => /^node-\d+$/.test(name));
  if (inner.length === 0) throw holdsNoData(path);
  throw new RecoveryRefused(
    `${path} is no data folder, but holds some. Name those: ${inner.map((name) => join(path, name)).join(' ')}`,
  );
}

/**
 * Takes the folder's lock by opening an empty database whose `LOCK` file links to the folder's. Undefined if that file cannot be
 * opened for writing.
 */
async function lockFolder(path: string, holder: string): Promise<Lock | undefined> {
  await mkdir(holder);
  await linkTo(resolve(path, 'LOCK'), join(holder, 'LOCK'));
  const database = new Level(holder);
  try {
    await database.open();
    return database;
  } catch (error) {
    if (codeOf(error) === 'LEVEL_LOCKED') {
      throw new RecoveryRefused(
        `the data folder ${path} is in use by another process. Stop all nodes of the old cluster first.`,
      );
    }
    if (/read-only file system|permission denied|operation not permitted/i.test(reasonOf(error)))
      return undefined;
    throw error;
  }
}

async function copyDatabase(from: string, to: string, links: string): Promise<RebuiltFolder | undefined> {
  const checked = await checkDatabase(from);
  if (checked.ok) {
    await copyLiveFiles(from, to);
    return undefined;
  }
  const { usable, leftOut } = await usableFiles(from);
  // Only the log can verify a rebuilt database, and the oldest format has its log inside the database.
  if (usable.length === 0 || (await readLogIdentity(from)) === undefined) throw damaged(from, checked.damage);
  await mkdir(links);
  for (const name of usable) await linkTo(resolve(from, name), join(links, name));
  await rebuildDatabase({ from: links, to });
  return { name: from, damage: checked.damage, leftOut };
}

async function copyLiveFiles(from: string, to: string): Promise<void> {
  const tables = await liveTables(from);
  for (const name of await readdir(from)) {
    if (/^\d+\.(ldb|sst)$/.test(name) && tables.has(Number.parseInt(name, 10)))
      await linkTo(resolve(from, name), join(to, name));
    else if (/^(CURRENT|MANIFEST-\d+|\d+\.log)$/.test(name)) await copyWritable(from, to, name);
  }
}

async function copyLogAndRecords(from: string, to: string): Promise<void> {
  for (const name of await readdir(from)) {
    if (name === RECORDS_FOLDER) {
      await mkdir(join(to, name));
      for (const file of await recordFilesIn(from))
        await linkTo(resolve(from, name, file), join(to, name, file));
    } else if (join(from, name) === logFolder(from)) {
      await mkdir(logFolder(to));
      for (const file of await readdir(logFolder(from)))
        await copyWritable(logFolder(from), logFolder(to), file);
    }
  }
}

/** Windows makes symbolic links only for administrators, and hard links only within a volume. */
async function linkTo(file: string, path: string): Promise<void> {
  try {
    await symlink(file, path);
  } catch (error) {
    if (codeOf(error) !== 'EPERM') throw error;
    await link(file, path).catch(() => copyFile(file, path));
  }
}

async function copyWritable(from: string, to: string, name: string): Promise<void> {
  await copyFile(join(from, name), join(to, name));
  await chmod(join(to, name), 0o600);
}

/**
 * Reads the folder's identity (its cluster and node). It is in a file beside the log, or in LevelDB for the old format that has
 * no log files.
 */
async function identityOf(path: string, copy: string): Promise<FolderIdentity> {
  const sealed = await readLogIdentity(copy);
  if (sealed !== undefined) {
    const bytes = unsealRecord(IDENTITY_KEY, sealed);
    if (bytes === undefined) throw damaged(path, 'the file wal/identity is missing or damaged');
    return readIdentity(copy, bytes);
  }
  // The types promise a value, but LevelDB returns undefined for a missing key.
  const bytes = (await peek(copy, (database) => database.get(IDENTITY_KEY))) as Uint8Array | undefined;
  if (bytes === undefined) throw holdsNoData(path);
  return readIdentity(copy, bytes);
}

/** Converts an error to `RecoveryRefused`. The message names the operator's folder, and not its temporary copy. */
function refusalOf(error: unknown, path: string): unknown {
  if (error instanceof FolderDamaged) return damaged(path, error.damage);
  if (error instanceof StartRefused)
    return new RecoveryRefused(`the temporary copy of ${path} does not open: ${error.message}`);
  switch (codeOf(error)) {
    case undefined:
      return error;
    case 'ENOENT':
    case 'ENOTDIR':
      return new RecoveryRefused(`${path} is no data folder (${reasonOf(error)}). Check the path.`);
    default:
      return new RecoveryRefused(
        `the data folder ${path} cannot be read: ${reasonOf(error)}. This user must be able to read it, and the ` +
          'folder for temporary files (TMPDIR) needs space for a copy of its log, and for two of a damaged database.',
      );
  }
}
