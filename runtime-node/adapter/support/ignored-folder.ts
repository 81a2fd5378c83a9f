/** Folders that Wavetank makes in a project. Each has its own `.gitignore`, so that nobody commits it by accident. */

import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';

/** The data of local nodes, and the stages of an exercise. */
export const LOCAL_FOLDER = '.wavetank';
/** It is not a hidden folder, because a CI job would not upload that. */
export const FAILURE_FOLDER = 'wavetank-failure-files';
/** The text of a `.gitignore`. A data folder must not have one: a node refuses a folder with a foreign file and no database. */
export const IGNORE_ALL = '# Wavetank has made this folder. Nothing in it is committed.\n*\n';

/** Makes the folder if it is missing. An existing `.gitignore` stays as it is. */
export function makeIgnoredFolder(folder: string): void {
  mkdirSync(folder, { recursive: true });
  const file = join(folder, '.gitignore');
  if (!existsSync(file)) writeFileSync(file, IGNORE_ALL);
}

/** Makes the folder of Wavetank that has this path in it, if there is one. */
export function prepareOwnFolder(path: string): void {
  for (let folder = path; folder !== dirname(folder); folder = dirname(folder))
    if ([LOCAL_FOLDER, FAILURE_FOLDER].includes(basename(folder))) return makeIgnoredFolder(folder);
}

/** Like `prepareOwnFolder`, for the data folder of a node. Returns that folder. */
export function keptOutOfGit(dataFolder: string): string {
  try {
    prepareOwnFolder(dirname(dataFolder));
  } catch {
    // The node says why it cannot write there, with the remedy.
  }
  return dataFolder;
}
