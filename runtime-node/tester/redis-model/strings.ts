/** The Redis commands for strings. */

import {
  atLeast,
  bigInteger,
  double,
  floatSum,
  integer,
  natural,
  noOptions,
  optionsOf,
  pairs,
  sum,
  syntaxError,
  wrongCount,
  type Commands,
} from './arguments.js';
import { EXPIRIES, expireAt } from './keys.js';
import { find, put, read, remove, update } from './keyspace.js';
import { NotModelled, OK, Refusal, type Reply } from './protocol.js';

const MAX_BYTES = 2 ** 28;

function checkExpiry(name: string, amount: string): void {
  if (integer(amount) <= 0) throw new Refusal(`ERR invalid expire time in '${name}' command`);
}

const get = (key: string): string | null => read(key, 'string') ?? null;

function set(name: string, key: string, value: string, options: readonly string[]): Reply {
  const flags = new Set<string>();
  let amount: string | undefined;
  for (let i = 0; i < options.length; i += 1) {
    const option = options[i]?.toUpperCase() ?? '';
    if (option.startsWith('IF')) throw new NotModelled(`${option} in SET`);
    if (option in EXPIRIES) amount = options[(i += 1)];
    if (option in EXPIRIES ? amount === undefined : !['NX', 'XX', 'GET', 'KEEPTTL'].includes(option))
      throw syntaxError();
    flags.add(option);
  }
  const [unit = '', second] = [...flags].filter((flag) => flag in EXPIRIES || flag === 'KEEPTTL');
  if (second !== undefined || (flags.has('NX') && flags.has('XX'))) throw syntaxError();
  if (amount !== undefined) checkExpiry(name, amount);
  const old = flags.has('GET') ? get(key) : null;
  const entry = find(key);
  if (flags.has(entry === undefined ? 'XX' : 'NX')) return old;
  const until = unit === 'KEEPTTL' ? entry?.until : EXPIRIES[unit]?.(Number(amount));
  put(key, { type: 'string', value, until: until ?? Infinity });
  return flags.has('GET') ? old : OK;
}

function add(key: string, by: bigint): bigint {
  const value = sum(bigInteger(get(key) ?? '0'), by);
  update(key, 'string', String(value));
  return value;
}

function getex(key: string, ...words: string[]): Reply {
  const [option, second] = Object.entries(optionsOf(words, { EX: 1, PX: 1, EXAT: 1, PXAT: 1, PERSIST: 0 }));
  if (second !== undefined) throw syntaxError();
  const value = get(key);
  if (value === null || option === undefined) return value;
  const [unit, [amount]] = option;
  if (unit !== 'PERSIST') checkExpiry('getex', amount);
  expireAt(key, EXPIRIES[unit]?.(Number(amount)) ?? Infinity);
  return value;
}

function getrange(key: string, first: string, last: string): string {
  const [start, end, value] = [integer(first), integer(last), get(key) ?? ''];
  return start < 0 && start > end
    ? ''
    : value.slice(start, 1 + (end < 0 ? Math.max(0, value.length + end) : end));
}

function overwrite(key: string, at: number, part: string): number {
  if (at > MAX_BYTES) throw new NotModelled(`strings of ${at} bytes`);
  const old = (get(key) ?? '').padEnd(at, '\0');
  update(key, 'string', old.slice(0, at) + part + old.slice(at + part.length));
  return length(key);
}

const length = (key: string): number => get(key)?.length ?? 0;

function bit(key: string, offset: string, value?: string): number {
  const [at, mask] = [Math.floor(natural(offset) / 8), 128 >> (natural(offset) % 8)];
  if (!/^[01]$/.test(value ?? '0')) throw new Refusal('ERR bit is not an integer or out of range');
  const old = get(key)?.codePointAt(at);
  const next = value === '1' ? (old ?? 0) | mask : (old ?? 0) & ~mask;
  if (value !== undefined && next !== old) overwrite(key, at, String.fromCharCode(next));
  return Math.sign((old ?? 0) & mask);
}

export const STRING_COMMANDS: Commands = {
  get: [1, get],
  set: [atLeast(2), (key, value, ...options) => set('set', key, value, options)],
  setnx: [2, (key, value) => Number(set('setnx', key, value, ['NX']) !== null)],
  setex: [3, (key, seconds, value) => set('setex', key, value, ['EX', seconds])],
  psetex: [3, (key, ms, value) => set('psetex', key, value, ['PX', ms])],
  getdel: [
    1,
    (key) => {
      const value = get(key);
      remove(key);
      return value;
    },
  ],
  mget: [atLeast(1), (...keys) => keys.map((key) => (find(key)?.type === 'string' ? get(key) : null))],
  mset: [
    atLeast(2),
    (...words) => {
      for (const [key, value] of pairs(words, () => wrongCount('mset'))) set('mset', key, value, []);
      return OK;
    },
  ],
  incr: [1, (key) => add(key, 1n)],
  decr: [1, (key) => add(key, -1n)],
  incrby: [2, (key, by) => add(key, bigInteger(by))],
  decrby: [2, (key, by) => add(key, -bigInteger(by))],
  getset: [2, (key, value) => set('getset', key, value, ['GET'])],
  getex: [atLeast(1), getex],
  msetnx: [
    atLeast(2),
    (...words) => {
      const all = pairs(words, () => wrongCount('msetnx'));
      if (all.some(([key]) => find(key) !== undefined)) return 0;
      for (const [key, value] of all) update(key, 'string', value);
      return 1;
    },
  ],
  incrbyfloat: [
    2,
    (key, by) => (update(key, 'string', floatSum(double(get(key) ?? '0'), double(by))), get(key)),
  ],
  strlen: [1, length],
  append: [2, (key, part) => overwrite(key, length(key), part)],
  getrange: [3, getrange],
  setrange: [
    3,
    (key, offset, part) => {
      const at = natural(offset);
      return part === '' ? length(key) : overwrite(key, at, part);
    },
  ],
  getbit: [2, bit],
  setbit: [3, bit],
  bitcount: [
    atLeast(1),
    (key, ...range) => {
      noOptions('BITCOUNT', range);
      return Buffer.from(get(key) ?? '', 'latin1').reduce(
        (count, byte) => count + byte.toString(2).replaceAll('0', '').length,
        0,
      );
    },
  ],
};
