/** Starting the machine in this process, with a storage and without a socket, and the port by which it is asked. */

import '../../host/digests.js';
import { isStateKey } from '../../../core/actors/background-writer/journal.js';
import type { AnyEntity } from '../../../core/machine/entity.js';
import type { StoredRecord } from '../../../core/machine/machine.js';
import { NO_NODE, nodeId } from '../../../core/machine/units.js';
import type { AdminAnswer } from '../../../core/messages/admin.js';
import type { Stored } from '../../../core/messages/disk.js';
import { createNode } from '../../../core/node/node.js';
import type { NodeState } from '../../../core/node/state.js';
import { describeNode, type NodeStatus } from '../../../core/node/status.js';
import type { ClientAnswer } from '../../../core/operations/command.js';
import { checkNodeOptions, DEFAULT_NODE_OPTIONS, type NodeOptions } from '../../../core/settings/options.js';
import type { NodeTuning } from '../../../core/settings/tuning.js';
import type { TransactionAnswer } from '../../../core/transactions/calls.js';
import { decodeStored, encodeStored, encodeStoredPieces } from '../../../core/wire/records/stored.js';
import type { CommonOptions } from '../../client/client.js';
import type { ClientPort } from '../../client/port.js';
import { startHost, type StoragePort } from '../../host/host.js';
import { watchSettingsOf, type WatchSettings } from '../../http/watch-limits.js';
import { openData } from '../../storage/open-data.js';
import { SILENT_LOG, type Log } from '../../support/log.js';
import { memoryLimit } from '../../support/memory-limit.js';
import { StartRefused } from '../../support/start-refused.js';
import { hosting } from '../entities.js';
import { metricsPage } from '../metrics.js';
import type { NodeHost } from '../node-host.js';
import { watchDisk } from '../observe/disk-watch.js';
import { createRequestMetrics } from '../observe/request-metrics.js';
import { createRangeService } from '../ranges/service.js';
import { createWatchService } from '../watches/service.js';
import { createInProcessAdminPort } from './admin-port.js';
import { createInProcessPort } from './in-process-port.js';
import { createMemoryStorage } from './memory-storage.js';
import { createInProcessWatchPort } from './watch-port.js';

/** The options of `startEmbedded`. */
export interface EmbeddedOptions extends CommonOptions {
  /** Where LevelDB keeps all that is not ephemeral; nothing outlives the process when absent. */
  readonly folder?: string;
  /** Hashed partitions; fixed for a folder's life. Default 4. */
  readonly partitions?: number;
  /** The name of the cluster in the folder. Default `embedded`. */
  readonly cluster?: string;
  /** Settings that replace the defaults; see `wavetank settings`. */
  readonly tuning?: Partial<NodeTuning>;
  /** Settings of watches and history holds that replace the defaults; see `wavetank settings`. */
  readonly watches?: Partial<WatchSettings>;
  /** The user-defined entities that it hosts. */
  readonly entities?: readonly AnyEntity[];
  /** Default: silence. */
  readonly log?: Log;
  /** Called when the node can go on no longer, such as when its disk fails. Every operation fails from then on. */
  readonly onFatal?: (reason: string) => void;
}

/** A machine that runs, and takes requests. */
export interface RunningNode {
  readonly port: ClientPort;
  status(): NodeStatus;
  /** For Prometheus, in its text format. */
  metrics(): string;
}

/** There is nobody else to hear from: what is long between machines would only be a wait at the start. */
const ALONE = { electionTimeoutMs: 20, heartbeatIntervalMs: 10, leaseMs: 20 } as const;
const NODE = 1;
const DEFAULT_PARTITIONS = 4;
const DEFAULT_CLUSTER = 'embedded';

/** @throws StartRefused when the folder or the settings cannot be used, with what to do. */
export async function startNode(options: EmbeddedOptions): Promise<RunningNode> {
  const { log = SILENT_LOG, onFatal = () => undefined } = options;
  const nodeOptions = nodeOptionsOf(options);
  const watchSettings = watchSettingsOf(options.watches ?? {}, memoryLimit());
  const opened = await openStore(options, nodeOptions);
  const requests = createRequestMetrics();
  const led = promiseOfLeaders();
  let host: NodeHost;
  let fatal: string | undefined;
  const closing = new AbortController();
  const ranges = createRangeService(nodeOptions, () => host, log);
  const watches = createWatchService(
    { request: (call) => host.request(call) as Promise<ClientAnswer>, whyNotReady: () => fatal },
    nodeOptions,
    watchSettings,
  );
  try {
    host = startHost({
      machine: watches.around(createNode(nodeOptions)),
      stored: opened.stored,
      storage: opened.storage,
      transport: { start: () => undefined, send: () => undefined },
      log,
      onFatal: (reason) => {
        fatal = reason;
        watches.close();
        led.fail(reason);
        onFatal(reason);
      },
      watch: (state) => {
        ranges.moves.follow(state);
        if (!led.isSettled() && isLed(nodeOptions, state)) led.come();
      },
    });
    await led.promise;
  } catch (error) {
    watches.close();
    await opened.close();
    throw error;
  }
  const port = createInProcessPort({
    partitions: nodeOptions.partitions,
    ranges,
    // The machine answers each kind of request with its own kind of answer.
    request: (call) => requests.measure(call, host.request(call) as Promise<ClientAnswer>),
    transact: (call) =>
      requests.measureTransaction(call, host.request({ transaction: call }) as Promise<TransactionAnswer>),
    fatal: () => fatal,
    async stop() {
      closing.abort();
      watches.close();
      disk?.stop();
      host.stop();
      await opened.close();
    },
  });
  const disk = options.folder === undefined ? undefined : watchDisk(options.folder, host, log);
  const admin = createInProcessAdminPort(
    {
      admin: (command) => host.request({ admin: command }) as Promise<AdminAnswer>,
      partitions: nodeOptions.partitions,
      ranges,
      health: () => ({ initialized: true }),
      status: () => ({ peerAddress: '', groups: describeNode(nodeOptions, host.state()).groups }),
    },
    closing.signal,
  );
  return {
    port: { ...port, admin, watches: createInProcessWatchPort(watches, closing.signal, () => fatal) },
    status: () => describeNode(nodeOptions, host.state()),
    metrics: () => {
      const node = { state: host.state(), waiting: host.waiting() };
      const page = metricsPage({
        requests,
        node,
        ranges,
        isReady: !port.isClosed() && fatal === undefined,
        disk: disk?.space(),
      });
      return page + watches.metrics();
    },
  };
}

function nodeOptionsOf({ partitions = DEFAULT_PARTITIONS, tuning, entities }: EmbeddedOptions): NodeOptions {
  const nodeOptions: NodeOptions = {
    ...DEFAULT_NODE_OPTIONS,
    ...ALONE,
    ...tuning,
    ...hosting(entities, tuning),
    node: nodeId(NODE),
    voters: [nodeId(NODE)],
    addresses: [''],
    partitions,
  };
  const problems = checkNodeOptions(nodeOptions);
  if (problems.length === 0) return nodeOptions;
  throw new StartRefused(`the node's settings are not sound: ${problems.join('; ')}`);
}

interface Store {
  readonly storage: StoragePort<Stored>;
  readonly stored: readonly StoredRecord<Stored>[];
  close(): Promise<void>;
}

async function openStore(
  { folder, cluster = DEFAULT_CLUSTER, log = SILENT_LOG }: EmbeddedOptions,
  { voters, partitions }: NodeOptions,
): Promise<Store> {
  if (folder === undefined) {
    return { storage: createMemoryStorage(), stored: [], close: () => Promise.resolve() };
  }
  const identity = { cluster, node: NODE, partitions, voters };
  const codec = { encode: encodeStored, encodePieces: encodeStoredPieces, decode: decodeStored };
  const options = { folder, identity, codec, isState: isStateKey, hasOthers: false, log };
  const { storage, stored } = await openData<Stored>(options);
  return { storage, stored, close: () => storage.close() };
}

function isLed(options: NodeOptions, state: NodeState): boolean {
  return describeNode(options, state).groups.every(({ leader }) => leader !== NO_NODE);
}

interface LeadersAwaited {
  readonly promise: Promise<void>;
  isSettled(): boolean;
  come(): void;
  fail(reason: string): void;
}

function promiseOfLeaders(): LeadersAwaited {
  let settled = false;
  let come: () => void = () => undefined;
  let fail: (error: Error) => void = () => undefined;
  const promise = new Promise<void>((resolve, reject) => {
    come = resolve;
    fail = reject;
  });
  return {
    promise,
    isSettled: () => settled,
    come: () => {
      settled = true;
      come();
    },
    fail: (reason) => {
      // What comes after the start is told to whoever asks; it must not look like a promise that nobody minded.
      if (!settled) fail(new StartRefused(reason));
      settled = true;
    },
  };
}
