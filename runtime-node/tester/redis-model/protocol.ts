/** The wire format of Redis, in its versions 2 and 3. A string has one character for each byte. */

/** Marks a `NotModelled` in a report. The model is a simulated program, so only the text of its error gets out. */
export const USE_VALKEY = 'Use valkey()';

export type Reply =
  | string
  | number
  | bigint
  | null
  | readonly Reply[]
  | { readonly type: 'Status' | 'Error'; readonly text: string }
  | { readonly type: 'Double'; readonly value: number }
  /** The items of a `Map` are keys and values in turn. */
  | { readonly type: 'Map' | 'Set' | 'Push'; readonly items: readonly Reply[] }
  /** `Pairs` is a flat array in version 2, and `PairMap` is a map that version 2 sends as an array of pairs. */
  | { readonly type: 'Pairs' | 'PairMap'; readonly pairs: readonly (readonly [Reply, Reply])[] }
  | { readonly type: 'NullArray' }
  | Blocked;

/** The command waits until `attempt` returns a reply. In a transaction or script it returns `empty` at once. */
export interface Blocked {
  readonly type: 'Blocked';
  /** 0 for no limit. */
  readonly timeoutMs: number;
  readonly attempt: () => Reply | undefined;
  readonly empty: Reply;
}

export const NULL_ARRAY: Reply = { type: 'NullArray' };
export const doubleReply = (value: number | undefined): Reply =>
  value === undefined ? null : { type: 'Double', value };
export const mapReply = (fields: Readonly<Record<string, Reply>>): Reply => ({
  type: 'Map',
  items: Object.entries(fields).flat(),
});

export function blocking(timeoutMs: number, attempt: Blocked['attempt'], empty: Reply = NULL_ARRAY): Reply {
  return attempt() ?? { type: 'Blocked', timeoutMs, attempt, empty };
}

export const OK: Reply = { type: 'Status', text: 'OK' };

/** An error that the client gets as an error reply. */
export class Refusal extends Error {}

/**
 * Thrown for a feature that the model lacks; it fails the run. An error reply would hide the gap: lock libraries treat it as a
 * lock that they did not get, and all seeds would pass.
 */
export class NotModelled extends Error {
  constructor(what: string) {
    super(
      `the model of Redis lacks ${what}. ${USE_VALKEY} in place of redis(), which runs your installed server.`,
    );
  }
}

export interface Request {
  readonly words: readonly string[];
  /** Where the next request begins. */
  readonly end: number;
}

const MAX_HEAD = 16;
const MAX_LINE = 2 ** 16;
const MAX_LENGTH = 2 ** 26;

/**
 * Reads the first request, or returns undefined while it is incomplete.
 *
 * @throws Refusal for anything but an array of strings, or a line of words.
 */
export function parseRequest(input: string): Request | undefined {
  if (input !== '' && !input.startsWith('*')) return parseLine(input);
  let at = 0;
  function length(mark: string): number | undefined {
    const head = input.slice(at, at + MAX_HEAD);
    if (head !== '' && !head.startsWith(mark))
      throw new Refusal(`ERR Protocol error: expected '${mark}', got '${head.charAt(0)}'`);
    const end = head.indexOf('\r\n');
    if (end < 0 && head.length < MAX_HEAD) return undefined;
    const digits = head.slice(1, Math.max(end, 1));
    if (!/^\d+$/.test(digits) || Number(digits) > MAX_LENGTH)
      throw new Refusal('ERR Protocol error: invalid length');
    at += end + 2;
    return Number(digits);
  }
  const count = length('*');
  if (count === undefined) return undefined;
  const words: string[] = [];
  while (words.length < count) {
    const size = length('$');
    if (size === undefined || input.length < at + size + 2) return undefined;
    words.push(input.slice(at, at + size));
    at += size + 2;
  }
  return { words, end: at };
}

function parseLine(input: string): Request | undefined {
  const end = input.indexOf('\n') + 1;
  if (end === 0 && input.length > MAX_LINE) throw new Refusal('ERR Protocol error: too big inline request');
  if (end === 0) return undefined;
  const line = input.slice(0, end);
  if (/["']/.test(line)) throw new NotModelled('quotes in an inline command');
  return { words: line.match(/[^ \t\r\n]+/g) ?? [], end };
}

export function encodeReply(reply: Reply, version: 2 | 3): string {
  const list = (head: string, items: readonly Reply[]): string =>
    `${version === 2 ? `*${items.length}` : head}\r\n${items.map((item) => encodeReply(item, version)).join('')}`;
  if (reply === null) return version === 2 ? '$-1\r\n' : '_\r\n';
  if (typeof reply === 'string') return `$${reply.length}\r\n${reply}\r\n`;
  if (typeof reply !== 'object') return `:${reply}\r\n`;
  if (!('type' in reply)) return list(`*${reply.length}`, reply);
  switch (reply.type) {
    case 'Status':
    case 'Error':
      return `${reply.type === 'Status' ? '+' : '-'}${reply.text.replace(/[\r\n]/g, ' ')}\r\n`;
    case 'Double':
      return version === 2 ? encodeReply(doubleText(reply.value), 2) : `,${doubleText(reply.value)}\r\n`;
    case 'Map':
      return list(`%${reply.items.length / 2}`, reply.items);
    case 'Set':
      return list(`~${reply.items.length}`, reply.items);
    case 'Push':
      return list(`>${reply.items.length}`, reply.items);
    case 'Pairs':
      return encodeReply(version === 2 ? reply.pairs.flat() : reply.pairs, version);
    case 'PairMap':
      return encodeReply(version === 2 ? reply.pairs : { type: 'Map', items: reply.pairs.flat() }, version);
    case 'Blocked':
      return encodeReply(reply.empty, version);
    case 'NullArray':
      return version === 2 ? '*-1\r\n' : '_\r\n';
  }
}

export function doubleText(value: number): string {
  return String(value).replace('Infinity', 'inf');
}

/** Runs the call, and converts a `Refusal` to an error reply. */
export function replyOf<Result>(call: () => Result): Result | Reply {
  try {
    return call();
  } catch (error) {
    if (error instanceof Refusal) return { type: 'Error', text: error.message };
    throw error;
  }
}
