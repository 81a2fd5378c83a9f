/** A client's state of a watch, with which it can resume on any replica and deliver each change once. */

import type { KeyChange } from './change.js';
import type { WatchCursor } from './cursor.js';
import type { WatchFrame } from './frames.js';

export interface Resumption {
  /** By partition; empty until the watch has opened. */
  readonly cursors: Map<number, WatchCursor>;
  /**
   * By partition: the changes that were already received from the log entry after the cursor, each as its kind and key. A stream
   * may break in the middle of a transaction, or between a key's expiry and its next write.
   */
  readonly partial: Map<number, { readonly index: number; readonly keys: Set<string> }>;
}

export function newResumption(): Resumption {
  return { cursors: new Map(), partial: new Map() };
}

/** Records a frame. Returns its change, unless that was received before. */
export function receiveFrame({ cursors, partial }: Resumption, frame: WatchFrame): KeyChange | undefined {
  if (frame.type === 'Opened') {
    cursors.clear();
    for (const cursor of frame.cursors) cursors.set(cursor.partition, cursor);
    for (const partition of partial.keys()) if (!cursors.has(partition)) partial.delete(partition);
  }
  if (frame.type === 'Progress') cursors.set(frame.cursor.partition, frame.cursor);
  if (frame.type !== 'Change') return undefined;
  const { partition, index } = frame;
  const key = `${frame.kind} ${frame.key}`;
  const cursor = cursors.get(partition);
  if (cursor !== undefined) cursors.set(partition, { ...cursor, index: index - 1 });
  let entry = partial.get(partition);
  if (entry?.index !== index) partial.set(partition, (entry = { index, keys: new Set() }));
  if (entry.keys.has(key)) return undefined;
  entry.keys.add(key);
  return frame;
}
