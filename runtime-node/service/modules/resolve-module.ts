/** Resolves a module name to a file. A user's own files are found by the rules of `local-imports.ts`, and packages by Node's. */

import { existsSync, realpathSync } from 'node:fs';
import { createRequire, isBuiltin } from 'node:module';
import { dirname, join } from 'node:path';
import { resolveExports, resolveImports, type PathConditionsMap } from 'resolve-pkg-maps';
import { isInPackage, localFileOf, sourceInProject, TYPESCRIPT } from './local-imports.js';
import { foldersFrom, manifestIn, packageOf } from './manifest.js';

export type Condition = 'import' | 'require';

/**
 * Returns a real path without links, or the name of a built-in module.
 *
 * @throws Error with one of Node's codes.
 */
export function resolveModule(specifier: string, parent: string, condition: Condition): string {
  if (isBuiltin(specifier)) return specifier;
  const isTyped = TYPESCRIPT.test(parent);
  const isLocal =
    isTyped || (!isInPackage(parent) && !(specifier.startsWith('#') && condition === 'require'));
  const local = isLocal ? localFileOf(specifier, parent) : undefined;
  if (local !== undefined) return realpathSync.native(local);
  try {
    return resolveAsNode(specifier, parent, condition);
  } catch (error) {
    const source = sourceInProject(specifier, parent);
    if (source === undefined) throw error;
    return source;
  }
}

function resolveAsNode(specifier: string, parent: string, condition: Condition): string {
  if (condition === 'require' && !specifier.startsWith('#')) return createRequire(parent).resolve(specifier);
  // Node cannot resolve an `import` on behalf of another file. Unless package.json maps the specifier, use the result of
  // `require.resolve`.
  return mapped(specifier, parent, condition) ?? createRequire(parent).resolve(specifier);
}

/** Resolves a specifier by the fields `exports` and `imports`. */
function mapped(specifier: string, parent: string, condition: Condition): string | undefined {
  const conditions = ['node', condition, 'module-sync', 'node-addons'];
  const [, name, subpath = ''] = /^((?:@[^/]+\/)?[^./][^/]*)(?:\/(.*))?$/.exec(specifier) ?? [];
  if (name === undefined) return undefined;
  const own = packageOf(parent);
  const isPrivate = name.startsWith('#');
  const folder =
    isPrivate || (own?.manifest['name'] === name && 'exports' in own.manifest)
      ? own?.folder
      : foldersFrom(dirname(parent))
          .map((each) => join(each, 'node_modules', name))
          .find((each) => existsSync(each));
  if (folder === undefined) return undefined;
  const map = manifestIn(folder)?.[isPrivate ? 'imports' : 'exports'] as PathConditionsMap | undefined | null;
  if (map === undefined || map === null) return undefined;
  const [target] = isPrivate
    ? resolveImports(map, specifier, conditions)
    : resolveExports(map, subpath, conditions);
  return target === undefined ? undefined : resolveModule(target, join(folder, 'package.json'), condition);
}
