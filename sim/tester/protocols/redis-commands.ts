/** What the commands of Redis do. Each function takes the words of a command, with its name in upper case. */

import { isError, type Reply } from './resp.js';

const oneOf = (names: string): ReadonlySet<string> => new Set(names.split(' '));
const HANDSHAKE = oneOf('HELLO AUTH SELECT CLIENT INFO PING COMMAND READONLY QUIT');
const WITHOUT_KEYS = oneOf(
  'MULTI EXEC DISCARD UNWATCH SCRIPT FUNCTION CONFIG TIME SCAN KEYS WAIT FLUSHDB FLUSHALL',
);
const IDLE = /^(CONFIG|SCRIPT|MULTI|UNWATCH|DISCARD|TIME|[PS]?(UN)?SUBSCRIBE)$/;
const ALL_KEYS = oneOf(
  'DEL UNLINK EXISTS MGET WATCH TOUCH SUBSCRIBE SINTER SUNION SDIFF RENAME RENAMENX RPOPLPUSH PFCOUNT PFMERGE SINTERSTORE SUNIONSTORE SDIFFSTORE',
);
/** These give the number of their keys. */
const COUNTS_KEYS = /^(Z(UNION|INTER|DIFF)|[SZ]INTERCARD|[LZ]MPOP)$/;
const READS =
  /^(M?GET|GETRANGE|GETBIT|STRLEN|EXISTS|P?TTL|TYPE|WATCH|KEYS|DBSIZE|[HSZ]?SCAN|H(M?GET|GETALL|EXISTS|KEYS|VALS|LEN)|L(LEN|RANGE|INDEX|POS)|S(CARD|M?ISMEMBER|MEMBERS|INTER|UNION|DIFF)|Z(CARD|COUNT|M?SCORE|(REV)?RAN(K|GE(BY\w+)?))|X(LEN|(REV)?RANGE|READ|PENDING|INFO)|\w*SUBSCRIBE|\w+_RO)$/;
const RARER_READS =
  /^(BIT(COUNT|POS)|DUMP|H?P?EXPIRETIME|GEO(DIST|HASH|POS|SEARCH)|H(RANDFIELD|STRLEN|P?TTL)|LCS|LOLWUT|OBJECT|PFCOUNT|RANDOMKEY|[SZ](INTERCARD|RANDMEMBER)|SUBSTR|TOUCH|Z(DIFF|INTER|UNION|LEXCOUNT))$/;
/** Commands that count only as writes, because their replies do not reveal the earlier value. */
const ONLY_WRITES = /^(M?SET|P?SETEX|HM?SET|DEL|UNLINK|P?EXPIRE(AT)?|[LR]PUSH|XADD|PUBLISH)$/;
const SCRIPT = /^(EVAL|EVALSHA|FCALL)(_RO)?$/;

export function isHandshake([name = '']: readonly string[]): boolean {
  return HANDSHAKE.has(name);
}

export function isBlocking([name = '', ...rest]: readonly string[]): boolean {
  return /^B[LRZ]/.test(name) || (name.startsWith('XREAD') && rest.some((word) => /^block$/i.test(word)));
}

/** Whether the command touches no data, and only sets up or checks the connection. */
export function isIdle([name = '']: readonly string[]): boolean {
  return HANDSHAKE.has(name) || IDLE.test(name);
}

/** Whether the command reads and writes its keys or its channel. Without a reply, it is assumed to succeed. */
export function effectOf(
  words: readonly string[],
  reply?: Reply,
): { readonly reads: boolean; readonly writes: boolean } {
  const [name = ''] = words;
  const isConditional = optionsOfSet(words).some((word) => /^(NX|XX|GET)$/.test(word));
  const isRefused = reply === null && (isConditional || /POP|MOVE/.test(name));
  return {
    reads: isConditional || !ONLY_WRITES.test(name),
    writes: !isIdle(words) && !READS.test(name) && !RARER_READS.test(name) && !isRefused && !isError(reply),
  };
}

/** The words after the value of a `SET`, in upper case. Other commands have none. */
export function optionsOfSet(words: readonly string[]): readonly string[] {
  return words[0] === 'SET' ? words.slice(3).map((word) => word.toUpperCase()) : [];
}

export function keysOf([name = '', ...rest]: readonly string[]): readonly string[] {
  if (HANDSHAKE.has(name) || WITHOUT_KEYS.has(name)) return [];
  if (SCRIPT.test(name)) return rest.slice(2, 2 + Number(rest[1]));
  if (ALL_KEYS.has(name)) return rest;
  if (COUNTS_KEYS.test(name)) return rest.slice(1, 1 + Number(rest[0]));
  if (/^Z(UNION|INTER|DIFF)STORE$/.test(name)) return rest.slice(0, 2 + Number(rest[1])).toSpliced(1, 1);
  if (/^MSET/.test(name)) return rest.filter((_, place) => place % 2 === 0);
  if (/^(B?LMOVE|BRPOPLPUSH|SMOVE|COPY|LCS|ZRANGESTORE)$/.test(name)) return rest.slice(0, 2);
  if (/^B[LRZ]POP/.test(name)) return rest.slice(0, -1);
  if (/^(XGROUP|XINFO|OBJECT)$/.test(name)) return rest.slice(1, 2);
  if (!name.startsWith('XREAD')) return rest.slice(0, 1);
  const streams = rest.slice(rest.findIndex((word) => /^streams$/i.test(word)) + 1);
  return streams.slice(0, streams.length / 2);
}
