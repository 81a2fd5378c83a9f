import fc from 'fast-check';
import { it } from 'vitest';
import { defined } from '../../../support/defined.js';
import { runs } from '../../../support/tiers.js';
import { expectPlainResults, FORMS, type Step } from './hosts.js';
import { OPERATIONS, slotsIn, VALUES, type Slot, type State } from './table.js';

/** A message cannot carry the first. The second would take most of the time. */
const NAMES = Object.keys(VALUES).filter((name) => name !== 'a Float64Array' && name !== 'a long list');

const value = fc.constantFrom(...NAMES);
/** Each number chooses a part of the value that the numbers before it have reached. */
const path = fc.array(fc.nat(5), { minLength: 1, maxLength: 3 });
/** The number chooses among the operations that fit the value. */
const action = fc.record({ operation: fc.nat(999), here: path, other: path });
const step = fc.record({ given: value, actions: fc.array(action, { minLength: 1, maxLength: 4 }) });
const steps = fc.array(fc.oneof({ arbitrary: step, weight: 5 }, fc.constant('restart' as const)), {
  minLength: 1,
  maxLength: 8,
});

function slotAt(state: State, numbers: readonly number[]): Slot {
  let slot: Slot = { get: () => state, set: () => undefined };
  for (const number of numbers) {
    const slots = slotsIn(slot.get());
    slot = slots[number % slots.length] ?? slot;
  }
  return slot;
}

const valueOf = (name: string): unknown => defined(VALUES[name])();

function stepOf(drawn: typeof step extends fc.Arbitrary<infer Drawn> ? Drawn : never): Step {
  return {
    given: valueOf(drawn.given),
    handler(state, given, say) {
      for (const { operation, ...paths } of drawn.actions) {
        const [here, other] = [slotAt(state, paths.here), slotAt(state, paths.other)];
        const fitting = Object.values(OPERATIONS).filter(({ fits }) => fits(here.get()));
        defined(fitting[operation % fitting.length]).run(here.get(), { here, other, given, say });
      }
      say(state);
    },
  };
}

it.each(Object.entries(FORMS))('%s gives the results of plain JavaScript for any operations', (_, form) => {
  fc.assert(
    fc.property(fc.tuple(value, value, value), steps, ([a, b, c], drawn) => {
      const fill: Step = {
        given: 0,
        handler: (state) => void Object.assign(state, { a: valueOf(a), b: valueOf(b), c: valueOf(c) }),
      };

      expectPlainResults(form, [fill, ...drawn.map((one) => (one === 'restart' ? one : stepOf(one)))]);
    }),
    { numRuns: runs(3_000) },
  );
});
