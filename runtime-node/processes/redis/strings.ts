/** The Redis commands for strings, and for keys of any type. */

import {
  atLeast,
  bigInteger,
  integer,
  noOptions,
  pairs,
  sum,
  wrongCount,
  type Command,
  type Commands,
} from './arguments.js';
import { allKeys, find, put, read, remove } from './keyspace.js';
import { NotModelled, OK, Refusal, type Reply } from './protocol.js';

const EXPIRIES: Readonly<Record<string, (amount: number) => number>> = {
  EX: (seconds) => Date.now() + 1_000 * seconds,
  PX: (ms) => Date.now() + ms,
  EXAT: (seconds) => 1_000 * seconds,
  PXAT: (ms) => ms,
};

const get = (key: string): string | null => read(key, 'string') ?? null;

function set(name: string, key: string, value: string, options: readonly string[]): Reply {
  const flags = new Set<string>();
  let amount: string | undefined;
  for (let i = 0; i < options.length; i += 1) {
    const option = options[i]?.toUpperCase() ?? '';
    if (option.startsWith('IF')) throw new NotModelled(`${option} in SET`);
    if (option in EXPIRIES) amount = options[(i += 1)];
    if (option in EXPIRIES ? amount === undefined : !['NX', 'XX', 'GET', 'KEEPTTL'].includes(option))
      throw new Refusal('ERR syntax error');
    flags.add(option);
  }
  const [unit = '', second] = [...flags].filter((flag) => flag in EXPIRIES || flag === 'KEEPTTL');
  if (second !== undefined || (flags.has('NX') && flags.has('XX'))) throw new Refusal('ERR syntax error');
  if (amount !== undefined && integer(amount) <= 0)
    throw new Refusal(`ERR invalid expire time in '${name}' command`);
  const old = flags.has('GET') ? get(key) : null;
  const entry = find(key);
  if (flags.has(entry === undefined ? 'XX' : 'NX')) return old;
  const until = unit === 'KEEPTTL' ? entry?.until : EXPIRIES[unit]?.(Number(amount));
  put(key, { type: 'string', value, until: until ?? Infinity });
  return flags.has('GET') ? old : OK;
}

function add(key: string, by: bigint): bigint {
  const value = sum(bigInteger(get(key) ?? '0'), by);
  put(key, { type: 'string', value: String(value), until: find(key)?.until ?? Infinity });
  return value;
}

const expire = (unit: string): Command => [
  atLeast(2),
  (key, amount, ...options) => {
    noOptions('EXPIRE', options);
    const until = EXPIRIES[unit]?.(integer(amount)) ?? 0;
    const entry = find(key);
    if (entry !== undefined) put(key, until <= Date.now() ? undefined : { ...entry, until });
    return Number(entry !== undefined);
  },
];

const timeToLive = (unitMs: number): Command => [
  1,
  (key) => {
    const until = find(key)?.until;
    return until === undefined ? -2 : until === Infinity ? -1 : Math.round((until - Date.now()) / unitMs);
  },
];

const del: Command = [atLeast(1), (...keys) => keys.filter(remove).length];
const flush: Command = [atLeast(0), () => (allKeys().forEach(remove), OK)];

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
  del,
  unlink: del,
  exists: [atLeast(1), (...keys) => keys.filter((key) => find(key) !== undefined).length],
  type: [1, (key) => ({ type: 'Status', text: find(key)?.type ?? 'none' })],
  expire: expire('EX'),
  pexpire: expire('PX'),
  expireat: expire('EXAT'),
  pexpireat: expire('PXAT'),
  ttl: timeToLive(1_000),
  pttl: timeToLive(1),
  persist: [
    1,
    (key) => {
      const entry = find(key);
      if (entry === undefined || entry.until === Infinity) return 0;
      put(key, { ...entry, until: Infinity });
      return 1;
    },
  ],
  dbsize: [0, () => allKeys().length],
  flushall: flush,
  flushdb: flush,
};
