/** The Redis commands for lists. */

import {
  atLeast,
  indexRange,
  integer,
  isFirstOf,
  natural,
  optional,
  optionsOf,
  syntaxError,
  takeKeys,
  timeoutMs,
  type Command,
  type Commands,
} from './arguments.js';
import { collection, find, save } from './keyspace.js';
import { blocking, NULL_ARRAY, OK, Refusal, type Reply } from './protocol.js';

const list = (key: string): string[] => collection(key, 'list');
const isLeft = (side: string): boolean => isFirstOf(side, 'LEFT', 'RIGHT');

function splice(key: string, at: number, count: number, ...added: string[]): string[] {
  const items = list(key);
  const removed = items.splice(at, count, ...added);
  if (removed.length + added.length > 0) save(key, 'list', items);
  return removed;
}

function take(key: string, atLeft: boolean, count = 1): string[] {
  return atLeft ? splice(key, 0, count) : splice(key, -count, count).reverse();
}

const push = (atLeft: boolean, creates: boolean): Command => [
  atLeast(2),
  (key, ...items) => {
    if (creates || list(key).length > 0)
      for (const item of items) splice(key, atLeft ? 0 : Infinity, 0, item);
    return list(key).length;
  },
];

const pop = (atLeft: boolean): Command => [
  atLeast(1),
  (key, ...words) => {
    const count = optional(words, natural);
    if (count === undefined) return take(key, atLeft)[0] ?? null;
    return list(key).length === 0 ? NULL_ARRAY : take(key, atLeft, count);
  },
];

/**
 * Returns an attempt that serves the first key that exists. A key of another type is an error on the first attempt, and is
 * skipped while waiting.
 */
export function onFirst(
  type: 'list' | 'zset',
  keys: readonly string[],
  serve: (key: string) => Reply,
): () => Reply | undefined {
  let isWaiting = false;
  return () => {
    const key = keys.find((each) => (isWaiting ? find(each)?.type === type : find(each) !== undefined));
    isWaiting = true;
    return key === undefined ? undefined : serve(key);
  };
}

/** LMPOP or ZMPOP, and its blocking form. */
export function popsOfMany(
  type: 'list' | 'zset',
  sides: [string, string],
  serve: (key: string, isFirstSide: boolean, count: number) => Reply,
): Commands {
  function attempt(words: string[]): () => Reply | undefined {
    const [keys, side] = [takeKeys(words), isFirstOf(words.shift() ?? '', ...sides)];
    const count = integer(optionsOf(words, { COUNT: 1 }).COUNT?.[0] ?? '1');
    if (count < 1) throw syntaxError();
    return onFirst(type, keys, (key) => [key, serve(key, side, count)]);
  }
  return {
    [`${type.charAt(0)}mpop`]: [atLeast(3), (...words) => attempt(words)() ?? NULL_ARRAY],
    [`b${type.charAt(0)}mpop`]: [
      atLeast(4),
      (seconds, ...words) => blocking(timeoutMs(seconds), attempt(words)),
    ],
  };
}

const blockingPop = (atLeft: boolean): Command => [
  atLeast(2),
  (...keys) =>
    blocking(
      timeoutMs(keys.pop()),
      onFirst('list', keys, (key) => [key, ...take(key, atLeft)]),
    ),
];

function move(from: string, to: string, fromSide: string, toSide: string, seconds?: string): Reply {
  const [fromLeft, toLeft] = [isLeft(fromSide), isLeft(toSide)];
  const attempt = onFirst('list', [from], () => {
    const item = list(from).at(fromLeft ? 0 : -1) ?? '';
    // Push before popping: the push may fail, and a list that moves onto itself must not become empty and lose its expiry.
    splice(to, toLeft ? 0 : Infinity, 0, item);
    take(from, fromLeft);
    return item;
  });
  return seconds === undefined ? (attempt() ?? null) : blocking(timeoutMs(seconds), attempt, null);
}

function placesOf(key: string, wanted: string, isBackwards: boolean): number[] {
  const places = list(key).flatMap((item, place) => (item === wanted ? place : []));
  return isBackwards ? places.reverse() : places;
}

function lrem(key: string, count: string, item: string): Reply {
  const places = placesOf(key, item, integer(count) < 0).slice(0, Math.abs(integer(count)) || Infinity);
  for (const place of places.sort((a, b) => b - a)) splice(key, place, 1);
  return places.length;
}

function lpos(key: string, item: string, ...words: string[]): Reply {
  const { RANK, COUNT, MAXLEN } = optionsOf(words, { RANK: 1, COUNT: 1, MAXLEN: 1 });
  const rank = integer(RANK?.[0] ?? '1');
  const [count, reach] = [natural(COUNT?.[0] ?? '0') || Infinity, natural(MAXLEN?.[0] ?? '0') || Infinity];
  if (rank === 0) throw new Refusal("ERR RANK can't be zero");
  const places = placesOf(key, item, rank < 0)
    .filter((place) => (rank < 0 ? list(key).length - 1 - place : place) < reach)
    .slice(Math.abs(rank) - 1);
  return COUNT ? places.slice(0, count) : (places[0] ?? null);
}

function lrange(key: string, first: string, last: string): string[] {
  const range = indexRange(first, last);
  return list(key).slice(...range);
}

function lset(key: string, index: string, item: string): Reply {
  if (list(key).length === 0) throw new Refusal('ERR no such key');
  if (list(key).at(integer(index)) === undefined) throw new Refusal('ERR index out of range');
  splice(key, integer(index), 1, item);
  return OK;
}

function linsert(key: string, side: string, pivot: string, item: string): Reply {
  const [isAfter, place] = [isFirstOf(side, 'AFTER', 'BEFORE'), list(key).indexOf(pivot)];
  if (place < 0) return list(key).length === 0 ? 0 : -1;
  splice(key, place + Number(isAfter), 0, item);
  return list(key).length;
}

export const LIST_COMMANDS: Commands = {
  lpush: push(true, true),
  rpush: push(false, true),
  lpushx: push(true, false),
  rpushx: push(false, false),
  lpop: pop(true),
  rpop: pop(false),
  blpop: blockingPop(true),
  brpop: blockingPop(false),
  ...popsOfMany('list', ['LEFT', 'RIGHT'], take),
  lmove: [4, move],
  blmove: [5, move],
  rpoplpush: [2, (from, to) => move(from, to, 'RIGHT', 'LEFT')],
  brpoplpush: [3, (from, to, seconds) => move(from, to, 'RIGHT', 'LEFT', seconds)],
  llen: [1, (key) => list(key).length],
  lindex: [2, (key, index) => (list(key).length === 0 ? null : (list(key).at(integer(index)) ?? null))],
  lrange: [3, lrange],
  ltrim: [3, (key, first, last) => (save(key, 'list', lrange(key, first, last)), OK)],
  lpos: [atLeast(2), lpos],
  lset: [3, lset],
  linsert: [4, linsert],
  lrem: [3, lrem],
};
