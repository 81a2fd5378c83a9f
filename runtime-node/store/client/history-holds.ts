/** History holds: leases that make the nodes keep past changes, so that a watch can resume from them later. */

import { setTimeout as delay } from 'node:timers/promises';

import { ZERO_TIMESTAMP } from '../../../core/clock/hybrid-clock.js';
import { KeyValueCode } from '../../../core/operations/key-value-command.js';
import { WatchCode } from '../../../core/watches/frames.js';
import type { HistoryHoldAnswer, HistoryHoldRequest } from '../../../core/watches/hold-plan.js';
import type { HistoryHold } from '../../../core/watches/hold-records.js';
import { codeOfRefusal } from '../../adapter/support/refusal.js';
import type { CallOptions } from '../../service/client/call-options.js';
import { WavetankError, type WavetankErrorCode } from '../../service/client/error.js';
import type { HoldOptions } from './holds.js';
import type { ClientPort } from './port.js';
import { timestampOf, type Moment } from './values.js';

/** The client's methods for history holds. All throw `WavetankError`. */
export interface HistoryHolds {
  /**
   * Acquires one hold for each partition, which keeps the changes after the given moment. History that was already dropped does
   * not come back. If the holder already has a hold, that hold is renewed and moved forward. A moment before that of the existing
   * hold is refused, here and in `renew`.
   */
  acquire(
    holder: string,
    partitions: readonly number[],
    moment: Moment,
    options: HoldOptions,
  ): Promise<readonly HistoryHold[]>;
  /**
   * Starts new leases, and moves the holds forward to the moment `to`. If one of the holds no longer exists, none is renewed and
   * the result is undefined.
   */
  renew(
    ids: readonly string[],
    options: HoldOptions & { readonly to?: Moment },
  ): Promise<readonly HistoryHold[] | undefined>;
  /** Releases the holds. Unknown ids are ignored. */
  release(ids: readonly string[], options?: CallOptions): Promise<void>;
  /** Lists the holds of one holder, or all holds. */
  list(holder?: string, options?: CallOptions): Promise<readonly HistoryHold[]>;
}

const PAUSE_MS = 50;
const ERRORS: Readonly<Record<number, WavetankErrorCode>> = {
  [KeyValueCode.errored]: 'errored',
  [KeyValueCode.invalidInput]: 'invalidInput',
  [WatchCode.historyHoldLimitReached]: 'limitReached',
};

export function createHistoryHolds({ watches }: ClientPort, defaultTimeoutMs: number): HistoryHolds {
  let node = 0;

  /** Sends a request with retries. All requests about holds are safe to repeat. */
  async function ask(
    request: HistoryHoldRequest,
    { signal, timeoutMs = defaultTimeoutMs }: CallOptions = {},
  ): Promise<HistoryHoldAnswer> {
    if (watches === undefined) throw new TypeError('this client has no history holds');
    const operation = `${request.type}HistoryHolds`;
    const timeout = AbortSignal.timeout(Math.min(Math.ceil(timeoutMs), 2 ** 31 - 1));
    const ended = AbortSignal.any([timeout, watches.closed, ...(signal ? [signal] : [])]);
    let reason = 'it was not sent';
    let attempts = 0;
    for (; !ended.aborted; node += 1) {
      attempts += 1;
      const answer = await watches
        .holds(request, node, ended)
        .catch(({ message }: Error): HistoryHoldAnswer => ({
          code: KeyValueCode.mustRetry,
          holds: [],
          reason: message,
        }));
      reason = answer.reason ?? `code ${answer.code}`;
      const code = answer.code === KeyValueCode.invalidInput ? codeOfRefusal(reason) : ERRORS[answer.code];
      // Holds are written one by one, so `errored` may follow some writes.
      const isOutcomeUnknown = request.type !== 'List' && (attempts > 1 || code === 'errored');
      if (code !== undefined)
        throw new WavetankError({ operation, code, reason, attempts, isOutcomeUnknown });
      if (answer.code !== KeyValueCode.mustRetry) return answer;
      await delay(PAUSE_MS);
    }
    const code = watches.closed.aborted ? 'closed' : timeout.aborted ? 'unavailable' : 'cancelled';
    throw new WavetankError({
      operation,
      code,
      reason,
      attempts,
      isOutcomeUnknown: attempts > 0 && request.type !== 'List',
    });
  }

  return {
    async acquire(holder, partitions, moment, options) {
      const { leaseMs } = options;
      return (
        await ask({ type: 'Acquire', holder, partitions, timestamp: timestampOf(moment), leaseMs }, options)
      ).holds;
    },
    async renew(ids, options) {
      const { leaseMs, to = ZERO_TIMESTAMP } = options;
      const { code, holds } = await ask({ type: 'Renew', ids, timestamp: timestampOf(to), leaseMs }, options);
      return code === KeyValueCode.doesNotExist ? undefined : holds;
    },
    release: async (ids, options) => void (await ask({ type: 'Release', ids }, options)),
    list: async (holder = '', options = {}) => (await ask({ type: 'List', holder }, options)).holds,
  };
}
