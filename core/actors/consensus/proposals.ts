/**
 * Proposals: how a leader appends commands to the log, and which requests wait for them.
 *
 * A request gets the outcome of exactly the entry that was proposed for it, or is asked to retry. Whether such a request took
 * effect is decided by its id, in the retry table.
 */

import { mapDelete, mapGet, mapSet } from '../../collections/ordered-map.js';
import { radixDelete, radixForEach, radixGet, radixSet } from '../../collections/radix-array.js';
import { withFields } from '../../collections/with-fields.js';
import { leadOf } from '../../leases/timing.js';
import { present } from '../../machine/assert.js';
import { NOTHING } from '../../machine/refusals.js';
import type { GroupId, LogIndex } from '../../machine/units.js';
import { META_GROUP } from '../../placement/roster.js';
import { beganAtFirstVersion } from '../../versions/cluster-version.js';
import { sameAddress, type Execution, type ReplyAddress } from '../../messages/execution.js';
import type { ForwardResult, TryAgain } from '../../messages/node-message.js';
import {
  OWN_REQUEST_ID_PREFIX,
  type Command,
  type Operation,
  type RequestId,
  type Work,
} from '../../operations/command.js';
import { HoldCode } from '../../operations/hold-command.js';
import { describeOperation } from '../../operations/operation.js';
import { propose } from '../../raft/replication.js';
import { encodeCommand } from '../../wire/operations/command.js';
import { findStoredRetry } from '../../wire/records/retry-blocks.js';
import { answer, executed, overloaded, tryAgain } from '../answer.js';
import { isUndated } from '../key-dates.js';
import { mayExtend, mayReplace } from '../operation-kinds.js';
import { newTimestamp } from '../outbox.js';
import { startsLeases } from '../prepared-leases.js';
import { send, type Turn } from '../turn.js';
import { refusedHold } from './hold-limits.js';
import type { OpenGroup, Waiter } from './state.js';
import { changeLead, tickForTimers, tickOf, tickProposed } from './ticks.js';
import type { Upkeep } from '../../operations/log-entry.js';
import { storedOperation, storedUpkeep, type StoredCommand } from '../../operations/stored-forms.js';
import { LEFT_IN_LOG } from '../../operations/unknown-outcome.js';
import { awaitsStart, NOT_STARTED, withNewParameters } from './parameters.js';

/**
 * Whether a request is a retry of a write that is already applied or proposed. Such a retry is answered here from the retry
 * table, or waits for the proposed entry. Proposing it again would not change the outcome, but a slow log would fill with
 * duplicates and never recover.
 */
export function isRepetition(turn: Turn, opened: OpenGroup, execution: Execution<Work>): boolean {
  const { requestId, operation, replyTo } = execution;
  const earlier = findStoredRetry(opened.partition.retries, requestId, execution.basis);
  if (earlier !== undefined && earlier.operation === describeOperation(operation)) {
    const { outcome, index } = earlier;
    answerApplied(turn, execution.group, operation, replyTo, { type: 'Executed', outcome, index });
    return true;
  }
  return isInFlight(opened, execution);
}

/** Whether the same request is already proposed and not yet applied. If so, this duplicate waits for that log entry too. */
export function isInFlight(opened: OpenGroup, { requestId, operation, replyTo }: Execution<Work>): boolean {
  const inFlight = mapGet(opened.proposed, requestId);
  return inFlight !== undefined && joinWaiters(opened, inFlight, operation, replyTo);
}

/** Whether a request is one of the writes in a batch that is proposed and not yet applied. */
export function isJoinedInFlight({ waiting }: OpenGroup, { requestId }: Execution): boolean {
  let isFound = false;
  radixForEach(waiting, ({ operation }) => {
    isFound ||=
      operation.type === 'Batch' && operation.operations.some((write) => write.requestId === requestId);
  });
  return isFound;
}

/** Whether the log is behind, and one of its newest proposals is an operation of the same type on the same name. */
export function isInBacklog(
  turn: Turn,
  { proposed, waiting, raft }: OpenGroup,
  operation: Operation,
): boolean {
  if (proposed.size < turn.limits.backlogProposals) return false;
  const described = describeOperation(operation);
  for (let back = 0; back < turn.limits.backlogProposals; back += 1) {
    const waiter = radixGet(waiting, raft.log.lastIndex - back);
    if (waiter !== undefined && describeOperation(waiter.operation) === described) return true;
  }
  return false;
}

/** Answers an applied request. An acquired hold is answered only when every partition keeps the history that it protects. */
export function answerApplied(
  turn: Turn,
  group: GroupId,
  operation: Work,
  replyTo: ReplyAddress,
  result: ForwardResult,
): void {
  if (
    operation.type === 'AcquireHold' &&
    result.type === 'Executed' &&
    result.outcome.code === HoldCode.set
  ) {
    send(turn, { to: 'holds', type: 'HoldAcquired', replyTo, result });
  } else answer(turn, { group, replyTo }, result);
}

/** Proposes a command. Its result goes to the reply address when it is applied. Gives its index; undefined when it was refused. */
export function proposeOperation(
  turn: Turn,
  opened: OpenGroup,
  execution: Execution<Work>,
  addition: Pick<Command, 'lapsed' | 'take'> | undefined,
): LogIndex | undefined {
  const { requestId, basis, operation, replyTo, rows } = execution;
  const noHold = operation.type === 'Batch' ? undefined : refusedHold(turn, opened, operation);
  if (noHold !== undefined) {
    answer(turn, execution, executed(noHold, opened.partition.applied));
    return undefined;
  }
  // The proposal is from an earlier term. The entities actor already answered its callers when that term ended.
  if (replyTo.type === 'Entity' && replyTo.term !== opened.raft.term) return undefined;
  if (awaitsStart(opened)) {
    answer(turn, execution, tryAgain(opened, NOT_STARTED));
    return undefined;
  }
  if (outgrowsWindow(turn, opened, basis)) {
    const isNew = opened.partition.applied < opened.raft.termStart;
    const refused = isNew
      ? tryAgain(opened, 'the leader has not applied the entries of earlier terms yet')
      : tooLongBacklog(turn, opened);
    answer(turn, execution, refused);
    return undefined;
  }
  const tick = replyTo.type === 'Entity' ? tickForTimers(turn, opened, operation) : undefined;
  const plain: Command = {
    requestId,
    basis,
    stampedAt: newTimestamp(turn),
    operation: storedOperation(operation),
  };
  const command: StoredCommand =
    (addition ?? rows) === undefined ? plain : { ...plain, ...addition, ...(rows && { rows }) };
  const ticked = tick === undefined ? command : { ...command, tick };
  const timed: Command = startsLeases(operation) ? { ...ticked, startsLeases: true } : ticked;
  const dated: Command = isUndated(turn, operation, plain.stampedAt) ? { ...timed, isUndated: true } : timed;
  const ruled: Command = mayReplace(operation) ? { ...dated, leavesPlaceholder: true } : dated;
  const proposal = propose(opened.raftTurn, payloadOf(turn, opened, ruled, mayExtend(operation)));
  if (proposal.type === 'Refused') {
    const { why } = proposal;
    const refused = tryAgain(opened, `the leader cannot take the write now: ${why}`);
    answer(turn, execution, why === 'overloaded' ? tooMuchUncommitted(turn, opened) : refused);
    return undefined;
  }
  const waiter: Waiter = { term: proposal.term, requestId, operation, replyTo: [replyTo] };
  opened.waiting = radixSet(opened.waiting, proposal.index, waiter);
  opened.proposed = mapSet(opened.proposed, requestId, proposal.index);
  return proposal.index;
}

/** Proposes an entry of the leader itself, for which nobody waits. Gives its index; undefined when it cannot be proposed now. */
export function proposeOwn(turn: Turn, opened: OpenGroup, upkeep: Upkeep): LogIndex | undefined {
  const { term, log } = opened.raft;
  const stampedAt = newTimestamp(turn);
  const requestId =
    `${OWN_REQUEST_ID_PREFIX}${upkeep.type.toLowerCase()}-${log.lastIndex}-${term}` as RequestId;
  const basis = opened.partition.applied;
  const command: Command = { requestId, basis, stampedAt, ...storedUpkeep(upkeep) };
  const proposal = propose(opened.raftTurn, payloadOf(turn, opened, command, false));
  return proposal.type === 'Refused' ? undefined : proposal.index;
}

/** Proposes the tick that is due. One that is refused is tried again later. */
export function proposeTick(turn: Turn, opened: OpenGroup): void {
  const lead = leadOf(opened);
  const now = turn.now.monotonic;
  if (lead?.tickAt === undefined || lead.tickAt > now) return;
  const tick = tickOf(turn, opened, lead);
  if (proposeOwn(turn, opened, { type: 'Tick', tick }) !== undefined) tickProposed(turn, opened, lead, tick);
  else changeLead(opened, { ...lead, tickAt: undefined, isRefused: true });
}

function payloadOf(turn: Turn, opened: OpenGroup, given: Command, extend: boolean): Uint8Array {
  const { state } = turn.published.membership;
  const command = withNewParameters(turn, opened, withBlockSize(turn, opened, withToldExpiries(given)));
  const isUpgraded = beganAtFirstVersion(state);
  const marked = extend ? withFields(command, { keepsExpiry: true, stampsExtension: true }) : command;
  return encodeCommand(isUpgraded ? { ...marked, isUpgraded } : marked);
}

function withToldExpiries(command: Command): Command {
  const endsKey = command.lapsed?.some(({ space }) => space === 'key') === true;
  return endsKey ? { ...command, tellsExpiries: true } : command;
}

/** Adds the option `versionsPerBlock` to each command until the partition's replicated state has that value. */
function withBlockSize(turn: Turn, { raft, partition }: OpenGroup, command: Command): Command {
  const { versionsPerBlock } = turn.options;
  if (versionsPerBlock === 0 || versionsPerBlock === partition.blocks?.size) return command;
  return raft.group === META_GROUP ? command : { ...command, versionsPerBlock };
}

function joinWaiters(opened: OpenGroup, index: LogIndex, operation: Work, replyTo: ReplyAddress): boolean {
  const waiter = present(
    radixGet(opened.waiting, index),
    () => `nobody waits for the request at index ${index}`,
  );
  if (describeOperation(waiter.operation) !== describeOperation(operation)) return false;
  if (!waiter.replyTo.some((other) => sameAddress(other, replyTo)))
    opened.waiting = radixSet(opened.waiting, index, { ...waiter, replyTo: [...waiter.replyTo, replyTo] });
  return true;
}

/**
 * Whether so many entries wait that the request would be too old when its own is applied. Such entries have no effect, and their
 * senders ask again, so they would keep the log behind for ever.
 */
function outgrowsWindow({ options }: Turn, { raft, partition }: OpenGroup, basis: LogIndex): boolean {
  const oldest = basis + options.retryWindow;
  return partition.applied < oldest && raft.log.lastIndex >= oldest;
}

function tooLongBacklog({ options }: Turn, opened: OpenGroup): TryAgain {
  const reason = `more writes to this partition wait than the ${options.retryWindow} for which it remembers retries (retryWindow)`;
  return overloaded(opened, `${reason}; ${NOTHING.proposed}: retry it later, with the same operation id`);
}

function tooMuchUncommitted(turn: Turn, opened: OpenGroup): TryAgain {
  return overloaded(
    opened,
    `${opened.raft.uncommittedBytes} bytes of writes to this partition wait for their commit, and ` +
      `no more than ${turn.options.maxUncommittedBytes} may (maxUncommittedBytes); ${NOTHING.proposed}: ` +
      'retry it later, with the same operation id',
  );
}

/**
 * When this node's leadership ends, tells the requests that wait for its proposals to retry; their writes may still be committed.
 * A node may win an election, propose, and lose the leadership in a single turn.
 */
export function releaseWaiters(turn: Turn, opened: OpenGroup): void {
  const { raft, before } = opened;
  if (raft.role === before.raft.role && raft.term === before.raft.term) return;
  const result = tryAgain(opened, LEFT_IN_LOG);
  radixForEach(opened.waiting, ({ term, requestId, replyTo: addresses }, index) => {
    if (raft.role === 'leader' && raft.term === term) return;
    opened.waiting = radixDelete(opened.waiting, index);
    opened.proposed = mapDelete(opened.proposed, requestId);
    for (const replyTo of addresses) answer(turn, { group: raft.group, replyTo }, result);
  });
}
