/** Compiles and runs a program of each release against the built package, as a user's project does. */

import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';

const OUTPUTS = { d69ba8f: 'real double', '8f834b8c': '5 18 7 1,2 holds', d1c15009: 'got 2 a double' };
const FLAGS = '--strict --skipLibCheck --target esnext --module nodenext --types node'.split(' ');

test.each(['@typescript/native', 'typescript'])('released programs compile with %s, and run', (compiler) => {
  const cwd = mkdtempSync(join(tmpdir(), 'wavetank-released-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  cpSync('test/house/release/programs', cwd, { recursive: true });
  mkdirSync(join(cwd, 'node_modules'));
  symlinkSync(resolve('.'), join(cwd, 'node_modules/wavetank'), 'junction');
  symlinkSync(resolve('node_modules/@types'), join(cwd, 'node_modules/@types'), 'junction');
  const node = (...args: string[]): string => {
    const { status, stdout, stderr } = spawnSync(process.execPath, args, {
      cwd,
      encoding: 'utf8',
      timeout: 120_000,
    });
    expect(status, stdout + stderr).toBe(0);
    return stdout.trim();
  };

  node(
    resolve('node_modules', compiler, 'bin/tsc'),
    ...FLAGS,
    ...Object.keys(OUTPUTS).map((name) => `${name}.mts`),
  );

  for (const [name, output] of Object.entries(OUTPUTS)) expect(node(`${name}.mjs`)).toBe(output);
});
