/** The package as users get it, in a project that `wavetank new` has made. Its dependencies are links, so no network is needed. */

import { execSync, spawnSync } from 'node:child_process';
import {
  cpSync,
  existsSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, expect, it } from 'vitest';

import type { FailureReport } from '../../sim/story/report.js';
import { brokenLinksOf } from '../guides/links.js';
import { recordedOf } from '../tools/planted/recorded.js';
import { KINDS, runnerProject } from './runner-project.js';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const MAIN = 'dist/runtime-node/cli/main.js';
const folder = mkdtempSync(join(tmpdir(), 'wavetank-package-'));
const project = join(folder, 'My service');
const installed = join(project, 'node_modules/wavetank');

function node(cwd: string, ...args: string[]) {
  const { status, stdout, stderr } = spawnSync(process.execPath, args, {
    cwd,
    encoding: 'utf8',
    env: { ...process.env, NO_COLOR: '1', ...(cwd === project && { WAVETANK_SEEDS: '20' }) },
  });
  return { status, output: stdout + stderr };
}
const manifestOf = (place: string) => JSON.parse(readFileSync(join(place, 'package.json'), 'utf8'));

beforeAll(() => {
  expect(node(folder, join(ROOT, MAIN), 'new', 'My service').output).toContain("cd 'My service'");
  mkdirSync(installed, { recursive: true });
  const { dependencies, devDependencies } = manifestOf(project);
  execSync(`tar -xzf ../../${dependencies.wavetank.replace('file:', '')} --strip-components 1`, {
    cwd: installed,
  });
  for (const name of Object.keys({ ...manifestOf(installed).dependencies, ...devDependencies })) {
    const link = join(project, 'node_modules', name);
    mkdirSync(dirname(link), { recursive: true });
    symlinkSync(join(ROOT, 'node_modules', name), link);
  }
});
afterAll(() => rmSync(folder, { recursive: true, force: true }));

it('an install takes at most 80 MB of a disk with blocks of 4 KiB', () => {
  const { packages } = JSON.parse(readFileSync(join(ROOT, 'package-lock.json'), 'utf8'));
  const libraries = Object.keys(packages).filter((path) => path !== '' && !packages[path].dev);
  // By inode, because esbuild links its binary into two packages.
  const sizes = new Map<string, number>();
  for (const place of [installed, ...libraries.map((path) => join(ROOT, path)).filter(existsSync)])
    for (const name of ['.', ...readdirSync(place, { recursive: true, encoding: 'utf8' })]) {
      const stats = lstatSync(join(place, name));
      sizes.set(`${stats.dev} ${stats.ino}`, stats.isFile() ? Math.ceil(stats.size / 4096) * 4096 : 4096);
    }
  const megabytes = [...sizes.values()].reduce((sum, size) => sum + size) / 1_000_000;

  expect(megabytes).toBeGreaterThan(30);
  expect(megabytes).toBeLessThanOrEqual(80);
});

it('the installed command sweeps the store in workers', () => {
  const { output } = node(folder, join(installed, MAIN), 'sim', '--seeds', '2', '--jobs', '2');

  expect(output).toContain('valid: 2 seeds, 0 failed');
});

it('a new project passes its own tests', () => {
  expect(node(project, 'node_modules/typescript/bin/tsc')).toEqual({ status: 0, output: '' });
  expect(node(project, 'node_modules/vitest/vitest.mjs', 'run')).toEqual({
    status: 0,
    output: expect.stringContaining('1 passed'),
  });
});

it.for([
  ['only `strict` and `declaration`', {}],
  ['the settings of `tsc --init`', { extends: './initial.json' }],
] as const)('copies of all shipped examples compile with %s', ([, base], { onTestFinished }) => {
  const place = mkdtempSync(join(project, 'copies-'));
  onTestFinished(() => rmSync(place, { recursive: true }));
  const tsc = join(ROOT, 'node_modules/@typescript/native/bin/tsc');
  node(place, tsc, '--init');
  renameSync(join(place, 'tsconfig.json'), join(place, 'initial.json'));
  const filter = (path: string): boolean => !/(\.test\.ts|tsconfig\.json)$/.test(path);
  for (const from of ['runtime-node/examples', 'test/machines'])
    cpSync(join(installed, from), join(place, from), { recursive: true, filter });
  mkdirSync(join(place, 'node_modules/@types'), { recursive: true });
  for (const name of ['zod', 'kysely', 'pg', '@types/pg'])
    symlinkSync(join(ROOT, 'node_modules', name), join(place, 'node_modules', name));
  const compilerOptions = { module: 'nodenext', types: ['node'], strict: true, declaration: true };
  writeFileSync(join(place, 'tsconfig.json'), JSON.stringify({ ...base, compilerOptions }));

  expect(node(place, tsc, '--skipLibCheck')).toEqual({ status: 0, output: '' });
});

it('the installed command runs an example inside the package', () => {
  const example = join(installed, 'runtime-node/examples/job-queue.ts');

  expect(node(project, join(installed, MAIN), 'sim', '--system', example, '--seed', '1').output).toContain(
    'ids are unique',
  );
});

it(
  'the worker with a lock loses an update without the fencing check, by one fault, and none with it',
  { timeout: 900_000 },
  () => {
    const args = ['new', 'lock', '--example', 'lock-worker', '--wavetank', '*'];
    expect(node(project, join(installed, MAIN), ...args).status).toBe(0);
    // Inside the first project, it finds the packages of that one.
    const lock = join(project, 'lock');
    const sim = (...more: string[]) =>
      node(lock, join(installed, MAIN), 'sim', '--system', 'system.ts', ...more);
    const fenced = readFileSync(join(lock, 'counter.ts'), 'utf8');
    try {
      expect(node(lock, '../node_modules/typescript/bin/tsc')).toEqual({ status: 0, output: '' });
      writeFileSync(join(lock, 'counter.ts'), fenced.replace('boolean = false', 'boolean = true'));
      // One failure is enough.
      const system = join(lock, 'system.ts');
      writeFileSync(system, readFileSync(system, 'utf8').replace('keepGoing: true', 'keepGoing: false'));

      const sweep = `--from ${recordedOf('lock-worker').first} --seeds 10 --jobs 1 --shrink-seconds 0 --json`;
      const [failure] = JSON.parse(sim(...sweep.split(' ')).output).failures;
      const file = `wavetank-failure-files/${failure.seed}.json`;
      // The default budget ends at three faults. With this one, the shrinker finishes.
      const shrunk = node(
        lock,
        join(installed, MAIN),
        'shrink',
        file,
        '--system',
        'system.ts',
        '--max-runs',
        '1000',
        '--json',
      );
      writeFileSync(join(lock, 'counter.ts'), fenced);

      expect(failure.property).toBe('no update is lost');
      expect(JSON.parse(shrunk.output)).toMatchObject({ unfinished: false, scenario: { faults: [{}] } });
      expect(sim('--scenario', file).status).toBe(0);
    } finally {
      rmSync(lock, { recursive: true });
    }
  },
);

it("a student's project gets no solution, and its test tells the story until the stage is solved", ({
  onTestFinished,
}) => {
  const homework = join(project, 'homework');
  onTestFinished(() => rmSync(homework, { recursive: true }));
  node(project, join(installed, MAIN), 'new', 'homework', '--exercise', 'unique-ids', '--wavetank', '*');
  const test = () => node(homework, '../node_modules/vitest/vitest.mjs', 'run', '-t', 'no faults');
  const exercises = 'runtime-node/examples/exercises';

  const types = node(homework, join(ROOT, 'node_modules/@typescript/native/bin/tsc'));
  const unsolved = test();
  cpSync(join(ROOT, exercises, '1-unique-ids/reference.ts'), join(homework, 'solution.ts'));
  const solved = test();

  expect(types).toEqual({ status: 0, output: '' });
  expect(unsolved).toEqual({ status: 1, output: expect.stringMatching(/ids are unique.*\nhint /s) });
  expect(solved.status, solved.output).toBe(0);
  for (const exercise of readdirSync(join(ROOT, exercises)).filter((name) => name !== 'given'))
    expect(readdirSync(join(installed, exercises, exercise)).sort()).toEqual([
      'exercise.ts',
      'skeleton.ts',
      'task.md',
    ]);
});

const JEST = join(ROOT, 'node_modules/jest/bin/jest.js');
const JEST_FLAGS = ['--no-watchman', '--cacheDirectory', join(folder, 'jest')];
let commandReports: readonly FailureReport[] | undefined;

it.for([
  ['node:test', runnerProject('esm', 'node:test'), ['--test']],
  ['Vitest', runnerProject('esm', 'vitest'), ['../node_modules/vitest/vitest.mjs', 'run']],
  ['Jest with ES modules', runnerProject('esm'), ['--experimental-vm-modules', JEST, ...JEST_FLAGS]],
  ['Jest with CommonJS', runnerProject('cjs'), [JEST, ...JEST_FLAGS]],
] as const)(
  'in %s, check tells the story of the command for every kind of system',
  ([, files, args], { onTestFinished }) => {
    const write = (all: Readonly<Record<string, string>>): string => {
      const place = mkdtempSync(join(project, 'runner-'));
      onTestFinished(() => rmSync(place, { recursive: true }));
      for (const [name, text] of Object.entries(all)) writeFileSync(join(place, name), text);
      return place;
    };
    const sim = [
      join(installed, MAIN),
      ...'sim --seeds 100 --jobs 1 --json --shrink-seconds 600 --system'.split(' '),
    ];
    commandReports ??= KINDS.map(
      (kind) => JSON.parse(node(write(runnerProject('esm')), ...sim, `${kind}.js`).output).report,
    );
    const place = write(files);

    const { status, output } = node(place, ...args);

    expect(status, output).toBe(0);
    const reports: readonly FailureReport[] = KINDS.map((kind) =>
      JSON.parse(readFileSync(join(place, `${kind}.report`), 'utf8')),
    );
    const storyOf = ({ seed, property, size, rows }: FailureReport): object => ({
      seed,
      property,
      size,
      rows,
    });
    expect(reports.map(({ property }) => property)).toEqual([
      'one seat stays free',
      'handlers are pure',
      'linearizability',
      'it is quick',
    ]);
    expect(reports.map(storyOf)).toEqual(commandReports.map(storyOf));
    // The first trace names its system, and the later failures of its seed have not replaced it.
    expect(
      node(place, join(installed, MAIN), 'sim', '--scenario', 'wavetank-failure-files/1-small.jsonl').output,
    ).toContain('one seat stays free');
  },
);

it('a folder that is not empty is refused', () => {
  expect(node(folder, join(installed, MAIN), 'new', 'My service')).toEqual({
    status: 1,
    output: expect.stringContaining('it is not empty'),
  });
});

it('every link of its guides leads to a file of the package, and to a heading there', () => {
  const guides = readdirSync(installed, { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.md'))
    .map((name) => join(installed, name));

  const broken = [...guides, join(project, 'README.md')].flatMap((guide) => brokenLinksOf(guide));

  expect(guides.length).toBeGreaterThan(15);
  expect(broken).toEqual([]);
});
