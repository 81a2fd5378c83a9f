/** The metrics of readiness and of the disk. Every kind of node has them, so that the same alerts apply to all. */

import { gauge, type MetricFamily } from '../support/exposition.js';

export interface DiskReading {
  readonly freeBytes: number;
  readonly totalBytes: number;
  readonly fullInSeconds?: number;
}

export interface Stall {
  readonly silenceMs: number;
  readonly isStalled: boolean;
}

export function readyFamily(isReady: boolean): MetricFamily {
  return gauge('wavetank_ready', 'Whether this node takes requests.', isReady ? 1 : 0);
}

export function stallFamilies({ silenceMs, isStalled }: Stall): readonly MetricFamily[] {
  return [
    gauge(
      'wavetank_disk_wait_seconds',
      'Time for which the disk has had work and completed none.',
      silenceMs / 1_000,
    ),
    gauge(
      'wavetank_disk_stalled',
      'Whether the disk has completed no work for diskStallMs.',
      isStalled ? 1 : 0,
    ),
  ];
}

export function diskFamilies(
  { freeBytes, totalBytes, fullInSeconds }: DiskReading,
  isLow: boolean,
): readonly MetricFamily[] {
  return [
    gauge('wavetank_disk_free_bytes', 'Free space on the disk of the data folder.', freeBytes),
    gauge('wavetank_disk_size_bytes', 'Size of the disk of the data folder.', totalBytes),
    gauge(
      'wavetank_disk_full_in_seconds',
      'Time until the disk is full at the rate of the last six hours; +Inf if it does not fill, and in the first ten minutes.',
      fullInSeconds ?? Infinity,
    ),
    gauge(
      'wavetank_disk_low',
      'Whether new writes are refused because the disk has too little free space.',
      isLow ? 1 : 0,
    ),
  ];
}
