/** The `drive` of `wavetank/test`. */

import type { System } from '../../../sim/system/system.js';
import { mustBeAwaited } from '../../service/check/awaited.js';
import { driveTest, type DriveOptions, type DriverOf } from '../../service/check/drive.js';
import { callingFiles } from '../../service/check/system-source.js';
import { SWEEP_WORKER } from './workers.js';

/**
 * Runs a test that chooses each step of a machine itself. Afterwards all nodes are healed, and the run ends and is judged like any other.
 * It rejects with the report and the trace of a failed check, or with the error of the test.
 *
 * @param system what `defineSystem` gives.
 */
export function drive<
  Tested extends Pick<System<unknown, never, never, never, never, never>, 'name' | 'storm'>,
>(
  system: Tested,
  steps: (run: DriverOf<Tested>) => void | Promise<void>,
  options: DriveOptions<ReturnType<Tested['storm']>['settings']> = {},
): Promise<void> {
  const source = { callers: callingFiles(), worker: SWEEP_WORKER };
  return mustBeAwaited(
    driveTest(system, steps as unknown as Parameters<typeof driveTest>[1], options, source),
    'drive',
  );
}
