/** The clients, operators and rules of one run of the store. */

import { nodeId, type NodeId } from '../../core/machine/units.js';
import type { Stored } from '../../core/messages/disk.js';
import type { RunContext } from '../system/system.js';
import { hashValue } from '../trace/state-hash.js';
import { startClients, type StartedClients } from '../workload/clients.js';
import { EPOCH_MS } from '../world/clock.js';
import { nodesInUse } from '../world/state.js';
import { createBackupOperator } from './backups/operator.js';
import { modelOfStore } from './backups/rules.js';
import { damageLeft, startBitFlips } from './bit-flips.js';
import { createHeapRules } from './check/heap-rules.js';
import { createKeyPages } from './check/key-pages.js';
import { createDateRules } from './check/date-rules.js';
import type { NodeObserver } from './check/node-observer.js';
import { createNodeRules } from './check/node-rules.js';
import type { Reference } from './check/reference.js';
import { watchRightClocks } from './check/right-clocks.js';
import { createSpaceRules } from './check/space-rules.js';
import { watchStalls } from './check/stall-rules.js';
import { withoutDetours } from './detours.js';
import { createStamps } from './check/stamps.js';
import { changePoliciesInTurn, compactInTurn } from './compactions.js';
import { judgeRun, type NodeHooks } from './final-checks.js';
import { createForgetting, showMembers } from './identities.js';
import { lastingHooksOf } from './lasting-faults.js';
import { wallSpreadOf } from './leases.js';
import { keyHistory, keyValueLoad, serviceHistory, type WorkInput, type WorkOutput } from './load.js';
import { heapReport, hearOrder, spaceReport, toCommand, watched, watchMembers } from './members.js';
import { foundersOf, nodeOptionsOf, ruleSettingsOf } from './node-options.js';
import { isNoticed } from './older-copies.js';
import { finalizingUpgrade } from './pending-upgrade.js';
import { createRangeHooks } from './ranges/run-hooks.js';
import { describeReplicas, hashFinal, isSettled, type NodeWorld } from './replicas.js';
import type { KeyValueScenario } from './settings.js';
import { startSideClients, type SideClients } from './side-clients/side-clients.js';
import type { CommitStep } from './strike-settings.js';
import { armStrikes, type AtStep } from './strikes.js';
import { createThreadHooks } from './threads/run-hooks.js';
import { clientEnvironmentOf } from './transactions/client-environment.js';
import { tellingCommitSteps } from './transactions/commit-strikes.js';
import { leftBehind } from './transactions/left.js';
import { createTransactionLoad, type TransactionLoad } from './transactions/load.js';
import { watchLockOwners } from './transactions/lock-owners.js';
import { createWatchers } from './watchers.js';

const ignore = (): void => undefined;
const NO_OBSERVER: NodeObserver = { started: ignore, stepped: ignore, synced: ignore, crashed: ignore };

/** A leader refuses a read whose timestamp is this far ahead of its clock. */
const MAX_AHEAD_MS = 10_000;

export function beginRun(scenario: KeyValueScenario, context: RunContext): NodeHooks {
  const { settings } = scenario;
  const stamps = createStamps();
  const pages = createKeyPages();
  const references: Reference[] = [];
  const watchers = createWatchers(scenario.seed, settings.partitions);
  const ranges = createRangeHooks(scenario, references, context);
  const threads = settings.threads && createThreadHooks(scenario, settings.threads, context);
  const backups =
    settings.backups === true
      ? createBackupOperator(scenario, modelOfStore(references), context, threads)
      : undefined;
  let world: NodeWorld | undefined;
  let clients: StartedClients<WorkInput, WorkOutput> | undefined;
  let ownWork: TransactionLoad | undefined;
  let side: SideClients = { history: [], replaced: new Set(), unfinished: 0 };
  let strikeCommit: AtStep<CommitStep> | undefined;
  const nodes = (): NodeWorld['nodes'] => (world === undefined ? [] : nodesInUse(world));
  const { minFreeDiskBytes } = nodeOptionsOf(scenario, nodeId(1));
  const space = createSpaceRules(minFreeDiskBytes, threads?.taken);
  const heaps = createHeapRules(threads !== undefined);
  const isFull = (): boolean => space.isLow() || heaps.mayRefuse();
  const dates = createDateRules(scenario.nodes, scenario.settings.node, context.nowUs);
  const ofNodes = createNodeRules(
    { ...ruleSettingsOf(scenario), dates, isDiskLow: isFull, threadTurn: threads?.turn },
    context,
    pages,
    references,
    ranges.rules,
  );
  const rules = withoutDetours(threads?.show(ofNodes) ?? ofNodes, context.reach);
  const founders = foundersOf(scenario.nodes);
  const isChecked = settings.node.checksIdentity === true;
  const forgetting = createForgetting();
  const watch = settings.node.meta ? watchMembers(founders, forgetting.holders) : undefined;
  const shown = isChecked ? showMembers(rules, context, forgetting) : rules;
  const ofDisks = watchStalls(watch === undefined ? shown : watched(shown, watch), settings.node);
  const members = ranges.around(space.watch(watchRightClocks(heaps.watch(ofDisks), scenario)));
  const { transactions: own } = settings;
  const owners = {
    nowUs: context.nowUs,
    nodes,
    orderly: own?.orderly === true,
    onlyScripts: own?.kind === 'scripts',
  };
  /**
   * Decides whether a fault may replace the node's disk with these records (an older copy, or none), and if so records the loss.
   * That is allowed only if the cluster will certainly detect it.
   */
  const forgets = (node: number, records: ReadonlyMap<string, unknown>): boolean => {
    const id = nodeId(node);
    const all = world?.nodes ?? [];
    const lost = all.find((one) => one.id === id);
    const copy = records as ReadonlyMap<string, Stored>;
    if (lost === undefined || !isNoticed(nodeOptionsOf(scenario, id), all, lost, copy)) return false;
    forgetting.lose(lost.disk.durable);
    return true;
  };
  const checks = own === undefined ? members : watchLockOwners(members, owners);
  const observer =
    settings.commitStrikes === undefined
      ? checks
      : tellingCommitSteps(checks, (...step) => strikeCommit?.(...step));
  const withHostParts = (inner: NodeObserver): NodeObserver => {
    const withFeeds = watchers.around(inner);
    return backups?.around(withFeeds) ?? withFeeds;
  };
  const damage = (): string | undefined => settings.bitFlips && damageLeft(nodes());
  const left = (healed: readonly NodeId[]): string | undefined =>
    (own ?? settings.sideClients) && leftBehind(nodes(), healed, context.nowUs());
  const isLevel = (healed: readonly NodeId[]): boolean =>
    (watch === undefined
      ? isSettled(nodes(), healed, settings.partitions)
      : ranges.unsettled(nodes(), healed) === undefined) &&
    damage() === undefined &&
    left(healed) === undefined;
  const hooks: NodeHooks = {
    observer: threads?.around(observer, withHostParts(NO_OBSERVER)) ?? withHostParts(observer),
    orders: {
      toRequest: (wish) => ({ admin: toCommand(wish) }),
      hear: hearOrder,
      electorates: (wishes) =>
        isChecked &&
        !forgetting.isFounded(founders, (node) => world?.nodes.find(({ id }) => id === node)?.disk.durable)
          ? founders.map((node) => [node])
          : [...(watch?.electorates(wishes) ?? [founders]), ...ranges.electorates().map(forgetting.holders)],
      ...(isChecked ? { forgets } : {}),
    },
    lasting: lastingHooksOf(
      scenario,
      () => world as NodeWorld,
      () => clients?.further,
    ),
    reportSpace: settings.fillsHeaps === true ? heapReport : spaceReport,
    startClients(opened) {
      world = opened;
      const { transactions } = settings;
      if (transactions !== undefined) {
        ownWork = createTransactionLoad(
          clientEnvironmentOf(opened, scenario, context),
          transactions,
          settings,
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
      if (settings.policies === true)
        changePoliciesInTurn(opened, scenario.calm.atMs, () =>
          references.slice(1).flatMap((reference) => [...(reference?.keys.keys() ?? [])]),
        );
      if (settings.bitFlips !== undefined) startBitFlips(opened, scenario, settings.bitFlips);
      ranges.start(opened);
      strikeCommit = armStrikes(opened, settings.commitStrikes ?? [], context);
      side = startSideClients(opened, scenario, context, ranges.rules.copying);
    },
    unfinished: () => (clients?.unfinished ?? 0) + (backups?.unfinished() ?? 0) + side.unfinished,
    settled: (healed) => threads?.unsettled(healed) === undefined && isLevel(healed),
    describe: (healed) => {
      const why = watch === undefined ? undefined : ranges.unsettled(nodes(), healed);
      return [damage(), why, left(healed), threads?.unsettled(healed), describeReplicas(nodes(), healed)]
        .filter((words) => words !== undefined)
        .join('; ');
    },
    judge: () =>
      judgeRun(scenario, context, {
        history: clients?.history ?? [],
        attempts: ownWork?.attempts ?? [],
        observed: side.history,
        dates,
        whole: pages.wholeNodes(nodes()),
        references,
        stamps,
        ranges,
        backups,
        watchers,
      }),
    checked() {
      const history = clients?.history.filter(({ answeredAt }) => answeredAt !== undefined) ?? [];
      // Report only the checks that had something to check. A scenario may have no transactions, for example, and that is no gap
      // in the checks.
      return {
        invariants: true,
        ...(keyHistory(history).length > 0 && { 'linearizability and watches': true }),
        ...(serviceHistory(history).length > 0 && { services: true }),
        ...((ownWork?.attempts.length ?? 0) > 0 && { transactions: true }),
        ...(side.history.some(({ outcome }) => outcome === 'committed') && { 'what clients saw': true }),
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
  return finalizingUpgrade(hooks, scenario, context);
}
