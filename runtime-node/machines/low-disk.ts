/** Warns before the disk of a replicated service is full. Its node refuses nothing, and stops at the first write that fails. */

import { diskSpaceOf } from '../storage/disk-space.js';
import type { Log } from '../support/log.js';

const LOOK_EVERY_MS = 5_000;
/** The next snapshot is written before the last one goes. This is room for the largest. */
const LOW_BYTES = 512 << 20;
const LOW_PART = 1 / 4;

export interface LowDisk {
  warnings(): readonly string[];
  readonly stop: () => void;
}

export function watchLowDisk(folder: string, log: Log, measure: typeof diskSpaceOf = diskSpaceOf): LowDisk {
  let warnings: readonly string[] = [];
  async function look(): Promise<void> {
    const { freeBytes, totalBytes } = await measure(folder);
    const isLow = freeBytes < Math.min(LOW_BYTES, LOW_PART * totalBytes);
    const text = `${Math.round(freeBytes / 2 ** 20)} MiB are free on the disk of ${folder}, and the node stops when a write fails: free some space, or make the disk larger`;
    if (isLow && warnings.length === 0) log.warn({ event: 'disk-low', freeBytes }, text);
    warnings = isLow ? [text] : [];
  }
  // The storage reports a folder that cannot be read.
  const interval = setInterval(() => void look().catch(() => undefined), LOOK_EVERY_MS).unref();
  return { warnings: () => warnings, stop: () => clearInterval(interval) };
}
