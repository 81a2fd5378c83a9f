/** The progress of each outbox item. An item that leaves a phase releases its wake-up, its place in a queue, or its running attempt. */

import { mapDelete, mapForEach, mapGet, mapSet } from '../../collections/ordered-map.js';
import { placeOfId } from '../../entities/message-ids.js';
import type { Outgoing } from '../../entities/record.js';
import type { GroupId } from '../../machine/units.js';
import type { Outbox, Progress } from './courier-state.js';
import type { Turn } from '../turn.js';
import { addRunning, leaveQueue } from './queues.js';
import { changeCourier, courierOf, outboxOf, setOutbox, type Entities, type EntityPlace } from './state.js';
import { cancelWakeUp } from './timers.js';

export function progressOf(own: Entities, place: EntityPlace, id: string): Progress | undefined {
  const outbox = outboxOf(own, place);
  return outbox && mapGet(outbox.progress, id);
}

/** The names of a partition's two queues for deliveries. They cannot clash with the queues of effects, which are named after the effect. */
export function queuesOfDeliveries(group: GroupId): readonly [plain: string, fanOuts: string] {
  return [`#${group}`, `*${group}`];
}

export function queueOfDelivery({ limits }: Turn, group: GroupId, id: string): string {
  return queuesOfDeliveries(group)[placeOfId(id) > limits.fanOutFrom ? 1 : 0];
}

export function queueOfItem(turn: Turn, group: GroupId, { kind, id, to }: Outgoing): string {
  return kind === 'effect' ? to : queueOfDelivery(turn, group, id);
}

export function changeOutbox(own: Entities, place: EntityPlace, change: Partial<Outbox>): void {
  const outbox = outboxOf(own, place);
  if (outbox === undefined) return;
  const { items, committedAt, progress, lines, outdated, rounds, upkeep } = outbox;
  const copy: Outbox = { items, committedAt, progress, lines, outdated, rounds, upkeep };
  setOutbox(own, place, Object.assign(copy, change));
}

/** Moves an item into another phase. */
export function enter(own: Entities, place: EntityPlace, from: Progress, change: Partial<Progress>): void {
  leavePhase(own, place.group, from);
  const { item, phase, failures, error } = from;
  const next: Progress = { item, phase, failures, error, wakeUp: undefined, ticket: undefined };
  if (from.inheritedUntil !== undefined) Object.assign(next, { inheritedUntil: from.inheritedUntil });
  storeProgress(own, place, Object.assign(next, change));
}

export function storeProgress(own: Entities, place: EntityPlace, next: Progress): void {
  const outbox = outboxOf(own, place);
  if (outbox === undefined) return;
  const { id } = next.item;
  const outdated =
    tidied(next) === next.item ? mapDelete(outbox.outdated, id) : mapSet(outbox.outdated, id, true);
  changeOutbox(own, place, { progress: mapSet(outbox.progress, id, next), outdated });
}

/**
 * Releases what an item holds in its current phase: its wake-up, its place in a queue, and the attempt of an effect. A running
 * delivery keeps its slot until it is answered.
 */
export function leavePhase(own: Entities, group: GroupId, { item, phase, wakeUp, ticket }: Progress): void {
  cancelWakeUp(own, group, wakeUp);
  // No two calls have the same ticket.
  if (ticket !== undefined)
    for (const queue of item.kind === 'effect' ? [item.to] : queuesOfDeliveries(group))
      leaveQueue(own, queue, ticket);
  if (item.kind !== 'effect' || phase !== 'running') return;
  addRunning(own, item.to, -1);
  const { attempts, aborted } = courierOf(own, group);
  changeCourier(own, group, { attempts: mapDelete(attempts, item.id) });
  if (aborted !== undefined) changeCourier(own, group, { aborted: mapDelete(aborted, item.id) });
}

/** Returns the outbox items for the entity's next record. It drops delivered messages, and adds the last error to stuck ones. */
export function tidyOutbox(outbox: Outbox | undefined, items: readonly Outgoing[]): readonly Outgoing[] {
  if (outbox === undefined || outbox.outdated.size === 0) return items;
  const outdated = new Map<string, Progress | undefined>();
  mapForEach(outbox.outdated, (id) => void outdated.set(id, mapGet(outbox.progress, id)));
  const left: Outgoing[] = [];
  for (const item of items) {
    const progress = outdated.get(item.id);
    const next = progress === undefined ? item : tidied({ ...progress, item });
    if (next !== undefined) left.push(next);
  }
  return items.every((item, i) => item === left[i]) ? items : left;
}

function tidied({ item, phase, error }: Progress): Outgoing | undefined {
  if (phase === 'delivered' && item.kind !== 'call') return undefined;
  return error === undefined || error === item.error ? item : { ...item, error };
}
