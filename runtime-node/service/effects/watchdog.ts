/**
 * A thread in each effect process. It kills the process when its node is gone, when it uses too much memory, or when its main
 * thread is blocked. It needs nothing from the main thread, so it works during an endless loop too.
 */

import { writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { parentPort, workerData } from 'node:worker_threads';

import { endProcess } from './end-process.js';
import { WHERE, type ChildSettings, type Trouble } from './messages.js';

export interface WatchdogData extends ChildSettings {
  /** A heartbeat counter that the main thread increments. It is 0 while the user's file loads. */
  readonly beats: Int32Array;
}

const LOOK_EVERY_MS = 50;
const ASK_MS = 1_000;

const { nodePid, memoryBytes, blockedMs, beats } = workerData as WatchdogData;
// Node can be built without the inspector.
const inspector = await import('node:inspector').catch(() => undefined);

async function watch(): Promise<Trouble> {
  // Checks are counted instead of time, so that a suspended computer does not look like an endless loop.
  for (let last = 0, looks = 0; process.ppid === nodePid; await sleep(LOOK_EVERY_MS)) {
    if (process.memoryUsage.rss() > memoryBytes)
      return { reason: `has used more than its ${Math.round(memoryBytes / 1e6)} MB (--effect-memory)` };
    const now = Atomics.load(beats, 0);
    looks = now === last && now !== 0 ? looks + 1 : 0;
    last = now;
    // With a debugger, the main thread may stand at a breakpoint.
    if (looks * LOOK_EVERY_MS > blockedMs && inspector?.url() === undefined)
      return {
        reason: `was blocked for ${blockedMs} ms by a loop or a synchronous call`,
        ...(await askWhere()),
      };
  }
  return { reason: 'has lost its node' };
}

/**
 * Asks the inspector where the main thread is. The inspector can interrupt JavaScript, but not a native call, so the wait has a
 * timeout.
 */
function askWhere(): Promise<Omit<Trouble, 'reason'>> {
  const asked = new Promise<string>((resolve) => {
    if (inspector === undefined) return resolve('{}');
    const session = new inspector.Session();
    session.connectToMainThread();
    session.post(
      'Runtime.evaluate',
      { expression: `globalThis[Symbol.for('${WHERE}')]()` },
      (error, answer) => resolve(error === null ? String(answer.result.value) : '{}'),
    );
  });
  return Promise.race([asked, sleep(ASK_MS, '{}')])
    .then((text) => JSON.parse(text) as Omit<Trouble, 'reason'>)
    .catch(() => ({}));
}

try {
  // When the computer or the container runs out of memory, Linux should kill this process and not the node.
  writeFileSync('/proc/self/oom_score_adj', '1000');
} catch {
  // The file exists only on Linux.
}
parentPort?.postMessage('watches');
endProcess(await watch());
