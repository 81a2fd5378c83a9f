import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import {
  SUBMISSION_LIMITS,
  submissionsIn,
  unpack,
} from '../../../../runtime-node/tools/exercises/submissions.js';

const root = mkdtempSync(join(tmpdir(), 'wavetank-submissions-'));
afterAll(() => rmSync(root, { recursive: true }));

/** Each file holds its own path. */
function folderWith(...paths: string[]): string {
  const folder = mkdtempSync(join(root, 'f'));
  for (const path of paths) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), path);
  }
  return folder;
}

/** The path of the chosen solution of the first student, or the problem. */
function chosenIn(folder: string, project = folderWith()): string {
  const [unpacked] = submissionsIn(folder, 'marks').map((each) => unpack(each, project));
  return unpacked && 'solution' in unpacked
    ? readFileSync(join(project, unpacked.solution), 'utf8')
    : String(unpacked?.problem);
}

it.each([
  [['ada.ts'], 'ada.ts'],
  [['ada/solution.ts', 'ada/solution.js', 'ada/old/solution.ts'], 'ada/solution.ts'],
  [
    ['ada/homework/solution.ts', 'ada/__MACOSX/solution.ts', 'ada/node_modules/solution.ts'],
    'ada/homework/solution.ts',
  ],
  [['ada/solution (1).ts', 'ada/exercise.ts', 'ada/solution.test.ts'], 'ada/solution (1).ts'],
  [['ada/notes.pdf', 'ada/exercise.ts'], 'It has no solution.ts.'],
  [
    ['ada/a/solution.ts', 'ada/b/solution.ts', 'bob.ts'],
    'It needs one solution.ts, but has a/solution.ts, b/solution.ts.',
  ],
  [['ada/Solution.TS', 'ada/data.json'], 'ada/Solution.TS'],
  [['ada.zip'], 'It is no folder, and no .ts, .js or .mjs file. Unpack an archive first.'],
])('%j gives %j', (paths, chosen) => {
  expect(chosenIn(folderWith(...paths))).toBe(chosen);
});

it("a project has the student's code and JSON in their places, and no link", () => {
  const folder = folderWith('ada/src/solution.ts', 'ada/lib/raft.cjs', 'ada/settings.json', 'ada/notes.pdf');
  const project = folderWith();
  symlinkSync(join(folder, 'ada/lib/raft.cjs'), join(folder, 'ada/link.ts'));

  chosenIn(folder, project);

  const names = ['src/solution.ts', 'lib/raft.cjs', 'settings.json', 'notes.pdf', 'link.ts'];
  expect(names.filter((name) => existsSync(join(project, name)))).toEqual(names.slice(0, 3));
});

it('too much code, too many files and a broken link are problems of that submission', () => {
  const large = folderWith('ada/solution.ts');
  truncateSync(join(large, 'ada/solution.ts'), SUBMISSION_LIMITS.bytes + 1);
  const many = folderWith(...Array.from({ length: SUBMISSION_LIMITS.entries + 1 }, (_, i) => `ada/${i}`));
  const broken = folderWith();
  symlinkSync(join(broken, 'gone'), join(broken, 'ada'));

  expect([large, many, broken].map((folder) => chosenIn(folder).slice(0, 17))).toEqual([
    'It has more than ',
    'It has more than ',
    'It cannot be read',
  ]);
});

it('a name need not be UTF-8', () => {
  const folder = folderWith();
  writeFileSync(Buffer.from(join(folder, 'müller.ts'), 'latin1'), 'code');

  expect([submissionsIn(folder, 'marks')[0]?.student, chosenIn(folder)]).toEqual(['müller.ts', 'code']);
});

it('hidden files and the marks are no submissions', () => {
  const folder = folderWith('.DS_Store', 'Thumbs.db', 'marks/marks.csv', 'ada.ts');

  expect(submissionsIn(folder, join(folder, 'marks')).map(({ student }) => student)).toEqual(['ada.ts']);
});

it.each([
  [['class/ada/solution.ts', 'class/bob/src/solution.ts', 'Thumbs.db'], 'ada bob'],
  [['export/class/ada.ts', 'export/class/bob.ts'], 'ada.ts bob.ts'],
  [['class/ada/solution.ts', 'class/bob/solution.js', 'cy.zip'], 'ada bob cy.zip'],
  [['ada/src/solution.ts', 'ada/log.ts', 'ada/vote.ts'], 'ada'],
  [['ada/src/solution.ts', 'ada/dist/solution.js', 'ada/package.json'], 'ada'],
])('the top folder of an archive is no student: %j has %s', (paths, students) => {
  const found = submissionsIn(folderWith(...paths), 'marks');

  expect(found.map(({ student }) => student).join(' ')).toBe(students);
});

it('an empty folder and the project of one student are refused', () => {
  expect(() => submissionsIn(folderWith(), 'marks')).toThrow('has no submissions');
  expect(() => submissionsIn(folderWith('solution.ts'), 'marks')).toThrow('is one submission');
});
