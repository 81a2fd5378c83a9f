/** The rules that judge a whole sweep, or the definition of any form of system. */

import type { Rules } from './kinds.js';

export const OF_SWEEPS = {
  'a check is never called': 'untested',
} as const satisfies Rules;
