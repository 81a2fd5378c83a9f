/** The cache of compiled libraries and prepared data folders. Several processes and threads may use it at once. */

import { createHash, randomUUID } from 'node:crypto';
import {
  accessSync,
  constants,
  mkdirSync,
  readdirSync,
  renameSync,
  rmSync,
  statSync,
  utimesSync,
} from 'node:fs';
import { homedir } from 'node:os';
import { join, resolve } from 'node:path';

/** The maximum number of cached files; the most recently used are kept. */
export const MAX_CACHED_FILES = 40;

export function digestOf(data: string | Uint8Array): string {
  return createHash('sha256').update(data).digest('hex').slice(0, 32);
}

export function cacheFolder(): string {
  const folders = [...usersCache(), 'node_modules/.cache'].map((folder) => resolve(folder, 'wavetank'));
  for (const folder of folders) {
    try {
      mkdirSync(folder, { recursive: true, mode: 0o700 });
      accessSync(folder, constants.W_OK);
      return folder;
    } catch {
      // The next folder may be writable.
    }
  }
  throw new Error(`cannot write to ${folders.join(' or ')}. Set XDG_CACHE_HOME to a folder for the cache`);
}

/** The user's cache folder, or an empty list if the user has no home directory, as in some containers. */
function usersCache(): readonly string[] {
  try {
    const folder = process.env['XDG_CACHE_HOME'] || join(homedir(), '.cache');
    return folder === '.cache' ? [] : [folder];
  } catch {
    return [];
  }
}

/** The path of a cached file, which is marked as just used; undefined if there is no such file. */
export function findCached(name: string): string | undefined {
  const path = join(cacheFolder(), name);
  try {
    utimesSync(path, new Date(), new Date());
    return path;
  } catch {
    return undefined;
  }
}

/**
 * Adds a file to the cache.
 *
 * @param write creates the file at the given path. Other processes see the file only when it is complete.
 */
export function addCached(name: string, write: (path: string) => void): string {
  const folder = cacheFolder();
  const [path, draft] = [join(folder, name), join(folder, `${name}.${randomUUID()}`)];
  try {
    write(draft);
    renameSync(draft, path);
  } finally {
    rmSync(draft, { force: true });
  }
  const files = readdirSync(folder)
    .filter((each) => /^(library|data)-/.test(each) && each !== name)
    .map((each) => join(folder, each))
    .map((file) => ({ file, usedMs: statSync(file, { throwIfNoEntry: false })?.mtimeMs ?? 0 }))
    .sort((a, b) => b.usedMs - a.usedMs);
  for (const { file } of files.slice(MAX_CACHED_FILES - 1)) rmSync(file, { force: true });
  return path;
}
