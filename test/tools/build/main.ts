/** The part of `npm run build` that follows the compiler. */

import { join } from 'node:path';
import { unlessCurrent } from './unless-current.js';

const ROOT = join(import.meta.dirname, '../../../..');
const PARTS = ['core', 'sim', 'runtime-node'];
/** npm writes the last of these at each install, so a new version of a library is bundled too. */
const OTHER_INPUTS = [
  'test/tools/build',
  'test/project/folders.ts',
  'package.json',
  'LICENSE',
  'node_modules/.package-lock.json',
];
const inRoot = (path: string): string => join(ROOT, path);

await unlessCurrent(
  {
    inputs: [...PARTS, ...OTHER_INPUTS].map(inRoot),
    outputs: [...PARTS, 'examples', 'commonjs', 'packages'].map((part) => join(ROOT, 'dist', part)),
    stamp: inRoot('dist/.stamp'),
  },
  async (): Promise<void> => {
    await import('./bundle-core.js');
    await import('./bundle-libraries.js');
    await import('./bundle-page.js');
    await import('./bundle-browser.js');
    await import('./bundle-commonjs.js');
    await import('./small-packages.js');
    await import('./leave-out-unused.js');
  },
);
