/**
 * Lets Ctrl-C stop a sweep in the middle of a run. A listener for the signal would wait until the run ends, which can take a minute.
 *
 * Each task runs as a script with `breakOnSigint`. Node gives the signal to the newest such script, and without one it ends the process.
 * So a thread waits in a script of its own all the time, and gets the signal between the tasks.
 */

import { once } from 'node:events';
import { createContext, Script } from 'node:vm';
import { Worker } from 'node:worker_threads';
import { surroundTasks } from '../../adapter/support/own-task.js';

const INTERRUPTED = 'ERR_SCRIPT_EXECUTION_INTERRUPTED';
/** The places of two flags: the thread is told to leave its script, and it has done so. */
const FLAG = { leave: 0, left: 1 };
const LEAVE_MS = 500;

const WAITING = `
const { parentPort, workerData: flags } = require('node:worker_threads');
const wait = () => (parentPort.postMessage('waiting'), Atomics.wait(flags, ${FLAG.leave}, 0));
try {
  require('node:vm').runInNewContext('wait()', { wait }, { breakOnSigint: true });
} catch {
  parentPort.postMessage('signal');
}
Atomics.store(flags, ${FLAG.left}, 1);
Atomics.notify(flags, ${FLAG.left});`;

/** Taken before a simulated program can replace them. */
const { notify, store, wait } = Atomics;

/**
 * Returns the function that gives the signal its usual effect again.
 *
 * @param end must end the process at once, because no `finally` of the stopped task has run.
 */
export async function stopAtSigint(end: () => never): Promise<() => void> {
  const flags = new Int32Array(new SharedArrayBuffer(8));
  const thread = new Worker(WAITING, { eval: true, workerData: flags, execArgv: [], env: {} });
  function release(): void {
    surroundTasks(undefined);
    process.off('SIGINT', stop);
    store(flags, FLAG.leave, 1);
    notify(flags, FLAG.leave);
    wait(flags, FLAG.left, 0, LEAVE_MS);
  }
  function stop(): never {
    release();
    return end();
  }
  await once(thread, 'message');
  thread.once('message', stop).unref();
  // Another listener, such as that of process 1, takes the signal back after each task.
  if (process.listenerCount('SIGINT') > 0) process.on('SIGINT', stop);
  const script = new Script('run()');
  const context = createContext({});
  surroundTasks(<Result>(run: () => Result): Result => {
    try {
      return script.runInContext(Object.assign(context, { run }), {
        breakOnSigint: true,
        displayErrors: false,
      }) as Result;
    } catch (error) {
      if ((error as NodeJS.ErrnoException | undefined)?.code === INTERRUPTED) stop();
      throw error;
    }
  });
  return release;
}
