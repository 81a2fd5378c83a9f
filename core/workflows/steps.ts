/** Carries out the steps that the code of a run has reached, and records their beginnings and ends. */

import { dataCodec } from '../data/codec.js';
import { encodeWithin } from '../entities/encoding.js';
import type { WorkflowHost } from '../entities/workflow-host.js';
import { LAST_DATE } from '../machine/context-arguments.js';
import { isEffect, namesItsKey, type Effect } from '../machine/effect.js';
import type { EntityAtId, HandlerContext } from '../machine/entity.js';
import { namedKey } from '../machine/named-key.js';
import { isPromise } from '../machine/promise.js';
import type { Result } from '../machine/target.js';
import { entityKey } from '../operations/entity-command.js';
import { MAX_EXPIRES_MS } from '../operations/key-value-command.js';
import { assertOfRun } from './assertions.js';
import { failureOf, type OpenStep } from './branches.js';
import { keptInput, ownCodecOf, quickDigest, refuseHuge } from './inputs.js';
import { hasRequests, keyOfEffect, newRequest, originOfChild } from './keys.js';
import { beginLingering, testToBegin } from './lingering.js';
import { giveEnd, inputOf, type Replay, type WorkflowCode } from './replay.js';
import { copyOf, nameOfRun, type Recorded, type Run } from './run-state.js';
import { describeStep } from './step-identity.js';
import type { ChildEnded, CycleMessage, ToChild } from './ties.js';
import { stableDigest } from './volatile.js';

/** The messages that a run gets from timers, from its calls and from other runs. */
export type OwnMessage =
  | { readonly type: 'Result'; readonly step: string; readonly result: Result<unknown> }
  | { readonly type: 'Timeout' | 'Wake'; readonly step: string }
  | ChildEnded
  | ToChild
  | CycleMessage
  | { readonly type: 'GoOn' | 'Expire' | 'CheckCleanUp' };

/** One message to a run. */
export interface Handling {
  readonly code: WorkflowCode;
  /** The key of the run's entity. */
  readonly key: string;
  readonly run: Run;
  readonly context: HandlerContext<OwnMessage, unknown, unknown>;
  readonly host: WorkflowHost;
  /** This message has recorded a large input or result, so the steps move from the state into the journal. */
  isLarge: boolean;
  /** If this message passes on a parent's cancellation: the key of the run where that cancellation began. */
  cancelledBy?: string;
  /** That cancellation comes from a race, which this run or one of its parents has lost. */
  hasLost?: boolean;
}

const MAX_STEPS = 100_000;
export const MAX_JOURNAL_BYTES: number = 64 << 20;
/** A larger result moves the steps from the run's state into its journal. */
const SMALL_BYTES = 512;
/** The size of a result without its value. */
const RESULT_BYTES = 20;
const FULL_OUTBOX_MS = 1_000;
/** A run that has reached a limit may exceed it by this factor for its clean-up. */
const CLEAN_UP_FACTOR = 1.1;
/**
 * A step with an input above this size moves into the journal at once. A replay must fingerprint the input, and its work is
 * divided by journal rows.
 */
const LARGE_INPUT = 8 << 10;
/**
 * The maximum number of open children that are notified when the run is terminated or erased. The others continue as if it still
 * waited.
 */
export const MAX_KNOWN_CHILDREN: number = 256;
const FILTER_WAITS =
  'the filter of receive must give true or false at once: remove `async` or `*`, and return no promise';
export const CANCELLED_BY_PARENT: string = 'its parent has cancelled it';

/**
 * Stops the cancelled steps, begins those that the code has reached, and hands out waiting signals. @returns the input of the
 * next run, if the code calls `continueAsNew`. @throws Error for a step that is not valid.
 */
export function takeSteps(handling: Handling, replay: Replay): { readonly input: unknown } | undefined {
  const { run, host } = handling;
  assertOfRun(
    replay.isCurrent && replay.branches.ready.length === 0,
    () => `${replay.path} takes new steps before its code has got all recorded results`,
  );
  delete run.hasUnseenEnds;
  let mayBegin = testToBegin(run, replay);
  const most = host.limits.stepsAtOnce;
  for (let begun = 0, bytes = 0; ; begun += 1) {
    for (const step of replay.interrupted.splice(0))
      if (maySpare(handling, step)) replay.spared.push(step);
      else stop(handling, step, true);
    for (const step of replay.left.values()) {
      stop(handling, step, beginLingering(run, step));
      const repeats = step.stoppedBy === 'error' && { isRepeatable: true as const };
      recordEnd(handling, step.place, { isCancelled: true, ...repeats });
    }
    if (replay.left.size > 0) mayBegin = testToBegin(run, replay);
    replay.left.clear();
    if (failureOf(replay.branches) !== undefined) return undefined;
    const step = firstOf(replay.unbegun, mayBegin);
    if (step === undefined) {
      if (giveSignal(handling, replay)) continue;
      return undefined;
    }
    if (step.wanted.step === 'continueAsNew') {
      if (step.branch.group !== undefined)
        throw new Error('continueAsNew cannot be inside `all`, `race` or `uncancellable`');
      return step.wanted;
    }
    if (begun >= most || bytes >= host.limits.stepBytesAtOnce || !host.hasOutboxSpace()) {
      // A signal does not need capacity in the outbox.
      if (begun < most && giveSignal(handling, replay)) continue;
      goOnLater(handling, host.hasOutboxSpace() ? 0 : FULL_OUTBOX_MS);
      return undefined;
    }
    begin(handling, replay, step);
    bytes += inputOf(step).size;
  }
}

/** A run with a parent spares no child: the parent learns of the failure, and its clean-up must not overtake that child. */
function maySpare({ run }: Handling, { wanted, stoppedBy }: OpenStep): boolean {
  const isAwaited = (run.parents?.length ?? 0) > 0;
  return wanted.step === 'child' && stoppedBy === 'error' && !run.isCancelling && !isAwaited;
}

export function stopSpared(handling: Handling, { spared }: Replay): void {
  for (const step of spared.splice(0)) stop(handling, step, true);
}

function firstOf(
  steps: ReadonlySet<OpenStep>,
  test: ((step: OpenStep) => boolean) | undefined,
): OpenStep | undefined {
  for (const step of steps) if (test === undefined || test(step)) return step;
  return undefined;
}

export function goOnLater({ context }: Handling, ms: number): void {
  context.after(ms, { type: 'GoOn' }, 'go on');
}

function begin(handling: Handling, replay: Replay, step: OpenStep): void {
  const { run, context } = handling;
  const { place, wanted, startedAt = context.now } = step;
  assertOfRun(!step.isBegun, () => `step ${place} of ${replay.path} begins while it is under way`);
  const factor = run.isCancelling ? CLEAN_UP_FACTOR : 1;
  if (replay.reached.size > factor * MAX_STEPS || (run.journalBytes ?? 0) > factor * MAX_JOURNAL_BYTES)
    throw new Error(
      `a run has at most ${MAX_STEPS} steps, and ${MAX_JOURNAL_BYTES} bytes of results: use \`continueAsNew\``,
    );
  if ('input' in wanted) checkInput(handling, place, wanted);
  perform(handling, replay, step);
  const measured = inputOf(step);
  if (measured.size > LARGE_INPUT) handling.isLarge = true;
  const fingerprint = measured.frameless ?? measured.fingerprint;
  const { request, key } = step;
  (run.steps ??= {})[place] = {
    what: describeStep(wanted),
    ...fingerprint,
    startedAt,
    ...(request && { request }),
    ...(key && { key }),
  };
  step.isBegun = true;
  replay.unbegun.delete(step);
  if (wanted.step === 'publish') giveEnd(replay, place, recordEnd(handling, place, {}));
}

function checkInput(
  { code }: Handling,
  place: string,
  { to, input }: { readonly to?: unknown; readonly input: unknown },
): void {
  const { maxBytes } = (to as Partial<EntityAtId> | undefined)?.entity ?? code;
  if (ownCodecOf(to) === undefined) refuseHuge(input, maxBytes, `the input of step ${place}`);
}

function perform(handling: Handling, replay: Replay, step: OpenStep): void {
  const { code, key, run, context, host } = handling;
  const { place, wanted } = step;
  const requestFor = (digest: () => string): string =>
    hasRequests(run) ? (step.request ??= newRequest(replay.requests, digest())) : place;
  const originOfRun = (): string =>
    originOfChild(
      key,
      run,
      requestFor(() => quickDigest(describeStep(wanted))),
    );
  switch (wanted.step) {
    case 'call': {
      const then = { type: 'Result', step: place } as const;
      if (!isEffect(wanted.to)) {
        // A run that a call starts gets its idempotency keys like a child.
        const input = isStart(wanted) ? { ...(wanted.input as object), origin: originOfRun() } : wanted.input;
        return context.call(wanted.to, input, then);
      }
      // These may throw, so they come before the call.
      const named = namedKeyOf(step, wanted.to, wanted.input);
      const identity = identityOf(wanted);
      const effect: Effect = { ...wanted.to, idempotencyKey: 'perCall' };
      context.call(effect, wanted.input, then);
      if (named !== undefined) return host.setKeyOfCall(named);
      const request = requestFor(() => digestOfCall(effect, identity, replay));
      return host.setKeyOfCall(keyOfEffect([code.name, context.id], run, request, effect.name));
    }
    case 'child': {
      if (!isRun(wanted.to)) throw new Error('child takes a workflow with an id: `shipment.of(id)`');
      const parent = { key, run: nameOfRun(run), step: place };
      const origin = originOfRun();
      const again = run.askedAgain?.[place] !== undefined && { isAskedAgain: true };
      context.send(wanted.to, { type: 'StartChild', input: wanted.input, parent, origin, ...again });
      if (Object.keys((run.children ??= {})).length < MAX_KNOWN_CHILDREN)
        run.children[place] = entityKey(wanted.to.entity.name, wanted.to.id);
      return;
    }
    case 'receive':
      if (wanted.filter !== undefined && typeof wanted.filter !== 'function')
        throw new Error('the filter of receive must be a function that takes a signal');
      if (/^(Async|Generator)/.test(wanted.filter?.constructor.name ?? '')) throw new Error(FILTER_WAITS);
      return context.after(timeLeft(handling, step, wanted.ms), { type: 'Timeout', step: place }, place);
    case 'sleep':
      return context.after(timeLeft(handling, step, wanted.ms), { type: 'Wake', step: place }, place);
    case 'sleepUntil':
      if (typeof wanted.time !== 'number' || !(wanted.time >= 0 && wanted.time <= LAST_DATE))
        throw new Error(
          `step ${place}: sleepUntil takes a Date or milliseconds since 1970, but got ${wanted.time}`,
        );
      return context.at(wanted.time, { type: 'Wake', step: place }, place);
    case 'publish':
      return context.publish(wanted.input);
    case 'continueAsNew':
      return;
  }
}

/** A step that begins again keeps its first key, named or not, whatever code is deployed by now. */
function namedKeyOf(step: OpenStep, effect: Effect, input: unknown): string | undefined {
  if (step.startedAt === undefined && namesItsKey(effect))
    step.key ??= namedKey(effect, keptInput(input).input);
  return step.key;
}

function isRun(to: unknown): to is EntityAtId {
  return (to as Partial<EntityAtId> | undefined)?.entity?.isWorkflow === true;
}

function isStart({ to, input }: { readonly to: unknown; readonly input: unknown }): boolean {
  return isRun(to) && typeof input === 'object' && input !== null && 'start' in input;
}

/** What a call asks for: its input, or the part that its effect names. @throws Error */
function identityOf({ to, input }: { readonly to: unknown; readonly input: unknown }): unknown {
  if (!isEffect(to) || to.identity === undefined) return input;
  const identity = to.identity(keptInput(input).input);
  if (identity === undefined)
    throw new Error(`the identity of "${to.name}" is undefined: return a part of the input`);
  encodeWithin({ codec: dataCodec(), maxBytes: Infinity }, identity, `the identity of "${to.name}"`);
  return identity;
}

function digestOfCall(effect: Effect, identity: unknown, { givenTimes }: Replay): string {
  const call = [effect.name, identity];
  return effect.identity === undefined ? stableDigest(call, givenTimes) : quickDigest(call);
}

/** The remaining milliseconds of a sleep or a timeout. A step that begins again counts from its first beginning. */
function timeLeft({ context: { now } }: Handling, step: OpenStep, ms: number): number {
  const { place, wanted, startedAt = now } = step;
  if (!(ms >= 0 && ms <= MAX_EXPIRES_MS))
    throw new Error(`step ${place}: ${wanted.step} takes 0 to ${MAX_EXPIRES_MS} ms, but got ${ms}`);
  return Math.max(0, ms - (now - startedAt));
}

function stop(
  { key, run, context, host, cancelledBy, hasLost: hasRunLost }: Handling,
  step: OpenStep,
  awaitsResult: boolean,
): void {
  const { place, wanted, stoppedBy } = step;
  const hasLost = stoppedBy === 'race' || hasRunLost === true;
  if (wanted.step === 'call') return host.stopCall({ type: 'Result', step: place }, awaitsResult, hasLost);
  if (wanted.step !== 'child') return context.cancel(place);
  const parent = { key, run: nameOfRun(run), step: place };
  context.send(wanted.to, {
    type: 'CancelChild',
    parent,
    ...(stoppedBy === 'again' && { again: true }),
    ...(hasLost && { hasLost }),
    ...(cancelledBy !== undefined && { begunBy: cancelledBy }),
  });
}

/** Gives one waiting signal to the oldest `receive` that accepts it. */
function giveSignal(handling: Handling, replay: Replay): boolean {
  const { run, context } = handling;
  const { signals = [] } = run;
  if (signals.length === 0) return false;
  for (const { place, wanted, isBegun } of replay.receivers) {
    const filter = wanted.step === 'receive' ? wanted.filter : undefined;
    const found = isBegun
      ? signals.findIndex((signal) => filter === undefined || accepts(filter, signal))
      : -1;
    if (found < 0) continue;
    const [signal] = signals.splice(found, 1);
    context.cancel(place);
    giveEnd(replay, place, recordEnd(handling, place, { value: signal }));
    return true;
  }
  return false;
}

function accepts(filter: (signal: unknown) => boolean, signal: unknown): boolean {
  const verdict = filter(copyOf(signal));
  if (isPromise(verdict)) throw new Error(FILTER_WAITS);
  return verdict;
}

/** Records the result of a step. A result that is too large becomes a failure. @returns a copy of the record for the workflow's code. */
export function recordEnd(handling: Handling, place: string, end: Recorded): Recorded {
  const { code, run, context } = handling;
  const { value } = end;
  const bytes = value === undefined ? undefined : dataCodec().encode(value);
  if (bytes !== undefined && bytes.length > code.maxBytes + RESULT_BYTES && (value as Result<unknown>).ok) {
    const error = `the result has about ${bytes.length} bytes, and the limit is ${code.maxBytes}: give less, or raise the workflow's maxBytes`;
    return recordEnd(handling, place, { value: { ok: false, error, isOutcomeUnknown: true } });
  }
  if (bytes !== undefined && bytes.length > SMALL_BYTES) handling.isLarge = true;
  delete run.children?.[place];
  run.ends = (run.ends ?? 0) + 1;
  const steps = (run.steps ??= {});
  const step = Object.assign((steps[place] ??= {}), bytes === undefined && 'value' in end ? {} : end);
  step.endedAt = context.now;
  step.order = run.ends;
  return copyOf(step);
}

/** Moves the steps of the state into a row of the journal, if they are many or large. */
export function archiveSteps({ run, host, isLarge }: Handling, replay: Replay | undefined): void {
  const { steps = {} } = run;
  if (host.append === undefined || (!isLarge && Object.keys(steps).length <= host.limits.stepsInState))
    return;
  const row = dataCodec().encode(steps);
  host.append(row);
  run.journalBytes = (run.journalBytes ?? 0) + row.length;
  run.steps = {};
  if (replay !== undefined) replay.rows += 1;
}
