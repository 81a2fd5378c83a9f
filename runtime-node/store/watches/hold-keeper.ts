/** Carries out requests about history holds: brings this node's copy of the meta partition up to date, plans the writes, and sends them. */

import type { NodeOptions } from '../../../core/settings/options.js';
import { ZERO_TIMESTAMP } from '../../../core/clock/hybrid-clock.js';
import type { ClientAnswer, ClientCall, Operation } from '../../../core/operations/command.js';
import { HISTORY_HOLD_KEY_PREFIX, HOLDS_GROUP } from '../../../core/operations/hold-command.js';
import { KeyValueCode } from '../../../core/operations/key-value-command.js';
import type { Contents } from '../../../core/partition/contents.js';
import {
  planHolds,
  type HistoryHoldAnswer,
  type HistoryHoldLimits,
  type HistoryHoldRequest,
} from '../../../core/watches/hold-plan.js';
import type { HistoryHold } from '../../../core/watches/hold-records.js';
import { HostStopped } from '../../adapter/host/host.js';

const WRITES_AT_ONCE = 128;
const MAX_WAITING = 1_024;

export function createHoldKeeper(
  node: { request(call: ClientCall): Promise<ClientAnswer> },
  contentsOf: (group: number) => Contents,
  { partitions, meta }: NodeOptions,
  limits: HistoryHoldLimits,
): (request: HistoryHoldRequest) => Promise<HistoryHoldAnswer> {
  const ask = (operation: Operation): Promise<ClientAnswer> => node.request({ operation, isInternal: true });
  let last: Promise<unknown> = Promise.resolve();
  let waiting = 0;

  async function carryOut(request: HistoryHoldRequest): Promise<HistoryHoldAnswer> {
    // This follower read only serves as a barrier: it is answered once this node's replica of the meta partition has everything
    // that was committed before it.
    const current = await ask({ type: 'Exists', key: HISTORY_HOLD_KEY_PREFIX, mode: 'follower' });
    if (current.code !== KeyValueCode.doesNotExist) return failed(current);
    const { writes, ...answer } = planHolds(contentsOf(HOLDS_GROUP), request, partitions, limits);
    const holds: HistoryHold[] = [...answer.holds];
    for (let first = 0; first < writes.length; first += WRITES_AT_ONCE) {
      const batch = writes.slice(first, first + WRITES_AT_ONCE);
      const results = await Promise.all(
        batch.map(async ({ hold, operation }) => ({ hold, written: await ask(operation) })),
      );
      for (const { hold, written } of results) {
        if (written.family !== undefined || written.code !== KeyValueCode.set) return failed(written);
        holds.push({ ...hold, expires: written.expires ?? ZERO_TIMESTAMP });
      }
    }
    return { ...answer, holds };
  }

  return async (request) => {
    if (!meta)
      return failed({
        code: KeyValueCode.errored,
        reason: 'holds are kept in the meta partition, and this cluster was started without it',
      });
    if (waiting >= MAX_WAITING)
      return failed({ reason: `${waiting} requests about history holds wait on this node: retry later` });
    waiting += 1;
    // Requests run one at a time, because two concurrent acquisitions would choose the same free keys (slots) for their holds.
    const answer = last.then(() => carryOut(request));
    last = answer.catch(() => undefined);
    try {
      return await answer;
    } catch (error) {
      if (error instanceof HostStopped) return failed({ reason: error.message });
      throw error;
    } finally {
      waiting -= 1;
    }
  };
}

function failed({ code, reason }: { readonly code?: number; readonly reason?: string }): HistoryHoldAnswer {
  return {
    code: code === KeyValueCode.errored ? code : KeyValueCode.mustRetry,
    holds: [],
    reason: reason ?? 'the holds changed at the same time, and only a part may be done: repeat the request',
  };
}
