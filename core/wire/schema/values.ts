/** Kinds of fields that many of the product's types share: timestamps, values, and the ephemeral flag. */

import { ZERO_TIMESTAMP, type Timestamp } from '../../clock/hybrid-clock.js';
import type { GroupId } from '../../machine/units.js';
import type { Value } from '../../operations/key-value-command.js';
import {
  keepable,
  malformed,
  readNested,
  writeNested,
  writeOptionalBytes,
  type Reader,
  type Writer,
} from '../fields.js';
import { readValue } from '../values.js';
import { lengthTag, type Field, type Optional } from './field.js';
import { hotMessage } from './hot-message.js';
import { bool, declared, field, unsigned, type Check, type Kind } from './kinds.js';
import { optional } from './optional.js';

/** Counters fit an unsigned 32-bit number (`hybrid-clock.ts`). */
const MAX_COUNTER = 0xffff_ffff;

/** A reading of the hybrid logical clock. Ordered by wall, then counter, then node. */
export const TIMESTAMP = hotMessage<Timestamp>('Timestamp', {
  node: unsigned(1), // The node that made it. Needed, unless the whole timestamp is zero, which means "none".
  wall: unsigned(2), // Milliseconds since 1970.
  counter: declared({ type: 'uint32' }, unsigned(3)),
});

/** The zero timestamp, which means "none", is left out. */
export function timestamp(number: number): Field<Timestamp> {
  const kind = { type: TIMESTAMP.layout, read: readTimestamp, write: writeTimestamp };
  return field(lengthTag(number), ZERO_TIMESTAMP, kind);
}

/** A timestamp whose zero differs from its absence. */
export function explicitTimestamp(number: number): Optional<Timestamp> {
  const write = (writer: Writer, tag: number, time: Timestamp): void =>
    writeNested(writer, tag, time, TIMESTAMP.write);
  return optional(
    field(lengthTag(number), undefined as never, { type: TIMESTAMP.layout, read: readTimestamp, write }),
  );
}

function readTimestamp(reader: Reader): Timestamp {
  const time = readNested(reader, TIMESTAMP.read);
  if (time.node === 0) {
    if (!isZero(time)) malformed(reader, 'Timestamp.node is missing, but its time is not zero');
    return ZERO_TIMESTAMP;
  }
  if (time.counter > MAX_COUNTER)
    malformed(reader, `Timestamp.counter is ${time.counter}, above ${MAX_COUNTER}`);
  return time;
}

function writeTimestamp(writer: Writer, tag: number, time: Timestamp): void {
  if (!isZero(time)) writeNested(writer, tag, time, TIMESTAMP.write);
}

function isZero({ node, wall, counter }: Timestamp): boolean {
  return node === 0 && wall === 0 && counter === 0;
}

/** The timestamp of a hold. It may have node 0, because a client may give only a time in milliseconds. */
export function heldTime(number: number): Field<Timestamp> {
  const read = (reader: Reader): Timestamp => {
    const time = readNested(reader, TIMESTAMP.read);
    return isZero(time) ? ZERO_TIMESTAMP : time;
  };
  return field(lengthTag(number), ZERO_TIMESTAMP, { type: TIMESTAMP.layout, read, write: writeTimestamp });
}

/** The bytes of a value, or null. By default they are a view of the input. */
export function value(number: number, read: Kind<Uint8Array>['read'] = readValue): Field<Value> {
  const kind: Kind<Value> = { type: 'bytes', label: 'optional', read, write: writeOptionalBytes };
  return field(lengthTag(number), null, kind);
}

/** Like `value`, but copies the bytes if they would keep a much larger buffer in memory. For values that are kept for long. */
export function keptValue(number: number): Field<Value> {
  return value(number, readKeptValue);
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
  return field(lengthTag(number), NO_BYTES, { type: 'bytes', read, write: writeBytes }, check);
}

function writeBytes(writer: Writer, tag: number, all: Uint8Array): void {
  if (all.length > 0) writer.uint32(tag).bytes(all);
}

/** The flag for a key or lock that lives only in the leader's memory. It is field 21 in all operations. */
export const EPHEMERAL: Optional<true> = optional(bool(21));

/** The group of a message. It is a field of the `NodeMessage` around it, whose codec fills it in. */
export const GROUP_OF_ENVELOPE: Field<GroupId> = { readings: [], writings: [], initial: 0 };
