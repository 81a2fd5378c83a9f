/** The alarms of an actor with many items that each have their own deadline: sessions, scripts, and clients that wait to be admitted. */

import { addDeadline, dropEarliest, type DeadlineHeap } from '../collections/deadlines.js';
import { monotonicMs, type MonotonicMs } from '../machine/units.js';

export interface Alarms {
  /** The next id for an item that can have an alarm. Ids are never reused. */
  nextNumber: number;
  /** The deadlines, each with the number of its item. A replaced alarm stays in the heap, and its actor ignores it when it is due. */
  alarms: DeadlineHeap | undefined;
}

export const NO_ALARMS: Readonly<Alarms> = { nextNumber: 0, alarms: undefined };

export function newNumber(own: Alarms): number {
  const number = own.nextNumber;
  own.nextNumber = number + 1;
  return number;
}

/** Sets an alarm for the item with this number. Does nothing if `at` is undefined. */
export function setAlarm(own: Alarms, number: number, at: number | undefined): void {
  if (at !== undefined) own.alarms = addDeadline(own.alarms, monotonicMs(at), number);
}

/**
 * Removes and returns the alarms that are due. An alarm that is set while these are handled waits for the next turn, even if it
 * is already due. Otherwise a script that pauses would continue at once.
 */
export function takeDue(own: Alarms, now: MonotonicMs): readonly Pick<DeadlineHeap, 'id' | 'at'>[] {
  const due: Pick<DeadlineHeap, 'id' | 'at'>[] = [];
  for (; own.alarms !== undefined && own.alarms.at <= now; own.alarms = dropEarliest(own.alarms))
    due.push(own.alarms);
  return due;
}

/** A heap of this rank has at least 127 alarms. */
const MANY_ALARMS_RANK = 7;

/**
 * Drops obsolete alarms from the top of a large heap. Under load nearly all alarms belong to finished work, and each would cost
 * memory and an empty turn.
 */
export function withoutSpentAlarms(
  heap: DeadlineHeap | undefined,
  isNeeded: (id: number, at: MonotonicMs) => boolean,
): DeadlineHeap | undefined {
  if (heap === undefined || heap.rank < MANY_ALARMS_RANK) return heap;
  let alarms: DeadlineHeap | undefined = heap;
  while (alarms !== undefined && !isNeeded(alarms.id, alarms.at)) alarms = dropEarliest(alarms);
  return alarms;
}
