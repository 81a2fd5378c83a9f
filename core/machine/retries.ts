/** When a call of an effect is tried again, and when it is given up. Entities, replicated services and the simulator share these rules. */

import { MAX_PAUSE_MS, type AnyEffect, type Effect, type EffectError } from './effect.js';
import { textOf } from './error-text.js';

export type RetryOptions = Pick<Effect, 'concurrency' | 'attempts' | 'backoff' | 'stopMs'>;

export const DEFAULT_CONCURRENCY = 1_024;
const FIRST_RETRY_MS = 100;
const LONGEST_RETRY_MS = 60_000;

/** The options are those of the code that runs now, so a new deployment changes them for open calls too. */
export function optionsOfEffect(effects: readonly AnyEffect[] | undefined, name: string): RetryOptions {
  return (effects?.find((effect) => effect.name === name) as Effect | undefined) ?? {};
}

/**
 * The back-off in milliseconds before the next attempt of an effect.
 *
 * @param failures the number of failures before the current one.
 */
export function pauseAfter(failures: number, { backoff = {} }: RetryOptions = {}): number {
  const { firstMs = FIRST_RETRY_MS, maxMs = Math.max(firstMs, LONGEST_RETRY_MS) } = backoff;
  return Math.min(firstMs * (1 << Math.min(failures, 30)), maxMs);
}

/** Why no further attempt of an effect may begin; undefined if one may. @param error the error of the last attempt. */
export function whyGivenUp(
  { to, deadline = Infinity }: { readonly to: string; readonly deadline?: number | undefined },
  { attempts = Infinity }: RetryOptions,
  {
    failures,
    error = 'the call was still waiting',
  }: { readonly failures: number; readonly error?: string | undefined },
  wallMs: number,
): string | undefined {
  if (deadline <= wallMs) return `the effect "${to}" gave no result in time: ${error}`;
  return failures < attempts
    ? undefined
    : `the effect "${to}" gave no result in ${attempts} attempts: ${error}`;
}

/** Why an attempt gave no result. */
export interface AttemptFailure {
  readonly reason: string;
  /** True if the call must not be attempted again. See `EffectError` for this field and the next. */
  readonly isFinal?: boolean;
  readonly retryAfterMs?: number;
  /** The attempt has succeeded, but its result cannot be stored. */
  readonly isUnstorable?: boolean;
}

/**
 * Converts an exception of `run` or of a fake. An `EffectError` is recognized by its name, because a program may have two copies
 * of the class.
 */
export function failureOf(thrown: unknown): AttemptFailure {
  const error = thrown as Partial<EffectError> | null | undefined;
  const cause = thrown instanceof Error && thrown.cause !== undefined ? ` (${textOf(thrown.cause)})` : '';
  if (error?.name !== 'EffectError') return { reason: textOf(thrown) + cause };
  const { message, isFinal, retryAfterMs = Number.NaN } = error;
  return {
    reason: textOf(message) + cause,
    ...(isFinal === true && { isFinal }),
    ...(retryAfterMs >= 0 && { retryAfterMs: Math.min(Math.ceil(retryAfterMs), MAX_PAUSE_MS) }),
  };
}
