/** Stores backups in a local folder. Its error messages name no path, because clients see them. */

import { lstat, mkdir, readdir, rm, rmdir, stat, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';

import type { StoredFile } from '../../../core/backup/catalog.js';
import { backupIdOf } from '../../../core/backup/manifest.js';
import { BackupError } from '../../../core/backup/outcome.js';
import { createFile, readIfThere, syncFolder, writeWhole } from '../../adapter/storage/files.js';
import { codeOf } from '../../adapter/storage/trouble.js';
import { IGNORE_ALL } from '../../adapter/support/ignored-folder.js';
import type { BackupFiles } from './files.js';

export function folderFiles(root: string): BackupFiles {
  return {
    get: (name) => attempt(`read ${name}`, () => readIfThere(join(root, name))),
    put: (name, bytes) =>
      attempt(`write ${name}`, async () => {
        const path = join(root, name);
        // An existing folder may be the project itself.
        if ((await mkdir(root, { recursive: true, mode: 0o700 })) !== undefined)
          await writeFile(join(root, '.gitignore'), IGNORE_ALL, { mode: 0o600 });
        await checkPrivate(root);
        if ((await mkdir(dirname(path), { recursive: true, mode: 0o700 })) !== undefined)
          await syncFolder(root);
        await createFile(path, async (file) => {
          await file.chmod(0o600);
          await writeWhole(file, bytes, 0);
        });
      }),
    remove: (name) =>
      attempt(`delete ${name}`, async () => {
        const path = join(root, name);
        await rm(path, { force: true });
        // Also removes the backup's folder. That fails harmlessly while the folder has other files.
        await rmdir(dirname(path)).catch(() => undefined);
      }),
    list: () => attempt('list its files', () => listFolder(root)),
  };
}

/** Refuses a folder that other users can write to, because they could replace a backup. */
async function checkPrivate(root: string): Promise<void> {
  const found = await lstat(root);
  if (found.isSymbolicLink())
    throw new BackupError('InsecureRoot', 'the backup folder is a symbolic link: give its real path');
  if (process.platform !== 'win32' && (found.mode & 0o022) !== 0) {
    const message =
      'other users may write to the backup folder: run `chmod go-w` on it, or give a new folder inside it';
    throw new BackupError('InsecureRoot', message);
  }
}

async function listFolder(root: string): Promise<readonly StoredFile[]> {
  const files: StoredFile[] = [];
  for (const id of (await unlessGone(readdir(root))) ?? []) {
    if (backupIdOf(id) !== id) continue;
    for (const name of (await unlessClosed(readdir(join(root, id)))) ?? []) {
      const found = await unlessClosed(stat(join(root, id, name)));
      if (found?.isFile() === true)
        files.push({ name: `${id}/${name}`, bytes: found.size, modifiedMs: found.mtimeMs });
    }
  }
  return files;
}

/** Turns "no such file" into undefined, because another node may delete or rename a file during the listing. */
function unlessGone<T>(found: Promise<T>): Promise<T | undefined> {
  return found.catch((error: unknown) => {
    if (codeOf(error) !== 'ENOENT') throw error;
    return undefined;
  });
}

/** Tolerates foreign entries in the store, which may be plain files, broken links, or unreadable for this user. */
function unlessClosed<T>(found: Promise<T>): Promise<T | undefined> {
  return unlessGone(found).catch((error: unknown) => {
    if (!['ENOTDIR', 'EACCES', 'EPERM', 'ELOOP'].includes(codeOf(error) ?? '')) throw error;
    return undefined;
  });
}

const CAUSES: Readonly<Record<string, string>> = {
  ENOSPC: 'the disk is full. Free some space',
  EDQUOT: 'the quota is used up. Free some space',
  EROFS: 'the file system is read-only. Mount it writable',
  EACCES: 'this user lacks the rights. Change the owner or the mode of the folder',
  EPERM: 'this user lacks the rights. Change the owner or the mode of the folder',
  ENOTDIR: 'a part of the path is a file. Give a folder',
  EEXIST: 'a part of the path is a file. Give a folder',
};

/** The cause and the remedy of an error of the file system. */
export function fileTrouble(error: unknown): string {
  const code = codeOf(error) ?? 'no error code';
  return `${CAUSES[code] ?? 'the file system reports an error. Check the disk or the mount'} (${code})`;
}

async function attempt<T>(what: string, work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (error) {
    if (error instanceof BackupError) throw error;
    const message = `the backup folder failed to ${what}: ${fileTrouble(error)}`;
    throw new BackupError('IoError', message, { cause: error });
  }
}
