/** Rough durations of slow cryptographic work on a current server, in milliseconds. */

import type { ScryptOptions } from 'node:crypto';

export const pbkdf2Ms = (_password: unknown, _salt: unknown, iterations: number): number =>
  iterations / 3_000;

export function scryptMs(
  _password: unknown,
  _salt: unknown,
  _length: unknown,
  options: ScryptOptions = {},
): number {
  const {
    cost = 16_384,
    blockSize = 8,
    parallelization = 1,
    N = cost,
    r = blockSize,
    p = parallelization,
  } = options;
  return (N * r * p) / 3_500;
}

export const argon2Ms = (_kind: unknown, { memory, passes }: { memory: number; passes: number }): number =>
  (memory * passes) / 1_500;

export const primeMs = (bits: number): number => 30 * (bits / 1_024) ** 3;

export const keyPairMs = (_type: unknown, { modulusLength = 0 }: { modulusLength?: number } = {}): number =>
  2 * primeMs(modulusLength / 2);
