/**
 * The rows of entities (workflow steps and outbox items, see `keys/row-keys.ts`). They are ordinary keys, which change in the
 * same log entry as the entity's record.
 */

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
import type { Moment } from './transactions/publish.js';

/** A write that an entry has executed: one of its operations, or a row. */
export interface ExecutedWrite extends Pick<Change, 'outcome'> {
  readonly pages: Change['pages'];
  readonly command: Stamped;
}

/**
 * The deletions for the next step of erasing an entity whose record is already deleted: up to `ROWS_AT_ONCE` of its live rows.
 * Undefined if no live row is left, or if the operation erases no entity. @throws PageFault
 */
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

/**
 * Sets or deletes the rows of an entity.
 *
 * @param applying each write is appended to its `executed` list.
 */
export function writeRows(
  before: Contents,
  { index, command: { requestId, basis, stampedAt }, apart: given }: Moment,
  rows: readonly RowWrite[],
  applying: { executed: readonly ExecutedWrite[] },
): Contents {
  // Rows are never stored separately: a separated value is identified by its log index, and the entity's record may need this
  // index.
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
