/** What the rules of a story ask about a command of Redis. Other actions give false or undefined. */

import type { Command } from '../../protocols/redis-calls.js';
import { optionsOfSet } from '../../protocols/redis-commands.js';
import { stringsIn } from '../../protocols/resp.js';
import type { Action } from './actions.js';

/** A script up to this length that calls `del` probably releases a lock. Longer ones do much else. */
const SHORT_SCRIPT = 300;
const NONE: Command = { words: [] };

const firstOf = ({ commands }: Action): Command => commands?.[0] ?? NONE;

export function commandName(action: Action): string {
  return firstOf(action).words[0] ?? '';
}

export function isDelete(action: Action): boolean {
  const [name = '', script = ''] = firstOf(action).words;
  return (
    /^(DEL|UNLINK|GETDEL)$/.test(name) ||
    (name === 'EVAL' && script.length <= SHORT_SCRIPT && /\bdel\b/i.test(script))
  );
}

export function isCounter({ commands = [] }: Action): boolean {
  return /^H?(INCR|DECR)/.test(commands.find(({ words }) => words[0] !== 'MULTI')?.words[0] ?? '');
}

/** Whether this write gives a counter its first value, or replaces it. */
export function startsCounter(action: Action): boolean {
  const { reply } = firstOf(action);
  return isCounter(action) ? reply === '1' || reply === '-1' : !/^P?EXPIRE/.test(commandName(action));
}

/** Whether the reply shows that the command has made its key, and the command cannot give it a time to live. */
export function makesKey(action: Action): boolean {
  return /^H?(INCR|SETNX)/.test(commandName(action)) && firstOf(action).reply === '1';
}

export function findsNoKey(action: Action): boolean {
  const { words, reply } = firstOf(action);
  const [name] = words;
  return (
    (optionsOfSet(words).includes('NX') && reply === 'OK') ||
    (name === 'SETNX' && reply === '1') ||
    (name === 'GET' && reply === null) ||
    (name === 'EXISTS' && reply === '0')
  );
}

export function setsExpiry({ commands = [] }: Action): boolean {
  return commands.some(
    ({ words }) =>
      /^P?(EXPIRE|SETEX)/.test(words[0] ?? '') ||
      optionsOfSet(words).some((word) => /^[EP]X(AT)?$/.test(word)),
  );
}

export function lifetimeMsOf(action: Action): number | undefined {
  const { words } = firstOf(action);
  const [name = '', , amount] = words;
  if (/^P?(SETEX|EXPIRE)$/.test(name)) return Number(amount) * (name.startsWith('P') ? 1 : 1_000);
  const options = optionsOfSet(words);
  const place = options.findIndex((word) => word === 'EX' || word === 'PX');
  return place < 0 ? undefined : Number(options[place + 1]) * (options[place] === 'PX' ? 1 : 1_000);
}

/** The last item that the command has put into a list, a stream, a sorted set or a channel. */
export function itemOf(action: Action): string | undefined {
  const { words, reply } = firstOf(action);
  return reply !== undefined && /^([LR]PUSH|XADD|ZADD|PUBLISH)$/.test(commandName(action))
    ? words.at(-1)
    : undefined;
}

export function receives({ commands }: Action, item: string): boolean {
  return stringsIn(commands?.at(-1)?.reply).includes(item);
}
