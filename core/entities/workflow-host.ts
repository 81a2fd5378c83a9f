/**
 * The services that the handler of a workflow gets besides the context of an entity. Users never see them.
 *
 * A long run caches its generators between messages, so that a step does not replay all earlier ones. The cache belongs to the
 * bytes of one state, and the next message consumes it. Handling that state again replays the run, with the same result.
 */

import { dataCodec } from '../data/codec.js';
import { utf8Text } from '../data/utf8.js';
import type { Entity } from '../machine/entity.js';
import { MAX_OUTBOX, MAX_OUTBOX_BYTES, bytesOfItem, type Asked } from './context.js';
import type { EntityInput } from './input.js';
import { messageId } from './message-ids.js';
import { LOST, STOPPED, type EntityRecord, type EntityTimer, type Outgoing } from './record.js';
import { RUN_LIMITS, type RunLimits } from './run-limits.js';

export interface WorkflowHost {
  readonly limits: RunLimits;
  /** The message is the result of a call that the run has stopped. */
  readonly isOfStoppedCall: boolean;
  /** The key of the entity that has sent the message, and the id of the message. Undefined for a client's. */
  readonly sentAs: readonly [from: string, id: string] | undefined;
  /** True if the sender gets the reply or the error, because it is a client or a call. */
  readonly isAnswered: boolean;
  /** How many timers the entity has set before this message. A later run of the same id gets a higher number, so it distinguishes runs. */
  readonly serial: number;
  /** The journal before this message. */
  readonly journal: readonly Uint8Array[];
  /** Absent where no journal is kept. All steps then stay in the state. */
  readonly append?: (row: Uint8Array) => void;
  clearJournal(): void;
  /** Returns the value that `remember` got for this state, once; otherwise undefined. */
  recall(): unknown;
  /** @param replay undefined if the message has used it up. */
  remember(replay: unknown): void;
  /** Whether one more step of any size fits into the outbox and the events. */
  hasOutboxSpace(): boolean;
  /** Gives the newest call of an effect its idempotency key. */
  setKeyOfCall(key: string): void;
  /**
   * Stops a call: no further attempt of an effect begins, but a call of an entity is still delivered. @param then identifies the
   * call, by the message for its result. @param hasLost a running attempt is aborted too.
   */
  stopCall(then: object, awaitsResult: boolean, hasLost: boolean): void;
  /** Removes all timers, and stops all calls. Their results are dropped. */
  stopAll(): void;
  /** Retries at once the timers and results whose handler has failed. */
  retryStuck(now: number): void;
  /** Whether a timer has failed, and waits for its next try. */
  hasFailedTimer(now: number): boolean;
  /** Lists the run as stuck while its newest timer waits. */
  markStuck(error: string): void;
  /** Sends a message in the default codec. */
  sendTo(key: string, message: unknown): void;
  /** Adds a warning to the answer for the sender of the message. */
  warn(text: string): void;
  /** Writes a warning into the node's log. */
  log(text: string): void;
  failed(error: string, thrown: unknown): void;
}

/** The key of the `WorkflowHost` in a handler's context. */
export const WORKFLOW_HOST: unique symbol = Symbol.for('wavetank.run');
/** The key of a workflow's function that replays the stored steps of a run in advance (`replayAhead`). */
export const REPLAY: unique symbol = Symbol.for('wavetank.replay');

/** The key of a workflow's `Erasure`, which gives the messages for the parents and children of a run that is erased. */
export const ERASURE: unique symbol = Symbol.for('wavetank.erasure');

/** A message in the default codec, for the entity with this key. */
export interface Notice {
  readonly to: string;
  readonly message: unknown;
}

export interface Erasure {
  notices(id: string, state: Uint8Array): readonly Notice[];
  /** Whether a message in the outbox must still be delivered. */
  keeps(message: Uint8Array): boolean;
}

export type ReplayRows = (
  id: string,
  state: Uint8Array,
  rows: readonly Uint8Array[],
  known: unknown,
) => unknown;

const replays = new WeakMap<Uint8Array, unknown>();
/** Reserved outbox items, for the results that a run sends to its callers and parents. */
const SPARE_ITEMS = 64;

export function workflowHostOf(
  { maxBytes }: Entity,
  asked: Asked,
  { state, journal = [], timersSet }: EntityRecord,
  input: EntityInput,
): WorkflowHost {
  const { envelope, ids, clockMs, onThrown } = input;
  const { outbox, events } = asked;
  let [counted, bytes] = [0, 0];
  /**
   * The outbox position of each call, by the message for its result. A map avoids a search for each call, of which a cancellation
   * may stop thousands.
   */
  const places = new Map<string | undefined, number>();
  let indexed = 0;
  return {
    limits: input.limits ?? RUN_LIMITS,
    isOfStoppedCall: input.isOfStoppedCall === true,
    sentAs: envelope === undefined || envelope.from === '' ? undefined : [envelope.from, envelope.id],
    isAnswered: envelope === undefined || envelope.kind === 'call',
    serial: timersSet,
    journal,
    append: (row) => void (asked.journal = [...(asked.journal ?? []), row]),
    clearJournal: () => void (asked.journal = undefined),
    recall: () => takeReplay(state),
    remember(replay) {
      asked.replay = replay;
      if (replay === undefined) input.onReplayLost?.();
    },
    hasOutboxSpace() {
      for (; counted < outbox.length; counted += 1) bytes += bytesOfItem(outbox[counted] as Outgoing);
      const published = events.reduce((sum, event) => sum + event.bytes.length, 0);
      return outbox.length < MAX_OUTBOX - SPARE_ITEMS && bytes < MAX_OUTBOX_BYTES / 2 && published < maxBytes;
    },
    setKeyOfCall: (key) => void outbox.push({ ...(outbox.pop() as Outgoing), key }),
    stopCall(then, awaitsResult, hasLost) {
      const wanted = utf8Text(dataCodec().encode(then));
      for (; indexed < outbox.length && !places.has(wanted); indexed += 1) {
        const { next } = outbox[indexed] as Outgoing;
        if (next !== null) places.set(utf8Text(next), indexed);
      }
      const place = places.get(wanted);
      if (place !== undefined) outbox[place] = stopped(outbox[place] as Outgoing, awaitsResult, hasLost);
    },
    stopAll() {
      asked.timers = [];
      outbox.forEach((item, i) => item.next !== null && (outbox[i] = stopped(item, false, false)));
    },
    retryStuck(now) {
      const isOverdue = ({ dueAt }: EntityTimer): boolean => dueAt <= now;
      const again = asked.timers.filter(isOverdue).map((timer) => ({
        ...timer,
        number: (asked.timersSet += 1),
        delayMs: 0,
        ...(clockMs && { setAtMs: clockMs }),
      }));
      asked.timers = [...asked.timers.filter((timer) => !isOverdue(timer)), ...again];
      outbox.forEach(({ error: _, ...item }, i) => item.result !== undefined && (outbox[i] = item));
    },
    hasFailedTimer: (now) => asked.timers.some(({ error, dueAt }) => error !== undefined && dueAt <= now),
    markStuck: (error) => void asked.timers.push({ ...(asked.timers.pop() as EntityTimer), error }),
    log: (text) => input.onWarning?.(text),
    sendTo(to, message) {
      asked.sent += 1;
      const id = messageId(ids, asked.sent);
      outbox.push({ kind: 'send', id, to, message: dataCodec().encode(message), next: null });
    },
    warn: (text) => void (asked.warning = text),
    failed(error, thrown) {
      asked.failure = error;
      onThrown?.(thrown);
    },
  };
}

function stopped(item: Outgoing, awaitsResult: boolean, hasLost: boolean): Outgoing {
  return {
    ...item,
    ...(item.kind === 'effect' && { deadline: hasLost || item.deadline === LOST ? LOST : STOPPED }),
    ...(!awaitsResult && { next: null }),
  };
}

export function keepReplay(state: Uint8Array, replay: unknown): void {
  if (replay !== undefined) replays.set(state, replay);
}

/**
 * Removes the cached replay and returns it. A handler may be interrupted anywhere, so nothing else may reach the replay until the
 * handler has ended.
 */
export function takeReplay(state: Uint8Array | null): unknown {
  if (state === null) return undefined;
  const replay = replays.get(state);
  replays.delete(state);
  return replay;
}

/**
 * Replays the first `rows` rows of a workflow run's journal and caches the result, so that the run's next message has less to
 * replay. Never throws: that message will meet the same error.
 */
export function replayAhead(
  entity: Entity,
  id: string,
  { state, journal = [] }: EntityRecord,
  rows: number,
): void {
  const replayRows = (entity as { readonly [REPLAY]?: ReplayRows })[REPLAY];
  if (replayRows === undefined || state === null) return;
  try {
    keepReplay(state, replayRows(id, state, journal.slice(0, rows), takeReplay(state)));
  } catch {
    return;
  }
}
