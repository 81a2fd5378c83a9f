/** Predicts when a disk will be full, from the trend of its free space. */

export interface DiskForecast {
  /** Records a reading. Readings within a minute of the last recorded one are skipped. */
  note(atMs: number, freeBytes: number): void;
  /** The predicted seconds until the disk is full. Infinite if the free space does not shrink, or if there are too few readings. */
  secondsUntilFull(): number;
}

const EVERY_MS = 60_000;
/** Six hours of readings. The window is long, because checkpoints and compactions make the free space rise and fall within minutes. */
const MAX_READINGS = 360;
const FEWEST_READINGS = 10;

export function createDiskForecast(): DiskForecast {
  const readings: { readonly atMs: number; readonly freeBytes: number }[] = [];
  let newestFreeBytes = 0;
  return {
    note(atMs, freeBytes) {
      newestFreeBytes = freeBytes;
      if (atMs - (readings.at(-1)?.atMs ?? -Infinity) < EVERY_MS) return;
      if (readings.push({ atMs, freeBytes }) > MAX_READINGS) readings.shift();
    },
    secondsUntilFull() {
      if (readings.length < FEWEST_READINGS) return Infinity;
      // The trend is the median of the slopes between readings that are half the window apart. So a single jump, such as an
      // enlarged volume, affects it for at most three hours.
      const half = readings.length >> 1;
      const slopes = readings.slice(half).map((later, i) => {
        const earlier = readings[i] ?? later;
        return (earlier.freeBytes - later.freeBytes) / (later.atMs - earlier.atMs);
      });
      const bytesPerMs = slopes.sort((a, b) => a - b)[slopes.length >> 1] ?? 0;
      return bytesPerMs > 0 ? Math.round(newestFreeBytes / bytesPerMs / 1_000) : Infinity;
    },
  };
}
