/** The conditions of a write. They apply to a single write and within a transaction. */

import type { KeptValue } from '../operations/entries.js';
import { SetFlag, type WriteConditions } from '../operations/key-value-command.js';
import { keptEquals } from './value-reference.js';

/** The state of a key before a write. */
export interface Found {
  readonly exists: boolean;
  /** The revision of the newest version, which may be a tombstone; -1 for a key that was never written. */
  readonly revision: number;
  /** Null if the key does not exist. */
  readonly value: KeptValue;
}

/** Whether all conditions hold; true if there are none. */
export function conditionsHold(conditions: WriteConditions, { exists, revision, value }: Found): boolean {
  const { flags } = conditions;
  if ((flags & SetFlag.ifExists) !== 0 && !exists) return false;
  if ((flags & SetFlag.ifNotExists) !== 0 && exists) return false;
  if ((flags & SetFlag.ifEqualToValue) !== 0 && !keptEquals(value, conditions.compareValue)) return false;
  return (flags & SetFlag.ifEqualToRevision) === 0 || revision === conditions.compareRevision;
}
