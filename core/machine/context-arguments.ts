/** Checks the arguments of `after`, `at`, `cancel`, `send` and `call`. Each function throws an error for the user. */

import { isRecord } from './value-checks.js';

/** A hundred years. */
const MAX_DELAY_MS = 3_155_760_000_000;
const MAX_TIMER_NAME = 256;
/** The last time that a `Date` can have. */
export const LAST_DATE: number = 8.64e15;

export function checkTimerName(name: string): void {
  if (typeof name !== 'string' || name === '' || name.length > MAX_TIMER_NAME || !name.isWellFormed())
    throw new Error(`the name of a timer is a text of 1 to ${MAX_TIMER_NAME} characters`);
}

export function checkDelay(ms: number): void {
  if (typeof ms !== 'number')
    throw new TypeError(`after takes a number of milliseconds, but got the type ${typeof ms}`);
  if (!(ms >= 0 && ms <= MAX_DELAY_MS)) throw new Error(`after takes 0 to ${MAX_DELAY_MS} ms, but got ${ms}`);
}

export function checkDate(time: number): void {
  if (typeof time !== 'number' || !(time >= 0 && time <= LAST_DATE))
    throw new Error(`at takes milliseconds since 1970, such as Date.UTC(2030, 0, 1), but got ${time}`);
}

export function checkThen(then: unknown): void {
  if (typeof then !== 'object' || then === null || Array.isArray(then))
    throw new Error("call takes the message for its result as third argument, such as { type: 'Paid' }");
}

/** @param extra the argument after the last one. Only an object counts, because `map` and `forEach` add an index and an array. */
export function checkNoOptions(method: 'send' | 'call', extra: unknown): void {
  if (extra !== undefined && isRecord(extra))
    throw new TypeError(
      `${method} takes no options: remove them. Use \`effect.within(ms)\` for a time limit, \`after\` for a delay, and defineEffect for retries and keys`,
    );
}
