import { createRequire } from 'node:module';
import { dirname } from 'node:path';

/** The folder of this package, in a clone or in a project's `node_modules`. */
export function packageFolder(): string {
  return dirname(createRequire(import.meta.url).resolve('wavetank/package.json'));
}
