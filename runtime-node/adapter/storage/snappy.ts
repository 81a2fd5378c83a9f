/**
 * Decompresses a block of LevelDB: Snappy's raw format, which `node:zlib` does not have. Only the small index blocks
 * of tables are read this way.
 */

import { varintReader } from './varint.js';

/** Returns undefined if the bytes are not a valid block. */
export function decompressSnappy(block: Buffer): Buffer | undefined {
  const read = varintReader(block);
  const length = read.number();
  // The largest expansion is an element of 3 bytes that produces 64.
  if (length > 32 * block.length) return undefined;
  const result = Buffer.alloc(length);
  let at = 0;
  while (!read.isAtEnd()) {
    const tag = read.byte();
    if ((tag & 3) === 0) {
      const short = tag >>> 2;
      const bytes = read.take((short < 60 ? short : read.little(short - 59)) + 1);
      if (at + bytes.length > length) return undefined;
      result.set(bytes, at);
      at += bytes.length;
      continue;
    }
    const isShort = (tag & 3) === 1;
    const count = isShort ? 4 + ((tag >>> 2) & 7) : 1 + (tag >>> 2);
    const back = isShort ? (tag >>> 5) * 256 + read.byte() : read.little((tag & 3) === 2 ? 2 : 4);
    if (back === 0 || back > at || at + count > length) return undefined;
    // Copy byte by byte, because the source may overlap the target.
    for (let i = 0; i < count; i += 1) result[at + i] = result[at + i - back] as number;
    at += count;
  }
  return at === length && read.isWhole() ? result : undefined;
}
