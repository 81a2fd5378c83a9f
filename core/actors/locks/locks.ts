/**
 * The locks actor: on the leader of a partition it knows when the leases of distributed locks end, and has the ephemeral locks.
 *
 * Who gets a lock, and with which fencing token, is decided when the command is applied (`partition/locks.ts`). This actor adds to a command
 * that the lease has expired. A request may wait here for its turn (`lines.ts`). The locks of transactions are another thing, and
 * belong to the key-values actor.
 */

import { unreachable } from '../../machine/assert.js';
import type { ToLocks } from '../../messages/to-locks.js';
import { answerRead } from '../../partition/execute.js';
import { answer, executed, tryAgain } from '../answer.js';
import { expiriesFor, leasesAfter } from '../expiry.js';
import { leadingState, newLeaderState, withSweepTime, type LeaderActor } from '../leader-state.js';
import { isEphemeral } from '../operation-kinds.js';
import { findLeases, sweepIfDue, sweepProposed } from '../sweep.js';
import { send, type Turn } from '../turn.js';
import type { Execution } from '../../messages/execution.js';
import type { Work } from '../../operations/command.js';
import { dismissWaiters } from '../waiters.js';
import { entryApplied, executeBatchInTurn, executeInTurn, serveLines } from './hand-over.js';
import { reclaimEphemeralIfDue } from '../dead-ephemeral.js';

export function receive(turn: Turn, own: LeaderActor, message: ToLocks): void {
  handle(turn, own, message);
  serveLines(turn, own);
}

function handle(turn: Turn, own: LeaderActor, message: ToLocks): void {
  switch (message.type) {
    case 'LeadershipChanged': {
      const { term } = message;
      dismissWaiters(turn, own);
      own.state = term === undefined ? undefined : newLeaderState('lock', term, turn.now.monotonic);
      return;
    }
    case 'Execute':
      if (message.confirmed) return executeConfirmed(turn, own, message);
      if (leadingState(own) === undefined) return refuseUnled(turn, own, message.execution);
      return executeInTurn(turn, own, message.execution);
    case 'ExecuteBatch':
      if (leadingState(own) === undefined) return refuseUnled(turn, own, message.execution);
      return executeBatchInTurn(turn, own, message.execution);
    case 'WaitersDue':
      return;
    case 'Applied':
      return applied(turn, own, message);
    case 'Sweep':
      reclaimEphemeralIfDue(turn, own);
      return sweepIfDue(turn, own, 'locks');
    case 'FindLeases':
      return findLeases(turn, own, 'locks');
    case 'Proposed':
      if (message.upkeep.type === 'Sweep') sweepProposed(turn, own, message.upkeep, message.index);
      return;
    default:
      return unreachable(message);
  }
}

/** Executes a read, or an operation on an ephemeral lock, after it was confirmed that this node leads in that term. */
function executeConfirmed(
  turn: Turn,
  own: LeaderActor,
  { execution, term }: Extract<ToLocks, { readonly type: 'Execute' }>,
): void {
  const { operation } = execution;
  const { partition } = own.group;
  const state = leadingState(own);
  if (state?.term !== term) return refuseUnled(turn, own, execution);
  if (operation.type !== 'GetLock' || isEphemeral(operation)) return executeInTurn(turn, own, execution);
  const lapsed = expiriesFor(turn, state, own.group, operation);
  // The leader appends the expiry to the log before it answers.
  if (lapsed !== undefined) return send(turn, { to: 'consensus', type: 'ProposeRead', execution, lapsed });
  answer(turn, execution, executed(answerRead(partition, operation), partition.applied));
}

function refuseUnled(turn: Turn, own: LeaderActor, execution: Execution<Work>): void {
  answer(turn, execution, tryAgain(own.group, 'leadership was lost before the operation was executed'));
}

/** An entry was applied: a lease may begin or end. */
function applied(
  turn: Turn,
  own: LeaderActor,
  { entry, before, after, index, outcome }: Extract<ToLocks, { readonly type: 'Applied' }>,
): void {
  const state = leadingState(own);
  if (state === undefined) return;
  // Skip the leases of entries from earlier terms: the new leader's scan for leases finds them (`sweep.ts`).
  const isInherited = index < own.group.raft.termStart;
  const leases = isInherited ? state.leases : leasesAfter(turn, state.leases, before, after, index, entry);
  if (leases !== state.leases) own.state = withSweepTime(turn, { ...state, leases });
  entryApplied(turn, own, entry, outcome);
}
