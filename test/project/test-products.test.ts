import { existsSync, readFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import { describe, expect, it } from 'vitest';
import { selectionOf } from '../support/modes.js';
import { NOT_MIRRORED, productOfTest } from '../support/test-products.js';
import { filesOfTier, testFiles } from '../support/tier-files.js';
import { folderOf, PRODUCTS } from './folders.js';

const ROOT = join(import.meta.dirname, '../..');
const mirrorOf = (path: string): string => posix.relative('test', posix.dirname(path));

describe('the commands of the products', () => {
  it('together run each file of `npm test` and the gate once, except the long ones', () => {
    const files = PRODUCTS.flatMap((product) => selectionOf(ROOT, product).files);
    const gate = filesOfTier(ROOT, 'gate').filter((file) => !file.endsWith('.long.test.ts'));

    expect(files.toSorted()).toEqual([...filesOfTier(ROOT, 'standard'), ...gate].sort());
  });

  it.each(PRODUCTS)('have a script for the %s', (product) => {
    const { scripts } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8')) as {
      scripts: Record<string, string>;
    };

    expect(scripts[`test:${product}`]).toMatch(new RegExp(` --mode ${product}$`));
  });

  it('refuse a misspelt product, and name the right ones', () => {
    expect(() => selectionOf(ROOT, 'framwork')).toThrow(
      'there is no mode "framwork". Give a product (framework, store, tester, tools)',
    );
  });
});

describe('a test file', () => {
  it.each([
    ['test/core/raft/election.test.ts', 'framework'],
    ['test/runtime-node/service/sweep/progress.test.ts', 'framework'],
    ['test/runtime-node/tester/programs/loop.test.ts', 'tester'],
    ['test/sim/store/check/raft/sleep.test.ts', 'store'],
    ['test/runtime-node/deploy/compose.test.ts', 'store'],
    ['test/upgrades/machines.long.test.ts', 'framework'],
    ['test/upgrades/runs.long.test.ts', 'store'],
    ['test/runtime-node/cli/sim.test.ts', 'tools'],
    ['test/guides/guides.test.ts', 'tools'],
  ])('%s belongs to the %s', (file, product) => {
    expect(productOfTest(file)).toBe(product);
  });

  it('of a part mirrors a source folder or has a stated product, so that it does not fall to the tools unseen', () => {
    const unplaced = testFiles(ROOT)
      .filter((file) => /^test\/(core|sim|runtime-node)\//.test(file))
      .filter((file) => !NOT_MIRRORED.some(([start]) => file.startsWith(start)))
      .filter((file) => folderOf(mirrorOf(file)) === undefined && productOfTest(file) === 'tools');

    expect(unplaced).toEqual(['test/runtime-node/examples.test.ts']);
  });

  it('has a stated product only where it exists and mirrors no source folder', () => {
    const files = testFiles(ROOT);
    const needless = NOT_MIRRORED.filter(([start]) => {
      const file = files.find((each) => each.startsWith(start));
      return file === undefined || existsSync(join(ROOT, mirrorOf(file)));
    });

    expect(needless).toEqual([]);
  });
});
