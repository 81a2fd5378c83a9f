import { expect, it } from 'vitest';
import { marksCsv } from '../../../../runtime-node/tools/exercises/marks-table.js';
import { gradeOf } from '../../../../runtime-node/tools/exercises/result.js';

const stages = ['one', 'two'].map((name, i) => ({
  name,
  points: i + 1,
  seeds: 1,
  answeredPercent: 0,
  hints: {},
}));
const passed = gradeOf({ name: 'echo', stages }, 1, []);

it('has a row for each student, and no points for one who was not graded', () => {
  const failed = gradeOf({ name: 'echo', stages }, 1, [
    undefined,
    { property: 'safety', detail: 'long', seed: 7 },
  ]);

  const table = marksCsv(stages, [
    { student: 'Zoë', report: 'a.txt', grade: passed },
    { student: 'bob', report: 'b.txt', grade: failed },
    { student: 'cy', report: 'c.txt', error: 'disk full\nmore' },
  ]);

  expect(table.split('\r\n')).toEqual([
    '\ufeff"student","points (3)","one (1)","two (2)","first failure","report"',
    '"Zoë",3,1,2,,"a.txt"',
    '"bob",1,1,0,"two: ""safety"" in seed 7","b.txt"',
    '"cy",,,,"not graded: disk full","c.txt"',
    '',
  ]);
});

it.each([
  ...['=1+1', '+1', '-1', '@A1', ' =1', '＝1', '007', '1e5', '2027-01-04', 'TRUE', 'mar1', 'May 2'].map(
    (text) => [text, `'${text}`],
  ),
  ['\t=1', "' =1"],
  ['a\r\n=1', 'a\\u000d =1'],
  ['a",=1', 'a"",=1'],
  ['a;=1;"=2; b', `a;'=1;'""=2; b`],
  ['maria', 'maria'],
])('the name %j stays text', (student, cell) => {
  expect(marksCsv(stages, [{ student, report: 'r', grade: passed }]).split('\r\n')[1]).toBe(
    `"${cell}",3,1,2,,"r"`,
  );
});
