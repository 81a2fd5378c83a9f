/**
 * How a group executes operations on its leader, or on a follower for reads that allow it.
 *
 * A write is proposed (`proposals.ts`) and answered when it is applied (`applying.ts`). A read is answered when Raft has
 * confirmed that the state is up to date. Operations on state that only the leader keeps (ephemeral keys, locks of transactions)
 * are confirmed like reads. Consensus decides which node may execute an operation; the key-values, locks and sequences actors
 * decide whether it may be executed now.
 */

import { EMPTY_LIST } from '../../collections/list.js';
import { radixDelete, radixGet, radixSet } from '../../collections/radix-array.js';
import { isAnyDue, NO_LEASES } from '../../leases/leases.js';
import { NOTHING } from '../../machine/refusals.js';
import { expiriesIn } from '../../partition/expired.js';
import { assert, present } from '../../machine/assert.js';
import type { Execution } from '../../messages/execution.js';
import { intentOfLaterPage, intentsIn, isAhead } from '../../partition/transactions/blocking.js';
import type { Batch, Expiry, Operation, Outcome, ReadOperation, Work } from '../../operations/command.js';
import { knowsFloor, setFloor } from '../../partition/mvcc/holds.js';
import { describeOperation, refusalOf } from '../../operations/operation.js';
import { requestRead } from '../../raft/read-index.js';
import { answer, executed, overloaded, tryAgain } from '../answer.js';
import { damageOf, damageRefusal, isDamaged, isOutvoted } from '../damage.js';
import { whyFull } from '../mailbox.js';
import { addsData } from '../disk-space.js';
import { fullNode, refusedByFullNode } from '../full-nodes.js';
import { actorFor, actorForAll, isEphemeral, isTransactionLocking, modeOf } from '../operation-kinds.js';
import { send, type Turn } from '../turn.js';
import { groupView } from '../views.js';
import { noticeLeadership, wakeToLead } from './leadership.js';
import { isInBacklog, isJoinedInFlight, isRepetition, proposeOperation } from './proposals.js';
import { refusalOfCopy, rememberRefusal } from './refused-copies.js';
import { isLeading, openGroup, type Consensus, type OpenGroup, type PendingRead } from './state.js';
import { missingForOperation } from '../../partition/paging/footprint.js';
import { awaitPages, takeReadyWork } from './page-faults.js';
import { fenced } from '../../partition/ranges/fence.js';
import { mapGet } from '../../collections/ordered-map.js';
import type { Answer as PartitionAnswer } from '../../partition/contents.js';
import { isRead } from '../../operations/operation-table.js';
import { asProposed } from '../../operations/joined-writes.js';
import { tooOld } from '../../partition/partition.js';
import { findStoredRetry } from '../../wire/records/retry-blocks.js';
import { entriesKept } from '../../partition/retry-table.js';
import { retryWindowOf } from '../../partition/parameters.js';
import { awaitsStart, NOT_STARTED } from './parameters.js';

/** Starts an operation. Its result comes now or in a later turn, unless this node crashes first. */
export function submit(turn: Turn, own: Consensus, execution: Execution<Work>): void {
  const { group, operation } = execution;
  const mode = modeOf(operation);
  const view = groupView(turn, group);
  if (awaitsStart(view)) return answer(turn, execution, tryAgain(view, NOT_STARTED));
  if (isRead(operation) && mode === 'stale') {
    if (waitsForPages(turn, own, execution, view.partition)) return;
    return show(turn, execution, operation, view.partition);
  }
  const opened = openGroup(turn, own, group);
  opened.submitted += 1;
  wakeToLead(turn, opened);
  const mayServe = opened.raft.role === 'leader' || mode === 'follower';
  if (!mayServe) {
    return answer(turn, execution, tryAgain(opened, 'this node does not lead the partition'));
  }
  noticeLeadership(turn, opened);
  if (opened.submitted === 1) expireKeysFirst(turn, opened);
  if (!isAlone(execution)) return writeBatch(turn, own, opened, execution as Execution<Batch>);
  const isForMemory = isEphemeral(operation) || isTransactionLocking(operation);
  if (isRead(operation) || isForMemory) confirm(turn, own, execution);
  else if (hasUselessMark(opened, execution))
    answer(turn, execution, executed(tooOld(operation, turn.options.retryWindow), opened.partition.applied));
  else if (operation.type === 'ReserveSequence') reserve(turn, opened, execution, false);
  else if (operation.type === 'AskEntity') send(turn, { to: 'entities', type: 'Execute', execution });
  else write(turn, own, opened, execution);
}

/**
 * Whether a write has no retry record, and a mark that does not show that it never had one. The log would refuse most of these too,
 * but only after the handler of an entity has run.
 */
function hasUselessMark({ partition }: OpenGroup, { isMarked, basis, requestId }: Execution): boolean {
  const { retries, ownership } = partition;
  if (isMarked !== true || (basis > 0 && basis >= retries.forgotten)) return false;
  return (
    (findStoredRetry(retries, requestId) ?? (ownership && mapGet(ownership.adopted, requestId))) === undefined
  );
}

function isAlone(execution: Execution<Work>): execution is Execution {
  return execution.operation.type !== 'Batch';
}

/** Expires the keys whose time to live has ended, before an operation advances the partition's time past their expiry. */
export function expireKeysFirst(turn: Turn, { before, raft }: OpenGroup): void {
  if (isAnyDue(before.keyValues?.leases ?? NO_LEASES, turn.now.monotonic))
    send(turn, { to: 'key-values', type: 'CatchUp', group: raft.group });
}

/** If the operation needs keys that are on the disk, queues it until they are loaded, and returns true. */
function waitsForPages(
  turn: Turn,
  own: Consensus,
  execution: Execution<Work>,
  partition: OpenGroup['partition'],
): boolean {
  if (missingForOperation(partition, execution.operation).length === 0) return false;
  awaitPages(turn, own, openGroup(turn, own, execution.group), { type: 'Submitted', execution });
  return true;
}

/** Continues with the work whose pages are in memory by now. */
export function resumeWork(turn: Turn, own: Consensus, opened: OpenGroup): void {
  for (const work of takeReadyWork(turn, own, opened)) {
    if (work.type === 'Search') send(turn, work.then);
    else if (work.type === 'Submitted')
      send(turn, { to: 'consensus', type: 'Submit', execution: work.execution });
    else if (isOutvoted(opened)) answer(turn, work.execution, damageRefusal(turn, opened));
    else if (opened.ledIn === work.term || modeOf(work.execution.operation) === 'follower')
      serveConfirmed(turn, opened, work);
    else answer(turn, work.execution, tryAgain(opened, 'leadership was lost before the keys were loaded'));
  }
}

/** Answers a read from this state. The background writer has the values that the state refers to. */
function show(
  turn: Turn,
  { group, replyTo }: Execution<Work>,
  operation: ReadOperation,
  image: OpenGroup['partition'],
): void {
  send(turn, { to: 'background-writer', type: 'Show', group, operation, replyTo, image });
}

/** Asks Raft to confirm that this node leads, or what its leader has committed. `serveReads` continues then. */
export function confirm(turn: Turn, own: Consensus, execution: Execution): void {
  const { group, operation } = execution;
  const opened = openGroup(turn, own, group);
  const { term } = opened.raft;
  const full = whyFull(turn, 'consensus', own.openReads);
  if (full !== undefined) {
    // Releasing locks is safe whichever node leads, and frees capacity.
    if (operation.type === 'ReleaseTransactionLocks' && isLeading(opened)) {
      return send(turn, { to: 'key-values', type: 'Execute', execution, term, confirmed: true });
    }
    return answer(turn, execution, overloaded(opened, full));
  }
  const number = own.nextRead;
  own.nextRead = number + 1;
  own.openReads += 1;
  own.reads = radixSet(own.reads, number, { execution, term });
  const mode = modeOf(operation);
  requestRead(opened.raftTurn, number, mode === 'lease' ? 'lease' : mode === 'follower' ? 'leader' : 'round');
}

/** Passes a reservation of sequence numbers to the sequences actor, unless the request is a retry that is already applied or proposed. */
export function reserve(turn: Turn, opened: OpenGroup, execution: Execution, confirmed: boolean): void {
  if (isRepetition(turn, opened, execution)) return;
  if (missingForOperation(opened.partition, execution.operation).length > 0) {
    const work = { type: 'Submitted', execution } as const;
    return send(turn, { to: 'consensus', type: 'AwaitPages', group: execution.group, work });
  }
  send(turn, { to: 'sequences', type: 'Reserve', execution, confirmed });
}

/** Passes a write to the key-values or locks actor, unless it is a retry that is already applied or proposed, or is refused here. */
export function write(turn: Turn, own: Consensus, opened: OpenGroup, execution: Execution): void {
  if (isRepetition(turn, opened, execution)) return;
  const { operation } = execution;
  const { partition, raft } = opened;
  const ofMove = answerOfMove(turn, partition, execution);
  if (ofMove !== undefined)
    return answer(turn, execution, executed(ofMove, partition.applied, execution.basis));
  const { replyTo } = execution;
  const isAdmitted = replyTo.type === 'Entity' && replyTo.isAdmitted === true;
  const forRoom = isAdmitted
    ? undefined
    : (refusedByDisk(turn, own, execution) ??
      (execution.replyTo.type === 'Admin' ? undefined : refusedByFullNode(turn, operation, raft.config)));
  const refusal = refusalOfCopy(turn, own, execution) ?? forRoom;
  if (refusal !== undefined) {
    // Refuse for good only if no earlier attempt can still take effect, in an entry of an earlier leader or in a proposed batch.
    const isCurrent = partition.applied >= raft.termStart && !isJoinedInFlight(opened, execution);
    if (isCurrent && refusal === forRoom) rememberRefusal(turn, own, execution, refusal);
    const refused = isCurrent
      ? executed(refusal, partition.applied)
      : tryAgain(opened, 'the leader has not applied all entries that may have the write yet');
    return answer(turn, execution, refused);
  }
  if (operation.type === 'SetFloor' && knowsFloor(partition, operation.position)) {
    return answer(turn, execution, executed(setFloor(partition, operation), partition.applied));
  }
  if (waitsForPages(turn, own, execution, partition)) return;
  send(turn, { to: actorFor(operation), type: 'Execute', execution, term: raft.term, confirmed: false });
}

/**
 * Like `write`, for a batch. The writes that a full disk or heap or a damaged page would refuse are left out of the entry, so that the
 * other writes succeed.
 */
function writeBatch(turn: Turn, own: Consensus, opened: OpenGroup, given: Execution<Batch>): void {
  if (isRepetition(turn, opened, given)) return;
  const { group } = given;
  const isFull = own.isDiskLow === true || fullNode(turn, opened.raft.config) !== undefined;
  const fails = (one: Operation): boolean =>
    (isFull && addsData(one)) ||
    missingForOperation(opened.partition, one).some((page) => isDamaged(turn, group, page));
  const isSound = !isFull && damageOf(turn, group).length === 0;
  const execution = isSound
    ? given
    : { ...given, operation: asProposed(given.operation, (one) => (fails(one) ? undefined : one)) };
  if (waitsForPages(turn, own, execution, opened.partition)) return;
  send(turn, { to: actorForAll(execution.operation.operations), type: 'ExecuteBatch', execution });
}

/**
 * The answer to a write that a range move affects; otherwise undefined. Either the range's previous owner has already applied the
 * write, or its range has moved away or is moving. Both are checked again when an entry is applied.
 */
function answerOfMove(
  { options }: Turn,
  partition: OpenGroup['partition'],
  { requestId, basis, operation }: Execution,
): PartitionAnswer | undefined {
  if (partition.ownership === undefined) return undefined;
  const adopted = mapGet(partition.ownership.adopted, requestId);
  if (adopted?.operation === describeOperation(operation)) return { outcome: adopted.outcome };
  // Refuse only if the write was certainly not applied here: the state has reached the request's basis, and still has all retry
  // records since then.
  const age = partition.applied - basis;
  return age >= 0 &&
    age < entriesKept(partition.retries, partition.applied, retryWindowOf(partition, options.retryWindow))
    ? fenced(partition, operation, basis)
    : undefined;
}

/** Why a write cannot be taken now; undefined when it can. The cluster's own writes always can. */
function refusedByDisk(
  { options }: Turn,
  { isDiskLow }: Consensus,
  { operation, replyTo }: Execution,
): { readonly outcome: Outcome; readonly reason: string } | undefined {
  if (isDiskLow !== true || replyTo.type === 'Admin' || !addsData(operation)) return undefined;
  const reason =
    `the disk of node ${options.node}, which leads the partition, has less than ${options.minFreeDiskBytes} bytes left ` +
    `(minFreeDiskBytes): ${NOTHING.written}. Make the disk larger, or delete keys and run \`wavetank compact\`. ` +
    'Deleted values stay unless retention limits them: `wavetank retention set PREFIX --keep-revisions 1`';
  // On this error the coordinator of a transaction writes an abort to the transaction's record, because an earlier attempt may
  // still be in flight.
  return { outcome: refusalOf(operation, 'errored'), reason };
}

/** Appends a read to the log, together with the expiries that it has found, so that these are committed before the read is answered. */
export function proposeRead(
  turn: Turn,
  opened: OpenGroup,
  execution: Execution,
  lapsed: readonly Expiry[] | undefined,
): void {
  if (isRepetition(turn, opened, execution)) return;
  const { group, requestId, operation, replyTo } = execution;
  if (lapsed !== undefined && isInBacklog(turn, opened, operation)) {
    // Do not propose the expiry again. Each retry of a read has a new request id, so it would add another entry, and a log with a
    // backlog would never catch up.
    return answer(turn, execution, tryAgain(opened, 'the expiry that the read has found is not applied yet'));
  }
  // Use the current index as the basis for detecting duplicates. That ignores earlier attempts, which is harmless for a read.
  const basis = opened.partition.applied;
  proposeOperation(turn, opened, { group, requestId, basis, operation, replyTo }, lapsed && { lapsed });
}

/** Executes the reads that are confirmed by now, and refuses the ones that this node may no longer serve. */
export function serveReads(turn: Turn, own: Consensus, opened: OpenGroup): void {
  const { raftTurn } = opened;
  if (raftTurn.readsReady.length === 0 && raftTurn.readsRefused.length === 0) return;
  const { readsReady, readsRefused } = raftTurn;
  raftTurn.readsReady = EMPTY_LIST;
  raftTurn.readsRefused = EMPTY_LIST;
  for (const { tokens, index } of readsReady) {
    const { partition } = opened;
    assert(
      partition.applied >= index ||
        isOutvoted(opened) ||
        ((partition.paged !== undefined || opened.waitsForDisk) && opened.raft.commit >= index),
      () => `a read at index ${index} would be answered by a state at ${partition.applied}`,
    );
    for (const number of tokens) {
      const read = takeRead(own, number);
      const isReady =
        partition.applied >= index && missingForOperation(partition, read.execution.operation).length === 0;
      if (isOutvoted(opened)) answer(turn, read.execution, damageRefusal(turn, opened));
      else if (isReady) serveConfirmed(turn, opened, read);
      else
        send(turn, {
          to: 'consensus',
          type: 'AwaitPages',
          group: opened.raft.group,
          work: { type: 'Confirmed', ...read, index },
        });
    }
  }
  for (const number of readsRefused) {
    const { execution } = takeRead(own, number);
    answer(turn, execution, tryAgain(opened, 'leadership was lost before the read was confirmed'));
  }
}

function takeRead(own: Consensus, number: number): PendingRead {
  const read = present(radixGet(own.reads, number), () => `read ${number} is unknown`);
  own.reads = radixDelete(own.reads, number);
  own.openReads -= 1;
  return read;
}

function serveConfirmed(turn: Turn, opened: OpenGroup, { execution, term }: PendingRead): void {
  const { operation } = execution;
  const isPlainRead = isRead(operation) && !isEphemeral(operation);
  if (isPlainRead && !isLeading(opened)) return serveAsFollower(turn, opened, execution, operation);
  if (!isPlainRead && (!isLeading(opened) || opened.ledIn !== term)) {
    return answer(turn, execution, tryAgain(opened, 'leadership was lost before the operation was executed'));
  }
  if (operation.type === 'ReserveSequence') return reserve(turn, opened, execution, true);
  send(turn, {
    to: actorFor(operation),
    type: 'Execute',
    execution,
    term: opened.raft.term,
    confirmed: true,
  });
}

/** Answers a read from the state of this follower, which is confirmed to be new enough. */
function serveAsFollower(
  turn: Turn,
  opened: OpenGroup,
  execution: Execution,
  operation: ReadOperation,
): void {
  const { partition } = opened;
  const blocker =
    intentsIn(partition, operation)[0] ?? intentOfLaterPage(partition, operation, partition.applied);
  if (isAhead(partition, operation) || blocker !== undefined) {
    const reason = 'only the leader can say whether a prepared transaction is committed';
    return answer(turn, execution, { ...tryAgain(opened, reason), atLeader: true });
  }
  // A follower's wall clock is only used to redirect the read to the leader. The leader alone decides whether a key has expired.
  if (
    expiriesIn(partition, operation, (_space, _name, { expires }) => expires.wall < turn.now.wall).length > 0
  ) {
    const reason = 'only the leader can say whether a time to live has ended';
    return answer(turn, execution, { ...tryAgain(opened, reason), atLeader: true });
  }
  show(turn, execution, operation, partition);
}
