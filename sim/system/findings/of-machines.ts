/** The rules for machines, replicated services, entities and workflows. */

import type { Rules } from './kinds.js';

export const OF_MACHINES = {
  // The laws of lasting conditions. One that `assumes.lastingFaults` promises is a check of the author, and so fails its run.
  'leaders settle': 'untested',
  'sick is no worse than dead': 'untested',
  'a healthy majority is ready': 'untested',
  'the earlier rate returns': 'untested',
  'the clients cannot make a spike': 'untested',

  'a variable outside the state changes': 'untested',
  'a step compares objects by identity': 'advice',
} as const satisfies Rules;
