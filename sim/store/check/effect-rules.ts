/** The rules for the messages, replies and writes of a step. */

import type { ReadWait } from '../../../core/actors/background-writer/values.js';
import { isWaiting } from '../../../core/actors/key-values/blocked-operations.js';
import { fifoToArray } from '../../../core/collections/fifo.js';
import { radixForEach, radixGet } from '../../../core/collections/radix-array.js';
import { COLD_PREFIX, type Persist, type Step, type Turn } from '../../../core/machine/machine.js';
import type { NodeId, Term } from '../../../core/machine/units.js';
import { isClientAnswer } from '../../../core/messages/admin.js';
import type { Stored } from '../../../core/messages/disk.js';
import { groupMessagesOf } from '../../../core/messages/group-messages.js';
import type { NodeMessage } from '../../../core/messages/node-message.js';
import { COPY_TERM } from '../../../core/messages/repair.js';
import type { NodeEffect, NodeEvent } from '../../../core/node/host.js';
import type { GroupState, NodeState } from '../../../core/node/state.js';
import { EMPTY_PARTITION, type PartitionState } from '../../../core/partition/partition.js';
import type { RaftMessage } from '../../../core/raft/messages.js';
import type { RaftState } from '../../../core/raft/state.js';
import { decodeEntry } from '../../../core/wire/operations/command.js';
import { PropertyBroken } from '../../world/state.js';
import type { Served } from './answer-context.js';
import { checkMessageBounds } from './limit-rules.js';
import type { Changed, NodeLimits, NodeRuleState } from './node-rule-state.js';
import type { DurableView } from './raft/durable-view.js';
import type { GroupHistory } from './raft/group-history.js';
import { checkLateAcceptance, checkMessage } from './raft/message-rules.js';
import { checkSaid } from './raft/raft-history.js';
import type { GroupLimits } from './raft/state-rules.js';
import type { ThreadTurn } from './thread-turn.js';
import { newReads, valueReadsOf } from './value-rules.js';

export function checkEffects(
  rules: NodeRuleState,
  node: NodeId,
  before: NodeState | undefined,
  state: NodeState,
  changed: readonly Changed[],
  events: readonly NodeEvent[],
  effects: readonly NodeEffect[],
  nowMs: number,
  thread?: ThreadTurn,
): void {
  const { limits, leases, answers, replicas, historyOf, raftHistoryOf } = rules;
  const turn: Served = {
    events,
    before: (group) => (before === undefined ? undefined : radixGet(before.groups, group)?.raft),
    after: (group) => radixGet(state.groups, group)?.raft,
    nowMs,
  };
  if (state.openReads > 0 || (thread !== undefined && thread.left.length > 0)) {
    for (const { known, group } of changed) {
      for (const { work } of group.paging?.waits ?? []) {
        const isNew = known?.paging?.waits.some((wait) => wait.work === work) !== true;
        if (isNew && work.type === 'Confirmed') answers.waitsForKeys(node, work, turn);
      }
    }
  }
  for (const { known, group } of changed) {
    const [was, waiting] = [known?.keyValues?.waiting, group.keyValues?.waiting];
    if (waiting === undefined || waiting === was) continue;
    // A read is confirmed before it waits for a transaction. The leader's lease may end meanwhile.
    radixForEach(waiting.byArrival, ({ execution, confirmed }) => {
      if (confirmed && (was === undefined || !isWaiting(was, execution)))
        answers.waitsForKeys(node, { execution, index: group.partition.applied }, turn);
    });
  }
  for (const wait of newReads(before?.values, state.values))
    if (before !== undefined || !isAnswered(state, wait)) answers.waits(node, wait, turn);
  if (thread !== undefined) {
    for (const wait of thread.left.flatMap(valueReadsOf)) answers.waits(node, wait, turn);
    for (const answer of thread.passed) answers.passed(node, answer, turn);
  }

  for (const effect of effects) {
    if (effect.type === 'Send') {
      // The host sends such a message only after the newest write is durable, so the message may rely on everything written.
      const viewOf = (effect.after ?? -1) >= state.lastWrite ? rules.writtenOf : rules.viewOf;
      for (const message of effect.messages) {
        answers.said(node, effect.to, message, turn);
        checkMessageBounds(node, message, limits.get(node) as NodeLimits);
        for (const { group, message: said } of inTermsOfRaft(message)) {
          const raft = radixGet(state.groups, group)?.raft;
          if (raft === undefined) {
            checkLastWords(
              historyOf(group),
              viewOf(node, group),
              replicas.lastOf(node, group),
              effect.to,
              said,
            );
            continue;
          }
          leases?.said(node, group, effect.to, said);
          checkLateAcceptance(viewOf(node, group), raft, said);
          checkMessage(historyOf(group), viewOf(node, group), raft, effect.to, said, turn.before(group));
          const ofNode = limits.get(node) as GroupLimits;
          checkSaid(raftHistoryOf(node, group), turn.before(group), raft, effect.to, said, nowMs, ofNode);
        }
      }
      checkWindows(effect, state, limits.get(node) as GroupLimits);
    } else if (effect.type === 'Reply' && isClientAnswer(effect.answer)) {
      answers.replied(node, effect.token, effect.answer, turn);
    } else if (effect.type === 'Reply' && 'commitTimestamp' in effect.answer) {
      rules.transactions.toldCommitted(node, effect.answer.commitTimestamp);
    }
  }
}

/**
 * Translates a message for the Raft rules, which know only whole snapshots. A chunk counts as a leader's `InstallSnapshot`, and
 * the answer to a chunk as a sign of life from a follower.
 */
export function inTermsOfRaft(said: NodeMessage): ReturnType<typeof groupMessagesOf> {
  if ((said.type === 'SnapshotChunk' || said.type === 'SnapshotAnswer') && said.term === COPY_TERM) return [];
  if (said.type === 'SnapshotChunk') {
    const { group, term, index, snapshotTerm, config } = said;
    const snapshot = { index, term: snapshotTerm, config, state: EMPTY_PARTITION };
    return [{ group, message: { type: 'InstallSnapshot', term, snapshot } }];
  }
  if (said.type === 'SnapshotAnswer') {
    return [{ group: said.group, message: { type: 'HeartbeatAnswer', term: said.term, round: 0 } }];
  }
  return groupMessagesOf(said);
}

/** A node's messages to another node about a group: those that the turn sends, and those that wait for a write to be durable. */
export function saidTo(
  to: number,
  group: number,
  { state, effects }: Step<Pick<NodeState, 'held'>, NodeEffect>,
): readonly RaftMessage<PartitionState>[] {
  const sent = effects.flatMap((effect) =>
    effect.type === 'Send' && effect.to === to ? effect.messages : [],
  );
  const waiting = fifoToArray(state.held)
    .flatMap(({ messages }) => messages)
    .flatMap((held) => (held.to === to ? [held.message] : []));
  return [...sent, ...waiting]
    .flatMap(groupMessagesOf)
    .flatMap((said) => (said.group === group ? [said.message] : []));
}

/**
 * Checks a message whose sender no longer has a replica of the group. The replica was deleted while the message waited for a
 * write to be durable.
 */
function checkLastWords(
  history: GroupHistory,
  view: DurableView,
  raft: RaftState<PartitionState> | undefined,
  to: NodeId,
  message: RaftMessage<PartitionState>,
): void {
  if (raft === undefined)
    throw new PropertyBroken(
      'only replicas speak',
      `${message.type} to node ${to} is of a group that its sender never had`,
    );
  if (message.type === 'AppendAccepted')
    checkLateAcceptance(view, { ...raft, term: Infinity as Term }, message);
  // The purged candidate cannot win any more, and its log may have been removed from the disk in the same sync.
  else if (message.type === 'VoteRequest')
    checkMessage(history, view, { ...raft, role: 'follower' }, to, message);
  else checkMessage(history, view, raft, to, message);
}

/** One turn sends a follower no more appends than its window allows, plus one probe for lost appends. */
function checkWindows(
  { to, messages }: Extract<NodeEffect, { readonly type: 'Send' }>,
  state: NodeState,
  { maxInflightAppends }: GroupLimits,
): void {
  if (messages.length <= maxInflightAppends + 1) return;
  const appends = new Map<number, number>();
  for (const message of messages) {
    if (message.type !== 'Group' || message.message.type !== 'Append') continue;
    const count = (appends.get(message.group) ?? 0) + 1;
    appends.set(message.group, count);
    if (count <= maxInflightAppends + 1) continue;
    const { raft } = radixGet(state.groups, message.group) as GroupState;
    throw new PropertyBroken(
      'windows',
      `group ${message.group}, node ${raft.self}: it sends ${count} appends to node ${to} at once`,
    );
  }
}

/** A request for a pre-vote causes no write to the disk. */
export function checkPreVoteChangesNothing(
  node: NodeId,
  before: NodeState,
  turn: Turn<NodeEvent>,
  { state, effects }: Step<NodeState, NodeEffect>,
): void {
  const asksOnly =
    turn.events.length > 0 &&
    turn.events.every(
      (event) =>
        event.type === 'MessageReceived' &&
        event.message.type === 'Group' &&
        event.message.message.type === 'PreVoteRequest' &&
        // Exclude a turn in which a tick (a periodic log entry) is due. The leader writes it in any turn that has an event for
        // its group.
        turn.now.monotonic < (radixGet(before.groups, event.message.group)?.timing?.lead?.tickAt ?? Infinity),
    );
  if (!asksOnly) return;
  // A worker thread learns without an event that a write is durable. Work that waited for it goes on in this turn.
  const backgroundOf = (of: NodeState): number => of.diskWork?.background?.durable ?? of.durableWrite;
  if (state.durableWrite > before.durableWrite || backgroundOf(state) > backgroundOf(before)) return;
  // Any turn of a group may give up a copy of the state that has stalled, and then drops its chunks.
  if (before.receiving.some((one) => one.term === COPY_TERM && !state.receiving.includes(one))) return;
  if (turn.events.some((event) => onlyApplies(event, before, state))) return;
  // Any turn may evict values and pages to the disk: a thread's memory budget can shrink, and a storm can force packing.
  // Any message of a member may bring a new cluster version. And a leader notices an expiry in any turn of its group.
  // What a node has heard of its peers joins any write, but causes none.
  const isHeard = (change: Persist<Stored>['changes'][number]): boolean =>
    change.type === 'Put' && change.value.type === 'Identity';
  const isUnrelated = ({ changes }: Persist<Stored>): boolean =>
    !changes.every(isHeard) &&
    changes.every(
      (change) =>
        change.type === 'Put' &&
        (change.key.startsWith(COLD_PREFIX) ||
          isHeard(change) ||
          change.value.type === 'ClusterVersion' ||
          hasOnlyExpiries(change.value)),
    );
  if (effects.some((effect) => effect.type === 'Persist' && !isUnrelated(effect))) {
    throw new PropertyBroken(
      'a pre-vote changes nothing',
      `node ${node} wrote to its disk when asked for one`,
    );
  }
}

/**
 * Any turn of a group may go on applying entries that were committed earlier, and a leader then proposes the work that has waited
 * for them. The term and the vote must stay.
 */
function onlyApplies(event: NodeEvent, before: NodeState, after: NodeState): boolean {
  if (event.type !== 'MessageReceived' || event.message.type !== 'Group') return false;
  const was = radixGet(before.groups, event.message.group);
  const is = radixGet(after.groups, event.message.group);
  if (was === undefined || is === undefined || is.partition.applied <= was.partition.applied) return false;
  return is.raft.term === was.raft.term && is.raft.vote === was.raft.vote;
}

function hasOnlyExpiries(stored: Stored): boolean {
  if (stored.type !== 'Segment' || stored.entries.length === 0) return false;
  return stored.entries.every(({ payload }) => {
    const entry = decodeEntry(payload);
    return entry.ok && entry.value.type === 'Sweep';
  });
}

/** A stale read can time out before its node takes part in the cluster and the checks begin, while the disk still reads its value. */
function isAnswered({ requests }: NodeState, { replyTo }: ReadWait): boolean {
  if (replyTo.type !== 'Client') return false;
  let isOpen = false;
  radixForEach(requests, ({ token }) => void (isOpen ||= token === replyTo.token));
  return !isOpen;
}
