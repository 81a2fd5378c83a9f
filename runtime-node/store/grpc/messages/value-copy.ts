/** Copies values out of a received message, which would stay in memory as long as any part of it is in use. */

import { ownValue } from '../../../service/http/large-values.js';

/**
 * The size of a buffer that small values share. Node's own buffer pool is not used, because a long-lived value would keep the
 * short-lived messages beside it in memory.
 */
const BLOCK_BYTES = 8 << 10;

let block = new ArrayBuffer(0);
let used = 0;

export function copyValue(from: Uint8Array, start: number, end: number): Uint8Array {
  const length = end - start;
  const copy = length < BLOCK_BYTES / 2 ? inBlock(length) : alone(length);
  copy.set(new Uint8Array(from.buffer, from.byteOffset + start, length));
  return copy;
}

function inBlock(length: number): Uint8Array {
  if (used + length > block.byteLength) {
    block = new ArrayBuffer(BLOCK_BYTES);
    used = 0;
  }
  used += length;
  return new Uint8Array(block, used - length, length);
}

function alone(length: number): Uint8Array {
  return ownValue(new Uint8Array(Buffer.allocUnsafeSlow(length).buffer, 0, length));
}
