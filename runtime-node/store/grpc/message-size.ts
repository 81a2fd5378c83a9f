/** Estimates the memory of a gRPC request after decoding, and decodes it only if that memory can be reserved. */

import { protobuf } from '../../adapter/libraries/protobuf.js';
import {
  ELEMENT_BYTES,
  FREE_BYTES,
  ROW_BYTES,
  type NoCapacity,
  type Parsing,
  type Reservation,
} from '../../service/http/parsing.js';

const LENGTH_DELIMITED = 2;
/** The smallest encoded size of a nested message: one byte of tag and one of length. */
const MIN_ROW_WIRE_BYTES = 2;

/**
 * Estimates the memory that a message takes after decoding. Counting stops at malformed bytes, where the decoder would stop too.
 *
 * @param most counting also stops once the estimate exceeds this.
 */
export function decodedBytes(type: protobuf.Type, bytes: Uint8Array, most: number): number {
  const reader = protobuf.Reader.create(bytes);
  const outer: { readonly type: protobuf.Type; readonly end: number }[] = [];
  let inner = { type, end: bytes.length };
  let size = 0;
  try {
    while (size <= most && reader.pos < bytes.length) {
      while (reader.pos >= inner.end) inner = outer.pop() as typeof inner;
      const tag = reader.uint32();
      const field = inner.type.fieldsById[tag >>> 3];
      size += ELEMENT_BYTES;
      if ((tag & 7) !== LENGTH_DELIMITED) {
        reader.skipType(tag & 7);
        continue;
      }
      const length = reader.uint32();
      if (field?.resolvedType instanceof protobuf.Type) {
        size += ROW_BYTES;
        outer.push(inner);
        inner = { type: field.resolvedType, end: reader.pos + length };
        continue;
      }
      // For a packed list of numbers, assume the worst case: one element for each byte.
      if (field?.repeated === true && field.type !== 'string' && field.type !== 'bytes')
        size += length * ELEMENT_BYTES;
      reader.skip(length);
    }
  } catch {
    return size;
  }
  return size;
}

/** The decoder's result for a request whose memory cannot be reserved. */
export class RefusedMessage {
  readonly reason: string;

  constructor({ reason }: NoCapacity) {
    this.reason = reason;
  }
}

const reservations = new WeakMap<object, Reservation>();

/** The memory reservation of a large request. The code that finishes the request must release it. */
export function reservationOf(message: object): Reservation | undefined {
  return reservations.get(message);
}

export function decodingWithin<Decoded extends object>(
  parsing: Parsing,
  type: protobuf.Type,
  decode: (bytes: Buffer) => Decoded,
): (bytes: Buffer) => Decoded | RefusedMessage {
  const harmless =
    (Math.min(FREE_BYTES, parsing.maxBytes) / (ROW_BYTES + ELEMENT_BYTES)) * MIN_ROW_WIRE_BYTES;
  return (bytes) => {
    if (bytes.length <= harmless) return decode(bytes);
    const size = decodedBytes(type, bytes, parsing.maxBytes);
    const reservation = parsing.take(size);
    if (reservation.type !== 'Reserved') return new RefusedMessage(reservation);
    try {
      const message = decode(bytes);
      if (size > FREE_BYTES) reservations.set(message, reservation);
      return message;
    } catch (error) {
      reservation.release();
      throw error;
    }
  };
}
