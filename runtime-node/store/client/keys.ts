/** Key/values, one at a time: reads, writes with conditions, times to live; with helpers for text and JSON. */

import type { Timestamp } from '../../../core/clock/hybrid-clock.js';
import {
  KeyValueCode,
  type DeleteOperation,
  type ExtendOperation,
  type KeyValueOutcome,
  type Value,
} from '../../../core/operations/command.js';
import type { HandledFields } from '../../../core/operations/handled-fields.js';
import type { WatchScope } from '../../../core/watches/frames.js';
import type { CallOptions } from '../../service/client/call-options.js';
import {
  changeFields,
  readFields,
  setOperation,
  type KeyInfo,
  type ReadOptions,
  type SetConditions,
  type SetOptions,
  type SpaceOptions,
} from './key-options.js';
import { createManyKeys, type ManyKeys } from './many-keys.js';
import { startMirror, type Mirror, type MirrorOptions } from './mirror.js';
import type { ClientPort, PointRequest, Settled } from './port.js';
import { createRanges, type Ranges } from './ranges.js';
import { unexpectedAnswer } from './request.js';
import { persist } from './retry-policy.js';
import { jsonOf, textOf, type ValueInput } from './values.js';
import { startWatch, type Watch, type WatchOptions } from './watch.js';

/** The result of `keys.set`. */
export interface SetResult {
  /** False if a condition did not hold. */
  readonly written: boolean;
  /** The revision of the new value, or of the present one when nothing was written; -1 for a key that was never written. */
  readonly revision: number;
  readonly lastModified: Timestamp;
}

/** The result of `keys.delete`. */
export interface DeleteResult {
  /** False if there was no such key, or if a condition did not hold. */
  readonly deleted: boolean;
  /** Set if the key exists, but a condition did not hold. `revision` is then the key's present one. */
  readonly conditionFailed?: true;
  readonly revision: number;
  readonly lastModified: Timestamp;
}

/** The result of `keys.extend`. */
export interface ExtendResult {
  /** False if there is no such key, or if a condition did not hold. */
  readonly extended: boolean;
  /** Set if the key exists, but a condition did not hold. `revision` is then the key's present one. */
  readonly conditionFailed?: true;
  readonly revision: number;
  readonly lastModified: Timestamp;
}

/** A key's value with its revision and times. */
export interface KeyValue extends KeyInfo {
  /** The bytes of the value, or null. Null is a valid value, and differs from zero bytes. */
  readonly value: Value;
}

/**
 * The client's methods for keys. Each write carries an operation id, so it takes effect at most once, however often the client repeats it.
 *
 * @example
 * ```ts
 * const { keys } = client;
 * await keys.set('users/17', 'Ada');
 * console.log(await keys.getText('users/17')); //=> Ada
 *
 * await keys.setJson('users/17/settings', { theme: 'dark' }, { expiresMs: 60_000 });
 * console.log(await keys.getJson('users/17/settings')); //=> { theme: 'dark' }
 *
 * // Compare-and-set. It also works for a key that is new, deleted or expired.
 * const seen = await keys.get('users/17');
 * const unchanged = seen ? { ifExists: true, ifRevision: seen.revision } : { ifNotExists: true };
 * const swap = await keys.set('users/17', 'Ada L.', unchanged);
 * console.log(swap.written, swap.revision); //=> true 1
 * console.log(await keys.getText('users/17', { revision: 0 })); //=> Ada
 *
 * console.log(await keys.exists('users/99'), await keys.get('users/99')); //=> false undefined
 * ```
 */
export interface Keys extends ManyKeys, Ranges {
  /**
   * Reads all persistent keys with the prefix into memory, and keeps them up to date until the mirror is closed. The mirror has
   * every write that was acknowledged before this call. It recovers by itself from restarts of nodes and from lost history.
   *
   * @throws WavetankError
   */
  mirror(prefix: string, options?: MirrorOptions): Promise<Mirror>;
  /** @throws WavetankError */
  set(key: string, value: ValueInput, options?: SetOptions): Promise<SetResult>;
  /** Stores the value as JSON text. `undefined` has no JSON form, and is refused. @throws TypeError, WavetankError */
  setJson(key: string, value: unknown, options?: SetOptions): Promise<SetResult>;
  /** Undefined when there is no such key. @throws WavetankError */
  get(key: string, options?: ReadOptions): Promise<KeyValue | undefined>;
  /** Null for a key without a value, undefined for no key. @throws TypeError for bytes that are no UTF-8 */
  getText(key: string, options?: ReadOptions): Promise<string | null | undefined>;
  /** A copy of the bytes; null for a key without a value, undefined for no key. */
  getBytes(key: string, options?: ReadOptions): Promise<Uint8Array | null | undefined>;
  /** Null for JSON's null and for a key without a value, undefined for no key. @throws SyntaxError for what is no JSON */
  getJson(key: string, options?: ReadOptions): Promise<unknown>;
  exists(key: string, options?: ReadOptions): Promise<boolean>;
  /** As `get`, without the value. */
  stat(key: string, options?: ReadOptions): Promise<KeyInfo | undefined>;
  delete(key: string, options?: SpaceOptions & SetConditions): Promise<DeleteResult>;
  /** Gives an existing key a new time to live, counted from now. It may be shorter than the remaining one. */
  extend(key: string, expiresMs: number, options?: SpaceOptions & SetConditions): Promise<ExtendResult>;
  /**
   * Watches the changes of persistent keys. A string as `scope` is a key prefix. The watch begins to open at once, and resumes by
   * itself after an interruption. If no node has the missed changes any more, the iteration throws `historyUnavailable`.
   */
  watch(scope: string | WatchScope, options?: WatchOptions): Watch;
}

export function createKeys(
  port: ClientPort,
  timeoutMs: number,
  onBackgroundError: (error: unknown) => void = () => undefined,
): Keys {
  const point = <A extends PointRequest>(
    ask: A,
    { signal, timeoutMs: asked }: CallOptions,
  ): Promise<Settled<A>> =>
    persist(port, ask, { timeoutMs: asked ?? timeoutMs, ...(signal === undefined ? {} : { signal }) });

  async function set(key: string, value: ValueInput, options: SetOptions = {}): Promise<SetResult> {
    const ask = setOperation(key, value, options);
    const settled = await point(ask, options);
    const { code, revision, lastModified } = settled.answer;
    if (code !== KeyValueCode.set && code !== KeyValueCode.notSet) throw unexpectedAnswer(ask, settled);
    return { written: code === KeyValueCode.set, revision, lastModified };
  }

  async function get(key: string, options: ReadOptions = {}): Promise<KeyValue | undefined> {
    const ask = { type: 'Get', ...readFields(key, options) } as const;
    const settled = await point(ask, options);
    const { code, value } = settled.answer;
    if (code === KeyValueCode.doesNotExist) return undefined;
    if (code !== KeyValueCode.got) throw unexpectedAnswer(ask, settled);
    return { value, ...infoOf(settled.answer) };
  }

  async function stat(key: string, options: ReadOptions = {}): Promise<KeyInfo | undefined> {
    const ask = { type: 'Exists', ...readFields(key, options) } as const;
    const settled = await point(ask, options);
    const { code } = settled.answer;
    if (code === KeyValueCode.doesNotExist) return undefined;
    if (code !== KeyValueCode.exists) throw unexpectedAnswer(ask, settled);
    return infoOf(settled.answer);
  }

  /** Sends a write that succeeds, finds no key, or is refused by a condition. */
  async function change(ask: PointRequest, done: number, options: SpaceOptions): Promise<Changed> {
    const settled = await point(ask, options);
    const { code, revision, lastModified } = settled.answer as KeyValueOutcome;
    if (code === KeyValueCode.notSet) return { isDone: false, conditionFailed: true, revision, lastModified };
    if (code !== done && code !== KeyValueCode.doesNotExist) throw unexpectedAnswer(ask, settled);
    return { isDone: code === done, revision, lastModified };
  }

  const transformed =
    <T>(transform: (value: Value) => T) =>
    async (key: string, options?: ReadOptions): Promise<T | undefined> => {
      const found = await get(key, options);
      return found === undefined ? undefined : transform(found.value);
    };

  return {
    watch: (scope, options) => startWatch(port, timeoutMs, scope, options),
    mirror: (prefix, options) => startMirror({ port, timeoutMs, onBackgroundError }, prefix, options),
    set,
    async setJson(key, value, options) {
      const text = JSON.stringify(value) as string | undefined;
      if (text === undefined) throw new TypeError(`a ${typeof value} has no JSON text; write null instead`);
      return set(key, text, options);
    },
    get,
    getText: transformed(textOf),
    getBytes: transformed((value) => (value === null ? null : value.slice())),
    getJson: transformed(jsonOf),
    exists: async (key, options) => (await stat(key, options)) !== undefined,
    stat,
    async delete(key, options = {}) {
      const ask = { type: 'Delete', ...changeFields(key, options) } as const;
      const { isDone, ...rest } = await change(ask, KeyValueCode.deleted, options);
      return { deleted: isDone, ...rest };
    },
    async extend(key, expiresMs, options = {}) {
      const ask = { type: 'Extend', expiresMs, ...changeFields(key, options) } as const;
      const { isDone, ...rest } = await change(ask, KeyValueCode.extended, options);
      return { extended: isDone, ...rest };
    },
    ...createManyKeys(port, timeoutMs),
    ...createRanges(port, timeoutMs),
  };
}

interface Changed extends Omit<DeleteResult, 'deleted'> {
  readonly isDone: boolean;
}

function infoOf({ revision, lastModified, expires }: KeyValueOutcome): KeyInfo {
  return { revision, lastModified, ...(expires === undefined ? {} : { expires }) };
}

/** A new field needs an option, unless only nodes set it. */
export type Handled = HandledFields<
  DeleteOperation | ExtendOperation,
  {
    Delete: 'key' | 'conditions' | 'erases' | 'belowRevision' | 'ephemeral';
    Extend: 'key' | 'expiresMs' | 'conditions' | 'ephemeral';
  }
>;
