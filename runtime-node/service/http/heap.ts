/** Lowers limits for a small heap: requests and answers in memory must leave enough for the node itself. */

import { shareOf, type Owner } from '../../adapter/support/memory-budget.js';
import { physicalMemory } from '../../adapter/support/memory-limit.js';
import { DEFAULT_CLIENT_LIMITS, type ClientLimitName, type ClientLimits } from './limits.js';
import { ROW_BYTES } from './parsing.js';
import { withoutUndefined } from '../../../core/machine/known-options.js';

/**
 * The largest share of the heap that each limit may take. The shares are small because a body is in the heap both as text and
 * parsed, and an answer both whole and in parts.
 */
const SHARES = [
  ['maxBodyBytes', 1 / 3],
  ['maxSingleBodyBytes', 1 / 3],
  ['maxResponseBytes', 1 / 6],
] as const satisfies readonly (readonly [ClientLimitName, number])[];

/** @returns the limits that hold in a heap of this size, and the names of those that it has lowered. */
export function withinHeap(
  limits: ClientLimits,
  heapBytes: number,
): { readonly limits: ClientLimits; readonly lowered: readonly ClientLimitName[] } {
  const fitting: { [Name in ClientLimitName]: number } = { ...limits };
  const lowered: ClientLimitName[] = [];
  for (const [name, share] of SHARES) {
    const most = Math.floor(heapBytes * share);
    if (limits[name] <= most) continue;
    fitting[name] = most;
    lowered.push(name);
  }
  return { limits: fitting, lowered };
}

/** The heap of an open connection with its request. */
const CONNECTION_BYTES = 8 << 10;

/** The limits of the client port for the given amount of memory. */
export function limitsWithin(limitBytes: number, asked: Partial<ClientLimits>): ClientLimits {
  const within = (name: ClientLimitName, owner: Owner, bytesOfEach?: number): number =>
    Math.min(DEFAULT_CLIENT_LIMITS[name], shareOf(owner, limitBytes, bytesOfEach));
  const { maxParsedBytes = DEFAULT_CLIENT_LIMITS.maxParsedBytes } = asked;
  return {
    ...DEFAULT_CLIENT_LIMITS,
    maxConnections: within('maxConnections', 'connections', CONNECTION_BYTES),
    maxReceivingBytes: Math.min(
      DEFAULT_CLIENT_LIMITS.maxReceivingBytes,
      shareOf('receivedRequests', physicalMemory()),
    ),
    maxBatchRowsWaiting: within('maxBatchRowsWaiting', 'waitingRows', ROW_BYTES),
    maxSendingBytes: within('maxSendingBytes', 'unreadAnswers'),
    ...withoutUndefined(asked),
    maxParsedBytes: Math.min(maxParsedBytes, shareOf('parsedRequests', limitBytes)),
  };
}

/** The heap that the objects of a row of an answer take. */
export const ROW_OBJECT_BYTES = 400;

/** The most rows of one answer. An operator who gives `maxResponseBytes` has chosen the only limit. */
export function responseRowsWithin(limitBytes: number, asked: Partial<ClientLimits>): number {
  return asked.maxResponseBytes === undefined
    ? shareOf('rowsOfOneAnswer', limitBytes, ROW_OBJECT_BYTES)
    : Infinity;
}
