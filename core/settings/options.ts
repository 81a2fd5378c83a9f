/** The options of a node, with their defaults and the checks before it starts. */

import { problemWithEntities, type HostedEntities } from '../machine/entity.js';
import type { NodeId } from '../machine/units.js';
import { CLUSTER_VERSION, PREVIOUS_VERSION, type ClusterVersion } from '../versions/cluster-version.js';
import { FIRST_REJOINED_ID } from '../placement/member-id.js';
import type { InternalLimits } from './internal-limits.js';
import { problemsWithRemoved } from './removed.js';
import {
  DEFAULT_TUNING,
  OPTIONAL_TUNABLES,
  problemWithTunable,
  TUNABLE_NAMES,
  type FullTuning,
  type NodeTuning,
} from './tuning.js';
import { MAX_THREADS } from '../messages/thread-post.js';

/** The identity of a store's node, and its settings. `wavetank settings` lists the settings. */
export interface NodeOptions extends NodeTuning {
  readonly node: NodeId;
  /**
   * The voters with which the cluster began, this node included, in ascending order; none for a node that is to join a running
   * cluster. They apply until the log has a newer configuration.
   */
  readonly voters: readonly NodeId[];
  /** The nodes of `--peers` at this start, if the folder has stored other `voters`. @internal */
  readonly named?: readonly NodeId[];
  /** Where each of the voters listens for the others, in their order; absent where the host needs none. */
  readonly addresses?: readonly string[];
  /** The id of each voter's data folder, in their order; absent if identities are not checked. The node fills it in itself. */
  readonly storages?: readonly (string | undefined)[];
  /**
   * Whether the node checks with the other nodes, before it takes part, that its data folder has lost nothing that it wrote
   * (`identity/`). The same on every node. Needs `meta`.
   */
  readonly checksIdentity?: boolean;
  /** For exhaustive models, where the probes of the peers' health would add messages and a timer to each state. @internal */
  readonly sendsNoProbes?: boolean;
  /**
   * Voters that need not answer when the cluster is created. A silent voter might hold the data of an existing cluster, so by
   * listing it the operator states that it does not.
   */
  readonly bootstrapWithout?: readonly NodeId[];
  /** How long a node listens for an existing cluster before it creates one alone, or without some voters. @internal */
  readonly foundingWaitMs?: number;
  /**
   * Whether the cluster has a meta partition beside the data partitions, which stores the list of members. Then its members can
   * be changed and its leaders are spread. The same on every node.
   */
  readonly meta: boolean;
  /** Number of hashed partitions; fixed for the cluster's life. They are groups 1 … partitions. Splits create further ones. */
  readonly partitions: number;
  /** Nodes that may fail together have the same zone. The replicas of a partition go to different zones where possible. */
  readonly zone?: string;
  /** The user-defined entities that this node hosts; absent for none. */
  readonly entities?: HostedEntities;
  /**
   * The previous version, if the storage or the cluster that this node joins has it. The node then keeps
   * to its formats until the upgrade is finalized. The current version when absent.
   */
  readonly clusterVersion?: ClusterVersion;
  /** The internal limits that differ from their defaults. Simulations set them, and a server sets the shares of its memory. @internal */
  readonly limits?: Partial<InternalLimits>;
  /**
   * The memory for ephemeral keys and locks with their values; absent for no limit. It is no internal limit, because no work goes on
   * beyond it: they cannot be evicted, so further ones are refused. @internal
   */
  readonly ephemeralBytes?: number;
  /** The bytes of written values that fill `sessionBytes`; absent for as many. Values are outside the heap, so more may fit. @internal */
  readonly sessionValueBytes?: number;
}

/** The host of such a node also runs its worker threads (`node/threads/`). */
export interface ThreadedNodeOptions extends NodeOptions {
  /** How many threads may have groups, the main thread included; absent for one. */
  readonly threads?: number;
}

/** Options that have every setting. */
export type FullNodeOptions = ThreadedNodeOptions & FullTuning;

/** The defaults for `createNode`. Add `node` and `voters`. */
export const DEFAULT_NODE_OPTIONS: Omit<FullNodeOptions, 'node' | 'voters' | 'addresses'> = {
  partitions: 8,
  meta: true,
  ...DEFAULT_TUNING,
};

/** Adds the default of every optional setting that is absent. */
export function withDefaultTuning(options: NodeOptions): FullNodeOptions {
  const optional = OPTIONAL_TUNABLES.map((name) => [name, options[name] ?? DEFAULT_TUNING[name]]);
  const full = { ...options, ...Object.fromEntries(optional) } as FullNodeOptions;
  const sparesNone = full.retryWindow < LEAST_WINDOW_TO_SPARE;
  return sparesNone && full.appendFallbackMs > 0 ? { ...full, appendFallbackMs: 0 } : full;
}

/**
 * A node dates its requests by its own replica, and a spared one (`raft/append-quorum.ts`) can lack a few thousand joined writes.
 * In a shorter retry window than this, those requests would be refused as too old.
 */
const LEAST_WINDOW_TO_SPARE = 8_192;

/** Whether old revisions of keys are removed. */
export function limitsHistory(options: NodeOptions): boolean {
  return options.persistentRevisionRetentionCount > 0 || options.persistentRevisionRetentionAgeMs > 0;
}

/**
 * Whether the settings ask for any placement other than the default: a replica of every partition on every node, with leaders
 * chosen by the members' priorities.
 */
export function configuresPlacement({
  replicationFactor,
  placementRebalancer,
  leaderBalancer,
  leadersTogether,
}: FullNodeOptions): boolean {
  return replicationFactor > 0 || placementRebalancer === 1 || leaderBalancer === 1 || leadersTogether === 1;
}

const MAX_ZONE_LENGTH = 100;

/** The errors in these options, as text; empty for none. */
export function checkNodeOptions(given: ThreadedNodeOptions): readonly string[] {
  const options = withDefaultTuning(given);
  const ofEntities = problemWithEntities(options.entities?.types ?? []);
  return [
    ...problemsWithCounts(options),
    ...problemsWithRemoved(given),
    ...problemsWithTuning(options),
    ...problemsWithPlacement(options),
    ...problemsWithMembers(options),
    ...(ofEntities === undefined ? [] : [ofEntities]),
  ];
}

function problemsWithCounts(options: FullNodeOptions): readonly string[] {
  const problems: string[] = [];
  for (const name of ['node', 'partitions'] as const) {
    const value = options[name];
    if (!Number.isSafeInteger(value) || value < 1) {
      problems.push(`${name} must be a whole number of 1 or more, but is ${value}`);
    }
  }
  const { threads = 1, clusterVersion = CLUSTER_VERSION } = options;
  if (![PREVIOUS_VERSION, CLUSTER_VERSION].includes(clusterVersion))
    problems.push(
      `clusterVersion must be ${PREVIOUS_VERSION} or ${CLUSTER_VERSION}, but is ${clusterVersion}: take that of the opened storage`,
    );
  if (!Number.isInteger(threads) || threads < 1 || threads > MAX_THREADS)
    problems.push(`threads must be a whole number from 1 to ${MAX_THREADS}, but is ${threads}`);
  if (threads > 1 && options.entities !== undefined)
    problems.push(`a node that hosts entities has one thread, but threads is ${threads}`);
  return problems;
}

function problemsWithTuning(options: FullNodeOptions): readonly string[] {
  const problems: string[] = [];
  for (const name of TUNABLE_NAMES) {
    const problem = problemWithTunable(name, options[name]);
    if (problem !== undefined) problems.push(problem);
  }
  if (options.electionTimeoutMs < 2 * options.heartbeatIntervalMs) {
    problems.push(
      `electionTimeoutMs (${options.electionTimeoutMs}) must be at least twice heartbeatIntervalMs ` +
        `(${options.heartbeatIntervalMs}), or one late heartbeat starts an election`,
    );
  }
  if (options.leaseMs > options.electionTimeoutMs) {
    problems.push(
      `leaseMs (${options.leaseMs}) must be at most electionTimeoutMs (${options.electionTimeoutMs}): ` +
        'a voter promises no leader more than that',
    );
  }
  for (const name of ['maxConcurrentSessions', 'maxConcurrentScripts'] as const) {
    const places = options[name];
    if (places > 0 && options.reservedSlots >= places) {
      problems.push(
        `reservedSlots (${options.reservedSlots}) must be less than ${name} (${places}), ` +
          'or nothing but urgent transactions ever runs',
      );
    }
  }
  return problems;
}

function problemsWithPlacement(options: FullNodeOptions): readonly string[] {
  const problems: string[] = [];
  const { meta, zone = '' } = options;
  if (zone.length > MAX_ZONE_LENGTH)
    problems.push(`zone must have at most ${MAX_ZONE_LENGTH} characters, but has ${zone.length}`);
  if (!meta && options.leadersTogether === 1) {
    problems.push('leadersTogether needs meta: the leader of group 0 takes the other leaders');
  } else if (!meta && configuresPlacement(options)) {
    problems.push(
      'replicationFactor, placementRebalancer and leaderBalancer need meta: group 0 has the partition map',
    );
  }
  return problems;
}

function problemsWithMembers(options: FullNodeOptions): readonly string[] {
  const problems: string[] = [];
  const { voters, addresses, meta } = options;
  const joins = voters.length === 0 && meta;
  if (options.checksIdentity === true) {
    if (!meta) problems.push('checksIdentity needs meta: the roster records the data folder of each member');
    const without = voters.filter(
      (node) => node !== options.node && options.bootstrapWithout?.includes(node),
    );
    if (without.length > 0 && 2 * without.length >= voters.length)
      problems.push(
        `bootstrapWithout (--bootstrap-without) must leave a majority of the ${voters.length} nodes, because fewer cannot elect a leader: name fewer nodes`,
      );
    const large = [options.node, ...voters].find((node) => node >= FIRST_REJOINED_ID);
    if (large !== undefined) {
      problems.push(
        `node ids must be below ${FIRST_REJOINED_ID}, but one is ${large}: higher ones are given by the cluster`,
      );
    }
  }
  if ((voters.length === 0 && !joins) || voters.some((voter) => !Number.isSafeInteger(voter) || voter < 1)) {
    problems.push(`voters must be node ids of 1 or more, but are [${voters.join(', ')}]`);
  }
  if (voters.some((voter, i) => i > 0 && voter <= (voters[i - 1] as NodeId))) {
    problems.push(`voters must be in ascending order without repeats, but are [${voters.join(', ')}]`);
  }
  if (!joins && !voters.includes(options.node)) {
    problems.push(`voters [${voters.join(', ')}] must include this node, ${options.node}`);
  }
  if (addresses !== undefined && addresses.length !== voters.length) {
    problems.push(`addresses must be as many as voters, ${voters.length}, but are ${addresses.length}`);
  }
  return problems;
}
