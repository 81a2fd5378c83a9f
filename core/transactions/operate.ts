/**
 * The operations of a session. Each is registered under its id, takes the lock that it needs, reads the committed
 * state that it depends on, and is executed on the transaction's view.
 */

import { compareTimestamps } from '../clock/hybrid-clock.js';
import { mapDelete, mapForEach, mapGet, mapSet } from '../collections/ordered-map.js';
import { unreachable } from '../machine/assert.js';
import type { HandledFields } from '../operations/handled-fields.js';
import {
  KeyValueCode,
  type ExistsOperation,
  type GetOperation,
  type KeyRead,
  type KeyValueOutcome,
  type PageOutcome,
  type ScanOperation,
  type Value,
} from '../operations/key-value-command.js';
import { groupOfOperation, refusal } from '../operations/operation.js';
import { TransactionCode, type TransactionOutcome } from '../operations/transaction-command.js';
import {
  SessionCode,
  type LockInTransaction,
  type OperateInTransaction,
  type SessionAnswer,
  type SessionOperation,
} from './calls.js';
import { digestOf } from './digest.js';
import { abandon, drained } from './finalize.js';
import { baseOf, ownValue, readsFirst, readView, sameBase, writeView } from './key-view.js';
import {
  acquire,
  acquireKey,
  holds,
  isShown,
  lockRefused,
  lockGranted,
  release,
  requestedLocks,
} from './locks.js';
import { countWrite, refusedLocks, refusedWrite } from './mutation-limit.js';
import { mergePage } from './page.js';
import {
  MAX_OPERATIONS,
  MAX_PENDING_OPERATIONS,
  MAX_STAGED_BYTES,
  type Asked,
  type Caller,
  type KeyView,
  type Registered,
  type SessionWrite,
  type Told,
} from './session-state.js';
import { timestampOf } from './names.js';
import {
  ask,
  isYielding,
  nameOfParticipant,
  participantOf,
  reply,
  saveView,
  stampNow,
  viewOf,
  type SessionTurn,
} from './session-turn.js';
import { statementRead } from './statement-snapshot.js';
import { isRegistered } from '../placement/partition-map.js';
import { bucketNamed, prefixOfBucket } from '../keys/partition-of-key.js';
import { firstPart, isOutdated } from '../placement/routing.js';
import { UNREAD } from './fixed-keys.js';

type PointRead = GetOperation | ExistsOperation;
type ForOperation = Extract<Asked, { readonly type: 'ForOperation' }>;

/** Executes an operation of a client, once per id. */
export function operate(turn: SessionTurn, caller: Caller, call: OperateInTransaction): void {
  const { session } = turn;
  const { operationId, operation, unrepeated } = call;
  if (session.phase.type !== 'Open') {
    const reason = 'the transaction is being committed: it takes no more operations';
    return reply(turn, caller, { family: 'session', code: SessionCode.aborted, reason });
  }
  const digest = unrepeated === true ? '' : digestOf(operation);
  const known = mapGet(session.operations, operationId);
  if (known !== undefined && known.digest !== digest) {
    const reason = `operation id ${operationId} was used for another operation of this transaction`;
    return reply(turn, caller, { family: 'session', code: SessionCode.errored, reason });
  }
  if (known?.callers !== undefined) {
    const callers = [...known.callers, caller];
    session.operations = mapSet(session.operations, operationId, { digest, callers });
    return;
  }
  if (known?.answer !== undefined) return reply(turn, caller, known.answer);
  if (session.pending >= MAX_PENDING_OPERATIONS) {
    const reason = `${session.pending} operations of the transaction are under way, and no more may be`;
    return reply(turn, caller, { family: 'session', code: SessionCode.mustRetry, reason });
  }
  if (known === undefined && session.operations.size >= MAX_OPERATIONS) {
    reply(turn, caller, abortedAnswer(`a transaction may have ${MAX_OPERATIONS} operations`));
    return abandon(turn, {
      type: 'Aborted',
      refusal: 'invalidWorkingSet',
      reason: `the transaction has more than ${MAX_OPERATIONS} operations`,
    });
  }
  session.operations = mapSet(session.operations, operationId, { digest, callers: [caller] });
  session.pending += 1;
  advance(turn, operationId, withBucketLocks(operation), false);
}

/** The prefix of a lock names a bucket, with or without its final slash. The lock of `shelf` must not cover `shelfish`. */
function withBucketLocks(operation: SessionOperation): SessionOperation {
  if (!('need' in operation) || operation.need.type === 'KeyLock') return operation;
  return { ...operation, need: { ...operation.need, prefix: prefixOfBucket(operation.need.prefix) } };
}

function abortedAnswer(reason: string): SessionAnswer {
  return { family: 'session', code: SessionCode.aborted, reason };
}

/** Starts the next request that an operation needs, or executes it. */
function advance(turn: SessionTurn, id: string, operation: SessionOperation, isLocked: boolean): void {
  switch (operation.type) {
    case 'Set':
    case 'Delete':
    case 'Extend':
      return write(turn, id, operation, isLocked);
    case 'Get':
    case 'Exists':
      // Under the conflict policy `yield` another writer may have taken the lock over, and only the leader knows. So ask for it
      // again.
      if (isYielding(turn) && !isLocked && holds(turn, { type: 'KeyLock', key: operation.key }, operation)) {
        return acquireKey(turn, id, operation);
      }
      return read(turn, id, operation);
    case 'Scan':
      return scan(turn, id, operation);
    case 'LockInTransaction': {
      if (operation.leaseMs < 0) {
        const reason = `the lease of a lock cannot be ${operation.leaseMs} ms`;
        return conclude(turn, id, { family: 'session', code: SessionCode.errored, reason }, 'transient');
      }
      if (isYielding(turn) && operation.need.type !== 'KeyLock') {
        const reason =
          'a yielding transaction cannot lock a prefix or a range: read it without a lock, or use the conflict policy "normal"';
        return conclude(turn, id, { family: 'session', code: SessionCode.invalidInput, reason }, 'transient');
      }
      const refused = refusedPrefix(turn, operation) ?? refusedLocks(turn, operation);
      if (refused !== undefined) return conclude(turn, id, refused, 'transient');
      return acquire(turn, id, operation, operation);
    }
    case 'UnlockInTransaction':
      if (!release(turn, id, operation)) {
        conclude(turn, id, { family: 'session', code: SessionCode.unlocked }, 'write');
      }
      return;
    default:
      return unreachable(operation);
  }
}

/**
 * Refuses a prefix lock on a key space that is divided into ranges. Scripts (their requests have `once`) are not refused: they
 * get range locks instead.
 */
function refusedPrefix(
  { context: { map } }: SessionTurn,
  { need, once, ephemeral }: LockInTransaction,
): SessionAnswer | undefined {
  if (map === undefined || need.type !== 'PrefixLock' || once === true || ephemeral === true)
    return undefined;
  if (!isRegistered(map, bucketNamed(need.prefix))) return undefined;
  const reason = `"${bucketNamed(need.prefix)}" is divided into key ranges, and has no prefix lock: take a range lock`;
  return { family: 'session', code: SessionCode.prefixLockUnsupported, reason };
}

function write(turn: SessionTurn, id: string, operation: SessionWrite, isLocked: boolean): void {
  const { session } = turn;
  const { options } = session;
  const { key } = operation;
  if (options.readTimestamp !== undefined) {
    return conclude(turn, id, abortedAnswer('a snapshot transaction cannot write'), 'transient');
  }
  if (options.decisionDurability === 'durable' && operation.ephemeral === true) {
    const reason = 'a durable transaction cannot write ephemeral keys';
    return abandon(turn, { type: 'Aborted', refusal: 'invalidWorkingSet', reason });
  }
  if (options.onlySets !== undefined && !isLocked) session.lastKey = key;
  if (options.onlySets === 'blind') {
    const unread = { key, participant: participantOf(turn, key, operation), base: UNREAD, observed: false };
    return executeWrite(turn, id, operation, viewOf(turn, key, operation) ?? unread, null);
  }
  const need = { type: 'KeyLock', key } as const;
  // Under the conflict policy `yield` every write asks for the lock, even in an optimistic transaction: only the lock shows that
  // no other writer has taken the key over.
  const needsLock = isYielding(turn) || (options.locking === 'pessimistic' && !holds(turn, need, operation));
  if (needsLock && !isLocked) {
    const refused = refusedLocks(turn, operation);
    if (refused !== undefined) return conclude(turn, id, refused, 'transient');
    return acquireKey(turn, id, operation);
  }
  const view = viewOf(turn, key, operation);
  if (view === undefined) return readKey(turn, id, operation, 'Get');
  if (view.moved) return moved(turn, key);
  if (!readsFirst(view, operation)) return executeWrite(turn, id, operation, view, null);
  if (view.committed === undefined || !isShown(turn, view)) return readKey(turn, id, operation, 'Get');
  executeWrite(turn, id, operation, view, view.committed);
}

function executeWrite(
  turn: SessionTurn,
  id: string,
  operation: SessionWrite,
  before: KeyView,
  value: Value,
): void {
  const { session } = turn;
  const refused = refusedWrite(turn, before);
  if (refused !== undefined) return conclude(turn, id, refused, 'transient');
  const { outcome, view } = writeView(before, operation, value, stampNow(turn));
  const stagedBytes = session.stagedBytes + sizeOf(view) - sizeOf(before);
  if (stagedBytes > MAX_STAGED_BYTES) {
    const reason = `a transaction can write ${MAX_STAGED_BYTES} bytes of keys and values, and no more`;
    return conclude(turn, id, { family: 'session', code: SessionCode.errored, reason }, 'transient');
  }
  countWrite(turn, before, view);
  session.stagedBytes = stagedBytes;
  saveView(turn, view);
  conclude(turn, id, operated(outcome), 'write');
}

function sizeOf({ key, staged }: KeyView): number {
  if (staged === undefined) return 0;
  return key.length + (staged.type === 'Set' ? (staged.value?.length ?? 0) : 0);
}

function operated(outcome: KeyValueOutcome | PageOutcome, reason?: string): SessionAnswer {
  const answer = { family: 'session', code: SessionCode.operated, outcome } as const;
  return reason === undefined ? answer : { ...answer, reason };
}

/** Reads the committed state of a key, which may not exist. */
function readKey(
  turn: SessionTurn,
  operationId: string,
  operation: SessionWrite | PointRead,
  type: 'Get' | 'Exists',
): void {
  const { key, ephemeral } = operation;
  const mode = 'mode' in operation && operation.mode !== 'stale' ? operation.mode : undefined;
  ask(
    turn,
    { type: 'ForOperation', operationId, operation, step: 'Read' },
    {
      type,
      key,
      tombstone: true,
      ...(mode !== undefined && { mode }),
      ...(ephemeral !== undefined && { ephemeral }),
    },
  );
}

function read(turn: SessionTurn, id: string, operation: PointRead): void {
  const { readTimestamp } = turn.session.options;
  const own = operation.statement && viewOf(turn, operation.key, operation);
  if (own !== undefined && ownValue(own) !== undefined) return executeRead(turn, id, operation, own, null);
  if (readTimestamp !== undefined || operation.at !== undefined) {
    const rest = withoutMode(operation);
    const past = operation.revision === undefined ? { at: operation.at ?? (readTimestamp as never) } : {};
    return readArchive(turn, id, operation, { ...rest, ...past });
  }
  const view = viewOf(turn, operation.key, operation);
  if (operation.revision !== undefined && operation.revision < 0) {
    // Reads the newest committed revision, whatever the transaction itself has written.
    return readKey(turn, id, operation, operation.type);
  }
  if (operation.revision !== undefined) {
    if (view === undefined) return readKey(turn, id, operation, 'Exists');
    return readRevision(turn, id, operation, operation.revision, view);
  }
  if (view !== undefined && ownValue(view) !== undefined) return executeRead(turn, id, operation, view, null);
  if (view !== undefined && isShown(turn, view) && isSufficient(view, operation)) {
    return executeRead(turn, id, operation, view, view.committed ?? null);
  }
  readKey(turn, id, operation, operation.type);
}

/** Whether the state that was returned with the lock is enough for this read. */
function isSufficient({ base, committed }: KeyView, { type }: PointRead): boolean {
  return type === 'Exists' || !base.exists || committed !== undefined;
}

function withoutMode({ mode: _, ...read }: PointRead): PointRead {
  return read;
}

/**
 * Reads at a past time or revision. The result cannot change, so it is not validated at the commit, except for a read with
 * `statement` (`statement-snapshot.ts`).
 */
function readArchive(
  turn: SessionTurn,
  operationId: string,
  operation: PointRead | ScanOperation,
  { statement: _, ...past }: PointRead | ScanOperation,
): void {
  const asked = { type: 'ForOperation', operationId, operation, step: 'Past' } as const;
  if (operation.statement === true && past.type === 'Scan') askPage(turn, asked, past);
  else ask(turn, asked, past);
}

/** Requests one page of a scan. The commit validates the page in one partition, so the request is cut off at the end of the first range. */
function askPage(turn: SessionTurn, asked: ForOperation, request: ScanOperation): void {
  const { map } = turn.context;
  const first = map && request.group === undefined ? firstPart(map, request) : undefined;
  if (first === undefined) return ask(turn, asked, request);
  const part = { ...first.part, group: first.partition, inRange: true } as const;
  ask(turn, { ...asked, part }, part);
}

/** The scan restricted to the part that was requested from one partition. */
function scanned(operation: ScanOperation, part: ScanOperation | undefined): ScanOperation {
  return part?.group === undefined
    ? operation
    : { ...operation, group: part.group, inRange: true, ...(part.to && { to: part.to }) };
}

/**
 * Answers a scan with a page. If the page ended at the border of a range, it reports `hasMore`; if it also examined no key, the
 * scan continues in the next range instead.
 */
function concludePage(
  turn: SessionTurn,
  { operationId, part }: ForOperation,
  operation: ScanOperation,
  page: PageOutcome,
): void {
  const border = part?.to;
  const isAtBorder =
    border !== undefined &&
    !page.hasMore &&
    (border.key !== operation.to?.key || operation.to.inclusive !== border.inclusive);
  if (isAtBorder && page.lastKey === '')
    return scan(turn, operationId, { ...operation, from: { key: border.key, inclusive: true } });
  conclude(turn, operationId, operated(isAtBorder ? { ...page, hasMore: true } : page), 'read');
}

/**
 * Whether the request was refused because its keys have moved to another partition, and this node's partition map already shows
 * the move.
 */
function wasOutdated(turn: SessionTurn, { operation, step, part, locks }: ForOperation): boolean {
  const { map } = turn.context;
  if (map === undefined) return false;
  if (operation.type === 'Scan')
    return (
      operation.group === undefined &&
      (step === 'Read' || operation.statement === true) &&
      isOutdated(map, part ?? operation)
    );
  if (step !== 'Lock') return false;
  const { participant, here } = requestedLocks(turn, operation, locks);
  const needs = here.map(({ need }) => need);
  return isOutdated(map, {
    type: 'AcquireTransactionLocks',
    ...participant,
    transaction: turn.session.id,
    needs,
    leaseMs: 0,
  });
}

/**
 * Reads a committed revision, ignoring the transaction's own writes. An existing revision does not change. A missing
 * one must still be missing at the commit.
 */
function readRevision(
  turn: SessionTurn,
  id: string,
  operation: PointRead,
  revision: number,
  view: KeyView,
): void {
  if (revision <= view.base.revision) {
    return readArchive(turn, id, operation, withoutMode(operation));
  }
  saveView(turn, { ...view, observed: true });
  conclude(turn, id, operated(refusal(KeyValueCode.doesNotExist)), 'read');
}

function executeRead(
  turn: SessionTurn,
  id: string,
  { type }: PointRead,
  before: KeyView,
  value: Value,
): void {
  const { outcome, view } = readView(before, type, value, stampNow(turn));
  saveView(turn, view);
  conclude(turn, id, operated(outcome), 'read');
}

function scan(turn: SessionTurn, operationId: string, operation: ScanOperation): void {
  const { mode, at, ...present } = operation;
  const { readTimestamp } = turn.session.options;
  const wanted = at ?? readTimestamp;
  if (wanted !== undefined && (readTimestamp !== undefined || !isNextPage(turn, operation))) {
    return readArchive(turn, operationId, operation, { ...present, at: wanted });
  }
  const asked = mode === undefined || mode === 'stale' ? present : { ...present, mode };
  askPage(turn, { type: 'ForOperation', operationId, operation, step: 'Read' }, asked);
}

/**
 * Whether a scan continues an earlier one of this session, which shows in its `at`: the time of an earlier page. Within a
 * transaction such a page reads the present state instead; the validation at the commit detects changes between the pages.
 */
function isNextPage({ session }: SessionTurn, { prefix, at, statement }: ScanOperation): boolean {
  if (statement) return false;
  let known = false;
  mapForEach(session.ranges, (_, { observation, statement: isPast }) => {
    if (isPast) return true;
    known ||=
      observation.prefix === prefix && at !== undefined && compareTimestamps(observation.at, at) === 0;
    return !known;
  });
  return known;
}

/** Continues an operation of the session with a partition's answer to its request. */
export function operationAnswered(turn: SessionTurn, asked: ForOperation, told: Told): void {
  const { operationId, operation, step } = asked;
  if (told.type === 'Lost') return answerRetry(turn, operationId, told.reason);
  const { outcome, reason } = told;
  if (outcome.code === KeyValueCode.mustRetry && wasOutdated(turn, asked))
    return advance(turn, operationId, operation, false);
  if (outcome.family === 'transaction') return lockAnswered(turn, asked, outcome, reason);
  if (outcome.family !== undefined && outcome.family !== 'page') {
    return answerRetry(turn, operationId, 'the partition answered something else');
  }
  if (outcome.code === KeyValueCode.mustRetry) return answerRetry(turn, operationId, reason);
  const isFound =
    outcome.code === KeyValueCode.got ||
    outcome.code === KeyValueCode.exists ||
    outcome.code === KeyValueCode.doesNotExist;
  if (isFound && 'statement' in operation) {
    if (operation.type === 'Scan') {
      const page = statementRead(turn, scanned(operation, asked.part), outcome);
      if (page.family === 'page') return concludePage(turn, asked, operation, page);
    }
    return conclude(turn, operationId, operated(statementRead(turn, operation, outcome)), 'read');
  }
  if (step === 'Past' || !isFound) return conclude(turn, operationId, operated(outcome, reason), 'read');
  if (outcome.family === 'page') {
    if (operation.type === 'Scan') pageRead(turn, asked, operation, outcome);
    return;
  }
  if ('key' in operation) keyRead(turn, operationId, operation, outcome);
}

function keyRead(
  turn: SessionTurn,
  id: string,
  operation: SessionWrite | PointRead,
  outcome: KeyValueOutcome,
): void {
  const { key } = operation;
  const base = baseOf(outcome);
  const known = viewOf(turn, key, operation);
  if (known !== undefined && !sameBase(known.base, base)) return moved(turn, key);
  const view = known ?? { key, participant: participantOf(turn, key, operation), base, observed: false };
  if (operation.type !== 'Get' && operation.type !== 'Exists') {
    return executeWrite(turn, id, operation, view, outcome.value);
  }
  if (operation.revision === undefined) return executeRead(turn, id, operation, view, outcome.value);
  if (operation.revision < 0) {
    saveView(turn, { ...view, observed: true });
    const absent = outcome.code === KeyValueCode.doesNotExist;
    return conclude(turn, id, operated(absent ? refusal(outcome.code) : outcome), 'read');
  }
  saveView(turn, view);
  readRevision(turn, id, operation, operation.revision, view);
}

function moved(turn: SessionTurn, key: string): void {
  const reason = `the key "${key}" was changed by somebody else since the transaction read it`;
  abandon(turn, { type: 'Aborted', refusal: 'conflict', reason });
}

function pageRead(turn: SessionTurn, asked: ForOperation, whole: ScanOperation, page: PageOutcome): void {
  const { session, context } = turn;
  const operation = scanned(whole, asked.part);
  const group = groupOfOperation(operation, context.partitions);
  const participant = operation.ephemeral === true ? ({ group, ephemeral: true } as const) : { group };
  const merged = mergePage(turn, participant, operation, page);
  if (merged.type === 'Moved') return moved(turn, merged.key);
  const { observation, outcome } = merged;
  const { prefix, from, to, at } = observation;
  const name = JSON.stringify([nameOfParticipant(participant), prefix, from, to, at]);
  session.ranges = mapSet(session.ranges, name, { participant, observation });
  concludePage(turn, asked, whole, outcome);
}

function lockAnswered(
  turn: SessionTurn,
  { operationId, operation, step, locks }: ForOperation,
  outcome: TransactionOutcome,
  reason: string | undefined,
): void {
  if (outcome.refusal !== undefined) {
    return abandon(turn, { type: 'Aborted', refusal: outcome.refusal, reason: reason ?? 'a lock was lost' });
  }
  switch (outcome.code) {
    case TransactionCode.locked:
      if (step === 'Lock') lockGranted(turn, operation, outcome, locks);
      if (operation.type === 'LockInTransaction') {
        if (locks !== undefined && locks.rest.length > 0)
          return acquire(turn, operationId, operation, operation, locks.rest);
        return conclude(turn, operationId, { family: 'session', code: SessionCode.locked }, 'write');
      }
      return advance(turn, operationId, operation, true);
    case TransactionCode.unlocked:
    case TransactionCode.done:
      return conclude(turn, operationId, { family: 'session', code: SessionCode.unlocked }, 'write');
    case TransactionCode.alreadyLocked: {
      const { blocker } = outcome;
      if (blocker !== undefined) lockRefused(turn, operationId, operation, blocker);
      const holder = blocker === undefined ? undefined : timestampOf(blocker);
      const answer: SessionAnswer = {
        family: 'session',
        code: SessionCode.alreadyLocked,
        ...(holder !== undefined && { holder }),
        reason: reason ?? 'another transaction holds the lock',
      };
      return conclude(turn, operationId, answer, 'transient');
    }
    default:
      if (outcome.blocker !== undefined) lockRefused(turn, operationId, operation, outcome.blocker);
      return answerRetry(turn, operationId, reason);
  }
}

function answerRetry(turn: SessionTurn, id: string, reason = 'the partition did not answer'): void {
  conclude(turn, id, { family: 'session', code: SessionCode.mustRetry, reason }, 'transient');
}

/**
 * Ends an operation. The answer to a write is kept for repetitions; a repeated read is executed again; a transient
 * failure leaves no trace.
 */
function conclude(
  turn: SessionTurn,
  id: string,
  answer: SessionAnswer,
  kind: 'write' | 'read' | 'transient',
): void {
  const { session } = turn;
  const known = mapGet(session.operations, id);
  if (known?.callers === undefined) return;
  for (const caller of known.callers) reply(turn, caller, answer);
  session.pending -= 1;
  const { digest } = known;
  if (kind !== 'transient' && session.waits?.operationId === id) delete session.waits;
  const done: Registered =
    kind === 'write' ? { digest, callers: undefined, answer } : { digest, callers: undefined };
  session.operations =
    kind === 'transient' ? mapDelete(session.operations, id) : mapSet(session.operations, id, done);
  if (session.pending === 0) drained(turn);
}

/** A transaction makes its own read of a key, which has only the fields that `readKey` passes on. */
export type Handled = HandledFields<
  KeyRead,
  {
    Get: 'key' | 'mode' | 'revision' | 'at' | 'tombstone' | 'statement' | 'ephemeral';
    Exists: 'key' | 'mode' | 'revision' | 'at' | 'tombstone' | 'statement' | 'ephemeral';
  }
>;
