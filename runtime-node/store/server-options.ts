/** The options of a node that is a server, and the options of its machine that follow from them. */

import type { AnyEntity } from '../../core/machine/entity.js';
import { FOUNDING_WAIT_MS } from '../../core/raft/founders.js';
import { nodeId } from '../../core/machine/units.js';
import type { Stored } from '../../core/messages/disk.js';
import type { NodeMachine } from '../../core/node/host.js';
import type { InternalLimits } from '../../core/settings/internal-limits.js';
import {
  DEFAULT_NODE_OPTIONS,
  type NodeOptions,
  type ThreadedNodeOptions,
} from '../../core/settings/options.js';
import type { StoragePort } from '../adapter/host/host.js';
import type { Supervisor } from '../adapter/host/supervisor.js';
import {
  ADDRESS,
  PROCESS,
  REQUIRED_OF_PROCESS,
  type ProcessOptions,
} from '../service/machines/process-options.js';
import type { PageOptions } from '../service/live/live-server.js';
import type { DatabaseEngine } from '../adapter/storage/database.js';
import { formatAddress, type Address } from '../adapter/support/address.js';
import { memoryLimit } from '../adapter/support/memory-limit.js';
import { checkedOptions } from './assembly.js';
import { BACKUPS, type BackupOptions } from './backups/options.js';
import { hosting } from './entities.js';
import { sharesWithin, tuningWithin, withCacheInHeap } from './memory.js';
import type { TracingOptions } from './observe/tracing-options.js';
import type { ThreadOptions } from './threads/options.js';
import { tuningOption } from './tuning-option.js';
import type { AnyEffect } from '../../core/machine/effect.js';
import { CLIENT_LIMIT_NAMES } from '../service/http/limits.js';
import {
  ANY,
  knownByName,
  REQUIRED,
  withoutUndefined,
  type Known,
} from '../../core/machine/known-options.js';

/** The options of `startServer`. */
export interface ServerOptions extends ProcessOptions {
  /** Some nodes of the running cluster that this node is to join. */
  readonly seeds?: readonly Address[];
  /** The address at which the other nodes reach this one when it joins. Default: `peerAddress`. */
  readonly advertised?: Address;
  /** The base URL at which clients reach this node. Default: a URL made from `clientAddress`. */
  readonly clientUrl?: string;
  /** The number of partitions over which keys are spread by hash. It cannot change after the cluster is created. */
  readonly partitions: number;
  /** The failure domain of this node, such as a rack or a data centre. The replicas of a partition are spread over zones. */
  readonly zone?: string | undefined;
  /**
   * The ids of nodes in `peers` that need not answer when the cluster is first created. By listing a node, the operator asserts
   * that it holds no data.
   */
  readonly bootstrapWithout?: readonly number[];
  /** The user-defined entities, workflows and effects that this node hosts. Every node of a cluster needs the same ones. */
  readonly entities?: readonly (AnyEntity | AnyEffect)[];
  /**
   * If set, effects run in child processes, where they cannot crash or block the node. The processes load `file`, which must
   * export the effects of `entities`. `memoryBytes` limits each process.
   */
  readonly effectProcesses?: { readonly file: string; readonly memoryBytes?: number | undefined } | undefined;
  /** The origins of web pages that may use entities and watches (CORS), such as `https://app.example`. */
  readonly allowedOrigins?: readonly string[] | undefined;
  /**
   * The memory limit from which the sizes of the node's caches are derived. It applies only if it is below the limits of the
   * container and the heap.
   */
  readonly memoryBytes?: number;
  /** The threads of the node. Default: one. A node with entities or a recorder always has one. */
  readonly threads?: ThreadOptions | undefined;
  /** Settings that replace the defaults; see `wavetank settings`. */
  readonly tuning?: Partial<Omit<NodeOptions, 'node' | 'voters' | 'partitions'>>;
  /** If set, the node serves the live page. It shows the cluster, and can change entities and workflows as far as its user may. */
  readonly page?: PageOptions;
  /** If set, the node takes backups when a client asks. */
  readonly backups?: BackupOptions | undefined;
  /** If set, the node sends OpenTelemetry spans of its clients' requests to a collector. */
  readonly tracing?: TracingOptions | undefined;
  /** For a node on a simulated host. `cluster` of `wavetank/processes` sets it. */
  readonly platform?: Platform;
  /** The internal limits that a simulation makes tiny. @internal */
  readonly internalLimits?: Partial<InternalLimits>;
}

export const SERVER: Known<ServerOptions> = {
  ...PROCESS,
  limits: knownByName(CLIENT_LIMIT_NAMES),
  seeds: [ADDRESS],
  advertised: ADDRESS,
  clientUrl: ANY,
  partitions: ANY,
  zone: ANY,
  bootstrapWithout: ANY,
  entities: ANY,
  effectProcesses: { file: ANY, memoryBytes: ANY },
  allowedOrigins: ANY,
  memoryBytes: ANY,
  threads: { count: ANY, balancing: ANY },
  tuning: tuningOption([
    'meta',
    'checksIdentity',
    'clusterVersion',
    'storages',
    'addresses',
    'bootstrapWithout',
    'zone',
    'entities',
  ]),
  page: { address: ADDRESS, file: ANY },
  backups: BACKUPS,
  tracing: { url: ANY },
  platform: ANY,
  internalLimits: ANY,
  [REQUIRED]: [...REQUIRED_OF_PROCESS, 'partitions'],
};

/**
 * Substitutes for a simulated host, which has no native addons or HTTP/2, and the hooks by which the simulator observes the node.
 * @opaque
 */
export interface Platform {
  /** Takes the place of LevelDB. */
  readonly database: DatabaseEngine;
  readonly hasGrpc: boolean;
  watchMachine(machine: NodeMachine, options: NodeOptions): NodeMachine;
  watchStorage(storage: StoragePort<Stored>): StoragePort<Stored>;
}

/** @param founders the ids of the voters with which the cluster was created. */
export function nodeOptionsOf(
  options: ServerOptions,
  founders: readonly number[],
  supervisor?: Supervisor,
): ThreadedNodeOptions {
  const voters = [...founders].sort((a, b) => a - b).map(nodeId);
  const electionTimeoutMs = options.tuning?.electionTimeoutMs ?? DEFAULT_NODE_OPTIONS.electionTimeoutMs;
  const { count: threads = 1 } = options.threads ?? {};
  const shares = sharesWithin(memoryLimit(options.memoryBytes), options.tuning?.maxHeapPercent !== 0);
  const nodeOptions: ThreadedNodeOptions = {
    ...DEFAULT_NODE_OPTIONS,
    leaseMs: Math.min(DEFAULT_NODE_OPTIONS.leaseMs, electionTimeoutMs),
    checksIdentity: options.tuning?.meta !== false,
    ...tuningWithin(memoryLimit(options.memoryBytes)),
    ...shares,
    ...{ limits: { ...shares.limits, ...options.internalLimits } },
    ...withoutUndefined(options.tuning ?? {}),
    ...hosting(options.entities, options.tuning, options.log, supervisor),
    bootstrapWithout: (options.bootstrapWithout ?? []).map(nodeId),
    // No cluster knows a port that the system has just chosen.
    ...(options.peerAddress.port !== 0 && { foundingWaitMs: FOUNDING_WAIT_MS }),
    node: nodeId(options.node),
    voters,
    addresses: voters.map((id) => formatKnown(addressOf(options, id))),
    partitions: options.partitions,
    ...(threads === 1 ? {} : { threads }),
    ...(options.zone ? { zone: options.zone } : {}),
  };
  const isRecordable = threads === 1 || options.record === undefined;
  return withCacheInHeap(
    checkedOptions(
      nodeOptions,
      isRecordable ? [] : [`a node with a recorder has one thread, but threads is ${threads}`],
    ),
  );
}

/** A founder that now starts with `--join` knows only its own address. */
function addressOf({ peers, node, advertised, peerAddress }: ServerOptions, id: number): Address | undefined {
  return peers.get(id) ?? (id === node ? (advertised ?? peerAddress) : undefined);
}

function formatKnown(address: Address | undefined): string {
  return address === undefined ? '' : formatAddress(address);
}
