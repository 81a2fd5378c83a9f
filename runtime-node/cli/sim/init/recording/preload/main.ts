/**
 * The recorder. `run-tests.ts` bundles this file, and Node loads it into each process and thread of the test run. It changes only built-in
 * modules and globals, because Jest's sandbox shares those and has its own copy of every package. It uses no timer that a test can fake.
 */

import { ChildProcess } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import { Server } from 'node:http';
import { delimiter, join } from 'node:path';
import { BIN_FOLDER, LISTENING_FILE, SHELL_FILE, withPreload } from '../events.js';
import { watchCalls } from './calls.js';
import { watchConnections } from './connections.js';
import { watchHandlers } from './handlers.js';
import { Journal } from './journal.js';
import { watchServers } from './servers.js';
import { TableReader } from './tables.js';
import { watchSandboxes } from './test-scope.js';

type Spawn = (this: unknown, options: { envPairs?: string[] }) => unknown;

const output = join(__dirname, `${randomUUID()}.jsonl`);
const shell = new Set(JSON.parse(readFileSync(join(__dirname, SHELL_FILE), 'utf8')) as string[]);
const journal = new Journal(shell, watchSandboxes(), (event) => {
  try {
    appendFileSync(output, `${JSON.stringify(event)}\n`);
  } catch (error) {
    // The folder is gone if this process has outlived the recording.
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT')
      console.error(`wavetank cannot record: ${String(error)}`);
  }
});
watchServers(journal);
watchHandlers(journal);
watchConnections(journal, new TableReader(journal));
watchCalls(journal);
reachChildren();
reportListening();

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
