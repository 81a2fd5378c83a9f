/** The rules that judge a whole sweep, or the definition of any form of system. */

import type { Rules } from './kinds.js';

export const OF_SWEEPS = {
  'a check is never called': 'untested',
  'a check saw nothing': 'untested',
  'a check reads a missing field': 'untested',
  'a check lists a Map as an object': 'untested',
  'a check compares with a misspelt text': 'untested',
  'a check compares NaN': 'untested',
  'a check reports nothing': 'untested',
  'a check names an unknown request': 'untested',
  'a check is switched off': 'untested',
  'a condition is never met': 'untested',
  'a goal is never reached': 'untested',
  'too few requests succeeded': 'untested',
  'a final request is never sent': 'untested',
  'too little was compared': 'untested',
  'every run ends early': 'untested',
  'a condition is not met yet': 'advice',
  'a request is left out': 'advice',
  'a request never succeeded': 'advice',
  'a query saw no write': 'advice',
  'an entry of accept does not fit': 'advice',
  'no run has shown it': 'advice',
} as const satisfies Rules;
