/** Compiles and runs a program of each release against the built package, as a user's project does. */

import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';

const OUTPUTS = {
  d69ba8f: 'real double',
  '8f834b8c': '5 18 7 1,2 holds',
  d1c15009: 'got 2 a double',
  '4477d979': '42 v1',
  '3f171621': '/charges ch_1 EUR 12',
  '3321292d': '7 true',
  '29f694c0': 'page-web nobody 0',
};
const WAVETANK = resolve('dist/runtime-node/cli/main.js');
const FLAGS = '--strict --skipLibCheck --target esnext --module nodenext --types node'.split(' ');

/** A project with the files of a folder of `release`. It gives a function that runs Node there. */
function projectOf(folder: string): (exitCode: number, ...args: string[]) => string {
  const cwd = mkdtempSync(join(tmpdir(), 'wavetank-released-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  cpSync(join('test/project/release', folder), cwd, { recursive: true });
  mkdirSync(join(cwd, 'node_modules'));
  symlinkSync(resolve('.'), join(cwd, 'node_modules/wavetank'), 'junction');
  for (const name of ['@types', 'fast-check'])
    symlinkSync(resolve('node_modules', name), join(cwd, 'node_modules', name), 'junction');
  return (exitCode, ...args) => {
    const { status, stdout, stderr } = spawnSync(process.execPath, args, {
      cwd,
      encoding: 'utf8',
      timeout: 240_000,
    });
    expect(status, stdout + stderr).toBe(exitCode);
    return stdout.trim();
  };
}

test.each(['@typescript/native', 'typescript'])('released programs compile with %s, and run', (compiler) => {
  const node = projectOf('programs');

  node(
    0,
    resolve('node_modules', compiler, 'bin/tsc'),
    ...FLAGS,
    ...Object.keys(OUTPUTS).map((name) => `${name}.mts`),
  );

  for (const [name, output] of Object.entries(OUTPUTS)) expect(node(0, `${name}.mjs`)).toBe(output);
});

test.each([
  { release: '4477d979', scenario: 'failure.json', trace: 'failure.jsonl' },
  { release: '3f171621', scenario: 'failure-3f171621.jsonl', trace: 'failure-3f171621.jsonl' },
  { release: '3321292d', scenario: 'failure-3321292d.jsonl', trace: 'failure-3321292d.jsonl' },
  { release: '29f694c0', scenario: 'failure-29f694c0.jsonl', trace: 'failure-29f694c0.jsonl' },
  { release: 'edcd616c', scenario: 'failure-edcd616c.jsonl', trace: 'failure-edcd616c.jsonl' },
])(
  'the failure of a service that $release saved fails again, and its trace replays',
  ({ scenario, trace }) => {
    const node = projectOf('service');

    const again = node(1, WAVETANK, 'sim', '--scenario', scenario, '--system', 'system.mjs');
    const replayed = node(0, WAVETANK, 'replay', trace);

    expect(again).toContain('no number comes twice');
    expect(replayed).toContain('no number comes twice');
  },
);

test('a stall that release 0.6.0 saved is still `liveness`, and a new one has the name of its check', () => {
  const node = projectOf('service');
  const sim = [WAVETANK, 'sim', '--system', 'stalling.mjs'];

  const again = node(1, ...sim, '--scenario', 'stalling-29f694c0.jsonl');
  const replayed = node(0, WAVETANK, 'replay', 'stalling-29f694c0.jsonl');

  expect(again).toContain('broken     liveness, at 16968 ms');
  expect(replayed).toContain('broken     liveness');
  expect(node(1, ...sim, '--seed', '1')).toContain('broken     the mail is sent');
});

test.each([
  { release: '4477d979', trace: 'failure.jsonl', events: 30 },
  { release: '3f171621', trace: 'failure-3f171621.jsonl', events: 29 },
  { release: '3321292d', trace: 'failure-3321292d.jsonl', events: 29 },
  { release: '29f694c0', trace: 'failure-29f694c0.jsonl', events: 29 },
  { release: 'edcd616c', trace: 'failure-edcd616c.jsonl', events: 29 },
])('a trace of $release with the answers of Postgres to its queries replays', ({ trace, events }) => {
  const replayed = projectOf('database')(0, WAVETANK, 'replay', trace);

  expect(replayed).toContain(`${events} of ${events} events replayed, bit for bit`);
});

test.each([
  { trace: 'own-3321292d.jsonl', system: 'own.mjs', broken: 'a list is short' },
  { trace: 'wrapped-3f171621.jsonl', system: 'wrapped.mjs', broken: 'a list is short' },
  { trace: 'replicated-3321292d.jsonl', system: 'replicated.mjs', broken: 'there are few notes' },
  { trace: 'replicated-small-3321292d.jsonl', system: 'replicated.mjs', broken: 'there are few notes' },
  { trace: 'own-29f694c0.jsonl', system: 'own.mjs', broken: 'a list is short' },
  { trace: 'replicated-small-29f694c0.jsonl', system: 'replicated.mjs', broken: 'there are few notes' },
  { trace: 'billing-29f694c0.jsonl', system: 'billing.mjs', broken: 'few bills are paid' },
  { trace: 'billing-small-29f694c0.jsonl', system: 'billing.mjs', broken: 'few bills are paid' },
  { trace: 'own-edcd616c.jsonl', system: 'own.mjs', broken: 'a list is short' },
  { trace: 'replicated-small-edcd616c.jsonl', system: 'replicated.mjs', broken: 'there are few notes' },
  { trace: 'billing-edcd616c.jsonl', system: 'billing.mjs', broken: 'few bills are paid' },
])('the trace $trace of a machine replays, and its scenario fails again', ({ trace, system, broken }) => {
  const node = projectOf('machines');

  const again = node(1, WAVETANK, 'sim', '--scenario', trace, '--system', system);
  const replayed = node(0, WAVETANK, 'replay', trace, '--system', system);

  expect(again).toContain(broken);
  expect(replayed).toMatch(/\b(\d+) of \1 events replayed, bit for bit/);
});

test('a trace of 0.4.0, which wrote a long list whole, shows its last event, and its scenario fails again', () => {
  const node = projectOf('machines');

  const again = node(1, WAVETANK, 'sim', '--scenario', 'own-3f171621.jsonl', '--system', 'own.mjs');
  const replayed = node(1, WAVETANK, 'replay', 'own-3f171621.jsonl');

  expect(again).toContain('a list is short');
  expect(replayed).toContain('client request 13: 3005');
});
