/**
 * Runs the turns of hosts synchronously, although programs use promises.
 *
 * `process._tickCallback` runs all pending promise jobs at once. It is deprecated, and it does nothing inside a promise job. Where it does not
 * work, hosts run in a worker thread while this thread waits (`thread-engine.ts`). That needs only public API and gives the same run, but is slower.
 */

import inspector from 'node:inspector';
import process from 'node:process';
import type { Boot } from '../../../../core/machine/machine.js';
import type { HostStep } from '../../../../sim/tester/processes/protocol.js';
import { IS_MAIN_REALM } from '../../../adapter/support/realm.js';
import type { Code } from '../loader/code.js';
import { installGuards, realWork } from './guards.js';
import { Host, type HostSettings, type HostTurn } from './host.js';
import { openInThread } from './thread-engine.js';
import { TURN_LIMIT_MS, watchTurns } from './watchdog.js';

export interface LiveHost {
  turn(turn: HostTurn): HostStep;
  dispose(): void;
}

export type Engine = (code: Code, settings: HostSettings, boot: Boot<string>) => LiveHost;

function runJobs(): void {
  (process as { _tickCallback?: () => void })._tickCallback?.();
}

function canRunJobs(): boolean {
  let hasRun = false;
  void Promise.resolve().then(() => (hasRun = true));
  try {
    runJobs();
  } catch {
    // With --throw-deprecation, Node refuses the call.
    return false;
  }
  return hasRun;
}

const openHere: Engine = (code, settings, boot) => {
  const host = new Host(code, settings, boot);
  const watched = watchTurns(`${host.name} (${code.file})`, TURN_LIMIT_MS, settings.seed);
  function take(turn: HostTurn): HostStep {
    const running = host.turn(turn);
    for (let next = running.next(); ; next = running.next()) {
      if (next.done === true) return next.value;
      runJobs();
    }
  }
  return {
    // No watchdog under a debugger, where a turn may be paused for any time.
    turn: inspector.url() === undefined ? (turn) => watched(() => take(turn)) : take,
    dispose: () => host.dispose(),
  };
};

/** Chooses the engine for a run, and keeps the guards in place meanwhile. */
export function withEngine<Result>(run: (engine: Engine) => Result): Result {
  // Programs are compiled in the main context, so guards installed from another context would not reach them.
  if (!IS_MAIN_REALM || !canRunJobs()) return run(openInThread);
  const removeGuards = installGuards();
  try {
    const before = realWork();
    const result = run(openHere);
    const after = realWork();
    if (after.length <= before.length) return result;
    throw new Error(
      `a program began real work that no guard knows. Before the run there was [${before.join(', ')}], and now [${after.join(', ')}]`,
    );
  } finally {
    removeGuards();
  }
}
