/** How a wrong wall clock is described, in the log and by `wavetank status`. */

export const CLOCK_REMEDY = 'set up time synchronisation (NTP) on its computer';

const UNITS = [
  ['day', 86_400_000],
  ['hour', 3_600_000],
  ['minute', 60_000],
  ['second', 1_000],
] as const;

/** Formats a clock offset, such as "2 days ahead of" or "600 ms behind". */
export function distanceInWords(aheadMs: number): string {
  const size = Math.abs(aheadMs);
  const side = aheadMs < 0 ? 'behind' : 'ahead of';
  for (const [unit, ms] of UNITS) {
    const count = Math.round(size / ms);
    if (size >= ms) return `${count} ${unit}${count === 1 ? '' : 's'} ${side}`;
  }
  return `${size} ms ${side}`;
}
