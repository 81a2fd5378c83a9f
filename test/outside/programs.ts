/** Other people's programs for the tests in this folder (`npm run test:outside`). They come from conda-forge, once. */

import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';

/**
 * The path of a program of a package.
 *
 * @throws Error that says how to get it.
 */
export function needProgram(packageName: string, program: string = packageName): string {
  const prefix = join(process.env['XDG_CACHE_HOME'] ?? join(homedir(), '.cache'), `wavetank-${packageName}`);
  const path = join(prefix, 'bin', program);
  if (existsSync(path)) return path;
  const args = ['create', '-q', '-y', '-p', prefix, '-c', 'conda-forge', packageName];
  const { error, stderr } = spawnSync('micromamba', args, { encoding: 'utf8' });
  if (existsSync(path)) return path;
  throw new Error(
    `this test needs ${program}, and \`micromamba ${args.join(' ')}\` failed: ${error?.message ?? stderr}. ` +
      `Install micromamba, or put the program at ${path}`,
  );
}
