/**
 * Ephemeral locks are in no log, but a restore must know their longest lease, and the next leader their reserved tokens. So the leader
 * proposes these parameters of the partition in an entry of its own. No grant waits for the entry of a lease.
 */

import { monotonicMs } from '../machine/units.js';
import { isEnabled } from '../versions/cluster-version.js';
import { presentState, type LeaderActor, type ProposedParameters } from './leader-state.js';
import { send, type Turn } from './turn.js';

/** Proposes the values, unless the partition has them or they are on their way. A proposal can be refused, so a later call repeats it. */
export function raiseParameters(
  turn: Turn,
  own: LeaderActor,
  wanted: Omit<ProposedParameters, 'until'>,
): void {
  const isCovered = ({ longestLeaseMs = 0, reservedTokens = 0 }: Partial<ProposedParameters> = {}): boolean =>
    longestLeaseMs >= wanted.longestLeaseMs && reservedTokens >= wanted.reservedTokens;
  if (isCovered(own.group.partition.parameters) || !isEnabled(turn, 'partitionParameters')) return;
  const state = presentState(own);
  const { proposed } = state;
  if (proposed !== undefined && isCovered(proposed) && turn.now.monotonic < proposed.until) return;
  const until = monotonicMs(turn.now.monotonic + turn.options.heartbeatIntervalMs);
  own.state = { ...state, proposed: { ...wanted, until } };
  const upkeep = { type: 'Checkpoint', parameters: wanted } as const;
  send(turn, { to: 'consensus', type: 'ProposeOwn', group: own.group.raft.group, upkeep });
}
