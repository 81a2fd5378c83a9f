/**
 * Checks the checksums of a LevelDB table, which LevelDB does not do when it reads.
 *
 * A table is a sequence of blocks, each followed by its compression type (one byte) and a masked CRC-32C. An index block locates
 * the others, and the last 48 bytes locate the index (LevelDB's `doc/table_format.md`).
 */

import { tryEachBit } from '../../../core/wal/flipped-bit.js';
import { correctMasked, maskedCrc32c } from './crc32c.js';
import { decompressSnappy } from './snappy.js';
import { varintReader } from './varint.js';

const FOOTER_BYTES = 48;
const MAGIC = 0xdb4775248b80fb57n;
const SNAPPY = 1;

/** Describes the table's damage, worded to follow the table's name; undefined if the table is intact. */
export function damageOfTable(file: Buffer): string | undefined {
  return firstDamage(file, (block, checksum) => maskedCrc32c(block) === checksum.readUInt32LE());
}

/** Corrects one flipped bit in each block, or one in the footer. */
export function correctTable(file: Buffer): void {
  if (firstDamage(file, correctMasked) === undefined) return;
  // A footer has no checksum. It counts as right if the two blocks that it points to, the meta index and the index, have valid
  // checksums.
  const footer = file.subarray(-FOOTER_BYTES);
  tryEachBit(footer, () => {
    let blocks = 0;
    firstDamage(
      file,
      (block, checksum) => maskedCrc32c(block) === checksum.readUInt32LE() && (blocks += 1) < 2,
    );
    return blocks === 2 || undefined;
  });
}

function firstDamage(file: Buffer, agree: (block: Buffer, checksum: Buffer) => boolean): string | undefined {
  const isWhole = ({ offset, size }: Handle): boolean => {
    const end = offset + size + 1;
    return end + 4 <= file.length && agree(file.subarray(offset, end), file.subarray(end, end + 4));
  };
  if (file.length < FOOTER_BYTES || file.readBigUInt64LE(file.length - 8) !== MAGIC)
    return 'does not end as a table does';
  const footer = varintReader(file.subarray(file.length - FOOTER_BYTES));
  const others = { offset: footer.number(), size: footer.number() };
  const index = { offset: footer.number(), size: footer.number() };
  for (const handle of [others, index]) {
    if (!isWhole(handle)) return damagedAt(handle);
  }
  for (const block of [others, index]) {
    const handles = handlesIn(contentsOf(file, block));
    if (handles === undefined) return damagedAt(block);
    const bad = handles.find((handle) => !isWhole(handle));
    if (bad !== undefined) return damagedAt(bad);
  }
  return undefined;
}

interface Handle {
  readonly offset: number;
  readonly size: number;
}

function damagedAt({ offset }: Handle): string {
  return `is damaged in the block at byte ${offset}`;
}

function contentsOf(file: Buffer, { offset, size }: Handle): Buffer | undefined {
  const stored = file.subarray(offset, offset + size);
  return file[offset + size] === SNAPPY ? decompressSnappy(stored) : stored;
}

/** The block handles in an index block; undefined if the block is invalid. */
function handlesIn(block: Buffer | undefined): readonly Handle[] | undefined {
  if (block === undefined || block.length < 4) return undefined;
  const end = block.length - 4 * (1 + block.readUInt32LE(block.length - 4));
  if (end < 0) return undefined;
  const read = varintReader(block.subarray(0, end));
  const handles: Handle[] = [];
  while (!read.isAtEnd()) {
    read.number();
    const keyBytes = read.number();
    const valueBytes = read.number();
    read.take(keyBytes);
    const value = varintReader(read.take(valueBytes));
    handles.push({ offset: value.number(), size: value.number() });
  }
  return read.isWhole() ? handles : undefined;
}
