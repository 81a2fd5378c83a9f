/** The state of a one-round commit at its coordinator, and the effects of its steps (`commit.ts`). */

import { withFields } from '../../collections/with-fields.js';
import type { GroupId, MonotonicMs, Revision } from '../../machine/units.js';
import type {
  Decision,
  PrepareOperation,
  TransactionId,
  TransactionOperation,
} from '../../operations/transaction-command.js';
import type { Aborted, CommitInput, Verdict } from '../commit-state.js';
import type { Vote } from '../votes.js';

/** A transaction that is ready to commit in one round. It writes every key that it has read. */
export interface Ready extends Pick<CommitInput, 'parts' | 'waitsFor' | 'shownKey' | 'origin'> {
  /** The id of its session; undefined for a script without one. */
  readonly session: TransactionId | undefined;
}

export interface OneRoundCommit {
  readonly transaction: TransactionId;
  /** A member's number is its index plus 1. */
  readonly members: readonly Member[];
  /** For each member; undefined until its caller has been told. */
  readonly results: readonly (Result | undefined)[];
  readonly voters: readonly Voter[];
  /** Whether a `Prepare` is repeated after a conflict. The members of a shared commit do not wait, because they would delay each other. */
  readonly waitsFor: CommitInput['waitsFor'];
  /** Whether a member has a session. Other sessions may then wait for its keys, so no `Settle` waits for another write. */
  readonly hasSession: boolean;
  /** How many participants were found without a record. */
  readonly lost: number;
  /** From this time on, members get their results and are settled, although others still wait for a vote. */
  readonly slowAt: MonotonicMs | undefined;
}

/** `unknown` leaves the member's write intents to the intent resolvers. */
export type Result = Decision | 'unknown';

export interface Member {
  readonly number: number;
  readonly groups: readonly GroupId[];
  /** The partition of `Ready.shownKey`, and the key's position among the writes of that partition's `Prepare`. */
  readonly shown: { readonly group: GroupId; readonly write: number } | undefined;
}

/**
 * The requests to a participant. `Probe` asks it to abort unless it has voted. `LateProbe` does the same without recording a
 * decision, after it has refused a probe for its age. `Recount` asks whether it has settled a member by now.
 */
export type Request = 'Prepare' | 'Probe' | 'LateProbe' | 'Recount' | 'Settle';

/** A participant of the commit. It has at most one request at a time. */
export interface Voter {
  readonly group: GroupId;
  readonly prepare: PrepareOperation;
  /** The numbers of the members that write here. */
  readonly numbers: readonly number[];
  /** The request that is unanswered, or that is repeated at `retryAt`. */
  readonly request: Request | undefined;
  readonly attempt: number;
  readonly retryAt: MonotonicMs | undefined;
  /** Whether its `Prepare` has had an answer or has timed out. */
  readonly isTried: boolean;
  readonly vote: Vote | undefined;
  readonly revisions: readonly Revision[] | undefined;
  /** Why its `Prepare` has failed as a whole. That is the verdict of the members that are then aborted. */
  readonly failure: Aborted | undefined;
  /** Whether its `Prepare` has met a write intent. */
  readonly isBlocked: boolean;
  /** The value of `lost` once this participant was found without a record; 0 if it was not. */
  readonly lostAs: number;
  /** The value of `lost` when its newest `Recount` was sent, and when the one was sent that `vote` answers. */
  readonly askedAfter: number;
  readonly heardAfter: number;
  /** How many members were decided when its newest `Settle` was sent. */
  readonly settled: number;
  /** Why the coordinator has stopped asking it. */
  readonly givenUp: string | undefined;
}

export type OneRoundEffect =
  | {
      readonly type: 'Ask';
      /** The index of the participant in `voters`. */
      readonly voter: number;
      readonly operation: TransactionOperation;
      /** As in `CommitEffect`. */
      readonly once: string | undefined;
      /** For the first `Settle` of a participant, if no other transaction is known to wait for it. */
      readonly mayWait: boolean;
    }
  /** `isBlocked` says that the member has met another transaction's write intent, or in a shared commit its lock. */
  | {
      readonly type: 'Ended';
      readonly number: number;
      readonly verdict: Verdict;
      readonly isBlocked: boolean;
    }
  /** All participants have applied the commit, so its record in `group` can be closed at any time. */
  | { readonly type: 'Settled'; readonly group: GroupId }
  | { readonly type: 'Gone' };

/** A mutable copy of a commit's state for one step, with the effects that the step produces. */
export interface OneRoundTurn {
  readonly commit: { -readonly [Field in keyof OneRoundCommit]: OneRoundCommit[Field] } & {
    readonly voters: Voter[];
    readonly results: (Result | undefined)[];
  };
  readonly now: MonotonicMs;
  readonly effects: OneRoundEffect[];
}

export function openOneRound(before: OneRoundCommit, now: MonotonicMs): OneRoundTurn {
  const { transaction, members, waitsFor, hasSession, lost, slowAt } = before;
  const [results, voters] = [before.results.slice(), before.voters.slice()];
  return {
    commit: { transaction, members, results, voters, waitsFor, hasSession, lost, slowAt },
    now,
    effects: [],
  };
}

export function changeVoter({ commit }: OneRoundTurn, place: number, fields: Partial<Voter>): Voter {
  return (commit.voters[place] = withFields(commit.voters[place] as Voter, fields));
}

export function voterOf({ voters }: OneRoundCommit, group: GroupId): Voter {
  return voters.find((voter) => voter.group === group) as Voter;
}
