/** A pool of worker threads that run scenarios, a few at a time, until there are no more or the caller stops. */

import { Worker } from 'node:worker_threads';
import type { AnySystem } from '../../../sim/system/system.js';
import { inOwnTask } from '../../adapter/support/own-task.js';
import { runTask, type OnResult, type Task } from './task.js';
import type { WorkerSettings, WorkerWord } from './worker.js';

export interface Pool {
  /** Runs every task that `next` returns, until it returns undefined, and passes on each result as it arrives. */
  run(next: () => Task | undefined, onResult: OnResult): Promise<void>;
  close(): void;
}

/**
 * @param system the system that `settings` names. A pool of size one uses no worker, because this thread has already loaded the
 * system, and needs it later to explain a failure.
 */
export function createPool(
  size: number,
  entry: URL | undefined,
  settings: WorkerSettings,
  system: AnySystem,
): Pool {
  if (size <= 1 || entry === undefined) return inThisThread(system, settings);
  const workers = Array.from({ length: size }, () => new Worker(entry, { workerData: settings }));
  return {
    async run(next, onResult) {
      await Promise.all(workers.map((worker) => feed(worker, next, onResult)));
    },
    close() {
      for (const worker of workers) worker.postMessage('stop' satisfies Task);
    },
  };
}

function inThisThread(system: AnySystem, settings: WorkerSettings): Pool {
  return {
    async run(next, onResult) {
      for (let task = next(); task !== undefined && task !== 'stop'; task = next()) {
        const piece = task;
        // Yielding between tasks leaves time for signals, and for the promises that a user's machine may have left.
        await inOwnTask(() => runTask(piece, system, settings, onResult));
      }
    },
    close: () => undefined,
  };
}

/** Gives one worker task after task. */
function feed(worker: Worker, next: () => Task | undefined, onResult: OnResult): Promise<void> {
  return new Promise((resolve, reject) => {
    const end = (): void => {
      worker.off('message', hear).off('error', fail).off('exit', leave);
    };
    const giveOne = (): void => {
      const task = next();
      if (task !== undefined) worker.postMessage(task);
      else {
        end();
        resolve();
      }
    };
    const hear = (word: WorkerWord): void => {
      if (word === 'done') giveOne();
      else onResult(word.result, word.place);
    };
    const fail = (error: unknown): void => {
      end();
      reject(error instanceof Error ? error : new Error(String(error)));
    };
    const leave = (code: number): void => fail(new Error(`a worker ended with code ${code}`));
    worker.on('message', hear).on('error', fail).on('exit', leave);
    giveOne();
  });
}
