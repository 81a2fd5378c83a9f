/**
 * The courier: the leader carries out what the committed outboxes of its entities hold.
 *
 * It delivers one message at a time from one entity to another, and repeats it until the target has committed it. A new leader begins
 * again with the first one, and the target recognizes copies (`entities/handled.ts`). What is delivered leaves the outbox with the entity's
 * next record. An effect is attempted by the host, which sees the attempts in the node's state and sends their results as messages.
 */

import { compareTimestamps, type Timestamp } from '../../clock/hybrid-clock.js';
import {
  emptyOrderedMap,
  mapDelete,
  mapFloor,
  mapForEach,
  mapGet,
  mapSet,
} from '../../collections/ordered-map.js';
import { radixGet } from '../../collections/radix-array.js';
import { utf8Bytes } from '../../data/utf8.js';
import { storedReason } from '../../entities/encoding.js';
import { idBefore } from '../../entities/message-ids.js';
import type { Outgoing } from '../../entities/record.js';
import type { GroupId } from '../../machine/units.js';
import type { AskerAnswer } from '../../messages/asking.js';
import { KeyValueCode } from '../../operations/command.js';
import { plainEnvelope, type Envelope } from '../../operations/entity-command.js';
import { send, type Turn } from '../turn.js';
import type { Outbox, Progress } from './courier-state.js';
import { changeCourier, courierOf, ledPartition, type Entities, type EntityPlace } from './state.js';
import { cancelWakeUp, wakeAt } from './timers.js';

/** For each partition: messages on their way, and attempts of effects that run. */
export const MAX_DELIVERIES = 1_024;
export const MAX_ATTEMPTS = 256;

const FIRST_RETRY_MS = 100;
const LONGEST_RETRY_MS = 60_000;
/** An outbox is written without what was delivered, if the entity gets no message for so long. */
const UPKEEP_MS = 2_000;

const READY: Progress = { phase: 'ready', failures: 0 };

/** Makes the next timestamps of this node later than this one. */
export function observe({ clock }: Turn, time: Timestamp): void {
  if (compareTimestamps(time, clock.newest) > 0) clock.newest = time;
}

/** Messages count as undelivered from when they are proposed: a later one may be committed first. */
export function noteUndelivered(
  own: Entities,
  group: GroupId,
  items: readonly Outgoing[],
  is: boolean,
): void {
  if (items.length === 0) return;
  let { undelivered } = courierOf(own, group);
  for (const { kind, to, id } of items) {
    if (kind !== 'send' && kind !== 'call') continue;
    undelivered = is ? mapSet(undelivered, lineOf(to) + id, true) : mapDelete(undelivered, lineOf(to) + id);
  }
  changeCourier(own, group, { undelivered });
}

/** No line begins with another one. */
function lineOf(to: string): string {
  return `${to.length}:${to}`;
}

/** Follows the outbox of a committed record. */
export function outboxCommitted(
  turn: Turn,
  own: Entities,
  place: EntityPlace,
  items: readonly Outgoing[],
  committedAt: Timestamp,
): void {
  const { group, key } = place;
  const known = outboxOf(own, place);
  if (known === undefined && items.length === 0) return;
  const ids = new Set(items.map(({ id }) => id));
  const gone = known?.items.filter(({ id }) => !ids.has(id)) ?? [];
  for (const item of gone) setProgress(own, place, item, undefined);
  noteUndelivered(own, group, gone, false);
  const left = outboxOf(own, place);
  let progress = left?.progress ?? NO_PROGRESS;
  const fresh = items.filter(({ id }) => mapGet(progress, id) === undefined);
  for (const { id } of fresh) progress = mapSet(progress, id, READY);
  noteUndelivered(own, group, fresh, true);
  cancelWakeUp(own, group, left?.upkeep);
  const { outboxes } = courierOf(own, group);
  changeCourier(own, group, {
    outboxes:
      items.length === 0 ? mapDelete(outboxes, key) : mapSet(outboxes, key, { items, committedAt, progress }),
  });
  carryOn(turn, own, place);
}

const NO_PROGRESS: Outbox['progress'] = emptyOrderedMap();

export function outboxOf(own: Entities, { group, key }: EntityPlace): Outbox | undefined {
  return mapGet(courierOf(own, group).outboxes, key);
}

/** The outbox for the entity's next record: without what is delivered, and with the reasons why messages are stuck. */
export function tidyOutbox(outbox: Outbox | undefined, items: readonly Outgoing[]): readonly Outgoing[] {
  if (outbox === undefined) return items;
  const left: Outgoing[] = [];
  for (const item of items) {
    const { phase, error } = mapGet(outbox.progress, item.id) ?? READY;
    const isDone = phase === 'delivered' && item.kind !== 'call';
    if (isDone) continue;
    left.push(error === undefined || error === item.error ? item : { ...item, error });
  }
  return items.every((item, i) => item === left[i]) ? items : left;
}

/** Starts what may start: for the entity, and for those that waited for room. */
function carryOn(turn: Turn, own: Entities, place: EntityPlace): void {
  const { group } = place;
  start(turn, own, place);
  for (const lane of ['forDelivery', 'forAttempt'] as const) {
    mapForEach(courierOf(own, group)[lane], (key) => {
      const courier = courierOf(own, group);
      if (
        lane === 'forDelivery' ? courier.deliveries >= MAX_DELIVERIES : courier.attempts.size >= MAX_ATTEMPTS
      )
        return false;
      changeCourier(own, group, { [lane]: mapDelete(courier[lane], key) });
      start(turn, own, { group, key });
      return true;
    });
  }
}

function start(turn: Turn, own: Entities, place: EntityPlace): void {
  const { group, key } = place;
  const outbox = outboxOf(own, place);
  if (outbox === undefined) return;
  const busy = new Set<string>();
  for (const item of outbox.items) {
    const progress = mapGet(outbox.progress, item.id) ?? READY;
    if (progress.phase === 'delivered' || busy.has(item.to)) continue;
    if (item.kind !== 'effect') busy.add(item.to);
    if (progress.phase !== 'ready') continue;
    const courier = courierOf(own, group);
    if (item.kind === 'effect') {
      if (courier.attempts.size < MAX_ATTEMPTS) attempt(turn, own, place, item, progress);
      else changeCourier(own, group, { forAttempt: mapSet(courier.forAttempt, key, true) });
    } else if (courier.deliveries < MAX_DELIVERIES)
      deliver(turn, own, place, item, progress, outbox.committedAt);
    else changeCourier(own, group, { forDelivery: mapSet(courier.forDelivery, key, true) });
  }
  if (outbox.upkeep === undefined && tidyOutbox(outbox, outbox.items) !== outbox.items)
    changeOutbox(own, place, {
      upkeep: wakeAt(own, group, turn.now.monotonic + UPKEEP_MS, { type: 'Upkeep', key }),
    });
}

function deliver(
  turn: Turn,
  own: Entities,
  place: EntityPlace,
  item: Outgoing,
  progress: Progress,
  sentAt: Timestamp,
): void {
  const { group, key } = place;
  const { kind, id, to, message, call } = item;
  const previous = call === undefined ? previousOf(own, group, item) : '';
  const envelope = { kind, id: call ?? id, from: key, channel: group, previous, sentAt } as Envelope;
  setProgress(own, place, item, { ...progress, phase: 'running' });
  changeCourier(own, group, { deliveries: courierOf(own, group).deliveries + 1 });
  const asker = { type: 'Courier', group, term: ledPartition(own, group).term, key, id } as const;
  send(turn, {
    to: 'gateway',
    type: 'Ask',
    operation: { type: 'AskEntity', key: to, message, envelope },
    asker,
  });
}

/** A new leader does not know the undelivered messages before it has loaded all outboxes. */
function previousOf(own: Entities, group: GroupId, { to, id }: Outgoing): string {
  const { isSearched, unloaded } = ledPartition(own, group);
  if (!isSearched || unloaded.size > 0) return idBefore(id);
  const line = lineOf(to);
  const earlier = mapFloor(courierOf(own, group).undelivered, line + idBefore(id))?.key;
  return earlier?.startsWith(line) === true ? earlier.slice(line.length) : '';
}

export function deliveryAnswered(turn: Turn, own: Entities, { asker, answer }: AskerAnswer): void {
  if (asker.type !== 'Courier' || radixGet(own.partitions, asker.group)?.term !== asker.term) return;
  const { group, id } = asker;
  const place = { group, key: asker.key };
  changeCourier(own, group, { deliveries: courierOf(own, group).deliveries - 1 });
  const item = itemOf(own, place, id);
  if (item !== undefined && answer.family === undefined && answer.code === KeyValueCode.set) {
    observe(turn, answer.lastModified);
    setProgress(own, place, item, { phase: 'delivered', failures: 0 });
    noteUndelivered(own, group, [item], false);
  } else if (item !== undefined) {
    const hasFailed = answer.code === KeyValueCode.notSet;
    backOff(turn, own, place, item, answer.reason ?? 'no answer came', hasFailed);
  }
  carryOn(turn, own, place);
}

function attempt(turn: Turn, own: Entities, place: EntityPlace, item: Outgoing, progress: Progress): void {
  const { group, key } = place;
  const { id, to: effect, message: input, timeoutMs = 0, deadline = Infinity } = item;
  const leftMs = deadline - turn.now.wall;
  if (leftMs <= 0 && progress.failures > 0) return giveUp(turn, own, place, item, progress);
  // A deadline that has passed during an outage still allows one attempt.
  const at = turn.now.monotonic + (leftMs > 0 ? Math.min(timeoutMs, leftMs) : timeoutMs);
  const wakeUp = wakeAt(own, group, at, { type: 'Outgoing', key, id });
  setProgress(own, place, item, { ...progress, phase: 'running', wakeUp });
  changeCourier(own, group, {
    attempts: mapSet(courierOf(own, group).attempts, id, { key, id, effect, input }),
  });
}

function giveUp(turn: Turn, own: Entities, place: EntityPlace, item: Outgoing, progress: Progress): void {
  const { group, key } = place;
  const { id } = item;
  const wakeUp = wakeAt(own, group, turn.now.monotonic + delayAfter(progress.failures), {
    type: 'Outgoing',
    key,
    id,
  });
  setProgress(own, place, item, { ...progress, phase: 'waiting', failures: progress.failures + 1, wakeUp });
  const message = utf8Bytes(`the effect "${item.to}" gave no result in time: ${progress.error}`);
  const operation = { type: 'AskEntity', key, message, envelope: plainEnvelope('unknown', id) } as const;
  // The answer is of no interest: the wake-up repeats this while the call is open.
  changeCourier(own, group, { deliveries: courierOf(own, group).deliveries + 1 });
  const asker = { type: 'Courier', group, term: ledPartition(own, group).term, key, id: '' } as const;
  send(turn, { to: 'gateway', type: 'Ask', operation, asker });
}

/** The attempt of an effect has failed, or the handler of its result. */
export function attemptFailed(
  turn: Turn,
  own: Entities,
  place: EntityPlace,
  id: string,
  reason: string,
): void {
  const item = itemOf(own, place, id);
  if (item?.kind !== 'effect') return;
  const progress = progressOf(own, place, id);
  if (progress.phase === 'running') backOff(turn, own, place, item, reason, true);
  else if (progress.error !== reason)
    changeOutbox(own, place, { progress: withProgress(own, place, id, { ...progress, error: reason }) });
  carryOn(turn, own, place);
}

/** An attempt has timed out, or a pause is over. An operator ends a pause too. */
export function outgoingDue(
  turn: Turn,
  own: Entities,
  place: EntityPlace,
  id: string,
  isOperator: boolean,
): boolean {
  const item = itemOf(own, place, id);
  if (item === undefined) return false;
  const { wakeUp: _, ...progress } = progressOf(own, place, id);
  if (progress.phase === 'waiting') setProgress(own, place, item, { ...progress, phase: 'ready' });
  else if (!isOperator) backOff(turn, own, place, item, 'the attempt has timed out', true);
  carryOn(turn, own, place);
  return true;
}

/** The wake-up for the upkeep has come. Another one is set, in case its write fails. */
export function upkeepDue(turn: Turn, own: Entities, place: EntityPlace): void {
  if (outboxOf(own, place) === undefined) return;
  changeOutbox(own, place, { upkeep: undefined });
  start(turn, own, place);
}

/** So many failures of the cluster make a message count as stuck. */
const STUCK_AFTER = 3;

/** @param isStuck the user's code or service has failed, and not the cluster. */
function backOff(
  turn: Turn,
  own: Entities,
  place: EntityPlace,
  item: Outgoing,
  reason: string,
  isStuck: boolean,
): void {
  const { id, deadline = Infinity } = item;
  const known = progressOf(own, place, id);
  const failures = known.failures + 1;
  // The first reason of the cluster stays, so that an outage causes one write.
  const error = isStuck
    ? storedReason(reason)
    : (known.error ?? (failures < STUCK_AFTER ? undefined : storedReason(reason)));
  const longestMs = isStuck ? LONGEST_RETRY_MS : turn.options.requestTimeoutMs;
  const delayMs = Math.max(0, Math.min(delayAfter(known.failures), longestMs, deadline - turn.now.wall));
  const wakeUp = wakeAt(own, place.group, turn.now.monotonic + delayMs, {
    type: 'Outgoing',
    key: place.key,
    id,
  });
  setProgress(own, place, item, {
    phase: 'waiting',
    failures,
    wakeUp,
    ...(error !== undefined && { error }),
  });
}

function delayAfter(failures: number): number {
  return Math.min(FIRST_RETRY_MS << Math.min(failures, 20), LONGEST_RETRY_MS);
}

function itemOf(own: Entities, place: EntityPlace, id: string): Outgoing | undefined {
  return outboxOf(own, place)?.items.find((item) => item.id === id);
}

function progressOf(own: Entities, place: EntityPlace, id: string): Progress {
  return mapGet(outboxOf(own, place)?.progress ?? NO_PROGRESS, id) ?? READY;
}

/** Ends the wake-up and the attempt of the phase before. */
function setProgress(
  own: Entities,
  place: EntityPlace,
  { id, kind }: Outgoing,
  next: Progress | undefined,
): void {
  const { group } = place;
  cancelWakeUp(own, group, progressOf(own, place, id).wakeUp);
  if (kind === 'effect')
    changeCourier(own, group, { attempts: mapDelete(courierOf(own, group).attempts, id) });
  changeOutbox(own, place, { progress: withProgress(own, place, id, next) });
}

function withProgress(
  own: Entities,
  place: EntityPlace,
  id: string,
  next: Progress | undefined,
): Outbox['progress'] {
  const progress = outboxOf(own, place)?.progress ?? NO_PROGRESS;
  return next === undefined ? mapDelete(progress, id) : mapSet(progress, id, next);
}

function changeOutbox(own: Entities, { group, key }: EntityPlace, change: Partial<Outbox>): void {
  const { outboxes } = courierOf(own, group);
  const outbox = mapGet(outboxes, key);
  if (outbox === undefined) return;
  const { items, committedAt, progress, upkeep } = outbox;
  const copy: Outbox = { items, committedAt, progress, upkeep };
  changeCourier(own, group, { outboxes: mapSet(outboxes, key, Object.assign(copy, change)) });
}
