/** The Redis commands for streams, without their consumer groups. An id is one number: the milliseconds, and 64 bits of sequence. */

import {
  atLeast,
  integer,
  natural,
  optionsOf,
  syntaxError,
  takeOptions,
  wrongCount,
  type Commands,
} from './arguments.js';
import { context, read, update, type Stream } from './keyspace.js';
import { blocking, NULL_ARRAY, Refusal, type Reply } from './protocol.js';

const SEQUENCES = 2n ** 64n;
/** With "~", Redis trims only whole nodes of this many entries. */
const NODE_ENTRIES = 100;

export const idText = (id: bigint): string => `${id / SEQUENCES}-${id % SEQUENCES}`;
export const streamAt = (key: string): Stream =>
  read(key, 'stream') ?? { lastId: 0n, entries: new Map(), groups: new Map() };
export const entryReply = (key: string, id: bigint): Reply => [
  idText(id),
  streamAt(key).entries.get(id) ?? NULL_ARRAY,
];
export const idsAfter = (key: string, last: bigint): bigint[] =>
  [...streamAt(key).entries.keys()].filter((id) => id > last);

export function parseId(text: string, missing = 0n): bigint {
  const [, ms, sequence = missing] = /^(\d+)(?:-(\d+))?$/.exec(text) ?? [];
  if (ms === undefined || BigInt(ms) >= SEQUENCES || BigInt(sequence) >= SEQUENCES)
    throw new Refusal('ERR Invalid stream ID specified as stream command argument');
  return BigInt(ms) * SEQUENCES + BigInt(sequence);
}

export function between(first: string, last: string): (id: bigint) => boolean {
  function bound(text: string, missing: bigint, inwards: bigint): bigint {
    if (text.startsWith('(')) return parseId(text.slice(1), missing) + inwards;
    return text === '-' ? 0n : text === '+' ? SEQUENCES ** 2n : parseId(text, missing);
  }
  const [least, most] = [bound(first, 0n, 1n), bound(last, SEQUENCES - 1n, -1n)];
  return (id) => id >= least && id <= most;
}

function removeEntries(key: string, ids: readonly bigint[]): number {
  const stream = streamAt(key);
  const count = ids.filter((id) => stream.entries.delete(id)).length;
  if (count > 0) update(key, 'stream', stream);
  return count;
}

/** Takes MAXLEN or MINID from the front of `words`, and returns the function that trims. */
function takeTrimming(words: string[]): ((key: string) => number) | undefined {
  const { MAXLEN, MINID, '~': roughly } = takeOptions(words, { MAXLEN: 0, MINID: 0, '~': 0, '=': 0 });
  if (!MAXLEN && !MINID) return undefined;
  const limit = (MAXLEN ? natural : parseId)(words.shift() ?? '');
  const { LIMIT } = takeOptions(words, { LIMIT: 1 });
  if (LIMIT && !roughly) throw syntaxError();
  const most = natural(LIMIT?.[0] ?? '0') || Infinity;
  return (key) => {
    const all = idsAfter(key, 0n);
    const old = all.filter((id, i) => (MAXLEN ? all.length - i > limit : id < limit)).slice(0, most);
    return removeEntries(
      key,
      roughly && old.length < all.length ? old.slice(0, old.length - (old.length % NODE_ENTRIES)) : old,
    );
  };
}

function xadd(key: string, ...words: string[]): Reply {
  const before = takeOptions(words, { NOMKSTREAM: 0 });
  const trim = takeTrimming(words);
  const { NOMKSTREAM } = { ...before, ...takeOptions(words, { NOMKSTREAM: 0 }) };
  const [given = '', ...fields] = words;
  let id = parseId(given === '*' ? String(context.nowMs) : given.replace(/-\*$/, ''));
  if (fields.length === 0 || fields.length % 2 === 1) throw wrongCount('xadd');
  if (id === 0n && !given.endsWith('*'))
    throw new Refusal('ERR The ID specified in XADD must be greater than 0-0');
  if (NOMKSTREAM && read(key, 'stream') === undefined) return null;
  const stream = streamAt(key);
  if (id <= stream.lastId) {
    if (given !== '*' && !(given.endsWith('*') && stream.lastId < id + SEQUENCES))
      throw new Refusal('ERR The ID specified in XADD is equal or smaller than the target stream top item');
    id = stream.lastId + 1n;
  }
  stream.entries.set((stream.lastId = id), fields);
  update(key, 'stream', stream);
  trim?.(key);
  return idText(id);
}

function xrange(key: string, isWanted: (id: bigint) => boolean, words: string[], isReversed: boolean): Reply {
  const { COUNT } = optionsOf(words, { COUNT: 1 });
  const count = COUNT ? integer(COUNT[0]) : Infinity;
  if (count <= 0 && read(key, 'stream') !== undefined) return NULL_ARRAY;
  const ids = idsAfter(key, 0n).filter(isWanted);
  return (isReversed ? ids.reverse() : ids).slice(0, count).map((id) => entryReply(key, id));
}

/** Returns the next ids of one stream, or undefined to leave the stream out of the reply. */
export type Reader = (count: number, needsAck: boolean) => readonly bigint[] | undefined;

export function readStreams(words: string[], readerOf: (key: string, id: string) => Reader): Reply {
  const { COUNT, BLOCK, NOACK } = takeOptions(words, { COUNT: 1, BLOCK: 1, NOACK: 0 });
  const count = Math.max(0, integer(COUNT?.[0] ?? '0')) || Infinity;
  if (words.shift()?.toUpperCase() !== 'STREAMS' || words.length === 0 || words.length % 2 === 1)
    throw syntaxError();
  const readers = words
    .splice(0, words.length / 2)
    .map((key, i) => ({ key, next: readerOf(key, words[i] ?? '') }));
  function attempt(): Reply | undefined {
    const pairs = readers.flatMap(({ key, next }): [Reply, Reply][] => {
      const ids = next(count, !NOACK);
      return ids === undefined ? [] : [[key, ids.map((id) => entryReply(key, id))]];
    });
    return pairs.length === 0 ? undefined : { type: 'PairMap', pairs };
  }
  return BLOCK ? blocking(natural(BLOCK[0]), attempt) : (attempt() ?? NULL_ARRAY);
}

function plainReader(key: string, id: string): Reader {
  const { lastId } = streamAt(key);
  const last = id === '$' ? lastId : id === '+' ? (idsAfter(key, 0n).at(-2) ?? 0n) : parseId(id);
  return (count) => {
    const ids = idsAfter(key, last);
    return ids.length === 0 ? undefined : ids.slice(0, count);
  };
}

export const STREAM_COMMANDS: Commands = {
  xadd: [atLeast(4), xadd],
  xlen: [1, (key) => streamAt(key).entries.size],
  xrange: [atLeast(3), (key, first, last, ...words) => xrange(key, between(first, last), words, false)],
  xrevrange: [atLeast(3), (key, last, first, ...words) => xrange(key, between(first, last), words, true)],
  xread: [atLeast(3), (...words) => readStreams(words, plainReader)],
  xdel: [
    atLeast(2),
    (key, ...ids) =>
      removeEntries(
        key,
        ids.map((id) => parseId(id)),
      ),
  ],
  xtrim: [
    atLeast(3),
    (key, ...words) => {
      const trim = takeTrimming(words);
      if (trim === undefined || words.length > 0) throw syntaxError();
      return trim(key);
    },
  ],
};
