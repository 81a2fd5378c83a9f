import { createRequire } from 'node:module';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import {
  check,
  defineProcesses,
  program,
  type ProgramOptions,
} from '../../../../runtime-node/processes/index.js';
import { MAX_CHILDREN } from '../../../../runtime-node/tester/programs/node/children/table.js';
import { inOwnTask } from '../../../../runtime-node/adapter/support/own-task.js';
import type { Fault } from '../../../../sim/scenario/fault.js';
import { pinFaults } from '../../../../sim/system/pin.js';
import { runSystem } from '../../../../sim/system/run.js';
import { long, runs } from '../../../support/tiers.js';
import { failureOf, programIn, said, writeProject } from './projects.js';
import { runWith, valuesOf } from './support.js';

const CP = `const cp = require('child_process');`;

describe('another program', () => {
  it('is missing, with one warning for each that names the remedy', async () => {
    const a = await programIn({
      'main.cjs': `${CP} cp.execFile('git', (error) => say(error.code));
        say(cp.spawnSync('/usr/bin/git').error.code, cp.spawnSync('ffmpeg -i *.mp4', { shell: true }).status);`,
    });

    const { values, warnings } = await runWith({ a });

    expect(values).toEqual(['ENOENT 127', 'ENOENT']);
    expect(warnings).toEqual([
      expect.stringContaining('no program "ffmpeg"'),
      expect.stringMatching(/no program "git".*commands: \{ "git"/),
    ]);
  });

  it('can have fixed output or a Node program as its stand-in', async () => {
    const files = {
      'main.cjs': `${CP} say(cp.execSync('git rev-parse HEAD | /opt/upper !'), cp.spawnSync('fails').status, cp.execSync('which git'));`,
      'upper.js': `process.stdin.on('data', (data) => process.stdout.write(String(data).toUpperCase() + process.argv.slice(1)));`,
    };
    const commands = (folder: string) => ({
      git: { stdout: 'äb' },
      fails: { exitCode: 3 },
      upper: join(folder, 'upper.js'),
    });

    expect(await said(files, (folder) => ({ commands: commands(folder) }))).toEqual([
      'ÄB/app/upper.js,! 3 /usr/bin/git\n',
    ]);
  });

  it('is not asked for if a stub answers', async () => {
    const stubs = { 'child_process.execSync': (command: string) => `no ${command}` };

    expect(await said({ 'main.cjs': `${CP} say(cp.execSync('git'));` }, () => ({ stubs }))).toEqual([
      'no git',
    ]);
  });

  it.each([
    [['git'], 'must have programs by name'],
    [{ 'git status': {} }, 'without its folder and arguments'],
    [{ git: 'abc123' }, "For fixed output, write { stdout: 'TEXT' }"],
    [{ git: { stdot: '' } }, 'have the texts stdout and stderr'],
    [{ git: { exitCode: 256 } }, 'from 0 to 255'],
    [{ git: () => '' }, 'must be the file of a Node program'],
  ])('cannot have the stand-in %o', async (commands, problem) => {
    await expect(program(join(writeProject({}), 'say.cjs'), { commands } as ProgramOptions)).rejects.toThrow(
      problem,
    );
  });
});

describe('a child', () => {
  it('can end inside a callback of the HTTP parser, which is closed only afterwards', async ({
    onTestFinished,
  }) => {
    const { prototype } = createRequire(import.meta.url)('node:_http_common').HTTPParser;
    const { execute, close } = prototype;
    const executing = new Set();
    let closedInUse = 0;
    onTestFinished(() => void Object.assign(prototype, { execute, close }));
    prototype.execute = function (...args: unknown[]) {
      executing.add(this);
      try {
        return execute.apply(this, args);
      } finally {
        executing.delete(this);
      }
    };
    prototype.close = function () {
      if (executing.has(this)) closedInUse += 1;
      else close.call(this);
    };

    const values = await said({
      'main.cjs': `${CP} const http = require('http');
        if (process.send) http.createServer(() => process.exit(3)).listen(80, () => process.send(''));
        else cp.fork(__filename).on('message', () => http.get('http://localhost').on('error', () => {})).on('exit', (code) => say(code));`,
    });

    expect([values, closedInUse]).toEqual([['3'], 0]);
  });

  it.each([
    [`cp.exec('echo $(date)')`, '"$(" in the command line'],
    [`cp.exec('echo *')`, '"*" in a command line'],
    [`cp.exec('ulimit -n')`, 'command "ulimit"'],
    [`cp.spawn('node', ['--test'])`, '"node --test"'],
    [`cp.spawn('node', ['-v'], { stdio: [0, 1, 2, 'pipe'] })`, 'a fourth stream'],
    [
      `cp.execFileSync('node', ['-e', 'Promise.resolve().then(() => {})'])`,
      'a synchronous child that uses promises',
    ],
    [`cp.execFileSync('node', ['-e', 'Promise.reject()'])`, 'a synchronous child that uses promises'],
    [
      `cp.execFileSync('node', ['-e', 'net.createServer().listen(80)'])`,
      'the network in a synchronous child',
    ],
    [`cp.execFile('node', ['-e', 'for (;;);'])`, 'in the child process node -e for (;;);: an endless loop'],
    [`cp.fork('throws.js')`, 'in the child process node throws.js: uncaught exception: Error: bug'],
  ])('fails the run in %s', async (call, problem) => {
    const files = { 'main.cjs': `${CP} try { ${call} } catch {}`, 'throws.js': `throw new Error('bug');` };

    expect(await failureOf(files, () => ({ maxSteps: 10_000 }))).toContain(problem);
  });

  it('cannot be started beyond the limit', async () => {
    const a = await programIn({
      'main.cjs': `${CP} for (let n = 0; n <= ${MAX_CHILDREN}; n += 1) cp.spawn('node', ['-v']).on('error', ({ code }) => say(n, code));
        setTimeout(() => cp.spawn('node', ['-v']).on('exit', say), 100);`,
    });

    const { values, warnings } = await runWith({ a });

    expect(values).toEqual([`${MAX_CHILDREN} EAGAIN`, '0 null']);
    expect(warnings).toEqual([expect.stringContaining('EAGAIN')]);
  });

  it('ends with the main process, also if it is detached', async () => {
    const a = await programIn({
      'main.cjs': `${CP} cp.fork('beat.js', { detached: true }); setTimeout(() => process.exit(), 1_500);`,
      'beat.js': `setInterval(() => say('beat'), 1_000);`,
    });

    const { values, warnings } = await runWith({ a });

    expect(values).toEqual(['beat']);
    expect(warnings).toEqual([expect.stringContaining('a detached child was killed')]);
  });

  it.each(['execFile', 'spawnSync'])('of %s changes no file after a kill of its host', async (call) => {
    const a = await programIn({
      'main.cjs': `${CP} const fs = require('fs');
        if (fs.existsSync('a')) say(fs.existsSync('b'));
        else setTimeout(() => cp.${call}('node', ['-e', 'try { fs.mkdirSync("a"); } catch {} fs.mkdirSync("b")']), 100);`,
    });
    const kill: Fault = {
      type: 'KillAtFileChange',
      atMs: 0,
      untilMs: 1_000,
      target: { node: 1 },
      nth: 1,
    };

    expect(await valuesOf({ a }, [kill])).toEqual(['false']);
  });

  it('that computes for long does not hold up its parent', async () => {
    const files = {
      'main.cjs': `${CP} cp.fork('busy.js').on('message', say); setTimeout(say, 500, 'timer');`,
      'busy.js': `Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1_000); console.log('done'); process.send('result');`,
    };

    expect(await said(files)).toEqual(['timer', 'result undefined']);
  });
});

describe('the fault KillChild', () => {
  const kill = (rank: number): Fault => ({ type: 'KillChild', atMs: 1_000, target: { node: 1 }, rank });

  it.each([
    [0, 'late'],
    [1, 'early'],
    [2, 'late'],
  ])('with rank %s kills the %s child alone', async (rank, name) => {
    const a = await programIn({
      'main.cjs': `${CP} const start = (name) => cp.fork('idle.js').on('exit', (_, signal) => say(name, signal));
        start('early'); setTimeout(start, 500, 'late');`,
      'idle.js': `process.on('message', () => {});`,
    });

    expect(await valuesOf({ a }, [kill(rank)])).toEqual([`${name} SIGKILL`]);
  });

  it('changes no run of a program without children', async () => {
    const a = await programIn({ 'main.cjs': `${CP} setInterval(() => say(Math.random()), 900);` });
    const system = defineProcesses({ name: 'alone', processes: { a } });
    const scenario = system.storm(2);
    const faults = scenario.faults.filter(({ type }) => type !== 'KillChild');

    const [withKills, without, pinned] = await inOwnTask(
      () =>
        [
          runSystem(system, scenario),
          runSystem(system, { ...scenario, faults }),
          pinFaults(system, scenario),
        ] as const,
    );

    expect(faults.length).toBeLessThan(scenario.faults.length);
    expect(withKills.hash).toBe(without.hash);
    expect(pinned.faults.map(({ type }) => type)).not.toContain('KillChild');
  });

  /** It gives one job after another to a child, and replaces a child that dies. */
  async function jobs(retries: boolean, options: ProgramOptions = {}) {
    const files = {
      'main.cjs': `${CP} let child, open, last = 0;
        function start() {
          child = cp.fork('work.js').on('error', () => {});
          child.on('message', (job) => { open = undefined; say(job === ++last ? 'done' : 'lost'); });
          child.on('exit', () => { start(); if (${retries} && open) child.send(open); else open = undefined; });
        }
        start();
        let count = 0;
        setInterval(() => open || child.send(open = ++count), 700);`,
      'work.js': `process.on('message', (job) => setTimeout(() => process.send(job), 20));`,
    };
    return defineProcesses<{ value: string }>({
      name: 'jobs',
      processes: { server: await programIn(files, () => options) },
      watch: () => ({
        note: ({ value }) => (value === 'lost' ? 'no job is lost: one was skipped' : undefined),
      }),
    });
  }

  long.it(
    'finds a job that is lost with its child in the default sweep, shrinks it and tells it',
    async () => {
      await expect(check(await jobs(false), { seeds: 10 })).rejects.toThrow(
        /breaks "no job is lost".*\nshrunk +to [^\n]* 1 fault, from.*a child process of \w+( 1)? gets SIGKILL.*child \d+ ends: SIGKILL.*starts child \d+: node work.js/s,
      );
    },
  );

  it('leaves a correct supervisor valid', async () => {
    await expect(check(await jobs(true), { seeds: runs(40, 4) })).resolves.toBeUndefined();
  });

  it('is selected with `faults`', async () => {
    const typesWith = async (faults: NonNullable<ProgramOptions['faults']>) => {
      const system = await jobs(true, { faults });
      return new Set([1, 2, 3].flatMap((seed) => system.storm(seed).faults.map(({ type }) => type)));
    };

    expect(await typesWith(['child kill'])).toEqual(new Set(['KillChild']));
    expect(await typesWith(['kill'])).not.toContain('KillChild');
  });
});
