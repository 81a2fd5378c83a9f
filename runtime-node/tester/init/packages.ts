/** The packages of a project: those that it names, and those that they depend on. */

import { realpathSync } from 'node:fs';
import { installedAt, manifestIn } from '../../service/modules/manifest.js';

export type Fields = Readonly<Record<string, unknown>>;

/**
 * How deep dependencies are searched. A framework may get its database driver through an adapter package, but deeper dependencies
 * are rarely used.
 */
const MAX_DEPTH = 3;

export const fieldsOf = (value: unknown): Fields => (typeof value === 'object' ? { ...value } : {});

const namesIn = (manifest: Fields, ...fields: readonly string[]): readonly string[] =>
  fields.flatMap((field) => Object.keys(fieldsOf(manifest[field])));

export function dependenciesOf(manifest: Fields): readonly string[] {
  return namesIn(manifest, 'dependencies', 'devDependencies');
}

/** The packages in `dependencies` that are not installed. */
export function notInstalled(folder: string, manifest: Fields): readonly string[] {
  return namesIn(manifest, 'dependencies').filter((name) => installedAt(folder, name) === undefined);
}

/**
 * Maps each installed package that production needs to the project's direct dependency that brings it in. The least nested
 * packages come first.
 */
export function indirectDependencies(folder: string, manifest: Fields): ReadonlyMap<string, string> {
  const through = new Map<string, string>();
  const queue = namesIn(manifest, 'dependencies').map((name) => ({
    name,
    from: folder,
    top: name,
    depth: 0,
  }));
  for (const { name, from, top, depth } of queue) {
    const place = through.has(name) ? undefined : installedAt(from, name);
    if (place === undefined) continue;
    through.set(name, top);
    if (depth === MAX_DEPTH) continue;
    // pnpm keeps the dependencies of a package beside its real folder.
    for (const each of namesIn(packageAt(place), 'dependencies', 'optionalDependencies'))
      queue.push({ name: each, from: realpathSync(place), top, depth: depth + 1 });
  }
  return through;
}

/** Reads a package's package.json; empty if it is malformed. The trial run reports such a package if the service loads it. */
export function packageAt(place: string): Fields {
  try {
    return manifestIn(place) ?? {};
  } catch {
    return {};
  }
}
