/** The test files of each tier. */

import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { LONG_IN_GATE, SLOW } from './gate-files.js';

export const TIERS = ['quick', 'standard', 'gate', 'long'] as const;
export type Tier = (typeof TIERS)[number];

/** The folders of `test` whose tests need more than Node. Each has its own command, and is in no tier. */
export const NEED_MORE = ['browser', 'outside'] as const;

/** Unit tests of pure code, and the import rules. They need no process, socket or build. */
const QUICK = [
  /^test\/core\/(?!node\/|recovery\/)/,
  /^test\/sim\/(world|recording|check\/(?!history-files)[^/]+)\//,
  /\/imports\.test\.ts$/,
];

/** Every test file that needs only Node, as a path from the project's root. */
export function testFiles(root: string): readonly string[] {
  return readdirSync(join(root, 'test'), { recursive: true, encoding: 'utf8' })
    .map((file) => `test/${file.replaceAll('\\', '/')}`)
    .filter(
      (file) => file.endsWith('.test.ts') && !NEED_MORE.some((name) => file.startsWith(`test/${name}/`)),
    );
}

export function filesOfTier(root: string, tier: Tier): readonly string[] {
  return testFiles(root).filter((file) => {
    const isLong = file.endsWith('.long.test.ts');
    switch (tier) {
      case 'quick':
        return !isLong && QUICK.some((pattern) => pattern.test(file));
      case 'standard':
        return !isLong && !SLOW.includes(file);
      case 'gate':
        return SLOW.includes(file) || LONG_IN_GATE.includes(file);
      case 'long':
        return isLong || readFileSync(join(root, file), 'utf8').includes("/tiers.js'");
    }
  });
}
