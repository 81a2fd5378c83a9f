/** Mistakes by which a node drops a part of a request or of its answer. */

import { bugsOf, edit, type Bug } from './bug.js';

const bug = bugsOf('state machine');
const ofSessions = bugsOf('transactions');

export const WHOLE_ANSWERS: readonly Bug[] = [
  bug(
    'delete-ignores-its-condition',
    'a deletion or an extension takes effect although its condition does not hold',
    edit(
      'core/partition/keys.ts',
      'conditions !== undefined && !conditionsHold(conditions, foundAs(current))',
      'false',
    ),
  ),
  ofSessions(
    'session-delete-ignores-its-condition',
    'a session checks only the conditions of sets',
    edit(
      'core/transactions/key-view.ts',
      'const conditions = conditionsIn(operation);',
      "const conditions = operation.type === 'Set' ? operation : undefined;",
    ),
  ),
];
