/**
 * Keeps the outboxes of a partition within its part of `outboxBytes`. A new leader loads them all, so each partition has an equal
 * part, whichever node leads it. A handler that adds too much is discarded, and its message comes again.
 *
 * No message may wait for room that only its own handler would free. So there are two rules:
 *
 * 1. Clients and timers add nothing while the outboxes take three quarters of the part.
 * 2. No handler raises the number of calls of effects while the open ones take the whole part. Those end without further room.
 *
 * A message between entities that leads only to further messages never waits, and neither does one that stops a call.
 */

import { radixForEach } from '../../collections/radix-array.js';
import { waitsForRoom } from '../../entities/errors.js';
import type { EntityInput } from '../../entities/input.js';
import type { OutboxChanges } from '../../entities/outbox-changes.js';
import { isStopped, type Outgoing } from '../../entities/record.js';
import type { GroupId } from '../../machine/units.js';
import type { Turn } from '../turn.js';
import type { OutboxMemory } from './courier-state.js';
import { changeCourier, courierOf, type Entities, type EntityPlace } from './state.js';

/** The heap of an item with its progress, its wake-up and its place in a queue. */
const ITEM_BYTES = 2_000;
export const PART_OF_NEW_WORK: number = 3 / 4;
/** With many partitions, one long outbox exceeds a part. So nothing waits while a node's outboxes take less of the share than this. */
export const PART_WITHOUT_WAITS: number = 1 / 8;
export const NO_OUTBOX_MEMORY: OutboxMemory = { bytes: 0, effectBytes: 0 };
const REMEDY = 'Wait, look for stuck ones with `wavetank entity stuck`, or give the nodes more memory';

/** What the earlier handlers of a batch have added to each partition. It is not proposed yet. */
export type BatchMemory = ReadonlyMap<GroupId, OutboxMemory>;

/** Why a handler that makes these changes must wait; undefined if it need not. */
export function whyOutboxesAreFull(
  turn: Turn,
  own: Entities,
  group: GroupId,
  { envelope }: EntityInput,
  { added, changed, removed }: OutboxChanges,
  batch: BatchMemory,
): string | undefined {
  const room = roomOf(turn);
  const { bytes, effectBytes } = memoryOf(own, group, batch);
  const isTooMuch =
    envelope === undefined
      ? bytes >= PART_OF_NEW_WORK * room
      : effectBytes >= room && added.filter(isEffect).length > removed.filter(isEffect).length;
  if (!isTooMuch || changed.some(isGivenUp)) return undefined;
  let ofNode = 0;
  radixForEach(own.partitions, (_, led) => (ofNode += memoryOf(own, led as GroupId, batch).bytes));
  if (ofNode < PART_WITHOUT_WAITS * turn.limits.outboxBytes) return undefined;
  return waitsForRoom(
    `the undelivered messages and open calls of partition ${group} fill their ${room} bytes of memory. ${REMEDY}`,
  );
}

/** Whether new work may be waiting. Its messages write nothing, so only the upkeep removes delivered items then. */
export function areOutboxesCrowded(turn: Turn, own: Entities, group: GroupId): boolean {
  return (courierOf(own, group).memory?.bytes ?? 0) >= PART_OF_NEW_WORK * roomOf(turn);
}

/** Entities live only in the hashed partitions. */
function roomOf({ limits, options }: Turn): number {
  return Math.ceil(limits.outboxBytes / options.partitions);
}

function memoryOf(own: Entities, group: GroupId, batch: BatchMemory): OutboxMemory {
  const { bytes, effectBytes } = courierOf(own, group).memory ?? NO_OUTBOX_MEMORY;
  const more = batch.get(group) ?? NO_OUTBOX_MEMORY;
  return { bytes: bytes + more.bytes, effectBytes: effectBytes + more.effectBytes };
}

function isEffect({ kind }: Outgoing): boolean {
  return kind === 'effect';
}

function isGivenUp(item: Outgoing): boolean {
  return isStopped(item) || item.next === null;
}

/** Counts items that have come (1) or gone (-1). */
export function countItems(
  own: Entities,
  { group, key }: EntityPlace,
  items: readonly Outgoing[],
  sign: 1 | -1,
): void {
  if (items.length > 0)
    changeCourier(own, group, { memory: withItems(courierOf(own, group).memory, key, items, sign) });
}

/** @param key of the entity that has the items. */
export function withItems(
  memory: OutboxMemory | undefined,
  key: string,
  items: readonly Outgoing[],
  sign: 1 | -1,
): OutboxMemory {
  let { bytes, effectBytes } = memory ?? NO_OUTBOX_MEMORY;
  for (const { kind, to, message, next, result } of items) {
    const values = message.length + (next?.length ?? 0) + (result?.message.length ?? 0);
    // The target is also in the two indexes of undelivered messages.
    const change = sign * (ITEM_BYTES + key.length + 3 * to.length + values);
    bytes += change;
    if (kind === 'effect' && result === undefined) effectBytes += change;
  }
  return { bytes, effectBytes };
}
