/**
 * Handles one message to one entity: computes the entity's next record from its present one. If the user's code throws or breaks
 * a rule, the new record stores that error.
 */

import { freeze, isDraftable } from 'immer';
import { copyOf } from '../data/copies.js';
import { utf8Bytes } from '../data/utf8.js';
import type { Entity } from '../machine/entity.js';
import { storedReason, textOf } from '../machine/error-text.js';
import { isPromise } from '../machine/promise.js';
import { plainEnvelope, type Envelope } from '../operations/entity-command.js';
import { messageForResult, resultIn, withResultKept } from './call-results.js';
import { bytesOfTimers, checkOutbox, contextOf, type Asked } from './context.js';
import { convertedCall, convertedTimers, hasOldMessages } from './converting.js';
import { checkSize, decodeToChange, encodeWithin, type Encoding } from './encoding.js';
import { outboxAfterErasure } from './erasure.js';
import { ASYNC_ERRORS } from './errors.js';
import { isHandled, withHandled } from './handled.js';
import { originOf, type EntityInput } from './input.js';
import { messageId } from './message-ids.js';
import { isStopped, NO_ENTITY_RECORD, type EntityRecord, type EntityTimer, type Outgoing } from './record.js';
import { checkShape } from './shape.js';
import { keepReplay, WORKFLOW_HOST, workflowHostOf, takeReplay } from './workflow-host.js';

/** So many failed timers of an entity keep their error, and are listed as stuck. */
export const MAX_TIMER_ERRORS = 8;
const RUN_BYTES = 1 << 20;
const FIRST_RETRY_MS = 1_000;
const LONGEST_RETRY_MS = 3_600_000;
const NO_BYTES = new Uint8Array(0);

/** The record after a message. Never throws. */
export function handleMessage(entity: Entity, before: EntityRecord, input: EntityInput): EntityRecord {
  try {
    if (input.envelope !== undefined) return handleEnvelope(entity, before, input, input.envelope);
    return runHandler(entity, before, input);
  } catch (error) {
    input.onThrown?.(error);
    return failMessage(before, input, textOf(error));
  }
}

/** Whether the record comes from a failed message that its sender will send again. Such a record is not written. */
export function isRepeatedLater({ error, envelope }: EntityRecord): boolean {
  return error !== '' && envelope !== undefined && envelope.kind !== 'call' && envelope.kind !== 'upkeep';
}

/** The record after a message that failed: the same state. Nobody repeats a timer's message, so the timer is set again, with back-off. */
export function failMessage(before: EntityRecord, input: EntityInput, reason: string): EntityRecord {
  const { timer, envelope, ids } = input;
  const error = storedReason(reason);
  const failed = { ...unchanged(before, input), error };
  if (envelope?.kind === 'call') {
    const failure = answerTo(envelope, 'failure', utf8Bytes(error), messageId(ids, 1));
    const handled = withHandled(before.handled, envelope);
    return { ...failed, handled, outbox: [...(before.outbox ?? []), failure] };
  }
  const outbox = envelope && withResultKept(before.outbox, envelope, input.message, error);
  if (outbox) return { ...failed, message: NO_BYTES, error: '', failure: error, outbox };
  if (timer === undefined) return failed;
  const { dueAt, message, name } = timer;
  const timersSet = before.timersSet + 1;
  const delayMs = Math.min(Math.max(FIRST_RETRY_MS, 2 * timer.delayMs), LONGEST_RETRY_MS);
  const { clockMs } = input;
  const others = timersLeft(before, input);
  const again = {
    number: timersSet,
    delayMs,
    dueAt,
    message,
    ...(clockMs && { setAtMs: clockMs }),
    ...(name && { name }),
    ...(others.filter((other) => other.error !== undefined).length < MAX_TIMER_ERRORS && { error }),
  };
  return { ...failed, timersSet, timers: [...others, again] };
}

export function withOutbox(record: EntityRecord, outbox: readonly Outgoing[]): EntityRecord {
  const { outbox: _, ...rest } = record;
  return outbox.length === 0 ? rest : { ...rest, outbox };
}

/**
 * A new copy of the state in a record, in the shape of this version of the entity.
 *
 * @throws Error when it cannot be decoded or migrated.
 */
export function stateInRecord(entity: Entity, { state, version }: EntityRecord): unknown {
  const { codec } = entity;
  if (version > entity.version)
    throw new Error(
      `its state has version ${version}, and this code has version ${entity.version}: use the newer code`,
    );
  const stored = decodeToChange(codec, state ?? codec.encode(entity.initial), 'its state');
  if (state === null || version === entity.version || entity.migrate === undefined) return stored;
  const migrated = entity.migrate(stored, version);
  if (!isDraftable(migrated)) throw new Error('migrate must return the new state');
  // It may have parts of `initial`, which the handler must not change.
  return copyOf(migrated);
}

function handleEnvelope(
  entity: Entity,
  before: EntityRecord,
  input: EntityInput,
  envelope: Envelope,
): EntityRecord {
  const { kind, id } = envelope;
  if (kind === 'send' || kind === 'call') {
    if (isHandled(before.handled, envelope)) return upkeep(before, input);
    return runHandler(entity, { ...before, handled: withHandled(before.handled, envelope) }, input);
  }
  if (kind === 'erase') {
    const { timersSet, handled } = before;
    const erased = { ...NO_ENTITY_RECORD, timersSet, now: before.now, ...(handled && { handled }) };
    return upkeep(withOutbox(erased, outboxAfterErasure(entity, before, input)), input);
  }
  const { outbox = [] } = before;
  const place = outbox.findIndex((item) => item.id === id);
  const open = outbox[place];
  if (open === undefined) return upkeep(before, input);
  const rest = outbox.toSpliced(place, 1);
  const closed = withOutbox(before, rest);
  if (open.next === null && envelope.from !== '') return { ...upkeep(closed, input), envelope };
  // Close the item without a handler if nobody waits for its result, or if an operator drops a stored result whose handler always
  // fails.
  if (open.next === null || (open.result !== undefined && kind === 'drop')) return upkeep(closed, input);
  const result = kind === 'kept' ? open.result : open.result ? undefined : resultIn(envelope, input.message);
  if (result === undefined) return upkeep(before, input);
  const { next } = hasOldMessages(entity, before) ? convertedCall(entity, before, open) : open;
  const message = messageForResult(entity, next as Uint8Array, result, input.types);
  // The record says what kind of result the handler got, whether it was kept before or not.
  const ended = kind === 'kept' ? plainEnvelope(result.kind, id) : envelope;
  return runHandler(
    entity,
    closed,
    { ...input, message, envelope: ended, isOfStoppedCall: isStopped(open) },
    rest,
  );
}

/**
 * A new record with the same state, made without running the handler. A duplicate of a handled message gets one too: committing
 * it proves that the record of the first copy was committed, and that this node leads.
 */
function upkeep(before: EntityRecord, input: EntityInput): EntityRecord {
  const same = unchanged(before, { ...input, message: NO_BYTES, envelope: plainEnvelope('upkeep', '') });
  // A record without a state and without an error means "destroyed". So an entity whose messages have all failed keeps its error.
  return before.state === null ? { ...same, error: before.error } : same;
}

function unchanged(before: EntityRecord, input: EntityInput): EntityRecord {
  const { events: _, envelope: __, caller: ___, warning: _w, failure: _f, ...kept } = before;
  const { message, timer, envelope, caller } = input;
  const now = timeOf(before, input);
  return {
    ...kept,
    message,
    now,
    timer: timer?.number ?? 0,
    reply: null,
    error: '',
    ...(envelope && { envelope }),
    ...(caller && { caller }),
  };
}

function answerTo(call: Envelope, kind: Outgoing['kind'], message: Uint8Array, id: string): Outgoing {
  return { kind, id, to: call.from, message, next: null, call: call.id };
}

/** @param outbox a copy of the outbox of `before`, to which the handler adds. */
function runHandler(
  entity: Entity,
  before: EntityRecord,
  input: EntityInput,
  outbox: Outgoing[] = before.outbox?.slice() ?? [],
): EntityRecord {
  if (!hasOldMessages(entity, before)) return receive(entity, before, input, outbox);
  const timers = convertedTimers(entity, before);
  const { message } = timers.find(({ number }) => number === input.timer?.number) ?? input;
  const calls = outbox.map((item) => convertedCall(entity, before, item));
  return receive(entity, { ...before, timers }, { ...input, message }, calls);
}

/** Runs the entity's `receive`, and builds the next record. */
function receive(entity: Entity, before: EntityRecord, input: EntityInput, outbox: Outgoing[]): EntityRecord {
  const { id, message, timer, envelope, caller, clockMs = 0, ids } = input;
  const now = timeOf(before, input);
  const asked: Asked = {
    timers: timersLeft(before, input),
    timersSet: before.timersSet,
    outbox,
    sent: 0,
    events: [],
    reply: null,
    destroys: false,
    journal: before.journal,
    replay: undefined,
    warning: undefined,
    failure: undefined,
    isOver: false,
  };
  // It is a new copy, so the handler changes it in place, and a failure leaves no trace.
  const stored = stateInRecord(entity, before) as object;
  const shape = entity.isWorkflow ? undefined : checkShape(entity, before, stored);
  const isLimited = !entity.isWorkflow;
  const context = contextOf(entity, asked, {
    id,
    now,
    caller,
    origin: originOf(input),
    clockMs,
    ids,
    isLimited,
  });
  if (entity.isWorkflow)
    Object.assign(context, { [WORKFLOW_HOST]: workflowHostOf(entity, asked, before, input) });
  const returned: unknown = entity.receive(
    stored,
    decodeToChange(entity.codec, message, 'the message'),
    context,
  );
  asked.isOver = true;
  refuseReturned(returned);
  if (isLimited) checkOutbox(asked);
  const { events, reply, destroys, journal, warning, failure } = asked;
  const limits = isLimited ? entity : limitsOfRun(entity);
  if (destroys && outbox.some(({ next }) => next !== null))
    throw new Error('destroy would lose the results of open calls: wait for them first');
  const timers = destroys ? [] : asked.timers;
  const state = destroys ? null : encodeWithin(limits, stored, 'the state');
  // A promise that the handler has left behind must fail if it changes the state, because that is no longer stored.
  if (!entity.isWorkflow) freeze(stored, true);
  const bytes = bytesOfTimers(timers) + (state?.length ?? 0);
  checkSize(limits, bytes, `the state with its ${timers.length} timers`);
  const eventBytes = events.reduce((sum, event) => sum + event.bytes.length, events.length);
  checkSize(limits, eventBytes, `the list of its ${events.length} events`);
  if (envelope?.kind === 'call')
    outbox.push(answerTo(envelope, 'result', reply ?? NO_BYTES, messageId(ids ?? '', asked.sent + 1)));
  // Cache the workflow's replay under the new state. If this message ran no workflow code, pass on the replay of the previous
  // state.
  if (state !== null && journal !== undefined) keepReplay(state, asked.replay ?? takeReplay(before.state));
  return {
    version: entity.version,
    state,
    timers,
    timersSet: asked.timersSet,
    message,
    now,
    timer: timer?.number ?? 0,
    reply,
    error: '',
    ...(shape && !destroys && { shape }),
    ...(envelope && { envelope }),
    ...(caller && { caller }),
    ...(outbox.length > 0 && { outbox }),
    ...(before.handled && { handled: before.handled }),
    ...(events.length > 0 && { events }),
    ...(journal && !destroys && { journal }),
    ...(warning && { warning }),
    ...(failure && { failure }),
  };
}

/**
 * The size limit for the whole state of a workflow run. Its input, its output and its signals are each limited to `maxBytes`; the
 * sum, with its timers, must not keep the run from ending.
 */
function limitsOfRun({ codec, maxBytes }: Entity): Encoding {
  return { codec, maxBytes: 3 * maxBytes + RUN_BYTES };
}

function timeOf(before: EntityRecord, { wallMs, timer }: EntityInput): number {
  return Math.max(wallMs, before.now, timer?.dueAt ?? 0);
}

function timersLeft({ timers }: EntityRecord, { timer }: EntityInput): EntityTimer[] {
  return timers.filter(({ number }) => number !== timer?.number);
}

/** Throws if `receive` returned a value or a promise, which would otherwise be lost silently. */
function refuseReturned(returned: unknown): void {
  if (returned === undefined) return;
  if (!isPromise(returned))
    throw new Error('receive returned a value; change the state, and answer with reply(…)');
  throw new Error(`${ASYNC_ERRORS.receive}; a handler cannot wait, so remove \`async\``);
}
