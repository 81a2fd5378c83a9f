/** Ending a long-running command: the first signal asks it to stop, the second one does not ask. */

import { onStopSignal } from './command-thread.js';
import { ExitCode } from './exit-codes.js';

/**
 * Runs `stop` on SIGINT, SIGTERM, SIGHUP, or when the process that started this one over an IPC channel is gone; then
 * exits with 0.
 *
 * @param stop is told whether others go on: SIGTERM stops one process, the rest are a person or a parent that stops all.
 */
export function stopOnSignals(
  stop: (othersGoOn: boolean) => Promise<void>,
  atOnce: () => void = () => undefined,
): void {
  let stopping = false;
  const asked = (signal: string): void => {
    if (stopping) {
      atOnce();
      process.exit(ExitCode.interrupted);
    }
    stopping = true;
    stop(signal === 'SIGTERM').then(
      () => process.exit(ExitCode.ok),
      (error: unknown) => {
        process.stderr.write(`error: could not stop cleanly: ${String(error)}\n`);
        process.exit(ExitCode.fatal);
      },
    );
  };
  onStopSignal(asked);
  // False, and not undefined: there was a channel, and it closed while this process was still starting.
  if (process.connected === false) asked('disconnect');
  else if (process.connected) process.on('disconnect', () => asked('disconnect'));
}
