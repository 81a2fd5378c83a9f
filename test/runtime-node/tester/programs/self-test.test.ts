import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, it, vi } from 'vitest';
import { defineProcesses } from '../../../../runtime-node/processes/index.js';
import { TESTED_NODES } from '../../../../runtime-node/tester/programs/node-internals/tested-versions.js';
import {
  hasPassed,
  keyOfSelfTest,
  MAX_PASSES,
  rememberPass,
} from '../../../../runtime-node/tester/programs/self-test/passes.js';
import { runSelfTest } from '../../../../runtime-node/tester/programs/self-test/self-test.js';
import { inOwnTask } from '../../../../runtime-node/adapter/support/own-task.js';
import { ROOT, useFolder } from './support.js';

const { path } = useFolder();
afterEach(() => void vi.unstubAllEnvs());

it('passes on this Node', async () => {
  expect(await inOwnTask(() => runSelfTest(defineProcesses))).toBeUndefined();
});

it('keeps only the newest passes', () => {
  vi.stubEnv('XDG_CACHE_HOME', join(path, 'cache'));
  const keys = Array.from({ length: MAX_PASSES + 2 }, (_, i) => `key-${i}`);

  keys.forEach(rememberPass);

  expect(keys.filter(hasPassed)).toEqual(keys.slice(2));
});

it('has another key for other code of Wavetank, and for other flags of Node', () => {
  const code = join(path, 'code');
  mkdirSync(join(code, 'inner'), { recursive: true });
  const keyWith = (text: string): string => (
    writeFileSync(join(code, 'inner/a.js'), text),
    keyOfSelfTest(code)
  );

  const [first, other, again] = ['1', '2', '1'].map(keyWith);
  vi.stubEnv('NODE_OPTIONS', '--no-warnings');

  expect(again).toBe(first);
  expect(new Set([first, other, keyWith('1')]).size).toBe(3);
});

it('has the tested versions that the manual names', () => {
  const page = readFileSync(join(ROOT, 'runtime-node/docs/install.md'), 'utf8');

  expect(/^Wavetank is tested on Node (.*)/m.exec(page)?.[1]?.match(/\d+\.\d+\.\d+/g)).toEqual(TESTED_NODES);
});
