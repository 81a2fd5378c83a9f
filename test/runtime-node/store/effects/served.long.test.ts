/** Effects with mistakes, on a real `wavetank serve` and `wavetank up`. */

import { fork, spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  rmdirSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect, it, onTestFailed, onTestFinished } from 'vitest';

import { createClient, defineWorkflow } from '../../../../runtime-node/wavetank.js';
import { freePortsInARow } from '../../../support/free-ports.js';
import { MAIN } from '../../../integration/real-cluster.js';
import { until } from '../../adapter/support/lone-server.js';
import { temporaryFolder } from '../../adapter/support/temporary-folder.js';

/** The input of the effect is the name of what it does. Each attempt appends `NAME PID` to the file `began`. */
const SYSTEM = `
import { execFileSync, spawn } from 'node:child_process';
import { appendFileSync, createReadStream, existsSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { defineEffect, defineWorkflow, EffectError } from '${pathToFileURL(join(MAIN, '../../wavetank.js')).href}';

if (process.env.WAVETANK_EFFECT_PROCESS && existsSync('broken')) throw new Error('no credentials');
if (process.env.WAVETANK_EFFECT_PROCESS) process.send?.(null);
const note = (what: string, pid = process.pid) => appendFileSync('began', what + ' ' + pid + '\\n');
const released = async () => { while (!existsSync('release')) await sleep(10); return 'released'; };
const kept: unknown[] = [];
const ACTS: Record<string, (signal: AbortSignal) => unknown> = {
  quick: () => 'quick',
  wait: released,
  rejection() { void Promise.reject(new Error('forgotten')); return released(); },
  stream() { createReadStream('no-such-file').resume(); return released(); },
  exit: () => process.exit(3),
  kill: () => process.kill(process.pid, 'SIGKILL'),
  loop: function spin() { for (;;); },
  async promises() { for (;;) await null; },
  native: () => execFileSync(process.execPath, ['-e', 'setTimeout(() => {}, 600000)']),
  heap() { for (;;) kept.push(new Array(100_000).fill(0.5)); },
  async buffers() { for (;;) { kept.push(Buffer.alloc(10e6, 1)); await sleep(5); } },
  spawn() { note('program', spawn(process.execPath, ['-e', 'setTimeout(() => {}, 600000)']).pid); note('looping'); for (;;); },
  final() { throw new EffectError('declined', { isFinal: true }); },
  unstorable: () => ({ next() {} }),
  hang: (signal) => new Promise(() => signal.addEventListener('abort', () => note('aborted'))),
};
const effect = (name: string, timeoutMs: number) => defineEffect({
  name, timeoutMs, idempotencyKey: 'perCall', fake: { initial: {}, receive: () => null },
  async run(what: string, { signal }) { note(what); return ACTS[what](signal); },
});
export const act = effect('act', 600_000);
export const brief = effect('brief', 300);
export const job = defineWorkflow({ name: 'job', run: ({ call, id }, what: string) => call(id === 'brief' ? brief : act, what) });
`;
const job = defineWorkflow({ name: 'job', run: (flow, _: string) => flow.receive(1) });

/** A new leader begins an attempt again. By default, leaders move to their preferred nodes some seconds after the start. */
const SAME_LEADERS = ['--set', 'placementIntervalMs=0,leadersTogether=0', '--set', 'electionTimeoutMs=4000'];

function isRunning(pid: number): boolean {
  try {
    process.kill(pid, 0);
    // In a container, an orphan that has ended may stay a zombie.
    return process.platform !== 'linux' || !readFileSync(`/proc/${pid}/stat`, 'utf8').includes(') Z ');
  } catch {
    return false;
  }
}

async function served({ folder, upNodes }: { folder?: string; upNodes?: 1 | 3 } = {}) {
  const isUp = upNodes !== undefined;
  const cwd = folder ?? (await temporaryFolder());
  writeFileSync(join(cwd, 'system.mts'), SYSTEM);
  // The three nodes of `up` take ports that are up to 25 apart.
  const port = await freePortsInARow(isUp ? 26 : 2);
  const url = `http://127.0.0.1:${port}`;
  const args = isUp
    ? [MAIN, 'up', '--nodes', `${upNodes}`, '--client-port', `${port}`, '--verbose', ...SAME_LEADERS]
    : [MAIN, 'serve', '--id', '1', '--client', `127.0.0.1:${port}`, '--peers', `1=127.0.0.1:${port + 1}`];
  args.push('--system', 'system.mts', '--effect-memory', '300', '--set', 'entityTimeLimitMs=10000');
  let log = '';
  onTestFailed(() => console.error(log.slice(-10_000)));
  const start = () => {
    const child = spawn(process.execPath, args, { cwd, detached: true, stdio: ['ignore', 'pipe', 'pipe'] });
    for (const output of [child.stdout, child.stderr])
      output.on('data', (chunk: Buffer) => (log += chunk.toString()));
    const ended = once(child, 'exit');
    // The nodes of `up` and the processes of effects end later than their parent, and write to the folder until then. They share
    // its output, so `close` waits for them too.
    const closed = once(child, 'close');
    onTestFinished(async () => void (child.kill('SIGKILL'), await closed));
    return { pid: child.pid as number, ended };
  };
  const node = start();
  const client = createClient({ endpoints: [url], timeoutMs: 200_000 });
  onTestFinished(() => client.close());
  const pidsOf = (what: string): number[] => {
    const lines = existsSync(join(cwd, 'began')) ? readFileSync(join(cwd, 'began'), 'utf8').split('\n') : [];
    return lines.filter((line) => line.startsWith(`${what} `)).map((line) => Number(line.split(' ')[1]));
  };
  const ask = (what: string, id = what): Promise<unknown> => client.entity(job, id).ask({ start: what });
  return {
    node,
    start,
    pidsOf,
    ask,
    log: () => log,
    logged: (text: string) => until(() => log.includes(text)),
    change: () => writeFileSync(join(cwd, 'system.mts'), `${SYSTEM}// changed`),
    release: () => writeFileSync(join(cwd, 'release'), ''),
    metric: async (name: string) =>
      Number(new RegExp(`^${name} (.*)`, 'm').exec(await (await fetch(`${url}/metrics`)).text())?.[1]),
    async begin(what: string, id = what) {
      await ask(what, id);
      await until(() => pidsOf(what).length > 0);
    },
    async output(what: string, id = what) {
      await ask(what, id);
      for (;;) {
        const output = (await client.entity(job, id).read())?.state.output;
        if (output !== undefined) return output;
        await new Promise((resolve) => setTimeout(resolve, 20));
      }
    },
  };
}

const RESTARTS = 'wavetank_effect_process_restarts_total';

it.each([
  ['rejection', /a promise was rejected without a handler: forgotten/, /system\.mts:\d+/],
  ['stream', /an error was thrown and not caught: ENOENT/, /no-such-file/],
])('a stray %s is logged, and fails no attempt', async (what, message, place) => {
  const app = await served();
  await app.begin('wait');

  await app.begin(what);
  await app.logged('effect-stray-error');
  app.release();

  for (const each of ['wait', what]) {
    expect(await app.output(each)).toEqual({ ok: true, value: 'released' });
    expect(app.pidsOf(each)).toHaveLength(1);
  }
  expect(app.log()).toMatch(message);
  expect(app.log()).toMatch(place);
  expect(await app.metric(RESTARTS)).toBe(0);
});

it.each([
  ['exit', /system\.mts:\d+.*was ended by process\.exit\(3\), in the effect \\"act\\" of job \\"exit\\"/],
  ['kill', /was killed by SIGKILL\. It is started again\. It ran/],
  ['loop', /at \S*spin .*was blocked for 5000 ms .*, in the effect \\"act\\" of job \\"loop\\"/],
  ['promises', /was blocked for 5000 ms/],
  ['native', /was blocked for 5000 ms/],
  ['heap', /--effect-memory/],
  ['buffers', /has used more than its 300 MB/],
])('an effect that always ends in "%s" harms neither the node nor other calls', async (what, message) => {
  const app = await served();
  await app.begin('wait');

  await app.begin(what);
  await until(() => app.pidsOf(what).length > 1 && app.pidsOf('wait').length > 1);

  expect(await app.output('quick')).toEqual({ ok: true, value: 'quick' });
  app.release();
  expect(await app.output('wait')).toEqual({ ok: true, value: 'released' });
  expect(app.pidsOf('wait')).toHaveLength(2);
  expect(app.pidsOf(what)).not.toContain(app.pidsOf('wait')[1]);
  expect(app.log()).toMatch(message);
  expect(await app.metric(RESTARTS)).toBeGreaterThan(0);
});

it('final errors, results that cannot be stored and aborts cross to the other process', async () => {
  const app = await served();

  expect(await app.output('final')).toEqual({
    ok: false,
    error: expect.stringContaining('declined'),
    isOutcomeUnknown: false,
  });
  expect(await app.output('unstorable')).toEqual({
    ok: false,
    error: expect.stringContaining('value.next is a function'),
    isOutcomeUnknown: true,
  });
  expect(['final', 'unstorable'].map((what) => app.pidsOf(what).length)).toEqual([1, 1]);
  await app.begin('hang', 'brief');
  await until(() => app.pidsOf('aborted').length > 0);
});

it('a looping process and its programs end with a node that is killed', async () => {
  const app = await served();
  await app.ask('spawn');
  await until(() => app.pidsOf('looping').length > 0);

  process.kill(app.node.pid, 'SIGKILL');

  await until(() => ![...app.pidsOf('spawn'), ...app.pidsOf('program')].some(isRunning));
});

it('a process ends whose node and folder are gone before it has started', async () => {
  const folder = await temporaryFolder();
  const [cwd, file] = [join(folder, 'gone'), join(folder, 'system.mts')];
  mkdirSync(cwd);
  writeFileSync(file, SYSTEM);
  const settings = { file, dataFolder: cwd, nodePid: 0, memoryBytes: 1e9, blockedMs: 5_000 };
  const child = fork(join(MAIN, '../../effects/child-main.js'), [JSON.stringify(settings)], {
    cwd,
    detached: true,
    execArgv: [],
    stdio: ['ignore', 'ignore', 'ignore', 'ipc', 'pipe'],
  });
  onTestFinished(() => void child.kill('SIGKILL'));

  rmdirSync(cwd);
  child.stdio[4]?.destroy();
  child.disconnect();

  await once(child, 'exit');
});

it('a process that is started later keeps no file of the node open', async () => {
  const app = await served();
  await app.begin('wait');

  process.kill(app.pidsOf('wait')[0] as number, 'SIGKILL');
  await until(() => app.pidsOf('wait').length > 1);

  const folder = `/proc/${app.pidsOf('wait')[1]}/fd`;
  const files = (existsSync(folder) ? readdirSync(folder) : []).map((fd) => {
    try {
      return readlinkSync(join(folder, fd));
    } catch {
      return 'closed meanwhile';
    }
  });
  expect(files.filter((file) => file.includes('node-1'))).toEqual([]);
});

it('an idle process ends with a node that is killed', async () => {
  const app = await served();
  await app.output('quick');

  process.kill(app.node.pid, 'SIGKILL');

  await until(() => !app.pidsOf('quick').some(isRunning));
});

it.each(['SIGINT', 'SIGTERM'])(
  '%s to all processes lets a running attempt end, and commits it',
  async (signal) => {
    const app = await served();
    await app.begin('wait');

    for (const pid of [-app.node.pid, ...app.pidsOf('wait')]) process.kill(pid, signal);
    await app.logged('effects-finishing');
    app.release();

    expect(await app.node.ended).toEqual([0, null]);
    expect(app.pidsOf('wait').filter(isRunning)).toEqual([]);
    app.start();
    expect(await app.output('wait')).toEqual({ ok: true, value: 'released' });
    expect(app.pidsOf('wait')).toHaveLength(1);
  },
);

it('a reload of `up` lets a running attempt end, while all nodes are there to commit it', async () => {
  const app = await served({ upNodes: 3 });
  await app.logged('Ctrl-C stops the cluster');
  await app.begin('wait');

  app.change();
  await app.logged('waiting up to');
  expect(await app.metric('wavetank_ready')).toBe(1);
  app.release();

  await app.logged('The new code runs');
  expect(await app.output('wait')).toEqual({ ok: true, value: 'released' });
  expect(app.pidsOf('wait')).toHaveLength(1);
  process.kill(app.node.pid, 'SIGINT');
  expect(await app.node.ended).toEqual([0, null]);
});

it('`up` reloads code that was changed while its nodes started', async () => {
  const app = await served({ upNodes: 1 });
  await app.logged('Starting 1 node');

  app.change();

  await app.logged('The new code runs');
  expect(await app.output('quick')).toEqual({ ok: true, value: 'quick' });
});

it('a node stops although an attempt never ends', async () => {
  const app = await served();
  await app.begin('wait');

  process.kill(app.node.pid, 'SIGTERM');

  expect(await app.node.ended).toEqual([0, null]);
  await app.logged('effects-cut');
});

it('a node serves although its file does not load in the process of effects', async () => {
  const folder = await temporaryFolder();
  writeFileSync(join(folder, 'broken'), '');
  const app = await served({ folder });

  await app.ask('quick');

  await app.logged('it has not run, because its process could not start: cannot load');
  expect(app.log()).toContain('no credentials');
});
