/** Tells whether a command runs in a user's project. A verdict on our store could there be taken for one on the user's code. */

import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { parseJsonFile } from '../../../core/data/json-file.js';

/** The current folder has code, or belongs to another package than Wavetank. */
export function isInUsersProject(): boolean {
  return readdirSync('.').some((name) => /\.[cm]?[jt]sx?$/.test(name)) || isInOtherPackage(process.cwd());
}

function isInOtherPackage(folder: string): boolean {
  const manifest = join(folder, 'package.json');
  if (!existsSync(manifest)) return dirname(folder) !== folder && isInOtherPackage(dirname(folder));
  try {
    return (parseJsonFile(readFileSync(manifest, 'utf8')) as { readonly name?: unknown }).name !== 'wavetank';
  } catch {
    // Ours can be read.
    return true;
  }
}
