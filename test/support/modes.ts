/** What each mode of Vitest runs. */

import { PRODUCTS } from '../project/folders.js';
import { SLOW } from './gate-files.js';
import { LONG_PARTS, longPartOf } from './long-parts.js';
import { productOfTest } from './test-products.js';
import { filesOfTier, NEED_MORE, testFiles, TIERS, type Tier } from './tier-files.js';

export interface Selection {
  /** Paths or patterns, from the project's root. */
  readonly files: readonly string[];
  /** Decides which tests of a file run, and how many runs a property gets. */
  readonly tier: Tier;
  /** Whether the tests import the product from `dist/`, or else from the sources. */
  readonly isBuilt: boolean;
}

/** Vitest's mode when none is given. */
const DEFAULT_MODE = 'test';

export function selectionOf(root: string, mode: string): Selection {
  const tier = TIERS.find((each) => each === mode);
  if (tier !== undefined) return { files: filesOfTier(root, tier), tier, isBuilt: tier !== 'quick' };
  if (LONG_PARTS.includes(mode)) {
    const files = filesOfTier(root, 'long').filter((file) => longPartOf(file) === mode);
    return { files, tier: 'long', isBuilt: true };
  }
  if (PRODUCTS.some((product) => product === mode)) {
    const files = [...filesOfTier(root, 'standard'), ...SLOW];
    return { files: files.filter((file) => productOfTest(file) === mode), tier: 'gate', isBuilt: true };
  }
  if (NEED_MORE.some((name) => name === mode))
    return { files: [`test/${mode}/*.test.ts`], tier: 'long', isBuilt: true };
  if (mode === 'built' || mode === DEFAULT_MODE)
    return { files: testFiles(root), tier: 'long', isBuilt: mode === 'built' };
  throw new Error(
    `there is no mode "${mode}". Give a product (${PRODUCTS.join(', ')}), a tier (${TIERS.join(', ')}), ` +
      `a part of the long tier (${LONG_PARTS.join(', ')}), a folder (${NEED_MORE.join(', ')}) or built`,
  );
}
