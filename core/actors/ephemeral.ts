/**
 * Ephemeral keys and locks: only the leader has them. It executes operations on them when it is confirmed that it still leads,
 * and they are lost with its leadership.
 *
 * They form an unreplicated partition with its own retry table, which changes by the same rules as the replicated partition. Its
 * changes are numbered in place of log indexes. A repeated request finds its outcome in that retry table, for as long as the
 * leadership lasts and for `retryWindow` further changes. After that, its mark shows that it may be a repetition (`ephemeral-marks.ts`).
 */

import { withLease } from '../leases/leases.js';
import { logIndex, monotonicMs } from '../machine/units.js';
import { isAhead } from '../partition/transactions/blocking.js';
import type { Command, RequestId } from '../operations/command.js';
import { entryOf } from '../operations/stored-forms.js';
import { NOTHING_SEPARATED, type Answer, type Separated } from '../partition/contents.js';
import { answerRead } from '../partition/execute.js';
import { repeated } from '../partition/joined-writes.js';
import { applyEntry, tooOld } from '../partition/partition.js';
import { findRetry } from '../partition/retry-table.js';
import { RETRY_CODEC } from '../wire/records/retry-blocks.js';
import type { Execution } from '../messages/execution.js';
import { advanceLog, leastMark, withMarkedWrite } from './ephemeral-marks.js';
import { addedBy, refusedByShare } from './ephemeral-share.js';
import { raiseParameters } from './ephemeral-parameters.js';
import { refusedByTokens, tokensToReserve, withTokensOf } from './ephemeral-tokens.js';
import { refusedByFullNode } from './full-nodes.js';
import { mayExtend } from './operation-kinds.js';
import { newTimestamp } from './outbox.js';
import { afterTransactions, startsLeases } from './prepared-leases.js';
import type { Turn } from './turn.js';
import { ephemeralExpiriesFor, leasesAfter } from './expiry.js';
import { EPHEMERAL_CHECK_MS, presentState, withSweepTime, type LeaderActor } from './leader-state.js';
import { isRead } from '../operations/operation-table.js';
import type { AcquireLockOperation } from '../operations/lock-command.js';
import { reasonOfLockWait } from '../partition/locks.js';

/** Older retry records are encoded. As objects, a full window of them would take 16 MB. */
const WITH_PACKED_RETRIES: Separated = { ...NOTHING_SEPARATED, retryCodec: RETRY_CODEC };

/** Executes an operation now. Must be called only where it is confirmed that this node leads. */
export function executeEphemeral(turn: Turn, own: LeaderActor, execution: Execution): Answer {
  const { requestId, operation, isMarked } = execution;
  const tooLate = answerToOldMark(turn, own, execution);
  if (tooLate !== undefined) return tooLate;
  const isAcquisition = operation.type === 'AcquireLock';
  const noToken = isAcquisition ? prepareGrant(turn, own, operation) : undefined;
  if (operation.type === 'ExtendLock')
    raiseParameters(turn, own, { longestLeaseMs: operation.expiresMs, reservedTokens: 0 });
  const state = presentState(own);
  const refusal = refusedByFullNode(turn, operation) ?? refusedByShare(turn, operation) ?? noToken;
  if (refusal !== undefined && findRetry(state.ephemeral.state.retries, requestId, RETRY_CODEC) === undefined)
    return refusal;
  const wait = isAcquisition ? reasonOfLockWait(own.group.partition) : undefined;
  if (isAcquisition && wait !== undefined) {
    // With `givesUp` the answer is "busy", and a late copy of the request finds its record.
    const asked = { operation: { ...operation, givesUp: true as const } };
    return { ...changeEphemeral(turn, own, requestId, asked, isMarked), reason: wait };
  }
  const lapsed = ephemeralExpiriesFor(turn, state, operation);
  if (lapsed === undefined && isRead(operation) && !isAhead(state.ephemeral.state, operation)) {
    return answerRead(state.ephemeral.state, operation);
  }
  const asked = lapsed === undefined ? { operation } : { operation, lapsed };
  return changeEphemeral(turn, own, requestId, asked, isMarked);
}

/** Answers a write whose mark is too old: from its record if it has one, and otherwise with a refusal. */
function answerToOldMark(turn: Turn, own: LeaderActor, execution: Execution): Answer | undefined {
  const { isMarked, basis, requestId, operation } = execution;
  if (isMarked !== true) return undefined;
  const { ephemeral } = presentState(own);
  const { retryWindow } = turn.options;
  // The next change forgets a record before it looks for its own.
  const least = leastMark(own, ephemeral, ephemeral.state.applied + 1 - retryWindow);
  if (basis >= least) return undefined;
  const earlier = findRetry(ephemeral.state.retries, requestId, RETRY_CODEC);
  if (earlier !== undefined) return repeated(earlier, requestId, operation);
  advanceLog(turn, own, least);
  return tooOld(operation, retryWindow);
}

/** Provides the token and the parameters for a grant. Returns the refusal if there is no token yet. */
function prepareGrant(turn: Turn, own: LeaderActor, operation: AcquireLockOperation): Answer | undefined {
  const known = presentState(own);
  const { partition: replicated } = own.group;
  const state = withTokensOf(known.ephemeral.state, known.term, replicated, turn.now.wall);
  if (state !== known.ephemeral.state) own.state = { ...known, ephemeral: { ...known.ephemeral, state } };
  const grant = { operation, ephemeral: state, replicated, term: known.term };
  raiseParameters(turn, own, { longestLeaseMs: operation.expiresMs, reservedTokens: tokensToReserve(grant) });
  return refusedByTokens(grant);
}

/**
 * Applies an operation to the ephemeral state like a log entry. Used for writes, and for reads that find an expired entry or name
 * a later time.
 */
export function changeEphemeral(
  turn: Turn,
  own: LeaderActor,
  requestId: RequestId,
  asked: Pick<Command, 'operation' | 'lapsed'>,
  isMarked: boolean = false,
): Answer {
  const known = presentState(own);
  const { state, leases, starts, bytes = 0, checkAt } = known.ephemeral;
  const soon = monotonicMs(turn.now.monotonic + EPHEMERAL_CHECK_MS);
  const plain: Command = { requestId, basis: state.applied, stampedAt: newTimestamp(turn), ...asked };
  const command: Command = mayExtend(asked.operation) ? { ...plain, stampsExtension: true } : plain;
  const entry = entryOf(startsLeases(asked.operation) ? { ...command, startsLeases: true } : command);
  const index = logIndex(state.applied + 1);
  const applied = applyEntry(state, index, entry, turn.options.retryWindow, WITH_PACKED_RETRIES);
  const next = afterTransactions(
    turn,
    { leases: leasesAfter(turn, leases, state, applied.state, index, entry, withLease), starts },
    { entry, index, before: state, after: applied.state, group: undefined },
  );
  const marked = isMarked ? withMarkedWrite(turn, own, known.ephemeral, index) : known.ephemeral.marked;
  own.state = withSweepTime(turn, {
    ...known,
    ephemeral: {
      state: applied.state,
      leases: next.leases,
      bytes: bytes + addedBy(asked.operation),
      checkAt: checkAt !== undefined && checkAt < soon ? checkAt : soon,
      ...(next.starts && { starts: next.starts }),
      ...(marked && { marked }),
    },
  });
  const { outcome, reason } = applied;
  return reason === undefined ? { outcome } : { outcome, reason };
}
