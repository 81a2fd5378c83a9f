/** The rules for the groups that a step has changed: their Raft states, and what they have applied. */

import { DISK_POLL_MS } from '../../../core/actors/consensus/applying.js';
import { isOutvoted, isStateLost, isStateUnusable } from '../../../core/actors/damage.js';
import {
  emptyRadixArray,
  radixFirstDifference,
  radixForEach,
  radixGet,
} from '../../../core/collections/radix-array.js';
import { keySpaceOf } from '../../../core/keys/partition-of-key.js';
import type { GroupState, NodeState } from '../../../core/node/state.js';
import type { Operation } from '../../../core/operations/command.js';
import { nameIn } from '../../../core/operations/operation-table.js';
import { groupOfOperation } from '../../../core/operations/operation.js';
import { META_GROUP, ROSTER_KEY } from '../../../core/placement/roster.js';
import { decodeEntry } from '../../../core/wire/operations/command.js';
import { PropertyBroken } from '../../world/state.js';
import type { KeyPages } from './key-pages.js';
import { checkGroupBounds } from './limit-rules.js';
import type { Changed, NodeLimits, NodeRuleState } from './node-rule-state.js';
import { checkConfigurations } from './raft/configurations.js';
import { lastCommitted, type GroupHistory } from './raft/group-history.js';
import { checkDue } from './raft/liveness-rules.js';
import { checkLevel } from './raft/quiescence.js';
import { checkStates, checkVoteAsked } from './raft/state-rules.js';
import type { RangeRules } from './range-rules.js';
import { checkForgotten, compareAll, compareChanges, execute, type Reference } from './reference.js';
import type { ThreadTurn } from './thread-turn.js';
import type { TransactionRules } from './transaction-rules.js';
import { checkWaiters } from './waiter-rules.js';
import { operationsIn } from '../../../core/operations/joined-writes.js';
import { namedIn, soleOperationOf } from '../../../core/operations/log-entry.js';

export function checkGroups(
  rules: NodeRuleState,
  changed: readonly Changed[],
  after: NodeState,
  nowMs: number,
  thread?: ThreadTurn,
): void {
  const {
    retryWindow,
    pages,
    ranges,
    limits,
    coveragePoints,
    ends,
    clocks,
    expiries,
    transactions,
    keeping,
    replicas,
    historyOf,
    referenceOf,
    contextOf,
  } = rules;
  for (const { id, known, group } of changed) {
    if (known?.raft !== group.raft) coveragePoints.changed(known?.raft, group.raft);
    checkStates(contextOf(id), known?.raft, group.raft);
    const ofNode = limits.get(group.raft.self) as NodeLimits;
    const { maxPromotionLag } = ofNode;
    checkGroupBounds(known, group, ofNode);
    checkConfigurations(
      historyOf(id),
      known?.raft,
      group.raft,
      maxPromotionLag,
      nowMs - ofNode.electionTimeoutMs,
      isOutvoted(group),
    );
    replicas.noteChanges(historyOf(id), id);
    checkVoteAsked(historyOf(id), known?.raft, group.raft);
    checkDue(known?.raft, group.raft);
    if (known?.raft !== group.raft && group.raft.rest.asleep) {
      checkLevel(group.raft, contextOf(id).everywhere());
    }
    const isCopy = tookCopy(known, group, after);
    checkApplied(historyOf(id), known, group, isCopy);
    if (!after.halted && thread?.has(id) !== false) checkUpToDate(group, after, nowMs);
    checkWaiting(known, group);
    if (!after.halted && thread?.has(id) !== false) checkWaiters(known, group);
    checkOutvoted(known, group);
    const reference = referenceOf(id);
    catchUp(reference, historyOf(id), retryWindow, transactions, ranges);
    keeping.check(known, group);
    if (known?.partition !== group.partition) clocks?.checkPartition(group.raft.self, id, group.partition);
    ends.noted(known, group, nowMs, {
      // A worker thread hears of the clocks late.
      overdueBefore:
        thread === undefined && group.raft.role === 'leader'
          ? rules.settings.dates?.overdueBefore()
          : undefined,
    });
    ends.checkCommits(reference, known, group);
    expiries.executed(reference);
    expiries.checkProposed(reference, known?.raft, group.raft);
    checkPartition(reference, isCopy ? undefined : known, group, retryWindow, pages);
  }
}

/**
 * Whether the step has repaired the replica by installing a peer's copy of the state, at or below the index that the replica had
 * applied. In that case the applied index may fall.
 */
function tookCopy(
  before: GroupState | undefined,
  after: GroupState,
  { values, durableWrite }: NodeState,
): boolean {
  const { raft } = after;
  if (before === undefined || raft.snapshot === undefined || raft.snapshot === before.raft.snapshot)
    return false;
  if (isOutvoted(before) && !isOutvoted(after)) return true;
  const readableFrom = (values && radixGet(values.groups, raft.group)?.readableFrom) ?? 0;
  return (
    readableFrom > durableWrite &&
    readableFrom === raft.lastWrite &&
    raft.snapshot.index <= before.partition.applied
  );
}

/** The groups that a step changed. Groups that it deleted are added to `purged`. The search takes no time for unchanged groups. */
export function changedGroups(
  before: NodeState | undefined,
  { groups }: NodeState,
  purged?: GroupState[],
): readonly Changed[] {
  const changed: Changed[] = [];
  if (before?.groups === groups) return changed;
  const known = before === undefined ? emptyRadixArray<GroupState>() : before.groups;
  let id = radixFirstDifference(known, groups, 0);
  for (; id !== undefined; id = radixFirstDifference(known, groups, id + 1)) {
    const group = radixGet(groups, id);
    if (group !== undefined) changed.push({ id, known: radixGet(known, id), group });
    else purged?.push(radixGet(known, id) as GroupState);
  }
  return changed;
}

/** Replicas that applied the same entries have the same state, and a snapshot has the state at its index. */
function checkApplied(
  history: GroupHistory,
  before: GroupState | undefined,
  after: GroupState,
  isCopy: boolean,
): void {
  const { raft, partition } = after;
  if (before?.partition === partition && before.raft.snapshot === raft.snapshot) return;
  const broken = (property: string, detail: string): never => {
    throw new PropertyBroken(property, `group ${raft.group}, node ${raft.self}: ${detail}`);
  };
  const { applied, digest } = partition;
  if (before?.partition !== partition) {
    if (before !== undefined && applied < before.partition.applied && !isCopy) {
      broken('applied never falls', `it fell from ${before.partition.applied} to ${applied}`);
    }
    if (applied > raft.commit) broken('applied is committed', `applied ${applied}, commit ${raft.commit}`);
    const known = history.digests.get(applied);
    if (known === undefined) history.digests.set(applied, digest);
    else if (known !== digest) {
      broken('replicas agree', `its state at index ${applied} is not the one that another replica had there`);
    }
  }
  const { snapshot } = raft;
  if (snapshot !== undefined && snapshot !== before?.raft.snapshot && !isStateLost(raft)) {
    if (snapshot.index > applied)
      broken('snapshots are applied', `snapshot ${snapshot.index}, applied ${applied}`);
    const committed = history.committed[snapshot.index];
    if (committed === undefined || committed.term !== snapshot.term) {
      broken('snapshots are committed', `term ${snapshot.term} at index ${snapshot.index} is not committed`);
    }
    const known = history.digests.get(snapshot.index);
    if (known !== undefined && known !== snapshot.state.digest) {
      broken('snapshots are true', `the snapshot at index ${snapshot.index} is not the state there`);
    }
  }
}

/**
 * A turn applies all entries that are committed by its end, unless it waits for keys from the disk or another turn follows at
 * once. Otherwise they would wait for an unrelated event.
 */
function checkUpToDate(group: GroupState, { values, durableWrite }: NodeState, nowMs: number): void {
  const { raft, partition, alarmAt } = group;
  if (partition.applied === raft.commit || isStateUnusable(group)) return;
  if ((alarmAt ?? Infinity) <= nowMs + DISK_POLL_MS) return;
  const disk =
    values === undefined || partition.paged === undefined ? undefined : radixGet(values.groups, raft.group);
  if (
    disk !== undefined &&
    (disk.loading.root !== undefined || disk.damaged !== undefined || disk.readableFrom > durableWrite)
  )
    return;
  throw new PropertyBroken(
    'what is committed is applied',
    `group ${raft.group}, node ${raft.self}: a turn ends with ${raft.commit} committed and ${partition.applied} applied`,
  );
}

/**
 * The states of a simulated cluster never differ, so only member 1 is outvoted, by a forced false alarm. It must then act as if its
 * state were wrong.
 */
function checkOutvoted(before: GroupState | undefined, after: GroupState): void {
  if (!isOutvoted(after)) return;
  const { raft, partition } = after;
  const broken = (detail: string): never => {
    throw new PropertyBroken(
      'a replica that differs rests',
      `group ${raft.group}, node ${raft.self}: ${detail}`,
    );
  };
  if (raft.self !== 1) broken('it is outvoted, although it has the state of the others');
  if (raft.role !== 'follower') broken(`it is a ${raft.role}`);
  if (before !== undefined && isOutvoted(before) && partition.applied !== before.partition.applied)
    broken(`it has applied entry ${partition.applied}`);
}

/** Requests wait only at the leader that proposed them, in the term in which it did. */
function checkWaiting(before: GroupState | undefined, { raft, waiting }: GroupState): void {
  if (before?.waiting === waiting && before.raft.role === raft.role && before.raft.term === raft.term) return;
  radixForEach(waiting, ({ requestId, term }, index) => {
    if (raft.role === 'leader' && term === raft.term) return;
    throw new PropertyBroken(
      'requests wait at leaders',
      `group ${raft.group}, node ${raft.self}, ${raft.role} of term ${raft.term}: request ${requestId} waits for index ${index} of term ${term}`,
    );
  });
}

/** Executes the newly committed entries in the reference model. */
function catchUp(
  reference: Reference,
  history: GroupHistory,
  window: number,
  transactions: TransactionRules,
  ranges: RangeRules,
): void {
  for (let index = reference.effects.length; index <= lastCommitted(history); index += 1) {
    const payload = history.committed[index]?.payload;
    const command = payload === undefined || payload.length === 0 ? undefined : decodeEntry(payload);
    if (command !== undefined && !command.ok) {
      throw new PropertyBroken(
        'commands can be read',
        `group ${reference.group}: index ${index}: ${command.reason}`,
      );
    }
    for (const operation of command === undefined ? [] : operationsIn(namedIn(command.value))) {
      if (!mayCommit(reference, operation, ranges))
        throw new PropertyBroken(
          'keys have one place',
          `group ${reference.group} has committed a write of ${nameIn(operation)}, which is not its own`,
        );
      if ('ephemeral' in operation)
        throw new PropertyBroken(
          'ephemeral things stay in memory',
          `group ${reference.group} has committed an ephemeral ${operation.type} at index ${index}`,
        );
    }
    execute(reference, command?.value, window);
    if (history.committed[index]?.config !== undefined)
      transactions.met(reference.group, 'a change of replicas');
    if (command === undefined) continue;
    transactions.executed(
      reference,
      index,
      history.committed[index]?.term ?? 0,
      soleOperationOf(command.value),
    );
    ranges.executed(reference, index, soleOperationOf(command.value));
  }
}

/**
 * Whether the operation may be in this group's log. A key of a key space that is split into ranges may be in any data partition's
 * log; the reference model decides whether the write has an effect there.
 */
function mayCommit({ group, cluster }: Reference, operation: Operation, { spaces }: RangeRules): boolean {
  if (nameIn(operation) === ROSTER_KEY) return group === META_GROUP;
  const isOfRanges = group !== META_GROUP && 'key' in operation && spaces.has(keySpaceOf(operation.key));
  return isOfRanges || groupOfOperation(operation, cluster.pool) === group;
}

const WHOLE_CHECKPOINT_EVERY = 8;

/** A replica and its snapshot hold the state that the committed commands produce. */
function checkPartition(
  reference: Reference,
  before: GroupState | undefined,
  { raft, partition }: GroupState,
  window: number,
  { whole }: KeyPages,
): void {
  if (before?.partition !== partition) {
    if (before === undefined || before.partition.applied < raft.log.baseIndex) {
      compareAll(reference, raft.self, whole(partition));
    } else compareChanges(reference, raft.self, before.partition.applied, whole(partition));
    checkForgotten(reference, raft.self, partition, window);
  }
  const { snapshot } = raft;
  if (snapshot !== undefined && snapshot !== before?.raft.snapshot && snapshot.state !== partition) {
    // A checkpoint is a snapshot of the node's own state, whose changes were already compared step by step. So only some
    // checkpoints are compared in full.
    const isCheckpoint = before !== undefined && snapshot.index <= before.partition.applied;
    if (isCheckpoint && snapshot.index % WHOLE_CHECKPOINT_EVERY !== 0) return;
    // An outline is a snapshot without its keys in memory, so there is nothing to compare. Its stored chunks are compared when a
    // node starts from them.
    if (snapshot.state.isOutline === true) return;
    compareAll(reference, raft.self, whole(snapshot.state));
  }
}
