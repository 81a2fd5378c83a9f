/** CRC-32C (Castagnoli), the checksum of LevelDB's files. `node:zlib` has only the ordinary CRC-32. */

import { flipBit, flippedBit, tryEachBit } from '../../../core/wal/flipped-bit.js';

const POLYNOMIAL = 0x82f63b78;
const MASK = 0xa282ead8;

/** Four tables, to take four bytes in one step. */
const TABLES = [0, 1, 2, 3].map(() => new Int32Array(256));
const [T0, T1, T2, T3] = TABLES as [Int32Array, Int32Array, Int32Array, Int32Array];
for (let byte = 0; byte < 256; byte += 1) {
  let value = byte;
  for (let bit = 0; bit < 8; bit += 1) value = value & 1 ? (value >>> 1) ^ POLYNOMIAL : value >>> 1;
  T0[byte] = value;
}
for (let byte = 0; byte < 256; byte += 1) {
  T1[byte] = next(T0[byte] as number);
  T2[byte] = next(T1[byte] as number);
  T3[byte] = next(T2[byte] as number);
}

function next(value: number): number {
  return (value >>> 8) ^ (T0[value & 0xff] as number);
}

export function crc32c(bytes: Uint8Array): number {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  let sum = -1;
  let i = 0;
  for (; i + 4 <= bytes.length; i += 4) {
    sum ^= view.getInt32(i, true);
    sum =
      (T3[sum & 0xff] as number) ^
      (T2[(sum >>> 8) & 0xff] as number) ^
      (T1[(sum >>> 16) & 0xff] as number) ^
      (T0[sum >>> 24] as number);
  }
  for (; i < bytes.length; i += 1) sum = next(sum ^ (bytes[i] as number));
  return ~sum >>> 0;
}

/** The masked form that LevelDB stores. Without the mask, a checksum over data that contains checksums would be weak. */
export function maskedCrc32c(bytes: Uint8Array): number {
  const sum = crc32c(bytes);
  return (((sum >>> 15) | (sum << 17)) + MASK) >>> 0;
}

/**
 * Corrects one flipped bit in the bytes or in their stored checksum, and returns whether they match afterwards. A wrong
 * correction is caught later, because each of Wavetank's rows has a checksum of its own.
 */
export function correctMasked(bytes: Uint8Array, stored: Buffer): boolean {
  const found = maskedCrc32c(bytes);
  if (tryEachBit(stored, () => stored.readUInt32LE() === found || undefined)) return true;
  const rotated = stored.readUInt32LE() - MASK;
  const bit = flippedBit(POLYNOMIAL, crc32c(bytes) ^ ((rotated >>> 17) | (rotated << 15)), bytes.length);
  if (bit !== undefined) flipBit(bytes, bit);
  return bit !== undefined;
}
