/**
 * Measures the free space on the disk of the data folder: for the machine, which refuses writes when it is low, for metrics and
 * for the log.
 */

import type { NodeAnswer, NodeRequest } from '../../../core/messages/admin.js';
import type { NodeState } from '../../../core/node/state.js';
import type { Host } from '../../adapter/host/host.js';
import { diskSpaceOf, type DiskSpace } from '../../adapter/storage/disk-space.js';
import type { DiskReading } from '../../adapter/host/common-metrics.js';
import { createDiskForecast } from '../../adapter/host/disk-forecast.js';
import type { Log } from '../../adapter/support/log.js';
import { onTick } from '../../adapter/support/tick.js';

export interface DiskWatch {
  /** The last reading; undefined before the first one, and if the system provides none. */
  space(): DiskReading | undefined;
  stop(): void;
}

const LOOK_EVERY_MS = 1_000;
/** The free space is reported to the state machine only when it has changed by at least this much. */
const STEP_BYTES = 1 << 20;

export function watchDisk(
  folder: string,
  host: Pick<Host<NodeState, NodeRequest, NodeAnswer>, 'request' | 'state'>,
  log: Log,
): DiskWatch {
  const forecast = createDiskForecast();
  let seen: DiskSpace | undefined;
  let reported: DiskSpace | undefined;
  let wasLow = false;
  let isLooking = false;

  async function look(): Promise<void> {
    if (isLooking) return;
    isLooking = true;
    try {
      seen = await diskSpaceOf(folder);
      forecast.note(performance.now(), seen.freeBytes);
      // The node's placement state may have been created after the last report, and then lacks the disk size. In that case the
      // report is repeated.
      const isMissed = host.state().placement?.diskBytes === 0;
      // The peers forget a full disk unless they hear of it again.
      if (
        reported === undefined ||
        isMissed ||
        wasLow ||
        Math.abs(seen.freeBytes - reported.freeBytes) >= STEP_BYTES
      ) {
        reported = seen;
        await host.request({ admin: { type: 'ReportSpace', ...seen } });
      }
      tell(seen);
    } catch {
      // The folder is unreadable, or the node is stopping. Both are reported elsewhere.
    } finally {
      isLooking = false;
    }
  }

  function tell({ freeBytes }: DiskSpace): void {
    if ((host.state().isDiskLow === true) === wasLow) return;
    wasLow = !wasLow;
    const freeText = `${Math.round(freeBytes / (1 << 20))} MiB are free on the disk of ${folder}`;
    if (wasLow)
      log.warn(
        { event: 'disk-low', freeBytes },
        `${freeText}: new writes are refused, deletes go on. Make the disk larger, or delete keys and run \`wavetank compact\``,
      );
    else log.info({ event: 'disk-well', freeBytes }, `${freeText}: writes are taken again`);
  }

  const stop = onTick(() => void look(), LOOK_EVERY_MS);
  void look();
  return {
    space: () => seen && { ...seen, fullInSeconds: forecast.secondsUntilFull() },
    stop,
  };
}
