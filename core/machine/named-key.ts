/** The idempotency key that an effect names for a call. The service gets it unchanged, so it depends on nothing that a restore changes. */

import type { Effect } from './effect.js';

/** The limit of the common payment services. */
export const MAX_NAMED_KEY: number = 255;

/**
 * Undefined for an effect with `'perCall'`.
 *
 * @throws Error
 */
export function namedKey(effect: Effect, input: unknown): string | undefined {
  if (typeof effect.idempotencyKey !== 'object') return undefined;
  const key: unknown = effect.idempotencyKey.from(input);
  if (typeof key === 'string' && key !== '' && key.length <= MAX_NAMED_KEY && key.isWellFormed()) return key;
  const got = typeof key === 'string' ? `a text of ${key.length}` : `a value of the type ${typeof key}`;
  throw new Error(
    `idempotencyKey of "${effect.name}" must return a well-formed text of 1 to ${MAX_NAMED_KEY} characters, but gave ${got}`,
  );
}
