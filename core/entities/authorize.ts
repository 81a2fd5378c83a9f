/** Asks an entity's `authorize` whether a client may do something. Only `true` allows it. */

import { decodeOrThrow } from '../data/codec.js';
import { readValue, writeValue } from '../data/tagged-json.js';
import type { Access, Caller } from '../machine/caller.js';
import type { Entity } from '../machine/entity.js';
import { storedReason, textOf } from '../machine/error-text.js';
import { isPromise } from '../machine/promise.js';
import { ASYNC_ERRORS } from './errors.js';
import { stateInRecord } from './handle.js';
import type { EntityInput } from './input.js';
import type { EntityRecord } from './record.js';

const FORBIDDEN = 'the caller may not do this';
/** Follows the quoted name of the entity. */
const HAS_FAILED = 'has failed: ';
const NOUNS = { message: 'message', read: 'read', subscribe: 'subscription', list: 'list' } as const;
const NOBODY = 'an unknown caller; callers need --access-file, or `as(caller)` on an embedded node';

export function encodeCaller(caller: Caller): string {
  return writeValue(caller, 'the caller');
}

export function decodeCaller(text: string | undefined): Caller | undefined {
  return text === undefined ? undefined : (readValue(text) as Caller);
}

/** Whether two encoded callers are known to be different users. False if either is missing, as in the records of a node without users. */
export function areOtherUsers(a: string | undefined, b: string | undefined): boolean {
  return a !== undefined && b !== undefined && decodeCaller(a)?.user !== decodeCaller(b)?.user;
}

/** Whether this is the reason of a refusal by `authorize`. */
export function isForbidden(reason: string | undefined): boolean {
  return reason?.startsWith(FORBIDDEN) === true;
}

/** Whether this is the reason of a refusal because `authorize` threw. */
export function hasAuthorizeFailed(reason: string): boolean {
  return reason.split('"', 3)[2]?.startsWith(` ${HAS_FAILED}`) === true;
}

/** Why the entity's `authorize` refuses a client's message; undefined if it is allowed. Never throws. */
export function whyForbidden(entity: Entity, before: EntityRecord, input: EntityInput): string | undefined {
  if (entity.authorize === undefined || input.envelope !== undefined || input.timer !== undefined)
    return undefined;
  const access = (): Access<unknown, unknown> => ({
    type: 'message',
    id: input.id,
    state: stateInRecord(entity, before),
    message: decodeOrThrow(entity.codec, input.message, 'the message'),
  });
  return whyRefused(entity, input.caller, access, input.onThrown);
}

/**
 * Why the entity's `authorize` refuses an access; undefined if it is allowed. Never throws.
 *
 * @param caller as `encodeCaller` gave it, so that `authorize` gets a copy.
 * @param accessOf builds the access. It is a function because it may run the user's codec and migration, which may throw.
 */
export function whyRefused(
  entity: Entity,
  caller: string | undefined,
  accessOf: () => Access<unknown, unknown>,
  onThrown?: (thrown: unknown) => void,
): string | undefined {
  try {
    const who = decodeCaller(caller);
    if (entity.authorize === undefined || who?.isOperator === true) return undefined;
    const access = accessOf();
    if (isAllowing(entity.authorize(who, access))) return undefined;
    const whom = who === undefined ? NOBODY : `the user ${JSON.stringify(who.user)}`;
    return forbidden(entity, `refuses the ${NOUNS[access.type]} of ${whom}`);
  } catch (error) {
    onThrown?.(error);
    return authorizeFailed(entity, textOf(error));
  }
}

export function authorizeFailed(entity: Entity, why: string): string {
  return forbidden(entity, HAS_FAILED + why);
}

function forbidden({ name }: Entity, what: string): string {
  return storedReason(`${FORBIDDEN}: \`authorize\` of "${name}" ${what}`);
}

function isAllowing(verdict: unknown): boolean {
  if (!isPromise(verdict)) return verdict === true;
  throw new Error(`${ASYNC_ERRORS.authorize}, but it cannot wait: remove \`async\``);
}
