/** A teacher and a student each have their own copy of the packed package. Other packages are links, so no network is needed. */

import { execFileSync, spawnSync } from 'node:child_process';
import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { Mark } from '../../../../runtime-node/tools/exercises/marks-table.js';
import type { Grade } from '../../../../runtime-node/tools/exercises/result.js';

const MAIN = 'dist/runtime-node/cli/main.js';
const STAGE = ['--stage', 'cheap reads', '--json'];
const root = mkdtempSync(join(tmpdir(), 'wavetank-installed-'));
const [teacher, student] = [join(root, 'teacher'), join(root, 'student')];
afterAll(() => rmSync(root, { recursive: true }));

type Files = Readonly<Record<string, string>>;

function save(folder: string, files: Files): void {
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), text);
  }
}

/** Stands in for `npm install`. */
function install(project: string): void {
  const [tarball = ''] = readdirSync(join(student, 'vendor'));
  const cwd = join(project, 'node_modules/wavetank');
  mkdirSync(cwd, { recursive: true });
  execFileSync('tar', ['-xzf', join(student, 'vendor', tarball), '--strip-components', '1'], { cwd });
  for (const name of Object.keys(JSON.parse(readFileSync(join(cwd, 'package.json'), 'utf8')).dependencies)) {
    mkdirSync(dirname(join(cwd, '..', name)), { recursive: true });
    symlinkSync(resolve('node_modules', name), join(cwd, '..', name));
  }
}

function gradeIn(cwd: string, ...args: string[]) {
  const main = join(cwd, 'node_modules/wavetank', MAIN);
  return spawnSync(process.execPath, [main, 'grade', ...args, ...STAGE], { cwd, encoding: 'utf8' });
}

/** The points of the stage, or the property that has cost them. */
function resultOf({ stages: [stage] }: Grade): unknown {
  return stage?.failure?.property ?? stage?.points;
}

function gradeFile(cwd: string, ...args: string[]): unknown {
  const { stdout, stderr, status } = gradeIn(cwd, ...args);
  return stdout === '' ? `${status} ${stderr}` : resultOf(JSON.parse(stdout) as Grade);
}

function gradeSubmission(
  name: string,
  files: Files,
): { readonly result: unknown; readonly status: number | null } {
  save(join(root, name, 'ada'), files);
  const { stdout, status } = gradeIn(teacher, join(root, name), '--exercise', 'key-value');
  const [mark] = (JSON.parse(stdout) as { readonly marks: readonly Mark[] }).marks;
  return { result: mark?.grade === undefined ? mark?.error : resultOf(mark.grade), status };
}

beforeAll(() => {
  execFileSync(process.execPath, [resolve(MAIN), 'new', 'student', '--exercise', 'key-value'], { cwd: root });
  install(student);
  install(teacher);
}, 300_000);

const REFERENCE = readFileSync('runtime-node/examples/exercises/10-key-value/reference.ts', 'utf8');

/** All nodes answer reads from one variable of the module. */
const CHEAT = `const shared = {};
  export const service = {
    initial: {},
    apply(_data, { key, value }) { shared[key] = Math.max(shared[key] ?? 0, value); return { type: 'Done' }; },
  };
  export const server = {
    initial: {},
    request(_state, request, token, { reply, propose }) {
      if (request.type === 'read') reply(token, { type: 'Done', value: shared[request.key] ?? null });
      else propose(request, token);
    },
  };`;

it('a shared variable costs the points, wherever the solution and the exercise lie', () => {
  const course = join(teacher, 'node_modules/course');
  for (const name of ['exercise.ts', 'given'])
    cpSync(join(student, name), join(course, name), { recursive: true });
  for (const folder of [student, join(root, 'download'), join(root, 'node_modules/ada')])
    save(folder, { 'solution.ts': CHEAT });

  const results = [
    gradeFile(student),
    gradeFile(teacher, '../student/solution.ts', '--exercise', 'key-value'),
    gradeFile(teacher, '../download/solution.ts', '--exercise', course),
    gradeFile(teacher, '../node_modules/ada/solution.ts', '--exercise', 'key-value'),
    gradeSubmission('cheats', { 'solution.ts': CHEAT }).result,
  ];

  expect(results).toEqual(results.map(() => 'steps are pure'));
});

it('a correct solution has its points, whichever of its own files it imports', () => {
  const files = {
    'src/solution.ts': `import { createMachine } from 'wavetank';
      import { exercise } from '../exercise.js';
      import { isSmall } from '../given/size.js';
      import settings from '../settings.json' with { type: 'json' };
      export * from '../lib/layers.js';
      export const used = [createMachine.name, exercise.name, isSmall.name, settings.size.toFixed()];`,
    'lib/layers.ts': REFERENCE,
    'settings.json': '{ "size": 1 }',
  };
  save(student, files);
  save(join(root, 'mail'), files);

  const results = [
    gradeFile(student, 'src/solution.ts'),
    gradeFile(teacher, '../mail/src/solution.ts', '--exercise', 'key-value'),
    gradeSubmission('own files', files).result,
    gradeSubmission('changed files', { ...files, 'exercise.ts': 'throw 1;', 'given/size.ts': 'throw 2;' })
      .result,
  ];

  expect(results).toEqual([2, 2, 2, 2]);
});

it.each([
  ['a file', { 'solution.ts': `import './raft.js';\n${REFERENCE}` }, 'raft.js'],
  ['a package', { 'solution.ts': `import 'her-own-package';\n${REFERENCE}` }, 'her-own-package'],
  [
    'a tsconfig',
    { 'solution.ts': REFERENCE, 'tsconfig.json': '{ "extends": "../../base.json" }' },
    'base.json',
  ],
])('if %s is missing, there is no grade', (what, files, cause) => {
  const { result, status } = gradeSubmission(what, files);
  const alone = gradeFile(teacher, join(root, what, 'ada/solution.ts'), '--exercise', 'key-value');

  expect({ result, status }).toEqual({ result: expect.stringContaining(cause), status: 1 });
  expect(alone).toMatch(/^3 no grade: /);
});
