/** Finds mistakes in the user's own files before the first run. */

import { notFound } from './loader.js';
import type { Sources } from './sources.js';

/**
 * Follows the `import` statements from the entry file.
 *
 * @throws Error for a syntax error, and for an import that cannot be resolved.
 */
export function checkImports(sources: Sources): void {
  const paths = new Set([sources.entry]);
  for (const path of paths) {
    for (const specifier of sources.sourceOf(path, sources.textOf(path)).unit.shape?.requests ?? []) {
      if (/^(data|file):|.[?#]/.test(specifier)) continue;
      const found = sources.resolve(specifier, path, 'import');
      if (typeof found !== 'string') {
        if (found.code === 'MODULE_NOT_FOUND') throw notFound(found.code, specifier, path, 'import');
      } else if (/^\/app\/(?!.*node_modules\/).*\.[cm]?[jt]sx?$/.test(found)) paths.add(found);
    }
  }
}
