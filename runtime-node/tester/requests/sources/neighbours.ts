/** The files that a file of requests refers to. */

import { existsSync, realpathSync } from 'node:fs';
import { dirname, isAbsolute, join, relative, sep } from 'node:path';

/**
 * Resolves `name` relative to the file `from`. Returns undefined unless the result exists inside one of `folders`, so that an
 * untrusted file cannot have the user's other files copied into the project.
 */
export function neighbour(from: string, name: string, folders: readonly string[]): string | undefined {
  const path = isAbsolute(name) ? name : join(dirname(from), name);
  const isInside = (folder: string): boolean => {
    const way = relative(realpathSync(folder), realpathSync(path));
    return way.split(sep)[0] !== '..' && !isAbsolute(way);
  };
  return existsSync(path) && folders.some(isInside) ? path : undefined;
}
