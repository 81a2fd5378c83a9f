/** Keeps the sessions of a node within `sessionBytes`. A session is aborted if its next operation does not fit. */

import { radixGet } from '../../collections/radix-array.js';
import { valueBytesIn } from '../../operations/operation.js';
import type { LockNeed } from '../../operations/transaction-command.js';
import type { SessionOperation } from '../../transactions/calls.js';
import type { SessionState } from '../../transactions/session-state.js';
import { heldBy, mayHold, withHolding } from '../holdings.js';
import type { Turn } from '../turn.js';
import type { Coordinator } from './state.js';

/** The heap that a session needs for one key, range, lock or operation. */
const ENTRY_BYTES = 400;

/** Counts an operation before it runs. Returns the reason for an abort if there is no room for it. */
export function whyNoRoom(
  { limits, options }: Turn,
  own: Coordinator,
  number: number,
  operation: SessionOperation,
): string | undefined {
  const session = radixGet(own.sessions, number);
  if (session?.phase.type !== 'Open') return undefined;
  const share = limits.sessionBytes;
  // A session keeps the name of each key that it has used. `stagedBytes` has only those that it has written.
  const name = 'key' in operation ? operation.key.length : bytesOfLockNames(session, operation);
  const value = operation.type === 'Set' ? valueBytesIn(operation) : 0;
  const weight = share / (options.sessionValueBytes ?? share);
  const staged = Math.ceil(weight * (session.stagedBytes + value));
  const bytes = Math.max(heldBy(own.holdings, number), bytesOf(session) + staged) + name;
  if (!mayHold(own.holdings, number, bytes, share))
    return `overloaded: the transactions on this node have used up their ${share} bytes of memory`;
  own.holdings = withHolding(own.holdings, number, bytes, share);
  return undefined;
}

function bytesOfLockNames({ waits }: SessionState, operation: SessionOperation): number {
  // A session that waits for its locks repeats the operation.
  if (operation.type !== 'LockInTransaction' || waits !== undefined) return 0;
  return [operation.need, ...(operation.also ?? [])].reduce((sum, need) => sum + lengthOf(need), 0);
}

function lengthOf(need: LockNeed): number {
  if (need.type === 'KeyLock') return need.key.length;
  if (need.type === 'PrefixLock') return need.prefix.length;
  return need.prefix.length + (need.from?.key.length ?? 0) + (need.to?.key.length ?? 0);
}

function bytesOf({ keys, ranges, locks, operations }: SessionState): number {
  return ENTRY_BYTES * (keys.size + ranges.size + locks.size + operations.size);
}
