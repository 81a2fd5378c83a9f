/** The rules of the commands that judge without a sweep: `check`, `explore`, `grade`, and the replay of a schedule. */

import type { Rules } from './kinds.js';

export const OF_COMMANDS = {
  'input is dropped': 'untested',
  'a field is unknown': 'untested',
  'nothing succeeded': 'untested',
  'nothing was read': 'untested',
  'no write has a value': 'untested',
  'the order of time is not known': 'untested',
  'the search gave up': 'untested',
  'the level needs no order of time': 'advice',
  'examples are left out': 'advice',
  'a client overlaps itself': 'advice',
  'a client goes on without an answer': 'advice',
  'failures are left out': 'advice',
  'failures count as answers': 'advice',
  'the initial value may differ': 'advice',
  'a check is not explored': 'untested',
  'no check is explored': 'untested',
  'a schedule has an unknown message': 'untested',
  'a run of a stage is undecided': 'untested',
} as const satisfies Rules;
