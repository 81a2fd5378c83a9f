/** Mistakes by which a repeated request takes effect twice. */

import { bugsOf, edit, type Bug } from './bug.js';

const ofClient = bugsOf('runtime');
const TABLE = 'core/operations/operation-table.ts';

export const RETRIES: readonly Bug[] = [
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
];
