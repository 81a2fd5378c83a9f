/**
 * The idempotency keys whose replies were dropped for lack of room (`sessions.ts`). Each has the reading of the service's clock at that
 * moment, and stays for `idempotencyKeyMs` from then on. A retry is then refused, and not applied again.
 */

import { rowAfter, withoutRow, type Table } from './table.js';

export const DEFAULT_KEY_MS = 86_400_000;
/** Begins the id of a session that stands for an idempotency key of all users. Only cluster versions before 9 store those. */
export const SHARED_KEY_PREFIX = 'k';
const USER_KEY_PREFIX = 'u';
/** So that the first entry after a quiet day stays cheap. */
const ENDED_AT_ONCE = 256;

export interface UsedKeys {
  readonly table: Table;
  /** How many keys were dropped before their time. */
  readonly droppedEarly: number;
}

export interface KeyLimits {
  readonly maxKeyBytes: number;
  /** A full table refuses new keys. Only an entry of a release before 0.8.0 lacks this time while there are keys, and the oldest then go instead. */
  readonly keyMs?: number | undefined;
}

/** The id of the session that stands for this user's key. The length keeps the two texts apart. */
export function idOfKey(user: string, key: string): string {
  return `${USER_KEY_PREFIX}${user.length} ${user}${key}`;
}

export function isKey(id: string): boolean {
  return id.startsWith(USER_KEY_PREFIX) || id.startsWith(SHARED_KEY_PREFIX);
}

export function withoutEnded(keys: UsedKeys, clockMs: number, { maxKeyBytes, keyMs }: KeyLimits): UsedKeys {
  let { table, droppedEarly } = keys;
  for (let count = 0, row = rowAfter(table, ''); row !== undefined; count += 1, row = rowAfter(table, '')) {
    const hasEnded = clockMs - Number(row.value) > (keyMs ?? DEFAULT_KEY_MS);
    const lacksRoom = keyMs === undefined && table.bytes > maxKeyBytes;
    if (!lacksRoom && !(hasEnded && count < ENDED_AT_ONCE)) break;
    if (!hasEnded) droppedEarly += 1;
    table = withoutRow(table, row.key);
  }
  return table === keys.table ? keys : { table, droppedEarly };
}
