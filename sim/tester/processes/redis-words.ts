/** Describes the commands of Redis for a failure report: their text, and the keys that they read and write. */

import { effectOf, keysOf } from '../protocols/redis-commands.js';
import { isList, type Reply } from '../protocols/resp.js';
import type { Access } from './story/actions.js';
import { quote } from './words.js';

const MAX_CHARS = { word: 60, script: 40, hash: 8, command: 110, reply: 100, items: 8 };

export function commandText([name = '', ...rest]: readonly string[]): string {
  const isLogin = name === 'AUTH' || (name === 'HELLO' && rest.length > 1);
  const words = (isLogin ? ['…'] : rest.slice(0, MAX_CHARS.command)).map((word, place) => {
    if (place > 0 || !/^EVAL/.test(name)) return wordText(word, MAX_CHARS.word);
    return name.includes('SHA')
      ? cut(word, MAX_CHARS.hash)
      : `"${wordText(word.replace(/\s+/g, ' ').trim(), MAX_CHARS.script)}"`;
  });
  return cut([wordText(name, MAX_CHARS.word), ...words].join(' '), MAX_CHARS.command);
}

export function replyText(reply: Reply, isInner = false): string {
  if (reply === null) return 'nil';
  if (typeof reply === 'string') return wordText(reply, MAX_CHARS.reply);
  if (!isList(reply)) return wordText(reply.error, MAX_CHARS.reply);
  const items = reply.slice(0, MAX_CHARS.items).map((item) => replyText(item, true));
  const text = cut([...items, ...(reply.length > MAX_CHARS.items ? ['…'] : [])].join(', '), MAX_CHARS.reply);
  return isInner || reply.length === 0 ? `[${text}]` : text;
}

export function keyAccesses(words: readonly string[], reply: Reply | undefined): readonly Access[] {
  const { reads, writes } = effectOf(words, reply);
  return keysOf(words).map((key) => ({ store: 'key', name: quote(key), reads, writes, where: {} }));
}

/**
 * Shortens an argument. Of JSON, both the start and the end are kept, because a library often puts its own fields before the
 * user's data.
 */
function wordText(word: string, maxChars: number): string {
  if (word === '') return '""';
  if (word.length <= maxChars) return cut(quote(word), 2 * maxChars);
  const [start, end] = [quote(word.slice(0, maxChars / 2)), quote(word.slice(-maxChars / 2))];
  return /^[{[]/.test(word)
    ? `${start}…${end}`
    : `${quote(word.slice(0, maxChars - 1)).slice(0, maxChars - 1)}…`;
}

function cut(text: string, maxChars: number): string {
  return text.length > maxChars ? `${text.slice(0, maxChars)}…` : text;
}
