/** Puts damaged data out of the way, so that a node can start with an empty folder. Nothing is deleted. */

import { mkdir, readdir, rename } from 'node:fs/promises';
import { join } from 'node:path';

import { syncFolder } from './files.js';

const PREFIX = 'damaged-';

export function isSetAside(name: string): boolean {
  return name.startsWith(PREFIX);
}

/**
 * Moves the contents of the data folder into a new subfolder `damaged-TIME`.
 *
 * @param at the time in the subfolder's name.
 * @param kept the names of entries that are not moved.
 * @returns the path of the subfolder.
 */
export async function setAside(folder: string, at: Date, kept: readonly string[] = []): Promise<string> {
  const aside = join(folder, `${PREFIX}${at.toISOString().replace(/[:.]/g, '-')}`);
  await mkdir(aside);
  const names = (await readdir(folder)).filter((name) => !isSetAside(name) && !kept.includes(name));
  // `CURRENT` is moved last, so that a folder left half-moved by a crash is refused again, and not mistaken for a new one.
  for (const name of [
    ...names.filter((each) => each !== 'CURRENT'),
    ...names.filter((each) => each === 'CURRENT'),
  ])
    await rename(join(folder, name), join(aside, name));
  await syncFolder(aside);
  await syncFolder(folder);
  return aside;
}
