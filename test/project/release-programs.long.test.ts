/**
 * In a user's project with the built package: programs that follow the manual of the last release work, and the traces that any release
 * saved show their events and fail again as scenarios. An old trace need not replay bit for bit.
 */

import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';

const OUTPUTS = {
  'workflow-and-programs': '42 v1',
  'outside-services': '/charges ch_1 EUR 12',
  'machine-server': '7 true',
  alarm: 'page-web nobody 0',
  'roles-and-mirror': '1 2 1 10',
};
const WAVETANK = resolve('dist/runtime-node/cli/main.js');
const FLAGS = '--strict --skipLibCheck --target esnext --module nodenext --types node'.split(' ');

/** Runs Node, expects one of these exit codes, and returns the output. */
type RunNode = (exitCode: number | readonly number[], ...args: string[]) => string;

/** A project with the files of a folder of `release`. */
function projectOf(folder: string): RunNode {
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
    expect([exitCode].flat(), stdout + stderr).toContain(status);
    return stdout.trim();
  };
}

/** Expects that `replay` shows the last event of the trace, whether or not the code still does the same. It returns the output. */
function expectEvents(folder: string, trace: string, ...flags: string[]): string {
  const lines = readFileSync(join('test/project/release', folder, trace), 'utf8')
    .trim()
    .split('\n');
  const last = Math.max(...lines.map((line) => (JSON.parse(line) as { n?: number }).n ?? 0));

  const shown = projectOf(folder)([0, 1], WAVETANK, 'replay', trace, ...flags);

  expect(shown).toMatch(new RegExp(`^ *${last} +[\\d.]+ ms `, 'm'));
  return shown;
}

test.each(['@typescript/native', 'typescript'])(
  'programs of the last manual compile with %s, and run',
  (compiler) => {
    const node = projectOf('programs');

    node(
      0,
      resolve('node_modules', compiler, 'bin/tsc'),
      ...FLAGS,
      ...Object.keys(OUTPUTS).map((name) => `${name}.mts`),
    );

    for (const [name, output] of Object.entries(OUTPUTS)) expect(node(0, `${name}.mjs`)).toBe(output);
  },
);

test.each([
  { release: '4477d979', scenario: 'failure.json', trace: 'failure.jsonl' },
  { release: '3f171621', scenario: 'failure-3f171621.jsonl', trace: 'failure-3f171621.jsonl' },
  { release: '3321292d', scenario: 'failure-3321292d.jsonl', trace: 'failure-3321292d.jsonl' },
  { release: '29f694c0', scenario: 'failure-29f694c0.jsonl', trace: 'failure-29f694c0.jsonl' },
  { release: 'edcd616c', scenario: 'failure-edcd616c.jsonl', trace: 'failure-edcd616c.jsonl' },
  { release: 'a8a5c439', scenario: 'failure-a8a5c439.jsonl', trace: 'failure-a8a5c439.jsonl' },
])(
  'the failure of a service that $release saved fails again, and its trace shows its events',
  ({ scenario, trace }) => {
    const node = projectOf('service');

    const again = node(1, WAVETANK, 'sim', '--scenario', scenario, '--system', 'system.mjs');
    const replayed = expectEvents('service', trace);

    expect(again).toContain('no number comes twice');
    expect(replayed).toContain('no number comes twice');
  },
);

test('a stall that release 0.6.0 saved has the name of its check when it runs again', () => {
  const node = projectOf('service');
  const sim = [WAVETANK, 'sim', '--system', 'stalling.mjs'];

  const again = node(1, ...sim, '--scenario', 'stalling-29f694c0.jsonl');
  const replayed = node([0, 1], WAVETANK, 'replay', 'stalling-29f694c0.jsonl');

  expect(again).toContain('broken     the mail is sent');
  expect(replayed).toContain('broken     liveness');
  expect(node(1, ...sim, '--seed', '1')).toContain('broken     the mail is sent');
});

test.each([
  { release: '4477d979', trace: 'failure.jsonl' },
  { release: '3f171621', trace: 'failure-3f171621.jsonl' },
  { release: '3321292d', trace: 'failure-3321292d.jsonl' },
  { release: '29f694c0', trace: 'failure-29f694c0.jsonl' },
  { release: 'edcd616c', trace: 'failure-edcd616c.jsonl' },
  { release: 'a8a5c439', trace: 'failure-a8a5c439.jsonl' },
])('a trace of $release with the answers of Postgres to its queries shows its events', ({ trace }) => {
  expect(expectEvents('database', trace)).toMatch(/^broken /m);
});

test.each([
  { trace: 'own-3f171621.jsonl', system: 'own.mjs', broken: 'a list is short' },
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
  { trace: 'own-a8a5c439.jsonl', system: 'own.mjs', broken: 'a list is short' },
  { trace: 'replicated-small-a8a5c439.jsonl', system: 'replicated.mjs', broken: 'there are few notes' },
  { trace: 'billing-a8a5c439.jsonl', system: 'billing.mjs', broken: 'few bills are paid' },
])(
  'the trace $trace of a machine shows its events, and its scenario fails again',
  ({ trace, system, broken }) => {
    const node = projectOf('machines');

    const again = node(1, WAVETANK, 'sim', '--scenario', trace, '--system', system);
    const replayed = expectEvents('machines', trace, '--system', system);

    expect(again).toContain(broken);
    expect(replayed).toContain(broken);
  },
);
