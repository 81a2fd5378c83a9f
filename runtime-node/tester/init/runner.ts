/** The test runner of a project. */

import { dependenciesOf, fieldsOf } from './packages.js';
import { namesIn, textIn, type Project } from './project.js';

export const RUNNERS = ['vitest', 'jest', 'node'] as const;
export type Runner = (typeof RUNNERS)[number];

export function guessRunner({ folder, manifest }: Project): readonly [Runner, source: string] {
  const { test } = fieldsOf(manifest['scripts']);
  const named = [
    ...(typeof test === 'string' ? test.split(/[\s/]+/) : []),
    ...RUNNERS.filter((name) => dependenciesOf(manifest).includes(name)),
  ];
  const runner = named.find((name) => name === 'vitest' || name === 'jest');
  if (runner === undefined) return ['node', 'because the project has neither Vitest nor Jest'];
  const settings = namesIn(folder, runner === 'jest' ? /^jest\.config\./ : /^vite(st)?\.config\./)
    .map((name) => textIn(folder, name).replace(/^\s*\/\/.*/gm, ''))
    .concat(JSON.stringify(manifest[runner] ?? ''));
  return /\b(include|dir|roots?|rootDir|projects|testMatch|testRegex)['"]?\s*:/.test(settings.join())
    ? ['node', `because the settings of ${runner} may hide a test in this folder (see --runner)`]
    : [runner, 'from package.json'];
}
