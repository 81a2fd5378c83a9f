/**
 * The locks actor: on the leader of a partition it knows when the leases of distributed locks end, and has the ephemeral locks.
 *
 * Who gets a lock, and with which fencing token, is decided when the command is applied (`partition/locks.ts`). This actor adds to a command
 * that the lease has expired. It keeps no requests: a lock that is taken is refused at once. The locks of transactions are another thing, and
 * belong to the key-values actor.
 */

import { unreachable } from '../../machine/assert.js';
import type { ToLocks } from '../../messages/to-locks.js';
import { answerRead } from '../../partition/execute.js';
import { answer, executed, tryAgain } from '../answer.js';
import { executeEphemeral } from '../ephemeral.js';
import { expiriesFor, leasesAfter, proposeWithExpiries } from '../expiry.js';
import { leadingState, newLeaderState, withSweepTime, type LeaderActor } from '../leader-state.js';
import { isEphemeral } from '../operation-kinds.js';
import { findLeases, sweepIfDue, sweepProposed } from '../sweep.js';
import { send, type Turn } from '../turn.js';
import { reclaimEphemeralIfDue } from '../dead-ephemeral.js';

export function receive(turn: Turn, own: LeaderActor, message: ToLocks): void {
  switch (message.type) {
    case 'LeadershipChanged': {
      const { term } = message;
      own.state = term === undefined ? undefined : newLeaderState('lock', term, turn.now.monotonic);
      return;
    }
    case 'Execute':
      return message.confirmed
        ? executeConfirmed(turn, own, message)
        : proposeWithExpiries(turn, own, message.execution);
    case 'ExecuteBatch':
      return proposeWithExpiries(turn, own, message.execution);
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
  if (state?.term !== term) {
    return answer(
      turn,
      execution,
      tryAgain(own.group, 'leadership was lost before the operation was executed'),
    );
  }
  if (operation.type !== 'GetLock' || isEphemeral(operation)) {
    const given = executeEphemeral(turn, own, execution);
    return answer(turn, execution, executed(given, partition.applied));
  }
  const lapsed = expiriesFor(turn, state, own.group, operation);
  // The leader appends the expiry to the log before it answers.
  if (lapsed !== undefined) return send(turn, { to: 'consensus', type: 'ProposeRead', execution, lapsed });
  answer(turn, execution, executed(answerRead(partition, operation), partition.applied));
}

/** An entry was applied: a lease may begin or end. */
function applied(
  turn: Turn,
  own: LeaderActor,
  { entry, before, after, index }: Extract<ToLocks, { readonly type: 'Applied' }>,
): void {
  const state = leadingState(own);
  // Skip the leases of entries from earlier terms: the new leader's scan for leases finds them (`sweep.ts`).
  if (state === undefined || index < own.group.raft.termStart) return;
  const leases = leasesAfter(turn, state.leases, before, after, index, entry);
  if (leases !== state.leases) own.state = withSweepTime(turn, { ...state, leases });
}
