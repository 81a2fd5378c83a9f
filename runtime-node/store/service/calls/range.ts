/** Reads many keys: a bucket page by page or at once, or a prefix in all partitions. An answer without a cursor is whole, or refused. */

import { setTimeout as sleep } from 'node:timers/promises';

import { ZERO_TIMESTAMP, type Timestamp } from '../../../../core/clock/hybrid-clock.js';
import { scanOfBucket } from '../../../../core/keys/partition-of-key.js';
import type { ClientAnswer, PageOutcome } from '../../../../core/operations/command.js';
import type { HandledFields } from '../../../../core/operations/handled-fields.js';
import {
  KeyValueCode,
  type PageItem,
  type ScanOperation,
} from '../../../../core/operations/key-value-command.js';
import { refusalOf } from '../../../../core/operations/operation.js';
import { MAX_PAGE_BYTES } from '../../../../core/partition/scan.js';
import { headOf, partitionsOf, type PartitionMap } from '../../../../core/placement/partition-map.js';
import { DEFAULT_LIMITS } from '../../../../core/settings/internal-limits.js';
import { ROW_OBJECT_BYTES } from '../../../service/http/heap.js';
import { CLIENT_LIMITS } from '../../../service/http/limits.js';
import type { Read } from '../../../service/http/reading.js';
import { mapOf } from '../../ranges/service.js';
import { gateOf, limitsOf, requestOf, type ApiBackend, type MaybeRefused } from '../backend.js';
import { EPHEMERAL, PERSISTENT } from '../requests/request.js';
import { encodeCursor } from '../requests/cursor.js';
import type { Range, ParsedRange } from '../requests/range.js';
import type { IsWanted } from '../../../service/http/is-wanted.js';
import { pagesOf, type KeyCode, type SessionedPage } from './session.js';

export interface RowsDone extends MaybeRefused {
  readonly code: KeyCode;
  /** Set if the read was refused because its rows do not fit into one answer. */
  readonly isTooLarge?: true;
  readonly reason?: string;
  readonly items: readonly PageItem[];
  readonly hasMore: boolean;
  /** The cursor of the next page; null after the last. */
  readonly nextCursor: string | null;
  /** The request for the next page, at the same timestamp; undefined after the last page. */
  readonly next: Range | undefined;
}

/** The number of keys requested at a time. It is limited because a node forwards a page in one message. */
export const PAGE_ROWS = 512;

/** The size limit of an answer (`most`) and the bytes that its rows use so far. Reads that are merged into one answer share this object. */
export interface AnswerSpace {
  readonly most: number;
  used: number;
  /** The rows that may still be added. Their objects can take far more memory than their bytes. */
  rowsLeft: number;
  /** Reserves the node's memory. Absent in an embedded node, whose heap belongs to the application. */
  readonly read?: Read;
}

export function answerSpace(most: number = CLIENT_LIMITS.maxResponseBytes.default): AnswerSpace {
  return { most, used: 0, rowsLeft: Infinity };
}

/** Runs a read within the node's limits on the size of an answer, and on the memory of all reads. */
export function withSpace<Done extends RowsDone>(
  { admission }: ApiBackend,
  work: (space: AnswerSpace) => Promise<Done>,
): Promise<Done> {
  if (admission === undefined) return work(answerSpace());
  const { reading, maxResponseBytes: most, maxResponseRows: rowsLeft = Infinity } = admission;
  return reading.run((read) => work({ most, used: 0, rowsLeft, read }));
}

/** The estimated size of a row's revision and timestamps, in addition to its key and value. */
const ROW_BYTES = 64;

/** Asks a node for one page of a scan. */
export type AskPage = (operation: ScanOperation) => Promise<ClientAnswer | SessionedPage>;

/**
 * Reads one page of rows, with as many scans as needed. Outside a transaction, all scans read at the same timestamp. In a
 * transaction, each scan reads the present, and the commit checks that the result still holds. The page ends when the answer reaches its size limit; a read
 * with `isWhole` is then refused.
 *
 * @param place the partition in which all keys with the prefix are read. Without it, the prefix names a bucket.
 */
export async function readRows(
  ask: AskPage,
  range: Range,
  space: AnswerSpace = answerSpace(),
  place?: Pick<ScanOperation, 'group' | 'afterMove'>,
): Promise<RowsDone> {
  const items: PageItem[] = [];
  const { prefix, to, ephemeral, mode, statement, session } = range;
  const kind = {
    ...(place === undefined ? scanOfBucket(prefix) : { prefix, ...place }),
    ...(to === undefined ? {} : { to }),
    ...(ephemeral === undefined ? {} : { ephemeral }),
    ...(mode === undefined ? {} : { mode }),
    ...(statement === undefined ? {} : { statement }),
  };
  let { from, at } = range;
  for (;;) {
    const limit = Math.min(range.limit - items.length, PAGE_ROWS);
    const operation: ScanOperation = {
      type: 'Scan',
      limit,
      ...kind,
      ...(from === undefined ? {} : { from }),
      ...timeOf(at),
    };
    const answer = await loadPage(ask, space, operation);
    if ('nextCursor' in answer) return answer;
    const isFull = !takeRows(items, answer.items, space);
    if (isFull && range.isWhole === true) return tooLarge(tooManyBytes(space));
    if (session === undefined) at ??= answer.at;
    if (!answer.hasMore && !isFull)
      return { code: KeyValueCode.got, items, hasMore: false, nextCursor: null, next: undefined };
    const lastKey = isFull ? (items.at(-1)?.key ?? answer.lastKey) : answer.lastKey;
    from = { key: lastKey, inclusive: false };
    if (!isFull && items.length < range.limit) continue;
    const nextCursor = cursorOf(range, lastKey, at);
    return {
      code: KeyValueCode.got,
      items,
      hasMore: true,
      nextCursor,
      next: { ...range, from, ...timeOf(at) },
    };
  }
}

/** Runs one scan within the memory of reads. Returns its page, or the refusal. */
export async function loadPage(
  ask: AskPage,
  { read }: AnswerSpace,
  operation: ScanOperation,
): Promise<Omit<PageOutcome, 'code'> | RowsDone> {
  const answer = await (read?.load(MAX_PAGE_BYTES, () => ask(operation)) ?? ask(operation));
  if (typeof answer === 'string') return noRows(KeyValueCode.mustRetry, answer);
  if (answer.family !== 'page') throw new Error('a scan was not answered with a page');
  return answer.code === KeyValueCode.got ? answer : noRows(answer.code, answer.reason);
}

/** Adds the rows that fit, and always at least one. Returns false if some are left over. */
export function takeRows(items: PageItem[], more: readonly PageItem[], space: AnswerSpace): boolean {
  for (const item of more) {
    const bytes = ROW_BYTES + Buffer.byteLength(item.key) + (item.value?.length ?? 0);
    if (space.used > 0 && (space.used + bytes > space.most || space.rowsLeft < 1)) return false;
    space.used += bytes;
    space.rowsLeft -= 1;
    space.read?.keep(ROW_OBJECT_BYTES + bytes);
    items.push(item);
  }
  return true;
}

function tooManyBytes({ most, rowsLeft }: AnswerSpace): string {
  const excess =
    rowsLeft < 1
      ? 'are too many for the memory of this node, unless maxResponseBytes is set'
      : `have more than ${most} bytes, and one answer holds no more (maxResponseBytes)`;
  return `the keys with this prefix ${excess}`;
}

function tooLarge(excess: string): RowsDone {
  const reason = `${excess}: read a bucket in pages, with \`iterate\` (get-by-range, \`wavetank range --all\`)`;
  return { ...noRows(KeyValueCode.invalidInput, reason), isTooLarge: true };
}

/** Reads all keys of a bucket, or refuses. A bucket without keys is reported as not existing. */
export async function readBucketRows(
  ask: AskPage,
  range: Omit<Range, 'limit'>,
  listingRows: number = DEFAULT_LIMITS.listingRows,
  space?: AnswerSpace,
): Promise<RowsDone> {
  const done = await readRows(ask, { ...range, limit: listingRows + 1, isWhole: true }, space);
  if (done.items.length > listingRows) return tooLarge(`the bucket has more than ${listingRows} keys`);
  const isEmpty = done.code === KeyValueCode.got && done.items.length === 0;
  return isEmpty ? noRows(KeyValueCode.doesNotExist) : done;
}

/**
 * Reads the same prefix in every partition, each at its own moment, and merges the rows in key order. It fails unless all
 * partitions answer, because a partial result would look complete.
 *
 * All partitions are chosen from one version of the partition map. If keys move between partitions meanwhile, a partition
 * refuses, and the read starts over.
 */
export async function readAllRows(
  ask: AskPage,
  range: Range,
  map: () => PartitionMap,
  space: AnswerSpace = answerSpace(),
): Promise<RowsDone> {
  let deadline: number | undefined;
  for (;;) {
    const pinned = map();
    const done = await readPartitions(ask, range, pinned, { ...space });
    deadline ??= performance.now() + MOVE_TIMEOUT_MS;
    if (done.code !== KeyValueCode.mustRetry || performance.now() > deadline) return done;
    const { version, move } = headOf(map());
    if (move === undefined && version === headOf(pinned).version) return done;
    await sleep(MOVE_PAUSE_MS);
  }
}

/**
 * How long the node retries a read of all partitions while key ranges move. The node must do this, because clients retry such a
 * read only for milliseconds.
 */
const MOVE_TIMEOUT_MS = 2_000;
const MOVE_PAUSE_MS = 10;

async function readPartitions(
  ask: AskPage,
  range: Range,
  map: PartitionMap,
  space: AnswerSpace,
): Promise<RowsDone> {
  const { lastMove } = headOf(map);
  const pin = lastMove === 0 ? {} : { afterMove: lastMove };
  const parts = await Promise.all(
    partitionsOf(map).map((group) =>
      readRows(ask, { ...range, limit: Infinity, isWhole: true }, space, { group, ...pin }),
    ),
  );
  const failed = parts.find(({ code }) => code !== KeyValueCode.got);
  if (failed !== undefined) return failed;
  const items = parts.flatMap((part) => part.items).sort((a, b) => (a.key < b.key ? -1 : 1));
  return { code: KeyValueCode.got, items, hasMore: false, nextCursor: null, next: undefined };
}

export async function doRange(
  backend: ApiBackend,
  asked: ParsedRange,
  isWanted?: IsWanted,
): Promise<RowsDone> {
  if (asked.type === 'RangeRefused') return noRows(KeyValueCode.invalidInput, asked.reason);
  const { maxPageRows } = limitsOf(backend);
  let { range } = asked;
  if (maxPageRows > 0) {
    if (range.isNegative)
      return noRows(KeyValueCode.invalidInput, 'limit is negative: send 0 for a full page');
    range = { ...range, limit: Math.min(range.limit, maxPageRows) };
  }
  return withSpace(backend, (space) => readRows(askerOf(backend, range, isWanted), range, space));
}

function askerOf(backend: ApiBackend, { session }: Range, isWanted: IsWanted | undefined): AskPage {
  const ask: AskPage =
    session === undefined ? (operation) => requestOf(backend, { operation }) : pagesOf(backend, session);
  return whileWanted(ask, isWanted);
}

/** Begins a read, unless the node is overloaded. A read in a session belongs to earlier work, and always begins. */
export function admitRead(
  read: typeof doRange,
  backend: ApiBackend,
  asked: ParsedRange,
  isWanted?: IsWanted,
): Promise<RowsDone> {
  const gate = gateOf(backend);
  const isNew = asked.type === 'Range' && asked.range.session === undefined;
  const refused = isNew ? gate.refusalByDelay() : undefined;
  return refused === undefined
    ? gate.during(read(backend, asked, isWanted))
    : Promise.resolve({ ...noRows(KeyValueCode.mustRetry), ...refused });
}

export async function doBucket(
  backend: ApiBackend,
  asked: ParsedRange,
  isWanted?: IsWanted,
): Promise<RowsDone> {
  if (asked.type === 'RangeRefused') return noRows(KeyValueCode.invalidInput, asked.reason);
  const ask = askerOf(backend, asked.range, isWanted);
  return withSpace(backend, (space) => readBucketRows(ask, asked.range, backend.listingRows, space));
}

export async function doScanAll(
  backend: ApiBackend,
  asked: ParsedRange,
  isWanted?: IsWanted,
): Promise<RowsDone> {
  if (asked.type === 'RangeRefused') return noRows(KeyValueCode.invalidInput, asked.reason);
  const ask: AskPage = (operation) => requestOf(backend, { operation });
  return withSpace(backend, (space) =>
    readAllRows(whileWanted(ask, isWanted), asked.range, () => mapOf(backend), space),
  );
}

/** An overloaded node would otherwise spend its time on reads whose clients have given up. */
export function whileWanted(ask: AskPage, isWanted: IsWanted = () => true): AskPage {
  return (operation) =>
    isWanted()
      ? ask(operation)
      : Promise.resolve({
          ...refusalOf(operation, 'mustRetry'),
          reason: 'nobody waits for the answer any more',
        });
}

function timeOf(at: Timestamp | undefined): { readonly at?: Timestamp } {
  return at === undefined ? {} : { at };
}

function cursorOf({ prefix, ephemeral }: Range, lastKey: string, at: Timestamp = ZERO_TIMESTAMP): string {
  return encodeCursor({ lastKey, prefix, durability: ephemeral ? EPHEMERAL : PERSISTENT, at });
}

export function noRows(code: KeyCode, reason?: string): RowsDone {
  const why = reason === undefined ? {} : { reason };
  return { code, ...why, items: [], hasMore: false, nextCursor: null, next: undefined };
}

/** A new field that clients set is read in `requests/range.ts`, and copied here into the scan of each page. */
export type Handled = HandledFields<
  ScanOperation,
  {
    Scan:
      | 'prefix'
      | 'group'
      | 'afterMove'
      | 'inRange'
      | 'isOwnTime'
      | 'countsDead'
      | 'from'
      | 'to'
      | 'limit'
      | 'at'
      | 'statement'
      | 'mode'
      | 'ephemeral';
  }
>;
