/** How a session ends: by commit (`commit.ts`), rollback or timeout, with the same result for all callers. */

import { mapForEach } from '../collections/ordered-map.js';
import type { GroupId } from '../machine/units.js';
import type { Observation, Participant, StagedWrite } from '../operations/transaction-command.js';
import { SessionCode } from './calls.js';
import { mayBeShort, mayTakeOneRound } from './commit-requests.js';
import type { Part, Verdict } from './commit-state.js';
import { commitFrom, openCommit, startCommit, type CommitTurn } from './commit.js';
import { observationOf } from './key-view.js';
import { checksBefore, locksToCheck, withLockTerms } from './lock-checks.js';
import type { Caller, Finalizing, Waiter } from './session-state.js';
import { ask, nameOfParticipant, participantOf, reply, type SessionTurn } from './session-turn.js';
import { announce, answerOf, endSession } from './verdict.js';

/** A caller asks to commit or to roll back. */
export function finalize(turn: SessionTurn, waiter: Waiter): void {
  const { session } = turn;
  const { phase } = session;
  switch (phase.type) {
    case 'Open':
      if (waiter.wish === 'rollback') return rollBack(turn, waiter.caller, []);
      session.phase = { type: 'Draining', waiters: [waiter] };
      if (session.pending === 0) freeze(turn, [waiter]);
      return;
    case 'Draining':
      if (waiter.wish === 'rollback') return rollBack(turn, waiter.caller, phase.waiters);
      session.phase = { type: 'Draining', waiters: [...phase.waiters, waiter] };
      return;
    case 'Finalizing':
      if (phase.verdict !== undefined) {
        return reply(turn, waiter.caller, answerOf(phase.verdict, waiter.wish, phase.anchorKey));
      }
      session.phase = { ...phase, waiters: [...phase.waiters, waiter] };
      return;
    case 'Over':
      return reply(turn, waiter.caller, {
        family: 'session',
        code: SessionCode.mustRetry,
        refusal: 'unresolved',
        reason: 'the transaction has just ended',
      });
  }
}

function rollBack(turn: SessionTurn, caller: Caller, waiters: readonly Waiter[]): void {
  abandon(turn, { type: 'RolledBack' });
  reply(turn, caller, answerOf({ type: 'RolledBack' }, 'rollback', undefined));
  for (const waiter of waiters) {
    reply(turn, waiter.caller, answerOf({ type: 'RolledBack' }, waiter.wish, undefined));
  }
}

/** Ends a session whose commit has not started. All callers that wait for an operation are answered `aborted`. */
export function abandon(turn: SessionTurn, verdict: Verdict): void {
  const { session } = turn;
  const { phase } = session;
  if (phase.type !== 'Open' && phase.type !== 'Draining') return;
  const reason = verdict.type === 'Aborted' ? verdict.reason : 'the transaction was rolled back';
  mapForEach(session.operations, (_, { callers }) => {
    for (const caller of callers ?? []) {
      reply(turn, caller, { family: 'session', code: SessionCode.aborted, reason });
    }
  });
  if (phase.type === 'Draining' && verdict.type !== 'RolledBack') {
    for (const { caller, wish } of phase.waiters) reply(turn, caller, answerOf(verdict, wish, undefined));
  }
  turn.effects.push({ type: 'Ended', verdict });
  endSession(turn);
}

/** Called when the last pending operation has ended. Starts the commit, if a caller has asked for one. */
export function drained(turn: SessionTurn): void {
  const { phase } = turn.session;
  if (phase.type === 'Draining') freeze(turn, phase.waiters);
}

/** Starts the commit: from now on its input does not change. */
function freeze(turn: SessionTurn, waiters: readonly Waiter[]): void {
  const { session } = turn;
  const { parts: all, anchorKey } = partsOf(turn);
  const locks = locksToCheck(turn);
  const parts = isOneRead(turn, all) ? [] : withLockTerms(all, locks);
  const isDurable = session.options.decisionDurability === 'durable';
  const { onlySets, origin } = session.options;
  // Writes that are neither locked nor read need not fail in a conflict. But prepared at once, they would block each other.
  const isLocked = session.options.locking === 'pessimistic' && onlySets !== 'blind';
  const isBlind = !isLocked && parts.some(({ reads, writes }) => reads.length < writes.length);
  const isOneRound =
    turn.context.isContended !== true && !isBlind && mayTakeOneRound(parts, turn.context.limits);
  const commit = commitFrom({
    transaction: session.id,
    parts,
    checks: checksBefore(turn, parts, locks),
    oneRound: isOneRound ? true : undefined,
    isShort: !isOneRound && mayBeShort(parts, false),
    waitsFor: onlySets === 'blind' ? 'nothing' : 'intents and locks',
    shownKey: session.lastKey,
    origin,
  });
  const frozen: Finalizing = {
    type: 'Finalizing',
    waiters,
    ...(anchorKey !== undefined && { anchorKey }),
    ...commit,
  };
  session.phase = frozen;
  if (isDurable && parts.some(({ participant, writes: own }) => participant.ephemeral && own.length > 0)) {
    const reason = 'a durable transaction has ephemeral writes';
    announce(turn, frozen, { type: 'Aborted', refusal: 'invalidWorkingSet', reason });
    return endSession(turn);
  }
  stepCommit(turn, startCommit);
}

/** Runs `step` on the session's commit, if one is in progress, and carries out the resulting effects. */
export function stepCommit(turn: SessionTurn, step: (commit: CommitTurn) => void): void {
  const { session, context } = turn;
  if (session.phase.type !== 'Finalizing') return;
  const opened = openCommit(session.phase, context.now.monotonic);
  step(opened);
  session.phase = opened.commit;
  for (const effect of opened.effects) {
    if (effect.type === 'Ask')
      ask(turn, { type: 'ForFinalizing', step: effect.step, job: effect.job }, effect.operation, effect.once);
    else if (effect.type === 'Ended') announce(turn, opened.commit, effect.verdict);
    else if (effect.type === 'Gone') endSession(turn);
    else turn.effects.push(effect);
  }
}

/** Whether the transaction needs no validation: it wrote nothing, and made a single read, or got all its keys in one answer. */
function isOneRead(turn: SessionTurn, parts: readonly Part[]): boolean {
  if (parts.some(({ writes }) => writes.length > 0)) return false;
  const seen = parts.reduce((sum, { reads }) => sum + reads.length, 0);
  return seen <= 1 || wasShownAtOnce(turn);
}

/** Whether all keys that the transaction read came in one answer to a lock request. Their values were then current at the same moment. */
function wasShownAtOnce({ session }: SessionTurn): boolean {
  if (session.ranges.size > 0) return false;
  const answers = new Set<number | undefined>();
  mapForEach(session.keys, (_, { observed, shown }) => {
    if (observed) answers.add(shown);
  });
  return answers.size === 1 && !answers.has(undefined);
}

interface Frozen {
  readonly parts: readonly Part[];
  readonly anchorKey?: string;
}

/**
 * Groups the session's reads and writes by participant, and chooses the anchor, the partition that stores the decision. The
 * anchor is the partition of the lowest written key (with `onlySets`: the last one); replicated keys come before ephemeral ones.
 */
function partsOf(turn: SessionTurn): Frozen {
  const { session, context } = turn;
  const parts = new Map<
    string,
    { readonly participant: Participant; readonly writes: StagedWrite[]; readonly reads: Observation[] }
  >();
  const partAt = (participant: Participant) => {
    const name = nameOfParticipant(participant);
    const part = parts.get(name) ?? { participant, writes: [], reads: [] };
    parts.set(name, part);
    return part;
  };
  let anchorKey: string | undefined;
  let anchor: GroupId | undefined;
  // Replicated keys come before ephemeral ones.
  mapForEach(session.keys, (_, view) => {
    const { staged, observed, key } = view;
    if (staged === undefined && !observed) return;
    // A key keeps its revision when its range moves, so the partition that has it now can validate a read from the earlier
    // partition.
    const participant =
      context.map === undefined ? view.participant : participantOf(turn, key, view.participant);
    const part = partAt(participant);
    if (observed) part.reads.push(observationOf(view));
    if (staged === undefined) return;
    part.writes.push(staged);
    if (session.lastKey !== undefined && key !== session.lastKey) return;
    anchorKey ??= key;
    anchor ??= participant.group;
  });
  mapForEach(session.ranges, (_, { participant, observation }) => {
    partAt(participant).reads.push(observation);
  });
  return {
    parts: withRecord([...parts.values()], anchor).map((part) => {
      const { group, ephemeral } = part.participant;
      return context.appliedOf === undefined || ephemeral === true
        ? part
        : { since: context.appliedOf(group), ...part };
    }),
    ...(anchorKey !== undefined && { anchorKey }),
  };
}

/**
 * Marks the part that stores the decision record: the anchor's replicated keys. If those have no writes and there are several
 * parts, adds an empty part for the record.
 */
function withRecord(parts: readonly Part[], anchor: GroupId | undefined): readonly Part[] {
  if (anchor === undefined) return parts;
  const place = parts.findIndex(
    ({ participant, writes }) =>
      participant.group === anchor && participant.ephemeral !== true && writes.length > 0,
  );
  if (place >= 0) return parts.map((part, i) => (i === place ? { record: true, ...part } : part));
  if (parts.length === 1) return parts;
  return [...parts, { participant: { group: anchor }, writes: [], reads: [], record: true }];
}
