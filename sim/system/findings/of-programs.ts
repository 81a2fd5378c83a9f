/** The rules for programs and their comparison. */

import type { Rules } from './kinds.js';

/** What a trial of the comparison can show. `sim/tester/comparison/verdict.ts` describes the advice. */
export const OF_TRIALS = {
  race: 'broken',
  'half done': 'broken',
  'answered but not done': 'broken',
  'done twice': 'broken',
  'retry doubles': 'broken',
  'no program throws': 'broken',
  'error in overlap': 'broken',
  'swallowed error': 'broken',
  'ignored write': 'broken',
  'forgotten call': 'broken',
  'overtaken job': 'broken',
  'torn rows': 'broken',
  deadlock: 'advice',
  'both succeed': 'advice',
  'refused but done': 'advice',
  'mixed orders': 'advice',
  'random rows': 'advice',
  'side data': 'advice',
  'half done until retry': 'advice',
  'retry fails': 'advice',
  'unconfirmed write': 'advice',
  'wrong for a while': 'advice',
  'lost job': 'advice',
  'failed call': 'advice',
  'fault as refusal': 'advice',
  'undone write': 'advice',
} as const satisfies Rules;

const OF_RUNS = {
  'no server error without a fault': 'broken',
  'the service answers': 'broken',
  'a check is given up': 'untested',
  'the recorded tables are not loaded': 'untested',
  'a program exits often': 'untested',
  // Correct programs leave a start without their database to their supervisor. If they do not come back, the run fails.
  'a start fails': 'advice',
  'no data is sent': 'advice',
  'a port is closed': 'advice',
  'a body is not parsed': 'advice',
  'a call was not recorded': 'advice',
  'a real secret is read': 'advice',
  'the simulator differs from Node': 'advice',
  'a database gets no statement': 'advice',
  'a query always has a row': 'advice',
  'only default properties': 'advice',
} as const satisfies Rules;

/** If one of these leaves a route or a scenario uncompared, the comparison reports that as a gap of its own. */
const OF_COMPARISONS = {
  'nothing was compared': 'advice',
  'an entry matches nothing': 'advice',
  'the schema differs from the recording': 'advice',
  'a route replays in part': 'advice',
  'slow jobs are not compared': 'advice',
} as const satisfies Rules;

export const OF_PROGRAMS: typeof OF_TRIALS & typeof OF_RUNS & typeof OF_COMPARISONS = {
  ...OF_TRIALS,
  ...OF_RUNS,
  ...OF_COMPARISONS,
};
