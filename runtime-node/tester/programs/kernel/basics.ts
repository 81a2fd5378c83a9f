/** The clocks, alarms, random numbers and errors that all parts of a host's simulated kernel share. */

import { finish } from '../../../../core/data/digest.js';
import type { Alarms } from './alarms.js';

export interface KernelBasics {
  /** The clocks of this turn, in milliseconds. Time stands still during a turn. */
  readonly now: { readonly monotonic: number; readonly wall: number };
  readonly alarms: Alarms;
  /** A random number in [0, 1). The program has a separate stream, so its draws do not change those of the kernel. */
  readonly random: () => number;
}

export function createRandom(seed: number): () => number {
  let counter = seed | 0;
  const word = (): number => finish((counter = (counter + 0x9e3779b9) | 0)) >>> 0;
  return () => (word() * 2 ** 21 + (word() >>> 11)) / 2 ** 53;
}

export const ERRORS = {
  EPERM: [1, 'operation not permitted'],
  ENOENT: [2, 'no such file or directory'],
  ESRCH: [3, 'no such process'],
  EIO: [5, 'i/o error'],
  EBADF: [9, 'bad file descriptor'],
  EACCES: [13, 'permission denied'],
  EBUSY: [16, 'resource busy or locked'],
  EEXIST: [17, 'file already exists'],
  ENOTDIR: [20, 'not a directory'],
  EISDIR: [21, 'illegal operation on a directory'],
  EINVAL: [22, 'invalid argument'],
  EMFILE: [24, 'too many open files'],
  ENOSPC: [28, 'no space left on device'],
  EPIPE: [32, 'broken pipe'],
  ENAMETOOLONG: [36, 'name too long'],
  ENOTEMPTY: [39, 'directory not empty'],
  ELOOP: [40, 'too many symbolic links encountered'],
  ENOTSUP: [95, 'operation not supported on socket'],
  EMSGSIZE: [90, 'message too long'],
  EADDRINUSE: [98, 'address already in use'],
  ENETUNREACH: [101, 'network is unreachable'],
  ECONNRESET: [104, 'connection reset by peer'],
  ETIMEDOUT: [110, 'connection timed out'],
  ECONNREFUSED: [111, 'connection refused'],
  ENOTFOUND: [3008, 'unknown node or service'],
} as const;

export type ErrorCode = keyof typeof ERRORS;

/** An error as Node reports it for a socket or a name lookup, with Linux's error numbers. */
export function networkError(code: ErrorCode, syscall: string, where = ''): NodeJS.ErrnoException {
  return Object.assign(new Error(`${syscall} ${code} ${where}`.trimEnd()), {
    errno: -ERRORS[code][0],
    code,
    syscall,
  });
}

/** An error as Node reports it for a file, with Linux's error numbers. */
export function fileError(
  code: ErrorCode,
  syscall: string,
  path?: string,
  dest?: string,
): NodeJS.ErrnoException {
  const [number, words] = ERRORS[code];
  const paths = `${path === undefined ? '' : ` '${path}'`}${dest === undefined ? '' : ` -> '${dest}'`}`;
  const error = new Error(`${code}: ${words}, ${syscall}${paths}`);
  return Object.assign(
    error,
    { errno: -number, code, syscall },
    path !== undefined && { path },
    dest !== undefined && { dest },
  );
}
