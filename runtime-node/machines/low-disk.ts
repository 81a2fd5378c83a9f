/** Warns before the disk of a replicated service is full. Its node refuses nothing, and stops at the first write that fails. */

import { diskSpaceOf, type DiskSpace } from '../storage/disk-space.js';
import type { Log } from '../support/log.js';
import { diskFamilies } from '../host/common-metrics.js';
import { createDiskForecast } from '../host/disk-forecast.js';
import type { MetricFamily } from '../support/exposition.js';

const LOOK_EVERY_MS = 5_000;
/** The next snapshot is written before the last one goes. This is room for the largest. */
const LOW_BYTES = 512 << 20;
const LOW_PART = 1 / 4;

export interface LowDisk {
  warnings(): readonly string[];
  /** None before the first reading. */
  metrics(): readonly MetricFamily[];
  readonly stop: () => void;
}

export function watchLowDisk(folder: string, log: Log, measure: typeof diskSpaceOf = diskSpaceOf): LowDisk {
  let warnings: readonly string[] = [];
  const forecast = createDiskForecast();
  let space: DiskSpace | undefined;
  async function look(): Promise<void> {
    space = await measure(folder);
    const { freeBytes, totalBytes } = space;
    forecast.note(performance.now(), freeBytes);
    const isLow = freeBytes < Math.min(LOW_BYTES, LOW_PART * totalBytes);
    const text = `${Math.round(freeBytes / 2 ** 20)} MiB are free on the disk of ${folder}, and the node stops when a write fails: free some space, or make the disk larger`;
    if (isLow && warnings.length === 0) log.warn({ event: 'disk-low', freeBytes }, text);
    warnings = isLow ? [text] : [];
  }
  // The storage reports a folder that cannot be read.
  const interval = setInterval(() => void look().catch(() => undefined), LOOK_EVERY_MS).unref();
  return {
    warnings: () => warnings,
    metrics: () =>
      space === undefined
        ? []
        : diskFamilies({ ...space, fullInSeconds: forecast.secondsUntilFull() }, warnings.length > 0),
    stop: () => clearInterval(interval),
  };
}
