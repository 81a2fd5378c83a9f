/** Logs when the disk stalls, and when it responds again. */

import type { NodeOptions } from '../../../core/settings/options.js';
import { DEFAULT_TUNING } from '../../../core/settings/tuning.js';
import type { MonotonicMs } from '../../../core/machine/units.js';
import { diskSilenceMs, isDiskStalled } from '../../../core/node/disk-stall.js';
import type { NodeState } from '../../../core/node/state.js';
import type { Log } from '../../adapter/support/log.js';
import { onTick } from '../../adapter/support/tick.js';

interface Watched {
  state(): NodeState;
  now(): MonotonicMs;
}

const REPEAT_MS = 60_000;

/** Why the disk counts as stalled; undefined while it does not. */
export function whyStalled(
  { diskStallMs = DEFAULT_TUNING.diskStallMs }: NodeOptions,
  host: Watched,
): string | undefined {
  const [{ diskWork }, now] = [host.state(), host.now()];
  if (!isDiskStalled(diskWork, now, diskStallMs)) return undefined;
  const what = isDiskStalled(diskWork && { ...diskWork, readsSince: undefined }, now, diskStallMs)
    ? 'write'
    : 'read';
  return `its disk has ended no ${what} for ${Math.floor(diskSilenceMs(diskWork, now) / 1_000)} s`;
}

/** @returns a function that stops the checks. */
export function watchStall(options: NodeOptions, folder: string, host: Watched, log: Log): () => void {
  let saidAt: number | undefined;
  const look = (): void => {
    const why = whyStalled(options, host);
    if (why === undefined) {
      if (saidAt !== undefined) log.warn({ event: 'disk-answers' }, `the disk of ${folder} answers again`);
      saidAt = undefined;
    } else if (saidAt === undefined || host.now() - saidAt >= REPEAT_MS) {
      saidAt = host.now();
      log.error(
        { event: 'disk-stalled' },
        `node ${options.node} is not ready and hands over what it leads: ${why} (diskStallMs). ` +
          `Check the device of ${folder}, and stop no other node meanwhile`,
      );
    }
  };
  return onTick(look);
}
