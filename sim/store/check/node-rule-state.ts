/** The state that the rules for the store's nodes keep during a run. */

import { radixGet } from '../../../core/collections/radix-array.js';
import type { NodeEffect } from '../../../core/node/host.js';
import type { GroupState, NodeState } from '../../../core/node/state.js';
import type { PartitionState } from '../../../core/partition/partition.js';
import { RETRY_WINDOW } from '../../../core/operations/default-bounds.js';
import { META_GROUP } from '../../../core/placement/roster.js';
import type { RaftState } from '../../../core/raft/state.js';
import { NODE_TUNING } from '../../../core/settings/tuning.js';
import type { Pause } from '../../../core/raft/pause.js';
import type { RunContext } from '../../system/system.js';
import { createAnswerRules, type AnswerRules } from './answers.js';
import { createClockRules, type ClockLimits, type ClockRules } from './clock-rules.js';
import { createEndRules, type EndRules } from './end-rules.js';
import type { DateRules } from './date-rules.js';
import { createExpiryRules, type ExpiryRules } from './expiry-rules.js';
import type { KeyPages } from './key-pages.js';
import { createLeadRules, type LeadRules } from './lead-rules.js';
import { boundsOf, type Bounds } from './limit-rules.js';
import { createCoveragePoints, type CoveragePoints } from './raft/coverage-points.js';
import { createDurableView, noteChange, type DurableView } from './raft/durable-view.js';
import { createGroupHistory, lastCommitted, type GroupHistory } from './raft/group-history.js';
import { createLeaseRules, type LeaseRules } from './raft/lease-rules.js';
import type { QuiescenceHistory } from './raft/quiescence.js';
import { createRaftHistory, type RaftHistory } from './raft/raft-history.js';
import type { GroupLimits, StateContext } from './raft/state-rules.js';
import { copyOfView } from './raft/written-view.js';
import type { RangeRules } from './range-rules.js';
import { createReachRules, type ReachRules } from './reach-rules.js';
import { createReference, type Reference } from './reference.js';
import { createReplicaRules, type ReplicaRules } from './replica-rules.js';
import type { SnapshotLimits } from './snapshot-rules.js';
import type { ThreadTurn } from './thread-turn.js';
import { createTransactionRules, type TransactionRules } from './transaction-rules.js';
import { createValueRules, type ValueRules } from './value-rules.js';

export type NodeLimits = GroupLimits & Bounds & { readonly expirySweepMs?: number };

export interface RuleSettings {
  readonly partitions: number;
  /** The settings of the nodes, by the version of their machine. */
  readonly versions: readonly NodeLimits[];
  /** See `NodeOptions`. */
  readonly retryWindow?: number;
  readonly snapshots?: SnapshotLimits;
  readonly maxValueReads?: number | undefined;
  /** The lower of the two limits on snapshot holds. */
  readonly maxHolds?: number;
  /** See `NodeOptions`. */
  readonly maxClockDriftPercent: number;
  readonly clocks?: ClockLimits | undefined;
  /** If absent, no key may end by its date. */
  readonly dates?: DateRules | undefined;
  /** Whether the disk of the node whose turn it is has little free space, or it knows of a full heap; absent for never. */
  readonly isDiskLow?: () => boolean;
  /** For nodes with threads: the turn that is being checked. Its states include the groups of all threads. */
  readonly threadTurn?: (() => ThreadTurn) | undefined;
  /** The assumptions of leases. Absent if the clocks break them, or if that was not checked. */
  readonly leases?: { readonly leaseMs: number; readonly maxClockDriftPercent: number } | undefined;
}

/** Copies the limits into an object with fixed fields. V8 reads objects of one shape faster, and the rules read these in every step. */
function nodeLimitsOf(given: NodeLimits): NodeLimits {
  const {
    maxPromotionLag = Infinity,
    maxInflightAppends,
    maxInflightBytes,
    electionTimeoutMs,
    heartbeatIntervalMs,
    expirySweepMs = NODE_TUNING.expirySweepMs.default,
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

/** A group that a step changed. `known` is its state before the step. */
export interface Changed {
  readonly id: number;
  readonly known: GroupState | undefined;
  readonly group: GroupState;
}

/** The rules' record of a node from one start to the next crash. */
export interface Run {
  readonly raftHistories: Map<number, RaftHistory>;
  readonly quiescenceHistory: QuiescenceHistory;
  /** When the timer of each thread is due. */
  readonly alarmsMs: (number | undefined)[];
  /** By group: the newest pause of the threads that it has left. It keeps that grace until its next heartbeat. */
  readonly earlierPauses: Map<number, Pause>;
  /** The groups that the node was in before this start. */
  readonly known: ReadonlySet<number>;
  readonly startedMs: number;
}

/** All state that the checks of the nodes keep during a run, including the checkers of single topics such as leases and clocks. */
export interface NodeRuleState {
  readonly settings: RuleSettings;
  readonly retryWindow: number;
  readonly versions: readonly NodeLimits[];
  readonly snapshots: SnapshotLimits | undefined;
  readonly reach: (feature: string) => void;
  readonly pages: KeyPages;
  readonly ranges: RangeRules;
  /** By node and group: the contents of the disk once all issued writes are durable. */
  readonly written: DurableView[][];
  readonly running: Map<number, NodeState>;
  readonly limits: Map<number, NodeLimits>;
  readonly runs: Map<number, Run>;
  readonly coveragePoints: CoveragePoints;
  readonly leases: LeaseRules | undefined;
  readonly contact: ReachRules;
  readonly ends: EndRules;
  readonly clocks: ClockRules | undefined;
  readonly answers: AnswerRules;
  readonly expiries: ExpiryRules;
  readonly transactions: TransactionRules;
  readonly values: ValueRules;
  readonly keeping: LeadRules;
  readonly replicas: ReplicaRules;
  readonly historyOf: (group: number) => GroupHistory;
  readonly viewOf: (node: number, group: number) => DurableView;
  readonly writtenOf: (node: number, group: number) => DurableView;
  readonly noteWritten: (node: number, effects: readonly NodeEffect[]) => void;
  readonly referenceOf: (group: number) => Reference;
  readonly raftHistoryOf: (node: number, group: number) => RaftHistory;
  readonly contextOf: (group: number) => StateContext;
}

export function createNodeRuleState(
  settings: RuleSettings,
  context: RunContext,
  pages: KeyPages,
  references: Reference[],
  ranges: RangeRules,
): NodeRuleState {
  const { partitions, retryWindow = RETRY_WINDOW } = settings;
  const versions = settings.versions.map(nodeLimitsOf);
  const snapshots = settings.snapshots && snapshotLimitsOf(settings.snapshots);
  const reach = (feature: string): void => context.reach(feature);
  const coveragePoints = createCoveragePoints(reach);
  // These are indexed by group, or by node and group. The ids are small, so they are arrays.
  const histories: GroupHistory[] = [];
  const views: DurableView[][] = [];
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
    const { raftHistories } = runs.get(node) as Run;
    let raftHistory = raftHistories.get(group);
    if (raftHistory === undefined) raftHistories.set(group, (raftHistory = createRaftHistory()));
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
    maxHolds: settings.maxHolds ?? NODE_TUNING.maxHolds.default,
    referenceOf,
    ranges,
    lastCommitted: (group) => lastCommitted(historyOf(group)),
    trustsLeases: leases !== undefined,
    isDiskLow: () => settings.isDiskLow?.() === true,
    refusedForSpace: new Set(),
    shown: (node, group, operation, shown) => ends.checkShown(node, referenceOf(group), operation, shown),
    reach,
  });
  const expiries = createExpiryRules(
    leases !== undefined,
    settings.maxClockDriftPercent,
    () => context.nowUs(),
    reach,
    settings.dates,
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

  return {
    settings,
    retryWindow,
    versions,
    snapshots,
    reach,
    pages,
    ranges,
    written,
    running,
    limits,
    runs,
    coveragePoints,
    leases,
    contact,
    ends,
    clocks,
    answers,
    expiries,
    transactions,
    values,
    keeping,
    replicas,
    historyOf,
    viewOf,
    writtenOf,
    noteWritten,
    referenceOf,
    raftHistoryOf,
    contextOf,
  };
}
