/** The test files of each tier. */

import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

export const TIERS = ['quick', 'standard', 'long'] as const;
export type Tier = (typeof TIERS)[number];

/** Unit tests of pure code, and the import rules. They need no process, socket or build. */
const QUICK = [
  /^test\/core\/(?!node\/|recovery\/|threads\/)/,
  /^test\/sim\/(world|recording|check\/(?!history-files)[^/]+)\//,
  /\/imports\.test\.ts$/,
];

/** Every test file, as a path from the project's root. Those in `test/outside` need other programs, and have their own command. */
export function testFiles(root: string): readonly string[] {
  return readdirSync(join(root, 'test'), { recursive: true, encoding: 'utf8' })
    .map((file) => `test/${file.replaceAll('\\', '/')}`)
    .filter((file) => file.endsWith('.test.ts') && !file.startsWith('test/outside/'));
}

export function filesOfTier(root: string, tier: Tier): readonly string[] {
  return testFiles(root).filter((file) => {
    if (file.endsWith('.long.test.ts')) return tier === 'long';
    if (tier === 'long') return readFileSync(join(root, file), 'utf8').includes("/tiers.js'");
    return tier === 'standard' || QUICK.some((pattern) => pattern.test(file));
  });
}
