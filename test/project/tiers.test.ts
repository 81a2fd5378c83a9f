import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import { LONGEST, rankOf, shuffledRankOf } from '../support/file-order.js';
import { LONG_IN_GATE, SLOW } from '../support/gate-files.js';
import { LONG_PARTS } from '../support/long-parts.js';
import { selectionOf } from '../support/modes.js';
import { filesOfTier, testFiles } from '../support/tier-files.js';

const ROOT = fileURLToPath(new URL('../../', import.meta.url));
const textOf = (file: string): string => readFileSync(join(ROOT, file), 'utf8');

describe('the tiers', () => {
  it('leave no test file out', () => {
    const chosen = new Set(
      (['standard', 'gate', 'long'] as const).flatMap((tier) => filesOfTier(ROOT, tier)),
    );

    expect([...chosen].sort()).toEqual([...testFiles(ROOT)].sort());
  });

  it('have each listed file in the gate tier once, and none of them in `npm test`', () => {
    const gate = filesOfTier(ROOT, 'gate');

    expect(gate.toSorted()).toEqual([...SLOW, ...LONG_IN_GATE].sort());
    expect(filesOfTier(ROOT, 'standard').filter((file) => gate.includes(file))).toEqual([]);
  });

  it('run a file again in the long tier only if it asks for its tier', () => {
    const long = filesOfTier(ROOT, 'long');

    expect(long).toContain('test/sim/store/trace/corpus.test.ts');
    expect(long).not.toContain('test/project/imports.test.ts');
  });

  it('have each file of the long tier in one of its parts, and no empty part', () => {
    const parts = LONG_PARTS.map((part) => selectionOf(ROOT, part).files);

    expect(parts.flat().sort()).toEqual(filesOfTier(ROOT, 'long').toSorted());
    expect(parts).not.toContainEqual([]);
  });

  it('leave out no rows of a table without counting them as skipped', () => {
    const hiding = testFiles(ROOT).filter((file) => /\.each\(.*(IS_FULL|\bruns\()/.test(textOf(file)));

    expect(hiding, 'use sampleOf').toEqual([]);
  });

  it('are not used in a helper, whose tests the long tier would not run in full', () => {
    const users = readdirSync(join(ROOT, 'test'), { recursive: true, encoding: 'utf8' })
      .filter((file) => /(?<!\.test)\.ts$/.test(file))
      .filter((file) => /^import .*\/tiers\.js/m.test(textOf(`test/${file}`)));

    expect(users).toEqual(['support/setup.ts']);
  });

  it('have no test that imports a browser or a server of other people', () => {
    const demanding = testFiles(ROOT).filter((file) =>
      /from '(playwright-core|.*\/browser\/driving\.js|(\.\.?\/)+outside\/.*)'/.test(textOf(file)),
    );

    expect(demanding).toEqual([]);
  });

  it('have no quick test that imports processes, threads or sockets', () => {
    const impure = filesOfTier(ROOT, 'quick').filter((file) =>
      /from '(node:(child_process|worker_threads|net|tls|http2?|https)|.*\/runtime-node\/.*)'/.test(
        textOf(file),
      ),
    );

    expect(impure).toEqual([]);
  });
});

describe('the order of files', () => {
  const inOrder = (rank: (file: string) => number): readonly string[] =>
    testFiles(ROOT).toSorted((a, b) => rank(a) - rank(b));

  it('has the tests of real time first, and the longest first among their kind', () => {
    const files = [
      'test/guides/guides.test.ts',
      'test/runtime-node/store/client/locks.test.ts',
      'test/sim/store/sweep.long.test.ts',
      'test/sim/store/run.test.ts',
      'test/core/data/codec.test.ts',
    ];

    expect(inOrder(rankOf).filter((file) => files.includes(file))).toEqual(files);
    expect(LONGEST.filter((file) => !existsSync(join(ROOT, file)))).toEqual([]);
  });

  it('is another for each seed', () => {
    const shuffled = (seed: number): readonly string[] => inOrder((file) => shuffledRankOf(file, seed));

    expect(shuffled(1)).toEqual(shuffled(1));
    expect(shuffled(1)).not.toEqual(shuffled(2));
  });
});
