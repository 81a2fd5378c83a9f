/** Ends an effect process, from any of its threads. */

import { writeSync } from 'node:fs';

import { LAST_WORDS_FD, type Trouble } from './messages.js';

/**
 * Reports the reason to the node, and kills the process with the programs that it has started. An ordinary exit can hang after it
 * has stopped the watchdog.
 */
export function endProcess(trouble: Trouble): never {
  try {
    writeSync(LAST_WORDS_FD, `${JSON.stringify(trouble)}\n`);
  } catch {
    // The parent node has exited, so nobody can read the report.
  }
  process.kill(process.platform === 'win32' ? process.pid : -process.pid, 'SIGKILL');
  throw new Error('the process is being killed');
}
