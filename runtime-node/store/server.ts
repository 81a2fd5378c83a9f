/**
 * One node of the store as a server: the state machine from `core`, with its storage, its connections to peers and the API.
 *
 * The storage is opened first, so that nothing is served before the durable state is read. `open-parts.ts` has the order in which
 * the parts stop.
 */

import { resolve } from 'node:path';

import { isPeerBusy } from '../../core/health/verdict.js';
import { isEffect } from '../../core/machine/effect.js';
import type { StoredRecord } from '../../core/machine/machine.js';
import type { NodeId } from '../../core/machine/units.js';
import type { AdminAnswer, AdminCommand } from '../../core/messages/admin.js';
import type { Stored } from '../../core/messages/disk.js';
import { createNode } from '../../core/node/node.js';
import type { ClientAnswer, ClientCall } from '../../core/operations/command.js';
import { DEFAULT_LIMITS } from '../../core/settings/internal-limits.js';
import { withDefaultTuning } from '../../core/settings/options.js';
import type { Api } from '../service/http/listening.js';
import { watchSettingsOf } from '../service/http/watch-limits.js';
import { serveLivePage } from '../service/live/live-server.js';
import { createMonitor, type Monitor, type MonitoredNode } from '../service/live/monitor.js';
import { isRequestOfPage, measuring } from './live/requests.js';
import { storeView, type ViewedStore } from './live/store-view.js';
import type { ServerStatus } from './protocol/server-status.js';
import { recordingFolderOf } from '../adapter/recorder/recorder.js';
import { warnOfOpenAdmin } from '../service/security/admin-guard.js';
import { openSecurity, type Security } from '../service/security/security.js';
import { formatAddress, isEverywhere, type Address } from '../adapter/support/address.js';
import { memoryLimit } from '../adapter/support/memory-limit.js';
import { startParts, type OpenParts } from '../adapter/support/open-parts.js';
import { packageVersion } from '../adapter/support/version.js';
import { restOfHeap } from '../adapter/host/heap-watch.js';
import type { Supervisor } from '../adapter/host/supervisor.js';
import { createApi } from './api.js';
import { assembleNode } from './assembly.js';
import { createBackupService, type BackupService } from './backups/service.js';
import type { EffectProcesses } from '../service/effects/processes.js';
import { handOver } from './hand-over.js';
import type { NodeHost } from './node-host.js';
import { createNodeService, type NodeService, type Surroundings } from './node-service.js';
import { watchClock } from './observe/clock-watch.js';
import { watchCpu } from './observe/cpu-watch.js';
import { healthReportOf } from './observe/health-report.js';
import { watchHealth } from '../adapter/host/node-health.js';
import { watchOverload } from '../adapter/host/overload-watch.js';
import { hostRequest } from '../../core/messages/admin.js';
import { watchSpareCpu } from './observe/spare-cpu.js';
import { watchIdentity } from './observe/identity-watch.js';
import { watchLeadership } from './observe/leader-watch.js';
import { watchMembership } from './observe/member-watch.js';
import { watchStall } from './observe/stall-watch.js';
import type { RetentionNode } from './retention/node.js';
import { openServerData, refuseUnsafeFlags, type ServerData } from './server-data.js';
import { warnOfLargeCache } from './memory.js';
import { nodeOptionsOf, SERVER, type ServerOptions } from './server-options.js';
import { openServerPeers, type PeerHooks, type ServerPeers } from './server-peers.js';
import type { NodeThreads } from './threads/threads.js';
import { superviseServer } from './untrusted.js';
import { createWatchService, type WatchService } from './watches/service.js';
import { entitiesIn, supervisorFor } from './entities.js';
import { refuseUnknown } from '../../core/machine/known-options.js';
import { StartRefused } from '../adapter/support/start-refused.js';

/** A running node of the store, as `startServer` returns it. */
export interface Server {
  readonly clientAddress: Address;
  readonly peerAddress: Address;
  /** The URL of the live page, which shows the node in a browser. Absent without the option `page`. */
  readonly pageUrl?: string;
  status(): ServerStatus;
  /** Executes a request as the API does, but without a socket. */
  request(request: ClientCall): Promise<ClientAnswer>;
  admin(command: AdminCommand): Promise<AdminAnswer>;
  /**
   * Stops starting attempts of effects, and waits up to five seconds until the running ones are committed. `handOver` and `stop`
   * do this first. To stop a whole cluster, call it on all nodes before any of them stops.
   */
  finishEffects(): Promise<void>;
  /**
   * Transfers all leaderships of this node, so that clients do not notice its stop. This takes a few seconds at most. The node
   * keeps serving, and reports that it is leaving.
   */
  handOver(): Promise<void>;
  /** Finishes the requests in progress, for a bounded time, and then closes everything. Calling it again is safe. */
  stop(): Promise<void>;
}

/** How long requests in progress may take when the node stops. */
const STOP_GRACE_MS = 3_000;

/**
 * Starts one node of the store, with REST and gRPC for clients.
 *
 * @throws StartRefused with what is wrong and what to do.
 */
export async function startServer(options: ServerOptions): Promise<Server> {
  refuseUnknown('startServer', options, SERVER, StartRefused);
  const monitor = options.page && createMonitor(options.log);
  const monitored = { ...options, log: monitor?.log ?? options.log };
  const asked = nodeOptionsOf(options, [...options.peers.keys()]);
  // A simulated node must not depend on real processor time.
  const supervisor = options.platform === undefined ? supervisorFor(options.entities) : undefined;
  monitored.log.info({ event: 'places' }, describePlaces(options));
  warnOfLargeCache(options.tuning, monitored.log);
  return startParts(async (parts) => {
    const security = openSecurity(options, monitored.log);
    parts.add('security', security.close);
    const effects = await openEffectProcesses(monitored, parts);
    // No closure may refer to `stored`: it would keep all that was read from the disk in memory.
    const { stored, ...data } = await openServerData(monitored, asked, { security, supervisor }, parts);
    await effects?.started;
    const late: Late = { client: options.clientAddress };
    // A cache of this node's client URL, which every answer needs for its route hint. It is recomputed when the address changes.
    let own: { readonly of: Address; readonly url: string } | undefined;
    const onFatal = (reason: string): void => {
      data.recorder?.failed(reason);
      void late.threads?.close();
      options.onFatal(reason);
    };
    const hooks: PeerHooks = {
      auth: security.nodeAuth,
      clientUrl() {
        if (own?.of !== late.client)
          own = { of: late.client, url: options.clientUrl ?? urlOf(late.client, security.tls !== undefined) };
        return own.url;
      },
      stopFor(reason) {
        late.halt?.();
        onFatal(reason);
      },
    };
    const peers = await openServerPeers(monitored, data, hooks, parts);
    late.threads = peers.threads;
    const clientUrlOf = (id: NodeId): string | undefined =>
      id === asked.node ? hooks.clientUrl() : peers.transport.clientUrlOf(id);
    const opened = {
      ...data,
      ...peers,
      options: monitored,
      monitor,
      security,
      parts,
      late,
      clientUrlOf,
      effects,
      supervisor,
    };
    return run(opened, await openServices(opened), stored, onFatal);
  });
}

async function openEffectProcesses(
  options: ServerOptions,
  parts: OpenParts,
): Promise<EffectProcesses | undefined> {
  const { effectProcesses: asked, entities = [], log } = options;
  if (asked === undefined || !entities.some(isEffect)) return undefined;
  const { childrenOf, startEffectProcesses } = await import('../service/effects/processes.js');
  const processes = startEffectProcesses(childrenOf(asked, options), log);
  parts.add('effect processes', processes.stop);
  return processes;
}

/**
 * Holds the parts that are created later than the code that refers to them. For example, the API refers to the state machine, but
 * its port is opened before the machine starts, so that a port in use is detected first.
 */
interface Late {
  /** The client address. Once the API listens, it has the port that the system chose. */
  client: Address;
  threads?: NodeThreads | undefined;
  host?: NodeHost;
  /** Stops the machine and its watches at once. */
  halt?: () => void;
  retention?: RetentionNode;
}

interface Opened extends ServerData, ServerPeers {
  readonly options: ServerOptions;
  readonly monitor: Monitor | undefined;
  readonly security: Security;
  readonly parts: OpenParts;
  readonly late: Late;
  readonly effects: EffectProcesses | undefined;
  readonly supervisor: Supervisor | undefined;
  readonly clientUrlOf: (node: NodeId) => string | undefined;
}

interface Services {
  readonly nodeService: NodeService;
  readonly watches: WatchService;
  readonly backups: BackupService | undefined;
  readonly pageUrl: string | undefined;
  readonly refusals: MonitoredNode['refusals'];
}

/** Opens all services for clients. */
async function openServices(opened: Opened): Promise<Services> {
  const { options, nodeOptions, storage, threads, transport, monitor, security, parts, late } = opened;
  const { cluster, log } = options;
  const surroundings = (): Surroundings => ({
    pid: process.pid,
    cluster,
    version: packageVersion(),
    dataFolder: storage.folder,
    clientAddress: formatAddress(late.client),
    peerAddress: formatAddress(transport.address),
    threads: nodeOptions.threads ?? 1,
    ...security.status(),
  });
  const nodeService = createNodeService(
    nodeOptions,
    surroundings,
    opened.clientUrlOf,
    log,
    threads,
    transport,
  );
  const memoryBytes = memoryLimit(options.memoryBytes);
  const watchSettings = watchSettingsOf(options.limits ?? {}, memoryBytes);
  const watches = createWatchService(nodeService, nodeOptions, watchSettings, memoryBytes, transport.relay);
  const backups =
    options.backups &&
    (await createBackupService(options.backups, {
      ...options,
      storage,
      request: nodeService.request,
      onMainThread: threads?.onMainThread,
    }));
  parts.add('backups', backups?.close);
  const tracing =
    options.tracing &&
    (await import('./observe/open-telemetry.js')).openTelemetry(options.tracing, {
      cluster,
      node: nodeOptions.node,
      log,
    });
  parts.add('tracing', tracing && (() => tracing.close()));
  const served = threads?.direct.serving(nodeService) ?? nodeService;
  const backend = {
    ...(monitor === undefined ? served : measuring(served, monitor.traffic)),
    watches,
    backups,
    tracing,
    retention: () => late.retention,
    listingRows: options.internalLimits?.listingRows ?? DEFAULT_LIMITS.listingRows,
  };
  const api = await createApi(backend, log, {
    security,
    entities: entitiesIn(options.entities),
    hosted: nodeOptions.entities,
    allowedOrigins: options.allowedOrigins,
    adminApiKeys: options.adminApiKeys,
    memoryBytes: options.memoryBytes,
    load: { busyMs: threads?.busyMs, isPeerBusy: () => isPeerBusy(late.host?.state().membership.health) },
    ...(nodeOptions.maxHeapPercent !== 0 && { freeHeap: () => restOfHeap(late.host?.heap?.()) }),
    hasGrpc: options.platform?.hasGrpc,
    ...(options.limits === undefined ? {} : { limits: options.limits }),
  });
  parts.add('api', () =>
    stopServing(api, () => {
      late.host?.stop();
      threads?.direct.stop();
    }),
  );
  const { workflowTypes } = typesOf(options);
  const isForApi = (method: string, url: string): boolean => isRequestOfPage(method, url, workflowTypes);
  const page =
    options.page &&
    monitor &&
    (await serveLivePage(options.page, options, { monitor, isForApi, api: api.serve }, security));
  parts.add('page', page && (() => page.close()));
  late.client = await api.listen(options.clientAddress);
  if (options.adminApiKeys === undefined && security.gate === undefined) warnOfOpenAdmin(late.client, log);
  return { nodeService, watches, backups, pageUrl: page?.url, refusals: api.refusals };
}

function typesOf(options: ServerOptions): ViewedStore['types'] {
  const types = entitiesIn(options.entities);
  return {
    entityTypes: types.map(({ name }) => name),
    workflowTypes: types.flatMap(({ name, isWorkflow }) => (isWorkflow ? name : [])),
  };
}

/** Starts the machine, and gives it to the services. */
function run(
  opened: Opened,
  services: Services,
  stored: readonly StoredRecord<Stored>[],
  onFatal: (reason: string) => void,
): Server {
  const { options, nodeOptions, storage, recorder, threads, transport, monitor, parts, late } = opened;
  const { nodeService, watches, backups, pageUrl, refusals } = services;
  const { log, platform } = options;
  const plain = createNode(opened.machineOptions);
  const machine = platform?.watchMachine(plain, opened.machineOptions) ?? plain;
  const { host, diskSpace } = assembleNode(
    {
      machine: recorder?.around(machine) ?? machine,
      around: backups?.around,
      storage: platform?.watchStorage(storage) ?? storage,
      stored,
      folder: storage.folder,
      scrubber: storage.scrubber,
      scrubBytesPerSecond: withDefaultTuning(nodeOptions).scrubBytesPerSecond,
      // A simulated node must not depend on the real heap.
      heap:
        platform === undefined
          ? { maxPercent: withDefaultTuning(nodeOptions).maxHeapPercent, workers: threads?.heaps ?? [] }
          : undefined,
      transport: threads?.around(transport) ?? transport,
      ranges: nodeService.ranges,
      watches,
      log,
      hosted: options.entities,
      executor: opened.effects,
      follow: opened.follow,
      onFatal,
    },
    parts,
  );
  refuseUnsafeFlags(nodeOptions, host.state());
  // The request is rejected only when the node stops.
  transport.followProcesses((node) => {
    if (nodeOptions.checksIdentity === true)
      host.request(hostRequest({ type: 'ReportProcess', node })).catch(() => undefined);
  });
  late.host = host;
  late.halt = () => {
    host.stop();
    watches.close();
  };
  nodeService.attach(host);
  nodeService.setDisk(diskSpace);
  const { clientUrlOf } = opened;
  late.retention = {
    options: nodeOptions,
    host,
    storage,
    clientUrlOf,
    onMainThread: threads?.onMainThread,
    watches,
    backups: backups && options.backups && { ...options.backups, ...backups },
    recordingFolders: [options.record ?? {}, {}].map((record) =>
      recordingFolderOf(options.dataFolder, record),
    ),
    log,
  };
  const viewed = { options: nodeOptions, host, backend: nodeService, links: transport, diskSpace };
  parts.add('page', monitor?.follow({ view: storeView({ ...viewed, types: typesOf(options) }), refusals }));
  parts.add('observers', watchLeadership(host.state, log));
  parts.add('observers', watchMembership(nodeOptions, host.state, log));
  parts.add('observers', watchStall(nodeOptions, storage.folder, host, log));
  parts.add('observers', watchCpu(host, withDefaultTuning(nodeOptions).loadReportIntervalMs));
  parts.add('observers', watchSpareCpu(host, threads?.busyMs));
  parts.add(
    'observers',
    watchHealth(() => healthReportOf(host.state(), nodeOptions.node), log),
  );
  // The request is rejected only when the node stops.
  const reportOverload = (isOverloaded: boolean): void =>
    void host.request(hostRequest({ type: 'ReportOverload', isOverloaded })).catch(() => undefined);
  parts.add('observers', watchOverload(reportOverload));
  parts.add('observers', watchClock(host.state, log));
  parts.add('observers', watchIdentity(nodeOptions, host.state, log));
  const leave = (): Promise<void> => handOver(nodeService, host, log);
  const stopFor = (reason: string): void => {
    log.fatal({}, `${reason}. This node stops`);
    late.halt?.();
    onFatal(reason);
  };
  const supervised = {
    node: nodeOptions.node,
    host,
    service: nodeService,
    transport,
    handOver: leave,
    stopFor,
    log,
  };
  parts.add('observers', opened.supervisor && superviseServer(opened.supervisor, supervised));
  logStart(opened, pageUrl, nodeOptions.voters.length === 0 && stored.length === 0);

  let stopped: Promise<void> | undefined;
  const stop = async (): Promise<void> => {
    nodeService.leaving();
    await parts.close();
    log.info({}, `node ${nodeOptions.node} has stopped`);
  };
  return {
    clientAddress: late.client,
    peerAddress: transport.address,
    ...(pageUrl === undefined ? {} : { pageUrl }),
    status: nodeService.status,
    request: nodeService.request,
    admin: nodeService.admin,
    finishEffects: host.effects.finish,
    handOver: leave,
    stop: () => (stopped ??= stop()),
  };
}

function logStart(
  { options, storage, transport, late }: Opened,
  pageUrl: string | undefined,
  joins: boolean,
): void {
  const { node, cluster, log } = options;
  const [client, peers] = [formatAddress(late.client), formatAddress(transport.address)];
  log.info(
    { client, peers, data: storage.folder },
    `node ${node} of cluster "${cluster}" takes clients on ${client}, ` +
      `peers on ${peers}, and keeps its data in ${storage.folder}`,
  );
  if (pageUrl !== undefined) log.info({ page: pageUrl }, `the live page is at ${pageUrl}`);
  if (!joins) return;
  const address = formatAddress(options.advertised ?? transport.address);
  log.info(
    { event: 'joins', address },
    `node ${node} waits to be taken into the cluster; on a computer that reaches it: ` +
      `wavetank members add ${node} --address ${address}`,
  );
}

function describePlaces({ node, dataFolder, backups, record }: ServerOptions): string {
  const store = backups && (/^s3:\/\//i.test(backups.store) ? backups.store : resolve(backups.store));
  return (
    `node ${node} starts: data in ${resolve(dataFolder)}, ${store === undefined ? 'no backups' : `backups in ${store}`}, ` +
    (record === undefined ? 'no recording' : `recordings in ${recordingFolderOf(dataFolder, record)}`)
  );
}

/** Finishes the requests in progress. Those that still wait after the grace time get an unknown outcome. */
async function stopServing(api: Api, stopAnswering: () => void): Promise<void> {
  const grace = setTimeout(stopAnswering, STOP_GRACE_MS);
  await api.close();
  clearTimeout(grace);
  stopAnswering();
}

/** The base URL for an address. Empty for a wildcard address such as 0.0.0.0, which clients cannot use. */
function urlOf(address: Address, isEncrypted: boolean): string {
  if (isEverywhere(address)) return '';
  return `${isEncrypted ? 'https' : 'http'}://${formatAddress(address)}`;
}
