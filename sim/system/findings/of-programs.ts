/** The rules for programs and their comparison. */

import type { Rules } from './kinds.js';

export const OF_PROGRAMS = {} as const satisfies Rules;
