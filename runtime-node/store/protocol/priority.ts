/** The operations that pass new work under overload, in clients and in nodes. So does each request of an open transaction. */

import type { Operation } from '../../../core/operations/command.js';

const FIRST: ReadonlySet<string> = new Set<Operation['type']>([
  'Extend',
  'ExtendLock',
  'ReleaseLock',
  'RenewHold',
  'ReleaseHold',
]);

export function keepsOrEndsWork(operation: string): boolean {
  return FIRST.has(operation);
}
