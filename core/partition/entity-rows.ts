/** The rows of entities in a partition (`keys/row-keys.ts`). They are ordinary keys, which change in the same entry as their record. */

import { added } from '../collections/list.js';
import { mapForEach, mapGet } from '../collections/ordered-map.js';
import { ROWS_AT_ONCE, rowsOf } from '../keys/row-keys.js';
import type { Operation, RowWrite } from '../operations/command.js';
import { isEntityKey } from '../operations/entity-command.js';
import { SetFlag, type KeyValueWrite } from '../operations/key-value-command.js';
import type { Stamped } from '../operations/log-entry.js';
import type { Change, Contents } from './contents.js';
import { NEVER_WRITTEN } from './key-entry.js';
import { writeKey } from './keys.js';
import { isLive } from './mvcc/key-history.js';
import type { Moment } from './transactions/two-phase-commit.js';

/** A write that an entry has executed: one of its operations, or a row. */
export interface ExecutedWrite extends Pick<Change, 'outcome'> {
  readonly pages: Change['pages'];
  readonly command: Stamped;
}

/** A step of an erasure: the next living rows of an entity that is deleted. Undefined for none, and for any other operation. @throws PageFault */
export function rowsToErase(contents: Contents, operation: Operation): readonly RowWrite[] | undefined {
  if (operation.type !== 'Delete' || operation.erases !== true || !isEntityKey(operation.key))
    return undefined;
  const record = mapGet(contents.keys, operation.key);
  if (record !== undefined && isLive(record)) return undefined;
  const prefix = rowsOf(operation.key);
  const rows: RowWrite[] = [];
  mapForEach(
    contents.keys,
    (key, entry) =>
      key.startsWith(prefix) && (!isLive(entry) || rows.push({ key, value: null }) < ROWS_AT_ONCE),
    prefix,
  );
  return rows.length === 0 ? undefined : rows;
}

/** @param applying gets each row. */
export function writeRows(
  before: Contents,
  { index, command: { requestId, basis, stampedAt }, apart: given }: Moment,
  rows: readonly RowWrite[],
  applying: { executed: readonly ExecutedWrite[] },
): Contents {
  // A separated value is named by the index of its entry, and that name is the record's.
  const apart = { ...given, separateFrom: Number.POSITIVE_INFINITY };
  let contents = before;
  for (const { key, value } of rows) {
    const operation: KeyValueWrite =
      value === null
        ? { type: 'Delete', key }
        : {
            type: 'Set',
            key,
            value,
            flags: SetFlag.none,
            compareValue: null,
            compareRevision: NEVER_WRITTEN,
          };
    const command = { requestId, basis, stampedAt, operation };
    const { contents: after, outcome, pages } = writeKey(contents, index, command, operation, apart);
    contents = after;
    applying.executed = added(applying.executed, { command, outcome, pages });
  }
  return contents;
}
