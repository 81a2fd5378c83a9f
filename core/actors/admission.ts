/**
 * Admission control for the clients of a node: limits how many sessions and scripts run at a time.
 *
 * `core/transactions/admission.ts` decides. This file holds the waiting requests. It is unused if no limit is set.
 */

import {
  emptyRadixArray,
  radixDelete,
  radixGet,
  radixSet,
  type RadixArray,
} from '../collections/radix-array.js';
import { monotonicMs } from '../machine/units.js';
import {
  advance,
  arrive,
  freePlace,
  NONE_ADMITTED,
  type AdmissionState,
  type AdmissionLimits,
  type Queued,
} from '../transactions/admission.js';
import type { TransactionPriority } from '../transactions/calls.js';
import { newNumber, NO_ALARMS, setAlarm, type Alarms } from './alarms.js';
import type { NodeOptions } from '../settings/options.js';
import type { Turn } from './turn.js';

/** The admission state of an actor. An `Entrant` is a session or a script that waits for a slot to start. */
export interface Admissions<Entrant> extends Alarms {
  /** The number of running sessions or scripts, and the queue of those that wait. */
  admission: AdmissionState;
  waiting: RadixArray<Entrant>;
}

export const NO_ADMISSIONS: Readonly<Admissions<never>> = {
  ...NO_ALARMS,
  admission: NONE_ADMITTED,
  waiting: emptyRadixArray(),
};

type Limited = 'maxConcurrentSessions' | 'maxConcurrentScripts';

function settingsOf(options: NodeOptions, limit: Limited): AdmissionLimits {
  return {
    ceiling: options[limit],
    reserved: options.reservedSlots,
    agingMs: options.priorityAgingMs,
    maxQueued: options.maxQueuedAdmissions,
  };
}

export type Entry =
  /** The entrant may start. `admittedAs` is the priority of the slot that it holds; undefined if no limit is set. */
  | { readonly type: 'Admitted'; readonly admittedAs: TransactionPriority | undefined }
  | { readonly type: 'Queued' }
  | { readonly type: 'Refused'; readonly reason: string };

/** Asks for a slot for a session or a script. The entrant is admitted at once, queued for up to `waitMs`, or refused. */
export function enter<Entrant>(
  { options, now }: Turn,
  own: Admissions<Entrant>,
  limit: Limited,
  { priority, waitMs }: { readonly priority: TransactionPriority; readonly waitMs: number },
  entrant: Entrant,
): Entry {
  const settings = settingsOf(options, limit);
  if (settings.ceiling === 0) return { type: 'Admitted', admittedAs: undefined };
  const until = monotonicMs(now.monotonic + waitMs);
  const number = newNumber(own);
  const arrival = arrive(own.admission, settings, { number, priority, since: now.monotonic, until });
  if (arrival.type === 'Refused') {
    return { type: 'Refused', reason: `${arrival.reason} (maxQueuedAdmissions)` };
  }
  if (arrival.type !== 'Admitted' && waitMs === 0) {
    return { type: 'Refused', reason: `no place is free (${limit}), and admissionWait is 0` };
  }
  own.admission = arrival.admission;
  if (arrival.type === 'Admitted') return { type: 'Admitted', admittedAs: priority };
  own.waiting = radixSet(own.waiting, number, entrant);
  setAlarm(own, number, until);
  return { type: 'Queued' };
}

/** The entrants that may start now, and the entrants that have timed out. */
export interface Advanced<Entrant> {
  readonly admitted: readonly {
    readonly entrant: Entrant;
    readonly admittedAs: TransactionPriority;
  }[];
  readonly refused: readonly { readonly entrant: Entrant; readonly reason: string }[];
}

/** Admits waiting entrants. Called when a slot becomes free, or when a wait times out. */
export function moveUp<Entrant>(
  { options, now }: Turn,
  own: Admissions<Entrant>,
  limit: Limited,
): Advanced<Entrant> {
  const { admission, admitted, refused } = advance(own.admission, settingsOf(options, limit), now.monotonic);
  own.admission = admission;
  return {
    refused: refused.flatMap((each) => {
      const reason = `no place became free within ${each.until - each.since} ms`;
      return take(own, each).map((entrant) => ({ entrant, reason }));
    }),
    admitted: admitted.flatMap((each) =>
      take(own, each).map((entrant) => ({ entrant, admittedAs: each.priority })),
    ),
  };
}

function take<Entrant>(own: Admissions<Entrant>, { number }: Queued): readonly Entrant[] {
  const entrant = radixGet(own.waiting, number);
  own.waiting = radixDelete(own.waiting, number);
  return entrant === undefined ? [] : [entrant];
}

export function leave(own: Pick<Admissions<unknown>, 'admission'>, admittedAs: TransactionPriority): void {
  own.admission = freePlace(own.admission, admittedAs);
}
