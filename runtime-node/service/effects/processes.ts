/** Runs effects in child processes of the node, so that no effect can end or block it. `suspects.ts` chooses the process. */

import { resolve } from 'node:path';

import type { Executor } from '../../adapter/host/effect-executor.js';
import type { Log } from '../../adapter/support/log.js';
import { memoryLimit } from '../../adapter/support/memory-limit.js';
import { saySeldom } from '../../adapter/support/rate-limited-log.js';
import { onTick } from '../../adapter/support/tick.js';
import { startChild, type StartChild } from './child.js';
import { createProcessSlot, LONGEST_PAUSE_MS, type Job, type ProcessSlot } from './process-slot.js';
import type { Origin, Trouble } from './messages.js';
import { endsCall } from '../../adapter/host/effect-executor.js';
import { createSuspects, type SlotName } from './suspects.js';

export interface EffectProcesses extends Executor {
  /** Resolves when the first process can run attempts, has failed, or takes too long. */
  readonly started: Promise<void>;
  readonly stop: () => Promise<void>;
}

const BLOCKED_MS = 5_000;
const LEAST_DEFAULT_MEMORY = 384e6;
/**
 * The longest pause before a crashed process is restarted, except for the process that runs the calls known to crash
 * (`culprits`). It is short, because healthy attempts wait during the pause.
 */
const SHORT_PAUSE_MS = 1_000;
const START_MS = 10_000;
const LOG_EVERY_MS = 10_000;

export function childrenOf(
  { file, memoryBytes }: { readonly file: string; readonly memoryBytes?: number | undefined },
  node: { readonly dataFolder: string; readonly memoryBytes?: number },
): StartChild {
  const settings = {
    file: resolve(file),
    dataFolder: resolve(node.dataFolder),
    nodePid: process.pid,
    memoryBytes: memoryBytes ?? Math.max(LEAST_DEFAULT_MEMORY, memoryLimit(node.memoryBytes) / 4),
    blockedMs: BLOCKED_MS,
  };
  return (onMessage) => startChild(settings, onMessage);
}

export function startEffectProcesses(start: StartChild, log: Log): EffectProcesses {
  const slots = new Map<SlotName, ProcessSlot>();
  const suspects = createSuspects();
  const seldom = saySeldom(LOG_EVERY_MS);
  const stopTicks = onTick(() => slots.forEach((slot) => slot.tick()), 1_000);
  let [attempts, restarts] = [0, 0];
  let isStopped = false;

  function slotNamed(name: SlotName): ProcessSlot {
    const slot =
      slots.get(name) ??
      createProcessSlot({
        start,
        isPermanent: name === 'shared',
        longestPauseMs: name === 'culprits' ? LONGEST_PAUSE_MS : SHORT_PAUSE_MS,
        onStray: ({ reason, stack, origin, leftOut }) =>
          log.error(
            { event: 'effect-stray-error', stack, leftOut },
            `in ${origin ? describe(origin) : 'a process of effects'}, ${reason}. No attempt fails for it. ` +
              "Await every promise, and listen for 'error' on every stream",
          ),
        onCrash: (trouble, begun) => crashed(name, trouble, begun),
      });
    slots.set(name, slot);
    return slot;
  }

  function crashed(slot: SlotName, { reason, stack, origin }: Trouble, begun: readonly Job[]): void {
    restarts += 1;
    const tasks = begun.map(({ task }) => task);
    const culprit = begun.find(({ number }) => number === origin?.number)?.task;
    suspects.crashed(slot, tasks, culprit ?? (origin ? { effect: origin.effect } : {}));
    const where = origin ? `, in ${describe(origin)}` : '';
    const ran = [...new Set(tasks.slice(0, 5).map(describe))].join(', ');
    seldom.about(`${origin?.effect} ${reason}`, (leftOut) =>
      log.error(
        { event: 'effect-process-ended', lane: slot, stack, attempts: begun.length, leftOut },
        `a process of effects ${reason}${where}. It is started again` +
          (origin || ran === '' ? '' : `. It ran ${ran}${tasks.length > 5 ? ' and more' : ''}`),
      ),
    );
    for (const { done } of begun) done({ reason: `its process ${reason}${where}` });
  }

  return {
    started: new Promise((done) => {
      setTimeout(done, START_MS).unref();
      void slotNamed('shared').warm().then(done);
    }),
    run(task, done) {
      if (isStopped) return () => undefined;
      const { slot: name, atOnce } = suspects.placeOf(task);
      const slot = slotNamed(name);
      const number = (attempts += 1);
      slot.run({
        number,
        task,
        atOnce,
        done(outcome) {
          if (endsCall(outcome)) suspects.forget(task.key);
          done(outcome);
        },
      });
      return () => slot.abort(number);
    },
    restarts: () => restarts,
    async stop() {
      isStopped = true;
      stopTicks();
      await Promise.all([...slots.values()].map((slot) => slot.stop()));
    },
  };
}

function describe({ effect, caller }: Omit<Origin, 'number'>): string {
  return `the effect "${effect}" of ${caller}`;
}
