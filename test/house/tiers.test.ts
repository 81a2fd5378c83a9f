import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import { filesOfTier, testFiles } from '../tier-files.js';

const ROOT = fileURLToPath(new URL('../../', import.meta.url));
const textOf = (file: string): string => readFileSync(join(ROOT, file), 'utf8');

describe('the tiers', () => {
  it('leave no test file out of both `npm test` and the long tier', () => {
    const chosen = new Set([...filesOfTier(ROOT, 'standard'), ...filesOfTier(ROOT, 'long')]);

    expect([...chosen].sort()).toEqual([...testFiles(ROOT)].sort());
  });

  it('are not used in a helper, whose tests the long tier would not run in full', () => {
    const users = readdirSync(join(ROOT, 'test'), { recursive: true, encoding: 'utf8' })
      .filter((file) => /(?<!\.test)\.ts$/.test(file))
      .filter((file) => /^import .*\/tiers\.js/m.test(textOf(`test/${file}`)));

    expect(users).toEqual(['setup.ts']);
  });

  it('have no test that imports a browser or a server of other people', () => {
    const demanding = testFiles(ROOT).filter((file) =>
      /from '(playwright-core|.*\/browser\/driving\.js|.*\/outside\/.*)'/.test(textOf(file)),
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
