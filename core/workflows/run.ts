/** One message to a workflow: from a client, a timer, a call, a parent or a child. */

import { dataCodec } from '../data/codec.js';
import { checkSize } from '../entities/encoding.js';
import { storedReason } from '../machine/error-text.js';
import { beganWith, goOn, start, withCause } from './advance.js';
import { control, refuse, type WorkflowControl } from './control.js';
import { receiveAboutCycle, searchCycle } from './cycles.js';
import { notifyParents } from './endings.js';
import { expire } from './expiry.js';
import { checkCleanUp } from './held-clean-up.js';
import { originOfMessage } from './keys.js';
import { endLingering } from './lingering.js';
import { WrongCode } from './mismatch.js';
import { isIndependent, nameOfRun, statusOf, type Parent } from './run-state.js';
import {
  archiveSteps,
  CANCELLED_BY_PARENT,
  goOnLater,
  recordEnd,
  type Handling,
  type OwnMessage,
} from './steps.js';
import { INDEPENDENT_CHILD, lostChild, SHARED_CHILD, type ChildEnded, type ToChild } from './ties.js';

interface Start {
  readonly start: unknown;
  /** Set if another workflow starts the run: the source of the idempotency keys of its effects (`Run.origin`). */
  readonly origin?: string;
}

export type RunMessage = Start | { readonly signal: unknown } | WorkflowControl | OwnMessage;

export const OTHER_INPUT = 'the run was started before, with another input: this start is ignored';
const WRONG_CODE_MS = 1_000;

export function receiveInWorkflow(handling: Handling, message: RunMessage): void {
  const { run, context } = handling;
  if ('type' in message) receiveOwn(handling, message);
  else if ('start' in message) startOnce(handling, message);
  else if ('signal' in message) receiveSignal(handling, message.signal);
  else if (['cancel', 'terminate', 'resume', 'accept'].some((field) => field in message))
    control(handling, message);
  if (!('type' in message || 'accept' in message)) context.reply(run.output);
  // If the id has neither a run nor signals, as after a late message to a removed run, store no entity for it.
  if (statusOf(run) === undefined && run.signals === undefined) context.destroy();
}

function receiveOwn(handling: Handling, message: OwnMessage): void {
  const { run } = handling;
  switch (message.type) {
    case 'Expire':
      return expire(handling);
    case 'GoOn':
      return statusOf(run) === 'running' ? goOn(handling) : undefined;
    case 'StartChild':
      return startChild(handling, message);
    case 'CancelChild':
      return cancelChild(handling, message);
    case 'ParentGone':
      return removeParent(handling, message.parent);
    case 'FindCycle':
    case 'CheckCycle':
      return receiveAboutCycle(handling, message);
    case 'CheckCleanUp':
      return checkCleanUp(handling);
    case 'Timeout':
    case 'Wake':
      return stepEnded(handling, message.step, undefined);
    case 'Result':
      return stepEnded(handling, message.step, message.result);
    case 'ChildEnded':
      return message.run !== nameOfRun(run) ? undefined : childEnded(handling, message);
  }
}

function stepEnded(handling: Handling, place: string, value: unknown, isEcho: boolean = false): void {
  const status = statusOf(handling.run);
  const event = endLingering(handling.run, place) ? undefined : { place, end: { value }, isEcho };
  if (status === 'running') return goOn(handling, event);
  if (status !== 'failed') return;
  if (event !== undefined && !isEcho) recordWithoutCode(handling, place, value);
}

function recordWithoutCode(handling: Handling, place: string, value: unknown): void {
  recordEnd(handling, place, withCause(handling, { value }));
  if (handling.run.rules !== undefined) handling.run.hasUnseenEnds = true;
  archiveSteps(handling, undefined);
}

/**
 * Handles the end of a child run. If the parent's code does not fit its recorded steps, the result is recorded anyway, so that
 * the child need not keep it.
 */
function childEnded(handling: Handling, { step, result, isEcho }: ChildEnded): void {
  const hasLingered = handling.run.lingering?.includes(step) === true;
  try {
    stepEnded(handling, step, result, isEcho);
  } catch (error) {
    if (!(error instanceof WrongCode) || (isEcho === true && !hasLingered)) throw error;
    if (!hasLingered) recordWithoutCode(handling, step, result);
    awaitOtherCode(handling, error);
  }
}

function startOnce(handling: Handling, { start: input, origin }: Start): void {
  const { run, host } = handling;
  if (statusOf(run) === undefined) {
    start(handling, input, host.sentAs && (origin ?? originOfMessage(host.sentAs)));
    if (origin === undefined) run.isIndependent = true;
    // If the code throws at once and the sender waits for the answer, the message fails: the sender gets the error, and the id
    // stays unused.
    return goOn(handling, undefined, host.isAnswered);
  }
  if (!beganWith(run, input)) host.warn(OTHER_INPUT);
}

function startChild(handling: Handling, message: Extract<ToChild, { readonly type: 'StartChild' }>): void {
  const { code, run, context } = handling;
  const { input, parent, origin } = message;
  if (parent.key === handling.key) {
    const error = `the run ${code.name}/${context.id} cannot be its own child: give the child another id, or use \`continueAsNew\``;
    return answer(handling, parent, { result: { ok: false, error, isOutcomeUnknown: false } });
  }
  const status = statusOf(run);
  if (status !== undefined && !beganWith(run, input)) {
    const error = `the child ${code.name}/${context.id} was started before, with another input: give each child an id of its own`;
    return answer(handling, parent, { result: { ok: false, error, isOutcomeUnknown: false } });
  }
  if (status === undefined && message.isAskedAgain)
    return answer(handling, parent, { result: lostChild('is gone') });
  (run.parents ??= []).push(parent);
  if (status !== undefined)
    return status === 'running' ? searchCycle(handling, [parent]) : notifyParents(handling);
  start(handling, input, origin);
  goOn(handling);
}

function cancelChild(handling: Handling, message: Extract<ToChild, { readonly type: 'CancelChild' }>): void {
  const { parent, again = false, begunBy = parent.key } = message;
  const { parents = [] } = handling.run;
  if (!parents.some((each) => isSameParent(each, parent)))
    return answer(handling, parent, { result: lostChild('is gone'), isEcho: true });
  // The cancellation has come back to the run where it began, so the runs wait for each other in a cycle. It must return there,
  // because it is passed on only by runs with a single parent.
  if (begunBy === handling.key) {
    removeParent(handling, parent);
    return answer(handling, parent, { result: lostChild('waits for its own parent') });
  }
  handling.cancelledBy = begunBy;
  handling.hasLost = message.hasLost === true;
  const isOwned = !isIndependent(handling.run);
  if (parents.length === 1 && isOwned) return control(handling, { cancel: CANCELLED_BY_PARENT, again });
  removeParent(handling, parent);
  answer(handling, parent, { result: isOwned ? SHARED_CHILD : INDEPENDENT_CHILD });
}

function removeParent({ run }: Handling, parent: Parent): void {
  if (run.parents !== undefined) run.parents = run.parents.filter((each) => !isSameParent(each, parent));
}

function isSameParent(a: Parent, b: Parent): boolean {
  return a.key === b.key && a.run === b.run && a.step === b.step;
}

function answer(
  { host }: Handling,
  { key, ...about }: Parent,
  end: Pick<ChildEnded, 'result' | 'isEcho'>,
): void {
  host.sendTo(key, { type: 'ChildEnded', ...about, ...end } satisfies ChildEnded);
}

function receiveSignal(handling: Handling, signal: unknown): void {
  const { code, run } = handling;
  const status = statusOf(run);
  // With `keepMs`, an early signal cannot be distinguished from a signal for a run that is gone.
  if (status === undefined && code.keepMs !== undefined)
    return refuse(
      handling,
      'there is no run with this id: start it first. It may have ended, and been removed',
    );
  if (status === 'done' || status === 'cancelled') return;
  const signals = (run.signals ??= []);
  if (signals.push(signal) > 1)
    checkSize(
      { codec: dataCodec(), ...code },
      dataCodec().encode(signals).length,
      'the list of waiting signals',
    );
  try {
    if (status === 'running') goOn(handling);
  } catch (error) {
    if (!(error instanceof WrongCode)) throw error;
    awaitOtherCode(handling, error);
  }
}

function awaitOtherCode(handling: Handling, { message }: WrongCode): void {
  goOnLater(handling, WRONG_CODE_MS);
  handling.host.markStuck(storedReason(message));
}
