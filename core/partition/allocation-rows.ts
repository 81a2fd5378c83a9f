/**
 * The allocations that a sequence keeps for idempotency keys. Each is a row: a reserved key that is placed like the sequence, and
 * written in the same log entry as the reservation. So it is paged, backed up and restored like any key, and a call costs the same
 * however many there are. The leader removes expired rows (`actors/key-values/expired-replies.ts`).
 *
 * A row's key has the creation time of its sequence. So a sequence that is deleted and created again finds none of the old rows.
 */

import { mapForEach } from '../collections/ordered-map.js';
import { utf8Bytes, utf8Text } from '../data/utf8.js';
import { expiryOfReply, repliesOfSequence } from '../keys/row-keys.js';
import { assert } from '../machine/assert.js';
import type { RowWrite } from '../operations/command.js';
import type { SequenceAllocation, SequenceRecord } from '../operations/sequence-command.js';
import type { Contents } from './contents.js';
import { KEYED_ALLOCATION_MS } from './sequence-block.js';

function prefixOf({ name, createdAt: { wall, counter, node } }: SequenceRecord, key: string): string {
  return repliesOfSequence(name, `${wall}.${counter}.${node}:${key}`);
}

export function allocationRow(
  record: SequenceRecord,
  key: string,
  { start, end, count, revision }: SequenceAllocation,
  nowMs: number,
): RowWrite {
  return {
    key: prefixOf(record, key) + String(nowMs + KEYED_ALLOCATION_MS),
    value: utf8Bytes(`${start} ${end} ${count} ${revision}`),
  };
}

/**
 * The allocation of an idempotency key, unless it has expired before `nowMs`. It visits all rows of that key, and so also the place
 * of a new one. @throws PageFault
 */
export function keptAllocation(
  { keys }: Contents,
  record: SequenceRecord,
  key: string,
  nowMs: number,
): SequenceAllocation | undefined {
  const prefix = prefixOf(record, key);
  let found: SequenceAllocation | undefined;
  mapForEach(
    keys,
    (row, { value }) => {
      if (!row.startsWith(prefix)) return false;
      if (expiryOfReply(row) >= nowMs) found = allocationIn(row, value);
      return true;
    },
    prefix,
  );
  return found;
}

function allocationIn(row: string, value: unknown): SequenceAllocation {
  const numbers = value instanceof Uint8Array ? (utf8Text(value) ?? '').split(' ').map(Number) : [];
  assert(
    numbers.length === 4 && numbers.every(Number.isSafeInteger),
    () => `the row ${row} has no allocation of a sequence`,
  );
  const [start, end, count, revision] = numbers as [number, number, number, number];
  return { start, end, count, revision };
}
