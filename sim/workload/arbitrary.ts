/** Draws plain data from a user's arbitrary of fast-check. */

import { sample, type Arbitrary } from 'fast-check';
import { readValue, writeValue } from '../../core/data/tagged-json.js';

/** The number of seeds from which one is drawn for a value. */
export const SEEDS = 0x4000_0000;

/** Requests and commands are plain data, so they have no functions. */
export function isArbitrary(value: unknown): value is Arbitrary<unknown> {
  return typeof (value as Partial<Arbitrary<unknown>> | null | undefined)?.generate === 'function';
}

/** Each value is a copy, as it would arrive over the network. */
export function drawValues(arbitrary: Arbitrary<unknown>, seed: number, count: number): readonly unknown[] {
  return sample(arbitrary, { seed, numRuns: count }).map((value) =>
    readValue(writeValue(value, 'its value')),
  );
}
