/**
 * Lists a run as stuck while its clean-up waits for a child that has lost a race (`lingering.ts`). No timeout ends that wait, and
 * the child may in turn wait for something that only the clean-up gives it.
 */

import { awaitedChild } from './lingering.js';
import type { Replay } from './replay.js';
import { statusOf } from './run-state.js';
import type { Handling } from './steps.js';

const TIMER = 'clean-up';
export const HELD_UNTIL_STUCK_MS: number = 10_000;
const CHECK_EVERY_MS = 86_400_000;

/** Starts or stops the watch, after the run has taken its steps. */
export function watchCleanUp({ run, context }: Handling, replay: Replay): void {
  const child = awaitedChild(run, replay);
  if (child === run.heldBy) return;
  if (child === undefined) {
    delete run.heldBy;
    return context.cancel(TIMER);
  }
  run.heldBy = child;
  context.after(HELD_UNTIL_STUCK_MS, { type: 'CheckCleanUp' }, TIMER);
}

export function checkCleanUp({ run, context, host }: Handling): void {
  if (statusOf(run) !== 'running' || run.heldBy === undefined) return void delete run.heldBy;
  context.after(CHECK_EVERY_MS, { type: 'CheckCleanUp' }, TIMER);
  host.markStuck(
    `a clean-up waits for the child of step ${run.heldBy}, which has lost a race and has not ended. If that child waits for the ` +
      'clean-up, signal or terminate it. In the code, `flow.call(child, { signal })` does not wait',
  );
}
