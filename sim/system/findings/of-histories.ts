/** The rules for history files and explorations. */

import type { Rules } from './kinds.js';

export const OF_HISTORIES = {} as const satisfies Rules;
