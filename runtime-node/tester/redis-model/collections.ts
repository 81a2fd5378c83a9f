/** The Redis commands for hashes and sets. */

import {
  atLeast,
  bigInteger,
  double,
  floatSum,
  integer,
  natural,
  noOptions,
  optional,
  pairs,
  sum,
  wrongCount,
  type Command,
  type Commands,
} from './arguments.js';
import { scan } from './keys.js';
import { collection, save, store } from './keyspace.js';
import { OK, type Reply } from './protocol.js';

/** Redis scans a collection up to this size in one call. */
export const SMALL = 128;

export function removeFrom(type: 'hash' | 'set' | 'zset', key: string, names: readonly string[]): number {
  const value = collection(key, type);
  const count = names.filter((name) => value.delete(name)).length;
  if (count > 0) save(key, type, value);
  return count;
}

const hash = (key: string): Map<string, string> => collection(key, 'hash');
const set = (key: string): Set<string> => collection(key, 'set');
const hget = (key: string, field: string): string | null => hash(key).get(field) ?? null;

function hset(key: string, ...words: string[]): number {
  const fields = pairs(words, () => wrongCount('hset'));
  const before = hash(key).size;
  for (const [field, value] of fields) save(key, 'hash', hash(key).set(field, value));
  return hash(key).size - before;
}

function hincrby(key: string, field: string, amount: string): Reply {
  const value = sum(bigInteger(amount), bigInteger(hget(key, field) ?? '0', 'hash value is not an integer'));
  hset(key, field, String(value));
  return value;
}

function hincrbyfloat(key: string, field: string, amount: string): Reply {
  hset(key, field, floatSum(double(amount), double(hget(key, field) ?? '0', 'hash value is not a float')));
  return hget(key, field);
}

function hscan(key: string, ...words: string[]): Reply {
  noOptions(
    'HSCAN',
    words.filter((word) => /^novalues$/i.test(word)),
  );
  return scan([...hash(key).keys()], words, SMALL, (field) => [field, hget(key, field)]);
}

function sadd(key: string, ...members: string[]): number {
  const before = set(key).size;
  for (const member of members) if (!set(key).has(member)) save(key, 'set', set(key).add(member));
  return set(key).size - before;
}

/** Redis keeps a set of integers in ascending order. */
function setReply(members: Iterable<string>): Reply {
  const items = [...members];
  if (items.every((item) => /^-?\d+$/.test(item))) items.sort((a, b) => Number(a) - Number(b));
  return { type: 'Set', items };
}

/** Draws random members. With a negative count, a member may repeat. */
function drawn(key: string, count = 1): string[] {
  const left = [...set(key)];
  const members: string[] = [];
  while (left.length > 0 && members.length < Math.abs(count)) {
    const place = Math.floor(Math.random() * left.length);
    members.push(...(count < 0 ? left.slice(place, place + 1) : left.splice(place, 1)));
  }
  return members;
}

function spop(key: string, ...count: string[]): Reply {
  const members = drawn(key, optional(count, natural));
  removeFrom('set', key, members);
  return count.length > 0 ? setReply(members) : (members[0] ?? null);
}

function smove(from: string, to: string, member: string): Reply {
  if (set(from).size === 0) return 0;
  if (set(to) === set(from)) return Number(set(from).has(member));
  if (removeFrom('set', from, [member]) === 0) return 0;
  sadd(to, member);
  return 1;
}

export const OPERATIONS = ['union', 'inter', 'diff'] as const;

export function combined(
  operation: (typeof OPERATIONS)[number],
  all: readonly (Set<string> | Map<string, number>)[],
): Set<string> {
  if (operation === 'union') return new Set(all.flatMap((each) => [...each.keys()]));
  const stays = (member: string): boolean =>
    all.slice(1).every((each) => each.has(member) === (operation === 'inter'));
  return new Set([...(all[0]?.keys() ?? [])].filter(stays));
}

export const COLLECTION_COMMANDS: Commands = {
  hset: [atLeast(3), hset],
  hmset: [atLeast(3), (key, ...words) => (hset(key, ...words), OK)],
  hsetnx: [3, (key, field, value) => (hash(key).has(field) ? 0 : hset(key, field, value))],
  hincrby: [3, hincrby],
  hincrbyfloat: [3, hincrbyfloat],
  hget: [2, hget],
  hmget: [atLeast(2), (key, ...fields) => fields.map((field) => hget(key, field))],
  hexists: [2, (key, field) => Number(hash(key).has(field))],
  hstrlen: [2, (key, field) => hget(key, field)?.length ?? 0],
  hlen: [1, (key) => hash(key).size],
  hkeys: [1, (key) => [...hash(key).keys()]],
  hvals: [1, (key) => [...hash(key).values()]],
  hgetall: [1, (key) => ({ type: 'Map', items: [...hash(key)].flat() })],
  hscan: [atLeast(2), hscan],
  hdel: [atLeast(2), (key, ...fields) => removeFrom('hash', key, fields)],

  sadd: [atLeast(2), sadd],
  sismember: [2, (key, member) => Number(set(key).has(member))],
  smismember: [atLeast(2), (key, ...members) => members.map((member) => Number(set(key).has(member)))],
  smembers: [1, (key) => setReply(set(key))],
  scard: [1, (key) => set(key).size],
  sscan: [atLeast(2), (key, ...words) => scan([...set(key)], words, SMALL, (member) => [member])],
  srandmember: [
    atLeast(1),
    (key, ...count) => (count.length > 0 ? drawn(key, optional(count, integer)) : (drawn(key)[0] ?? null)),
  ],
  spop: [atLeast(1), spop],
  smove: [3, smove],
  srem: [atLeast(2), (key, ...members) => removeFrom('set', key, members)],
  ...Object.fromEntries(
    OPERATIONS.flatMap((name): [string, Command][] => [
      [`s${name}`, [atLeast(1), (...keys) => setReply(combined(name, keys.map(set)))]],
      [`s${name}store`, [atLeast(2), (key, ...keys) => store(key, 'set', combined(name, keys.map(set)))]],
    ]),
  ),
};
