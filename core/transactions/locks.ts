/** The locks of a session, as far as it knows: the leaders of the partitions store them, and may have lost them. */

import { emptyOrderedMap, mapDelete, mapForEach, mapGet, mapSet } from '../collections/ordered-map.js';
import { radixForEach } from '../collections/radix-array.js';
import { monotonicMs } from '../machine/units.js';
import { KeyValueCode } from '../operations/key-value-command.js';
import {
  LINE_MS,
  TransactionCode,
  type AcquireTransactionLocks,
  type CommittedKey,
  type LockNeed,
  type Participant,
  type TransactionId,
  type TransactionOutcome,
} from '../operations/transaction-command.js';
import type { LockInTransaction, SessionOperation, UnlockInTransaction } from './calls.js';
import { baseOf, sameBase } from './key-view.js';
import { proofOf } from './lock-checks.js';
import { RENEW_EVERY_MS, SESSION_LEASE_MS, type HeldLock, type KeyView, type Told } from './session-state.js';
import {
  ask,
  isYielding,
  nameOfParticipant,
  participantOfLock,
  saveView,
  viewOf,
  type InSpace,
  type SessionTurn,
} from './session-turn.js';
import { firstLocks, PART_MARK, type LockParts, type NamedNeed } from './lock-parts.js';
import { SESSION_LIMITS } from './session-limits.js';

type Wanted = Pick<LockInTransaction, 'need' | 'also' | 'leaseMs' | 'waitMs' | 'once' | 'ephemeral'>;

function nameOfLock(need: LockNeed, { ephemeral }: InSpace): string {
  const space = ephemeral === true ? '~' : ':';
  if (need.type === 'KeyLock') return `${space}k${need.key}`;
  if (need.type === 'PrefixLock') return `${space}p${need.prefix}`;
  const { prefix, from, to } = need;
  return `${space}r${JSON.stringify([prefix, from?.key, from?.inclusive, to?.key, to?.inclusive])}`;
}

/** Whether the session holds the lock, as far as it knows. */
export function holds(turn: SessionTurn, need: LockNeed, space: InSpace): boolean {
  return heldLock(turn, need, space) !== undefined;
}

function heldLock(turn: SessionTurn, need: LockNeed, space: InSpace): HeldLock | undefined {
  return lockNamed(turn, nameOfLock(need, space));
}

function lockNamed({ session, context }: SessionTurn, name: string): HeldLock | undefined {
  const held = mapGet(session.locks, name);
  return held?.until === undefined || held.until > context.now.monotonic ? held : undefined;
}

/** The names of the locks that an operation takes and the session does not have yet. */
export function newLocksOf({ session }: SessionTurn, operation: SessionOperation): readonly string[] {
  const wanted = wantedBy(operation);
  return needsOf(wanted)
    .map((need) => nameOfLock(need, wanted))
    .filter((name) => mapGet(session.locks, name) === undefined);
}

function namedNeeds(wanted: Wanted): readonly NamedNeed[] {
  return needsOf(wanted).map((need) => ({ need, name: nameOfLock(need, wanted) }));
}

/** The partition that is asked for locks, and the locks that it is asked for. */
export function requestedLocks(
  turn: SessionTurn,
  operation: SessionOperation,
  locks: LockParts | undefined,
): Pick<LockParts, 'here'> & { readonly participant: Participant } {
  if (locks !== undefined) return { participant: { group: locks.group }, here: locks.here };
  const wanted = wantedBy(operation);
  return { participant: participantOfLock(turn, wanted.need, wanted), here: namedNeeds(wanted) };
}

/**
 * Requests the lock that an operation needs.
 *
 * @param left what is still missing of locks that lie in several ranges.
 */
export function acquire(
  turn: SessionTurn,
  operationId: string,
  operation: SessionOperation,
  wanted: Wanted,
  left?: readonly NamedNeed[],
): void {
  const { session, context } = turn;
  const { need, leaseMs, once } = wanted;
  const space = spaceOf(wanted);
  const locks =
    context.map && space.ephemeral !== true ? firstLocks(context.map, left ?? namedNeeds(wanted)) : undefined;
  const { participant, here } = requestedLocks(turn, operation, locks);
  const needs = here.map((named) => named.need);
  const isShownMore = needs.some((each) => {
    if (each.type !== 'KeyLock') return false;
    const view = viewOf(turn, each.key, space);
    return view === undefined || (session.options.locking === 'optimistic' && dependsOnCommitted(view));
  });
  const held = isYielding(turn) ? heldLock(turn, need, space) : undefined;
  session.lockedAt = mapSet(session.lockedAt, nameOfParticipant(participant), participant);
  const request: AcquireTransactionLocks = {
    type: 'AcquireTransactionLocks',
    ...participant,
    transaction: session.id,
    needs,
    leaseMs: leaseMs === 0 ? SESSION_LEASE_MS : leaseMs,
    ...(once && { once }),
    ...(isShownMore && { show: true }),
    ...(isYielding(turn) && { yields: true }),
    ...(held !== undefined && proofOf([held])),
  };
  const asked = {
    type: 'ForOperation',
    operationId,
    operation,
    step: 'Lock',
    ...(locks && { locks }),
  } as const;
  const waitMs = Math.min(wanted.waitMs ?? 0, context.longestWaitMs ?? 0);
  if (waitMs === 0 || isYielding(turn)) ask(turn, asked, request);
  else ask(turn, { ...asked, waiting: request }, { ...request, waitMs });
}

/**
 * Asks for whom the operations wait whose requests a leader keeps. The lock may have passed to another transaction since they were
 * refused, and leaders do not report that: each hand-over would cost a message for each waiter.
 */
export function askForBlockers(turn: SessionTurn): void {
  radixForEach(turn.session.asks, (asked) => {
    if (asked.type !== 'ForOperation' || asked.waiting === undefined) return;
    ask(turn, { type: 'Blocker', operationId: asked.operationId }, { ...asked.waiting, once: true });
  });
}

/** Starts a search for a deadlock if the operation waits for another transaction than was known. */
export function blockerTold(turn: SessionTurn, operationId: string, told: Told): void {
  const { session, context } = turn;
  if (told.type !== 'Told' || told.outcome.family !== 'transaction') return;
  const { code, blocker } = told.outcome;
  if (code !== TransactionCode.alreadyLocked || blocker === undefined) return;
  const isKnown = session.waits?.on === blocker && session.waits.until > context.now.monotonic;
  if (!isKnown && mapGet(session.operations, operationId)?.callers !== undefined)
    noteWait(turn, operationId, blocker);
}

/** Requests the lock of an operation's key, for the whole session. */
export function acquireKey(turn: SessionTurn, operationId: string, operation: SessionOperation): void {
  acquire(turn, operationId, operation, wantedBy(operation));
}

/** Records the granted locks in the session, with the committed state of the keys that came in the answer. */
export function lockGranted(
  turn: SessionTurn,
  operation: SessionOperation,
  granted: TransactionOutcome,
  locks?: LockParts,
): void {
  const { keys = NO_KEYS } = granted;
  const wanted = wantedBy(operation);
  const { leaseMs } = wanted;
  const space = spaceOf(wanted);
  const { participant, here } = requestedLocks(turn, operation, locks);
  for (const each of here) recordLock(turn, each, leaseMs, participant, granted);
  // Others may wait for this lock, while another operation of the session waits for them.
  askForBlockers(turn);
  if (keys.length === 0) return;
  const { session } = turn;
  const { shownValues } = turn.context.limits ?? SESSION_LIMITS;
  const shown = session.nextAsk;
  session.nextAsk = shown + 1;
  for (const { key, outcome } of keys) {
    const known = viewOf(turn, key, space);
    if (known !== undefined) {
      if (dependsOnCommitted(known) && !sameBase(known.base, baseOf(outcome))) {
        saveView(turn, { ...known, moved: true });
      }
      continue;
    }
    const view = { key, participant, base: baseOf(outcome), observed: false, shown };
    const isTold = outcome.code === KeyValueCode.got && session.keys.size < shownValues;
    saveView(turn, isTold ? { ...view, committed: outcome.value } : view);
  }
}

/**
 * Whether the transaction depends on the committed state of the key: it has read it, and has not written the key
 * since.
 */
function dependsOnCommitted({ observed, staged }: KeyView): boolean {
  return observed && staged === undefined;
}

const NO_KEYS: readonly CommittedKey[] = [];

function recordLock(
  turn: SessionTurn,
  { need, name }: NamedNeed,
  leaseMs: number,
  participant: Participant,
  granted: TransactionOutcome,
): void {
  const { session, context } = turn;
  const known = lockNamed(turn, name);
  const wasHeld = known !== undefined;
  // A lock that is held for the whole session stays so, even if a later request asks for a shorter lease.
  const lasts = leaseMs === 0 || (wasHeld && mapGet(session.locks, name)?.until === undefined);
  // Keep the term of the first grant, so that the commit detects a change of leader: others may have had the lock in between.
  const { lockTerm, grant } = known ?? granted;
  const held: HeldLock = {
    need,
    // Likewise keep the partition that granted the lock first, even if the range has moved. The commit asks that partition.
    participant: known?.participant ?? participant,
    ...(!lasts && { until: monotonicMs(context.now.monotonic + leaseMs) }),
    ...(lockTerm !== undefined && { lockTerm }),
    ...(grant !== undefined && { grant }),
  };
  session.locks = mapSet(session.locks, name, held);
  delete session.waits;
  if (lasts) session.renewAt ??= monotonicMs(context.now.monotonic + RENEW_EVERY_MS);
  // For a newly acquired key lock, drop the value that came with an earlier lock: the key may have changed since that was
  // released.
  if (need.type !== 'KeyLock' || wasHeld) return;
  const view = viewOf(turn, need.key, participant);
  if (view?.shown !== undefined) saveView(turn, withoutShown(view));
}

function withoutShown({ shown: _shown, committed: _committed, ...view }: KeyView): KeyView {
  return view;
}

/** Whether the state that was returned with the lock is still valid, as far as the session knows. */
export function isShown(turn: SessionTurn, { key, shown, participant }: KeyView): boolean {
  return shown !== undefined && holds(turn, { type: 'KeyLock', key }, participant);
}

function needsOf({ need, also }: Wanted): readonly LockNeed[] {
  return also === undefined ? [need] : [need, ...also];
}

function spaceOf({ ephemeral }: InSpace): InSpace {
  return ephemeral === true ? { ephemeral } : {};
}

/** Called when another transaction holds the lock. Records that the session waits for that transaction, unless the request has `once`. */
export function lockRefused(
  turn: SessionTurn,
  operationId: string,
  operation: SessionOperation,
  on: TransactionId,
): void {
  if (wantedBy(operation).once !== true) noteWait(turn, operationId, on);
}

function noteWait({ session, context, effects }: SessionTurn, operationId: string, on: TransactionId): void {
  if (session.phase.type !== 'Open') return;
  session.waits = { on, operationId, until: monotonicMs(context.now.monotonic + LINE_MS) };
  effects.push({ type: 'Waits', on });
}

function wantedBy(operation: SessionOperation): Wanted {
  if (operation.type === 'LockInTransaction') return operation;
  const key = 'key' in operation ? operation.key : '';
  return { need: { type: 'KeyLock', key }, leaseMs: 0, ...spaceOf(operation) };
}

/**
 * Releases a lock. Returns false if no request is needed: the lock is not held, or it protects a write and stays
 * until the end.
 */
export function release(turn: SessionTurn, operationId: string, operation: UnlockInTransaction): boolean {
  const { session } = turn;
  const { need } = operation;
  const name = nameOfLock(need, operation);
  const held = mapGet(session.locks, name);
  if (need.type !== 'KeyLock' && releaseParts(turn, operationId, operation, name, held === undefined))
    return true;
  if (held === undefined) return false;
  if (need.type === 'KeyLock' && viewOf(turn, need.key, operation)?.staged !== undefined) return false;
  session.locks = mapDelete(session.locks, name);
  ask(
    turn,
    { type: 'ForOperation', operationId, operation, step: 'Unlock' },
    { type: 'ReleaseTransactionLocks', ...held.participant, transaction: session.id, needs: [need] },
  );
  return true;
}

/**
 * Releases the parts of a lock that spans several ranges. Returns whether the operation must wait for an answer; it waits only
 * for that of the last part.
 */
function releaseParts(
  turn: SessionTurn,
  operationId: string,
  operation: UnlockInTransaction,
  name: string,
  mayWait: boolean,
): boolean {
  const { session } = turn;
  const start = name + PART_MARK;
  const parts: [string, HeldLock][] = [];
  mapForEach(session.locks, (known, held) => known.startsWith(start) && parts.push([known, held]) > 0, start);
  parts.forEach(([known, { participant, need }], i) => {
    session.locks = mapDelete(session.locks, known);
    ask(
      turn,
      mayWait && i === parts.length - 1
        ? { type: 'ForOperation', operationId, operation, step: 'Unlock' }
        : { type: 'Renewal' },
      { type: 'ReleaseTransactionLocks', ...participant, transaction: session.id, needs: [need] },
    );
  });
  return mayWait && parts.length > 0;
}

/** Renews all locks that last for the whole session. */
export function renewLocks(turn: SessionTurn): void {
  const { session, context } = turn;
  const byParticipant = new Map<string, HeldLock[]>();
  mapForEach(session.locks, (_, held) => {
    if (held.until !== undefined) return;
    const name = nameOfParticipant(held.participant);
    const others = byParticipant.get(name) ?? [];
    others.push(held);
    byParticipant.set(name, others);
  });
  if (byParticipant.size === 0) {
    delete session.renewAt;
    return;
  }
  for (const held of byParticipant.values()) {
    const { participant } = held[0] as HeldLock;
    ask(
      turn,
      { type: 'Renewal' },
      {
        type: 'AcquireTransactionLocks',
        ...participant,
        transaction: session.id,
        needs: held.map(({ need }) => need),
        leaseMs: SESSION_LEASE_MS,
        ...(isYielding(turn) && { yields: true, ...proofOf(held) }),
      },
    );
  }
  session.renewAt = monotonicMs(context.now.monotonic + RENEW_EVERY_MS);
  session.renewed = true;
}

/**
 * Releases all locks of the session, in the turn in which its result is known. Nothing waits for the answers: locks
 * whose release is lost expire.
 *
 * @param without names of participants that release the locks themselves, as those do that apply the transaction's
 *   commit. If locks were renewed, these are asked too, because a renewal may have arrived after the commit.
 */
export function releaseAll(turn: SessionTurn, without: ReadonlySet<string> = NOWHERE): void {
  const { session } = turn;
  mapForEach(session.lockedAt, (name, participant) => {
    if (without.has(name) && session.renewed !== true) return;
    ask(
      turn,
      { type: 'Renewal' },
      { type: 'ReleaseTransactionLocks', ...participant, transaction: session.id },
    );
  });
  session.lockedAt = emptyOrderedMap();
  // A committed session may take a while to finish, and must not renew the released locks.
  session.locks = emptyOrderedMap();
  if (session.renewAt !== undefined) delete session.renewAt;
}

const NOWHERE: ReadonlySet<string> = new Set();
