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
  'checks share a name': 'advice',
  'goals share a name': 'untested',

  'different calls have different keys': 'broken',

  // Replicated services.
  'no command or read crashes': 'broken',
  'the state survives a snapshot': 'broken',
  'a migration gives every field': 'broken',
  'commands and reads stay within the limits': 'broken',
  'the state is full': 'advice',
  'a batch is too large': 'advice',
  'a read is not tried': 'advice',
  'a cost keeps growing': 'advice',

  // Workflows.
  'the input of a step changes': 'untested',
  'a finished step is used again': 'untested',
} as const satisfies Rules;
