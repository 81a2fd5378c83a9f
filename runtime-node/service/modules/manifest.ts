/** The `package.json` of a folder or of a file. */

import { existsSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { decodeLeniently } from '../../adapter/support/decode-text.js';

/** The folder and all above it, the nearest first. */
export function foldersFrom(folder: string): readonly string[] {
  return dirname(folder) === folder ? [folder] : [folder, ...foldersFrom(dirname(folder))];
}

/** Undefined if the folder has no `package.json`. @throws Error that names a damaged one. */
export function manifestIn(folder: string): Readonly<Record<string, unknown>> | undefined {
  const file = join(folder, 'package.json');
  if (!existsSync(file)) return undefined;
  try {
    return { ...(JSON.parse(decodeLeniently(readFileSync(file))) as object) };
  } catch (error) {
    throw new Error(`${file} is not valid JSON: ${(error as Error).message}`, { cause: error });
  }
}

/** The nearest `package.json` above a file. */
export function packageOf(
  file: string,
): { readonly folder: string; readonly manifest: Readonly<Record<string, unknown>> } | undefined {
  for (const folder of foldersFrom(dirname(file))) {
    if (folder.endsWith('node_modules')) break;
    const manifest = manifestIn(folder);
    if (manifest !== undefined) return { folder, manifest };
  }
  return undefined;
}

/** The folder of an installed package, as Node finds it from `folder`. */
export function installedAt(folder: string, name: string): string | undefined {
  return foldersFrom(folder)
    .map((each) => join(each, 'node_modules', name))
    .find((each) => existsSync(each));
}
