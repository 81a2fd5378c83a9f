/** Mistakes by which a node drops a part of a request or of its answer. */

import { bugsOf, edit, under, type Bug } from './bug.js';

const bug = bugsOf('state machine');
const ofPort = bugsOf('runtime');
const ofSessions = bugsOf('transactions');

const PORT = 'runtime-node/store/service/calls/range.ts';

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
  under(
    'runtime',
    ofPort(
      'listing-is-cut-in-silence',
      'the client port cuts the keys of a bucket at its limit, and answers as if they were all',
      edit(
        PORT,
        'return tooLarge(`the bucket has more than ${listingRows} keys`);',
        'return { ...done, items: done.items.slice(0, listingRows) };',
      ),
    ),
  ),
  under(
    'runtime',
    ofPort(
      'bucket-has-foreign-keys',
      'the client port reads the name of a bucket as a plain prefix within its partition',
      edit(PORT, 'place === undefined ? scanOfBucket(prefix) : { prefix, ...place }', '{ prefix, ...place }'),
    ),
  ),
  ofSessions(
    'script-listing-is-cut',
    'a script gets the first keys of a long listing, as if they were all',
    edit(
      'core/transactions/script-operations.ts',
      "{ type: 'Stopped', code: ScriptCode.invalidInput, reason: why }",
      "{ type: 'Answered', code: ScriptCode.got, entries: all.slice(0, asked.limit) }",
    ),
  ),
  bug(
    'bucket-has-nested-keys',
    'the scan of a bucket shows the keys of nested buckets',
    edit(
      'core/keys/partition-of-key.ts',
      '{ prefix: prefixOfBucket(name), inRange: true }',
      '{ prefix: prefixOfBucket(name) }',
    ),
  ),
  ofSessions(
    'bucket-validated-with-nested-keys',
    'a change in a nested bucket aborts a transaction that has read the outer one',
    edit(
      'core/partition/transactions/observations.ts',
      'range.inBucket !== true || isOfBucket(key, range.prefix)',
      "key !== ''",
    ),
  ),
  bug(
    'cancel-after-again-is-silent',
    'a second cancellation gives no warning while one with `again` waits for the end of a clean-up',
    edit(
      'core/workflows/control.ts',
      'handling.run.cancels === undefined ? undefined : steps[0]',
      'undefined',
    ),
  ),
];
