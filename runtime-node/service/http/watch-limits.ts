/** The settings of watches and history holds; a part of the limits of the client port. */

import type { Tunable } from '../../../core/machine/tunable.js';
import { shareOf } from '../../adapter/support/memory-budget.js';

export const WATCH_SETTINGS = {
  watchMaxCapacity: {
    section: 'Watches',
    default: 65_536,
    least: 1,
    about:
      'Highest capacity that a watch may ask for. The capacity is the number of changes that may wait for its reader before the watch lags.',
  },
  watchMaxBufferedBytes: {
    section: 'Watches',
    default: 64 << 20,
    least: 1,
    about:
      'Bytes of changes that may wait for the reader of one watch before the watch lags. One change always fits.',
  },
  watchMaxTotalBufferedBytes: {
    section: 'Watches',
    default: 256 << 20,
    least: 1,
    about:
      'Bytes of changes that may wait for the readers of all watches of a node; a change counts once. Beyond it, the watches that are furthest behind lag. At most 1/8 of the memory limit.',
  },
  watchMaxPerNode: {
    section: 'Watches',
    default: 65_536,
    least: 0,
    about: 'Open watches of a node. A further one is refused with code 111. 0 for no limit.',
  },
  watchMaxPerCall: {
    section: 'Watches',
    default: 1_024,
    least: 0,
    about: 'Open watches of one gRPC call. A further one is refused with code 111. 0 for no limit.',
  },
  watchHistoryBytes: {
    section: 'Watches',
    default: 16 << 20,
    least: 0,
    about:
      'Memory for the recent changes from which watches resume, relayed ones included. A change counts as its key, its value and 200 bytes. The oldest are dropped. At most 1/64 of the memory limit.',
  },
  watchHeldHistoryBytes: {
    section: 'Watches',
    default: 256 << 20,
    least: 0,
    about:
      'Memory for changes under history holds, in addition to watchHistoryBytes. Beyond it, the oldest are dropped although they are held. At most 1/8 of the memory limit.',
  },
  watchProgressMs: {
    section: 'Watches',
    default: 1_000,
    least: 1,
    most: 3_600_000,
    about: 'Time between the progress reports in which a watch names the partitions that have advanced.',
  },
  watchIdleTicks: {
    section: 'Watches',
    default: 0,
    least: 0,
    most: 1,
    about:
      'With 1, the watermark of an idle, watched partition follows the clock. That costs a log entry for each progress report, and the partition is never quiescent. With 0, the watermark stands still.',
  },
  watchMaxDelayMs: {
    section: 'Watches',
    default: 500,
    least: 0,
    most: 60_000,
    about:
      'Longest time for which a node gathers changes before it sends them to watchers. It waits one millisecond for each connection to which it has just sent.',
  },
  historyHoldMaxLeaseMs: {
    section: 'Watches',
    default: 86_400_000,
    least: 0,
    most: 0x7fff_ffff,
    about: 'Longest lease of a history hold. A longer one gets code 100. 0 for no limit.',
  },
  historyHoldMaxPerHolder: {
    section: 'Watches',
    default: 4_096,
    least: 0,
    about: 'History holds of one holder. A further one is refused with code 110. 0 for no limit.',
  },
  historyHoldMaxTotal: {
    section: 'Watches',
    default: 65_536,
    least: 0,
    about:
      'History holds in the cluster. A further one is refused with code 110. Each request about holds reads all of them. 0 for no limit.',
  },
} as const satisfies Readonly<Record<string, Tunable>>;

/** The limits of a node's watches. */
export type WatchSettings = { readonly [Name in keyof typeof WATCH_SETTINGS]: number };

/** The heap of an open watch, without its connection. */
const WATCH_BYTES = 6 << 10;

/** The defaults overridden by `asked`, and lowered to fit into `memoryBytes`. @throws RangeError */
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
    watchMaxPerNode:
      asked.watchMaxPerNode ??
      Math.min(settings.watchMaxPerNode, shareOf('openWatches', memoryBytes, WATCH_BYTES)),
    watchMaxTotalBufferedBytes: Math.min(
      settings.watchMaxTotalBufferedBytes,
      shareOf('unreadChanges', memoryBytes),
    ),
    watchHistoryBytes: Math.min(settings.watchHistoryBytes, shareOf('recentChanges', memoryBytes)),
    watchHeldHistoryBytes: Math.min(settings.watchHeldHistoryBytes, shareOf('heldChanges', memoryBytes)),
  };
}
