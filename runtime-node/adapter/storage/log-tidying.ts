/**
 * Removes the segments (files) of the log that have no live record any more. When the log is much larger than its live records,
 * the live records of the oldest segment are copied to the log's end, a few with each new record.
 */

import { open, rm } from 'node:fs/promises';

import type { LogChange } from '../../../core/wal/record.js';
import type { RecoveredLog } from '../../../core/wal/recovery.js';
import { segmentSeed, type FolderId } from '../../../core/wal/segment.js';
import { syncFolder } from './files.js';
import { liveValues, type LiveKey } from './live-values.js';
import { logFolder, segmentFile } from './log-folder.js';
import { ifUnreadable } from './trouble.js';

/** About this many bytes of the oldest segment's live values are copied along with each new record. */
const COPIED_BYTES = 1 << 18;
const NOTHING: readonly LogChange[] = [];

export interface Segment {
  readonly number: number;
  readonly bytes: number;
  /** The end of the segment's durable records. */
  end: number;
}

interface Copy {
  readonly ready: (LiveKey & { readonly value: Uint8Array })[];
  isRead: boolean;
}

export interface Tidier {
  /**
   * The changes to add to the next record: copies of the oldest segment's live values, or a `Begin` that moves the log's start
   * past that segment.
   */
  tidying(): readonly LogChange[];
  /** Deletes the oldest segment. Call it once the record with the `Begin` from `tidying` is durable. */
  removeOldest(): void;
  isUntidy(): boolean;
  /** From now on the segments before this one are emptied, whatever the size of the log. */
  retireBefore(segment: number): void;
  /** Resolves when the files of the removed segments are gone. */
  removed(): Promise<void>;
  /**
   * The live keys of the oldest segment whose records are damaged. The segment cannot be removed until they are written again or
   * dropped.
   */
  unreadable(): readonly string[];
  size(): number;
}

export interface TidierOptions {
  readonly folder: string;
  readonly id: FolderId;
  readonly live: RecoveredLog['live'];
  /** The log's segments, oldest first. The writer appends to this list, and the tidier removes from its front. */
  readonly segments: Segment[];
  readonly segmentBytes: number;
  readonly keepsUnreadable: boolean;
  readonly settle: () => Promise<void>;
  readonly inBackground: (work: () => Promise<void>) => Promise<void>;
}

export function createTidier(options: TidierOptions): Tidier {
  const { folder, id, live, segments, segmentBytes, settle, inBackground } = options;
  let copying: Copy | undefined;
  let damaged: LiveKey[] = [];
  let retiredBefore = 0;
  let removing: Promise<void> = Promise.resolve();

  function tidying(): readonly LogChange[] {
    const [oldest, second] = segments;
    if (oldest === undefined || second === undefined) return NOTHING;
    if (copying === undefined) {
      if (live.bytesIn(oldest.number) === 0) {
        return [{ type: 'Begin', segment: second.number }];
      }
      if (!isWorthCopying(oldest)) return NOTHING;
      copying = { ready: [], isRead: false };
      const copy = copying;
      void inBackground(() => readLive(oldest, copy));
      return NOTHING;
    }
    const copies: LogChange[] = [];
    for (let bytes = 0; bytes < COPIED_BYTES;) {
      const next = copying.ready.shift();
      if (next === undefined) break;
      // The key may have been rewritten or dropped since it was read.
      if (live.get(next.key) !== next.record) continue;
      copies.push({ type: 'Put', key: next.key, value: next.value });
      bytes += next.value.length;
    }
    if (copying.isRead && copying.ready.length === 0) copying = undefined;
    return copies;
  }

  function isLive({ key, record }: LiveKey): boolean {
    return live.get(key) === record;
  }

  function unreadable(): readonly string[] {
    damaged = damaged.filter(isLive);
    return damaged.map(({ key }) => key);
  }

  function isWorthCopying(oldest: Segment): boolean {
    if (copying === undefined && damaged.some(isLive)) return false;
    return oldest.number < retiredBefore || size() > 2 * live.totalBytes() + 2 * segmentBytes;
  }

  /** Files are removed in order, so the log never has a gap. */
  function removeOldest(): void {
    const { number } = segments.shift() as Segment;
    const before = removing;
    removing = inBackground(async () => {
      await before;
      await settle();
      await rm(segmentFile(folder, number), { force: true });
      await syncFolder(logFolder(folder));
    });
  }

  /** Reads the live records of a segment. */
  async function readLive({ number, bytes }: Segment, copy: Copy): Promise<void> {
    const found: LiveKey[] = [];
    live.forEach((key, record) => {
      if (record.segment === number) found.push({ key, record });
    });
    const path = segmentFile(folder, number);
    const file = await open(path, 'r').catch(ifUnreadable(undefined));
    const lost: LiveKey[] = file === undefined ? found : [];
    try {
      const values =
        file === undefined ? [] : liveValues({ file, bytes, seed: segmentSeed(id, number) }, found, isLive);
      for await (const { value, ...one } of values) {
        if (value === undefined) lost.push(one);
        else copy.ready.push({ ...one, value });
      }
    } finally {
      await file?.close();
    }
    if (lost[0] !== undefined && !options.keepsUnreadable)
      throw new Error(`the record at byte ${lost[0].record.offset} of ${path} cannot be read any more`);
    damaged = lost;
    copy.isRead = true;
  }

  function size(): number {
    return segments.reduce((sum, { bytes }) => sum + bytes, 0);
  }

  return {
    tidying,
    removeOldest,
    isUntidy() {
      const [oldest, second] = segments;
      return (
        oldest !== undefined &&
        second !== undefined &&
        (live.bytesIn(oldest.number) === 0 || isWorthCopying(oldest))
      );
    },
    retireBefore: (segment) => void (retiredBefore = segment),
    removed: () => removing,
    unreadable,
    size,
  };
}
