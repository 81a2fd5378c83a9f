/** A class whose submissions go wrong in the usual ways. They lie outside any project. */

import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { gradeClass } from '../../../../runtime-node/tools/exercises/grade-class.js';
import { PROCESS_LIMITS } from '../../../../runtime-node/tools/exercises/grade.js';

const root = mkdtempSync(join(tmpdir(), 'wavetank-class-'));
afterAll(() => rmSync(root, { recursive: true }));
mkdirSync(join(root, 'teacher/node_modules'), { recursive: true });
symlinkSync(resolve('.'), join(root, 'teacher/node_modules/wavetank'));

function save(name: string, text: string): string {
  mkdirSync(dirname(join(root, name)), { recursive: true });
  writeFileSync(join(root, name), text);
  return join(root, name);
}

const exercise = save(
  'teacher/exercise.mjs',
  `import { defineExercise } from 'wavetank';
  export const ANSWER = 42;
  export const exercise = defineExercise({
    name: 'echo', paceMs: 20, seeds: 1, profiles: ['short'], assumes: { maxDown: 0 }, clients: { ask: () => 1 },
    properties: ({ atEnd }) => [atEnd('it is right', (_, history) => history.every(({ output = 42 }) => output === 42))],
    stages: [{ name: 'one', points: 1, nodes: [1], hint: 'Think.' }, { name: 'two', points: 2, nodes: [2] }],
  });`,
);

const inFirstStage = (code: string): string => `import { createMachine } from 'wavetank';
  import { ANSWER } from './exercise.js';
  export const machine = ({ nodes }) => createMachine({ actors: { echo: { initial: {},
    request(_state, _request, token, { reply }) { if (nodes === 1) { ${code} } reply(token, ANSWER); } } } });`;
const WRONG = inFirstStage('return reply(token, 41);');

async function marksOf(folder: string, sources: Record<string, string>, limits = PROCESS_LIMITS) {
  for (const [name, source] of Object.entries(sources)) save(`${folder}/${name}`, source);
  const out = join(root, `${folder}-marks`);
  const marks = await gradeClass(join(root, folder), { exercise, out, jobs: 2, from: 5 }, limits);
  const read = (name: string): string => readFileSync(join(out, name), 'utf8');
  const rows = marks.map(({ student, grade }) => [
    student,
    grade?.points,
    grade?.stages[0]?.failure?.property,
  ]);
  return { rows, read };
}

it('each submission gets its marks and its report', async () => {
  const { rows, read } = await marksOf('class', {
    '=ADA/solution.ts': inFirstStage(''),
    '=ADA/exercise.ts': 'export const ANSWER = 0;',
    'ada/solution.ts': WRONG,
    'exits/solution.ts': inFirstStage('process.exit(0);'),
    'fakes/solution.ts': `console.log('{"points":3}'); process.send?.({ type: 'graded' }); ${WRONG}`,
    'floods/solution.ts': `console.log('x'.repeat(5e6)); ${inFirstStage('')}`,
    'loops/solution.ts': inFirstStage('for (;;);'),
    'nothing/notes.txt': '',
    'syntax/solution.ts': 'export const = ;',
  });

  expect(rows).toEqual([
    ['=ADA', 3, undefined],
    ['ada', 2, 'it is right'],
    ['exits', 2, 'the solution can be run'],
    ['fakes', 2, 'it is right'],
    ['floods', 3, undefined],
    ['loops', 2, 'steps terminate'],
    ['nothing', undefined, undefined],
    ['syntax', 0, 'the solution loads'],
  ]);
  expect(read('marks.csv')).toContain(`\r\n"'=ADA",3,1,2,,"report-ada.txt"\r\n"ada",2,0,2,`);
  expect(read('report-ada-2.txt')).toMatch(
    /broken +it is right.*41.*again +npx wavetank grade --stage one --from 5\nhint +Think\./s,
  );
  expect(read('report-floods.txt').length).toBeLessThan(5_000);
  expect(read('report-syntax.txt')).toContain('cannot load solution.ts');
  expect(read('report-syntax.txt') + read('marks.csv')).not.toContain(tmpdir());
});

it('buffers count as memory', async () => {
  const source = `const kept = Buffer.alloc(500e6, 1); setInterval(() => kept, 1_000); await new Promise(() => {});`;

  const { rows } = await marksOf(
    'buffers',
    { 'ada.ts': source },
    { ...PROCESS_LIMITS, residentMiB: 400, loadMs: 120_000 },
  );

  expect(rows).toEqual([['ada.ts', 0, 'the solution loads']]);
});

it('a process that a solution leaves behind does not stop the class', async () => {
  const stop = save('stop', '');
  const waits = `setInterval(() => fs.existsSync(${JSON.stringify(stop)}) || process.exit(), 50)`;
  const source = `import { spawn } from 'node:child_process';
    spawn(process.execPath, ['-e', ${JSON.stringify(waits)}], { stdio: 'inherit' }); ${inFirstStage('')}`;

  const { rows } = await marksOf('child', { 'ada.ts': source }).finally(() => rmSync(stop));

  expect(rows).toEqual([['ada.ts', 3, undefined]]);
});
