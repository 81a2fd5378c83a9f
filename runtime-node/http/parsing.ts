/**
 * Bounds the memory of parsed requests (`maxParsedBytes`). A row of three bytes on the wire becomes a kilobyte of objects, so the limits
 * on bytes do not suffice. The elements of a request are counted before it is parsed.
 */

import { NOTHING } from '../../core/machine/refusals.js';

export interface Parsing {
  /** Counting may stop above this: such a request is refused. */
  readonly maxBytes: number;
  /**
   * Reserves memory for a request of this estimated size.
   *
   * @param textBytes the memory of its strings, if it is JSON. A request is never too large because of them.
   */
  take(bytes: number, textBytes?: number): Reservation | NoCapacity;
  held(): number;
}

export interface Reservation {
  readonly type: 'Reserved';
  /** Frees the reserved memory. Calling it again is safe. */
  release(): void;
  isHeld(): boolean;
}

export interface NoCapacity {
  /** `TooLarge`: the request would not fit even on an idle node. */
  readonly type: 'TooLarge' | 'Full';
  readonly reason: string;
}

/**
 * Estimated bytes of heap: for a batch row with its operation and its answer, for an object in a user's data, and for any other
 * JSON element.
 */
export const ROW_BYTES = 1_024;
export const OBJECT_BYTES = 128;
export const ELEMENT_BYTES = 64;

/**
 * Large requests must not shut out smaller ones than this. So those of gRPC are always admitted, and other limits bound their number.
 * Those in JSON have their own room, which is this part of that for large ones.
 */
export const FREE_BYTES = 1 << 20;
const PART_FOR_SMALL = 1 / 4;

const FREE: Reservation = { type: 'Reserved', release: () => undefined, isHeld: () => false };

export function createParsing(maxBytes: number): Parsing {
  const large = { most: maxBytes, held: 0 };
  const small = { most: Math.max(FREE_BYTES, maxBytes * PART_FOR_SMALL), held: 0 };
  return {
    maxBytes,
    held: () => large.held + small.held,
    take(bytes, textBytes = 0) {
      if (bytes > maxBytes) {
        const reason =
          `the request has too many elements: parsed, it would take more than ${maxBytes} bytes (maxParsedBytes), ` +
          `at ${ROW_BYTES} for a row and ${ELEMENT_BYTES} for a field; ${NOTHING.executed}: send fewer at a time`;
        return { type: 'TooLarge', reason };
      }
      let own = bytes + textBytes;
      if (own <= FREE_BYTES && textBytes === 0) return FREE;
      const room = own <= FREE_BYTES ? small : large;
      if (room.held > 0 && room.held + own > room.most) {
        const reason =
          `the ${room === large ? 'large ' : ''}requests of this node would take more than ${Math.floor(room.most)} bytes together (maxParsedBytes); ` +
          `${NOTHING.executed}: retry it later`;
        return { type: 'Full', reason };
      }
      room.held += own;
      return {
        type: 'Reserved',
        isHeld: () => own > 0,
        release() {
          room.held -= own;
          own = 0;
        },
      };
    },
  };
}
