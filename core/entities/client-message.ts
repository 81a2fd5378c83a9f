/** The checks of a client's message, before it is proposed. */

import { withSortedFields } from '../data/sorted-fields.js';
import { equalBytes } from '../data/equal-bytes.js';
import { sha256 } from '../collections/sha256.js';
import { decodeOrThrow, isDefaultCodec } from '../data/codec.js';
import { isDate } from '../data/date.js';
import { utf8Text } from '../data/utf8.js';
import type { Entity } from '../machine/entity.js';
import { storedReason, textOf } from '../machine/error-text.js';
import { FORGED_RESULT, hasResult } from '../machine/forged-results.js';
import { describeIssues, validate } from '../machine/standard-schema.js';
import { encodeWithin } from './encoding.js';

/** The message as the entity's schema gives it, or why it is refused. Never throws. */
export function admitMessage(entity: Entity, message: Uint8Array): Uint8Array | string {
  const { schema, codec, name } = entity;
  if (schema === undefined)
    return isForged(entity, message) ? `"${name}" refuses the message: ${FORGED_RESULT}` : message;
  let reason: string;
  try {
    const checked = validate(schema, decodeOrThrow(codec, message, 'it'));
    if (checked.issues === undefined) return encodeWithin(entity, checked.value, 'it');
    reason = describeIssues(checked.issues);
  } catch (error) {
    reason = textOf(error);
  }
  return storedReason(`the schema of "${name}" refuses the message: ${reason}`);
}

/** JSON can write the name of a field only with its letters or with escapes. So most messages need no decoding here. */
const MAY_HAVE_RESULT = /"result"|\\u/;

function isForged({ codec }: Entity, message: Uint8Array): boolean {
  if (isDefaultCodec(codec) && !MAY_HAVE_RESULT.test(utf8Text(message) ?? '')) return false;
  try {
    return hasResult(decodeOrThrow(codec, message, 'it'));
  } catch {
    // The leader cannot decode it either, and fails the message.
    return false;
  }
}

/** 128 bits. */
const DIGEST_LENGTH = 32;

/** A digest that ignores the order of fields. Never throws. */
export function digestOfMessage({ codec }: Entity, message: Uint8Array): string {
  let bytes: Uint8Array;
  try {
    bytes = codec.encode(withSortedFields(decodeOrThrow(codec, message, '')));
  } catch {
    bytes = message;
  }
  return sha256(bytes).slice(0, DIGEST_LENGTH);
}

/** Whether a repeated request has the same message. The order of fields does not count. */
export function isSameMessage({ codec }: Entity, a: Uint8Array, b: Uint8Array): boolean {
  if (equalBytes(a, b)) return true;
  try {
    return isSameInAnyOrder(decodeOrThrow(codec, a, ''), decodeOrThrow(codec, b, ''));
  } catch {
    return false;
  }
}

export function isSameInAnyOrder(a: unknown, b: unknown): boolean {
  if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null) return Object.is(a, b);
  if (Object.getPrototypeOf(a) !== Object.getPrototypeOf(b)) return false;
  if (a instanceof Map || a instanceof Set) return isSameInAnyOrder([...a], [...(b as Iterable<unknown>)]);
  if (isDate(a) && isDate(b)) return Object.is(a.getTime(), b.getTime());
  // An instance of another class may hold data outside its fields.
  if (Object.getPrototypeOf(a) !== Object.prototype && !Array.isArray(a) && !(a instanceof Uint8Array))
    return false;
  const fields = Object.entries(a);
  return (
    fields.length === Object.keys(b).length &&
    fields.every(([name, value]) => Object.hasOwn(b, name) && isSameInAnyOrder(value, Reflect.get(b, name)))
  );
}
