/** Reads LevelDB's variable-length integers, and the bytes after them. Reading past the end returns zeros, which `isWhole` then reports. */

export interface VarintReader {
  number(): number;
  byte(): number;
  /** Reads a little-endian unsigned integer of the given size. */
  little(bytes: number): number;
  take(bytes: number): Buffer;
  /** Reads length-prefixed bytes. */
  bytes(): Buffer;
  isAtEnd(): boolean;
  /** Whether exactly the whole buffer was read. */
  isWhole(): boolean;
}

/** The longest encoding of a 64-bit integer. */
const MAX_BYTES = 10;

export function varintReader(buffer: Buffer): VarintReader {
  let at = 0;
  const byte = (): number => {
    const value = buffer[at] ?? 0;
    at += 1;
    return value;
  };
  const number = (): number => {
    let value = 0;
    for (let i = 0, factor = 1; i < MAX_BYTES; i += 1, factor *= 128) {
      const next = byte();
      value += (next & 127) * factor;
      if (next < 128) break;
    }
    return value;
  };
  const take = (bytes: number): Buffer => {
    at += bytes;
    return buffer.subarray(at - bytes, at);
  };
  return {
    number,
    byte,
    little(bytes) {
      let value = 0;
      for (let i = 0; i < bytes; i += 1) value += byte() * 256 ** i;
      return value;
    },
    take,
    bytes: () => take(number()),
    isAtEnd: () => at >= buffer.length,
    isWhole: () => at === buffer.length,
  };
}
