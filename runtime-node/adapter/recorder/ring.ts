/** The files of the current run. The oldest are deleted before a write would pass the size limit, and when they pass the age limit. */

import type { DiskQueue } from './disk-queue.js';

export interface Ring {
  /** Begins the next file, and returns a function that appends to it. That function throws if the bytes cannot be stored. */
  nextFile(): (bytes: Uint8Array) => void;
  expire(): void;
}

export interface RingLimits {
  readonly maxBytes: number;
  readonly maxAgeMs: number;
}

const MAX_WAITING_BYTES = 64 << 20;

export function createRing(
  queue: Pick<DiskQueue, 'add' | 'waitingBytes'>,
  pathOf: (segment: number) => string,
  { maxBytes, maxAgeMs }: RingLimits,
): Ring {
  const files: { readonly path: string; bytes: number; writtenAt: number }[] = [];
  let count = 0;
  let totalBytes = 0;

  function deleteWhile(isDue: (writtenAt: number) => boolean): void {
    for (
      let [oldest] = files;
      oldest !== undefined && files.length > 1 && isDue(oldest.writtenAt);
      [oldest] = files
    ) {
      files.shift();
      totalBytes -= oldest.bytes;
      queue.add({ type: 'Delete', path: oldest.path });
    }
  }

  return {
    nextFile() {
      count += 1;
      const file = { path: pathOf(count), bytes: 0, writtenAt: performance.now() };
      files.push(file);
      return (bytes) => {
        if (queue.waitingBytes() > MAX_WAITING_BYTES)
          throw new Error('its disk is too slow; record to another disk');
        if (file.bytes + bytes.length > maxBytes)
          throw new Error('the inputs are too large for the size limit; raise --record-size');
        totalBytes += bytes.length;
        deleteWhile(() => totalBytes > maxBytes);
        queue.add({ type: 'Write', path: file.path, position: file.bytes, bytes });
        file.bytes += bytes.length;
        file.writtenAt = performance.now();
      };
    },
    expire: () => deleteWhile((writtenAt) => performance.now() - writtenAt > maxAgeMs),
  };
}
