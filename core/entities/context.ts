/** The context of one run of a handler. It collects the handler's requests. */

import { COUNTED_EXCESS, sizeAndLimit } from '../data/budget.js';
import { dataCodec } from '../data/codec.js';
import { readValue } from '../data/tagged-json.js';
import type { Caller } from '../machine/caller.js';
import {
  checkDate,
  checkDelay,
  checkNoOptions,
  checkThen,
  checkTimerName,
} from '../machine/context-arguments.js';
import { isEffect } from '../machine/effect.js';
import { isEntity, type Entity, type EntityAtId, type HandlerContext } from '../machine/entity.js';
import { namedKey } from '../machine/named-key.js';
import { entityKey } from '../operations/entity-command.js';
import type { Value } from '../operations/key-value-command.js';
import { problemWithEntityKey } from '../operations/validate-entity.js';
import type { Origin } from './input.js';
import { encodeWithin, tooLarge } from './encoding.js';
import { messageId } from './message-ids.js';
import { isOwnItem, type EntityEvent, type EntityTimer, type Outgoing } from './record.js';

export interface Asked {
  timers: EntityTimer[];
  timersSet: number;
  readonly outbox: Outgoing[];
  /** The number of new items in the outbox. */
  sent: number;
  readonly events: EntityEvent[];
  reply: Value;
  destroys: boolean;
  /** This field and the next three are used only by workflows (`workflow-host.ts`). */
  journal: readonly Uint8Array[] | undefined;
  replay: unknown;
  warning: string | undefined;
  failure: string | undefined;
  /** The handler has returned. Later calls do nothing. */
  isOver: boolean;
}

export interface Surroundings {
  readonly id: string;
  readonly now: number;
  readonly caller: string | undefined;
  /** The reading of the partition's lease clock (`partition/lease-clock.ts`), from which new timers count. */
  readonly clockMs: number;
  /** The prefix for the ids of the messages that this handler sends (`idPrefix`). */
  readonly ids: string;
  /**
   * Whether a full outbox makes the handler fail. False for a workflow, which starts its steps only when the outbox has capacity
   * for them.
   */
  readonly isLimited: boolean;
  readonly origin: Origin;
}

/** A handler fails if it would make its outbox longer than this. Clients are refused much earlier. */
export const MAX_OUTBOX = 4_096;
export const MAX_OUTBOX_BYTES: number = 16 << 20;
/** The bytes that a timer counts towards `maxBytes`, besides its message and its name. */
const TIMER_BYTES = 24;

export function contextOf(
  entity: Entity,
  asked: Asked,
  { id, now, caller, origin, clockMs, ids, isLimited }: Surroundings,
): HandlerContext<unknown, unknown, unknown> {
  /**
   * The bytes that this handler has added. Far beyond a limit, nothing more is encoded. The handler fails when it returns, also if
   * it catches that error. A workflow stays within the limits by itself.
   */
  const added = { timers: 0, events: 0, outbox: 0 };
  const isFarBeyond = (bytes: number, limit: number): boolean => isLimited && bytes > limit + COUNTED_EXCESS;
  const whileRunning =
    <Given extends unknown[]>(act: (...given: Given) => void) =>
    (...given: Given): void =>
      asked.isOver ? undefined : act(...given);

  function cancel(name: string): void {
    checkTimerName(name);
    asked.timers = asked.timers.filter((timer) => timer.name !== name);
  }

  function setTimer(
    time: Pick<EntityTimer, 'delayMs' | 'dueAt' | 'isDate'>,
    later: unknown,
    name: string | undefined,
  ): void {
    // Timers may have been cancelled or replaced since.
    if (isFarBeyond(added.timers, entity.maxBytes)) added.timers = bytesOfTimers(asked.timers);
    if (isFarBeyond(added.timers, entity.maxBytes))
      throw tooLarge(entity, undefined, 'the state with its timers');
    const message = encodeWithin(entity, later, 'the message of a timer');
    added.timers += TIMER_BYTES + message.length;
    if (name !== undefined) cancel(name);
    asked.timersSet += 1;
    asked.timers.push({
      number: asked.timersSet,
      ...time,
      message,
      ...(clockMs !== 0 && { setAtMs: clockMs }),
      ...(name !== undefined && { name }),
    });
  }

  function post(to: unknown, input: unknown, next: Value): void {
    if (isFarBeyond(added.outbox, MAX_OUTBOX_BYTES)) throw outboxTooLarge(undefined);
    const key = isEffect(to) ? namedKey(to, input) : undefined;
    const item = { ...addressed(entity, to, input, next !== null, now), next, ...(key && { key }) };
    if (asked.outbox.length >= MAX_OUTBOX && isLimited && asked.outbox.filter(isOwnItem).length >= MAX_OUTBOX)
      throw new Error(
        `its outbox has ${MAX_OUTBOX} messages and calls: send fewer at once, or drop stuck ones`,
      );
    asked.sent += 1;
    added.outbox += item.message.length + (next?.length ?? 0);
    asked.outbox.push({ ...item, id: messageId(ids, asked.sent) });
  }

  return {
    id,
    now,
    origin,
    caller: caller === undefined ? undefined : (readValue(caller) as Caller),
    reply: whileRunning((value) => {
      if (asked.reply !== null) throw new Error('reply was called twice; write `return reply(…)`');
      asked.reply = encodeWithin(entity, value, 'the reply');
    }),
    after: whileRunning((ms, later, name) => {
      checkDelay(ms);
      setTimer({ delayMs: Math.ceil(ms), dueAt: now + Math.ceil(ms) }, later, name);
    }),
    at: whileRunning((time, later, name) => {
      checkDate(time);
      setTimer({ delayMs: 0, dueAt: Math.ceil(time), isDate: true }, later, name);
    }),
    cancel: whileRunning(cancel),
    send: whileRunning((to: unknown, input: unknown, extra?: unknown) => {
      checkNoOptions('send', extra);
      post(to, input, null);
    }),
    call: whileRunning((to: unknown, input: unknown, then: unknown, extra?: unknown) => {
      checkThen(then);
      checkNoOptions('call', extra);
      post(to, input, encodeWithin(entity, then, 'the message for the result'));
    }),
    publish: whileRunning((event) => {
      if (isFarBeyond(added.events, entity.maxBytes))
        throw tooLarge(entity, undefined, 'the list of its events');
      const bytes = encodeWithin(entity, event, 'the event');
      added.events += bytes.length;
      asked.events.push({ bytes });
    }),
    destroy: whileRunning(() => {
      asked.destroys = true;
    }),
  };
}

function addressed(
  { maxBytes }: Entity,
  to: unknown,
  input: unknown,
  isCall: boolean,
  now: number,
): Omit<Outgoing, 'id' | 'next'> {
  if (isEffect(to)) {
    const { name, timeoutMs, withinMs } = to;
    const message = encodeWithin({ codec: dataCodec(), maxBytes }, input, `the input of "${name}"`);
    return { kind: 'effect', to: name, message, timeoutMs, ...(withinMs && { deadline: now + withinMs }) };
  }
  const { entity, id } = (to ?? {}) as Partial<EntityAtId>;
  if (!isEntity(entity) || typeof id !== 'string')
    throw new Error('send and call take an effect, or an entity with an id as a string: `account.of(id)`');
  const key = entityKey(entity.name, id);
  const problem = problemWithEntityKey(key);
  if (problem !== undefined) throw new Error(`no message can go to "${entity.name}": ${problem}`);
  const message = encodeWithin(entity, input, `the message to "${entity.name}"`);
  return { kind: isCall ? 'call' : 'send', to: key, message };
}

/** @throws Error when the handler has added to an outbox that is too large. */
export function checkOutbox({ outbox, sent }: Asked): void {
  if (sent === 0) return;
  const bytes = outbox.reduce((sum, item) => sum + bytesOfItem(item), 0);
  if (bytes > MAX_OUTBOX_BYTES) throw outboxTooLarge(bytes);
}

function outboxTooLarge(bytes: number | undefined): Error {
  return new Error(`its outbox has ${sizeAndLimit(bytes, MAX_OUTBOX_BYTES)}: send less at once`);
}

export function bytesOfTimers(timers: readonly EntityTimer[]): number {
  return timers.reduce((sum, { message, name = '' }) => sum + TIMER_BYTES + message.length + name.length, 0);
}

export function bytesOfItem(item: Outgoing): number {
  return isOwnItem(item) ? item.message.length + (item.next?.length ?? 0) : 0;
}
