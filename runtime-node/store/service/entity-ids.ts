/**
 * Reads one page of the ids of an entity type. The partitions are read one after the other, so the list is not a snapshot and is
 * not sorted.
 */

import { groupId } from '../../../core/machine/units.js';
import { entityKey, parseEntityKey } from '../../../core/operations/entity-command.js';
import type { PageOutcome } from '../../../core/operations/key-value-command.js';
import { decodeEntityRecord } from '../../../core/wire/records/entity-record.js';
import type { IdPage } from '../protocol/entity-pages.js';
import { BadRequest } from '../../adapter/support/problem.js';
import { refuseUnanswered, type Request } from './entity-reads.js';

const PAGE_ITEMS = 1_000;

/** @param cursor empty for the first page; else the partition, a colon, and the last id. @throws BadRequest */
export async function readIds(
  request: Request,
  partitions: number,
  { name, prefix, cursor }: { readonly name: string; readonly prefix: string; readonly cursor: string },
): Promise<IdPage> {
  const [, digits = '', last = ''] = /^(\d{1,9}):(.*)$/s.exec(cursor || '1:') ?? [];
  const group = Number(digits);
  if (group < 1 || group > partitions)
    throw new BadRequest('cursor must be that of the page before, unchanged');
  const from = last === '' ? {} : { from: { key: entityKey(name, last), inclusive: false } };
  const scan = {
    type: 'Scan',
    prefix: entityKey(name, prefix),
    group: groupId(group),
    limit: PAGE_ITEMS,
  } as const;
  const answer = await request({ operation: { ...scan, ...from }, isInternal: true });
  refuseUnanswered(answer);
  const { items, hasMore, lastKey } = answer as PageOutcome;
  const ids = items.flatMap(({ key, value }) => {
    const record = decodeEntityRecord(value ?? new Uint8Array(0));
    return record.ok && record.value.state === null ? [] : parseEntityKey(key).id;
  });
  if (hasMore) return { ids, cursor: `${group}:${parseEntityKey(lastKey).id}` };
  return group === partitions ? { ids } : { ids, cursor: `${group + 1}:` };
}
