/** Runs the project's tests with the recorder, and returns what its threads wrote. */

import { spawn, type ChildProcess } from 'node:child_process';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, extname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { installedAt } from '../../../service/modules/manifest.js';
import { findDumpTool } from './dump-tool.js';
import {
  BIN_FOLDER,
  digestOf,
  LISTENING_FILE,
  SETUP_FILE,
  withPreload,
  type Event,
  type Setup,
} from './events.js';

export interface TestRun {
  /** How the tests have failed, such as "exit code 1"; undefined if they have passed. */
  readonly failure: string | undefined;
  /** The events of each thread. */
  readonly threads: readonly (readonly Event[])[];
}

const HERE = fileURLToPath(import.meta.url);
const MAX_EVENT_BYTES = 400 << 20;
const SERVICE = { pollMs: 100, startMinutes: 5 };

/**
 * The output of the tests goes to `output`. Ctrl-C ends them, and keeps what was recorded.
 *
 * @param serve a command that starts the service, for tests that expect it to run.
 * @param prisma the folder of a `@prisma/client` whose engine is swapped.
 */
export async function runTests(
  folder: string,
  command: string,
  output: 'ignore' | number = 2,
  serve?: string,
  tables: readonly string[] = [],
  prisma?: string,
): Promise<TestRun> {
  const place = mkdtempSync(join(tmpdir(), 'wavetank-recording-'));
  let service: ChildProcess | undefined;
  const keepGoing = (): void => end(service);
  const remove = (): void => {
    end(service);
    rmSync(place, { recursive: true, force: true, maxRetries: 3 });
  };
  // Remove the temporary folder before exiting on a signal, because it can hold the tests' secrets.
  const stop = (signal: NodeJS.Signals): void => {
    remove();
    process.kill(process.pid, signal);
  };
  process.on('SIGINT', keepGoing).once('SIGTERM', stop).once('SIGHUP', stop);
  try {
    const options = { cwd: folder, env: await install(place, folder, tables, prisma), shell: true };
    if (serve !== undefined) {
      // The service gets its own process group, so that `end` also reaches the processes that its shell has started.
      service = spawn(serve, {
        ...options,
        stdio: ['ignore', output, output],
        detached: process.platform !== 'win32',
      });
      await awaitListening(service, serve, place);
    }
    const child = spawn(command, { ...options, stdio: ['ignore', output, output] });
    const failure = await new Promise<string | undefined>((resolve, reject) => {
      child
        .once('error', reject)
        .once('exit', (code, signal) => resolve(code === 0 ? undefined : (signal ?? `exit code ${code}`)));
    });
    return { failure, threads: threadsIn(place) };
  } finally {
    process.off('SIGINT', keepGoing).off('SIGTERM', stop).off('SIGHUP', stop);
    remove();
  }
}

/** @throws Error if the service ends, or does not listen in time. */
async function awaitListening(service: ChildProcess, command: string, place: string): Promise<void> {
  let problem: string | undefined;
  service.once('error', ({ message }) => (problem = `cannot be started: ${message}`));
  service.once('exit', () => (problem = 'has ended. If the service runs already, stop it'));
  for (let ms = 0; !existsSync(join(place, LISTENING_FILE)); ms += SERVICE.pollMs) {
    if (ms > SERVICE.startMinutes * 60_000)
      problem = `has opened no HTTP server in ${SERVICE.startMinutes} minutes`;
    if (problem !== undefined)
      throw new Error(`\`${command}\` ${problem}. --serve COMMAND names another command`);
    await sleep(SERVICE.pollMs);
  }
}

function end(service: ChildProcess | undefined): void {
  try {
    if (service?.pid !== undefined)
      process.kill(process.platform === 'win32' ? service.pid : -service.pid, 'SIGKILL');
  } catch {
    // The process has already ended.
  }
}

/** Returns the variables for the tests. */
async function install(
  place: string,
  folder: string,
  tables: readonly string[],
  prisma: string | undefined,
): Promise<NodeJS.ProcessEnv> {
  const [preload, bin] = [join(place, 'preload.cjs'), join(place, BIN_FOLDER)];
  const { build } = await import('esbuild');
  // The recorder is bundled into one CommonJS file. That loads before any of the project's loaders, and does not change how Node
  // starts the main file.
  await build({
    entryPoints: {
      preload: join(HERE, `../preload/main${extname(HERE)}`),
      ...(prisma !== undefined && { engine: join(HERE, `../../../programs/prisma/engine${extname(HERE)}`) }),
    },
    outdir: place,
    outExtension: { '.js': '.cjs' },
    define: { 'import.meta.url': '__filename' },
    bundle: true,
    platform: 'node',
    target: 'node20',
    logLevel: 'silent',
  });
  const setup: Setup = {
    shell: Object.entries(process.env).map(([name, value]) => digestOf(name, value)),
    tables,
    dumpTool: findDumpTool(),
    ...(prisma !== undefined && { prisma: { client: prisma, engine: join(place, 'engine.cjs') } }),
    hasPglite: ['', '.pnpm/node_modules/'].some(
      (parent) => installedAt(folder, `${parent}@electric-sql/pglite`) !== undefined,
    ),
  };
  writeFileSync(join(place, SETUP_FILE), JSON.stringify(setup));
  mkdirSync(bin);
  const quoted = (text: string): string => `'${text.replaceAll("'", "'\\''")}'`;
  writeFileSync(
    join(bin, 'node'),
    `#!/bin/sh\nexport NODE_OPTIONS=${quoted(withPreload(undefined, preload))}" $NODE_OPTIONS"\nexec ${quoted(process.execPath)} "$@"\n`,
    { mode: 0o755 },
  );
  return {
    ...process.env,
    ...(process.platform !== 'win32' && { PATH: `${bin}${delimiter}${process.env['PATH'] ?? ''}` }),
    NODE_OPTIONS: withPreload(process.env['NODE_OPTIONS'], preload),
    WAVETANK_RECORDING: '1',
  };
}

function threadsIn(place: string): TestRun['threads'] {
  const files = readdirSync(place)
    .filter((name) => name.endsWith('.jsonl'))
    .map((name) => join(place, name));
  if (files.reduce((bytes, file) => bytes + statSync(file).size, 0) > MAX_EVENT_BYTES)
    throw new Error(
      `the tests have sent more than ${MAX_EVENT_BYTES >> 20} MiB. Record a part of them with --test-command`,
    );
  // A process that was killed can leave half of a line at the end.
  return files.map((file) =>
    readFileSync(file, 'utf8')
      .split('\n')
      .slice(0, -1)
      .map((line) => JSON.parse(line) as Event),
  );
}
