/**
 * Checks every node of the store: the Raft invariants of every group, and the answers to clients.
 *
 * This is an observer of the world. After every step it checks the groups that the step changed, and every message and reply that
 * the step sends.
 */

import { isOutvoted, isStateUnusable } from '../../../core/actors/damage.js';
import { radixForEach, radixGet } from '../../../core/collections/radix-array.js';
import type { Boot, Persist, Step, Turn } from '../../../core/machine/machine.js';
import type { NodeId } from '../../../core/machine/units.js';
import type { Stored } from '../../../core/messages/disk.js';
import type { NodeMessage } from '../../../core/messages/node-message.js';
import { COPY_TERM, type RepairMessage } from '../../../core/messages/repair.js';
import { MAIN_THREAD } from '../../../core/messages/thread-post.js';
import type { NodeEffect, NodeEvent } from '../../../core/node/host.js';
import type { GroupState, NodeState } from '../../../core/node/state.js';
import { nodeOfMember } from '../../../core/placement/member-id.js';
import { META_GROUP } from '../../../core/placement/roster.js';
import type { RunContext } from '../../system/system.js';
import { requestsInTransit } from '../threads/machine.js';
import { checkEffects, checkPreVoteChangesNothing, inTermsOfRaft, saidTo } from './effect-rules.js';
import { changedGroups, checkGroups } from './group-rules.js';
import { createKeyPages, type KeyPages } from './key-pages.js';
import { checkNodeBounds } from './limit-rules.js';
import type { NodeObserver } from './node-observer.js';
import {
  createNodeRuleState,
  type NodeLimits,
  type NodeRuleState,
  type RuleSettings,
  type Run,
} from './node-rule-state.js';
import { checkTold, checkTurnedAway } from './raft/configurations.js';
import { noteChange } from './raft/durable-view.js';
import { checkAsks } from './raft/liveness-rules.js';
import { checkKeepsLeader, isExcused, pauseOf, silenceCountsUntil } from './raft/pause-rules.js';
import { checkQuiescenceHistory, createQuiescenceHistory, noteWaking } from './raft/quiescence.js';
import { checkCare, checkHeard, noteLeaders, type Heard } from './raft/raft-history.js';
import { checkRecovered } from './raft/recovery.js';
import { checkLeadership, type GroupLimits } from './raft/state-rules.js';
import { checkWritten } from './raft/written-view.js';
import { createRangeRules, type RangeRules } from './range-rules.js';
import { createCluster, type Reference } from './reference.js';
import { checkScripts } from './script-rules.js';
import { checkChunksTaken, checkPartsKept, checkSnapshotWork } from './snapshot-rules.js';
import { checkTimers } from './timer-rules.js';
import { storedOperation } from '../../../core/operations/stored-forms.js';

const NO_CONTEXT: RunContext = {
  nowUs: () => 0,
  reach() {
    // Without a context, coverage points are not counted.
  },
};

const NOTHING_HEARD: readonly Heard[] = [];

/** The messages that one group received in a turn. */
interface HeardBy {
  readonly id: number;
  readonly messages: Heard[];
}

function heardBy(heard: readonly HeardBy[], id: number): Heard[] | undefined {
  for (const one of heard) if (one.id === id) return one.messages;
  return undefined;
}

/** @param context counts the coverage points that the run reaches. */
export function createNodeRules(
  settings: RuleSettings,
  context: RunContext = NO_CONTEXT,
  pages: KeyPages = createKeyPages(),
  /** The reference model of each group. The models execute commands as they are committed. */
  references: Reference[] = [],
  ranges: RangeRules = createRangeRules(createCluster(settings.partitions, references), context),
): NodeObserver {
  const rules = createNodeRuleState(settings, context, pages, references, ranges);
  const { answers, ends, running, runs, transactions, values, viewOf } = rules;
  return {
    started: (node, boot, step, version) => checkStart(rules, node, boot, step, version),
    stepped: (node, before, turn, step) => checkStep(rules, node, before, turn, step),
    synced(node, writes: readonly Persist<Stored>[]) {
      values.synced(node, writes);
      for (const { changes } of writes) {
        for (const change of changes) noteChange((group) => viewOf(node, group), change);
      }
    },
    crashed(node) {
      running.delete(node);
      runs.delete(node);
      answers.crashed(node);
      transactions.crashed(node);
      ends.crashed(node);
    },
  };
}

function appliedByPeer(events: readonly NodeEvent[], group: number): number {
  let most = 0;
  for (const event of events) {
    if (event.type !== 'MessageReceived') continue;
    const said = event.message as NodeMessage | RepairMessage;
    const isAboutCopy = said.type === 'CopyAsk' || (said.type === 'SnapshotChunk' && said.term === COPY_TERM);
    if (isAboutCopy && said.group === group) most = Math.max(most, said.index);
  }
  return most;
}

/** Whether the replica waits for a peer to repair its lost or damaged state. Such a replica need not start elections. */
function awaitsRepair({ groups, values }: NodeState, id: number): boolean {
  const isLost = (group: GroupState | undefined): boolean => group !== undefined && isStateUnusable(group);
  const damaged = (values && radixGet(values.groups, id)?.damaged) ?? [];
  return (
    isLost(radixGet(groups, id)) ||
    isLost(radixGet(groups, META_GROUP)) ||
    damaged.some(({ lackedBy }) => lackedBy !== undefined)
  );
}

function checkStart(
  rules: NodeRuleState,
  node: NodeId,
  boot: Boot<Stored>,
  step: Step<NodeState, NodeEffect>,
  version: number,
): void {
  const {
    versions,
    pages,
    written,
    running,
    limits,
    runs,
    contact,
    clocks,
    answers,
    values,
    viewOf,
    noteWritten,
  } = rules;
  running.set(node, step.state);
  limits.set(node, versions[version] as NodeLimits);
  // Writes that were pending at the crash no longer count as issued.
  written[node] = [];
  const known = new Set<number>();
  radixForEach(step.state.groups, ({ raft }, id) => void (raft.term > 0 && known.add(id)));
  const startedMs = boot.now.monotonic;
  runs.set(node, {
    raftHistories: new Map(),
    quiescenceHistory: createQuiescenceHistory(),
    alarmsMs: [],
    earlierPauses: new Map(),
    known,
    startedMs,
  });
  // Register the requests that the node accepted before it took part in the cluster. They are on their way from a worker thread,
  // or they are stale reads that still wait for the disk.
  for (const event of requestsInTransit(step.state)) answers.heard(node, event);
  radixForEach(step.state.requests, ({ token, requestId, operation }) =>
    answers.heard(node, {
      type: 'RequestReceived',
      token,
      request: { requestId, operation: storedOperation(operation) },
    }),
  );
  radixForEach(step.state.groups, ({ raft }, id) => checkRecovered(viewOf(node, id), raft));
  noteWritten(node, step.effects);
  for (const { state } of pages.wholeNodes([step])) values.started(node, state);
  clocks?.read(node, boot.now);
  rules.settings.dates?.read(node, boot.now, step.state);
  contact.started(node, startedMs);
  const changed = changedGroups(undefined, step.state);
  checkGroups(rules, changed, step.state, boot.now.monotonic);
  checkEffects(rules, node, undefined, step.state, changed, [], step.effects, boot.now.monotonic);
  checkTimers(rules, node, changed, step.state, step.effects, boot.now.monotonic, false);
}

function checkStep(
  rules: NodeRuleState,
  node: NodeId,
  before: NodeState,
  turn: Turn<NodeEvent>,
  step: Step<NodeState, NodeEffect>,
): void {
  const {
    settings,
    snapshots,
    reach,
    running,
    limits,
    runs,
    coveragePoints,
    leases,
    contact,
    clocks,
    answers,
    values,
    replicas,
    historyOf,
    viewOf,
    writtenOf,
    noteWritten,
    raftHistoryOf,
    contextOf,
  } = rules;
  running.set(node, step.state);
  const nowMs = turn.now.monotonic;
  const thread = settings.threadTurn?.();
  const isMain = thread === undefined || thread.thread === MAIN_THREAD;
  // Few Raft groups receive a message in one turn, so a list is faster than a map.
  const heard: HeardBy[] = [];
  let timerFired = false;
  for (const event of turn.events) {
    answers.heard(node, event, before);
    if (event.type === 'TimerFired') timerFired = true;
    if (event.type !== 'MessageReceived') continue;
    for (const { group: id, message } of inTermsOfRaft(event.message)) {
      const group = radixGet(before.groups, id);
      if (group === undefined) continue;
      coveragePoints.received(group.raft, message);
      // A late copy of a heartbeat promises nothing, although the answer to its original may still wait for the disk.
      const isOutdated = message.type === 'Heartbeat' && message.term < group.raft.term;
      if (!isOutdated) leases?.heard(node, id, message);
      const known = heardBy(heard, id);
      if (known === undefined) heard.push({ id, messages: [{ from: event.from, message }] });
      else known.push({ from: event.from, message });
    }
  }
  checkPreVoteChangesNothing(node, before, turn, step);
  // Skip a node that has halted: it leaves its snapshot transfers as they were.
  if (snapshots !== undefined && !step.state.halted) checkSnapshotWork(node, step.state, snapshots, thread);
  noteWritten(node, step.effects);
  values.stepped(node, step.state, step.effects, thread);
  checkChunksTaken(node, before, step.state, turn.events);
  checkPartsKept(node, before, step.state, step.effects);
  clocks?.read(node, turn.now);
  rules.settings.dates?.read(node, turn.now, step.state);
  if ((step.state.coordination?.deadlocks ?? 0) > (before.coordination?.deadlocks ?? 0))
    reach('a victim of a deadlock');
  const purged: GroupState[] = [];
  const changed = changedGroups(before, step.state, purged);
  checkGroups(rules, changed, step.state, nowMs, thread);
  for (const { known, group } of changed) if (known === undefined) replicas.created(group.raft);
  for (const { raft } of purged) {
    replicas.purged(historyOf(raft.group), raft);
    runs.get(node)?.raftHistories.delete(raft.group);
  }
  if (isMain) clocks?.checkNode(node, step.state);
  checkNodeBounds(node, before, step.state, limits.get(node) as NodeLimits, turn.now.monotonic, thread);
  checkScripts(node, before.scripts, step.state.scripts, reach);
  const ofNode = limits.get(node) as GroupLimits;
  const run = runs.get(node) as Run;
  for (const { id, known, group } of changed) {
    const { raft } = group;
    if (known === undefined || known.raft === raft) continue;
    noteWaking(known.raft, raft, turn, reach);
    const messages = heardBy(heard, id) ?? NOTHING_HEARD;
    if (!step.state.halted) checkWritten(writtenOf(node, id), raft);
    leases?.checkExtended(known.raft, raft, nowMs);
    const restartedMs = run.known.has(id) ? run.startedMs : undefined;
    const facts = {
      events: turn.events.length,
      timerFired,
      restartedMs,
      appliedByPeer: appliedByPeer(turn.events, id),
    };
    checkHeard(raftHistoryOf(node, id), known.raft, raft, messages, facts, nowMs, ofNode);
    leases?.checkVote(known.raft, raft);
    leases?.checkHolder(historyOf(id), raft, nowMs);
    checkTold(raft, messages);
  }
  checkEffects(rules, node, before, step.state, changed, turn.events, step.effects, nowMs, thread);
  for (const { id, messages } of heard) {
    const raft = radixGet(step.state.groups, id)?.raft;
    if (raft === undefined) continue;
    noteLeaders(raftHistoryOf(node, id), raft, messages, nowMs);
    const only = turn.events.length === 1 ? messages[0] : undefined;
    const known = radixGet(before.groups, id)?.raft;
    if (only === undefined || known === undefined || step.state.halted) continue;
    checkTurnedAway(known, raft, only.from, only.message, () => saidTo(only.from, id, step));
  }
  checkTimers(rules, node, changed, step.state, step.effects, nowMs, timerFired, thread);
  if (isMain) contact.stepped(node, turn, step.state, ofNode.electionTimeoutMs);
  if (isMain && !step.state.halted) {
    const { quiescenceHistory } = runs.get(node) as Run;
    checkQuiescenceHistory(quiescenceHistory, node, step.state, turn, ofNode.electionTimeoutMs, reach);
  }
  const pause = pauseOf(step.state);
  if (pause !== undefined && nowMs < pause.graceUntil + ofNode.heartbeatIntervalMs)
    for (const { group } of thread?.left ?? []) run.earlierPauses.set(group.raft.group, pause);
  // A node that has halted sends nothing, even if something is due.
  if (step.state.halted || (!timerFired && heard.length === 0)) return;
  const places = snapshots?.maxSnapshotsSending ?? Number.POSITIVE_INFINITY;
  const isSending = before.sending.length >= places || step.state.sending.length >= places;
  const isUnverified = (peer: number): boolean =>
    step.state.identity?.verified.includes(nodeOfMember(peer as NodeId)) === false;
  radixForEach(step.state.groups, (group, id) => {
    if (thread?.has(id) === false) return;
    const { raft } = group;
    const known = radixGet(before.groups, id)?.raft;
    const mayLead = !awaitsRepair(before, id) && !isOutvoted(group);
    if (timerFired && known !== undefined && heardBy(heard, id) === undefined && mayLead) {
      if (isExcused(step.state, known, nowMs, ofNode)) checkKeepsLeader(known, raft);
      else checkAsks(known, raft, nowMs, viewOf(node, id).purgedEnd);
    }
    if (timerFired) {
      const untilMs = Math.min(
        silenceCountsUntil(pause, nowMs, ofNode.heartbeatIntervalMs),
        silenceCountsUntil(run.earlierPauses.get(id), nowMs, ofNode.heartbeatIntervalMs),
      );
      checkLeadership(contextOf(id), raft, untilMs);
      leases?.checkHolder(historyOf(id), raft, nowMs);
    }
    const said = heardBy(heard, id) ?? NOTHING_HEARD;
    checkCare(raftHistoryOf(node, id), raft, said, timerFired, nowMs, ofNode, isSending, isUnverified);
  });
}
