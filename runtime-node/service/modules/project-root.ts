/** Finds the user's project on the disk. */

import { existsSync, realpathSync } from 'node:fs';
import { dirname, join, sep } from 'node:path';
import { foldersFrom, manifestIn } from './manifest.js';

const ROOT_MARKS = ['package-lock.json', 'pnpm-lock.yaml', 'yarn.lock', 'bun.lock', 'bun.lockb', '.git'];
const PACKAGES = `${sep}node_modules${sep}`;

/**
 * The folder of the project that has the file or has installed it. A `package.json` with only `type` does not count, because
 * build folders have those.
 */
export function projectFolderOf(file: string): string {
  if (file.includes(PACKAGES)) return file.slice(0, file.indexOf(PACKAGES)) || sep;
  const isProject = (folder: string): boolean =>
    Object.keys(manifestIn(folder) ?? { type: '' }).join() !== 'type';
  return foldersFrom(dirname(file)).find(isProject) ?? dirname(file);
}

/** The nearest folder with a lock file or a repository. In a workspace it lies above the folder of a package. */
export function rootAbove(folder: string): string {
  const isRoot = (each: string): boolean => ROOT_MARKS.some((mark) => existsSync(join(each, mark)));
  return foldersFrom(folder).find(isRoot) ?? folder;
}

/** The real path of the root of the project to which a folder belongs. */
export function projectRootOf(folder: string): string {
  return rootAbove(projectFolderOf(join(realpathSync.native(folder), 'package.json')));
}
