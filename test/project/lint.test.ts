/** Each snippet is a file of a small project with our configuration, because the rules depend on the folder. */

import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { beforeAll, describe, expect, it } from 'vitest';

const ROOT = fileURLToPath(new URL('../../', import.meta.url));

const snippets = new Map<string, string>();
let diagnostics: readonly { readonly filename: string; readonly code?: string }[];

/** Adds a snippet to the project. The result gives the rules that it breaks, once the linter has run. */
function linted(folder: string, snippet: string): () => string {
  const file = `${folder}/snippet-${snippets.size}.ts`;
  snippets.set(file, snippet);
  return () =>
    diagnostics.flatMap(({ filename, code }) => (filename === file ? (code ?? 'syntax') : [])).join();
}

beforeAll(() => {
  const cwd = mkdtempSync(join(tmpdir(), 'wavetank-lint-'));
  for (const file of ['.oxlintrc.json', '.ci/pure-syntax.js']) cpSync(join(ROOT, file), join(cwd, file));
  for (const [file, snippet] of snippets) {
    mkdirSync(join(cwd, file, '..'), { recursive: true });
    writeFileSync(join(cwd, file), `${snippet}\n`);
  }
  const oxlint = join(ROOT, 'node_modules/oxlint/bin/oxlint');
  const env = { ...process.env, PATH: `${join(ROOT, 'node_modules/.bin')}:${process.env['PATH']}` };
  const { status, stdout, stderr } = spawnSync(
    process.execPath,
    [oxlint, '--type-aware', '--format', 'json'],
    { cwd, env, encoding: 'utf8' },
  );
  rmSync(cwd, { recursive: true });
  expect(status, stderr).toBe(1);
  ({ diagnostics } = JSON.parse(stdout));
});

const IMPURE: readonly string[] = [
  'export const now = Date.now();',
  'export const now = new Date(0);',
  'export const now = performance.now();',
  'export const chance = Math.random();',
  "export const chance = Math['random']();",
  'export const { random } = Math;',
  'export const bits = crypto.getRandomValues(new Uint8Array(4));',
  'setTimeout(() => 1, 0);',
  'setInterval(() => 1, 0);',
  'queueMicrotask(() => 1);',
  'export const later = Promise.resolve(1);',
  'export const later = new Promise(() => 1);',
  'export async function later() { return 1; }',
  'export const later = async () => 1;',
  'export const later = { async later() { return 1; } };',
  'export const later = async function () { return 1; };',
  'export async function* later() { yield 1; }',
  'for (const field in { a: 1 }) field.trim();',
  'export const sorted = [2, 1].sort();',
  'export const power = 2 ** 3;',
  'export let power = 2; power **= 3;',
  'export const root = Math.hypot(1, 2);',
  "export const order = 'a'.localeCompare('b');",
  "export const text = 'a'.toLocaleUpperCase();",
  'export const seen = new WeakSet();',
  'export const held = new WeakRef({});',
  "export const format = new Intl.NumberFormat('en');",
  'export const where = globalThis;',
  "console.log('a');",
  'export const bytes = Buffer.alloc(1);',
  'export const environment = process.env;',
  "export const loaded = import('immer');",
  "import { readFileSync } from 'node:fs'; export const read = readFileSync;",
];

const importOf = (module: string): string => `import * as other from '${module}'; export const it = other;`;

describe.each(['core', 'sim'])('in %s the linter refuses', (project) => {
  it.each(IMPURE.map((snippet) => [snippet, linted(`${project}/world`, snippet)] as const))(
    '%s',
    (_, rules) => {
      expect(rules()).toContain('no-restricted-');
    },
  );
});

describe.each([
  ['core/operations', '../../sim/index.js'],
  ['core/operations', '../../runtime-node/store/server.js'],
  ['core/operations', '../../test/core/support/pure.js'],
  ['core/actors/locks', '../gateway/state.js'],
  ['core/actors/locks', 'node:fs'],
])('in %s the linter refuses an import of', (folder, module) => {
  const rules = linted(folder, importOf(module));

  it(module, () => expect(rules()).toContain('no-restricted-imports'));
});

describe.each([
  ['a default export', 'export default 1;', 'no-restricted-exports'],
  ['any', 'export const a: any = 1;', 'no-explicit-any'],
  ['a loose comparison', "export const a = (b: unknown): boolean => b == '1';", 'eqeqeq'],
  ['an unused name', 'const a = 1; export {};', 'no-unused-vars'],
  ['a non-null assertion', 'export const a = [1][0]!;', 'no-non-null-assertion'],
  ['a forgotten promise', 'export function f(): void { Promise.resolve(1); }', 'no-floating-promises'],
  ['a promise as a condition', 'export const a = Promise.resolve(1) ? 1 : 2;', 'no-misused-promises'],
  ['a callback that nobody awaits', '[1].forEach(async () => 1);', 'no-misused-promises'],
  ['numbers that are sorted as text', 'export const a = [10, 9].sort();', 'require-array-sort-compare'],
  [
    'a duplicate case',
    'export function f(a: number): void { switch (a) { case 1: break; case 1: break; } }',
    'no-duplicate-case',
  ],
  ['waiting for a number', 'export const a = await 1;', 'await-thenable'],
  [
    'a switch that forgets a member',
    "export function f(a: 'x' | 'y'): number { switch (a) { case 'x': return 1; } return 0; }",
    'switch-exhaustiveness-check',
  ],
])('everywhere the linter refuses', (name, snippet, rule) => {
  const rules = linted('runtime-node/adapter/support', snippet);

  it(name, () => expect(rules()).toContain(rule));
});

const PURE = `
  export function largest(numbers: readonly number[]): number {
    const sorted = [...numbers].sort((a, b) => a - b);
    return Math.max(0, Math.floor(sorted[sorted.length - 1] ?? 0));
  }`;

describe.each([
  ['pure code', 'core/operations', PURE],
  ['pure code', 'sim/world', PURE],
  ['an import of Raft', 'core/actors/locks', importOf('../../raft/state.js')],
  [
    'clocks and promises',
    'runtime-node/adapter/support',
    'export async function now(): Promise<number> { return Promise.resolve(Date.now()); }',
  ],
])('the linter leaves alone', (name, folder, snippet) => {
  const rules = linted(folder, snippet);

  it(`${name} in ${folder}`, () => expect(rules()).toBe(''));
});
