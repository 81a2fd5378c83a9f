/**
 * The courier: on the leader, it delivers the messages and starts the effects in the committed outboxes of entities.
 *
 * From one entity to another it delivers one message at a time, and repeats it until the target has committed it. A new leader
 * begins again with the first message in the outbox, and the target recognizes duplicates (`entities/handled.ts`). A delivered
 * message leaves the outbox with the sender's next record. An effect is attempted by the host, which sees the attempts in the
 * node's state and sends their results as messages.
 *
 * The work for one event does not depend on the length of the outbox.
 */

import type { Timestamp } from '../../clock/hybrid-clock.js';
import { emptyOrderedMap, mapDelete, mapForEach, mapSet } from '../../collections/ordered-map.js';
import { radixGet } from '../../collections/radix-array.js';
import { outboxChanges } from '../../entities/outbox-changes.js';
import type { Outgoing } from '../../entities/record.js';
import { lastMomentOf } from '../../leases/leases.js';
import type { GroupId } from '../../machine/units.js';
import type { AskerAnswer } from '../../messages/asking.js';
import { KeyValueCode } from '../../operations/command.js';
import type { Turn } from '../turn.js';
import type { Outbox, Progress } from './courier-state.js';
import { backOff, dispatch, serveQueue } from './dispatch.js';
import { lineOf, noteUndelivered, observe } from './lines.js';
import { abortLoser, endLoser, isAwaitedLoser, markLoser, watchLoser } from './losers.js';
import { areOutboxesCrowded, countItems } from './outbox-room.js';
import {
  changeOutbox,
  enter,
  leavePhase,
  progressOf,
  queueOfDelivery,
  queuesOfDeliveries,
  storeProgress,
} from './progress.js';
import { addRunning, queueOf } from './queues.js';
import { courierOf, outboxOf, setOutbox, type Entities, type EntityPlace } from './state.js';
import { cancelWakeUp, wakeAt } from './timers.js';

/** If an entity gets no message for this long, its outbox is rewritten without the delivered items. */
const UPKEEP_MS = 2_000;
const CROWDED_UPKEEP_MS = 200;

const NOTHING = emptyOrderedMap<never>();

/** Updates the courier from the outbox of a record that was committed or loaded: starts the new items, and stops the removed items. */
export function outboxCommitted(
  turn: Turn,
  own: Entities,
  place: EntityPlace,
  items: readonly Outgoing[],
  committedAt: Timestamp,
  source: 'written' | 'loaded',
): void {
  const { group } = place;
  const known = outboxOf(own, place);
  if (known === undefined && items.length === 0) return;
  const { added, changed, removed } = outboxChanges(known?.items, items);
  const keepsUpkeep = source === 'loaded' && items.length > 0 && areOutboxesCrowded(turn, own, group);
  const upkeep = keepsUpkeep ? known?.upkeep : undefined;
  if (!keepsUpkeep) cancelWakeUp(own, group, known?.upkeep);
  const { progress = NOTHING, lines = NOTHING, outdated = NOTHING, rounds = NOTHING } = known ?? {};
  const outbox: Outbox = { items, committedAt, progress, lines, outdated, rounds, upkeep };
  setOutbox(own, place, outbox);
  countItems(own, place, added, 1);
  countItems(own, place, removed, -1);
  for (const item of removed) remove(own, place, item);
  for (const item of changed) change(turn, own, place, item);
  noteUndelivered(own, group, added, true);
  for (const item of added) add(turn, own, place, item, source === 'loaded');
  for (const item of [...removed, ...changed]) carryOn(turn, own, place, item);
  if (items.length === 0) setOutbox(own, place, undefined);
  else planUpkeep(turn, own, place);
}

function add(turn: Turn, own: Entities, place: EntityPlace, item: Outgoing, isInherited: boolean): void {
  const fresh: Progress = {
    item,
    phase: 'behind',
    failures: 0,
    error: undefined,
    wakeUp: undefined,
    ticket: undefined,
    ...(isInherited && item.key !== undefined && { inheritedUntil: endOfEarlierAttempts(turn, item) }),
  };
  watchLoser(turn, own, place, item);
  if (item.result !== undefined) return awaitHandler(turn, own, place, fresh);
  if (item.kind === 'effect') return dispatch(turn, own, place, fresh);
  const { lines } = outboxOf(own, place) as Outbox;
  changeOutbox(own, place, { lines: mapSet(lines, lineOf(item.to) + item.id, item.id) });
  if (firstInLine(own, place, item.to) === item.id) dispatch(turn, own, place, fresh);
  else storeProgress(own, place, fresh);
}

/**
 * The monotonic time until which an earlier leader's attempt of this call may still run. A deposed leader may begin attempts
 * until it notices that it has lost its quorum.
 */
function endOfEarlierAttempts({ now, options }: Turn, { timeoutMs = 0 }: Outgoing): number {
  return lastMomentOf(now.monotonic, timeoutMs + 2 * options.electionTimeoutMs, options.maxClockDriftPercent);
}

function change(turn: Turn, own: Entities, place: EntityPlace, item: Outgoing): void {
  const known = progressOf(own, place, item.id) as Progress;
  const next = { ...known, item };
  countItems(own, place, [known.item], -1);
  countItems(own, place, [item], 1);
  // Whether the entity has stopped the effect or changed its deadline. A running attempt may still finish, unless its result is
  // no longer wanted.
  const isStopped =
    item.kind === 'effect' &&
    (item.deadline !== known.item.deadline || (item.next === null && known.item.next !== null));
  // The call has a stored result that the entity's handler failed to take. A workflow clears that error once it can take the
  // result, so offer it again now.
  const isMended = item.result !== undefined && item.error === undefined && known.phase === 'waiting';
  if (isStopped) watchLoser(turn, own, place, item);
  if (item.result !== undefined && known.item.result === undefined) awaitHandler(turn, own, place, next);
  else if (isMended) dispatch(turn, own, place, next);
  else if (isStopped && (known.phase !== 'running' || item.next === null)) dispatch(turn, own, place, next);
  else if (isStopped && isAwaitedLoser(item)) abortLoser(turn, own, place, next);
  else storeProgress(own, place, next);
}

/**
 * Schedules a retry for a call whose result has arrived, but whose handler for that result has failed. Only the handler runs
 * again, not the call.
 */
function awaitHandler(turn: Turn, own: Entities, place: EntityPlace, progress: Progress): void {
  leaveLine(own, place, progress.item);
  backOff(
    turn,
    own,
    place,
    { ...progress, failures: 0 },
    { reason: progress.item.error ?? '', isStuck: true },
  );
}

function remove(own: Entities, place: EntityPlace, item: Outgoing): void {
  const { id } = item;
  const known = progressOf(own, place, id) as Progress;
  leavePhase(own, place.group, known);
  if (known.phase !== 'delivered') leaveLine(own, place, item);
  const { progress, outdated } = outboxOf(own, place) as Outbox;
  changeOutbox(own, place, { progress: mapDelete(progress, id), outdated: mapDelete(outdated, id) });
}

function leaveLine(own: Entities, place: EntityPlace, item: Outgoing): void {
  if (item.kind === 'effect') return;
  noteUndelivered(own, place.group, [item], false);
  const { lines } = outboxOf(own, place) as Outbox;
  changeOutbox(own, place, { lines: mapDelete(lines, lineOf(item.to) + item.id) });
}

function firstInLine(own: Entities, place: EntityPlace, to: string): string | undefined {
  const line = lineOf(to);
  let first: string | undefined;
  const take = (name: string, id: string): boolean => {
    if (name.startsWith(line)) first = id;
    return false;
  };
  mapForEach((outboxOf(own, place) as Outbox).lines, take, line);
  return first;
}

/** Starts the work that may have waited for this item: the next calls of the same effect, or the next message to the same target. */
function carryOn(turn: Turn, own: Entities, place: EntityPlace, { kind, to }: Outgoing): void {
  if (kind === 'effect') return serveQueue(turn, own, to);
  const first = progressOf(own, place, firstInLine(own, place, to) ?? '');
  if (first?.phase === 'behind') dispatch(turn, own, place, first);
}

function planUpkeep(turn: Turn, own: Entities, place: EntityPlace): void {
  const outbox = outboxOf(own, place);
  if (outbox === undefined || outbox.upkeep !== undefined || outbox.outdated.size === 0) return;
  const waitMs = areOutboxesCrowded(turn, own, place.group) ? CROWDED_UPKEEP_MS : UPKEEP_MS;
  const upkeep = wakeAt(own, place.group, turn.now.monotonic + waitMs, { type: 'Upkeep', key: place.key });
  changeOutbox(own, place, { upkeep });
}

/** Called when an outbox is due to be rewritten without its delivered items. Schedules another wake-up, in case the write fails. */
export function upkeepDue(turn: Turn, own: Entities, place: EntityPlace): void {
  changeOutbox(own, place, { upkeep: undefined });
  planUpkeep(turn, own, place);
}

export function loserDue(turn: Turn, own: Entities, place: EntityPlace, id: string): void {
  markLoser(own, place, id);
  planUpkeep(turn, own, place);
}

export function deliveryAnswered(turn: Turn, own: Entities, { asker, answer }: AskerAnswer): void {
  if (asker.type !== 'Courier' || radixGet(own.partitions, asker.group)?.term !== asker.term) return;
  const { group, id } = asker;
  const place = { group, key: asker.key };
  addRunning(own, queueOfDelivery(turn, group, id), -1);
  const progress = progressOf(own, place, id);
  const isSet = answer.family === undefined && answer.code === KeyValueCode.set;
  if (isSet) observe(turn, answer.lastModified);
  if (progress?.phase === 'running' && isSet) {
    enter(own, place, progress, { phase: 'delivered', failures: 0, error: undefined });
    leaveLine(own, place, progress.item);
    carryOn(turn, own, place, progress.item);
  } else if (progress?.phase === 'running') {
    const isStuck = answer.code === KeyValueCode.notSet;
    backOff(turn, own, place, progress, { reason: answer.reason ?? 'no answer came', isStuck });
  }
  serveQueue(turn, own, queueOfDelivery(turn, group, id));
  planUpkeep(turn, own, place);
}

/**
 * Records that an attempt of an effect, or the handler of a call's result, has failed, and schedules the retry.
 *
 * @param pauseMs the pause before the retry, if the effect has asked for one.
 */
export function attemptFailed(
  turn: Turn,
  own: Entities,
  place: EntityPlace,
  { id, pauseMs }: { readonly id: string; readonly pauseMs?: number },
  reason: string,
): void {
  const progress = progressOf(own, place, id);
  if (progress === undefined || (progress.item.kind !== 'effect' && progress.item.result === undefined))
    return;
  if (progress.phase === 'running' && isAwaitedLoser(progress.item)) endLoser(turn, own, place, progress);
  else if (progress.phase === 'running')
    backOff(turn, own, place, progress, { reason, isStuck: true, pauseMs });
  else storeProgress(own, place, { ...progress, error: reason });
  carryOn(turn, own, place, progress.item);
  planUpkeep(turn, own, place);
}

/**
 * Handles the wake-up of an outbox item: its attempt has timed out, its pause is over, or it has reached its deadline in the
 * queue. An operator can also end a pause early. Returns false if the item is unknown.
 */
export function outgoingDue(
  turn: Turn,
  own: Entities,
  place: EntityPlace,
  id: string,
  isOperator: boolean,
): boolean {
  const progress = progressOf(own, place, id);
  if (progress === undefined) return false;
  if (progress.phase === 'waiting' || (progress.phase === 'queued' && !isOperator))
    dispatch(turn, own, place, progress);
  else if (!isOperator)
    backOff(turn, own, place, progress, { reason: 'the attempt has timed out', isStuck: true });
  carryOn(turn, own, place, progress.item);
  planUpkeep(turn, own, place);
  return true;
}

/**
 * Stops the courier of a partition that this node no longer leads. Its calls leave the queues of effects, which all partitions
 * share.
 *
 * @returns the names of those queues.
 */
export function stopCourier(own: Entities, group: GroupId): ReadonlySet<string> {
  const effects = new Set<string>();
  mapForEach(courierOf(own, group).outboxes, (_key, outbox) =>
    mapForEach(outbox.progress, (_id, progress) => {
      leavePhase(own, group, progress);
      if (progress.item.kind === 'effect') effects.add(progress.item.to);
    }),
  );
  for (const name of queuesOfDeliveries(group)) addRunning(own, name, -queueOf(own, name).running);
  return effects;
}
