/** The thread of `watchdog.ts`. It needs nothing from the main thread, so it works during an endless loop too. */

import { Session } from 'node:inspector';
import { workerData } from 'node:worker_threads';
import { BLOCKED_FACTOR, Cell, IDLE, ON_SLOW, STOPPING } from './watchdog-cells.js';

const LOOK_EVERY_MS = 50;
const LOOKS_BETWEEN_CALLS = 4;

const cells = workerData as Int32Array;

function watch(batch: number): void {
  let usedMs = 0;
  let usage = process.cpuUsage();
  for (let looks = 0; ; looks += 1) {
    sleep();
    if (batch === IDLE || batch === STOPPING || Atomics.load(cells, Cell.batch) !== batch) return;
    const { user, system } = process.cpuUsage(usage);
    usage = process.cpuUsage();
    // Looks are counted instead of time, so a pause of the whole process counts as one.
    usedMs += Math.max(Math.min((user + system) / 1_000, LOOK_EVERY_MS), LOOK_EVERY_MS / BLOCKED_FACTOR);
    if (usedMs >= Atomics.load(cells, Cell.limitMs)) return stop(batch);
    if (looks % LOOKS_BETWEEN_CALLS === 0)
      post('Runtime.evaluate', { expression: `void globalThis[Symbol.for('${ON_SLOW}')]?.()` });
  }
}

function sleep(): void {
  Atomics.wait(cells, Cell.isWatching, 1, LOOK_EVERY_MS);
}

function stop(batch: number): void {
  if (Atomics.compareExchange(cells, Cell.batch, batch, STOPPING) === batch)
    post('Runtime.terminateExecution');
}

/** With a session that stays connected, Node would say at its exit that it waits for a debugger. */
function post(method: string, params: object = {}): void {
  const session = new Session();
  session.connectToMainThread();
  session.post(method, params);
  session.disconnect();
}

Atomics.store(cells, Cell.isWatching, 1);
for (;;) {
  Atomics.wait(cells, Cell.batch, IDLE);
  watch(Atomics.load(cells, Cell.batch));
}
