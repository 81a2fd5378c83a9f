/**
 * Copies the bytes of a record, and computes their checksum. A large record is handled in steps, so that the main thread does
 * other things in between: heartbeats and small requests wait for at most one step.
 */

import { crc32 } from 'node:zlib';
import type { Codec } from '../host/codec.js';

/** The number of bytes that are handled without a pause. */
export const STEP_BYTES = 256 << 10;

/** Lets the event loop do its other work. */
export function pause(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}

/** Encodes a value. Only a large value is processed in steps, and only then is the result a promise. */
export function encodePaced<Value>(codec: Codec<Value>, value: Value): Uint8Array | Promise<Uint8Array> {
  const pieces = codec.encodePieces?.(value);
  if (pieces === undefined) return codec.encode(value);
  const [first] = pieces;
  if (pieces.length === 1 && first !== undefined) return first;
  return gather(pieces, 0);
}

/** Joins the pieces into one buffer that has `more` spare bytes at the end. */
export async function gather(pieces: readonly Uint8Array[], more: number): Promise<Buffer> {
  const total = pieces.reduce((sum, { length }) => sum + length, 0);
  const whole = Buffer.allocUnsafeSlow(total + more);
  let filled = 0;
  let unpaused = 0;
  for (const piece of pieces) {
    for (let at = 0; at < piece.length; at += STEP_BYTES) {
      const step = piece.subarray(at, at + STEP_BYTES);
      whole.set(step, filled);
      filled += step.length;
      unpaused += step.length;
      if (unpaused < STEP_BYTES) continue;
      unpaused = 0;
      await pause();
    }
  }
  return whole;
}

/** The CRC-32 of the parts together, continued from that of the bytes before them. */
export async function checksumOf(parts: readonly Uint8Array[], before = 0): Promise<number> {
  let sum = before;
  let unpaused = 0;
  for (const part of parts) {
    for (let at = 0; at < part.length; at += STEP_BYTES) {
      const piece = part.subarray(at, at + STEP_BYTES);
      sum = crc32(piece, sum);
      unpaused += piece.length;
      if (unpaused < STEP_BYTES) continue;
      unpaused = 0;
      await pause();
    }
  }
  return sum;
}
