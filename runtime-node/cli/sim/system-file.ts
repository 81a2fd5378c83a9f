/** Helpers for the commands that take `--system`. */

import { CommanderError, Option, type Command } from 'commander';
import { thrownInWords } from '../../../sim/world/authored.js';
import { ownFaultIn } from '../../adapter/support/own-fault.js';
import { inOwnTask } from '../../adapter/support/own-task.js';
import { userFrameOf } from '../../adapter/support/user-frame.js';
import { refuseArguments } from '../shared/refuse.js';

export function variantOption(): Option {
  return new Option(
    '--variant <name>',
    'one of the `variants` of the system of --system, such as a planted bug',
  );
}

/**
 * Runs a function on the system that a file exports. An error from the system's settings or descriptions is the author's bug, so
 * the command ends and shows where it was thrown. An error from a machine is a failure of its run.
 *
 * @param problem describes the problem; it is printed before the error.
 */
export async function trySystem<Result>(
  file: string | undefined,
  command: Command,
  run: () => Result | Promise<Result>,
  problem = 'throws',
): Promise<Result> {
  try {
    return await inOwnTask(run);
  } catch (error) {
    if (file === undefined || error instanceof CommanderError || ownFaultIn(error) !== undefined) throw error;
    // Wavetank wraps an error to explain it, as for a failing migration. The place where it does so is of no use.
    const isExplained = error instanceof Error && error.cause !== undefined;
    const thrown = isExplained ? `${String(error)}${userFrameOf(error)}` : thrownInWords(error);
    return refuseArguments(command, `the system in ${file} ${problem} ${thrown}`);
  }
}
