/** The real client of one simulated process, and the means to tell the checks what it has answered. */

import { setTimeout as sleep } from 'node:timers/promises';
import { NO_RECORD, NO_SESSION } from '../../../../core/transactions/lost-session.js';
import { NO_EFFECT, type CallInput, type Calls } from '../../../../sim/store/processes/calls.js';
import type { ClientFact } from '../../../../sim/store/processes/client-checks.js';
import { clientOver, type ApplicationClient } from '../../client/client.js';
import {
  isWavetankError,
  type WavetankError,
  type WavetankErrorCode,
} from '../../../service/client/error.js';
import { openConnections } from '../../../service/client/http.js';
import { createHttpPort } from '../../client/http-port.js';
import { note, record } from '../../../tester/facts.js';
import { below } from './chance.js';
import { withLateRequests, type LateConnections } from './late-requests.js';

export const connections: LateConnections = withLateRequests(
  openConnections(undefined),
  Number(process.env['LATE_PERCENT'] ?? 0),
);

export const client: ApplicationClient = clientOver(
  createHttpPort({ endpoints: process.argv.slice(2) }, connections),
  { timeoutMs: Number(process.env['TIMEOUT_MS']) },
);

export const tell: (fact: ClientFact) => void = note;

/** Performs a call and records it in the history. Returns undefined if it has failed with an expected error. */
export async function call<Kind extends keyof Calls>(
  kind: Kind,
  key: string,
  input: Calls[Kind][0],
  perform: () => Promise<Calls[Kind][1]>,
): Promise<Calls[Kind][1] | undefined> {
  let result: Calls[Kind][1] | undefined;
  const attempt = async (): Promise<Calls[Kind][1] | typeof NO_EFFECT> => {
    try {
      result = await perform();
      tell({ done: kind });
      return result;
    } catch (error) {
      if (isExpected(error) && !error.isOutcomeUnknown) return NO_EFFECT;
      throw error;
    }
  };
  await record({ kind, input } satisfies CallInput, attempt, key).catch(unlessExpected);
  return result;
}

const EXPECTED: readonly WavetankErrorCode[] = [
  'unavailable',
  'mustRetry',
  'aborted',
  'alreadyLocked',
  'admissionRefused',
  'historyUnavailable',
];

/** Whether an injected fault or a full node can cause this error. Any other error fails the run. */
export function isExpected(error: unknown): error is WavetankError {
  if (!isWavetankError(error)) return false;
  if (error.refusal === 'faulted' && error.isOutcomeUnknown) return true;
  // `errored` is expected for a script or a session whose node has crashed, but not for an error in a line of the script. The
  // history check verifies `isOutcomeUnknown`.
  if (error.code === 'errored' && error.operation.startsWith('Script')) return !/line \d/.test(error.reason);
  return (
    EXPECTED.includes(error.code) ||
    (error.code === 'errored' && [NO_SESSION, NO_RECORD].some((words) => error.reason.includes(words)))
  );
}

/** For `catch`. */
export function unlessExpected(error: unknown): undefined {
  if (isExpected(error)) return undefined;
  throw error;
}

export async function repeat(work: () => Promise<void>, maxPauseMs: number): Promise<never> {
  for (;;) {
    await work();
    await sleep(below(maxPauseMs));
  }
}
