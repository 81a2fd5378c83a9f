/** The options of a session: checks them, and fills in defaults. */

import { brokenText } from '../operations/validate-name.js';
import { TRANSACTION_PRIORITIES, type SessionOptions, type StartTransaction } from './calls.js';

export const DEFAULT_TIMEOUT_MS = 5_000;
export const MAX_TIMEOUT_MS = 300_000;
export const DEFAULT_ADMISSION_WAIT_MS = 5_000;
export const MAX_ADMISSION_WAIT_MS = 30_000;
export const MAX_ORIGIN_LENGTH = 64;

/** Returns the problem with a request to start a session, as text; undefined for a valid one. */
export function problemWithStart({ coordinatorKey, options }: StartTransaction): string | undefined {
  if (coordinatorKey === '') return 'the coordinator key is empty';
  if (options.onlySets !== undefined) return 'onlySets is for the transactions of scripts: leave it out';
  const { locking, readValidation, decisionDurability, readTimestamp } = options;
  if (locking !== 'pessimistic' && locking !== 'optimistic') return unknown('locking', locking);
  if (readValidation !== 'none' && readValidation !== 'trackAndValidate') {
    return unknown('readValidation', readValidation);
  }
  if (decisionDurability !== 'bestEffort' && decisionDurability !== 'durable') {
    return unknown('decisionDurability', decisionDurability);
  }
  const { conflictPolicy = 'normal', origin = '' } = options;
  if (conflictPolicy !== 'normal' && conflictPolicy !== 'yield')
    return `${unknown('conflictPolicy', conflictPolicy)}: use "normal" or "yield"`;
  if (!origin.isWellFormed()) return brokenText('the origin');
  if (origin.length > MAX_ORIGIN_LENGTH) {
    return `the origin has ${origin.length} characters, and at most ${MAX_ORIGIN_LENGTH} are allowed: use a shorter label`;
  }
  if (readTimestamp === undefined) return undefined;
  if (readValidation === 'trackAndValidate') {
    return 'a snapshot reads at one fixed time, so there is nothing to validate: readValidation must be "none"';
  }
  const { node, wall, counter } = readTimestamp;
  const whole = [node, wall, counter].every((each) => Number.isSafeInteger(each) && each >= 0);
  return whole && node >= 1 && counter <= 0xffff_ffff
    ? undefined
    : `the time to read at must be a timestamp of a node, but is ${wall}.${counter} of node ${node}`;
}

/** Removes the `origin` label from the request if it is empty, or if the node is configured not to keep such labels. */
export function withKeptOrigin(call: StartTransaction, keepsOrigins: boolean): StartTransaction {
  const { origin, ...options } = call.options;
  return origin === undefined || (keepsOrigins && origin !== '') ? call : { ...call, options };
}

function unknown(option: string, value: never): string {
  return `${option} cannot be ${String(value)}`;
}

/** Fills in the default timeouts and priority, and caps the timeouts at their maximum. */
export function effectiveOptions(options: SessionOptions): SessionOptions {
  const { timeoutMs, admissionWaitMs, priority } = options;
  return {
    ...options,
    timeoutMs: bounded(timeoutMs, DEFAULT_TIMEOUT_MS, MAX_TIMEOUT_MS),
    admissionWaitMs: bounded(admissionWaitMs, DEFAULT_ADMISSION_WAIT_MS, MAX_ADMISSION_WAIT_MS),
    priority: TRANSACTION_PRIORITIES.includes(priority) ? priority : 'normal',
  };
}

function bounded(wanted: number, whenNone: number, most: number): number {
  return wanted > 0 ? Math.min(Math.floor(wanted) || 1, most) : whenNone;
}
