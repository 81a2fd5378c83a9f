/** A message to an entity, and the reserved key that holds the entity. */

import { RESERVED_KEY_PREFIX } from './key-value-command.js';

/**
 * The outcome is that of a key: `set` with the reply as its value, or `notSet` with the reason why the handler failed. The operation is
 * never in a log. The leader runs the handler, and proposes the result as a `Set`.
 */
export interface AskEntityOperation {
  readonly type: 'AskEntity';
  /** See `entityKey`. */
  readonly key: string;
  readonly message: Uint8Array;
}

export const ENTITY_KEY_PREFIX: string = `${RESERVED_KEY_PREFIX}entity:`;
export const MAX_ENTITY_ID_LENGTH: number = 1_024;

export function entityKey(name: string, id: string): string {
  return `${ENTITY_KEY_PREFIX}${name}:${id}`;
}

export function isEntityKey(key: string): boolean {
  return key.startsWith(ENTITY_KEY_PREFIX);
}

export function parseEntityKey(key: string): { readonly name: string; readonly id: string } {
  const colon = key.indexOf(':', ENTITY_KEY_PREFIX.length);
  return colon < 0
    ? { name: '', id: '' }
    : { name: key.slice(ENTITY_KEY_PREFIX.length, colon), id: key.slice(colon + 1) };
}

/** For people: `job-queue "mail"`. */
export function describeEntityKey(key: string): string {
  const { name, id } = parseEntityKey(key);
  return `${name} ${JSON.stringify(id)}`;
}
