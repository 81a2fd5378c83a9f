/** How a run ends, and how the runs that wait for it are notified. */

import { dataCodec } from '../data/codec.js';
import { encodeWithin } from '../entities/encoding.js';
import { storedReason, textOf } from '../machine/error-text.js';
import { refuseHuge } from './inputs.js';
import { statusOf, type Run } from './run-state.js';
import { archiveSteps, type Handling } from './steps.js';
import { lostChild, noticesOfEnd, noticesToChildren } from './ties.js';
import { NOT_UNDONE } from './warnings.js';

export function checked({ code: { maxBytes } }: Handling, value: unknown, what: string): unknown {
  refuseHuge(value, maxBytes, what);
  encodeWithin({ codec: dataCodec(), maxBytes }, value, what);
  return value;
}

export function finish(handling: Handling, output: unknown): void {
  const { run, context } = handling;
  context.publish({ output: checked(handling, output, 'the output') });
  Object.assign(run, { output, isDone: true });
  delete run.error;
  end(handling, 'done');
}

/** Ends a failed run as cancelled although no cancellation has reached its code, and says so. */
export function endWithoutCleanUp(handling: Handling): void {
  const { run, host } = handling;
  run.warnings = { ...run.warnings, notUndone: NOT_UNDONE };
  host.warn(NOT_UNDONE);
  host.log(NOT_UNDONE);
  end(handling, 'cancelled');
}

export function end(handling: Handling, status: 'done' | 'cancelled'): void {
  const { code, run, context } = handling;
  Object.assign(run, { status, endedAt: context.now });
  delete run.signals;
  delete run.isCancelling;
  delete run.isGivenUp;
  delete run.isUnwound;
  delete run.hasUnseenEnds;
  delete run.searches;
  leaveSteps(handling);
  notifyParents(handling);
  archiveSteps(handling, undefined);
  if (code.keepMs !== undefined) context.after(code.keepMs, { type: 'Expire' });
}

/** Stops the run's timers and calls, and tells its child runs that it no longer waits for them. The children keep running. */
export function leaveSteps({ key, run, host }: Handling): void {
  host.stopAll();
  for (const { to, message } of noticesToChildren(key, run)) host.sendTo(to, message);
  delete run.children;
  delete run.lingering;
  delete run.heldBy;
  delete run.askedAgain;
}

export function fail(handling: Handling, thrown: unknown): void {
  const { run, context, host } = handling;
  const error = storedReason(textOf(thrown));
  Object.assign(run, { status: 'failed', error, endedAt: context.now } satisfies Run);
  host.failed(error, thrown);
  notifyParents(handling);
  archiveSteps(handling, undefined);
}

export function notifyParents({ run, host }: Handling): void {
  const status = statusOf(run);
  const fate = status === 'failed' ? 'has failed' : run.isTerminated ? 'is terminated' : 'is cancelled';
  const result =
    status === 'done' ? { ok: true as const, value: run.output } : lostChild(`${fate}: ${run.error}`);
  for (const { to, message } of noticesOfEnd(run.parents ?? [], result)) host.sendTo(to, message);
  delete run.parents;
}
