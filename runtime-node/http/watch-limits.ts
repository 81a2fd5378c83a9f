/** The settings of watches and history holds; a part of the limits of the client port. */

import type { Tunable } from '../../core/machine/tunable.js';

export const WATCH_SETTINGS = {
  watchMaxCapacity: {
    default: 65_536,
    least: 1,
    about:
      'The highest capacity that a watch may ask for: how many changes may wait for its reader before it lags.',
  },
  watchMaxBufferedBytes: {
    default: 64 << 20,
    least: 1,
    about:
      'Bytes of changes that may wait for the reader of one watch before it lags. One change always fits.',
  },
  watchMaxTotalBufferedBytes: {
    default: 256 << 20,
    least: 1,
    about:
      'The same for all watches of a node together; a change counts once. Beyond it those that are furthest behind lag. At most 1/8 of the memory limit.',
  },
  watchMaxPerNode: { default: 65_536, least: 0, about: 'Open watches of a node; 0 for no limit.' },
  watchMaxPerCall: { default: 1_024, least: 0, about: 'Open watches of one gRPC call; 0 for no limit.' },
  watchHistoryBytes: {
    default: 16 << 20,
    least: 0,
    about:
      'Memory for the recent changes from which watches resume; a change counts as its key, its value and 200 bytes. At most 1/64 of the memory limit.',
  },
  watchHeldHistoryBytes: {
    default: 256 << 20,
    least: 0,
    about:
      'Further memory for changes under a history hold; beyond it the oldest are dropped although they are held. At most 1/8 of the memory limit.',
  },
  watchProgressMs: {
    default: 1_000,
    least: 1,
    most: 3_600_000,
    about: 'How often watches report the partitions that have advanced.',
  },
  watchIdleTicks: {
    default: 0,
    least: 0,
    most: 1,
    about:
      '1 makes the watermark of an idle, watched partition follow the clock. That costs a log entry for each report of progress, and the partition is never quiescent.',
  },
  watchMaxDelayMs: {
    default: 500,
    least: 0,
    most: 60_000,
    about:
      'After sending to some connections, a node gathers further changes for a millisecond for each of them, but at most for so long.',
  },
  historyHoldMaxLeaseMs: {
    default: 86_400_000,
    least: 0,
    most: 0x7fff_ffff,
    about: 'The longest lease of a history hold; 0 for no limit.',
  },
  historyHoldMaxPerHolder: {
    default: 4_096,
    least: 0,
    about: 'History holds of one holder; 0 for no limit.',
  },
  historyHoldMaxTotal: { default: 65_536, least: 0, about: 'History holds of the cluster; 0 for no limit.' },
} as const satisfies Readonly<Record<string, Tunable>>;

export type WatchSettings = { readonly [Name in keyof typeof WATCH_SETTINGS]: number };

/** The defaults with what was asked for, lowered to fit into so much memory. @throws RangeError */
export function watchSettingsOf(asked: Partial<WatchSettings>, memoryBytes: number): WatchSettings {
  const entries = Object.entries<Tunable>(WATCH_SETTINGS).map(([name, tunable]) => {
    const { least, most = Number.MAX_SAFE_INTEGER } = tunable;
    const value = asked[name as keyof WatchSettings] ?? tunable.default;
    if (Number.isInteger(value) && value >= least && value <= most) return [name, value];
    throw new RangeError(`${name} must be a whole number from ${least} to ${most}, but is ${value}`);
  });
  const settings = Object.fromEntries(entries) as WatchSettings;
  return {
    ...settings,
    watchMaxTotalBufferedBytes: Math.min(settings.watchMaxTotalBufferedBytes, memoryBytes / 8),
    watchHistoryBytes: Math.min(settings.watchHistoryBytes, memoryBytes / 64),
    watchHeldHistoryBytes: Math.min(settings.watchHeldHistoryBytes, memoryBytes / 8),
  };
}
