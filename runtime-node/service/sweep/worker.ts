/** A worker thread of `wavetank sim`: runs the scenarios that it is given, and reports each. */

import { parentPort, workerData } from 'node:worker_threads';
import type { SeedResult } from '../../../sim/sweep/report.js';
import type { AnySystem } from '../../../sim/system/system.js';
import { runTask, type Task, type TaskSettings } from './task.js';

export interface WorkerSettings extends TaskSettings {
  readonly systemFile: string | undefined;
  readonly profile: string;
  readonly threads?: number | undefined;
  readonly variant?: string | undefined;
}

/** A worker's messages: the result of each scenario in order, and then `done` to ask for more. */
export type WorkerWord = { readonly result: SeedResult; readonly place: number } | 'done';

/** The entry file of a worker calls this. */
export async function serveSweep(load: (settings: WorkerSettings) => Promise<AnySystem>): Promise<void> {
  const port = parentPort;
  if (port === null) return;
  const settings = workerData as WorkerSettings;
  const system = await load(settings);
  port.on('message', (task: Task) => {
    if (task === 'stop') {
      port.close();
      return;
    }
    runTask(task, system, settings, (result, place) =>
      port.postMessage({ result, place } satisfies WorkerWord),
    );
    port.postMessage('done' satisfies WorkerWord);
  });
}
