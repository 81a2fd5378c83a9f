/**
 * The store as a system for the simulator: the nodes of `core/node`, their clients, and everything that must hold of them.
 */

import { isStateKey } from '../../core/actors/background-writer/journal.js';
import { isMuted } from '../../core/actors/identity/state.js';
import { radixGet } from '../../core/collections/radix-array.js';
import { nodeId, type NodeId } from '../../core/machine/units.js';
import type { NodeAnswer, NodeRequest } from '../../core/messages/admin.js';
import type { Stored } from '../../core/messages/disk.js';
import type { NodeMessage } from '../../core/messages/node-message.js';
import type { NodeMachine } from '../../core/node/host.js';
import { createNode } from '../../core/node/node.js';
import type { NodeState } from '../../core/node/state.js';
import { MAX_HISTORY } from '../../core/partition/key-entry.js';
import { DEFAULT_NODE_OPTIONS, type FullNodeOptions, type NodeOptions } from '../../core/settings/options.js';
import { checkLinearizable } from '../check/linearizability/check.js';
import { keyValueModel } from '../check/linearizability/key-value-model.js';
import { removingModel } from '../check/linearizability/removing-model.js';
import { conflictRows, explainCounterexample } from '../check/linearizability/report.js';
import { runSystem, type Report } from '../system/run.js';
import type { RunHooks, System } from '../system/system.js';
import type { TraceLine } from '../trace/record.js';
import { hashValue } from '../trace/state-hash.js';
import { startClients, type Clients } from '../workload/clients.js';
import { EPOCH_MS } from '../world/clock.js';
import { writtenRecords } from '../world/disk.js';
import { failureBy, nodesInUse } from '../world/world.js';
import { createBackupOperator } from './backups/operator.js';
import type { Reclaims } from './check/histories.js';
import { createKeyPages } from './check/key-pages.js';
import type { NodeObserver } from './check/node-observer.js';
import { createNodeRules } from './check/node-rules.js';
import { MUST_REACH } from './check/raft/coverage-points.js';
import type { Reference } from './check/reference.js';
import { createSpaceRules } from './check/space-rules.js';
import { watchStalls } from './check/stall-rules.js';
import { checkStamps, createStamps } from './check/stamps.js';
import { checkNothingLeft } from './check/value-rules.js';
import { checkWatches } from './check/watch-rules.js';
import { compactInTurn } from './compactions.js';
import { createForgetting, showMembers } from './identities.js';
import { clockSlackOf, keepsToDrift, wallSpreadOf } from './leases.js';
import { keyHistory, keyValueLoad, serviceHistory, type WorkInput, type WorkOutput } from './load.js';
import { hasManualTransaction } from './manual.js';
import { hearOrder, spaceReport, toCommand, watched, watchMembers } from './members.js';
import { bytesOf, kindOf } from './message-info.js';
import { ALARM } from './months/churn.js';
import { beginMonths } from './months/run-hooks.js';
import { isNoticed } from './older-copies.js';
import { FOCUSED_PROFILES, scenarioOf } from './profiles/profiles.js';
import { createRangeHooks } from './ranges/run-hooks.js';
import { checkConvergence, describeReplicas, hashFinal, isSettled, type NodeWorld } from './replicas.js';
import { checkServices } from './service-histories.js';
import type { KeyValueScenario, KeyValueSettings } from './settings.js';
import { smallerKeyValue } from './smaller.js';
import { stormScenario } from './storm.js';
import { createThreadedNode } from './threads/machine.js';
import { createThreadHooks } from './threads/run-hooks.js';
import { createRecorder } from './trace/node-notation.js';
import { clientEnvironmentOf } from './transactions/client-environment.js';
import { finalKeys } from './transactions/final.js';
import { checkTransactions } from './transactions/judge.js';
import { leftBehind } from './transactions/left.js';
import { createTransactionLoad, type TransactionLoad } from './transactions/load.js';
import { watchLockOwners } from './transactions/lock-owners.js';
import { createWatchers } from './watchers.js';

export type KeyValueSystem = System<
  KeyValueSettings,
  NodeState,
  NodeMessage,
  NodeRequest,
  NodeAnswer,
  Stored
>;
type NodeHooks = RunHooks<NodeState, NodeMessage, NodeRequest, NodeAnswer, Stored>;

export interface KeyValueRunOptions {
  /** Sees everything that happens, in addition to the rules. */
  readonly observer?: (nowUs: () => number) => NodeObserver;
  /** Other machines than ours, for trying changes against the same checks. */
  readonly machineOf?: (options: NodeOptions) => NodeMachine;
}

const ignore = (): void => undefined;
const NO_OBSERVER: NodeObserver = { started: ignore, stepped: ignore, synced: ignore, crashed: ignore };

/** A leader refuses to read at a time that is so far ahead of its clock. */
const MAX_AHEAD_MS = 10_000;

/** Runs one scenario of the store. */
export function run(scenario: KeyValueScenario, options: KeyValueRunOptions = {}): Report {
  const { observer, machineOf } = options;
  return runSystem(keyValueSystem(machineOf), scenario, observer === undefined ? {} : { observer });
}

/** A run with everything that its nodes did written down; slower. The report is the same as that of `run`. */
export function recordRun(
  scenario: KeyValueScenario,
  options: Omit<KeyValueRunOptions, 'observer'> = {},
): { readonly report: Report; readonly lines: readonly TraceLine[] } {
  const lines: TraceLine[] = [];
  const report = run(scenario, { ...options, observer: (nowUs) => createRecorder(lines, nowUs) });
  return { report, lines };
}

/** What the node of this number is told in a run. */
export function nodeOptionsOf({ nodes, settings }: KeyValueScenario, node: NodeId): FullNodeOptions {
  // A spare knows of nobody: it is told of the others by those who take it in.
  const voters = node > nodes ? [] : foundersOf(nodes);
  // Scenarios that are older than a setting say nothing of it. They run as they did then.
  return {
    ...DEFAULT_NODE_OPTIONS,
    hotRevisions: MAX_HISTORY,
    shortCommits: 0,
    detectLostLocks: 0,
    node,
    voters,
    partitions: settings.partitions,
    ...settings.node,
    ...(settings.months === true && { entities: { types: [ALARM] } }),
  };
}

export function reclaimsOf(options: FullNodeOptions): Reclaims {
  if (options.removeDeadEntriesAfterMs > 0) return 'entries';
  const { persistentRevisionRetentionCount: count, persistentRevisionRetentionAgeMs: ageMs } = options;
  return count > 0 || ageMs > 0 ? 'histories' : 'nothing';
}

function foundersOf(nodes: number): readonly NodeId[] {
  return Array.from({ length: nodes }, (_, i) => nodeId(i + 1));
}

/** Makes the store as a system. `makeMachine` replaces `createNode`, for instance to test a changed node. */
export function keyValueSystem(
  makeMachine: (options: NodeOptions) => NodeMachine = createNode,
): KeyValueSystem {
  return {
    name: 'key-value',
    storm: stormScenario,
    flavours: FOCUSED_PROFILES.map((name) => (seed) => scenarioOf(name, seed)),
    sometimes: MUST_REACH,
    parcels: { kindOf, bytesOf },
    isState: isStateKey,
    smaller: smallerKeyValue,
    leads: (state, group) => radixGet(state.groups, group)?.raft.role === 'leader',
    machineOf: (scenario) => (node, version) => {
      const options = { ...nodeOptionsOf(scenario, node), ...changesOf(scenario.settings, version) };
      const { threads } = scenario.settings;
      return threads === undefined ? makeMachine(options) : createThreadedNode(options, threads, makeMachine);
    },
    begin(scenario, context) {
      const { settings } = scenario;
      if (settings.months === true) return beginMonths(scenario, context);
      const stamps = createStamps();
      const pages = createKeyPages();
      const references: Reference[] = [];
      const watchers = createWatchers(scenario.seed, settings.partitions);
      const ranges = createRangeHooks(scenario, references, context);
      const threads = settings.threads && createThreadHooks(scenario, settings.threads, context);
      const backups =
        settings.backups === true ? createBackupOperator(scenario, references, context, threads) : undefined;
      let world: NodeWorld | undefined;
      let clients: Clients<WorkInput, WorkOutput> | undefined;
      let ownWork: TransactionLoad | undefined;
      const nodes = (): NodeWorld['nodes'] => (world === undefined ? [] : nodesInUse(world));
      const { minFreeDiskBytes } = nodeOptionsOf(scenario, nodeId(1));
      const space = createSpaceRules(minFreeDiskBytes, threads?.taken);
      const ofNodes = createNodeRules(
        {
          partitions: settings.partitions,
          retryWindow: settings.node.retryWindow,
          snapshots: settings.node,
          // Scenarios that are older than a setting say nothing of it.
          maxValueReads: (settings.node as Partial<NodeOptions>).maxValueReads,
          maxClockDriftPercent: settings.node.maxClockDriftPercent,
          clocks: settings.node.meta
            ? undefined
            : {
                voters: scenario.nodes,
                maxClockErrorMs: settings.node.maxClockErrorMs,
                slackMs: clockSlackOf(scenario),
              },
          isDiskLow: space.isLow,
          threadTurn: threads?.turn,
          leases: keepsToDrift(scenario) ? settings.node : undefined,
          versions: [0, 1].map((version) => ({ ...settings.node, ...changesOf(settings, version) })),
        },
        context,
        pages,
        references,
        ranges.rules,
      );
      const rules = threads?.show(ofNodes) ?? ofNodes;
      const founders = foundersOf(scenario.nodes);
      const isChecked = settings.node.checksIdentity === true;
      const forgetting = createForgetting();
      const watch = settings.node.meta ? watchMembers(founders, forgetting.holders) : undefined;
      const shown = isChecked ? showMembers(rules, context, forgetting) : rules;
      const ofDisks = watchStalls(watch === undefined ? shown : watched(shown, watch), settings.node);
      const members = ranges.around(space.watch(ofDisks));
      const { transactions: own } = settings;
      const owners = {
        nowUs: context.nowUs,
        nodes,
        orderly: own?.orderly === true,
        onlyScripts: own?.kind === 'scripts',
      };
      /** Whether everybody who may be asked has seen more of the member than is in these records. */
      const forgets = (node: number, records: ReadonlyMap<string, unknown>): boolean => {
        const id = nodeId(node);
        const all = world?.nodes ?? [];
        const lost = all.find((one) => one.id === id);
        const copy = records as ReadonlyMap<string, Stored>;
        if (lost === undefined || !isNoticed(nodeOptionsOf(scenario, id), all, lost, copy)) return false;
        forgetting.lose(lost.disk.durable);
        return true;
      };
      const observer = own === undefined ? members : watchLockOwners(members, owners);
      const withHostParts = (inner: NodeObserver): NodeObserver => {
        const withFeeds = watchers.around(inner);
        return backups?.around(withFeeds) ?? withFeeds;
      };
      const isLevel = (healed: readonly NodeId[]): boolean =>
        (watch === undefined
          ? isSettled(nodes(), healed, settings.partitions)
          : ranges.unsettled(nodes(), healed) === undefined) &&
        (ownWork === undefined || leftBehind(nodes(), healed, context.nowUs()) === undefined);
      const hooks: NodeHooks = {
        observer: threads?.around(observer, withHostParts(NO_OBSERVER)) ?? withHostParts(observer),
        orders: {
          toRequest: (wish) => ({ admin: toCommand(wish) }),
          hear: hearOrder,
          electorates: (wishes) =>
            isChecked && !forgetting.isFounded(founders)
              ? founders.map((node) => [node])
              : [
                  ...(watch?.electorates(wishes) ?? [founders]),
                  ...ranges.electorates().map(forgetting.holders),
                ],
          ...(isChecked ? { forgets } : {}),
        },
        reportSpace: spaceReport,
        startClients(opened) {
          world = opened;
          const { transactions } = settings;
          if (transactions !== undefined) {
            ownWork = createTransactionLoad(
              clientEnvironmentOf(opened, scenario, context),
              transactions,
              settings.node.shortCommits === 1,
            );
          }
          const perform = ownWork?.perform;
          const mayBeAhead = settings.ranges !== undefined && wallSpreadOf(scenario) > MAX_AHEAD_MS;
          clients = startClients(
            opened,
            scenario.workload,
            keyValueLoad(
              settings,
              stamps,
              perform,
              mayBeAhead,
              () => EPOCH_MS + Math.floor(context.nowUs() / 1_000),
            ),
          );
          threads?.start(opened, (healed) => hooks.unfinished() === 0 && isLevel(healed));
          backups?.start(opened);
          if (settings.erases === true) compactInTurn(opened, scenario.calm.atMs);
          ranges.start(opened);
        },
        unfinished: () => (clients?.unfinished ?? 0) + (backups?.unfinished() ?? 0),
        settled: (healed) => threads?.unsettled(healed) === undefined && isLevel(healed),
        describe: (healed) => {
          const why = watch === undefined ? undefined : ranges.unsettled(nodes(), healed);
          const left = ownWork === undefined ? undefined : leftBehind(nodes(), healed, context.nowUs());
          return [why, left, threads?.unsettled(healed), describeReplicas(nodes(), healed)]
            .filter((words) => words !== undefined)
            .join('; ');
        },
        judge() {
          const history = clients?.history ?? [];
          const whole = pages.wholeNodes(nodes());
          const clocks = { keepToDrift: keepsToDrift(scenario), mayDifferMs: wallSpreadOf(scenario) };
          // Where too much was destroyed, what the replicas that are left hold is not all that was committed (seed 16169).
          const final = scenario.expect === 'refusal' ? [] : finalKeys(whole, references);
          const reclaims = reclaimsOf(nodeOptionsOf(scenario, nodeId(1)));
          const failure =
            failureBy(() => checkConvergence(whole), context.nowUs()) ??
            failureBy(() => checkRecords(whole), context.nowUs()) ??
            failureBy(() => ranges.checkPurged(whole), context.nowUs()) ??
            failureBy(() => checkStamps(stamps), context.nowUs()) ??
            failureBy(() => checkServices(serviceHistory(history), clocks, reclaims), context.nowUs()) ??
            failureBy(
              () => checkTransactions(ownWork?.attempts ?? [], final, context.nowUs()),
              context.nowUs(),
            ) ??
            failureBy(() => backups?.check(), context.nowUs());
          if (failure !== undefined) return { verdict: 'invalid', failure };
          const complete = keyHistory(history).filter(({ key }) => !hasManualTransaction(scenario, key));
          const checked = checkLinearizable(
            reclaims === 'entries' ? removingModel : keyValueModel,
            complete,
            {
              maxSteps: scenario.budgets.maxCheckSteps,
            },
          );
          const { verdict } = checked;
          if (verdict !== 'invalid') {
            const ofWatches = failureBy(() => checkWatches(watchers.finish(), references), context.nowUs());
            return { verdict: ofWatches === undefined ? verdict : 'invalid', failure: ofWatches };
          }
          const detail = explainCounterexample(checked);
          return {
            verdict,
            failure: {
              property: 'linearizability',
              detail,
              atUs: context.nowUs(),
              operations: conflictRows(checked),
            },
          };
        },
        checked() {
          const history = clients?.history.filter(({ answeredAt }) => answeredAt !== undefined) ?? [];
          // The profile decides what clients do, so a check without input is no gap.
          return {
            invariants: true,
            ...(keyHistory(history).length > 0 && { 'linearizability and watches': true }),
            ...(serviceHistory(history).length > 0 && { services: true }),
            ...((ownWork?.attempts.length ?? 0) > 0 && { transactions: true }),
            ...(backups !== undefined && { backups: true }),
          };
        },
        operations: () => ({
          asked: (clients?.history.length ?? 0) + (ownWork?.attempts.length ?? 0),
          answered:
            (clients?.history.filter(({ answeredAt }) => answeredAt !== undefined).length ?? 0) +
            (ownWork?.attempts.filter(({ ending }) => ending !== 'unknown').length ?? 0),
        }),
        finalHash: () => hashValue(pages.wholeNodes(nodes()).map(({ state }) => hashFinal(state))),
      };
      return hooks;
    },
  };
}

/** Version 1 is a node after a change of its settings: other timeouts and sizes than the rest, and the same promises. */
function changesOf({ node }: KeyValueSettings, version: number): Partial<NodeOptions> {
  if (version === 0) return {};
  return {
    electionTimeoutMs: node.electionTimeoutMs * 2,
    maxInflightAppends: node.maxInflightAppends + 1,
    maxAppendBytes: 300,
    snapshotEveryEntries: 11,
    keepEntries: 5,
  };
}

/** Of separated values, no disk holds more than its node may need. */
function checkRecords(nodes: NodeWorld['nodes']): void {
  for (const { id, state, disk } of nodes) {
    if (state !== undefined && !state.halted && !isMuted(state))
      checkNothingLeft(id, state, writtenRecords(disk));
  }
}
