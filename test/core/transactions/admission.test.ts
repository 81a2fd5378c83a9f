import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { monotonicMs } from '../../../core/machine/units.js';
import {
  advance,
  arrive,
  freePlace,
  nextRefusal,
  NONE_ADMITTED,
  type AdmissionState,
  type AdmissionLimits,
  type Queued,
} from '../../../core/transactions/admission.js';
import { TRANSACTION_PRIORITIES, type TransactionPriority } from '../../../core/transactions/calls.js';

const SETTINGS: AdmissionLimits = { ceiling: 2, reserved: 1, agingMs: 1_000, maxQueued: 4 };

function queued(number: number, priority: TransactionPriority = 'normal', since = 0, until = 5_000): Queued {
  return { number, priority, since: monotonicMs(since), until: monotonicMs(until) };
}

function admit(admission: AdmissionState, each: Queued, settings = SETTINGS): AdmissionState {
  const arrival = arrive(admission, settings, each);
  if (arrival.type === 'Refused') throw new Error(arrival.reason);
  return arrival.admission;
}

describe('the admission of transactions', () => {
  it('lets everybody pass without a ceiling', () => {
    const settings = { ...SETTINGS, ceiling: 0 };
    let admission = NONE_ADMITTED;
    for (let i = 0; i < 100; i += 1) admission = admit(admission, queued(i), settings);
    expect(admission.open).toBe(100);
  });

  it('keeps places for what is urgent, which ordinary work never takes, however long it waits', () => {
    let admission = admit(NONE_ADMITTED, queued(1));
    admission = admit(admission, queued(2, 'normal', 0, 1e6));
    expect(admission).toMatchObject({ open: 1, ordinary: 1 });
    expect(advance(admission, SETTINGS, monotonicMs(100_000)).admitted).toEqual([]);
    expect(arrive(admission, SETTINGS, queued(3, 'high'))).toMatchObject({ type: 'Admitted' });
  });

  it('serves the more urgent first, and of the same the earlier', () => {
    let admission = admit(NONE_ADMITTED, queued(1));
    admission = admit(admission, queued(2, 'low'));
    admission = admit(admission, queued(3, 'normal'));
    admission = admit(admission, queued(4, 'normal'));
    const { admitted } = advance(freePlace(admission, 'normal'), SETTINGS, monotonicMs(10));
    expect(admitted.map(({ number }) => number)).toEqual([3]);
  });

  it('moves up those who wait long, to high at most', () => {
    let admission = admit(NONE_ADMITTED, queued(1));
    admission = admit(admission, queued(2, 'background'));
    admission = admit(admission, queued(3, 'normal', 1_900));
    const { admitted } = advance(freePlace(admission, 'normal'), SETTINGS, monotonicMs(3_000));
    expect(admitted.map(({ number }) => number)).toEqual([2]);
  });

  it('turns away whom the line cannot take, and who has waited long enough', () => {
    let admission = admit(NONE_ADMITTED, queued(0));
    for (let i = 1; i <= 4; i += 1) admission = admit(admission, queued(i, 'normal', 0, 100 * i));
    expect(arrive(admission, SETTINGS, queued(9))).toMatchObject({ type: 'Refused' });
    expect(nextRefusal(admission)).toBe(100);
    const { refused } = advance(admission, SETTINGS, monotonicMs(200));
    expect(refused.map(({ number }) => number)).toEqual([1, 2]);
  });

  it('never has more under way than it may, nor ordinary work in the places that are kept', () => {
    const step = fc.record({
      what: fc.constantFrom('arrive', 'leave', 'wait'),
      priority: fc.constantFrom(...TRANSACTION_PRIORITIES),
      ms: fc.nat(2_000),
    });
    fc.assert(
      fc.property(fc.array(step, { maxLength: 80 }), fc.integer({ min: 1, max: 4 }), (steps, ceiling) => {
        const settings: AdmissionLimits = { ceiling, reserved: 1, agingMs: 500, maxQueued: 5 };
        let admission = NONE_ADMITTED;
        let now = 0;
        let number = 0;
        const underWay: TransactionPriority[] = [];
        for (const { what, priority, ms } of steps) {
          if (what === 'wait') now += ms;
          if (what === 'leave') {
            const leaving = underWay.shift();
            if (leaving !== undefined) admission = freePlace(admission, leaving);
          }
          if (what === 'arrive') {
            number += 1;
            const arrival = arrive(admission, settings, queued(number, priority, now, now + 3_000));
            if (arrival.type !== 'Refused') admission = arrival.admission;
            if (arrival.type === 'Admitted') underWay.push(priority);
          }
          const moved = advance(admission, settings, monotonicMs(now));
          admission = moved.admission;
          for (const each of moved.admitted) underWay.push(each.priority);
          const ordinary = underWay.filter((each) => each !== 'high' && each !== 'critical').length;
          expect(admission.open).toBe(underWay.length);
          expect(admission.open).toBeLessThanOrEqual(ceiling);
          expect(ordinary).toBeLessThanOrEqual(ceiling - 1);
          expect(admission.queue.length).toBeLessThanOrEqual(5);
        }
      }),
    );
  });
});
