/**
 * Which operations a leader refuses when its disk has little free space (`minFreeDiskBytes`): those that add data.
 *
 * The remaining space is reserved for everything that ends or frees something: deletes, retention policies, releases and
 * extensions, the end of prepared transactions, changes of members, and checkpoints, after which the log is cut. A follower
 * accepts what its leader sends, so the leader refuses for it (`full-nodes.ts`).
 */

import { KeyValueCode, type Operation, type Outcome, type Work } from '../operations/command.js';
import { RETENTION_POLICIES_KEY } from '../operations/hold-command.js';

export const DISK_REMEDY =
  'Make the disk larger, or remove keys, entities and runs, limit their history with `wavetank retention set`, and run `wavetank compact`';

export function addsData(operation: Operation): boolean {
  switch (operation.type) {
    case 'Set':
      return operation.key !== RETENTION_POLICIES_KEY;
    case 'AcquireLock':
    case 'AcquireHold':
    case 'CreateSequence':
    case 'UpdateSequence':
    case 'ImportRange':
      return true;
    case 'Prepare':
    case 'CommitAtOnce':
      return operation.writes.some(({ type }) => type === 'Set');
    default:
      return false;
  }
}

/** Whether a leader may have refused the operation for want of space. */
export function isRefusalByDisk(operation: Work, { code }: Outcome): boolean {
  return operation.type !== 'Batch' && addsData(operation) && code === KeyValueCode.errored;
}
