/**
 * The pages from which a client's mirror gets its snapshot. Each page shows the present of one partition, so it needs no past
 * versions, and a slow snapshot does not fail. The mirror's watch supplies the changes between the pages.
 */

import type { Timestamp } from '../../../../core/clock/hybrid-clock.js';
import { groupId } from '../../../../core/machine/units.js';
import { KeyValueCode, type PageItem } from '../../../../core/operations/key-value-command.js';
import { headOf, partitionsOf, type PartitionMap } from '../../../../core/placement/partition-map.js';
import type { MirrorPageRequest } from '../../client/port.js';
import { mapOf } from '../../ranges/service.js';
import { gateOf, limitsOf, requestOf, type ApiBackend } from '../backend.js';
import { INT32, type RequestReader } from '../request-reader.js';
import type { IsWanted } from '../../../service/http/is-wanted.js';
import {
  answerSpace,
  loadPage,
  noRows,
  PAGE_ROWS,
  takeRows,
  whileWanted,
  withSpace,
  type AnswerSpace,
  type AskPage,
  type RowsDone,
} from './range.js';

export interface MirrorPageDone extends RowsDone {
  /** The partition's time. The page shows no change after it. */
  readonly at?: Timestamp;
}

export interface PagingNode {
  readonly ask: AskPage;
  readonly map: PartitionMap;
}

/** The `nextCursor` of the result is the key after which the next page begins. */
export async function readMirrorPage(
  { ask, map }: PagingNode,
  { prefix, partition, after }: MirrorPageRequest,
  limit: number = PAGE_ROWS,
  space: AnswerSpace = answerSpace(),
): Promise<MirrorPageDone> {
  if (prefix === '') return noRows(KeyValueCode.invalidInput, 'the prefix is empty');
  const group = groupId(partition);
  // The watch may come from a node with another partition map.
  if (!partitionsOf(map).includes(group))
    return noRows(KeyValueCode.mustRetry, `this node knows no partition ${partition}`);
  const { lastMove } = headOf(map);
  const page = await loadPage(ask, space, {
    type: 'Scan',
    prefix,
    group,
    limit,
    ...(lastMove > 0 && { afterMove: lastMove }),
    ...(after !== undefined && { from: { key: after, inclusive: false } }),
  });
  if ('nextCursor' in page) return page;
  const items: PageItem[] = [];
  const isWhole = takeRows(items, page.items, space);
  const hasMore = page.hasMore || !isWhole;
  const lastKey = isWhole ? page.lastKey : (items.at(-1) as PageItem).key;
  const nextCursor = hasMore ? lastKey : null;
  return { code: KeyValueCode.got, items, hasMore, nextCursor, next: undefined, at: page.at };
}

/** @throws BadRequest */
export function callMirrorPage(
  backend: ApiBackend,
  body: RequestReader,
  isWanted?: IsWanted,
): Promise<MirrorPageDone> {
  const after = body.optionalText('cursor');
  const request: MirrorPageRequest = {
    type: 'MirrorPage',
    prefix: body.text('prefix'),
    partition: body.integer('partitionId', INT32, 0),
    ...(after !== null && { after }),
  };
  if (request.partition < 1)
    return Promise.resolve(noRows(KeyValueCode.invalidInput, 'partitionId must be 1 or more'));
  const gate = gateOf(backend);
  const refused = gate.refusalByDelay();
  if (refused !== undefined) return Promise.resolve({ ...noRows(KeyValueCode.mustRetry), ...refused });
  const node: PagingNode = {
    ask: whileWanted((operation) => requestOf(backend, { operation }), isWanted),
    map: mapOf(backend),
  };
  const limit = Math.min(PAGE_ROWS, limitsOf(backend).maxPageRows || Infinity);
  return gate.during(withSpace(backend, (space) => readMirrorPage(node, request, limit, space)));
}
