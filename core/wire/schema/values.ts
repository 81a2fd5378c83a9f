/** Kinds of fields for what many of the product's types have: timestamps, values, and whether something is kept in memory alone. */

import { ZERO_TIMESTAMP, type Timestamp } from '../../clock/hybrid-clock.js';
import type { Value } from '../../operations/command.js';
import { keepable, writeOptionalBytes, type Reader, type Writer } from '../fields.js';
import { readTimestamp, readValue, writeTimestamp } from '../values.js';
import { lengthTag, type Field, type Optional } from './field.js';
import { bool, field, type Check } from './kinds.js';
import { optional } from './optional.js';

/** The zero timestamp, which means "none", is left out. */
export function timestamp(number: number): Field<Timestamp> {
  return field(lengthTag(number), ZERO_TIMESTAMP, { read: readTimestamp, write: writeTimestamp });
}

/** The bytes of a value, or null. They are a view of the input. */
export function value(number: number): Field<Value> {
  return field<Value, Value>(lengthTag(number), null, { read: readValue, write: writeOptionalBytes });
}

/** The same where the value may stay for long. */
export function keptValue(number: number): Field<Value> {
  return field<Value, Value>(lengthTag(number), null, { read: readKeptValue, write: writeOptionalBytes });
}

export function readKeptValue(reader: Reader, what: string): Uint8Array {
  return keepable(readValue(reader, what));
}

const NO_BYTES = new Uint8Array(0);

/** Bytes that are left out when there are none. */
export function bytes(
  number: number,
  read: (reader: Reader, what: string) => Uint8Array,
  check?: Check<Uint8Array>,
): Field<Uint8Array> {
  return field(lengthTag(number), NO_BYTES, { read, write: writeBytes }, check);
}

function writeBytes(writer: Writer, tag: number, all: Uint8Array): void {
  if (all.length > 0) writer.uint32(tag).bytes(all);
}

/** An operation on what is kept in memory alone has the same number in all messages. */
export const EPHEMERAL: Optional<true> = optional(bool(21));
