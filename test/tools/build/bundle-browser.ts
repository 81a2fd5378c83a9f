/** A step of `npm run build`: makes `wavetank/browser` one file without imports, from its source. */

import { join } from 'node:path';
import { build } from 'rolldown';

const PROJECT = join(import.meta.dirname, '../../../..');

await build({
  input: join(PROJECT, 'runtime-node/browser/index.ts'),
  platform: 'browser',
  output: { file: join(PROJECT, 'dist/runtime-node/browser/index.js'), comments: false },
});
