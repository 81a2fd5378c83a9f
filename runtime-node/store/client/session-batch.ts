/**
 * Sets several keys in a session, either all or none.
 *
 * The conditions of all keys are checked before any key is written. They still hold at the writes, because a session is aborted
 * if a key that it has read changes.
 */

import { conditionsHold } from '../../../core/partition/conditions.js';
import type { CallOptions } from '../../service/client/call-options.js';
import { WavetankError } from '../../service/client/error.js';
import { setOperation, spaceOf } from './key-options.js';
import type { Keys } from './keys.js';
import type { SetItem } from './many-keys.js';

/** Whether `setAll` has written, and which items it has refused. */
export interface SetAllResult {
  readonly written: boolean;
  /** The items whose conditions do not hold. */
  readonly refused: readonly SetItem[];
}

type BatchKeys = Pick<Keys, 'get' | 'set'>;

/** @param rollback is called to end the session if only some of the keys could be written. */
export async function setAll(
  keys: BatchKeys,
  rollback: () => Promise<unknown>,
  items: readonly SetItem[],
  options: CallOptions = {},
): Promise<SetAllResult> {
  checkDistinct(items);
  const refused: SetItem[] = [];
  for (const item of items) if (!(await wouldSet(keys, item, options))) refused.push(item);
  if (refused.length > 0) return { written: false, refused };
  try {
    for (const { key, value, ...rest } of items) {
      const { written } = await keys.set(key, value, { ...options, ...rest });
      if (written) continue;
      const reason = `the session wrote "${key}" while the batch was running: await one before the other`;
      throw new WavetankError({ operation: 'SetAll', code: 'aborted', reason });
    }
  } catch (error) {
    await rollback();
    throw error;
  }
  return { written: true, refused };
}

function checkDistinct(items: readonly SetItem[]): void {
  const seen = new Set<string>();
  for (const { key, ephemeral = false } of items) {
    if (seen.has(`${ephemeral} ${key}`)) {
      const reason = `the key "${key}" is in the batch twice: keep one of its items`;
      throw new WavetankError({ operation: 'SetAll', code: 'invalidInput', reason });
    }
    seen.add(`${ephemeral} ${key}`);
  }
}

async function wouldSet(keys: BatchKeys, item: SetItem, options: CallOptions): Promise<boolean> {
  const { key } = item;
  const where = { ...options, ...spaceOf(item) };
  const found = await keys.get(key, where);
  // A read does not return the revision of a deleted key, but a refused set does. So this sends a set whose conditions can never
  // hold.
  const { revision } = found ?? (await keys.set(key, null, { ...where, ifExists: true, ifNotExists: true }));
  return conditionsHold(setOperation(key, item.value, item), {
    exists: found !== undefined,
    revision,
    value: found?.value ?? null,
  });
}
