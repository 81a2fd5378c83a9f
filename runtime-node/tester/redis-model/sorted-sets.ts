/** The Redis commands for sorted sets. */

import {
  atLeast,
  double,
  indexRange,
  integer,
  natural,
  optional,
  optionsOf,
  pairs,
  syntaxError,
  takeKeys,
  takeOptions,
  timeoutMs,
  type Command,
  type Commands,
} from './arguments.js';
import { combined, OPERATIONS, removeFrom, SMALL } from './collections.js';
import { scan } from './keys.js';
import { collection, find, save, store } from './keyspace.js';
import { onFirst, popsOfMany } from './lists.js';
import { blocking, doubleReply, doubleText, NULL_ARRAY, Refusal, type Reply } from './protocol.js';

type Scored = readonly [member: string, score: number];

const zset = (key: string): Map<string, number> => collection(key, 'zset');
const order = <Value>(a: Value, b: Value): number => (a < b ? -1 : a > b ? 1 : 0);
const membersOf = (items: readonly Scored[]): string[] => items.map(([member]) => member);
const withScores = (items: readonly Scored[]): [Reply, Reply][] =>
  items.map(([member, score]) => [member, doubleReply(score)]);

function sorted(scores: Map<string, number>, isReversed = false): Scored[] {
  const items = [...scores].sort(([a, x], [b, y]) => order(x, y) || order(a, b));
  return isReversed ? items.reverse() : items;
}

function listed(items: readonly Scored[], words: readonly string[]): Reply {
  return words.some((word) => /^withscores$/i.test(word))
    ? { type: 'Pairs', pairs: withScores(items) }
    : membersOf(items);
}

/** Whether an item lies above (1) or below (-1) a bound. A bound that begins with "(" is exclusive. */
function beyond(bound: string, side: 1 | -1, isByScore: boolean): (item: Scored) => boolean {
  const least = bound.startsWith('(') ? 1 : 0;
  if (isByScore) {
    const limit = double(bound.slice(least), 'min or max is not a float');
    return ([, score]) => side * order(score, limit) >= least;
  }
  if (bound === '-' || bound === '+') return () => (bound === '-') === (side === 1);
  if (!/^[[(]/.test(bound)) throw new Refusal('ERR min or max not valid string range item');
  return ([member]) => side * order(member, bound.slice(1)) >= least;
}

function range(key: string, from: string, to: string, ...words: string[]): Scored[] {
  const { BYSCORE, BYLEX, REV, LIMIT, WITHSCORES } = optionsOf(words, {
    BYSCORE: 0,
    BYLEX: 0,
    REV: 0,
    LIMIT: 2,
    WITHSCORES: 0,
  });
  const [offset = 0, count = -1] = LIMIT?.map(integer) ?? [];
  if (BYLEX && (BYSCORE ?? WITHSCORES)) throw syntaxError();
  if (!BYSCORE && !BYLEX) {
    if (count !== -1) throw syntaxError();
    const places = indexRange(from, to);
    return sorted(zset(key), Boolean(REV)).slice(...places);
  }
  const [isAfter, isBefore] = [beyond(from, REV ? -1 : 1, !BYLEX), beyond(to, REV ? 1 : -1, !BYLEX)];
  const items = sorted(zset(key), Boolean(REV)).filter(isAfter).filter(isBefore);
  return offset < 0 ? [] : items.slice(offset, count < 0 ? undefined : offset + count);
}

const ranging = (...fixed: string[]): Command => [
  atLeast(3),
  (key, from, to, ...words) => listed(range(key, from, to, ...fixed, ...words), words),
];
const removing = (...fixed: string[]): Command => [
  3,
  (key, from, to) => removeFrom('zset', key, membersOf(range(key, from, to, ...fixed))),
];

function zadd(key: string, ...words: string[]): Reply {
  const { NX, XX, GT, LT, CH, INCR } = takeOptions(words, { NX: 0, XX: 0, GT: 0, LT: 0, CH: 0, INCR: 0 });
  if (words.length === 0 || (INCR && words.length > 2)) throw syntaxError();
  if ((NX && (XX ?? GT ?? LT)) ?? (GT && LT)) throw new Refusal('ERR these options are not compatible');
  let count = 0;
  let last: number | undefined;
  for (const [member, amount] of pairs(words, syntaxError).map(([score, name]): Scored => [
    name,
    double(score),
  ])) {
    const old = zset(key).get(member);
    if (old === undefined ? XX : NX) continue;
    const score = amount + (INCR ? (old ?? 0) : 0);
    if (Number.isNaN(score)) throw new Refusal('ERR resulting score is not a number (NaN)');
    if (old !== undefined && (GT ? score <= old : LT && score >= old)) continue;
    last = score;
    if (score === old) continue;
    save(key, 'zset', zset(key).set(member, score));
    if (old === undefined || CH) count += 1;
  }
  return INCR ? doubleReply(last) : count;
}

function take(key: string, isMax: boolean, count = 1): [Reply, Reply][] {
  const items = sorted(zset(key), isMax).slice(0, count);
  removeFrom('zset', key, membersOf(items));
  return withScores(items);
}

const pop = (isMax: boolean): Command => [
  atLeast(1),
  (key, ...count) =>
    count.length === 0
      ? take(key, isMax).flat()
      : { type: 'Pairs', pairs: take(key, isMax, optional(count, natural)) },
];

const blockingPop = (isMax: boolean): Command => [
  atLeast(2),
  (...keys) =>
    blocking(
      timeoutMs(keys.pop()),
      onFirst('zset', keys, (key) => [key, ...take(key, isMax).flat()]),
    ),
];

const rank = (isReversed: boolean): Command => [
  atLeast(2),
  (key, member, ...words) => {
    const { WITHSCORE } = optionsOf(words, { WITHSCORE: 0 });
    const place = membersOf(sorted(zset(key), isReversed)).indexOf(member);
    if (WITHSCORE) return place < 0 ? NULL_ARRAY : [place, doubleReply(zset(key).get(member))];
    return place < 0 ? null : place;
  },
];

const AGGREGATES: Readonly<Record<string, (a: number, b: number) => number>> = {
  SUM: (a, b) => a + b || 0,
  MIN: (a, b) => Math.min(a, b),
  MAX: (a, b) => Math.max(a, b),
};

function combine(operation: (typeof OPERATIONS)[number], [...words]: readonly string[]): Map<string, number> {
  const all = takeKeys(words).map((key) =>
    find(key)?.type === 'set' ? new Map([...collection(key, 'set')].map((member) => [member, 1])) : zset(key),
  );
  const at = words.findIndex((word) => /^weights$/i.test(word));
  const weights =
    at < 0
      ? all.map(() => 1)
      : words
          .splice(at, 1 + all.length)
          .slice(1)
          .map((word) => double(word));
  const aggregate =
    AGGREGATES[optionsOf(words, { AGGREGATE: 1, WITHSCORES: 0 }).AGGREGATE?.[0].toUpperCase() ?? 'SUM'];
  if (aggregate === undefined || weights.length < all.length) throw syntaxError();
  const scoreOf = (member: string): number =>
    all
      .flatMap((each, i) => (each.has(member) ? (each.get(member) ?? 0) * (weights[i] ?? 1) || 0 : []))
      .reduce(aggregate);
  return new Map([...combined(operation, all)].map((member) => [member, scoreOf(member)]));
}

export const SORTED_SET_COMMANDS: Commands = {
  zadd: [atLeast(3), zadd],
  zincrby: [3, (key, by, member) => zadd(key, 'INCR', by, member)],
  zscore: [2, (key, member) => doubleReply(zset(key).get(member))],
  zmscore: [atLeast(2), (key, ...members) => members.map((member) => doubleReply(zset(key).get(member)))],
  zcard: [1, (key) => zset(key).size],
  zcount: [3, (key, min, max) => range(key, min, max, 'BYSCORE').length],
  zlexcount: [3, (key, min, max) => range(key, min, max, 'BYLEX').length],
  zrank: rank(false),
  zrevrank: rank(true),
  zrange: ranging(),
  zrevrange: ranging('REV'),
  zrangebyscore: ranging('BYSCORE'),
  zrevrangebyscore: ranging('BYSCORE', 'REV'),
  zrangebylex: ranging('BYLEX'),
  zrevrangebylex: ranging('BYLEX', 'REV'),
  zrangestore: [
    atLeast(4),
    (target, key, from, to, ...words) => store(target, 'zset', new Map(range(key, from, to, ...words))),
  ],
  zscan: [
    atLeast(2),
    (key, ...words) =>
      scan(membersOf(sorted(zset(key))), words, SMALL, (member) => [
        member,
        doubleText(zset(key).get(member) ?? 0),
      ]),
  ],
  zrem: [atLeast(2), (key, ...members) => removeFrom('zset', key, members)],
  zremrangebyrank: removing(),
  zremrangebyscore: removing('BYSCORE'),
  zremrangebylex: removing('BYLEX'),
  zpopmin: pop(false),
  zpopmax: pop(true),
  bzpopmin: blockingPop(false),
  bzpopmax: blockingPop(true),
  ...popsOfMany('zset', ['MAX', 'MIN'], take),
  ...Object.fromEntries(
    OPERATIONS.flatMap((name): [string, Command][] => [
      [`z${name}`, [atLeast(2), (...words) => listed(sorted(combine(name, words)), words)]],
      [`z${name}store`, [atLeast(3), (key, ...words) => store(key, 'zset', combine(name, words))]],
    ]),
  ),
};
