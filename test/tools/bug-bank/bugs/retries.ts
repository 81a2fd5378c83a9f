/** Mistakes by which a repeated request takes effect twice. */

import { bugsOf, edit, under, type Bug } from './bug.js';

const ofClient = bugsOf('runtime');
const bug = bugsOf('node');
const GATEWAY = 'core/actors/gateway/gateway.ts';
const TABLE = 'core/operations/operation-table.ts';

export const RETRIES: readonly Bug[] = [
  under(
    'runtime',
    ofClient(
      'lock-requests-without-id',
      'the client acquires and extends a lock without an operation id, so a late attempt counts as a new request',
      ...['AcquireLock', 'ExtendLock'].map((type) =>
        edit(
          TABLE,
          `${type}: row('lock', 'write', 'resource', 'once'`,
          `${type}: row('lock', 'write', 'resource', 'again'`,
        ),
      ),
    ),
  ),
  bug(
    'forgotten-request-counts-as-new',
    'a node ignores the mark of a write, so a repetition whose retry record is gone runs again',
    edit(GATEWAY, 'requestId === undefined ? undefined : request.mark', 'undefined'),
  ),
  bug(
    'refusal-of-other-mark-taken',
    'a write with a fresh mark fails with the late refusal of its attempt without one',
    edit('core/actors/gateway/gateway.ts', 'result.refusedBasis !== basisToSend(request)', 'false'),
  ),
  bug(
    'joined-write-ignores-mark',
    'a write in a batch is executed although the retry records since its mark are gone',
    edit(
      'core/partition/joined-writes.ts',
      'operation === undefined || isTooOld ||',
      'operation === undefined ||',
    ),
  ),
  bug(
    'mark-renewed-in-doubt',
    'a call takes a fresh mark although an earlier attempt may have taken effect',
    edit('core/operations/marked-call.ts', 'if (this.inDoubt === 0) this.mark =', 'this.mark ='),
  ),
  bug(
    'sequence-row-not-read',
    'a sequence gives new values for an idempotency key whose allocation is in a row',
    edit('core/partition/allocation-rows.ts', 'expiryOfReply(row) >= nowMs', 'nowMs < 0'),
  ),
];

export const RETRIES_BY_TEST: Readonly<Record<string, readonly Bug[]>> = {
  'test/core/node/entity-rows.test.ts': [
    bug(
      'reply-behind-expired-ones',
      'an entity reads only the first page of the replies to an idempotency key, and handles the message again',
      edit('core/actors/entities/results.ts', 'row === undefined && page.hasMore', 'page.hasMore === null'),
    ),
  ],
};
