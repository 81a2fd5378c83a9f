/**
 * A cluster that an earlier release created, whose nodes are upgraded and downgraded under faults. It has the clients and the checks of
 * histories of our own system. The rules about single steps (`check/node-rules.ts`) describe the current code, so they are left out.
 */

import { radixGet } from '../../../core/collections/radix-array.js';
import type { StoredRecord } from '../../../core/machine/machine.js';
import { emptyOrderedMap } from '../../../core/collections/ordered-map.js';
import { nodeId, type NodeId } from '../../../core/machine/units.js';
import type { NodeAnswer, NodeRequest } from '../../../core/messages/admin.js';
import type { Stored } from '../../../core/messages/disk.js';
import type { NodeMessage } from '../../../core/messages/node-message.js';
import type { NodeMachine } from '../../../core/node/host.js';
import { createNode } from '../../../core/node/node.js';
import type { NodeState } from '../../../core/node/state.js';
import type { NodeOptions } from '../../../core/settings/options.js';
import {
  CLUSTER_VERSION,
  CLUSTER_VERSION_RECORD,
  PREVIOUS_VERSION,
  versionInUse,
  type ClusterVersion,
} from '../../../core/versions/cluster-version.js';
import { convertedVersion } from '../../../core/versions/migrations/converted-version.js';
import { checkLinearizable } from '../../../sim/check/linearizability/check.js';
import { keyValueModel } from '../../../sim/check/linearizability/key-value-model.js';
import { removingModel } from '../../../sim/check/linearizability/removing-model.js';
import { explainCounterexample } from '../../../sim/check/linearizability/report.js';
import { createStamps } from '../../../sim/store/check/stamps.js';
import { keepsToDrift, wallSpreadOf } from '../../../sim/store/leases.js';
import {
  keyHistory,
  keyValueLoad,
  serviceHistory,
  type WorkInput,
  type WorkOutput,
} from '../../../sim/store/load.js';
import { hearOrder, toCommand, unsettled, watched, watchMembers } from '../../../sim/store/members.js';
import { bytesOf, kindOf } from '../../../sim/store/message-info.js';
import { nodeOptionsOf, reclaimsOf } from '../../../sim/store/node-options.js';
import type { NodeWorld } from '../../../sim/store/replicas.js';
import { checkServices } from '../../../sim/store/service-histories.js';
import { clientEnvironmentOf } from '../../../sim/store/transactions/client-environment.js';
import { finalKeys } from '../../../sim/store/transactions/final.js';
import { checkTransactions } from '../../../sim/store/transactions/judge.js';
import { leftBehind } from '../../../sim/store/transactions/left.js';
import { createTransactionLoad, type TransactionLoad } from '../../../sim/store/transactions/load.js';
import type { RunContext, RunHooks, System } from '../../../sim/system/system.js';
import { hashValue } from '../../../sim/trace/state-hash.js';
import { startClients, type Clients } from '../../../sim/workload/clients.js';
import { ask } from '../../../sim/world/client-link.js';
import { callAt, failureBy, nodesInUse } from '../../../sim/world/state.js';
import { isOfRelease, releaseNode, type Release } from './release.js';
import { createUpgradeRules, REACHED } from './rules.js';
import { Program, upgradeScenario, type UpgradeScenario, type UpgradeSettings } from './scenario.js';

export type UpgradeSystem = System<UpgradeSettings, NodeState, NodeMessage, NodeRequest, NodeAnswer, Stored>;

const MS = 1_000;
const FINALIZE_EVERY_MS = 700;

export function upgradeSystem(release: Release): UpgradeSystem {
  return {
    name: 'upgrades',
    storm: (seed) => upgradeScenario(seed, release.newestVersion),
    sometimes:
      release.newestVersion < PREVIOUS_VERSION
        ? [REACHED.converted, REACHED.finalized]
        : Object.values(REACHED).filter((what) => what !== REACHED.converted),
    parcels: { kindOf, bytesOf },
    leads: (state, group) => radixGet(state.groups, group)?.raft.role === 'leader',
    machineOf(scenario) {
      const cluster: Versions = {
        beginsAt: scenario.settings.beginsAt,
        ofFolders: new Map(),
        inUse: new Map(),
      };
      return (node, program) => machineOf(release, nodeOptionsOf(scenario, node), program, cluster);
    },
    begin: (scenario, context) => begin(release, scenario, context),
  };
}

/** The state of a server outside its machine. */
interface Versions {
  readonly beginsAt: number;
  /** By node: the cluster version at which its folder began, and the one that it used last. */
  readonly ofFolders: Map<NodeId, number>;
  readonly inUse: Map<NodeId, number>;
}

/**
 * The folder decides with the program, as on a server; for an empty folder, the other nodes do. The release refuses a folder of a later
 * format, and the operator then starts the current code.
 */
function machineOf(release: Release, options: NodeOptions, program: number, cluster: Versions): NodeMachine {
  const { node } = options;
  const { beginsAt, ofFolders, inUse } = cluster;
  const newest = program === Program.release ? release.newestVersion : CLUSTER_VERSION;
  const machines = new Map<string, NodeMachine>();

  function machineFor(isRelease: boolean): NodeMachine {
    const ofFolder = ofFolders.get(node) ?? beginsAt;
    const clusterVersion = (isRelease ? ofFolder : Math.max(ofFolder, PREVIOUS_VERSION)) as ClusterVersion;
    const name = `${isRelease} ${clusterVersion}`;
    const own = { ...options, clusterVersion };
    const machine = machines.get(name) ?? (isRelease ? releaseNode(release, own) : createNode(own));
    machines.set(name, machine);
    return machine;
  }

  return {
    start(boot) {
      // A founder at the first version never loses its folder: it is empty only before the first write.
      if (boot.stored.length === 0 && (beginsAt > 1 || options.voters.length === 0)) {
        const others = [...inUse].filter(([other]) => other !== node).map(([, version]) => version);
        ofFolders.set(node, Math.min(newest, ...(others.length > 0 ? others : [beginsAt])));
      }
      const stored = boot.stored.map(({ value }) => (value.type === 'ClusterVersion' ? value.version : 0));
      const version = stored.reduce((a, b) => Math.max(a, b), ofFolders.get(node) ?? beginsAt);
      if (program === Program.release && version <= newest) return machineFor(true).start(boot);
      return machineFor(false).start({
        ...boot,
        stored: converted(ofFolders.get(node) ?? beginsAt, boot.stored),
      });
    },
    step(state, turn) {
      inUse.set(node, versionOf(release, state));
      return machineFor(isOfRelease(state)).step(state, turn);
    },
    mayWait: (state, event) => machineFor(isOfRelease(state)).mayWait?.(state, event) === true,
  };
}

/** The records as the storage gives them to the current code. */
function converted(
  ofFolder: number,
  stored: readonly StoredRecord<Stored>[],
): readonly StoredRecord<Stored>[] {
  const earlier = stored.map(({ value }) => value).find((value) => value.type === 'ClusterVersion');
  const value = convertedVersion(ofFolder, earlier);
  if (value === undefined) return stored;
  return [
    { key: CLUSTER_VERSION_RECORD, value },
    ...stored.filter(({ key }) => key !== CLUSTER_VERSION_RECORD),
  ];
}

function versionOf({ newestVersion }: Release, state: NodeState): number {
  if (!isOfRelease(state)) return versionInUse(state.membership);
  return state.membership.upgrade?.phase === 'pending'
    ? (state.membership.upgrade.version ?? 1)
    : newestVersion;
}

/** A node of an earlier release has no transactions that wait for a shared commit, and its scripts claim no keys. */
function withNewFields(node: NodeWorld['nodes'][number]): NodeWorld['nodes'][number] {
  if (node.state === undefined || !isOfRelease(node.state)) return node;
  const { coordination, scripts } = node.state;
  const added = {
    ...(coordination && { coordination: { ...coordination, arrived: [] } }),
    ...(scripts && { scripts: { ...scripts, claims: emptyOrderedMap<never>() } }),
  };
  return { ...node, state: { ...node.state, ...added } };
}

function begin(
  release: Release,
  scenario: UpgradeScenario,
  context: RunContext,
): RunHooks<NodeState, NodeMessage, NodeRequest, NodeAnswer, Stored> {
  const { settings } = scenario;
  const rules = createUpgradeRules(release, context);
  const members = watchMembers(Array.from({ length: scenario.nodes }, (_, i) => i + 1));
  const groups = Array.from({ length: settings.partitions + 1 }, (_, group) => group);
  let world: NodeWorld | undefined;
  let clients: Clients<WorkInput, WorkOutput> | undefined;
  let transactions: TransactionLoad | undefined;
  let isFinalizing = settings.finalizeAtMs !== undefined;
  // Where members change, one of them may be stopped for good before it is removed. Then the refusal is right.
  const mustFinalize = (scenario.spares ?? 0) === 0;
  const nodes = (): NodeWorld['nodes'] => (world === undefined ? [] : nodesInUse(world));

  const whatIsLeft = (healed: readonly NodeId[]): string | undefined =>
    unsettled(nodes(), healed, groups) ?? leftBehind(nodes().map(withNewFields), healed, context.nowUs());

  function finalize(opened: NodeWorld, attempt: number): void {
    if (!isFinalizing) return;
    const { id, state } = nodes()[attempt % nodes().length] as NodeWorld['nodes'][number];
    // The command passes over nodes of the release.
    if (state !== undefined && !isOfRelease(state)) {
      ask(opened, id, { admin: { type: 'FinalizeUpgrade' } }, (answer) => {
        if (hearOrder(answer) !== 'done') return;
        isFinalizing = false;
        context.reach(REACHED.finalized);
      });
    }
    callAt(opened, opened.nowUs + FINALIZE_EVERY_MS * MS, () => finalize(opened, attempt + 1));
  }

  return {
    observer: watched(rules.observer, members),
    orders: {
      toRequest: (wish) => ({ admin: toCommand(wish) }),
      hear: hearOrder,
      electorates: members.electorates,
    },
    startClients(opened) {
      world = opened;
      const front = clientEnvironmentOf(opened, scenario, context);
      transactions =
        settings.transactions &&
        createTransactionLoad(front, settings.transactions, {
          partitions: settings.partitions,
          node: settings.node,
        });
      clients = startClients(opened, scenario.workload, {
        ...keyValueLoad(settings, createStamps(), transactions?.perform),
        // Earlier releases ignore marks, and so does this one until the upgrade is finalized.
        ...(settings.tinyLimits?.includes('retryWindow') === true && { mayAskAgain: false }),
      });
      if (settings.finalizeAtMs !== undefined)
        callAt(opened, settings.finalizeAtMs * MS, () => finalize(opened, 0));
    },
    unfinished: () => (clients?.unfinished ?? 0) + (isFinalizing && mustFinalize ? 1 : 0),
    settled: (healed) => whatIsLeft(healed) === undefined,
    describe: (healed) =>
      `${isFinalizing ? 'the upgrade is not finalized; ' : ''}${whatIsLeft(healed) ?? 'all replicas have converged'}`,
    judge() {
      const history = clients?.history ?? [];
      const clocks = { keepToDrift: keepsToDrift(scenario), mayDifferMs: wallSpreadOf(scenario) };
      const reclaims = reclaimsOf(nodeOptionsOf(scenario, nodeId(1)));
      const failure = failureBy(() => {
        const whole = nodes().map(({ id, state }) => ({ state: state && rules.whole(id, state) }));
        checkServices(serviceHistory(history), clocks, {
          reclaims,
          hasPlaceholders: release.newestVersion >= 9,
        });
        checkTransactions(transactions?.attempts ?? [], finalKeys(whole), context.nowUs());
      }, context.nowUs());
      if (failure !== undefined) return { verdict: 'invalid', failure };
      const checked = checkLinearizable(
        reclaims === 'entries' ? removingModel : keyValueModel,
        keyHistory(history),
        {
          maxSteps: scenario.budgets.maxCheckSteps,
        },
      );
      if (checked.verdict !== 'invalid') return { verdict: checked.verdict, failure: undefined };
      const detail = explainCounterexample(checked);
      return { verdict: 'invalid', failure: { property: 'linearizability', detail, atUs: context.nowUs() } };
    },
    operations: () => ({
      asked: (clients?.history.length ?? 0) + (transactions?.attempts.length ?? 0),
      answered:
        (clients?.history.filter(({ answeredAt }) => answeredAt !== undefined).length ?? 0) +
        (transactions?.attempts.filter(({ ending }) => ending !== 'unknown').length ?? 0),
    }),
    finalHash: () =>
      hashValue(
        nodes().map(({ state }) =>
          groups.map((group) => state && radixGet(state.groups, group)?.partition.digest),
        ),
      ),
  };
}
