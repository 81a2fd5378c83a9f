/** Finds the files of a repository that cannot reach the service, such as those of a front end in another package. */

import { realpathSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { foldersFrom, installedAt, manifestIn } from '../../../../service/modules/manifest.js';
import { isInPackage } from '../../../../service/modules/local-imports.js';

/**
 * The service is the package of the working directory, each package that has one of `files`, and the packages of the repository that
 * they depend on. The files directly above them count too, such as the lock file of a workspace.
 */
export function outsideOf(files: readonly string[]): (path: string) => boolean {
  const here = resolve('.');
  const owners = new Map<string, string>();
  function ownerOf(folder: string): string {
    const owner = owners.get(folder) ?? foldersFrom(folder).find((each) => each === here || isPackage(each));
    owners.set(folder, owner ?? '');
    return owner ?? '';
  }
  const own = new Set([here, ...files.map((file) => ownerOf(dirname(resolve(file))))]);
  for (const folder of own) {
    const { dependencies, devDependencies } = (folder !== '' && manifestOf(folder)) || {};
    for (const name of Object.keys({ ...(dependencies as object), ...(devDependencies as object) })) {
      const real = realpathSync(installedAt(folder, name) ?? here);
      if (!isInPackage(real)) own.add(real);
    }
  }
  const above = new Set([...own].flatMap((folder) => (folder === '' ? [] : foldersFrom(folder))));
  return (path) => !above.has(dirname(resolve(path))) && !own.has(ownerOf(dirname(resolve(path))));
}

/** A damaged manifest makes no package, so its folder stays with the one around it. */
function manifestOf(folder: string): ReturnType<typeof manifestIn> {
  try {
    return manifestIn(folder);
  } catch {
    return undefined;
  }
}

const isPackage = (folder: string): boolean => manifestOf(folder)?.['name'] !== undefined;
