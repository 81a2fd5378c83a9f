/** The Redis commands for hashes, lists, sets and sorted sets. */

import {
  atLeast,
  bigInteger,
  double,
  integer,
  noOptions,
  pairs,
  sum,
  wrongCount,
  type Command,
  type Commands,
} from './arguments.js';
import { collection, save } from './keyspace.js';
import { Refusal, type Reply } from './protocol.js';

const removal = (type: 'hash' | 'set' | 'zset'): Command => [
  atLeast(2),
  (key, ...names) => {
    const value = collection(key, type);
    const count = names.filter((name) => value.delete(name)).length;
    if (count > 0) save(key, type, value);
    return count;
  },
];

const push = (method: 'unshift' | 'push'): Command => [
  atLeast(2),
  (key, ...items) => {
    const list = collection(key, 'list');
    for (const item of items) list[method](item);
    save(key, 'list', list);
    return list.length;
  },
];

const pop = (method: 'shift' | 'pop'): Command => [
  atLeast(1),
  (key, ...count) => {
    noOptions('LPOP and RPOP', count);
    const list = collection(key, 'list');
    const item = list[method]();
    if (item !== undefined) save(key, 'list', list);
    return item ?? null;
  },
];

/** Both ends count, and a negative index counts from the end. */
function range(first: string, last: string, itemsOf: () => readonly string[]): readonly string[] {
  const [start, stop] = [integer(first), integer(last)];
  return itemsOf().slice(start, stop === -1 ? undefined : stop + 1);
}

function sorted(key: string): readonly (readonly [string, number])[] {
  return [...collection(key, 'zset')].sort(([a, x], [b, y]) => (x === y ? (a < b ? -1 : 1) : x - y));
}

/** A bound that begins with "(" is left out. */
function byScore(key: string, min: string, max: string): string[] {
  const bound = (text: string): number => double(text.replace(/^\(/, ''), 'min or max is not a float');
  const [least, most] = [bound(min), bound(max)];
  return sorted(key)
    .filter(([, score]) => score > least || (score === least && !min.startsWith('(')))
    .filter(([, score]) => score < most || (score === most && !max.startsWith('(')))
    .map(([member]) => member);
}

function zadd(key: string, ...words: string[]): Reply {
  noOptions(
    'ZADD',
    words.slice(0, 1).filter((word) => /^(nx|xx|gt|lt|ch|incr)$/i.test(word)),
  );
  const scored = pairs(words, () => new Refusal('ERR syntax error')).map(
    ([score, member]) => [member, double(score)] as const,
  );
  const zset = collection(key, 'zset');
  const before = zset.size;
  for (const [member, score] of scored)
    if (zset.get(member) !== score) save(key, 'zset', zset.set(member, score));
  return zset.size - before;
}

const zrem = removal('zset');

export const COLLECTION_COMMANDS: Commands = {
  hset: [
    atLeast(3),
    (key, ...words) => {
      const fields = pairs(words, () => wrongCount('hset'));
      const hash = collection(key, 'hash');
      const before = hash.size;
      for (const [field, value] of fields) save(key, 'hash', hash.set(field, value));
      return hash.size - before;
    },
  ],
  hincrby: [
    3,
    (key, field, amount) => {
      const by = bigInteger(amount);
      const hash = collection(key, 'hash');
      const value = sum(bigInteger(hash.get(field) ?? '0', 'hash value is not an integer'), by);
      save(key, 'hash', hash.set(field, String(value)));
      return value;
    },
  ],
  hget: [2, (key, field) => collection(key, 'hash').get(field) ?? null],
  hexists: [2, (key, field) => Number(collection(key, 'hash').has(field))],
  hgetall: [1, (key) => ({ type: 'Map', items: [...collection(key, 'hash')].flat() })],
  hdel: removal('hash'),

  lpush: push('unshift'),
  rpush: push('push'),
  lpop: pop('shift'),
  rpop: pop('pop'),
  llen: [1, (key) => collection(key, 'list').length],
  lrange: [3, (key, first, last) => range(first, last, () => collection(key, 'list'))],

  sadd: [
    atLeast(2),
    (key, ...members) => {
      const set = collection(key, 'set');
      const before = set.size;
      for (const member of members) if (!set.has(member)) save(key, 'set', set.add(member));
      return set.size - before;
    },
  ],
  sismember: [2, (key, member) => Number(collection(key, 'set').has(member))],
  smembers: [1, (key) => ({ type: 'Set', items: [...collection(key, 'set')] })],
  scard: [1, (key) => collection(key, 'set').size],
  srem: removal('set'),

  zadd: [atLeast(3), zadd],
  zscore: [
    2,
    (key, member) => {
      const value = collection(key, 'zset').get(member);
      return value === undefined ? null : { type: 'Double', value };
    },
  ],
  zcard: [1, (key) => collection(key, 'zset').size],
  zcount: [3, (key, min, max) => byScore(key, min, max).length],
  zrange: [
    atLeast(3),
    (key, first, last, ...options) => {
      noOptions('ZRANGE', options);
      return range(first, last, () => sorted(key).map(([member]) => member));
    },
  ],
  zrangebyscore: [
    atLeast(3),
    (key, min, max, ...options) => {
      noOptions('ZRANGEBYSCORE', options);
      return byScore(key, min, max);
    },
  ],
  zremrangebyscore: [3, (key, min, max) => zrem[1](key, ...byScore(key, min, max))],
  zrem,
};
