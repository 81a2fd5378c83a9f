/** Signals, with the numbers and default actions of Linux. */

import { networkError } from '../../kernel/basics.js';
import type { Process } from '../process.js';

export const PARENT_PID = 1;

/** The signals in order of their numbers, from 1. */
export const SIGNALS: readonly string[] =
  `HUP INT QUIT ILL TRAP ABRT BUS FPE KILL USR1 SEGV USR2 PIPE ALRM TERM STKFLT CHLD CONT STOP TSTP TTIN TTOU URG XCPU XFSZ VTALRM PROF
  WINCH IO PWR SYS`
    .split(/\s+/)
    .map((name) => `SIG${name}`);
/** The signals that Linux or Node ignores by default. */
const IGNORED = /^SIG(CHLD|CONT|URG|WINCH|PIPE|XFSZ|USR1)$/;
export const STOPPING = /^SIG(STOP|TSTP|TTIN|TTOU)$/;

export function deliverSignal(process: Process, signal: string): void {
  if (signal !== 'SIGKILL' && process.emitter.listenerCount(signal) > 0)
    process.post(() => process.emitter.emit(signal, signal, SIGNALS.indexOf(signal) + 1));
  else if (!IGNORED.test(signal)) process.stopBySignal(signal);
}

/** A `newListener` handler that throws, as Node does, when a program listens for a signal that cannot be caught. */
export function checkCatchable(event: unknown): void {
  if (event === 'SIGKILL' || event === 'SIGSTOP') throw networkError('EINVAL', 'uv_signal_start');
}
