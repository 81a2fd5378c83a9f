/** A rate limiter: at most five permits in any minute. Use one id for each user. */

import * as fc from 'fast-check';
import { defineEntity } from 'wavetank/client';

/** The bug: it counts by calendar minute, so twice the limit passes when a minute ends. */
const PLANTED_BUG: boolean = true;

const LIMIT = 5;
const WINDOW_MS = 60_000;

interface Limiter {
  /** When each permit of the last minute was given. */
  readonly given: readonly number[];
}

export const rateLimiter = defineEntity<Limiter, { readonly permits: number }, boolean>({
  name: 'rate-limiter',
  initial: { given: [] },

  receive(limiter, { permits }, { now, reply }) {
    if (!Number.isInteger(permits) || permits < 1)
      throw new Error('permits must be a whole number of 1 or more');
    limiter.given = limiter.given.filter((at) => at > now - WINDOW_MS);
    const counted = PLANTED_BUG ? limiter.given.filter((at) => at >= now - (now % WINDOW_MS)) : limiter.given;
    if (counted.length + permits > LIMIT) return reply(false);
    for (let i = 0; i < permits; i += 1) limiter.given.push(now);
    reply(true);
  },

  messages: fc.record({ permits: fc.integer({ min: 1, max: 3 }) }),
  always: {
    'no minute has more permits than the limit': ({ given }, { now }) =>
      given.filter((at) => at > now - WINDOW_MS).length <= LIMIT,
  },
});
