/** The Redis commands for keys of any type, and for databases. */

import { finish, mixText } from '../../../core/data/digest.js';
import {
  atLeast,
  integer,
  natural,
  optionsOf,
  syntaxError,
  type Command,
  type Commands,
} from './arguments.js';
import { allKeys, context, DATABASES, find, inDatabase, put, remove } from './keyspace.js';
import { OK, Refusal, type Reply } from './protocol.js';

export const EXPIRIES: Readonly<Record<string, (amount: number) => number>> = {
  EX: (seconds) => context.nowMs + 1_000 * seconds,
  PX: (ms) => context.nowMs + ms,
  EXAT: (seconds) => 1_000 * seconds,
  PXAT: (ms) => ms,
};

/** Sets when a key expires; `Infinity` removes the expiry. Returns 1 if the key has changed, and otherwise 0. */
export function expireAt(key: string, until: number): number {
  const entry = find(key);
  if (entry === undefined || (until === Infinity && entry.until === Infinity)) return 0;
  put(key, until <= context.nowMs ? undefined : { ...entry, until });
  return 1;
}

const expire = (unit: string): Command => [
  atLeast(2),
  (key, amount, ...words) => {
    const { NX, XX, GT, LT } = optionsOf(words, { NX: 0, XX: 0, GT: 0, LT: 0 });
    if ((NX && (XX ?? GT ?? LT)) ?? (GT && LT)) throw new Refusal('ERR these options are not compatible');
    const [until, old] = [EXPIRIES[unit]?.(integer(amount)) ?? 0, find(key)?.until ?? 0];
    const obstacles = [NX && old < Infinity, XX && old === Infinity, GT && until <= old, LT && until >= old];
    return obstacles.includes(true) ? 0 : expireAt(key, until);
  },
];

const expiry = (unitMs: number, isFromNow: boolean): Command => [
  1,
  (key) => {
    const until = find(key)?.until;
    if (until === undefined) return -2;
    return until === Infinity ? -1 : Math.round((until - (isFromNow ? context.nowMs : 0)) / unitMs);
  },
];

/** The patterns of KEYS, SCAN and PSUBSCRIBE. Unlike in paths, "/" is a letter like any other. */
export function matcher(pattern = '*'): (text: string) => boolean {
  const exact = (letter: string): string =>
    `\\x${letter
      .charCodeAt(letter.length - 1)
      .toString(16)
      .padStart(2, '0')}`;
  const inClass = (part: string): string =>
    part.length === 3 ? [part.charAt(0), part.charAt(2)].sort().map(exact).join('-') : exact(part);
  const source = pattern.replace(
    /\*+|\[(\^?)((?:\\.|[^\]])*)\]?|\\?./gs,
    (part, not: string, letters?: string) => {
      if (letters !== undefined) return `[${not}${letters.replace(/\\.|.-.|./gs, inClass)}]`;
      return part.startsWith('*') ? '.*' : part === '?' ? '.' : exact(part);
    },
  );
  const whole = new RegExp(`^${source}$`, 's');
  return (text) => whole.test(text);
}

/** Returns one page in hash order, so that changes between two calls skip nothing. Up to `small` names are returned in one call. */
export function scan(
  names: readonly string[],
  [cursor = '', ...words]: readonly string[],
  small: number,
  itemsOf: (name: string) => readonly Reply[],
): Reply {
  const { MATCH, COUNT, TYPE } = optionsOf(words, { MATCH: 1, COUNT: 1, TYPE: 1 });
  const [from, count] = [natural(cursor), integer(COUNT?.[0] ?? '10')];
  if (count < 1) throw syntaxError();
  const ranked = names
    .map((name) => ({ name, rank: finish(mixText(0, name)) >>> 0 }))
    .filter(({ rank }) => rank >= from);
  const last =
    names.length <= small || ranked.length <= count
      ? undefined
      : ranked.sort((a, b) => a.rank - b.rank)[count - 1];
  const page = ranked.filter(({ rank }) => rank <= (last?.rank ?? Infinity)).map(({ name }) => name);
  const found = page
    .filter(matcher(MATCH?.[0]))
    .filter((name) => !TYPE || find(name)?.type === TYPE[0].toLowerCase());
  return [String(last === undefined ? 0 : last.rank + 1), found.flatMap(itemsOf)];
}

function rename(from: string, to: string, replaces: boolean): number {
  const entry = find(from);
  if (entry === undefined) throw new Refusal('ERR no such key');
  if (from === to || (!replaces && find(to) !== undefined)) return 0;
  remove(from);
  put(to, entry);
  return 1;
}

function databaseOf(text: string): number {
  if (integer(text) < 0 || integer(text) >= DATABASES) throw new Refusal('ERR DB index is out of range');
  return integer(text);
}

function copy(from: string, to: string, ...words: string[]): number {
  const { DB, REPLACE } = optionsOf(words, { DB: 1, REPLACE: 0 });
  const database = DB ? databaseOf(DB[0]) : context.database;
  if (from === to && database === context.database)
    throw new Refusal('ERR source and destination objects are the same');
  const entry = find(from);
  return inDatabase(database, () => {
    if (entry === undefined || (!REPLACE && find(to) !== undefined)) return 0;
    put(to, structuredClone(entry));
    return 1;
  });
}

const flush = (): Reply => (allKeys().forEach(remove), OK);
const del: Command = [atLeast(1), (...keys) => keys.filter(remove).length];
const exists: Command = [atLeast(1), (...keys) => keys.filter((key) => find(key) !== undefined).length];

export const KEY_COMMANDS: Commands = {
  ...{ del, unlink: del, exists, touch: exists },
  type: [1, (key) => ({ type: 'Status', text: find(key)?.type ?? 'none' })],
  expire: expire('EX'),
  pexpire: expire('PX'),
  expireat: expire('EXAT'),
  pexpireat: expire('PXAT'),
  ttl: expiry(1_000, true),
  pttl: expiry(1, true),
  expiretime: expiry(1_000, false),
  pexpiretime: expiry(1, false),
  persist: [1, (key) => expireAt(key, Infinity)],
  keys: [1, (pattern) => allKeys().filter(matcher(pattern))],
  scan: [atLeast(1), (...words) => scan(allKeys(), words, 0, (key) => [key])],
  rename: [2, (from, to) => (rename(from, to, true), OK)],
  renamenx: [2, (from, to) => rename(from, to, false)],
  copy: [atLeast(2), copy],
  move: [2, (key, database) => Number(copy(key, key, 'DB', database) === 1 && remove(key))],
  select: [1, (index) => ((context.database = databaseOf(index)), OK)],
  dbsize: [0, () => allKeys().length],
  flushdb: [atLeast(0), flush],
  flushall: [
    atLeast(0),
    () => {
      for (let database = 0; database < DATABASES; database += 1) inDatabase(database, flush);
      return OK;
    },
  ],
};
