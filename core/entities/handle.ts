/** One message to one entity: from its record to the next one. Whatever the user's code does wrong becomes the error of that record. */

import { isDraftable } from 'immer';
import { dataCodec, decodeOrThrow } from '../data/codec.js';
import { drafts, withoutDrafts } from '../data/drafts.js';
import { MAX_EXPIRES_MS, type Value } from '../operations/key-value-command.js';
import type { Entity } from '../machine/entity.js';
import type { EntityRecord, EntityTimer } from './record.js';

export interface EntityInput {
  readonly id: string;
  readonly message: Uint8Array;
  /** The timer that has fired; absent for a client's message. */
  readonly timer?: EntityTimer | undefined;
  readonly wallMs: number;
  /** The lease clock of the partition; absent for 0. */
  readonly clockMs?: number;
}

/** What a timer counts towards `maxBytes` besides its message. */
const TIMER_BYTES = 24;
const LONGEST_ERROR = 1_000;
const FIRST_RETRY_MS = 1_000;
const LONGEST_RETRY_MS = 3_600_000;

const ABOUT_A_PROXY = /proxy that has been revoked|could not be cloned/;
const DRAFT_REMEDY = 'the state is an immer draft: copy a part of it before you freeze, clone or keep it';

/** The record after a message. Never throws. */
export function handleMessage(entity: Entity, before: EntityRecord, input: EntityInput): EntityRecord {
  try {
    return runHandler(entity, before, input);
  } catch (error) {
    const text = textOf(error);
    return failMessage(before, input, ABOUT_A_PROXY.test(text) ? `${text}; ${DRAFT_REMEDY}` : text);
  }
}

/** The record after a message that failed: the same state. Nobody repeats a timer's message, so the timer is set again, with back-off. */
export function failMessage(before: EntityRecord, input: EntityInput, reason: string): EntityRecord {
  const { message, timer } = input;
  const now = timeOf(before, input);
  const error = reason.slice(0, LONGEST_ERROR).toWellFormed();
  const failed = { ...before, message, now, timer: timer?.number ?? 0, reply: null, error };
  if (timer === undefined) return failed;
  const timersSet = before.timersSet + 1;
  const delayMs = Math.min(Math.max(FIRST_RETRY_MS, 2 * timer.delayMs), LONGEST_RETRY_MS);
  const again = { number: timersSet, delayMs, dueAt: timer.dueAt, message: timer.message, ...setAt(input) };
  return { ...failed, timersSet, timers: [...timersLeft(before, input), again] };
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
  const stored = decodeOrThrow(codec, state ?? codec.encode(entity.initial), 'its state');
  if (state === null || version === entity.version || entity.migrate === undefined) return stored;
  const migrated = entity.migrate(stored, version);
  if (!isDraftable(migrated)) throw new Error('migrate must return the new state');
  return migrated;
}

function runHandler(entity: Entity, before: EntityRecord, input: EntityInput): EntityRecord {
  const { id, message, timer } = input;
  const now = timeOf(before, input);
  const timers = timersLeft(before, input);
  let { timersSet } = before;
  let reply: Value = null;
  let isOver = false;
  const draft = drafts.createDraft(stateInRecord(entity, before) as object);
  const returned: unknown = entity.receive(draft, decodeOrThrow(entity.codec, message, 'the message'), {
    id,
    now,
    reply(value) {
      if (isOver) return;
      if (reply !== null) throw new Error('reply was called twice; write `return reply(…)`');
      reply = encode(entity, value, 'the reply');
    },
    after(ms, later) {
      if (isOver) return;
      if (!(ms >= 0 && ms <= MAX_EXPIRES_MS))
        throw new Error(`after takes 0 to ${MAX_EXPIRES_MS} ms, but got ${ms}`);
      const delayMs = Math.ceil(ms);
      const bytes = encode(entity, later, 'the message of a timer');
      timersSet += 1;
      timers.push({ number: timersSet, delayMs, dueAt: now + delayMs, message: bytes, ...setAt(input) });
    },
  });
  isOver = true;
  refuseReturned(returned);
  const state = encode(entity, drafts.finishDraft(draft), 'the state');
  const bytes = timers.reduce((sum, each) => sum + TIMER_BYTES + each.message.length, state.length);
  checkSize(entity, bytes, `the state with its ${timers.length} timers`);
  return {
    version: entity.version,
    state,
    timers,
    timersSet,
    message,
    now,
    timer: timer?.number ?? 0,
    reply,
    error: '',
  };
}

function setAt({ clockMs = 0 }: EntityInput): Pick<EntityTimer, 'setAtMs'> {
  return clockMs === 0 ? {} : { setAtMs: clockMs };
}

function timeOf(before: EntityRecord, { wallMs, timer }: EntityInput): number {
  return Math.max(wallMs, before.now, timer?.dueAt ?? 0);
}

function timersLeft({ timers }: EntityRecord, { timer }: EntityInput): EntityTimer[] {
  return timers.filter(({ number }) => number !== timer?.number);
}

/** A returned value would be lost without a word. */
function refuseReturned(returned: unknown): void {
  if (returned === undefined) return;
  const pending = returned as Partial<PromiseLike<unknown>> | null;
  if (typeof pending?.then !== 'function') {
    throw new Error('receive returned a value; change the draft, and answer with reply(…)');
  }
  // A rejection that nobody handles would end the process.
  pending.then(undefined, () => undefined);
  throw new Error('receive returned a promise; a handler cannot wait, so remove `async`');
}

function encode(entity: Entity, value: unknown, what: string): Uint8Array {
  const { codec } = entity;
  let bytes: unknown;
  try {
    bytes = codec.encode(codec === dataCodec() ? value : withoutDrafts(value));
  } catch (error) {
    throw new Error(`${what} cannot be stored: ${textOf(error)}`, { cause: error });
  }
  if (!(bytes instanceof Uint8Array)) throw new Error('codec.encode must return a Uint8Array');
  checkSize(entity, bytes.length, what);
  return bytes;
}

function checkSize({ maxBytes }: Entity, bytes: number, what: string): void {
  if (bytes <= maxBytes) return;
  throw new Error(
    `${what} has ${bytes} bytes, and the limit is ${maxBytes}: keep less in one entity, or raise its maxBytes`,
  );
}

/** Never empty, whatever was thrown. */
function textOf(thrown: unknown): string {
  try {
    const text = String(thrown).replace(/^Error: /, '');
    return text === '' ? 'it threw an empty text' : text;
  } catch {
    return 'it threw a value that has no text';
  }
}
