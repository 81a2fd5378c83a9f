/** The version of this package, from its package.json, which is above both the sources and the built files. */

import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

let known: string | undefined;

export function packageVersion(): string {
  // Jest 29 has no `import.meta.dirname`.
  known ??= findVersion(dirname(fileURLToPath(import.meta.url)));
  return known;
}

function findVersion(folder: string): string {
  try {
    const text = readFileSync(join(folder, 'package.json'), 'utf8');
    const { name, version } = JSON.parse(text) as { name?: unknown; version?: unknown };
    if (name === 'wavetank' && typeof version === 'string') return version;
  } catch {
    // No package.json here: look further up.
  }
  const above = dirname(folder);
  return above === folder ? 'unknown' : findVersion(above);
}
