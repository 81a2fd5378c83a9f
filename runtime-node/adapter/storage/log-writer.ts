/**
 * Appends records to the write-ahead log of a data folder. Each record takes one synced write, however many changes it holds.
 *
 * New segments (files) are created in the background, before they are needed. `log-tidying.ts` removes old ones.
 */

import { writeSync } from 'node:fs';
import { open, rm } from 'node:fs/promises';
import { crc32 } from 'node:zlib';

import {
  layOutRecord,
  payloadOf,
  RECORD_HEADER_BYTES,
  recordBytes,
  sealRecord,
  sumOfWords,
  type LogChange,
} from '../../../core/wal/record.js';
import type { RecoveredLog } from '../../../core/wal/recovery.js';
import { encodeMark, SEGMENT_HEADER_BYTES, segmentSeed, type FolderId } from '../../../core/wal/segment.js';
import { createSegment, FIRST_SEGMENT_BYTES, markFile, SEGMENT_BYTES, segmentFile } from './log-folder.js';
import { createTidier, type Segment } from './log-tidying.js';
import { checksumOf } from './paced.js';
import { FOR_RECORDS, writeAndSync } from './synced-write.js';

export interface LogWriter {
  /**
   * Appends one record, and resolves when it is durable. Calls must not overlap.
   *
   * @param stateBatches how many batches of the state store are durable.
   */
  append(changes: readonly LogChange[], stateBatches: number): Promise<void>;
  /** The number of the last durable record. */
  sequence(): number;
  /**
   * Notes that this many batches of the state store are durable. The number is soon written to the file `durable`, so that a
   * start can detect lost batches.
   */
  note(stateBatches: number): void;
  /** Whether more calls of `append`, also without changes, would remove a segment. */
  isUntidy(): boolean;
  /** Begins a new segment, and lets `append` remove all older ones. It must not be called during an `append`. */
  retire(): Promise<void>;
  /** Resolves when the files of the removed segments are gone. */
  removed(): Promise<void>;
  /** The current segments, oldest first. */
  segments(): readonly Segment[];
  /** The live keys whose records are damaged; see `Tidier`. */
  unreadable(): readonly string[];
  /** The total size of the log's files. */
  size(): number;
  close(): Promise<void>;
}

export interface LogWriterOptions {
  readonly folder: string;
  readonly id: FolderId;
  readonly recovered: RecoveredLog;
  /** Awaited before a segment is removed: the changes that its records made to the state store must be durable there. */
  readonly settle: () => Promise<void>;
  /** Set if the machine rewrites damaged records. Otherwise the log fails when it meets one. */
  readonly keepsUnreadable?: boolean;
  /** Overrides the segment size, for tests. */
  readonly segmentBytes?: number;
}

/**
 * How long the durable mark may lag behind the log. The mark is a file with the number of the last durable record, by which a
 * start detects a truncated log.
 */
const MARK_AFTER_MS = 5;
/** The space for the record that ends a segment. */
const CONTINUE_BYTES = recordBytes([{ type: 'Continue', segment: 0 }]);

export async function createLogWriter(options: LogWriterOptions): Promise<LogWriter> {
  const { folder, id, recovered, settle, keepsUnreadable = false, segmentBytes = SEGMENT_BYTES } = options;
  /**
   * A segment that is created for a large record gets twice this many extra bytes for the small records after it. The next
   * segment is prepared when half of them are used.
   */
  const spareAfterLarge = segmentBytes >>> 4;
  const { live } = recovered;
  let { sequence, offset } = recovered;
  let { stateBatches, count } = recovered.mark;
  let isMarked = true;
  let markedAt = performance.now();
  const segments: Segment[] = [];
  let file = await open(segmentFile(folder, recovered.segment), FOR_RECORDS);
  const marks = await open(markFile(folder), 'r+');
  let seed = segmentSeed(id, recovered.segment);
  let spare: Promise<Segment> | undefined;
  /** An error from background work; the next append fails with it. */
  let failure: Error | undefined;
  const background = new Set<Promise<void>>();
  const markTimer = setTimeout(writeMark, MARK_AFTER_MS).unref();
  const tidier = createTidier({
    folder,
    id,
    live,
    segments,
    segmentBytes,
    keepsUnreadable,
    settle,
    inBackground,
  });

  function inBackground(work: () => Promise<void>): Promise<void> {
    const done: Promise<void> = work()
      .catch((error: unknown) => {
        failure ??= error instanceof Error ? error : new Error(String(error));
      })
      .finally(() => background.delete(done));
    background.add(done);
    return done;
  }

  function newest(): Segment {
    return segments[segments.length - 1] as Segment;
  }

  async function createNext(bytes: number): Promise<Segment> {
    const number = newest().number + 1;
    await createSegment(folder, id, number, bytes);
    return { number, bytes, end: SEGMENT_HEADER_BYTES };
  }

  /** Ends the current segment and continues in the next one, which has space for at least `bytes`. */
  async function goOn(bytes: number, size: number = segmentBytes): Promise<void> {
    const needed = SEGMENT_HEADER_BYTES + bytes + CONTINUE_BYTES;
    // If preparing the segment failed, try again now, when the disk may have space; otherwise this write fails.
    const prepared = await spare?.catch(() => undefined);
    const next =
      needed > segmentBytes
        ? await createNext(needed + 2 * spareAfterLarge)
        : (prepared ?? (await createNext(size)));
    spare = undefined;
    const opened = await open(segmentFile(folder, next.number), FOR_RECORDS);
    await put([{ type: 'Continue', segment: next.number }]);
    await file.close();
    file = opened;
    segments.push(next);
    seed = segmentSeed(id, next.number);
    offset = SEGMENT_HEADER_BYTES;
  }

  /** Writes one record at the end of the current segment, which must have space for it. */
  async function put(changes: readonly LogChange[]): Promise<void> {
    const parts = layOutRecord(changes, Buffer.allocUnsafe);
    const only = parts.length === 1 ? parts[0]?.subarray(RECORD_HEADER_BYTES) : undefined;
    const payload = only === undefined ? payloadOf(parts) : [only];
    const payloadChecksum = only === undefined ? await checksumOf(payload) : crc32(only);
    const sum = sumOfWords(payload);
    sealRecord(parts, { seed, offset, sequence: sequence + 1, stateBatches }, payloadChecksum, sum);
    await writeAndSync(file.fd, parts, offset);
    const place = { segment: newest().number, offset };
    for (const change of changes) live.apply(change, place);
    sequence += 1;
    for (const part of parts) offset += part.length;
    newest().end = offset;
    markSoon();
  }

  /**
   * Updates the durable mark within `MARK_AFTER_MS`. While records keep coming, they write the mark themselves, and the timer
   * never fires.
   */
  function markSoon(): void {
    isMarked = false;
    if (performance.now() - markedAt >= MARK_AFTER_MS) writeMark();
    else markTimer.refresh();
  }

  /** Writes the mark synchronously. It only goes to the page cache, which is quicker than handing it to another thread. */
  function writeMark(): void {
    if (isMarked) return;
    isMarked = true;
    markedAt = performance.now();
    count += 1;
    const { bytes, offset: at } = encodeMark(id, { count, sequence, stateBatches });
    try {
      if (writeSync(marks.fd, bytes, 0, bytes.length, at) < bytes.length)
        throw new Error('the disk takes no more bytes');
    } catch (error) {
      failure ??= error instanceof Error ? error : new Error(String(error));
    }
  }

  for (const number of recovered.segments) {
    const from = await open(segmentFile(folder, number), 'r');
    segments.push({ number, bytes: (await from.stat()).size, end: recovered.ends?.get(number) ?? 0 });
    await from.close();
  }
  // The recovered records may be only in the page cache, if the previous process ended in the middle of a write.
  await file.datasync();
  if (recovered.spare !== undefined) await rm(segmentFile(folder, recovered.spare));

  return {
    async append(changes, batches) {
      if (failure !== undefined) throw failure;
      stateBatches = Math.max(stateBatches, batches);
      const tidied = tidier.tidying();
      const all = tidied.length === 0 ? changes : [...tidied, ...changes];
      if (all.length === 0) return;
      const bytes = recordBytes(all);
      const { bytes: capacity } = newest();
      if (offset + bytes + CONTINUE_BYTES > capacity) await goOn(bytes);
      else if (
        spare === undefined &&
        capacity - offset < (capacity > segmentBytes ? spareAfterLarge : capacity >>> 1)
      ) {
        const next = createNext(segmentBytes);
        spare = next;
        void inBackground(() => next.then(NO_MATTER, NO_MATTER));
      }
      await put(all);
      if (tidied[0]?.type === 'Begin') tidier.removeOldest();
    },
    isUntidy: tidier.isUntidy,
    async retire() {
      // The new segment is small, so that compacting a small data folder does not make it grow by a full segment.
      await goOn(0, Math.min(segmentBytes, FIRST_SEGMENT_BYTES));
      tidier.retireBefore(newest().number);
    },
    removed: tidier.removed,
    sequence: () => sequence,
    note(batches) {
      stateBatches = Math.max(stateBatches, batches);
      markSoon();
    },
    segments: () => segments.map((segment) => ({ ...segment })),
    unreadable: tidier.unreadable,
    size: tidier.size,
    async close() {
      clearTimeout(markTimer);
      while (background.size > 0) await Promise.all(background);
      isMarked &&= recovered.mark.sequence >= sequence;
      writeMark();
      await file.close();
      await marks.close();
    },
  };
}

const NO_MATTER = (): void => undefined;
