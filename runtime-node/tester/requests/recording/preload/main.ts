/**
 * The recorder. `run-tests.ts` bundles this file, and Node loads it into each process and thread of the test run. It changes only built-in
 * modules and globals, because Jest's sandbox shares those and has its own copy of every package. It uses no timer that a test can fake.
 */

import { ChildProcess } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import { Server } from 'node:http';
import { Socket } from 'node:net';
import { delimiter, join } from 'node:path';
import { runInContext, type Context } from 'node:vm';
import { BIN_FOLDER, LISTENING_FILE, SETUP_FILE, withPreload, type Setup } from '../events.js';
import { watchCalls } from './calls.js';
import { watchConnections } from './connections.js';
import { watchHandlers } from './handlers.js';
import { Journal } from './journal.js';
import { watchPglite } from './pglite.js';
import { swapPrismaEngine } from './prisma.js';
import { schemaCopier } from './schemas.js';
import { watchServers } from './servers.js';
import { watchStubs } from './stubs.js';
import { TableReader } from './tables.js';
import { watchSandboxes } from './test-scope.js';

type Spawn = (this: unknown, options: { envPairs?: string[] }) => unknown;

const output = join(__dirname, `${randomUUID()}.jsonl`);
const { shell, dumpTool, hasPglite, prisma, tables } = JSON.parse(
  readFileSync(join(__dirname, SETUP_FILE), 'utf8'),
) as Setup;
const journal = new Journal(new Set(shell), watchSandboxes(enterSandbox), (event) => {
  try {
    appendFileSync(output, `${JSON.stringify(event)}\n`);
  } catch (error) {
    // The folder is gone if this process has outlived the recording.
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT')
      console.error(`wavetank cannot record: ${String(error)}`);
  }
});
const reader = new TableReader(journal, schemaCopier(journal, dumpTool, __dirname));
for (const key of tables) reader.use(key);
watchServers(journal);
watchHandlers(journal);
watchConnections(journal, reader);
if (hasPglite) watchPglite(Object.prototype, reader);
watchCalls(journal);
watchStubs(journal);
if (prisma !== undefined) swapPrismaEngine(prisma);
reachChildren();
reportListening();
reportRefusals();

function enterSandbox(context: Context): void {
  if (hasPglite)
    journal.guarded(() => watchPglite(runInContext('Object.prototype', context) as object, reader));
}

/** Records the ports at which nothing listens. A database that is not running is the usual cause of an empty recording. */
function reportRefusals(): void {
  const destroy = Reflect.get(Socket.prototype, 'destroy') as (...args: unknown[]) => Socket;
  Socket.prototype.destroy = function (...args: unknown[]) {
    const [first = args[0]] = [(Object(args[0]) as { errors?: unknown }).errors].flat();
    const { syscall, code, address, port } = Object(first) as Partial<Record<string, string>>;
    if (syscall === 'connect' && (code === 'ECONNREFUSED' || code === 'ENOENT'))
      journal.problem('refused', port === undefined ? String(address) : `port ${port}`);
    return destroy.apply(this, args);
  };
}

/**
 * Creates a marker file when a server starts to listen. If `init` has started the service, it waits for that before the tests.
 */
function reportListening(): void {
  const emit = Reflect.get(Server.prototype, 'emit') as (...args: unknown[]) => boolean;
  Server.prototype.emit = function (...args: unknown[]) {
    if (args[0] === 'listening' && existsSync(__dirname))
      journal.guarded(() => appendFileSync(join(__dirname, LISTENING_FILE), ''));
    return emit.apply(this, args);
  };
}

/** Adds the recorder to `NODE_OPTIONS` of every child process, because a test may start the service with an environment of its own. */
function reachChildren(): void {
  process.env['NODE_OPTIONS'] = withPreload(process.env['NODE_OPTIONS'], __filename);
  const prototype = ChildProcess.prototype as ChildProcess & { spawn: Spawn };
  const { spawn } = prototype;
  prototype.spawn = function (options) {
    const pairs = options.envPairs ?? [];
    const given = pairs.find((pair) => pair.startsWith('NODE_OPTIONS='))?.slice('NODE_OPTIONS='.length);
    options.envPairs = [
      ...pairs
        .filter((pair) => !pair.startsWith('NODE_OPTIONS='))
        .map((pair) => pair.replace(/^PATH=/, (name) => name + join(__dirname, BIN_FOLDER) + delimiter)),
      `NODE_OPTIONS=${withPreload(given, __filename)}`,
    ];
    return spawn.call(this, options);
  };
}
