/** The source of a production node's time and randomness. Tests pass in their own. */

import { getRandomValues, randomBytes } from 'node:crypto';

import type { Clocks } from '../../../core/machine/machine.js';
import { monotonicMs, wallMs } from '../../../core/machine/units.js';

/** The clocks and the randomness that a host gives to its machine. */
export interface HostEnvironment {
  clocks(): Clocks;
  /** 32 fresh random bits, as an unsigned integer. */
  entropy(): number;
  /** A globally unique name for this run of the node. */
  incarnation(): string;
  /** Milliseconds until the monotonic clock shows `at`, rounded up; 0 when it has. */
  until(at: number): number;
}

/** Reading two clocks takes longer than this only if the process has stood still. */
const PAUSE_MS = 10;

/** Random words are fetched in batches of this size, because one call costs much more than one word. */
const WORDS = 256;

/** The `process.hrtime` in milliseconds at which this thread's `performance.now()` was 0. */
export function monotonicOrigin(): number {
  // The thread may be interrupted between two readings, so the smallest of several differences is the best.
  const differences = Array.from({ length: 8 }, () => {
    const shown = performance.now();
    return Number(process.hrtime.bigint()) / 1e6 - shown;
  });
  return Math.min(...differences);
}

/** @param origin the `monotonicOrigin` of another thread, so that this thread gets the same monotonic clock. */
export function realEnvironment(origin?: number): HostEnvironment {
  const ahead = origin === undefined ? 0 : monotonicOrigin() - origin;
  const words = new Uint32Array(WORDS);
  let next = WORDS;
  return {
    clocks() {
      const before = performance.now();
      const wall = Date.now();
      const after = performance.now();
      // A pause between the readings would look like a jump of the wall clock.
      const isPaused = after - before > PAUSE_MS;
      return {
        monotonic: monotonicMs(Math.floor(after + ahead)),
        wall: wallMs(isPaused ? Date.now() : wall),
      };
    },
    entropy() {
      if (next === WORDS) {
        getRandomValues(words);
        next = 0;
      }
      const word = words[next] ?? 0;
      next += 1;
      return word;
    },
    // The incarnation becomes part of every request id that a client did not choose itself, so it is short: 96 bits.
    incarnation: () => randomBytes(12).toString('base64url'),
    until: (at) => Math.max(0, Math.ceil(at - performance.now() - ahead)),
  };
}
