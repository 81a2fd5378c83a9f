/** Solutions that misbehave. Each is graded in its own process. */

import { copyFileSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, relative, resolve } from 'node:path';
import { afterAll, expect, it, vi } from 'vitest';
import { exerciseFiles } from '../../../../runtime-node/cli/sim/exercise-files.js';
import { shippedExercises } from '../../../../runtime-node/tools/exercises/folder.js';
import {
  gradeWithin,
  PROCESS_LIMITS,
  type ProcessLimits,
} from '../../../../runtime-node/tools/exercises/grade.js';
import { localFilesOf } from '../../../../runtime-node/service/modules/local-imports.js';

const folder = mkdtempSync(join(tmpdir(), 'wavetank-grade-'));
afterAll(() => rmSync(folder, { recursive: true }));
mkdirSync(join(folder, 'node_modules'));
symlinkSync(resolve('.'), join(folder, 'node_modules/wavetank'));

function save(name: string, text: string): string {
  writeFileSync(join(folder, name), text);
  return join(folder, name);
}

const exercise = save(
  'exercise.mjs',
  `import { defineExercise } from 'wavetank';
  export const exercise = defineExercise({
    name: 'echo', paceMs: 20, seeds: 1, profiles: ['short'], assumes: { maxDown: 0 }, clients: { ask: () => 1 },
    stages: [{ name: 'one', points: 1, nodes: [1] }, { name: 'two', points: 2, nodes: [2] }],
  });`,
);

/** It does something wrong in the first stage only. */
const inFirstStage = (code: string): string => `import { createMachine } from 'wavetank';
  export const machine = ({ nodes }) => createMachine({ actors: { echo: { initial: {},
    request(_state, request, token, { reply }) { if (nodes === 1) { ${code} } reply(token, request); } } } });`;

async function rowsOf(source: string, limits: Partial<ProcessLimits> = {}) {
  const { stages } = await gradeWithin({ ...PROCESS_LIMITS, ...limits }, save('solution.mjs', source), {
    exercise,
  });
  return stages.map(({ points, failure }) => failure?.property ?? points);
}

it.each([
  ['loops in a step', inFirstStage('for (;;);'), ['steps terminate', 2]],
  ['ends its process', inFirstStage('process.exit(0);'), ['the solution can be run', 2]],
  ['does not compile', 'export const = ;', ['the solution loads', 'the solution loads']],
  ['exports the wrong thing', 'export default 1;', ['the solution loads', 'the solution loads']],
  [
    'waits for ever while it loads',
    'await new Promise(() => {});',
    ['the solution loads', 'the solution loads'],
  ],
])('a solution that %s gets its rows', async (_, source, rows) => {
  expect(await rowsOf(source)).toEqual(rows);
});

it('a solution that loops while it loads is stopped', async () => {
  expect(await rowsOf('for (;;);', { loadMs: 200 })).toEqual([
    'grading ends in time',
    'grading ends in time',
  ]);
});

it('what a solution prints is cut off, and is only text', async ({ onTestFinished }) => {
  const write = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
  onTestFinished(() => write.mockRestore());

  const rows = await rowsOf(`console.log('\\x1b[2J' + 'x'.repeat(500)); ${inFirstStage('')}`, { printed: 6 });

  expect(rows).toEqual([1, 2]);
  expect(write.mock.calls.map(([text]) => text).join('')).toMatch(
    /^\\u001b\[2Jxx\nnote: .* more than 6 characters/,
  );
});

it('a variable of the module that no result depends on costs no point, but gives one warning', async () => {
  const write = vi.spyOn(process.stderr, 'write').mockReturnValue(true);

  const rows = await rowsOf(`let calls = 0; ${inFirstStage('calls += 1;')}`);

  expect(rows).toEqual([1, 2]);
  expect(write.mock.calls.join('').match(/warning: .*/g)).toEqual([expect.stringContaining('`calls`')]);
  write.mockRestore();
});

it('a mistake of the teacher is an error, and no grade', async () => {
  const solution = save('solution.mjs', inFirstStage(''));

  await expect(gradeWithin(PROCESS_LIMITS, solution, { exercise: solution })).rejects.toThrow(
    'exports no exercise',
  );
});

it("a teacher's folder is refused if its skeleton imports the reference", () => {
  for (const name of ['task.md', 'exercise.ts', 'skeleton.ts', 'reference.ts'])
    copyFileSync(join('runtime-node/examples/exercises/1-unique-ids', name), join(folder, name));
  expect(Object.keys(exerciseFiles(folder))).not.toContain('reference.ts');

  save('skeleton.ts', "export { machine } from './reference.js';");

  expect(() => exerciseFiles(folder)).toThrow(/imports .*reference\.ts/);
});

it.each([...shippedExercises().keys()])(
  'the project of %s has each file that it imports, and no other code',
  (name) => {
    const files = exerciseFiles(name);
    const project = join(folder, name);
    for (const [file, text] of Object.entries(files)) {
      mkdirSync(dirname(join(project, file)), { recursive: true });
      writeFileSync(join(project, file), text);
    }

    const reached = ['solution.ts', 'solution.test.ts'].flatMap((file) => localFilesOf(join(project, file)));

    expect(new Set(reached.map(({ path }) => relative(project, path)))).toEqual(
      new Set(Object.keys(files).filter((file) => file.endsWith('.ts'))),
    );
    expect(Object.values(files).join('')).not.toContain("'../given/");
  },
);

it('our Raft is handed out only after the exercise that it solves', () => {
  expect(exerciseFiles('compaction')).not.toHaveProperty(['given/raft.ts']);
  expect(exerciseFiles('key-value')).toHaveProperty(['given/raft.ts']);
});
