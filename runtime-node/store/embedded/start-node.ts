/** Starts a node in this process, with a storage and without sockets, and gives the port for its client. */

import { randomBytes } from 'node:crypto';

import type { Caller } from '../../../core/machine/caller.js';
import type { AnyEntity } from '../../../core/machine/entity.js';
import { NO_NODE, nodeId } from '../../../core/machine/units.js';
import type { AdminAnswer } from '../../../core/messages/admin.js';
import type { Stored } from '../../../core/messages/disk.js';
import { createNode } from '../../../core/node/node.js';
import type { NodeState } from '../../../core/node/state.js';
import { describeNode, type NodeStatus } from '../../../core/node/status.js';
import type { ClientAnswer } from '../../../core/operations/command.js';
import { DEFAULT_NODE_OPTIONS, withDefaultTuning, type NodeOptions } from '../../../core/settings/options.js';
import { type NodeTuning } from '../../../core/settings/tuning.js';
import type { TransactionAnswer } from '../../../core/transactions/calls.js';
import type { AdminPort } from '../client/admin-port.js';
import { COMMON, type CommonOptions } from '../../service/client/client-options.js';
import type { ClientPort } from '../client/port.js';
import { WATCH_SETTINGS, watchSettingsOf, type WatchSettings } from '../../service/http/watch-limits.js';
import { SILENT_LOG, type Log } from '../../adapter/support/log.js';
import { memoryLimit } from '../../adapter/support/memory-limit.js';
import { startParts, type OpenParts } from '../../adapter/support/open-parts.js';
import { StartRefused } from '../../adapter/support/start-refused.js';
import { assembleNode, checkedOptions, openNodeData, type AssembledNode } from '../assembly.js';
import { warnOfLargeCache, withCacheInHeap } from '../memory.js';
import { entitiesIn, hosting, supervisorFor } from '../entities.js';
import { tuningOption } from '../tuning-option.js';
import { metricsPage } from '../metrics.js';
import type { NodeHost } from '../node-host.js';
import { createRequestMetrics } from '../observe/request-metrics.js';
import { createRangeService } from '../ranges/service.js';
import { namedAsker } from '../service/asker.js';
import { createAuthorizer } from '../service/authorizer.js';
import { entityAccess, type EntityAccess } from '../service/entity-access.js';
import type { Request } from '../service/entity-reads.js';
import { warnWhenUntrusted } from '../untrusted.js';
import { createWatchService } from '../watches/service.js';
import { createInProcessAdminPort } from './admin-port.js';
import { createInProcessPort } from './in-process-port.js';
import { createMemoryStorage } from './memory-storage.js';
import { copyOfCaller, withIdsOf } from './named-caller.js';
import { createInProcessWatchPort } from './watch-port.js';
import type { AnyEffect } from '../../../core/machine/effect.js';
import {
  ANY,
  knownByName,
  refuseUnknown,
  withoutUndefined,
  type Known,
} from '../../../core/machine/known-options.js';
import { FUNCTION, TEXT } from '../../../core/machine/value-checks.js';

/** The options of `startEmbedded`. */
export interface EmbeddedOptions extends CommonOptions {
  /**
   * The data folder, which keeps everything except ephemeral keys and locks. Without it, all data is in memory and is lost with
   * the process.
   */
  readonly folder?: string;
  /** The number of partitions over which keys are spread by hash. It cannot change for an existing folder. Default 4. */
  readonly partitions?: number;
  /** The cluster name that is recorded in the data folder. Default `embedded`. */
  readonly cluster?: string;
  /** Settings that replace the defaults; see `wavetank settings`. */
  readonly tuning?: Partial<NodeTuning>;
  /** Settings of watches and history holds that replace the defaults; see `wavetank settings`. */
  readonly watches?: Partial<WatchSettings>;
  /** The user-defined entities, workflows and effects that the node hosts. */
  readonly entities?: readonly (AnyEntity | AnyEffect)[];
  /** The logger. By default nothing is logged. */
  readonly log?: Log;
  /** Called when the node cannot continue, for example because its disk has failed. Every operation fails from then on. */
  readonly onFatal?: (reason: string) => void;
}

const OPTIONS: Known<EmbeddedOptions> = {
  ...COMMON,
  folder: TEXT,
  partitions: ANY,
  cluster: TEXT,
  tuning: tuningOption(),
  watches: knownByName(Object.keys(WATCH_SETTINGS) as (keyof WatchSettings)[]),
  entities: ANY,
  log: ANY,
  onFatal: FUNCTION,
};

/** An embedded node that has started and accepts requests. @opaque */
export interface RunningNode {
  readonly port: ClientPort;
  /** Returns a client transport whose entity calls are made as the given caller. */
  readonly portOf: (caller: Caller) => ClientPort;
  status(): NodeStatus;
  /** The metrics, in the text format of Prometheus. */
  metrics(): string;
}

/** A node without peers needs no long timeouts. They would only delay its start. */
const ALONE = { electionTimeoutMs: 20, heartbeatIntervalMs: 10, leaseMs: 20 } as const;
const NODE = 1;
const DEFAULT_PARTITIONS = 4;
const DEFAULT_CLUSTER = 'embedded';

/** @throws StartRefused when the folder or the settings cannot be used, with what to do. */
export async function startNode(options: EmbeddedOptions): Promise<RunningNode> {
  refuseUnknown('startEmbedded', options, OPTIONS, StartRefused);
  const nodeOptions = withCacheInHeap(nodeOptionsOf(options));
  warnOfLargeCache(options.tuning, options.log ?? SILENT_LOG);
  const watchSettings = watchSettingsOf(options.watches ?? {}, memoryLimit());
  return startParts((parts) => start(options, nodeOptions, watchSettings, parts));
}

async function start(
  options: EmbeddedOptions,
  nodeOptions: NodeOptions,
  watchSettings: WatchSettings,
  parts: OpenParts,
): Promise<RunningNode> {
  const { folder, cluster = DEFAULT_CLUSTER, log = SILENT_LOG } = options;
  const { node, partitions, voters } = nodeOptions;
  const { storage, stored } =
    folder === undefined
      ? { storage: createMemoryStorage<Stored>(), stored: [] }
      : await openNodeData(
          { folder, identity: { cluster, node, partitions, voters }, hasOthers: false, log },
          parts,
        );
  const requests = createRequestMetrics();
  const led = promiseOfLeaders();
  let fatal: string | undefined;
  const closing = new AbortController();
  // `host` cannot be used here, because the range service asks for it during `assembleNode`, before it is assigned.
  let started: NodeHost | undefined = undefined;
  const ranges = createRangeService(nodeOptions, () => started, log);
  const dataId = ('folderId' in storage ? storage.folderId : undefined) ?? randomBytes(16).toString('hex');
  const watches = createWatchService(
    { request: (call) => host.request(call) as Promise<ClientAnswer>, whyNotReady: () => fatal },
    { ...nodeOptions, dataId },
    watchSettings,
    memoryLimit(),
  );
  parts.add('api', watches.close);
  const { host, diskSpace }: AssembledNode = assembleNode(
    {
      machine: createNode(nodeOptions),
      storage,
      stored,
      folder,
      scrubber: 'scrubber' in storage ? storage.scrubber : undefined,
      scrubBytesPerSecond: withDefaultTuning(nodeOptions).scrubBytesPerSecond,
      heap: { maxPercent: withDefaultTuning(nodeOptions).maxHeapPercent, workers: [] },
      transport: { start: () => undefined, send: () => undefined },
      ranges,
      watches,
      log,
      hosted: options.entities,
      follow(state) {
        if (!led.isSettled() && isLed(nodeOptions, state)) led.come();
      },
      onFatal(reason) {
        fatal = reason;
        led.fail(reason);
        options.onFatal?.(reason);
      },
    },
    parts,
  );
  started = host;
  if (nodeOptions.entities !== undefined) parts.add('observers', warnWhenUntrusted(host, log));
  await led.promise;
  // The cast is safe, because the machine answers a client call with a `ClientAnswer`.
  const request: Request = (call) => host.request(call) as Promise<ClientAnswer>;
  const measured: Request = (call) => requests.measure(call, request(call));
  const port = createInProcessPort({
    partitions: nodeOptions.partitions,
    ranges,
    watches,
    request: measured,
    transact: (call) =>
      requests.measureTransaction(call, host.request({ transaction: call }) as Promise<TransactionAnswer>),
    fatal: () => fatal,
    stop() {
      closing.abort();
      return parts.close();
    },
  });
  const authorizer = createAuthorizer(nodeOptions.entities);
  const adminOf = (access: EntityAccess): AdminPort =>
    createInProcessAdminPort(
      {
        admin: (command) => host.request({ admin: command }) as Promise<AdminAnswer>,
        partitions: nodeOptions.partitions,
        ranges,
        health: () => ({ initialized: true }),
        status: () => ({ peerAddress: '', groups: describeNode(nodeOptions, host.state()).groups }),
      },
      {
        entities: entitiesIn(options.entities),
        partitions: nodeOptions.partitions,
        request,
        changes: watches.entities,
        fanOut: watches.fanOut,
        requireRead: () => undefined,
        access,
      },
      closing.signal,
    );
  const watchPort = createInProcessWatchPort(watches, closing.signal, () => fatal);
  function portOf(caller: Caller | undefined): ClientPort {
    const access = entityAccess(authorizer, namedAsker(caller), measured);
    return { ...port.through(withIdsOf(caller, access.request)), admin: adminOf(access), watches: watchPort };
  }
  return {
    port: portOf(undefined),
    portOf: (caller) => portOf(copyOfCaller(caller)),
    status: () => describeNode(nodeOptions, host.state()),
    metrics: () => {
      const node = { state: host.state(), waiting: host.waiting(), work: host.work };
      const page = metricsPage({
        requests,
        node,
        ranges,
        isReady: !port.isClosed() && fatal === undefined,
        disk: diskSpace(),
        host,
        damage: host.damage?.(),
        heap: host.heap?.(),
      });
      return page + watches.metrics();
    },
  };
}

function nodeOptionsOf({
  partitions = DEFAULT_PARTITIONS,
  tuning,
  entities,
  log,
}: EmbeddedOptions): NodeOptions {
  return checkedOptions({
    ...DEFAULT_NODE_OPTIONS,
    ...ALONE,
    // The heap belongs to the application, which may fill it for its own reasons.
    maxHeapPercent: 0,
    ...withoutUndefined(tuning ?? {}),
    ...hosting(entities, tuning, log, supervisorFor(entities)),
    node: nodeId(NODE),
    voters: [nodeId(NODE)],
    addresses: [''],
    partitions,
  });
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
      // After the start, requests report the failure. A rejection here would be unhandled.
      if (!settled) fail(new StartRefused(reason));
      settled = true;
    },
  };
}
