// Builds the project when it is installed. `npx wavetank` inside this folder installs it once more, as a link, into
// npm's own cache; what is built already need not be built again for that. Nor for `wavetank new`, which packs the
// package that runs it; an installed one has no sources.

import { execSync } from 'node:child_process';
import { chmodSync, existsSync } from 'node:fs';

if (
  process.env.npm_command !== 'exec' &&
  process.env.WAVETANK_IS_BUILT === undefined &&
  existsSync('tsconfig.json')
) {
  execSync('npm run build', { stdio: 'inherit' });
  // npm makes a command executable when it links it, but not again where it finds an older link to the same folder.
  chmodSync('dist/runtime-node/cli/main.js', 0o755);
}
