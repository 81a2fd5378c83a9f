/** The rules of the commands that judge without a sweep: `check`, `explore` and `grade`. */

import type { Rules } from './kinds.js';

export const OF_COMMANDS = {
  'a run of a stage is undecided': 'untested',
} as const satisfies Rules;
