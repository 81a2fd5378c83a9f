/** The conditions of a set. They apply to a single set and within a transaction. */

import type { KeptValue } from '../operations/entries.js';
import { SetFlag, type SetOperation } from '../operations/key-value-command.js';
import { keptEquals } from './value-reference.js';

/** The state of a key before a set. */
export interface Found {
  readonly exists: boolean;
  /** The revision of the newest version, which may be a tombstone; -1 for a key that was never written. */
  readonly revision: number;
  /** Null if the key does not exist. */
  readonly value: KeptValue;
}

/** Whether all conditions of the set hold; true for a set without conditions. */
export function conditionsHold(operation: SetOperation, { exists, revision, value }: Found): boolean {
  const { flags } = operation;
  if ((flags & SetFlag.ifExists) !== 0 && !exists) return false;
  if ((flags & SetFlag.ifNotExists) !== 0 && exists) return false;
  if ((flags & SetFlag.ifEqualToValue) !== 0 && !keptEquals(value, operation.compareValue)) return false;
  return (flags & SetFlag.ifEqualToRevision) === 0 || revision === operation.compareRevision;
}
