/**
 * Interrupts user code that does not return, after a timeout. The simulator uses this, and a real node uses `watchdog.ts`.
 *
 * Node has two ways to stop running JavaScript and keep its thread. `node:vm` starts a thread for every call and waits for it, which takes
 * most of a millisecond on a busy machine. An inspector session within the process, which opens no port, only sets a timer. So `node:vm` is
 * used only where there is no inspector.
 */

import type * as Inspector from 'node:inspector';
import { createRequire } from 'node:module';
import { createContext, Script } from 'node:vm';
import type { TimeLimit } from '../../../core/machine/entity.js';

/** Calls the function in `SLOT`, with a timeout. For the inspector, it may be infinite. */
export type Evaluate = (timeoutMs: number) => void;

/** The inspector takes source text, which can reach only globals. */
const SLOT = Symbol.for('wavetank.work');
const CALL = "globalThis[Symbol.for('wavetank.work')]()";

/** Code that blocks without computing is given up after this many tries. */
const MAX_TRIES = 3;
/** The duration of a short try, as a fraction of the limit. */
const SHORT_TRY = 0.25;

let fastest: Evaluate | undefined;

/**
 * Runs work with a limit in real time. If the limit passes while the process got little CPU time, because the computer is busy or
 * was suspended, the work is tried again with twice the time. Otherwise the time may still have gone to the garbage collector or to other threads, so
 * the work gets one more short try, which an endless loop fails too.
 */
export function timeLimitOf(limitMs: number, given?: Evaluate): TimeLimit {
  return (work) => {
    const evaluate = given ?? fastestEvaluate();
    for (const ms of [limitMs, Math.ceil(limitMs * SHORT_TRY)]) {
      for (let tries = 1; ; tries += 1) {
        const before = process.cpuUsage();
        if (completes(work, evaluate, ms * 2 ** (tries - 1))) return true;
        const { user, system } = process.cpuUsage(before);
        if ((user + system) / 1_000 >= ms / 2) break;
        if (tries === MAX_TRIES) return false;
      }
    }
    return false;
  };
}

export function fastestEvaluate(): Evaluate {
  return (fastest ??= byInspector() ?? byVm());
}

export function completes(work: () => void, evaluate: Evaluate, limitMs: number): boolean {
  const result: { isComplete: boolean; thrown?: unknown } = { isComplete: false };
  Reflect.set(globalThis, SLOT, () => {
    try {
      work();
      result.isComplete = true;
    } catch (error) {
      result.thrown = error;
    }
  });
  evaluate(limitMs);
  Reflect.set(globalThis, SLOT, undefined);
  if ('thrown' in result) throw result.thrown;
  return result.isComplete;
}

const PROBE_MS = 10_000;

/** Undefined where Node is built without an inspector, or its permissions forbid it. */
export function byInspector(): Evaluate | undefined {
  try {
    const { Session } = createRequire(import.meta.url)('node:inspector') as typeof Inspector;
    const session = new Session();
    session.connect();
    const evaluate: Evaluate = (timeout) =>
      session.post('Runtime.evaluate' as string, {
        expression: CALL,
        ...(timeout < Infinity && { timeout }),
      });
    return completes(() => undefined, evaluate, PROBE_MS) ? evaluate : undefined;
  } catch {
    return undefined;
  }
}

export function byVm(): Evaluate {
  const script = new Script('call()');
  const context = createContext({ call: () => (Reflect.get(globalThis, SLOT) as () => void)() });
  return (timeout) => {
    try {
      script.runInContext(context, { timeout });
    } catch (error) {
      if ((error as { readonly code?: unknown }).code !== 'ERR_SCRIPT_EXECUTION_TIMEOUT') throw error;
    }
  };
}

/** Whether the process listens for a debugger. */
export function isDebugged(): boolean {
  return (
    process.features.inspector &&
    (createRequire(import.meta.url)('node:inspector') as typeof Inspector).url() !== undefined
  );
}
