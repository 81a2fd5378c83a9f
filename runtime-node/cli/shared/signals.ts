/** Ends a long-running command: the first signal stops it gracefully, and the second at once. */

import { onStopSignal } from './command-thread.js';
import { ExitCode } from './exit-codes.js';

let spareSignals = 0;

/** For a process that may get one request twice: from its sender, and again from a parent that passes it on. */
export function expectSignalTwice(): void {
  spareSignals = 1;
}

/**
 * Runs `stop` on SIGINT, SIGTERM, SIGHUP, or when the process that started this one over an IPC channel is gone; then exits with
 * 0.
 *
 * @param stop is told whether other nodes keep running. SIGTERM stops one process; the other causes mean that a person or a
 * parent stops all.
 */
export function stopOnSignals(
  stop: (othersGoOn: boolean) => Promise<void>,
  atOnce: () => void = () => undefined,
): void {
  let signals = 0;
  const asked = (signal: string): void => {
    signals += 1;
    if (signals > 1 + spareSignals) {
      atOnce();
      process.exit(ExitCode.interrupted);
    }
    if (signals > 1) return;
    stop(signal === 'SIGTERM').then(
      () => process.exit(ExitCode.ok),
      (error: unknown) => {
        process.stderr.write(`error: could not stop cleanly: ${String(error)}\n`);
        process.exit(ExitCode.fatal);
      },
    );
  };
  onStopSignal(asked);
  // `connected` is undefined without an IPC channel. False means that the channel closed while this process was still starting.
  if (process.connected === false) asked('disconnect');
  else if (process.connected) process.on('disconnect', () => asked('disconnect'));
}
