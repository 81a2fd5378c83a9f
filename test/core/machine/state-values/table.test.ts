import { describe, expect, it } from 'vitest';
import { runs, standard } from '../../../support/tiers.js';
import { defined } from '../../../support/defined.js';
import { expectPlainResults, FORMS, type Step } from './hosts.js';
import { OPERATIONS, slotsIn, VALUES, type Operation, type Slot, type State } from './table.js';

/** Each gives the value of the field `a` that holds a value at that place. */
const PLACES: Readonly<Record<string, (value: unknown) => unknown>> = {
  'in a field': (value) => value,
  'in a list': (value) => [value],
  'in a Map': (value) => new Map([['key', value]]),
};

const fieldOf = (state: State, name: 'a' | 'b'): Slot => defined(slotsIn(state)[name === 'a' ? 0 : 1]);

function stepsOf(value: () => unknown, place: string, { fits, run }: Operation): (Step | 'restart')[] {
  const put: Step = { given: 0, handler: (state) => void (state.a = defined(PLACES[place])(value())) };
  const operate: Step = {
    given: { list: [{ n: 1 }], at: new Date(5), data: Uint8Array.of(5), map: new Map([[1, [1]]]) },
    handler(state, given, say) {
      const here = place === 'in a field' ? fieldOf(state, 'a') : slotsIn(state.a)[0];
      if (here !== undefined && fits(here.get()))
        run(here.get(), { here, other: fieldOf(state, 'b'), given, say });
    },
  };
  const both: Step = {
    ...operate,
    handler: (...given) => [put, operate].forEach((one) => one.handler(...given)),
  };
  return [put, operate, operate, 'restart', operate, both, operate];
}

describe.each(Object.entries(FORMS))('%s', (_, form) => {
  standard.it.each(Object.entries(VALUES))(
    'treats %s as plain JavaScript does, or fails the step',
    (__, value) => {
      for (const [name, operation] of Object.entries(OPERATIONS))
        for (const place of operation.fits(value()) ? Object.keys(PLACES).slice(0, runs(3, 1)) : [])
          expect(
            () => expectPlainResults(form, stepsOf(value, place, operation)),
            `${name}, ${place}`,
          ).not.toThrow();
    },
  );

  it.each(['a Date', 'bytes', 'a Buffer', 'a Map of dates and bytes', 'a Set of objects'])(
    'refuses no change inside %s',
    (name) => {
      const steps = stepsOf(
        defined(VALUES[name]),
        'in a field',
        defined(OPERATIONS['say between two changes']),
      );

      expect(expectPlainResults(form, steps)).toBe(0);
    },
  );

  it('names a value that it cannot store', () => {
    const step: Step = { given: 0, handler: (state) => void (state.a = Float64Array.of(1)) };

    expect(() => form.open().step(step)).toThrow('.a is an instance of Float64Array; use plain objects');
  });

  it('gives no empty clone of a Map', () => {
    const steps = stepsOf(defined(VALUES['a Map']), 'in a field', defined(OPERATIONS['structuredClone']));

    expect(expectPlainResults(form, steps) > 0).toBe(form.refusals.length > 0);
  });
});
