/** The bucket, scan and range reads of an embedded node: the API's implementation, with the types of the client's port. */

import { ZERO_TIMESTAMP } from '../../../core/clock/hybrid-clock.js';
import { KeyValueCode } from '../../../core/operations/key-value-command.js';
import type { PartitionMap } from '../../../core/placement/partition-map.js';
import type { AnswerTo, MirrorPageRequest, RangeReadRequest, RowsRequest } from '../client/port.js';
import { readMirrorPage, type PagingNode } from '../service/calls/mirror-page.js';
import {
  readAllRows,
  readBucketRows,
  readRows,
  type AskPage,
  type RowsDone,
} from '../service/calls/range.js';
import { resume } from '../service/requests/cursor.js';
import { EPHEMERAL, PERSISTENT, type InSession } from '../service/requests/request.js';

/** A request that is part of a transaction if it has `session`. */
interface PerhapsInSession {
  readonly session?: InSession;
}

/** Reads all keys of the bucket that the prefix names. */
export async function bucketRows(
  ask: AskPage,
  asked: RowsRequest & PerhapsInSession,
): Promise<AnswerTo<RowsRequest>> {
  return rowsOf(await readBucketRows(ask, asked));
}

/** All keys with the prefix. Each partition is read at its own moment. */
export async function scanRows(
  ask: AskPage,
  asked: RowsRequest,
  map: () => PartitionMap,
): Promise<AnswerTo<RowsRequest>> {
  return rowsOf(await readAllRows(ask, { ...asked, limit: Infinity }, map));
}

/** One page, and the cursor for the next. */
export async function rangePage(
  ask: AskPage,
  asked: RangeReadRequest & PerhapsInSession,
): Promise<AnswerTo<RangeReadRequest>> {
  const { cursor, prefix, ephemeral } = asked;
  const place = cursor === undefined ? undefined : resume(cursor, prefix, ephemeral ? EPHEMERAL : PERSISTENT);
  if (typeof place === 'string') {
    return { code: KeyValueCode.invalidInput, items: [], hasMore: false, cursor: null, reason: place };
  }
  const limit = asked.limit > 0 ? asked.limit : Infinity;
  const resumed =
    place === undefined
      ? {}
      : {
          from: { key: place.lastKey, inclusive: false },
          // In a transaction, pages are read at the present time, so the cursor has a zero timestamp.
          ...(place.at.wall === 0 ? {} : { at: place.at }),
        };
  const done = await readRows(ask, { ...asked, limit, ...resumed });
  return { ...rowsOf(done), hasMore: done.hasMore, cursor: done.nextCursor };
}

export async function mirrorPage(
  node: PagingNode,
  asked: MirrorPageRequest,
): Promise<AnswerTo<MirrorPageRequest>> {
  const done = await readMirrorPage(node, asked);
  return { ...rowsOf(done), hasMore: done.hasMore, cursor: done.nextCursor, at: done.at ?? ZERO_TIMESTAMP };
}

function rowsOf({ code, items, reason }: RowsDone): AnswerTo<RowsRequest> {
  return { code, items, ...(reason === undefined ? {} : { reason }) };
}
