/** Blocks of superseded versions (`partition/mvcc/version-blocks.ts`): their records, and their entries in a snapshot. */

import type { Decoded } from '../../data/decoded.js';
import { mixBytes, mixNumber } from '../../data/digest.js';
import type { KeyVersion } from '../../operations/entries.js';
import {
  BLOCK_SLOTS,
  countSlots,
  positionOf,
  type Block,
  type Blocks,
  type SealedBlock,
  type Slots,
} from '../../partition/mvcc/version-blocks.js';
import {
  decoded,
  encoded,
  malformed,
  positive,
  readDigest,
  readNested,
  skipField,
  type Reader,
  type Writer,
} from '../fields.js';
import { atMost, digest, list, unsigned } from '../schema/kinds.js';
import { message } from '../schema/message.js';
import { part, repeated } from '../schema/parts.js';
import { KEY_VERSION } from './key-version.js';

/**
 * Superseded versions of any keys. In the record of a sealed block, four bytes follow: a digest of the block's number and of the bytes
 * before them. From cluster version 9 on, a state with `has_own_blocks` inverts the bits of that digest.
 */
const BLOCK = message<Block>(
  'VersionBlock',
  {
    slots: digest(1), // A bit for each slot that has a version; the lowest is slot 0.
    versions: repeated(2, KEY_VERSION), // In the order of their slots.
  },
  (reader, { slots, versions }) => {
    if (countSlots(slots) !== versions.length)
      malformed(reader, `a VersionBlock has ${countSlots(slots)} slots, but ${versions.length} versions`);
  },
);

export type BlocksHead = Omit<Blocks, 'live'>;

/** The block that is being filled with archived versions, and the size of blocks. */
export const BLOCKS_HEAD = message<BlocksHead>(
  'BlocksHead',
  {
    size: unsigned(1, atMost(BLOCK_SLOTS)), // The number of used slots at which a block is sealed: 1 to 32.
    next: unsigned(2), // The number of the next version: 32 times that of the open block, plus its slot.
    open: part(3, BLOCK),
  },
  (reader, { size, next, open }) => {
    positive(reader, size, 'BlocksHead.size');
    if (open.slots >>> (next % BLOCK_SLOTS) !== 0)
      malformed(reader, `the open block has a version that is not before BlocksHead.next, ${next}`);
  },
);

export interface BlockRun {
  readonly first: number;
  readonly live: readonly number[];
}

/** Sealed blocks whose numbers follow each other. The index of a block's record is 3 * 2^47 plus its number. */
export const BLOCK_RUN = message<BlockRun>(
  'BlockRun',
  {
    first: unsigned(1),
    live: list(2), // For each block, a bit for each slot that a history page refers to: 32 bits, not all 0.
  },
  (reader, { live }) => {
    if (live.some((slots) => slots === 0 || slots >>> 0 !== slots))
      malformed(reader, 'BlockRun.live has a number that is not within 1 … 2^32 - 1');
  },
);

const DIGEST_BYTES = 4;

/** @param isOwn see `Contents.hasOwnBlocks`. */
export function encodeBlock(block: SealedBlock, isOwn: boolean = false): Uint8Array {
  return recordOf(block.number, isOwn, (writer) => BLOCK.write(writer, block));
}

function recordOf(number: number, isOwn: boolean, write: (writer: Writer) => void): Uint8Array {
  return encoded(number, (writer) => {
    write(writer);
    const own = digestOf(number, writer.buf.subarray(0, writer.pos));
    writer.sfixed32(isOwn ? ~own : own);
  });
}

function digestOf(number: number, bytes: Uint8Array): number {
  return mixBytes(mixNumber(0, number), bytes);
}

/** Whether a state with `hasOwnBlocks` has sealed a record; undefined if it is damaged, or of another block. */
export function sealOf(number: number, record: Uint8Array): 'shared' | 'own' | undefined {
  const stored = decoded(record.subarray(-DIGEST_BYTES), 'a digest', (reader) => reader.sfixed32());
  if (!stored.ok) return undefined;
  const shared = digestOf(number, record.subarray(0, -DIGEST_BYTES));
  return stored.value === shared ? 'shared' : stored.value === ~shared ? 'own' : undefined;
}

/** The slots of a record; undefined if it is damaged, or of another block. */
export function slotsInRecord(number: number, record: Uint8Array): Slots | undefined {
  if (sealOf(number, record) === undefined) return undefined;
  const slots = decoded(record.subarray(0, -DIGEST_BYTES), 'a block', readSlots);
  return slots.ok ? slots.value : undefined;
}

/**
 * Copies the record of a block with only the versions in the `wanted` slots, without decoding them. The record must have those
 * slots. Returns the same bytes if it has no others.
 */
export function recordWithOnly(number: number, record: Uint8Array, wanted: Slots): Decoded<Uint8Array> {
  return decoded(record, 'a block', (reader) => {
    const slots = readSlots(reader);
    if (slots === wanted) return record;
    return recordOf(number, sealOf(number, record) === 'own', (writer) => {
      BLOCK.write(writer, { slots: slots & wanted, versions: [] });
      for (let left = slots; left !== 0; left &= left - 1) {
        const start = reader.pos;
        skipVersion(reader);
        if ((left & -left & wanted) !== 0) writer.raw(record.subarray(start, reader.pos));
      }
    });
  });
}

/** One version of a record, or why it cannot be read; never throws. */
export function decodeVersion(record: Uint8Array, number: number): Decoded<KeyVersion> {
  return decoded(record, 'a block', (reader) => {
    const position = positionOf(readSlots(reader), number);
    if (position < 0) malformed(reader, `it lacks the version ${number}`);
    for (let i = 0; i < position; i += 1) skipVersion(reader);
    return readNested(reader.skip(), KEY_VERSION.read);
  });
}

/** The slots are the first field of a record. */
function readSlots(reader: Reader): Slots {
  return readDigest(reader.skip(), 'VersionBlock.slots');
}

function skipVersion(reader: Reader): void {
  skipField(reader, reader.tag());
}
