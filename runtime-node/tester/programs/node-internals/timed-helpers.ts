/** `util.debounce` and `util.throttle` are Node's own code on the simulated timers. */

import { sharedExports } from './net/node-code.js';

type Call = (...args: unknown[]) => unknown;

const helper =
  (name: string): Call =>
  (...args) =>
    (sharedExports(`internal/util/${name}`) as unknown as Call)(...args);

export const TIMED_HELPERS = { debounce: helper('debounce'), throttle: helper('throttle') };
