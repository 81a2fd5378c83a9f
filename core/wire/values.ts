/** The small parts that messages, log entries and snapshots have in common: timestamps, request ids, keys, values. */

import { ZERO_TIMESTAMP, type Timestamp } from '../clock/hybrid-clock.js';
import type { NodeId, WallMs } from '../machine/units.js';
import type { RequestId } from '../operations/command.js';
import { MAX_VERSIONS_BYTES } from '../partition/key-entry.js';
import type { TransactionId } from '../operations/transaction-command.js';
import { MAX_TRANSACTION_ID_LENGTH } from '../operations/validate-transaction.js';
import { MAX_EXPIRES_MS, MAX_REQUEST_ID_LENGTH, MAX_VALUE_BYTES } from '../operations/validate.js';
import {
  malformed,
  positive,
  readNested,
  readUnsigned,
  skipField,
  writeNested,
  writeUnsigned,
  type Reader,
  type Writer,
} from './fields.js';

/** Counters fit an unsigned 32-bit number (`hybrid-clock.ts`). */
const MAX_COUNTER = 0xffff_ffff;

/** Writes a timestamp; the zero timestamp, which means "none", is left out. */
export function writeTimestamp(writer: Writer, tag: number, timestamp: Timestamp): void {
  const { node, wall, counter } = timestamp;
  if (node !== 0 || wall !== 0 || counter !== 0) writeNested(writer, tag, timestamp, writeTimestampFields);
}

function writeTimestampFields(writer: Writer, { node, wall, counter }: Timestamp): void {
  writeUnsigned(writer, 8, node);
  writeUnsigned(writer, 16, wall);
  writeUnsigned(writer, 24, counter);
}

export function readTimestamp(reader: Reader): Timestamp {
  return readNested(reader, readTimestampFields);
}

function readTimestampFields(reader: Reader): Timestamp {
  let node = 0;
  let wall = 0;
  let counter = 0;
  while (reader.pos < reader.len) {
    const tag = reader.tag();
    if (tag === 8) node = readUnsigned(reader, 'Timestamp.node');
    else if (tag === 16) wall = readUnsigned(reader, 'Timestamp.wall');
    else if (tag === 24) counter = readUnsigned(reader, 'Timestamp.counter');
    else skipField(reader, tag);
  }
  if (node === 0) {
    if (wall !== 0 || counter !== 0) malformed(reader, 'Timestamp.node is missing, but its time is not zero');
    return ZERO_TIMESTAMP;
  }
  if (counter > MAX_COUNTER) malformed(reader, `Timestamp.counter is ${counter}, above ${MAX_COUNTER}`);
  return { node: node as NodeId, wall: wall as WallMs, counter };
}

/** The text as a request id; an empty one also stands for a missing field. */
export function checkedRequestId(reader: Reader, text: string, what: string): RequestId {
  if (text.length === 0 || text.length > MAX_REQUEST_ID_LENGTH) {
    malformed(reader, `${what} must have 1 to ${MAX_REQUEST_ID_LENGTH} characters, but has ${text.length}`);
  }
  return text as RequestId;
}

/** Reads the bytes of a value, as a view of the input: who keeps it for long calls `keepable`. */
export function readValue(reader: Reader, what: string): Uint8Array {
  return readBytesUpTo(reader, what, MAX_VALUE_BYTES);
}

/** The same for what a state keeps apart: a value, or a page of the past, which may be larger. */
export function readSeparated(reader: Reader, what: string): Uint8Array {
  return readBytesUpTo(reader, what, MAX_VERSIONS_BYTES);
}

function readBytesUpTo(reader: Reader, what: string, most: number): Uint8Array {
  const bytes = reader.bytes();
  if (bytes.length > most)
    malformed(reader, `${what} has ${bytes.length} bytes; at most ${most} are allowed`);
  return bytes;
}

/** The text as a name of something, unless it is empty, which also stands for a missing field. */
export function checkedKey(reader: Reader, key: string, what: string): string {
  if (key === '') malformed(reader, `${what} is missing or empty`);
  return key;
}

/** A lease or a time to live. */
export function checkedExpiry(reader: Reader, expiresMs: number, what: string): number {
  positive(reader, expiresMs, what);
  if (expiresMs > MAX_EXPIRES_MS) malformed(reader, `${what} is ${expiresMs}, above ${MAX_EXPIRES_MS}`);
  return expiresMs;
}

/** The text as the name of a transaction, or as what such names begin with. */
export function checkedTransaction(reader: Reader, text: string, what: string): TransactionId {
  if (text.length === 0 || text.length > MAX_TRANSACTION_ID_LENGTH) {
    malformed(
      reader,
      `${what} must have 1 to ${MAX_TRANSACTION_ID_LENGTH} characters, but has ${text.length}`,
    );
  }
  return text as TransactionId;
}

/** A record that ends says when, and from which entry on that counts: both or none. */
export function checkArmed(reader: Reader, expiresMs: number, armedAt: number, what: string): void {
  if ((expiresMs === 0) !== (armedAt === 0)) {
    malformed(reader, `${what}.expires_ms is ${expiresMs}, but armed_at is ${armedAt}`);
  }
}
