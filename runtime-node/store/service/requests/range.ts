/** From a request for many keys by their prefix to the scan that it asks for. */

import type { Timestamp } from '../../../../core/clock/hybrid-clock.js';
import type { KeyBound } from '../../../../core/keys/key-span.js';
import type { SpecialReadMode } from '../../../../core/operations/key-value-command.js';
import { INT64, type RequestReader } from '../request-reader.js';
import { resume } from './cursor.js';
import {
  EPHEMERAL,
  fieldsOfMode,
  problemWithDurability,
  problemWithTimestamp,
  readDurability,
  readReadMode,
  readReadTimestamp,
  type InSession,
} from './request.js';
import { readSession } from './session.js';

export type ParsedRange =
  | { readonly type: 'Range'; readonly range: Range }
  | { readonly type: 'RangeRefused'; readonly reason: string };

/** The range to read; see `ScanOperation` of the core. */
export interface Range {
  /** The name of a bucket, unless all partitions are read. */
  readonly prefix: string;
  readonly from?: KeyBound;
  readonly to?: KeyBound;
  /** The maximum number of rows; infinite for all. */
  readonly limit: number;
  /** Set if the request's limit was negative. That means all rows, but is refused if the node has the setting `maxPageRows`. */
  readonly isNegative?: true;
  /** Set if the answer cannot carry a cursor, so the read is refused if its rows do not fit into one answer. */
  readonly isWhole?: true;
  readonly at?: Timestamp;
  readonly ephemeral?: true;
  readonly mode?: SpecialReadMode;
  readonly statement?: true;
  /** The transaction that reads the range. Each scan then reads the present, and the commit checks that all results still hold. */
  readonly session?: InSession;
}

/** @throws BadRequest, like all readers in this file. */
export function readRange(reader: RequestReader): ParsedRange {
  // The limit may have any size: clients that want everything send their largest number.
  return rangeOf(reader, reader.integer('limit', INT64, 0));
}

/** Kahuna's TypeScript client sends 2^53 - 1 for no limit, which arrives as -1 in the 32 bits of gRPC. */
export function readGrpcRange(reader: RequestReader): ParsedRange {
  const limit = reader.integer('limit', INT64, 0);
  return rangeOf(reader, limit === -1 ? 0 : limit);
}

function rangeOf(reader: RequestReader, asked: number): ParsedRange {
  const prefix = reader.text('prefix');
  const startKey = reader.optionalText('startKey');
  const endKey = reader.optionalText('endKey');
  const to = endKey === null ? {} : { to: { key: endKey, inclusive: reader.flag('endInclusive') } };
  const start =
    startKey === null ? {} : { from: { key: startKey, inclusive: reader.flag('startInclusive') } };
  const bare = {
    ...start,
    ...to,
    limit: asked <= 0 ? Infinity : asked,
    ...(asked < 0 && { isNegative: true as const }),
  };
  const text = reader.text('cursor');
  if (text === '') return finish(reader, prefix, bare, readReadTimestamp(reader));

  const cursor = resume(text, prefix, readDurability(reader));
  if (typeof cursor === 'string') return refusedRange(cursor);
  const resumed = { ...bare, from: { key: cursor.lastKey, inclusive: false } };
  // In a transaction, pages are read at the present time, so the cursor has a zero timestamp.
  return finish(reader, prefix, resumed, cursor.at.wall === 0 ? readReadTimestamp(reader) : cursor.at);
}

export function readBucket(reader: RequestReader): ParsedRange {
  const at = readReadTimestamp(reader);
  return finish(reader, reader.text('prefixKey'), { limit: Infinity, isWhole: true }, at);
}

function finish(
  reader: RequestReader,
  prefix: string,
  bare: Omit<Range, 'prefix' | 'at' | 'ephemeral' | 'mode'>,
  at: Timestamp | undefined,
): ParsedRange {
  const durability = readDurability(reader);
  const mode = readReadMode(reader, at);
  const problem =
    problemWithDurability(durability) ?? (at === undefined ? undefined : problemWithTimestamp(at));
  if (prefix === '') return refusedRange('the prefix is empty');
  if (problem !== undefined) return refusedRange(problem);
  if (typeof mode !== 'string') return refusedRange(mode.reason);
  const session = readSession(reader);
  if (typeof session === 'string') return refusedRange(session);
  return {
    type: 'Range',
    range: {
      ...bare,
      prefix,
      ...(at === undefined ? {} : { at }),
      ...(durability === EPHEMERAL ? { ephemeral: true } : {}),
      ...fieldsOfMode(mode),
      ...(session === undefined ? {} : { session }),
    },
  };
}

function refusedRange(reason: string): ParsedRange {
  return { type: 'RangeRefused', reason };
}
