/**
 * Watches every node of our system: the Raft invariants of every group, and what nodes tell their clients.
 *
 * An observer of the world. After every step it looks at the groups that the step changed and at every message and
 * reply that the step lets go.
 */

import { linkAlarm } from '../../../core/actors/links.js';
import { fifoToArray } from '../../../core/collections/fifo.js';
import {
  emptyRadixArray,
  radixFirstDifference,
  radixForEach,
  radixGet,
} from '../../../core/collections/radix-array.js';
import { keySpaceOf } from '../../../core/keys/partition-of-key.js';
import { COLD_PREFIX, type Persist, type Step, type Turn } from '../../../core/machine/machine.js';
import type { NodeId, Term } from '../../../core/machine/units.js';
import { isClientAnswer } from '../../../core/messages/admin.js';
import type { Stored } from '../../../core/messages/disk.js';
import { groupMessagesOf } from '../../../core/messages/group-messages.js';
import type { NodeMessage } from '../../../core/messages/node-message.js';
import { MAIN_THREAD } from '../../../core/messages/thread-post.js';
import type { NodeEffect, NodeEvent } from '../../../core/node/host.js';
import type { GroupState, NodeState } from '../../../core/node/state.js';
import type { Operation } from '../../../core/operations/command.js';
import { groupOfOperation } from '../../../core/operations/operation.js';
import { EMPTY_PARTITION, type PartitionState } from '../../../core/partition/partition.js';
import { RETRY_WINDOW } from '../../../core/partition/retry-table.js';
import { META_GROUP, ROSTER_KEY } from '../../../core/placement/roster.js';
import type { RaftMessage } from '../../../core/raft/messages.js';
import type { RaftState } from '../../../core/raft/state.js';
import { NODE_TUNING } from '../../../core/settings/tuning.js';
import { hasFeature } from '../../../core/versions/cluster-version.js';
import { decodeCommand } from '../../../core/wire/operations/command.js';
import type { RunContext } from '../../system/system.js';
import { PropertyBroken } from '../../world/world.js';
import { createAnswerRules, type Served } from './answers.js';
import { createClockRules, type ClockLimits } from './clock-rules.js';
import { createEndRules } from './end-rules.js';
import { createExpiryRules } from './expiry-rules.js';
import { createKeyPages, type KeyPages } from './key-pages.js';
import { createLeadRules } from './lead-rules.js';
import {
  boundsOf,
  checkGroupBounds,
  checkMessageBounds,
  checkNodeBounds,
  type Bounds,
} from './limit-rules.js';
import type { NodeObserver } from './node-observer.js';
import { checkConfigurations, checkTold, checkTurnedAway } from './raft/configurations.js';
import { createCoveragePoints } from './raft/coverage-points.js';
import { createDurableView, noteChange, type DurableView } from './raft/durable-view.js';
import { createGroupHistory, lastCommitted, type GroupHistory } from './raft/group-history.js';
import { createLeaseRules } from './raft/lease-rules.js';
import { checkAsks, checkAwake, checkDue, checkQuestions } from './raft/liveness-rules.js';
import { checkLateAcceptance, checkMessage } from './raft/message-rules.js';
import {
  checkLevel,
  checkQuiescenceHistory,
  createQuiescenceHistory,
  noteWaking,
  type QuiescenceHistory,
} from './raft/quiescence.js';
import {
  checkCare,
  checkHeard,
  checkSaid,
  createRaftHistory,
  noteLeaders,
  type Heard,
  type RaftHistory,
} from './raft/raft-history.js';
import { checkRecovered } from './raft/recovery.js';
import {
  checkLeadership,
  checkStates,
  checkVoteAsked,
  type GroupLimits,
  type StateContext,
} from './raft/state-rules.js';
import { checkTransfer } from './raft/transfer-rules.js';
import { checkWritten, copyOfView } from './raft/written-view.js';
import { createRangeRules, type RangeRules } from './range-rules.js';
import { createReachRules } from './reach-rules.js';
import {
  checkForgotten,
  compareAll,
  compareChanges,
  createCluster,
  createReference,
  execute,
  type Reference,
} from './reference.js';
import { createReplicaRules } from './replica-rules.js';
import {
  checkChunksTaken,
  checkPartsKept,
  checkSnapshotWork,
  type SnapshotLimits,
} from './snapshot-rules.js';
import type { ThreadTurn } from './thread-turn.js';
import { createTransactionRules, type TransactionRules } from './transaction-rules.js';
import { createValueRules, newReads, valueReadsOf } from './value-rules.js';
import { nameIn } from '../../../core/operations/operation-table.js';

const NO_CONTEXT: RunContext = {
  nowUs: () => 0,
  reach() {
    // Nobody asked.
  },
};

type NodeLimits = GroupLimits & Bounds & { readonly expirySweepMs?: number };

export interface RuleSettings {
  readonly partitions: number;
  /** What the nodes are told, by the version of their machine. */
  readonly versions: readonly NodeLimits[];
  /** See `NodeOptions`. */
  readonly retryWindow?: number;
  readonly snapshots?: SnapshotLimits;
  readonly maxValueReads?: number | undefined;
  /** See `NodeOptions`. */
  readonly maxClockDriftPercent: number;
  readonly clocks?: ClockLimits | undefined;
  /** Whether the disk of the node whose turn it is has little free space; absent for never. */
  readonly isDiskLow?: () => boolean;
  /** Where nodes have threads: the turn that is shown just now. Its states have the groups of all threads. */
  readonly threadTurn?: (() => ThreadTurn) | undefined;
  /** What leases rest on; absent where clocks do not keep to it, or nobody has looked whether they do. */
  readonly leases?: { readonly leaseMs: number; readonly maxClockDriftPercent: number } | undefined;
}

/** The settings of scenarios have many shapes. These copies have one, which is faster to read in every step. */
function nodeLimitsOf(given: NodeLimits): NodeLimits {
  const {
    maxPromotionLag = Infinity,
    maxInflightAppends,
    maxInflightBytes,
    electionTimeoutMs,
    heartbeatIntervalMs,
    expirySweepMs = 0,
  } = given;
  return {
    maxPromotionLag,
    maxInflightAppends,
    maxInflightBytes,
    electionTimeoutMs,
    heartbeatIntervalMs,
    expirySweepMs,
    ...boundsOf(given),
  };
}

function snapshotLimitsOf(given: SnapshotLimits): SnapshotLimits {
  const { maxInflightChunks, maxSnapshotsSending, maxSnapshotsReceiving, maxSnapshotsWriting } = given;
  return { maxInflightChunks, maxSnapshotsSending, maxSnapshotsReceiving, maxSnapshotsWriting };
}

/** A group that a step changed; `known` is what it was before. */
interface Changed {
  readonly id: number;
  readonly known: GroupState | undefined;
  readonly group: GroupState;
}

const NOTHING_HEARD: readonly Heard[] = [];

/** What one group heard in a turn. */
interface HeardBy {
  readonly id: number;
  readonly messages: Heard[];
}

function heardBy(heard: readonly HeardBy[], id: number): Heard[] | undefined {
  for (const one of heard) if (one.id === id) return one.messages;
  return undefined;
}

/** A node as the rules follow it, for one of its runs. */
interface Run {
  readonly conducts: Map<number, RaftHistory>;
  readonly quiescenceHistory: QuiescenceHistory;
  /** By thread. */
  readonly alarmsMs: (number | undefined)[];
  /** The groups in which it had been before this run, and when this run began. */
  readonly known: ReadonlySet<number>;
  readonly startedMs: number;
}

/** @param context takes note of what the run comes by. */
export function createNodeRules(
  settings: RuleSettings,
  context: RunContext = NO_CONTEXT,
  pages: KeyPages = createKeyPages(),
  /** By group; filled as commands are committed. */
  references: Reference[] = [],
  ranges: RangeRules = createRangeRules(createCluster(settings.partitions, references), context),
): NodeObserver {
  const { partitions, retryWindow = RETRY_WINDOW } = settings;
  const versions = settings.versions.map(nodeLimitsOf);
  const snapshots = settings.snapshots && snapshotLimitsOf(settings.snapshots);
  const reach = (feature: string): void => context.reach(feature);
  const coveragePoints = createCoveragePoints(reach);
  // By group, and by node and group: all are small numbers, so places in lists.
  const histories: GroupHistory[] = [];
  const views: DurableView[][] = [];
  /** What each node has asked its disk to hold. */
  const written: DurableView[][] = [];
  const running = new Map<number, NodeState>();
  const limits = new Map<number, NodeLimits>();
  const runs = new Map<number, Run>();

  const historyOf = (group: number): GroupHistory => (histories[group] ??= createGroupHistory());
  const viewOf = (node: number, group: number): DurableView =>
    ((views[node] ??= [])[group] ??= createDurableView());
  const writtenOf = (node: number, group: number): DurableView =>
    ((written[node] ??= [])[group] ??= copyOfView(viewOf(node, group)));
  const noteWritten = (node: number, effects: readonly NodeEffect[]): void => {
    pages.note(effects);
    for (const effect of effects) {
      if (effect.type !== 'Persist') continue;
      for (const change of effect.changes) noteChange((group) => writtenOf(node, group), change);
    }
  };
  const referenceOf = (group: number): Reference =>
    (references[group] ??= createReference(group, group !== META_GROUP, ranges.cluster));
  const raftHistoryOf = (node: number, group: number): RaftHistory => {
    const { conducts } = runs.get(node) as Run;
    let raftHistory = conducts.get(group);
    if (raftHistory === undefined) conducts.set(group, (raftHistory = createRaftHistory()));
    return raftHistory;
  };
  const leases =
    settings.leases === undefined ? undefined : createLeaseRules(settings.leases, () => context.nowUs());
  const contact = createReachRules(reach);
  const ends = createEndRules(settings.maxClockDriftPercent, reach);
  const clocks =
    settings.clocks === undefined
      ? undefined
      : createClockRules(settings.clocks, () => context.nowUs(), reach);
  const answers = createAnswerRules({
    nowUs: () => context.nowUs(),
    partitions,
    referenceOf,
    ranges,
    lastCommitted: (group) => lastCommitted(historyOf(group)),
    trustsLeases: leases !== undefined,
    isDiskLow: () => settings.isDiskLow?.() === true,
    shown: (node, group, operation, shown) => ends.checkShown(node, referenceOf(group), operation, shown),
    reach,
  });
  const expiries = createExpiryRules(
    leases !== undefined,
    settings.maxClockDriftPercent,
    () => context.nowUs(),
    reach,
  );
  const transactions = createTransactionRules(reach);
  const values = createValueRules({
    maxValueReads: settings.maxValueReads ?? NODE_TUNING.maxValueReads.default,
  });
  const keeping = createLeadRules(leases !== undefined, () => context.nowUs());
  const replicas = createReplicaRules(ranges, reach);
  const contexts: StateContext[] = [];
  const contextOf = (group: number): StateContext => contexts[group] ?? addContext(group);
  const addContext = (group: number): StateContext =>
    (contexts[group] = {
      history: historyOf(group),
      viewOf: (node) => viewOf(node, group),
      everywhere: () => {
        const rafts: RaftState<PartitionState>[] = [];
        for (const state of running.values()) {
          const known = radixGet(state.groups, group)?.raft;
          if (known !== undefined) rafts.push(known);
        }
        return rafts;
      },
      limitsOf: (node) => limits.get(node) as GroupLimits,
      hearsLate: settings.threadTurn !== undefined,
    });

  const checkGroups = (
    changed: readonly Changed[],
    after: NodeState,
    nowMs: number,
    thread?: ThreadTurn,
  ): void => {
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
      );
      replicas.noteChanges(historyOf(id), id);
      checkVoteAsked(historyOf(id), known?.raft, group.raft);
      checkDue(known?.raft, group.raft);
      if (known?.raft !== group.raft && group.raft.rest.asleep) {
        checkLevel(group.raft, contextOf(id).everywhere());
      }
      checkApplied(historyOf(id), known, group);
      if (!after.halted && thread?.has(id) !== false) checkUpToDate(group, after, nowMs);
      checkWaiting(known, group);
      const reference = referenceOf(id);
      catchUp(reference, historyOf(id), retryWindow, transactions, ranges);
      keeping.check(known, group);
      if (known?.partition !== group.partition) clocks?.checkPartition(group.raft.self, id, group.partition);
      ends.noted(
        known,
        group,
        nowMs,
        ofNode.expirySweepMs !== 0 && hasFeature(after.membership, 'leaseClock'),
      );
      expiries.executed(reference);
      expiries.checkProposed(reference, known?.raft, group.raft);
      checkPartition(reference, known, group, retryWindow, pages);
    }
  };

  /** The timers of a node, after a turn; all of its groups when its timer has just fired. */
  const checkTimers = (
    node: NodeId,
    changed: readonly Changed[],
    after: NodeState,
    effects: readonly NodeEffect[],
    nowMs: number,
    timerFired: boolean,
    thread?: ThreadTurn,
  ): void => {
    const run = runs.get(node) as Run;
    const own = thread?.thread ?? MAIN_THREAD;
    let alarmMs = timerFired ? undefined : run.alarmsMs[own];
    for (const effect of effects) if (effect.type === 'SetTimer') alarmMs = effect.at;
    run.alarmsMs[own] = alarmMs;
    if (after.halted) return;
    const ofNode = limits.get(node) as GroupLimits;
    for (const { known, group } of changed) {
      checkTransfer(known?.raft, group.raft, nowMs);
      checkQuestions(group.raft, nowMs, ofNode);
    }
    if (!timerFired) {
      for (const { id, group } of changed)
        if (thread?.has(id) !== false) checkAwake(group.raft, alarmMs, nowMs, ofNode);
      return;
    }
    radixForEach(after.groups, ({ raft }, id) => {
      if (thread?.has(id) !== false) checkAwake(raft, alarmMs, nowMs, ofNode);
    });
    const dueMs = linkAlarm(after, ofNode.electionTimeoutMs);
    if (dueMs !== undefined && (alarmMs === undefined || alarmMs > dueMs)) {
      throw new PropertyBroken(
        'nobody oversleeps',
        `node ${node}: it must look after its sleeping groups at ${dueMs} ms, but wakes at ${alarmMs} ms`,
      );
    }
    radixForEach(after.requests, ({ requestId, retryAt }) => {
      if (retryAt > nowMs) return;
      throw new PropertyBroken(
        'nobody oversleeps',
        `node ${node}: request ${requestId} should have been tried again at ${retryAt} ms, it is ${nowMs} ms`,
      );
    });
  };

  const checkEffects = (
    node: NodeId,
    before: NodeState | undefined,
    state: NodeState,
    changed: readonly Changed[],
    events: readonly NodeEvent[],
    effects: readonly NodeEffect[],
    nowMs: number,
    thread?: ThreadTurn,
  ): void => {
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
    for (const wait of newReads(before?.values, state.values)) answers.waits(node, wait, turn);
    if (thread !== undefined) {
      for (const wait of thread.left.flatMap(valueReadsOf)) answers.waits(node, wait, turn);
      for (const answer of thread.passed) answers.passed(node, answer, turn);
    }

    for (const effect of effects) {
      if (effect.type === 'Send') {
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
      }
    }
  };

  return {
    started(node, boot, step: Step<NodeState, NodeEffect>, version) {
      running.set(node, step.state);
      limits.set(node, versions[version] as NodeLimits);
      // What was on its way to the disk when it crashed is not asked for any more.
      written[node] = [];
      const known = new Set<number>();
      radixForEach(step.state.groups, ({ raft }, id) => void (raft.term > 0 && known.add(id)));
      const startedMs = boot.now.monotonic;
      runs.set(node, {
        conducts: new Map(),
        quiescenceHistory: createQuiescenceHistory(),
        alarmsMs: [],
        known,
        startedMs,
      });
      // Stale reads that the node took while it checked its identity, and that still wait for the disk.
      radixForEach(step.state.requests, ({ token, requestId, operation }) =>
        answers.heard(node, { type: 'RequestReceived', token, request: { requestId, operation } }),
      );
      radixForEach(step.state.groups, ({ raft }, id) => checkRecovered(viewOf(node, id), raft));
      noteWritten(node, step.effects);
      for (const { state } of pages.wholeNodes([step])) values.started(node, state);
      clocks?.read(node, boot.now);
      contact.started(node, startedMs);
      const changed = changedGroups(undefined, step.state);
      checkGroups(changed, step.state, boot.now.monotonic);
      checkEffects(node, undefined, step.state, changed, [], step.effects, boot.now.monotonic);
      checkTimers(node, changed, step.state, step.effects, boot.now.monotonic, false);
    },
    stepped(node, before, turn: Turn<NodeEvent>, step: Step<NodeState, NodeEffect>) {
      running.set(node, step.state);
      const nowMs = turn.now.monotonic;
      const thread = settings.threadTurn?.();
      const isMain = thread === undefined || thread.thread === MAIN_THREAD;
      // Few groups hear something in one turn, so a list is faster than a map.
      const heard: HeardBy[] = [];
      let timerFired = false;
      for (const event of turn.events) {
        answers.heard(node, event);
        if (event.type === 'TimerFired') timerFired = true;
        if (event.type !== 'MessageReceived') continue;
        for (const { group: id, message } of inTermsOfRaft(event.message)) {
          const group = radixGet(before.groups, id);
          if (group === undefined) continue;
          coveragePoints.received(group.raft, message);
          leases?.heard(node, id, message);
          const known = heardBy(heard, id);
          if (known === undefined) heard.push({ id, messages: [{ from: event.from, message }] });
          else known.push({ from: event.from, message });
        }
      }
      checkPreVoteChangesNothing(node, before, turn, step.effects, thread);
      // A node that halts leaves everything as it stands.
      if (snapshots !== undefined && !step.state.halted)
        checkSnapshotWork(node, step.state, snapshots, thread);
      noteWritten(node, step.effects);
      values.stepped(node, step.state, step.effects, thread);
      checkChunksTaken(node, before, step.state, turn.events);
      checkPartsKept(node, before, step.state, step.effects);
      clocks?.read(node, turn.now);
      const purged: GroupState[] = [];
      const changed = changedGroups(before, step.state, purged);
      checkGroups(changed, step.state, nowMs, thread);
      for (const { known, group } of changed) if (known === undefined) replicas.created(group.raft);
      for (const { raft } of purged) {
        replicas.purged(historyOf(raft.group), raft);
        runs.get(node)?.conducts.delete(raft.group);
      }
      if (isMain) clocks?.checkNode(node, step.state);
      checkNodeBounds(node, before, step.state, limits.get(node) as NodeLimits, thread);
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
        const facts = { events: turn.events.length, timerFired, restartedMs };
        checkHeard(raftHistoryOf(node, id), known.raft, raft, messages, facts, nowMs, ofNode);
        leases?.checkVote(known.raft, raft);
        leases?.checkHolder(historyOf(id), raft, nowMs);
        checkTold(raft, messages);
      }
      checkEffects(node, before, step.state, changed, turn.events, step.effects, nowMs, thread);
      for (const { id, messages } of heard) {
        const raft = radixGet(step.state.groups, id)?.raft;
        if (raft === undefined) continue;
        noteLeaders(raftHistoryOf(node, id), raft, messages, nowMs);
        const only = turn.events.length === 1 ? messages[0] : undefined;
        const known = radixGet(before.groups, id)?.raft;
        if (only === undefined || known === undefined || step.state.halted) continue;
        checkTurnedAway(known, raft, only.from, only.message, () => saidTo(only.from, id, step));
      }
      checkTimers(node, changed, step.state, step.effects, nowMs, timerFired, thread);
      if (isMain) contact.stepped(node, turn, step.state, ofNode.electionTimeoutMs);
      if (isMain && !step.state.halted) {
        const { quiescenceHistory } = runs.get(node) as Run;
        checkQuiescenceHistory(quiescenceHistory, node, step.state, turn, ofNode.electionTimeoutMs, reach);
      }
      // A node that has halted says nothing any more, whatever is due.
      if (step.state.halted || (!timerFired && heard.length === 0)) return;
      const places = snapshots?.maxSnapshotsSending ?? Number.POSITIVE_INFINITY;
      const isSending = before.sending.length >= places || step.state.sending.length >= places;
      radixForEach(step.state.groups, ({ raft }, id) => {
        if (thread?.has(id) === false) return;
        const known = radixGet(before.groups, id)?.raft;
        if (timerFired && known !== undefined && heardBy(heard, id) === undefined)
          checkAsks(known, raft, nowMs, viewOf(node, id).purgedEnd);
        if (timerFired) checkLeadership(contextOf(id), raft, nowMs);
        if (timerFired) leases?.checkHolder(historyOf(id), raft, nowMs);
        const said = heardBy(heard, id) ?? NOTHING_HEARD;
        checkCare(raftHistoryOf(node, id), raft, said, timerFired, nowMs, ofNode, isSending);
      });
    },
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

/**
 * What a message says in the words of Raft, which knows snapshots only whole: a chunk is the word of a leader that has a
 * snapshot to give, an answer to one that of a follower that lives.
 */
function inTermsOfRaft(said: NodeMessage): ReturnType<typeof groupMessagesOf> {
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

/** What a node says to another one about a group: what a turn sends, and what waits until a write is durable. */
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

/** A message of a replica that was purged while the message waited for the disk. */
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
  else checkMessage(history, view, raft, to, message);
}

/** The groups that a step changed: the others cost nothing, however many there are. */
function changedGroups(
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

/** Replicas that applied the same entries are in the same state; a snapshot is the state that it claims to be. */
function checkApplied(history: GroupHistory, before: GroupState | undefined, after: GroupState): void {
  const { raft, partition } = after;
  if (before?.partition === partition && before.raft.snapshot === raft.snapshot) return;
  const broken = (property: string, detail: string): never => {
    throw new PropertyBroken(property, `group ${raft.group}, node ${raft.self}: ${detail}`);
  };
  const { applied, digest } = partition;
  if (before?.partition !== partition) {
    if (before !== undefined && applied < before.partition.applied) {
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
  if (snapshot !== undefined && snapshot !== before?.raft.snapshot) {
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

/** A turn applies all that is committed by its end, unless it waits for keys from the disk or goes on at once: what it left would wait for another event. */
function checkUpToDate(
  { raft, partition, alarmAt }: GroupState,
  { values, durableWrite }: NodeState,
  nowMs: number,
): void {
  if (partition.applied === raft.commit) return;
  const disk =
    values === undefined || partition.paged === undefined ? undefined : radixGet(values.groups, raft.group);
  if (
    disk !== undefined &&
    (disk.loading.root !== undefined || disk.readableFrom > durableWrite || (alarmAt ?? Infinity) <= nowMs)
  )
    return;
  throw new PropertyBroken(
    'what is committed is applied',
    `group ${raft.group}, node ${raft.self}: a turn ends with ${raft.commit} committed and ${partition.applied} applied`,
  );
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

/** Executes what is newly committed. */
function catchUp(
  reference: Reference,
  history: GroupHistory,
  window: number,
  transactions: TransactionRules,
  ranges: RangeRules,
): void {
  for (let index = reference.effects.length; index <= lastCommitted(history); index += 1) {
    const payload = history.committed[index]?.payload;
    const command = payload === undefined || payload.length === 0 ? undefined : decodeCommand(payload);
    if (command !== undefined && !command.ok) {
      throw new PropertyBroken(
        'commands can be read',
        `group ${reference.group}: index ${index}: ${command.reason}`,
      );
    }
    // A command that only reclaims, ticks or allows a checkpoint carries a read of the floor, in whichever partition.
    const isOwn =
      command?.value.operation.type === 'GetFloor' &&
      ((command.value.reclaim ?? command.value.tick) !== undefined ||
        command.value.requestId.startsWith('n:checkpoint-'));
    if (command !== undefined && !isOwn && !mayCommit(reference, command.value.operation, ranges)) {
      throw new PropertyBroken(
        'keys have one place',
        `group ${reference.group} has committed a write of ${nameIn(command.value.operation)}, which is not its own`,
      );
    }
    if (command !== undefined && 'ephemeral' in command.value.operation) {
      throw new PropertyBroken(
        'ephemeral things stay in memory',
        `group ${reference.group} has committed an ephemeral ${command.value.operation.type} at index ${index}`,
      );
    }
    execute(reference, command?.value, window);
    if (command === undefined) continue;
    transactions.executed(reference, index, command.value);
    ranges.executed(reference, index, command.value);
  }
}

/** A key of a registered space may reach any log. The reference knows whether it has an effect there. */
function mayCommit({ group, cluster }: Reference, operation: Operation, { spaces }: RangeRules): boolean {
  if (nameIn(operation) === ROSTER_KEY) return group === META_GROUP;
  const isOfRanges = group !== META_GROUP && 'key' in operation && spaces.has(keySpaceOf(operation.key));
  return isOfRanges || groupOfOperation(operation, cluster.pool) === group;
}

const WHOLE_CHECKPOINT_EVERY = 8;

/** What a replica and its snapshot hold is what the committed commands led to. */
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
    // A checkpoint is a state whose changes were compared step by step, so only some are compared as a whole.
    const isCheckpoint = before !== undefined && snapshot.index <= before.partition.applied;
    if (isCheckpoint && snapshot.index % WHOLE_CHECKPOINT_EVERY !== 0) return;
    compareAll(reference, raft.self, whole(snapshot.state));
  }
}

/** No follower is sent more at once than its window, and one append to find out whether any of them was lost. */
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

/** Being asked for a pre-vote leaves no trace on the disk. */
function checkPreVoteChangesNothing(
  node: NodeId,
  before: NodeState,
  turn: Turn<NodeEvent>,
  effects: readonly NodeEffect[],
  thread: ThreadTurn | undefined,
): void {
  const asksOnly =
    turn.events.length > 0 &&
    turn.events.every(
      (event) =>
        event.type === 'MessageReceived' &&
        event.message.type === 'Group' &&
        event.message.message.type === 'PreVoteRequest' &&
        // A leader proposes a tick that is due in whatever turn opens its group.
        turn.now.monotonic < (radixGet(before.groups, event.message.group)?.timing?.lead?.tickAt ?? Infinity),
    );
  if (!asksOnly) return;
  // A thread whose part of the memory has shrunk writes values and pages in whatever turn comes next.
  const isEviction = ({ changes }: Persist<Stored>): boolean =>
    thread !== undefined &&
    changes.every((change) => change.type === 'Put' && change.key.startsWith(COLD_PREFIX));
  if (effects.some((effect) => effect.type === 'Persist' && !isEviction(effect))) {
    throw new PropertyBroken(
      'a pre-vote changes nothing',
      `node ${node} wrote to its disk when asked for one`,
    );
  }
}
