/** Key/values by prefix and range: in the order of their keys' UTF-16 code units. */

import type { Timestamp } from '../../../core/clock/hybrid-clock.js';
import { KeyValueCode, type PageItem, type ReadMode, type Value } from '../../../core/operations/command.js';
import { unexpectedAnswer } from './request.js';
import { modeOf, spaceOf, type KeyInfo, type SpaceOptions } from './key-options.js';
import { persist } from './retry-policy.js';
import type { ClientPort, RangeReadRequest, RowsRequest } from './port.js';
import { atOf, type Moment } from './values.js';

/** One key of a bucket, a scan or a range. */
export interface Row extends KeyInfo {
  readonly key: string;
  readonly value: Value;
}

/** The options of `keys.getByBucket` and `keys.scan`. */
export interface RowsOptions extends SpaceOptions {
  readonly read?: ReadMode | 'statement';
  /** Reads the keys as they were at this moment. */
  readonly at?: Moment;
}

/** The options of `keys.range` and `keys.iterate`. */
export interface RangeOptions extends RowsOptions {
  /** The lower bound. Without it, the range begins at the first key of the bucket. */
  readonly start?: string;
  /** Default true. */
  readonly startInclusive?: boolean;
  /** The upper bound. Without it, the range includes the last key of the bucket. */
  readonly end?: string;
  /** Default false. */
  readonly endInclusive?: boolean;
  /** The maximum number of rows on a page. Default 100. */
  readonly limit?: number;
  /** The cursor of the page before. All pages show the same moment. */
  readonly cursor?: string;
}

/** One page of `keys.range`. */
export interface Page {
  readonly items: readonly Row[];
  /** The cursor for the next page; undefined after the last one. A page may be short, or empty, and yet not the last. */
  readonly cursor: string | undefined;
}

/**
 * Reads of many keys, by what their names begin with.
 *
 * A bucket is the text before the last `/` of a key. All keys of a bucket are in one partition, unless the bucket is divided into
 * ranges. `getByBucket`, `range` and `iterate` give exactly the keys of one bucket: `menu` or `menu/` gives `menu/mon`, and neither
 * `menus/1` nor `menu/mon/soup`. Only `scan` takes any prefix, and reads all partitions.
 *
 * @example
 * ```ts
 * for (const day of ['mon', 'tue', 'wed']) await client.keys.set(`menu/${day}`, 'soup');
 * const rows = await client.keys.getByBucket('menu');
 * console.log(rows.map(({ key }) => key)); //=> [ 'menu/mon', 'menu/tue', 'menu/wed' ]
 *
 * const page = await client.keys.range('menu', { start: 'menu/n', limit: 1 });
 * console.log(page.items[0]?.key, page.cursor !== undefined); //=> menu/tue true
 *
 * for await (const { key } of client.keys.iterate('menu', { limit: 2 })) console.log(key);
 * //=> menu/mon
 * //=> menu/tue
 * //=> menu/wed
 * ```
 */
export interface Ranges {
  /** All keys of the bucket. @throws WavetankError `invalidInput` for more than 4,096 keys or 64 MiB: use `iterate` then. */
  getByBucket(prefix: string, options?: RowsOptions): Promise<readonly Row[]>;
  /** All keys that begin with the prefix, in the whole cluster. Each partition is read at its own moment. @throws WavetankError `invalidInput` if they do not fit into one answer. */
  scan(prefix: string, options?: RowsOptions): Promise<readonly Row[]>;
  /** One page of the keys of the bucket. */
  range(prefix: string, options?: RangeOptions): Promise<Page>;
  /** Iterates over the keys, and fetches pages on demand. All pages show the same moment. */
  iterate(prefix: string, options?: RangeOptions): AsyncIterableIterator<Row>;
}

const DEFAULT_LIMIT = 100;

export function createRanges(port: ClientPort, timeoutMs: number): Ranges {
  async function rows(
    type: RowsRequest['type'],
    prefix: string,
    options: RowsOptions,
  ): Promise<readonly Row[]> {
    const ask: RowsRequest = { type, prefix, ...atOf(options.at), ...modeOf(options), ...spaceOf(options) };
    const settled = await persist(port, ask, { timeoutMs, ...options });
    const { code, items } = settled.answer;
    if (code === KeyValueCode.doesNotExist) return [];
    if (code !== KeyValueCode.got) throw unexpectedAnswer(ask, settled);
    return items.map(rowOf);
  }

  async function range(prefix: string, options: RangeOptions = {}): Promise<Page> {
    const ask = rangeAsk(prefix, options);
    const settled = await persist(port, ask, { timeoutMs, ...options });
    const { code, items, hasMore, cursor } = settled.answer;
    if (code === KeyValueCode.doesNotExist) return { items: [], cursor: undefined };
    if (code !== KeyValueCode.got) throw unexpectedAnswer(ask, settled);
    return { items: items.map(rowOf), cursor: hasMore ? (cursor ?? undefined) : undefined };
  }

  return {
    getByBucket: (prefix, options = {}) => rows('Bucket', prefix, options),
    scan: (prefix, options = {}) => rows('ScanAll', prefix, options),
    range,
    async *iterate(prefix, options = {}) {
      let page = await range(prefix, options);
      yield* page.items;
      while (page.cursor !== undefined) {
        page = await range(prefix, { ...options, cursor: page.cursor });
        yield* page.items;
      }
    },
  };
}

function rangeAsk(prefix: string, options: RangeOptions): RangeReadRequest {
  const { start, startInclusive = true, end, endInclusive = false, limit = DEFAULT_LIMIT, cursor } = options;
  return {
    type: 'Range',
    prefix,
    ...(start === undefined ? {} : { from: { key: start, inclusive: startInclusive } }),
    ...(end === undefined ? {} : { to: { key: end, inclusive: endInclusive } }),
    limit,
    ...atOf(options.at),
    ...modeOf(options),
    ...spaceOf(options),
    ...(cursor === undefined ? {} : { cursor }),
  };
}

/** Leaves out `expires` for a key that never expires. */
function rowOf({ key, value, revision, lastModified, expires }: PageItem): Row {
  return { key, value, revision, lastModified, ...endOf(expires) };
}

function endOf(expires: Timestamp | undefined): { readonly expires?: Timestamp } {
  return expires === undefined ? {} : { expires };
}
