/** The messages of Postgres in one segment, for the debugger and the page. */

import { MessageReader } from '../protocols/postgres-wire.js';

const OF_CLIENT: Readonly<Record<string, string>> = {
  B: 'Bind',
  C: 'Close',
  D: 'Describe',
  E: 'Execute',
  H: 'Flush',
  P: 'Parse',
  Q: 'Query',
  S: 'Sync',
  X: 'Terminate',
  p: 'Password',
};
/** The names of the server's messages. Those that are not listed only confirm or describe. */
const OF_SERVER: Readonly<Record<string, string>> = {
  A: 'Notification',
  D: 'Row',
  E: 'Error',
  N: 'Notice',
  R: 'Authentication',
  Z: 'Ready',
};

/**
 * Describes the Postgres protocol messages in a segment, naming equal consecutive ones once. Undefined unless the data consists
 * of whole messages.
 */
export function postgresWords(data: string, toClient: boolean): string | undefined {
  const words: string[] = [];
  const reader = new MessageReader();
  reader.add(data);
  while (reader.offset < data.length) {
    const next = reader.next();
    if (next === undefined || !/\w/.test(next.type)) return undefined;
    const word = wordFor(next.type, next.body, toClient);
    if (word !== '' && word !== words.at(-1)) words.push(word);
  }
  return words.length === 0 ? undefined : words.join(', ');
}

function wordFor(type: string, body: string, toClient: boolean): string {
  const name = (toClient ? OF_SERVER : OF_CLIENT)[type] ?? '';
  const texts = 'QPCEN'.includes(type) ? body.split('\0', 8) : [];
  if (name === 'Query' || name === 'Parse')
    return `${name} ${texts[Number(name === 'Parse')]?.replace(/\s+/g, ' ')}`;
  if (name === 'Error' || name === 'Notice')
    return `${name} ${texts.find((text) => text.startsWith('M'))?.slice(1)}`;
  return toClient && type === 'C' ? (texts[0] ?? '') : name;
}
