/** Watches the disk of a replicated service. It warns first, and then tells the node, whose leader lets the state grow no further. */

import { isSpaceLow } from '../../../core/machine/low-disk.js';
import { DEFAULT_MIN_FREE_DISK_BYTES } from '../../../core/machine/tunable.js';
import { diskSpaceOf, type DiskSpace } from '../../adapter/storage/disk-space.js';
import type { Log } from '../../adapter/support/log.js';
import { diskFamilies } from '../../adapter/host/common-metrics.js';
import { createDiskForecast } from '../../adapter/host/disk-forecast.js';
import type { MetricFamily } from '../../adapter/support/exposition.js';
import { onTick } from '../../adapter/support/tick.js';

const LOOK_EVERY_MS = 1_000;
/** The next snapshot is written before the last one goes. This is room for the largest. */
const LOW_BYTES = 512 << 20;
const LOW_PART = 1 / 4;

export interface LowDisk {
  warnings(): readonly string[];
  /** Undefined before the first reading. */
  space(): (DiskSpace & { readonly isLow: boolean }) | undefined;
  /** None before the first reading. */
  metrics(): readonly MetricFamily[];
  readonly stop: () => void;
}

export interface LowDiskOptions {
  readonly minFreeDiskBytes?: number | undefined;
  /** Called when the disk has less than that, and when it has room again. */
  readonly report: (isLow: boolean) => void;
  readonly measure?: typeof diskSpaceOf;
}

export function watchLowDisk(folder: string, log: Log, options: LowDiskOptions): LowDisk {
  const { minFreeDiskBytes = DEFAULT_MIN_FREE_DISK_BYTES, report, measure = diskSpaceOf } = options;
  let refuses = false;
  let warnings: readonly string[] = [];
  const forecast = createDiskForecast();
  let space: DiskSpace | undefined;
  async function look(): Promise<void> {
    space = await measure(folder);
    const { freeBytes, totalBytes } = space;
    forecast.note(performance.now(), freeBytes);
    if (isSpaceLow({ freeBytes, totalBytes }, minFreeDiskBytes, refuses) !== refuses)
      report((refuses = !refuses));
    const isLow = refuses || freeBytes < Math.min(LOW_BYTES, LOW_PART * totalBytes);
    const text = `${Math.round(freeBytes / 2 ** 20)} MiB are free on the disk of ${folder}. Below minFreeDiskBytes, commands that add data are refused, and the node stops when a write fails: free some space, or make the disk larger`;
    if (isLow && warnings.length === 0) log.warn({ event: 'disk-low', freeBytes }, text);
    warnings = isLow ? [text] : [];
  }
  // The storage reports a folder that cannot be read.
  const stop = onTick(() => void look().catch(() => undefined), LOOK_EVERY_MS);
  return {
    warnings: () => warnings,
    space: () => space && { ...space, isLow: warnings.length > 0 },
    metrics: () =>
      space === undefined
        ? []
        : diskFamilies({ ...space, fullInSeconds: forecast.secondsUntilFull() }, refuses),
    stop,
  };
}
