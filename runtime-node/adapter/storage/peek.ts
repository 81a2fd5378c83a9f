/**
 * Opens a LevelDB database without changing it. LevelDB rewrites its files whenever it opens them, so it is given a folder of
 * links and copies, which is removed afterwards. The link to the file `LOCK` keeps others out meanwhile.
 */

import { copyFile, link, mkdir, readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';

import type { Level } from 'level';

import { codeOf } from './trouble.js';

/** The name of the temporary folder of links, inside the data folder. */
export const PEEK_FOLDER = 'peek.tmp';

export type LevelDatabase = Level<string, Uint8Array>;

/** The native addon is loaded at its first use, so a node with another database runs without it. */
export async function newLevel(folder: string, sizes: object = {}): Promise<LevelDatabase> {
  const { Level } = await import('level');
  return new Level(folder, { keyEncoding: 'utf8', valueEncoding: 'view', ...sizes });
}

/** @throws LevelDB's errors, such as that another process has the database open. */
export async function peek<Result>(
  folder: string,
  look: (database: LevelDatabase) => Promise<Result>,
): Promise<Result> {
  return inFolderOfLinks(folder, /^(CURRENT|LOCK|MANIFEST-\d+|\d+\.(log|ldb|sst))$/, look);
}

/** Whether another process has the database open. */
export async function isInUse(folder: string): Promise<boolean> {
  try {
    await inFolderOfLinks(folder, /^LOCK$/, () => Promise.resolve());
    return false;
  } catch (error) {
    return codeOf(error) === 'LEVEL_LOCKED';
  }
}

async function inFolderOfLinks<Result>(
  folder: string,
  wanted: RegExp,
  look: (database: LevelDatabase) => Promise<Result>,
): Promise<Result> {
  const links = join(folder, PEEK_FOLDER);
  await rm(links, { recursive: true, force: true });
  await mkdir(links);
  try {
    for (const name of await readdir(folder)) {
      if (!wanted.test(name)) continue;
      // Tables can be hard links, because LevelDB never changes them. `LOCK` must be one, so that the real folder is locked.
      if (/^LOCK$|\.(ldb|sst)$/.test(name)) await link(join(folder, name), join(links, name));
      else await copyFile(join(folder, name), join(links, name));
    }
    const database = await newLevel(links);
    await database.open();
    try {
      return await look(database);
    } finally {
      await database.close();
    }
  } finally {
    await rm(links, { recursive: true, force: true });
  }
}
