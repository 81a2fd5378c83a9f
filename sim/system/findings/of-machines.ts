/** The rules for machines, replicated services, entities and workflows. */

import type { Rules } from './kinds.js';

export const OF_MACHINES = {} as const satisfies Rules;
