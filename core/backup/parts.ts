/** The records of a backup lie in parts: files of a few megabytes, of which one is in memory at a time. A record is never split. */

import { sha256 } from '../collections/sha256.js';
import { sizeOf } from '../partition/value-reference.js';
import { joined } from '../wire/fields.js';
import { partName, type Manifest, type Part } from './manifest.js';
import { BackupError } from './outcome.js';
import { decodeRecord, encodeRecords, type BackupRecord } from './records.js';
import { PAUSE, type Task } from './task.js';

export const PART_BYTES = 4 << 20;

/** The approximate size of a record without its name and value. */
const RECORD_BYTES = 32;
const RECORDS_BETWEEN_PAUSES = 1_024;

export interface PartWriter {
  readonly id: string;
  readonly partBytes: number;
  readonly isPacked: boolean;
  readonly parts: Part[];
  /** The records of the file that is being filled: the batches that are already encoded, and the records that are not yet. */
  encoded: Uint8Array[];
  records: BackupRecord[];
  bytes: number;
}

export function startParts(id: string, partBytes: number, isPacked = false): PartWriter {
  return { id, partBytes, isPacked, parts: [], encoded: [], records: [], bytes: 0 };
}

export function* writeRecord(writer: PartWriter, record: BackupRecord): Task<void> {
  writer.records.push(record);
  writer.bytes += RECORD_BYTES;
  if (record.type === 'Version') writer.bytes += sizeOf(record.version.value);
  else if ('name' in record) writer.bytes += record.name.length;
  if (writer.bytes >= writer.partBytes) yield* endPart(writer);
  else if (writer.records.length === RECORDS_BETWEEN_PAUSES) {
    writer.encoded.push(encodeRecords(writer.records.splice(0)));
    yield PAUSE;
  }
}

export function* endPart(writer: PartWriter): Task<void> {
  if (writer.bytes === 0) return;
  const plain = joined([...writer.encoded.splice(0), encodeRecords(writer.records.splice(0))]);
  writer.bytes = 0;
  yield* putPart(writer, plain);
}

export function* putPart(writer: PartWriter, plain: Uint8Array): Task<void> {
  const name = partName(writer.id, writer.parts.length);
  const bytes = writer.isPacked ? ((yield { type: 'Pack', name, bytes: plain }) as Uint8Array) : plain;
  writer.parts.push({ bytes: bytes.length, sha256: sha256(bytes) });
  yield { type: 'Put', name, bytes };
}

export interface PartReader {
  readonly manifest: Manifest;
  /** Undefined before the first `readRecord`, and at the end. */
  record: BackupRecord | undefined;
  nextPart: number;
  bytes: Uint8Array;
  offset: number;
  count: number;
  readonly order: Order;
}

interface Order {
  partition: number;
  /** The kind and the name of the last key, lock or sequence. */
  place: string;
  revision: number;
}

export function startReading(manifest: Manifest): PartReader {
  const order = { partition: 0, place: '', revision: -1 };
  return { manifest, record: undefined, nextPart: 0, bytes: new Uint8Array(0), offset: 0, count: 0, order };
}

/**
 * Moves to the next record. No record of a part is used before the digest of the part is checked.
 *
 * @throws BackupError that names the part.
 */
export function* readRecord(reader: PartReader): Task<void> {
  const { manifest, order } = reader;
  while (reader.offset === reader.bytes.length) {
    if (reader.nextPart === manifest.parts.length) {
      if (order.partition < manifest.partitions) throw damaged(reader, 'ends before the last partition');
      reader.record = undefined;
      return;
    }
    reader.bytes = yield* getPart(manifest, reader.nextPart);
    reader.nextPart += 1;
    reader.offset = 0;
  }
  const read = decodeRecord(reader.bytes, reader.offset);
  if (!read.ok) throw damaged(reader, `cannot be read (${read.reason})`);
  if (!followsInOrder(order, read.value.record, manifest.partitions))
    throw damaged(reader, `has a record out of order at byte ${reader.offset}`);
  reader.record = read.value.record;
  reader.offset = read.value.end;
  reader.count += 1;
  if (reader.count % RECORDS_BETWEEN_PAUSES === 0) yield PAUSE;
}

/** The plain bytes of a part, after its digest is checked. @throws BackupError that names the part. */
export function* getPart(manifest: Manifest, number: number): Task<Uint8Array> {
  const part = manifest.parts[number] as Part;
  const name = partName(manifest.id, number);
  const corrupt = (what: string): BackupError => new BackupError('CorruptArtifact', `${name} ${what}`);
  const bytes = yield { type: 'Get', name };
  const problem = problemWithSize(part, bytes?.length);
  if (bytes === undefined || problem !== undefined) throw corrupt(problem ?? '');
  if (sha256(bytes) !== part.sha256) throw corrupt('was changed: its SHA-256 does not match');
  return manifest.isPacked ? ((yield { type: 'Unpack', name, bytes }) as Uint8Array) : bytes;
}

/** The magic bytes of a plain part of a replicated service: "WTBR". */
export const REPLICA_MARK: Uint8Array = Uint8Array.of(0x57, 0x54, 0x42, 0x52);

/** The magic bytes of a compressed or encrypted part: "WTBP". */
export const PACKED_MARK: Uint8Array = Uint8Array.of(0x57, 0x54, 0x42, 0x50);

/**
 * Whether these bytes are the first data file of a backup. That proves that a backup, and not another program, wrote a folder
 * that has no manifest.
 */
export function isFirstPart(bytes: Uint8Array): boolean {
  if ([PACKED_MARK, REPLICA_MARK].some((mark) => mark.every((byte, at) => bytes[at] === byte))) return true;
  const first = decodeRecord(bytes, 0);
  if (!first.ok || first.value.record.type !== 'Partition' || first.value.record.number !== 1) return false;
  return first.value.end === bytes.length || decodeRecord(bytes, first.value.end).ok;
}

/**
 * Why a backup file's size does not match the manifest; undefined if it does.
 *
 * @param bytes the size of the file; undefined if it does not exist.
 */
export function problemWithSize(part: Part, bytes: number | undefined): string | undefined {
  if (bytes === undefined) return 'is missing';
  if (bytes === part.bytes) return undefined;
  return `${bytes < part.bytes ? 'is truncated' : 'is too long'}: it has ${bytes} bytes, but should have ${part.bytes}`;
}

/** Sorts keys before locks, locks before sequences, and each kind by name. Undefined for other records. */
export function placeOf(record: BackupRecord | undefined): string | undefined {
  switch (record?.type) {
    case 'Key':
      return `k${record.name}`;
    case 'Lock':
      return `l${record.name}`;
    case 'Sequence':
      return `s${record.entry.record.name}`;
    case 'Partition':
    case 'Version':
    case undefined:
      return undefined;
  }
}

function followsInOrder(order: Order, record: BackupRecord, partitions: number): boolean {
  const { partition, place, revision } = order;
  if (record.type === 'Version') {
    order.revision = record.version.revision;
    return place.startsWith('k') && order.revision > revision;
  }
  order.revision = -1;
  order.place = placeOf(record) ?? '';
  if (record.type !== 'Partition') return partition > 0 && order.place > place;
  order.partition = record.number;
  return record.number === partition + 1 && record.number <= partitions;
}

function damaged({ manifest, nextPart }: PartReader, what: string): BackupError {
  return new BackupError('CorruptArtifact', `${partName(manifest.id, Math.max(0, nextPart - 1))} ${what}`);
}
