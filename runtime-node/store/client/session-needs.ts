/** The lock and the abort signal that each operation of a session uses. */

import { prefixOfBucket } from '../../../core/keys/partition-of-key.js';
import type { LockNeed } from '../../../core/operations/transaction-command.js';
import type { CallOptions } from '../../service/client/call-options.js';
import type { SpaceOptions } from './key-options.js';
import type { Keys } from './keys.js';
import type { AskInSession } from './port.js';

export function rangeNeed(prefix: string, options: RangeLockOptions) {
  const { start, startInclusive = true, end, endInclusive = false, shared = false } = options;
  return {
    type: 'RangeLock',
    prefix,
    ...(start === undefined ? {} : { from: { key: start, inclusive: startInclusive } }),
    ...(end === undefined ? {} : { to: { key: end, inclusive: endInclusive } }),
    mode: shared ? 'shared' : 'exclusive',
  } as const;
}

/** The node takes the name of a bucket with and without its final slash for the same lock. */
export function nameOfLock(need: LockNeed, { ephemeral }: { readonly ephemeral?: boolean }): string {
  const named = need.type === 'KeyLock' ? need : { ...need, prefix: prefixOfBucket(need.prefix) };
  return JSON.stringify([named, ephemeral === true]);
}

/** The lock that a read needs. Writes take their locks on the node. */
export function needOf(ask: AskInSession): LockNeed | undefined {
  switch (ask.type) {
    case 'Get':
    case 'Exists':
      return ask.at === undefined && ask.revision === undefined
        ? { type: 'KeyLock', key: ask.key }
        : undefined;
    case 'Bucket':
      return ask.at === undefined ? { type: 'PrefixLock', prefix: ask.prefix } : undefined;
    case 'Range': {
      const { prefix, from, to, at } = ask;
      const bounds = { ...(from === undefined ? {} : { from }), ...(to === undefined ? {} : { to }) };
      return at === undefined ? { type: 'RangeLock', prefix, ...bounds, mode: 'exclusive' } : undefined;
    }
    default:
      return undefined;
  }
}

/** Applies the session's signal to every operation that has no signal of its own. */
export function keysOf(keys: Keys, signal: AbortSignal | undefined): SessionKeys {
  const own = <Options extends CallOptions>(options: Options | undefined): Options =>
    ({ ...(signal === undefined ? {} : { signal }), ...options }) as Options;
  return {
    set: (key, value, options) => keys.set(key, value, own(options)),
    setJson: (key, value, options) => keys.setJson(key, value, own(options)),
    get: (key, options) => keys.get(key, own(options)),
    getText: (key, options) => keys.getText(key, own(options)),
    getBytes: (key, options) => keys.getBytes(key, own(options)),
    getJson: (key, options) => keys.getJson(key, own(options)),
    exists: (key, options) => keys.exists(key, own(options)),
    stat: (key, options) => keys.stat(key, own(options)),
    delete: (key, options) => keys.delete(key, own(options)),
    extend: (key, expiresMs, options) => keys.extend(key, expiresMs, own(options)),
    deleteMany: (items, options) => keys.deleteMany(items, own(options)),
    getByBucket: (prefix, options) => keys.getByBucket(prefix, own(options)),
    range: (prefix, options) => keys.range(prefix, own(options)),
    iterate: (prefix, options) => keys.iterate(prefix, own(options)),
  };
}

/** The methods for keys that a session has too. */
export type SessionKeys = Pick<
  Keys,
  | 'set'
  | 'setJson'
  | 'get'
  | 'getText'
  | 'getBytes'
  | 'getJson'
  | 'exists'
  | 'stat'
  | 'delete'
  | 'extend'
  | 'deleteMany'
  | 'getByBucket'
  | 'range'
  | 'iterate'
>;

/** The options of a lock in a session. */
export interface SessionLockOptions extends SpaceOptions {
  /** The lease in milliseconds. Default: the lifetime of the session. */
  readonly leaseMs?: number;
}

/** The options of a lock on a range of keys, with its bounds. */
export interface RangeLockOptions extends SessionLockOptions {
  /** The lower bound. Without it, the range begins at the first key of the bucket. */
  readonly start?: string;
  /** Default true. */
  readonly startInclusive?: boolean;
  /** The upper bound. Without it, the range includes the last key of the bucket. */
  readonly end?: string;
  /** Default false. */
  readonly endInclusive?: boolean;
  /** Takes a shared lock, which other transactions may also take. Default false. */
  readonly shared?: boolean;
}
