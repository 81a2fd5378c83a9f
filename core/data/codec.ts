/** How the values of user-defined services become bytes. */

import { utf8Bytes, utf8Text } from './utf8.js';
import type { Decoded } from './decoded.js';
import { readValue, writeValue, writeWithin } from './tagged-json.js';

/** Encodes values as bytes, and decodes them again. */
export interface DataCodec<Value = unknown> {
  /** @throws Error for a value that it cannot encode. */
  encode(value: Value): Uint8Array;
  /** Gives a new value with every call. */
  decode(bytes: Uint8Array): Decoded<Value>;
}

/** The default codec, for plain data, `Date`, `Map`, `Set`, `Uint8Array` and big integers: tagged JSON in UTF-8. */
export function dataCodec<Value = unknown>(): DataCodec<Value> {
  return DEFAULT as DataCodec<Value>;
}

const DEFAULT: DataCodec = {
  encode: (value) => utf8Bytes(writeValue(value, 'value')),
  decode(bytes) {
    const text = utf8Text(bytes);
    if (text === undefined) return { ok: false, reason: 'it is not UTF-8' };
    try {
      return { ok: true, value: readValue(text) };
    } catch (error) {
      return { ok: false, reason: (error as Error).message };
    }
  },
};

const IS_DEFAULT = Symbol.for('wavetank.default-codec');
// The mark is not enumerable, so a user's codec that spreads this one does not count as the default codec.
Object.defineProperty(DEFAULT, IS_DEFAULT, { value: true });

/** Also true for the default codec of another copy of this code: an entity of `wavetank-client` brings its own. */
export function isDefaultCodec(codec: object): boolean {
  return codec === DEFAULT || Object.hasOwn(codec, IS_DEFAULT);
}

/** The bytes of the default codec; undefined if they would be far more than `maxBytes`. @throws Error for what is not data. */
export function encodeData(value: unknown, maxBytes: number): Uint8Array | undefined {
  const text = writeWithin(value, 'value', maxBytes);
  return text === undefined ? undefined : utf8Bytes(text);
}

/** @throws Error that begins with `what`, when the bytes hold no value. */
export function decodeOrThrow<Value>(codec: DataCodec<Value>, bytes: Uint8Array, what: string): Value {
  const decoded = codec.decode(bytes);
  if (!decoded.ok) throw new Error(`${what} cannot be decoded: ${decoded.reason}`);
  return decoded.value;
}
