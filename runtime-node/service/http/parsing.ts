/**
 * Bounds the memory of parsed requests (`maxParsedBytes`). A row of three bytes on the wire becomes a kilobyte of objects, so the limits
 * on bytes do not suffice. The elements of a request are counted before it is parsed.
 */

import { NOTHING } from '../../../core/machine/refusals.js';
import { shareNow } from '../../adapter/support/memory-budget.js';

export interface Parsing {
  /** Counting may stop above this: such a request is refused. */
  readonly maxBytes: number;
  /**
   * Reserves memory for a request of this estimated size.
   *
   * @param textBytes the memory of its strings, if it is JSON. A request is never too large because of them.
   */
  take(bytes: number, textBytes?: number): Reservation | NoCapacity;
  /**
   * Queues a request for which `take` had no room. Clients do not repeat every write after a refusal, so a burst must wait.
   * Undefined if the request has many elements, or the queue is full.
   */
  wait(bytes: number, textBytes: number): Promise<Reservation> | undefined;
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

/** A waiting body is outside the heap. The queue takes as many as would fill four fifths of the memory if they were parsed. */
const PART_FOR_WAITING = 4;
/** Counted for each waiting request, so that their objects take only a small part of the heap. */
const WAITER_BYTES = 64 << 10;

interface Room {
  readonly most: () => number;
  held: number;
  /** Oldest first. */
  readonly waiters: Set<{ readonly bytes: number; readonly begin: () => void }>;
}

export function createParsing(maxBytes: number, freeHeap: () => number = () => Infinity): Parsing {
  const most = (): number => shareNow('parsedRequests', maxBytes, freeHeap());
  const large: Room = { most, held: 0, waiters: new Set() };
  const small: Room = {
    most: () => Math.max(FREE_BYTES, most() * PART_FOR_SMALL),
    held: 0,
    waiters: new Set(),
  };
  const roomFor = (bytes: number): Room => (bytes <= FREE_BYTES ? small : large);
  let waitingBytes = 0;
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
      const own = bytes + textBytes;
      if (own <= FREE_BYTES && textBytes === 0) return FREE;
      const room = roomFor(own);
      if (room.waiters.size > 0 || !fits(room, own)) {
        const reason =
          `the ${room === large ? 'large ' : ''}requests of this node would take more than ${Math.floor(room.most())} bytes together (maxParsedBytes); ` +
          `${NOTHING.executed}: retry it later`;
        return { type: 'Full', reason };
      }
      return reserve(room, own);
    },
    wait(bytes, textBytes) {
      const counted = WAITER_BYTES + textBytes;
      if (bytes > FREE_BYTES || waitingBytes + counted > PART_FOR_WAITING * maxBytes) return undefined;
      waitingBytes += counted;
      const own = bytes + textBytes;
      const room = roomFor(own);
      return new Promise((resolve) => {
        const begin = (): void => {
          waitingBytes -= counted;
          resolve(reserve(room, own));
        };
        room.waiters.add({ bytes: own, begin });
      });
    },
  };
}

function fits({ held, most }: Room, bytes: number): boolean {
  return held === 0 || held + bytes <= most();
}

function reserve(room: Room, bytes: number): Reservation {
  let own = bytes;
  room.held += own;
  return {
    type: 'Reserved',
    isHeld: () => own > 0,
    release() {
      room.held -= own;
      own = 0;
      for (const waiter of room.waiters) {
        if (!fits(room, waiter.bytes)) return;
        room.waiters.delete(waiter);
        waiter.begin();
      }
    },
  };
}
