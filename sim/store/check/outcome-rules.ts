/** The rules for the content of an answer: it is based on a committed entry, and reports that entry's result. */

import { compareTimestamps } from '../../../core/clock/hybrid-clock.js';
import { bucketNamed, keySpaceOf } from '../../../core/keys/partition-of-key.js';
import type { ClientAnswer, Operation, Outcome } from '../../../core/operations/command.js';
import { HoldCode, HOLDS_GROUP } from '../../../core/operations/hold-command.js';
import type { PageOutcome, ScanOperation } from '../../../core/operations/key-value-command.js';
import { isRangeOperation, isRead, nameIn } from '../../../core/operations/operation-table.js';
import { groupOfOperation } from '../../../core/operations/operation.js';
import { TransactionCode } from '../../../core/operations/transaction-command.js';
import { PropertyBroken } from '../../world/state.js';
import { isEphemeral, type AnswerContext, type SeenRequest, type Served } from './answer-context.js';
import {
  checkGift,
  checkKnownFloor,
  checkRead,
  checkWritten,
  isInvalid,
  isOfRequest,
  isPutOff,
  type Reference,
} from './reference.js';
import { floorNow, holdNow } from './reference/holds.js';
import { wrongRangePage } from './reference/range-scans.js';
import { stateAt } from './reference/timeline.js';
import { isRefusedForSpace, placeInLog } from './space-rules.js';

/** The locks of transactions only reduce contention. Correctness does not depend on which node grants them. */
export function isLocking({ type }: Operation): boolean {
  return type === 'AcquireTransactionLocks' || type === 'ReleaseTransactionLocks';
}

/**
 * Names the reason for which a leader refused a commit before it logged anything: another transaction has locked a written key,
 * or too many transactions are prepared.
 */
function keptAwayBy(operation: Operation, told: Outcome): string | undefined {
  if (told.family !== 'transaction' || told.code !== TransactionCode.aborted) return undefined;
  const { type } = operation;
  const isPrepared = type === 'Prepare' || (type === 'CommitAtOnce' && operation.participants !== undefined);
  if (told.blocker !== undefined) {
    const isLone = (isPrepared || type === 'CommitAtOnce') && !isShared(operation);
    return isLone ? 'a lock kept a commit away' : undefined;
  }
  if (isShared(operation) && (told.refusal === 'rangeQuiesced' || told.refusal === 'lostLock'))
    return undefined;
  return isPrepared ? 'a crowd kept a commit away' : undefined;
}

/** A lock or a moving range may refuse only the members that it concerns, and never their whole `Prepare`. */
function isShared(operation: Operation): boolean {
  return operation.type === 'Prepare' && operation.members !== undefined;
}

/** Whether an answer that is not in the log may come only from a confirmed leader. */
export function mustBeLed(operation: Operation, told: Outcome): boolean {
  if (isPutOff(told) || isInvalid(told) || isLocking(operation)) return false;
  return isRead(operation) || isEphemeral(operation) || operation.type === 'ReserveSequence';
}

/** Whether the operation is on a key space that was ever registered for range partitioning. Its keys may be in any partition. */
function isOfRanges(context: AnswerContext, operation: Operation): boolean {
  if (context.ranges === undefined || context.ranges.spaces.size === 0 || isEphemeral(operation))
    return false;
  if (operation.type === 'Scan')
    return operation.group === undefined && context.ranges.spaces.has(bucketNamed(operation.prefix));
  return 'key' in operation && context.ranges.spaces.has(keySpaceOf(operation.key));
}

/**
 * Before a key space is registered, and once it is unregistered, a scan reads its partition. So it may show a bucket whose name
 * begins with that of the space. Such a page is compared with that partition.
 */
export function isPageOfRanges(
  context: AnswerContext,
  { isBeforeRegistration }: SeenRequest,
  operation: ScanOperation,
  page: PageOutcome,
): boolean {
  if (!isOfRanges(context, operation)) return false;
  const space = bucketNamed(operation.prefix);
  if (page.items.every(({ key }) => keySpaceOf(key) === space)) return true;
  if (isBeforeRegistration === true) return false;
  const had = (context.ranges?.versions ?? []).map(({ ranges }) =>
    ranges.some((each) => each.keySpace === space),
  );
  return !had.includes(false, had.indexOf(true));
}

export function floorsFor(context: AnswerContext, operation: Operation): SeenRequest['floors'] {
  if (context.ranges !== undefined && isOfRanges(context, operation))
    return context.ranges.cluster.references.map((_, group) => context.lastCommitted(group));
  const floors: number[] = [];
  const group = groupOfOperation(operation, context.partitions);
  floors[group] = context.lastCommitted(group);
  return floors;
}

/** When a hold is granted and still in force, every partition must already keep the versions that it protects. */
export function checkGranted(
  context: AnswerContext,
  node: number,
  operation: Operation,
  told: ClientAnswer,
): void {
  if (operation.type !== 'AcquireHold' || told.family !== 'hold' || told.code !== HoldCode.set) return;
  const hold = holdNow(context.referenceOf(HOLDS_GROUP).pasts, told.hold);
  if (hold === undefined) return;
  for (const group of context.ranges?.serving() ??
    Array.from({ length: context.partitions }, (_, i) => i + 1)) {
    const floor = floorNow(context.referenceOf(group).pasts);
    if (floor !== undefined && compareTimestamps(floor, hold.timestamp) <= 0) continue;
    throw new PropertyBroken(
      'holds are granted with their floors',
      `node ${node} grants hold ${told.hold}, but group ${group} has ${floor === undefined ? 'no floor' : 'a floor above it'}`,
    );
  }
  context.reach('hold granted');
}

export function checkOutcome(
  context: AnswerContext,
  node: number,
  known: SeenRequest,
  group: number,
  index: number,
  told: Outcome,
  isRelayed: boolean,
  turn: Served,
): void {
  const { operation, requestId } = known;
  // The rules of entities check their answers.
  if (operation.type === 'AskEntity') return;
  if (index > context.lastCommitted(group)) {
    throw new PropertyBroken(
      'answers are committed',
      `node ${node} answered from index ${index}, not committed`,
    );
  }
  if (!isOfRanges(context, operation) && groupOfOperation(operation, context.partitions) !== group) {
    throw new PropertyBroken(
      'keys have one place',
      `node ${node} answers for ${nameIn(operation)} from group ${group}`,
    );
  }
  if (isEphemeral(operation) || isLocking(operation) || isPutOff(told)) return;
  // For an operation of a range move, check only that a read is fresh. The rules for ranges check what the move does.
  if (isRangeOperation(operation))
    return isRead(operation) ? checkFresh(context, node, known, group, index) : undefined;
  const reference = context.referenceOf(group);
  const isLogged = isOfRequest(reference, index, requestId, operation);
  if (isInvalid(told) && !isLogged) return;
  if ((reference.cluster.writes.get(requestId ?? '')?.reference ?? reference) !== reference)
    context.reach('a write was repeated after its key had moved');
  if (!isLogged && isRefusedForSpace(operation, told)) {
    // A refusal that this node only relays was already checked when the leader sent it.
    if (isRelayed) return context.reach('new data refused for want of disk space');
    const refusal = `${node}/${requestId}`;
    if (context.isDiskLow() || context.refusedForSpace.has(refusal)) {
      if (requestId !== undefined) context.refusedForSpace.add(refusal);
      checkRefused(node, known, group, index, turn);
      return context.reach('new data refused for want of disk space');
    }
  }
  if (told.family === 'transaction' && told.refusal === 'lostLock' && 'lockTerm' in operation) {
    const isSameLeader = !isRelayed && turn.after(group)?.term === operation.lockTerm;
    // A transaction also loses its locks when a range of keys moves to another partition, because locks do not move with their
    // keys.
    const hasCeded = reference.moves.some((one) => one.type === 'left' && one.index <= index);
    if (!isSameLeader || hasCeded) return context.reach('a commit found its locks lost');
  }
  if (told.family === 'transaction' && told.refusal === 'rangeQuiesced' && !isLogged && !isRead(operation)) {
    if (reference.stages.length > 0 && !isShared(operation))
      return context.reach('a commit met a moving range');
  }
  if (told.family === 'hold' && told.code === HoldCode.limitReached && !isLogged) {
    // The leader counts the holds in its log too.
    const proposed = (turn.after(group)?.log.lastIndex ?? Infinity) - index;
    if (isRelayed || countHolds(reference, index) + proposed >= context.maxHolds) return;
  }
  const obstacle = keptAwayBy(operation, told);
  if (obstacle !== undefined && !isLogged) return context.reach(obstacle);
  if (isRead(operation)) {
    if (isLogged) context.reach('read answered from the log');
    else checkFresh(context, node, known, group, index);
    checkRead(reference, node, operation, index, told);
  } else if (operation.type === 'ReserveSequence' && !isLogged && told.family === 'sequence') {
    // An answer that this node only relays was already checked when the leader sent it.
    if (isRelayed) return;
    context.reach('values served from a block');
    checkFresh(context, node, known, group, index);
    checkGift(reference, node, requestId, operation, index, told);
  } else if (operation.type === 'SetFloor' && !isLogged) {
    checkKnownFloor(reference, node, operation, index);
  } else checkWritten(reference, node, requestId, index, told, operation);
}

function countHolds({ pasts }: Reference, index: number): number {
  return [...pasts.holds.keys()].filter((id) => stateAt(pasts.holds, id, index)).length;
}

/** If a client is told that nothing was written, its request must not be in the log, where it could still be committed. */
function checkRefused(
  node: number,
  { requestId, operation }: SeenRequest,
  group: number,
  applied: number,
  turn: Served,
): void {
  const [place, later] = [turn.before(group), turn.after(group)].map((raft) =>
    raft === undefined ? undefined : placeInLog(raft, applied, requestId),
  );
  if (place === undefined || later !== place) return;
  throw new PropertyBroken(
    'refused writes have no effect',
    `group ${group}, node ${node} refuses ${operation.type} of ${nameIn(operation)}, which stands in its log at index ${place}`,
  );
}

function mayBeOld(context: AnswerContext, operation: Operation): boolean {
  const mode = 'mode' in operation ? operation.mode : undefined;
  return mode === 'stale' || (mode === 'lease' && !context.trustsLeases);
}

/**
 * Checks a result page of a scan over a key space that is split into ranges. The node that got the request assembles such a page
 * from the answers of several partitions.
 */
export function checkRangePage(
  context: AnswerContext,
  node: number,
  { floors }: SeenRequest,
  operation: ScanOperation,
  page: PageOutcome,
): void {
  if (context.ranges === undefined || operation.mode === 'stale' || isPutOff(page) || isInvalid(page)) return;
  const wrong = wrongRangePage(
    context.ranges.cluster,
    operation,
    page,
    mayBeOld(context, operation) ? undefined : floors,
  );
  if (wrong === undefined) return context.reach('a page of a registered key space');
  const shown = page.items.map(({ key, revision }) => `${key} at revision ${revision}`).join(', ');
  throw new PropertyBroken(
    'scans are of one time',
    `node ${node} answers a scan of ${operation.prefix} with code ${page.code} and [${shown}]; ${wrong}`,
  );
}

function checkFresh(
  context: AnswerContext,
  node: number,
  { operation, floors }: SeenRequest,
  group: number,
  index: number,
): void {
  const floor = floors[group] ?? 0;
  if (index >= floor || mayBeOld(context, operation)) return;
  throw new PropertyBroken(
    'reads are fresh',
    `node ${node} answered a read from index ${index}, but ${floor} was committed before it was asked`,
  );
}
