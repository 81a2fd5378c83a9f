/**
 * Reads the user's source files for the viewer. A trace may come from somebody else and name any path, so only a source file of
 * the project is read: none outside its root, in a package or in a hidden folder, also not through a link.
 */

import { readFileSync, realpathSync, statSync } from 'node:fs';
import { isAbsolute, relative, resolve, sep } from 'node:path';
import { decodeLeniently } from '../../adapter/support/decode-text.js';

export const MAX_SOURCE_BYTES: number = 1_048_576;
const CODE = /\.(?:[cm]?[jt]s|[jt]sx)$/;

export type ProjectFile =
  | {
      readonly type: 'Read';
      readonly path: string;
      readonly lines: readonly string[];
      readonly changedMs: number;
    }
  | { readonly type: 'Refused'; readonly reason: string };

/** Whether a real path is that of a source file of the project. */
export function isOwnSource(root: string, real: string): boolean {
  const inside = relative(root, real);
  const isHidden = (name: string): boolean => name.startsWith('.') || name.toLowerCase() === 'node_modules';
  return CODE.test(inside) && !isAbsolute(inside) && !inside.split(sep).some(isHidden);
}

/** @param file absolute, or relative to the working directory. */
export function readProjectFile(root: string, file: string): ProjectFile {
  const foreign = refused('is not shown, because it is no source file of your project');
  const path = resolve(realpathSync.native('.'), file);
  // This comes before any access: on Windows, even a look at a path can open a network share.
  if (!isOwnSource(root, path)) return foreign;
  try {
    const real = realpathSync.native(path);
    const stats = statSync(real);
    if (!isOwnSource(root, real) || !stats.isFile()) return foreign;
    if (stats.size > MAX_SOURCE_BYTES)
      return refused(`is not shown, because it has more than ${MAX_SOURCE_BYTES / 1_048_576} MiB`);
    const lines = decodeLeniently(readFileSync(real)).split(/\r\n|[\n\r\u2028\u2029]/);
    return { type: 'Read', path: real, lines, changedMs: stats.mtimeMs };
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    return refused(code === 'ENOENT' ? 'is missing' : `cannot be read (${code})`);
  }
}

function refused(reason: string): ProjectFile {
  return { type: 'Refused', reason };
}
