/** Runs the core's coordinator of a one-round commit for a session of the model. The session is the only member. */

import type { GroupId, LogIndex, MonotonicMs } from '../../../../core/machine/units.js';
import type { Operation } from '../../../../core/operations/command.js';
import type { Verdict } from '../../../../core/transactions/commit-state.js';
import { newOneRound } from '../../../../core/transactions/one-round/forming.js';
import {
  openOneRound,
  type OneRoundCommit,
  type OneRoundTurn,
  type Voter,
} from '../../../../core/transactions/one-round/state.js';
import type { Finalizing, SessionState } from '../../../../core/transactions/session-state.js';

export interface VotingStep {
  /** Undefined once the commit has ended. */
  readonly commit: OneRoundCommit | undefined;
  /** The new requests. No other request of the commit has the same name `ask`. */
  readonly asks: readonly { readonly ask: string; readonly voter: number; readonly operation: Operation }[];
  /** The session's result, if this step has found it. */
  readonly verdict: Verdict | undefined;
}

/** The commit of a session whose step has ended with the effect `Ready`. */
export function commitOf(
  { id, phase }: SessionState,
  appliedOf: (group: GroupId) => LogIndex,
): OneRoundCommit {
  const { parts, waitsFor, shownKey, origin } = phase as Finalizing;
  return newOneRound(id, [{ parts, waitsFor, shownKey, origin, session: id }], appliedOf);
}

export function stepVoting(
  before: OneRoundCommit,
  now: MonotonicMs,
  change: (turn: OneRoundTurn) => void,
): VotingStep {
  const turn = openOneRound(before, now);
  change(turn);
  const { commit, effects } = turn;
  const asks = effects
    .filter((effect) => effect.type === 'Ask')
    .map(({ voter, operation }) => {
      const { request, attempt, group } = commit.voters[voter] as Voter;
      return { ask: `${request} ${attempt + 1} in group ${group}`, voter, operation };
    });
  return {
    commit: effects.some(({ type }) => type === 'Gone') ? undefined : commit,
    asks,
    verdict: effects.find((effect) => effect.type === 'Ended')?.verdict,
  };
}
