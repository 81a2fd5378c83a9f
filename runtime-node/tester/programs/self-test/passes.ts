/** Caches the self-tests that have passed on this computer, in one file. Without a cache folder, the self-test runs each time. */

import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import process from 'node:process';
import { fileURLToPath } from 'node:url';
import { addCached, digestOf, findCached } from '../../databases/real/cache.js';

const FILE = 'passed-self-tests';
/** The maximum number of cached passes; the newest are kept. */
export const MAX_PASSES = 32;

/** The cache key. It changes with the version of Node, with its flags, and with the code that imitates it. */
export function keyOfSelfTest(folder = join(fileURLToPath(import.meta.url), '../..')): string {
  const code = readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((file) => /(?<!\.d)\.[jt]s$/.test(file))
    .sort()
    .map((file) => readFileSync(join(folder, file), 'latin1'));
  const { versions, execPath, execArgv, env } = process;
  const size = statSync(execPath, { throwIfNoEntry: false })?.size;
  return digestOf(
    JSON.stringify([versions, execPath, size, execArgv, env['NODE_OPTIONS']]) + code.join('\0'),
  );
}

export function hasPassed(key: string): boolean {
  return passes().includes(key);
}

export function rememberPass(key: string): void {
  const kept = [key, ...passes().filter((each) => each !== key)].slice(0, MAX_PASSES);
  try {
    addCached(FILE, (path) => writeFileSync(path, kept.join('\n')));
  } catch {
    // A failed write is harmless: the next process just runs the self-test again.
  }
}

function passes(): readonly string[] {
  try {
    const path = findCached(FILE);
    return path === undefined ? [] : readFileSync(path, 'utf8').split('\n');
  } catch {
    return [];
  }
}
