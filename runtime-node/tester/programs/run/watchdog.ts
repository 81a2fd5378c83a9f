/**
 * Stops a turn that hangs where no step is counted, such as in a regular expression. Interrupting the turn is not safe: that
 * leaves Node's stack of async contexts behind, and Node aborts later. So another thread reports which turn hangs, and ends the
 * real process. Before that, it gets the sweep's final output from the main thread: the inspector can call a function there while
 * the turn hangs.
 *
 * Loading a file restarts the time limit. A project has a finite number of files, so an endless turn still reaches the limit.
 */

import { Worker } from 'node:worker_threads';
import { LAST_WORDS } from '../../../service/sweep/last-words.js';

export const TURN_LIMIT_MS = 120_000;
const LOOKS = 10;
const MAX_NAME_BYTES = 1_024;

/** How long the watchdog waits for the main thread. No answer within this time means that the thread is in native code. */
const ANSWER_MS = 10_000;

/** The watchdog's source. It counts its checks and reads no clock, so a suspended computer does not trigger it. */
const WATCHING = `
const fs = require('node:fs');
const { turn, seed, name, loads, limitMs } = require('node:worker_threads').workerData;
let seen = 0;
let seenLoads = 0;
let looks = 0;
const kill = () => process.kill(process.pid, 'SIGKILL');
function write(fd, text = '') {
  for (let bytes = Buffer.from(text); bytes.length > 0; ) {
    try {
      bytes = bytes.subarray(fs.writeSync(fd, bytes));
    } catch (error) {
      if (error.code !== 'EAGAIN') return;
    }
  }
}
function end(stuck) {
  setTimeout(kill, ${ANSWER_MS});
  const session = new (require('node:inspector').Session)();
  session.connectToMainThread();
  const call = (code, then) =>
    session.post('Runtime.evaluate', { expression: "globalThis[Symbol.for('${LAST_WORDS}')]." + code, returnByValue: true }, then);
  call('say(' + JSON.stringify(stuck) + ')', (_, answer) => {
    const all = answer?.result?.value ?? [];
    for (const { stdout, stderr, files = [] } of all) {
      write(1, stdout);
      write(2, stderr);
      for (const [path, text] of files) fs.writeFileSync(path, text);
    }
    if (all[0]?.exitCode === undefined) return kill();
    // Otherwise Node says that it waits for a debugger.
    fs.closeSync(2);
    call('exit(' + all[0].exitCode + ')');
    session.disconnect();
  });
}
process.on('uncaughtException', kill);
const looking = setInterval(() => {
  const present = Atomics.load(turn, 0);
  const presentLoads = Atomics.load(loads, 0);
  looks = present !== 0 && present === seen && presentLoads === seenLoads && presentLoads % 2 === 0 ? looks + 1 : 0;
  seen = present;
  seenLoads = presentLoads;
  if (looks < ${LOOKS}) return;
  clearInterval(looking);
  const detail = 'one turn of ' + Buffer.from(name.subarray(0, turn[1])) + ' in seed ' + seed[0] + ' took more than ' + limitMs / 1000 + ' real seconds';
  write(
    2,
    'wavetank: ' + detail + ', so this process ends. ' +
      'Loading files does not count. Look for a built-in call that does not return, such as a regular expression, or for an endless loop in eval or vm.\\n',
  );
  end({ seed: seed[0], detail });
}, limitMs / ${LOOKS});`;

/** Memory shared with the watchdog's thread. `turn` has the number of the current turn (0 between turns), and the length of `name`. */
let shared: { readonly turn: Int32Array; readonly seed: Float64Array; readonly name: Uint8Array } | undefined;
let turns = 0;
/** Incremented at the start and at the end of loading a file, so it is odd during a load. */
let loads: Int32Array = new Int32Array(new SharedArrayBuffer(4));

/** Counts file loads in the given shared counter. It is for a thread whose turns are watched by its parent thread. */
export function countLoadsIn(counter: Int32Array): void {
  loads = counter;
}

/** Does work that happens only once for each file of a project, without a time limit. */
export function unwatched<Result>(load: () => Result): Result {
  Atomics.add(loads, 0, 1);
  try {
    return load();
  } finally {
    Atomics.add(loads, 0, 1);
  }
}

/** Returns a function that runs the turns of one host. The first call in a thread starts the watchdog, and sets its limit. */
export function watchTurns(
  what: string,
  limitMs = TURN_LIMIT_MS,
  ofSeed = 0,
): <Result>(take: () => Result) => Result {
  if (shared === undefined) {
    shared = {
      turn: new Int32Array(new SharedArrayBuffer(8)),
      seed: new Float64Array(new SharedArrayBuffer(8)),
      name: new Uint8Array(new SharedArrayBuffer(MAX_NAME_BYTES)),
    };
    const workerData = { ...shared, loads, limitMs };
    new Worker(WATCHING, { eval: true, workerData, execArgv: [], env: {} }).unref();
  }
  const { turn, seed, name } = shared;
  const bytes = Buffer.from(what).subarray(0, MAX_NAME_BYTES);
  return (take) => {
    name.set(bytes);
    seed[0] = ofSeed;
    turn[1] = bytes.length;
    turn[0] = turns = (turns % 2 ** 30) + 1;
    try {
      return take();
    } finally {
      turn[0] = 0;
    }
  };
}
