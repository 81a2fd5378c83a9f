/** Batches of key/value operations. The items are independent: they run in any order, and not atomically. */

import type { Timestamp } from '../../../core/clock/hybrid-clock.js';
import type { Revision } from '../../../core/machine/units.js';
import {
  KeyValueCode,
  type DeleteOperation,
  type KeyRead,
  type Value,
} from '../../../core/operations/command.js';
import type { HandledFields } from '../../../core/operations/handled-fields.js';
import { withoutUndefined } from '../../../core/machine/known-options.js';
import type { CallOptions } from '../../service/client/call-options.js';
import { isWavetankError } from '../../service/client/error.js';
import {
  changeFields,
  setOperation,
  spaceOf,
  type SetConditions,
  type SpaceOptions,
  type WriteOptions,
} from './key-options.js';
import type { AnswerTo, BatchOutcome, BatchRequest, ClientPort } from './port.js';
import { unexpectedAnswer } from './request.js';
import { persist } from './retry-policy.js';
import { atOf, type Moment, type ValueInput } from './values.js';

/** One key and value of a batch of writes. */
export interface SetItem extends WriteOptions {
  readonly key: string;
  readonly value: ValueInput;
  readonly ephemeral?: boolean;
}

/** One key of a batch. */
export interface KeyItem {
  readonly key: string;
  readonly ephemeral?: boolean;
}

/** One key of a batch of reads. */
export interface ReadItem extends KeyItem {
  readonly revision?: number;
}

/** The options of `keys.getMany` and `keys.existsMany`. */
export interface ReadManyOptions extends CallOptions {
  /** Reads the keys as they were at this moment. */
  readonly at?: Moment;
}

/** The outcome of one item. */
export type ItemOutcome =
  | 'set'
  | 'notSet'
  | 'deleted'
  | 'got'
  | 'exists'
  | 'doesNotExist'
  | 'invalidInput'
  /** The item could not be completed in time, and should be retried. For a write, it is unknown whether it took effect. */
  | 'mustRetry'
  /** The item has failed. For a write, it is unknown whether it took effect. */
  | 'errored';

/** The result for one key of a batch. */
export interface ItemResult {
  readonly key: string;
  readonly outcome: ItemOutcome;
  readonly revision: number;
  readonly lastModified: Timestamp;
}

/** The result for one key of `keys.getMany`. */
export interface ValueResult extends ItemResult {
  /** Null for a key without a value, undefined for no key. */
  readonly value: Value | undefined;
}

/**
 * Batches. One row for each item, in the order of the items; an item that could not be done does not hold up the others.
 *
 * A batch of writes whose answer is lost is not sent again, since its items carry no operation ids: the error says that the
 * outcome is unknown. Reads are repeated as long as there is time.
 *
 * @example
 * ```ts
 * await client.keys.setMany([{ key: 'a/1', value: 'one' }, { key: 'a/2', value: null }]);
 * const rows = await client.keys.getMany(['a/1', 'a/2', 'a/3']);
 * console.log(rows.map(({ key, outcome }) => `${key} ${outcome}`)); //=> [ 'a/1 got', 'a/2 got', 'a/3 doesNotExist' ]
 * console.log(rows.map(({ value }) => value?.length ?? value)); //=> [ 3, null, undefined ]
 * ```
 */
export interface ManyKeys {
  setMany(items: readonly SetItem[], options?: CallOptions): Promise<readonly ItemResult[]>;
  /** An item whose key exists, but whose condition does not hold, has the outcome `notSet`. */
  deleteMany(
    items: readonly (string | (KeyItem & SetConditions))[],
    options?: SpaceOptions,
  ): Promise<readonly ItemResult[]>;
  getMany(items: readonly (string | ReadItem)[], options?: ReadManyOptions): Promise<readonly ValueResult[]>;
  existsMany(
    items: readonly (string | ReadItem)[],
    options?: ReadManyOptions,
  ): Promise<readonly ItemResult[]>;
}

export function createManyKeys(port: ClientPort, timeoutMs: number): ManyKeys {
  async function batch<A extends BatchRequest>(ask: A, options: CallOptions): Promise<AnswerTo<A>> {
    const mayRepeat = ask.type === 'GetMany' || ask.type === 'ExistsMany';
    const settled = await persist(port, ask, { timeoutMs, ...options, mayRepeat });
    // Either the whole batch is refused, or every item has its own outcome.
    if (settled.answer.code === KeyValueCode.invalidInput && settled.answer.rows.length < ask.items.length) {
      throw unexpectedAnswer(ask, settled);
    }
    if (settled.answer.code === KeyValueCode.errored) throw unexpectedAnswer(ask, settled);
    return settled.answer;
  }

  /**
   * Reads a batch in several requests if needed. An answer has a size limit, and the rows beyond it get "try again", as do those
   * of a partition without a leader. Such rows are requested again until the timeout, and keep that outcome afterwards.
   */
  async function readAll<A extends ReadManyRequest>(ask: A, options: CallOptions): Promise<BatchOutcome> {
    const deadline = performance.now() + (options.timeoutMs ?? timeoutMs);
    const answer: BatchOutcome = await batch(ask, options);
    const rows = [...answer.rows];
    for (;;) {
      const open = [...rows.keys()].filter((at) => rows[at]?.code === KeyValueCode.mustRetry);
      const leftMs = deadline - performance.now();
      if (open.length === 0 || leftMs <= 0) return { ...answer, rows };
      const rest = { ...ask, items: open.map((at) => ask.items[at]) } as A;
      const more = await batch(rest, { ...options, timeoutMs: leftMs }).catch(unlessOutOfTime);
      if (more === undefined) return { ...answer, rows };
      more.rows.forEach((row, at) => (rows[open[at] as number] = row));
    }
  }

  return {
    async setMany(items, options = {}) {
      if (items.length === 0) return [];
      const ask = {
        type: 'SetMany',
        items: items.map((item) => setOperation(item.key, item.value, item)),
      } as const;
      return rowsOf(ask, await batch(ask, options));
    },
    async deleteMany(items, options = {}) {
      if (items.length === 0) return [];
      const asked = items.map((item) => ({ type: 'Delete', ...keyItem(item, options) }) as const);
      const ask = { type: 'DeleteMany', items: asked } as const;
      return rowsOf(ask, await batch(ask, options));
    },
    async getMany(items, options = {}) {
      if (items.length === 0) return [];
      const asked = items.map((item) => ({ type: 'Get', ...readItem(item) }) as const);
      const ask = { type: 'GetMany', items: asked, ...atOf(options.at) } as const;
      const answer = await readAll(ask, options);
      return rowsOf(ask, answer).map((row, i) => ({
        ...row,
        value: row.outcome === 'got' ? (answer.rows[i]?.value ?? null) : undefined,
      }));
    },
    async existsMany(items, options = {}) {
      if (items.length === 0) return [];
      const asked = items.map((item) => ({ type: 'Exists', ...readItem(item) }) as const);
      const ask = { type: 'ExistsMany', items: asked, ...atOf(options.at) } as const;
      return rowsOf(ask, await readAll(ask, options));
    },
  };
}

type ReadManyRequest = Extract<BatchRequest, { readonly type: 'GetMany' | 'ExistsMany' }>;

/** Swallows a timeout, so that the caller still gets the rows that have arrived. */
function unlessOutOfTime(error: unknown): undefined {
  if (isWavetankError(error) && (error.code === 'mustRetry' || error.code === 'unavailable'))
    return undefined;
  throw error;
}

function keyItem(item: string | (KeyItem & SetConditions), options: SpaceOptions) {
  return typeof item === 'string'
    ? { key: item, ...spaceOf(options) }
    : changeFields(item.key, { ...options, ...withoutUndefined(item) });
}

function readItem(item: string | ReadItem) {
  if (typeof item === 'string') return { key: item };
  const { key, revision } = item;
  return {
    key,
    ...(revision === undefined ? {} : { revision: revision as Revision }),
    ...spaceOf(item),
  };
}

const OUTCOMES: Readonly<Record<number, ItemOutcome>> = {
  [KeyValueCode.set]: 'set',
  [KeyValueCode.notSet]: 'notSet',
  [KeyValueCode.deleted]: 'deleted',
  [KeyValueCode.got]: 'got',
  [KeyValueCode.exists]: 'exists',
  [KeyValueCode.doesNotExist]: 'doesNotExist',
  [KeyValueCode.invalidInput]: 'invalidInput',
  [KeyValueCode.mustRetry]: 'mustRetry',
};

function rowsOf({ items }: BatchRequest, { rows }: BatchOutcome): readonly ItemResult[] {
  return items.map(({ key }, i) => {
    const { code, revision, lastModified } = rows[i] as BatchOutcome['rows'][number];
    return { key, outcome: OUTCOMES[code] ?? 'errored', revision, lastModified };
  });
}

/** A new field needs an option, unless only nodes set it. */
export type Handled = HandledFields<
  DeleteOperation | KeyRead,
  {
    Delete: 'key' | 'conditions' | 'erases' | 'belowRevision' | 'ephemeral';
    Get: 'key' | 'mode' | 'revision' | 'at' | 'tombstone' | 'statement' | 'ephemeral';
    Exists: 'key' | 'mode' | 'revision' | 'at' | 'tombstone' | 'statement' | 'ephemeral';
  }
>;
