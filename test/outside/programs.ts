/** Finds other people's programs for the tests in this folder (`npm run test:outside`). `.ci/install-tools` puts them there. */

import { existsSync } from 'node:fs';
import { homedir, tmpdir } from 'node:os';
import { join } from 'node:path';

/**
 * The path of a program of a package of conda-forge, or of one that was unpacked from Debian.
 *
 * @throws Error that says how to get it.
 */
export function needProgram(packageName: string, program: string = packageName): string {
  return need(join(cachedAs(packageName), 'bin', program));
}

/** The `node_modules` with that version of Prisma's command and client, without native engines. */
export function needPrisma(version: string): string {
  return need(join(cachedAs(`prisma-${version}`), 'node_modules'));
}

/** The oldest Postgres that we support, or the newest one. Other users must be able to run it, so it does not lie in the home folder. */
export function needPostgres(version: '15' | 'newest'): string {
  return need(join(tmpdir(), `wavetank-postgresql-${version}`, 'bin', 'postgres'));
}

function cachedAs(name: string): string {
  return join(process.env['XDG_CACHE_HOME'] ?? join(homedir(), '.cache'), `wavetank-${name}`);
}

function need(path: string): string {
  if (existsSync(path)) return path;
  throw new Error(`this test needs ${path}. Run .ci/install-tools, or put the program there yourself.`);
}
