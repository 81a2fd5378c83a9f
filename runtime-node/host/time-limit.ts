/** Interrupts user code that does not return. Only `node:vm` can stop running JavaScript and keep its thread. */

import { createContext, Script, type Context } from 'node:vm';
import type { TimeLimit } from '../../core/entities/define.js';

const CALL = new Script('work()');
/** Code that blocks without computing is given up after so many tries. */
const MOST_TRIES = 3;

let context: Context | undefined;

/** The timeout is real time. When the process had little of it, because the machine is busy or was suspended, the work gets another try. */
export function timeLimitOf(limitMs: number): TimeLimit {
  return (work) => {
    const before = process.cpuUsage();
    for (let tries = 0; tries < MOST_TRIES; tries += 1) {
      if (completes(work, limitMs)) return true;
      const { user, system } = process.cpuUsage(before);
      if ((user + system) / 1_000 >= limitMs / 2) break;
    }
    return false;
  };
}

function completes(work: () => void, timeout: number): boolean {
  context ??= createContext({});
  context['work'] = work;
  try {
    CALL.runInContext(context, { timeout, displayErrors: false });
    return true;
  } catch (error) {
    if ((error as { readonly code?: unknown } | null)?.code === 'ERR_SCRIPT_EXECUTION_TIMEOUT') return false;
    throw error;
  } finally {
    context['work'] = undefined;
  }
}
