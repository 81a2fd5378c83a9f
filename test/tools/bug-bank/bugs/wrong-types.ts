/** Mistakes by which a client accepts input of a wrong type, by the test file that finds them. */

import { bugsOf, edit, type Bug } from './bug.js';

const bug = bugsOf('runtime');

export const WRONG_TYPES: Readonly<Record<string, readonly Bug[]>> = {
  'test/runtime-node/store/client/wrong-types.test.ts': [
    bug(
      'value-of-any-type',
      'a number as the value of a key reaches the core, and stops an embedded node',
      edit('runtime-node/store/client/checked-calls.ts', 'set: [TEXT, VALUE, SET]', 'set: [TEXT, ANY, SET]'),
    ),
    bug(
      'undefined-condition-dropped',
      'a write whose ifRevision is undefined has no condition',
      edit('runtime-node/store/client/argument-checks.ts', '{ seesUndefined: true }', '{}'),
    ),
  ],
};
