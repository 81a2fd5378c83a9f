/**
 * Compares the simulated Node with the real one. A case is the text of a program, which gets the functions of `prelude.txt`. The
 * values that it passes to `say` must be equal in a real process and in fault-free runs. Each starts in an empty folder, and may
 * listen on `PORT` to `PORT + 4` of loopback.
 *
 * Comments in a case: with `// ends by itself` it does not exit after its last line; with `// may fail` it may end with an error
 * or a signal; `// CommonJS` makes it a `.cjs` file; `// from Node 22` leaves it out on older versions, and `// before Node 26`
 * on that version and later ones. A case that calls `redisClient` needs `redis-server`.
 */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { expect, it } from 'vitest';
import { defineProcesses, program, redis } from '../../../../../runtime-node/processes/index.js';
import { inOwnTask } from '../../../../../runtime-node/adapter/support/own-task.js';
import { chooseProfile } from '../../../../../sim/system/choose-profile.js';
import { runSystem } from '../../../../../sim/system/run.js';
import { freePortsInARow } from '../../../../support/free-ports.js';
import { ROOT, useFolder } from '../support.js';

const PRELUDE = readFileSync(join(ROOT, 'test/runtime-node/tester/programs/comparisons/prelude.txt'), 'utf8');
const IMPORTS = Object.entries({
  fs: 'node:fs',
  fsp: 'node:fs/promises',
  net: 'node:net',
  http: 'node:http',
  events: 'node:events',
  timersPromises: 'node:timers/promises',
  '{ note }': join(ROOT, 'dist/runtime-node/facts/index.js'),
});
/** The first seed runs again, to show that a run leaves nothing behind. */
const SEEDS = [1, 2, 3, 1];
/** The number of ports of a case. The last one is for Redis. */
const PORTS = 6;
const LIMIT_MS = 40_000;

interface Case {
  readonly folder: string;
  readonly file: string;
  readonly port: number;
  readonly mayFail: boolean;
  readonly needsRedis: boolean;
}

/** Makes one test of each case. The keys are the names of the tests. */
export function compareWithNode(cases: Readonly<Record<string, string>>): void {
  const { path } = useFolder();
  const major = parseInt(process.versions.node);
  const present = Object.entries(cases).filter(
    ([, source]) =>
      Number(/\/\/ from Node (\d+)/.exec(source)?.[1] ?? 0) <= major &&
      major < Number(/\/\/ before Node (\d+)/.exec(source)?.[1] ?? Infinity),
  );
  it.for(present)('%s', { timeout: 2 * LIMIT_MS }, async ([, source]) => {
    const each: Case = {
      folder: path,
      file: write(mkdtempSync(join(path, 'case-')), source),
      port: await freePortsInARow(PORTS),
      mayFail: source.includes('// may fail'),
      needsRedis: source.includes('redisClient('),
    };

    const real = await onNode(each);

    expect(real).not.toEqual([]);
    for await (const { seed, lines } of simulated(each)) expect(lines, `seed ${seed}`).toEqual(real);
  });
}

function write(folder: string, source: string): string {
  const isCommon = source.includes('// CommonJS');
  const head = IMPORTS.map(([what, from]) =>
    isCommon
      ? `const ${what} = require(${JSON.stringify(from)});`
      : `import ${what} from ${JSON.stringify(from)};`,
  );
  const tail = source.includes('// ends by itself') ? '' : ";say('(end)'); process.exit(0);";
  const file = join(folder, isCommon ? 'case.cjs' : 'case.mjs');
  writeFileSync(file, [...head, PRELUDE, source, tail].join('\n'));
  return file;
}

async function startRedis(port: string, cwd: string): Promise<() => void> {
  const server = spawn('redis-server', ['--bind', '127.0.0.1', '--port', port, '--save', ''], { cwd });
  await new Promise<void>((resolve, reject) => {
    let log = '';
    server.stdout.on(
      'data',
      (part: Buffer) => /Ready to accept/i.test((log += part.toString())) && resolve(),
    );
    server.on('error', reject).on('exit', () => reject(new Error(`redis-server has ended: ${log}`)));
  });
  return () => void server.kill('SIGKILL');
}

async function onNode({ folder, file, port, mayFail, needsRedis }: Case): Promise<unknown[]> {
  const cwd = mkdtempSync(join(folder, 'work-'));
  const env = {
    PORT: String(port),
    REDIS_HOST: '127.0.0.1',
    REDIS_PORT: String(port + PORTS - 1),
    TZ: 'UTC',
  };
  const stopRedis = needsRedis ? await startRedis(env.REDIS_PORT, cwd) : undefined;
  const flags = 'WebSocket' in globalThis ? [] : ['--experimental-websocket'];
  const child = spawn(process.execPath, [...flags, file], {
    cwd,
    env,
    stdio: ['ignore', 'pipe', 'pipe'],
    timeout: LIMIT_MS,
    killSignal: 'SIGKILL',
  });
  const [output, errors] = await Promise.all([
    text(child.stdout),
    text(child.stderr),
    once(child, 'close'),
  ]).finally(stopRedis);
  if (child.killed || (child.exitCode !== 0 && !mayFail))
    throw new Error(`the case fails on real Node: ${errors}`);
  return output
    .split('\n')
    .filter((line) => line.startsWith('>>'))
    .map((line): unknown => JSON.parse(line.slice(2)));
}

/** A run ends with the first process. If it fails before, the failure is its last line. */
async function* simulated({
  file,
  port,
  mayFail,
  needsRedis,
}: Case): AsyncGenerator<{ seed: number; lines: unknown[] }> {
  const env = { PORT: String(port), REDIS_HOST: 'redis', REDIS_PORT: '6379' };
  const lines: unknown[] = [];
  const system = defineProcesses({
    name: 'case',
    processes: {
      ...(needsRedis && { redis: await redis() }),
      main: await program(file, { env, mayThrow: mayFail }),
    },
    watch: () => ({
      note: (fact) => void lines.push(fact['line']),
      ended: () => 'over: the case has ended',
      unfinished: () => 'the case still runs',
    }),
  });
  for (const seed of SEEDS) {
    const { failure } = await inOwnTask(() => runSystem(system, chooseProfile(system, 'calm').storm(seed)));
    if (failure?.property !== 'over') lines.push(`${failure?.property}: ${failure?.detail}`);
    yield { seed, lines: lines.splice(0) };
  }
}
