/**
 * One node of the cluster, put to sea: the pure node machine of the core, driven by the host, with LevelDB, sockets
 * and the HTTP API around it. Everything here is wiring.
 *
 * It starts from the inside out, so that nothing is served before what is durable has been read, and stops from the
 * outside in, so that what is under way is finished first.
 */

import { resolve } from 'node:path';

import { isStateKey } from '../../core/actors/background-writer/journal.js';
import type { AnyEntity } from '../../core/machine/entity.js';
import { nodeId, type NodeId } from '../../core/machine/units.js';
import type { AdminAnswer, AdminCommand } from '../../core/messages/admin.js';
import type { Stored } from '../../core/messages/disk.js';
import { createNode } from '../../core/node/node.js';
import type { NodeState } from '../../core/node/state.js';
import type { ClientAnswer, ClientCall } from '../../core/operations/command.js';
import { nodeOfMember } from '../../core/placement/member-id.js';
import type { Roster } from '../../core/placement/roster.js';
import {
  checkNodeOptions,
  DEFAULT_NODE_OPTIONS,
  type NodeOptions,
  type ThreadedNodeOptions,
} from '../../core/settings/options.js';
import { decodeFrame, encodeFrame, encodeFramePieces } from '../../core/wire/messages/node-message.js';
import type { LiveReport } from '../../sim/page/live-report.js';
import { startHost } from '../host/host.js';
import type { Api } from '../http/listening.js';
import { watchSettingsOf } from '../http/watch-limits.js';
import type { ProcessOptions } from '../machines/process-options.js';
import { serveLivePage, type PageOptions } from '../page/live-server.js';
import { createMonitor } from '../page/monitor.js';
import { followPlacement } from '../page/placement-tables.js';
import type { ServerStatus } from '../protocol/server-status.js';
import { openRecorder, recordingFolderOf } from '../recorder/recorder.js';
import { warnOfOpenAdmin } from '../security/admin-guard.js';
import { openSecurity } from '../security/security.js';
import { openData } from '../storage/open-data.js';
import { formatAddress, isEverywhere, parseAddress, type Address } from '../support/address.js';
import type { Log } from '../support/log.js';
import { isLittleMemory, memoryLimit } from '../support/memory-limit.js';
import { StartRefused } from '../support/start-refused.js';
import { packageVersion } from '../support/version.js';
import { createApi } from './api.js';
import type { BackupOptions } from './backups/options.js';
import { createBackupService } from './backups/service.js';
import { nodeCapture } from './capture.js';
import { hosting } from './entities.js';
import { tuningWithin } from './memory.js';
import { MESSAGE_ORDER } from './message-order.js';
import type { NodeHost } from './node-host.js';
import { createNodeService, type Surroundings } from './node-service.js';
import { watchClock } from './observe/clock-watch.js';
import { watchDisk } from './observe/disk-watch.js';
import { watchIdentity } from './observe/identity-watch.js';
import { watchLeadership } from './observe/leader-watch.js';
import { watchMembership } from './observe/member-watch.js';
import { watchStall } from './observe/stall-watch.js';
import type { TracingOptions } from './observe/tracing.js';
import type { RetentionNode } from './retention/node.js';
import { untilSessionsEnd } from './session-drain.js';
import { STORED_CODEC } from './threads/encoded-records.js';
import type { ThreadOptions } from './threads/options.js';
import { createThreads, type NodeThreads } from './threads/threads.js';
import { versionToJoin } from './upgrades/joining.js';
import { nodeUpgrade } from './upgrades/node-upgrade.js';
import { openSharedTransport } from './watches/relay-channel.js';
import { createWatchService } from './watches/service.js';
import '../host/digests.js';

/** The options of `startServer`. */
export interface ServerOptions extends ProcessOptions {
  /** Some nodes of the running cluster that this node is to join. */
  readonly seeds?: readonly Address[];
  /** Where the others reach it, when it joins; `peerAddress` unless given. */
  readonly advertised?: Address;
  /** The base URL at which clients reach this node; that of `clientAddress` unless given. */
  readonly clientUrl?: string;
  /** The hashed partitions; fixed for the cluster's life. */
  readonly partitions: number;
  /** Where this node stands, such as a rack or a data centre. The replicas of a partition are spread over zones. */
  readonly zone?: string | undefined;
  /** Nodes in `peers` that need not answer when the cluster is created. The operator says that they hold no data. */
  readonly bootstrapWithout?: readonly number[];
  /** The user-defined entities that this node hosts. Every node of a cluster needs the same ones. */
  readonly entities?: readonly AnyEntity[];
  /** The memory that the node's caches must fit into, if that is less than its container and its heap have. */
  readonly memoryBytes?: number;
  /** One thread without it. A node with entities or a recorder has no more. */
  readonly threads?: ThreadOptions | undefined;
  /** Settings that replace the defaults; see `wavetank settings`. */
  readonly tuning?: Partial<Omit<NodeOptions, 'node' | 'voters' | 'partitions'>>;
  /** With it, the node serves a read-only page that shows the cluster. */
  readonly page?: PageOptions;
  /** With it, the node takes backups when a client asks. */
  readonly backups?: BackupOptions | undefined;
  /** With it, the node sends OpenTelemetry spans of its clients' requests to a collector. */
  readonly tracing?: TracingOptions | undefined;
}

/** A running node of the store, as `startServer` returns it. */
export interface Server {
  readonly clientAddress: Address;
  readonly peerAddress: Address;
  /** Absent without the option `page`. */
  readonly pageUrl?: string;
  status(): ServerStatus;
  /** The same as through the API, without a socket in between. */
  request(request: ClientCall): Promise<ClientAnswer>;
  admin(command: AdminCommand): Promise<AdminAnswer>;
  /**
   * Hands over all that this node leads, so that nobody notices its stop; at most for a few seconds. It goes on serving,
   * and says that it is leaving.
   */
  handOver(): Promise<void>;
  /** Finishes the requests under way, for a bounded time, and then closes everything. It may be called again. */
  stop(): Promise<void>;
}

const FRAME_CODEC = { encode: encodeFrame, encodePieces: encodeFramePieces, decode: decodeFrame };
/** What clients are given to get their answers when the node stops. */
const STOP_GRACE_MS = 3_000;
/** What a node is given to hand over what it leads; some of it may have nobody to go to. */
const HAND_OVER_MS = 3_000;
/** After that the others have heard who leads now, and clients that this node is leaving. */
const AFTER_HAND_OVER_MS = 200;

/**
 * Starts one node of the store, with REST and gRPC for clients.
 *
 * @throws StartRefused with what is wrong and what to do.
 */
export async function startServer(options: ServerOptions): Promise<Server> {
  const { cluster, partitions } = options;
  const monitor = options.page && createMonitor(options.log);
  const log = monitor?.log ?? options.log;
  const asked = nodeOptionsOf(options, [...options.peers.keys()]);
  const { node } = asked;
  const opened: { close(): Promise<void> }[] = [];
  log.info({ event: 'places' }, describePlaces(options));
  try {
    const security = openSecurity(options, log);
    opened.unshift(security);
    const identity = { cluster, node, partitions, voters: asked.voters };
    const savesMemory = isLittleMemory(memoryLimit(options.memoryBytes));
    const { storage, stored } = await openData<Stored>({
      folder: options.dataFolder,
      identity,
      codec: STORED_CODEC,
      isState: isStateKey,
      savesMemory,
      hasOthers: hasOthers(options, asked),
      keepsOldFormat: true,
      beginsInOldFormat: () => versionToJoin({ ...options, nodeAuth: security.nodeAuth }),
      log,
    });
    opened.unshift(storage);
    const upgrade = nodeUpgrade(storage.clusterVersion, stored, log);
    const nodeOptions = { ...nodeOptionsOf(options, storage.identity.voters), ...upgrade.nodeOptions };
    warnOfOtherVoters(asked, nodeOptions, log);
    const capture = options.record && nodeCapture(nodeOptions, options.record.isRedacted === true);
    const recorder = capture && (await openRecorder(capture, { ...options, log }));
    if (recorder !== undefined) opened.unshift(recorder);
    let endWatches = (): void => undefined;
    const onFatal = (reason: string): void => {
      recorder?.failed(reason);
      void threads?.close();
      endWatches();
      options.onFatal(reason);
    };
    let client = options.clientAddress;
    const ownClientUrl = (): string => options.clientUrl ?? urlOf(client, security.tls !== undefined);
    let stopHost = (): void => undefined;
    const stopFor = (reason: string): void => {
      stopHost();
      onFatal(reason);
    };
    const limits = options.limits ?? {};
    const threads: NodeThreads | undefined =
      options.threads === undefined || options.threads.count === 1
        ? undefined
        : createThreads({
            ...options.threads,
            node: nodeOptions,
            limits,
            savesMemory,
            log,
            onFatal: stopFor,
          });
    if (threads !== undefined) opened.unshift(threads);
    const transport = await openSharedTransport({
      cluster,
      node,
      partitions,
      listen: options.peerAddress,
      auth: security.nodeAuth,
      peers: othersOf(node, options.peers),
      isOpen: nodeOptions.meta,
      seeds: options.seeds ?? [],
      ...advertisedOf(options),
      clientUrl: ownClientUrl,
      codec: recorder?.tap(FRAME_CODEC) ?? FRAME_CODEC,
      order: MESSAGE_ORDER,
      ...upgrade.transportOptions,
      log,
      onRejected(reason) {
        log.fatal({ event: 'rejected' }, `${reason}. This node stops`);
        stopFor(reason);
      },
    });
    opened.unshift(transport);

    const surroundings = (): Surroundings => ({
      pid: process.pid,
      cluster,
      version: packageVersion(),
      dataFolder: storage.folder,
      clientAddress: formatAddress(client),
      peerAddress: formatAddress(transport.address),
      threads: nodeOptions.threads ?? 1,
      ...security.status(),
    });
    const clientUrlOf = (id: NodeId): string | undefined =>
      id === node ? ownClientUrl() : transport.clientUrlOf(id);
    const nodeService = createNodeService(nodeOptions, surroundings, clientUrlOf, log, threads);
    const watchSettings = watchSettingsOf(limits, memoryLimit(options.memoryBytes));
    const feed = createWatchService(nodeService, nodeOptions, watchSettings, transport.relay);
    const backups =
      options.backups &&
      (await createBackupService(options.backups, {
        ...options,
        storage,
        request: nodeService.request,
        onMainThread: threads?.onMainThread,
        log,
      }));
    const tracing =
      options.tracing &&
      (await import('./observe/open-telemetry.js')).openTelemetry(options.tracing, { cluster, node, log });
    if (tracing !== undefined) opened.unshift(tracing);
    const served = threads?.direct.serving(nodeService) ?? nodeService;
    let retention: RetentionNode | undefined = undefined;
    const backend = {
      ...(monitor?.measuring(served) ?? served),
      watches: feed,
      backups,
      tracing,
      retention: () => retention,
    };
    const api = await createApi(backend, log, {
      security,
      entities: options.entities ?? [],
      adminApiKeys: options.adminApiKeys,
      memoryBytes: options.memoryBytes,
      ...(options.limits === undefined ? {} : { limits: options.limits }),
    });
    opened.unshift(api);
    let report = (): LiveReport | undefined => undefined;
    const page = options.page && (await serveLivePage(options.page, options, () => report(), security));
    if (page !== undefined) opened.unshift(page);
    client = await api.listen(options.clientAddress);
    if (options.adminApiKeys === undefined && security.gate === undefined) warnOfOpenAdmin(client, log);

    const machine = createNode(capture?.options ?? nodeOptions);
    const followed = feed.around(recorder?.around(machine) ?? machine);
    const followPeers = followRoster(options, node, (peers) => transport.setPeers(peers));
    const host: NodeHost = startHost({
      machine: backups?.around(followed) ?? followed,
      stored,
      storage,
      transport: threads?.around(transport) ?? transport,
      log,
      onFatal,
      watch(state) {
        threads?.follow(state);
        upgrade.follow(state, transport);
        followPeers(state);
        nodeService.ranges.moves.follow(state);
      },
    });
    stopHost = host.stop;
    endWatches = feed.close;
    nodeService.attach(host);
    retention = {
      options: nodeOptions,
      host,
      storage,
      clientUrlOf,
      onMainThread: threads?.onMainThread,
      log,
    };
    const disk = watchDisk(storage.folder, host, log);
    nodeService.setDisk(disk.space);
    const placement = followPlacement(nodeService);
    report = () => monitor && { ...monitor.report(nodeOptions, host, disk.space()), placement: placement() };
    const watches = [
      watchLeadership(host.state, log),
      watchMembership(nodeOptions, host.state, log),
      disk.stop,
      watchStall(nodeOptions, storage.folder, host, log),
      watchClock(host.state, log),
      watchIdentity(nodeOptions, host.state, log),
    ];
    log.info(
      { client: formatAddress(client), peers: formatAddress(transport.address), data: storage.folder },
      `node ${node} of cluster "${cluster}" takes clients on ${formatAddress(client)}, ` +
        `peers on ${formatAddress(transport.address)}, and keeps its data in ${storage.folder}`,
    );
    if (page !== undefined) log.info({ page: page.url }, `the live page is at ${page.url}`);

    if (nodeOptions.voters.length === 0 && stored.length === 0)
      sayHowToJoin(node, transport.address, options, log);

    let stopped: Promise<void> | undefined;
    const handOver = async (): Promise<void> => {
      nodeService.leaving();
      await untilSessionsEnd(host.state);
      let timeout: NodeJS.Timeout | undefined;
      const patience = new Promise<undefined>((resolve) => {
        timeout = setTimeout(() => resolve(undefined), HAND_OVER_MS);
      });
      const asked = nodeService.admin({ type: 'HandOver' }).catch(() => undefined);
      const answer = await Promise.race([asked, patience]);
      clearTimeout(timeout);
      if (answer?.outcome === 'Done')
        log.info({ event: 'handed-over' }, 'handed over all that this node led');
      else
        log.warn(
          {},
          'could not hand over all that this node leads; the others will have to notice that it is gone',
        );
      await new Promise((resolve) => setTimeout(resolve, AFTER_HAND_OVER_MS));
    };
    const stop = async (): Promise<void> => {
      nodeService.leaving();
      for (const unwatch of watches) unwatch();
      await page?.close();
      await backups?.close();
      await stopServing(api, () => {
        host.stop();
        threads?.direct.stop();
      });
      await threads?.close();
      await transport.close();
      await storage.close();
      await recorder?.close();
      await tracing?.close();
      await security.close();
      log.info({}, `node ${node} has stopped`);
    };
    return {
      clientAddress: client,
      peerAddress: transport.address,
      ...(page === undefined ? {} : { pageUrl: page.url }),
      status: nodeService.status,
      request: nodeService.request,
      admin: nodeService.admin,
      handOver,
      stop: () => (stopped ??= stop()),
    };
  } catch (error) {
    for (const part of opened) await part.close();
    throw error;
  }
}

function describePlaces({ node, dataFolder, backups, record }: ServerOptions): string {
  const store = backups && (/^s3:\/\//i.test(backups.store) ? backups.store : resolve(backups.store));
  return (
    `node ${node} starts: data in ${resolve(dataFolder)}, ${store === undefined ? 'no backups' : `backups in ${store}`}, ` +
    (record === undefined ? 'no recording' : `recordings in ${recordingFolderOf(dataFolder, record)}`)
  );
}

/** Answers what is under way; whoever still waits after the grace is told that the outcome is unknown. */
async function stopServing(api: Api, stopAnswering: () => void): Promise<void> {
  const grace = setTimeout(stopAnswering, STOP_GRACE_MS);
  await api.close();
  clearTimeout(grace);
  stopAnswering();
}

/** Whether other members may have what this node has lost, and make sure that it breaks no promise of which it has forgotten. */
function hasOthers({ peers, seeds = [] }: ServerOptions, { checksIdentity }: NodeOptions): boolean {
  return checksIdentity === true && (peers.size > 1 || seeds.length > 0);
}

/** @param founders the voters with whom the cluster began. */
function nodeOptionsOf(options: ServerOptions, founders: readonly number[]): ThreadedNodeOptions {
  const voters = [...founders].sort((a, b) => a - b).map(nodeId);
  const electionTimeoutMs = options.tuning?.electionTimeoutMs ?? DEFAULT_NODE_OPTIONS.electionTimeoutMs;
  const { count: threads = 1 } = options.threads ?? {};
  const nodeOptions: ThreadedNodeOptions = {
    ...DEFAULT_NODE_OPTIONS,
    leaseMs: Math.min(DEFAULT_NODE_OPTIONS.leaseMs, electionTimeoutMs),
    checksIdentity: options.tuning?.meta !== false,
    ...tuningWithin(memoryLimit(options.memoryBytes)),
    ...options.tuning,
    ...hosting(options.entities, options.tuning),
    bootstrapWithout: (options.bootstrapWithout ?? []).map(nodeId),
    node: nodeId(options.node),
    voters,
    addresses: voters.map((id) => formatKnown(options.peers.get(id))),
    partitions: options.partitions,
    ...(threads === 1 ? {} : { threads }),
    ...(options.zone ? { zone: options.zone } : {}),
  };
  const problems = [...checkNodeOptions(nodeOptions)];
  if (threads > 1 && options.record !== undefined)
    problems.push(`a node with a recorder has one thread, but threads is ${threads}`);
  if (problems.length > 0)
    throw new StartRefused(`the node's settings are not sound: ${problems.join('; ')}`);
  return nodeOptions;
}

/** Empty for an address that names every interface of the machine, and so none that clients could use. */
function urlOf(address: Address, isEncrypted: boolean): string {
  if (isEverywhere(address)) return '';
  return `${isEncrypted ? 'https' : 'http'}://${formatAddress(address)}`;
}

/** Where the others reach this node, where that is another address than the one on which it listens. */
function advertisedOf({ advertised, peers, node }: ServerOptions): { readonly advertised?: Address } {
  const known = advertised ?? peers.get(node);
  return known === undefined ? {} : { advertised: known };
}

function formatKnown(address: Address | undefined): string {
  return address === undefined ? '' : formatAddress(address);
}

function othersOf(node: NodeId, addresses: ReadonlyMap<number, Address>): ReadonlyMap<NodeId, Address> {
  return new Map([...addresses].filter(([id]) => id !== node).map(([id, address]) => [nodeId(id), address]));
}

/** The voters of a command line count once, for a new folder; from then on the log says who votes. */
function warnOfOtherVoters(asked: NodeOptions, kept: NodeOptions, log: Log): void {
  if (asked.voters.length === 0 || asked.voters.join() === kept.voters.join()) return;
  log.warn(
    { asked: asked.voters, kept: kept.voters },
    `--peers names the nodes ${asked.voters.join(', ')}, but this node's data began with ` +
      `${kept.voters.length === 0 ? 'a cluster that it joined' : kept.voters.join(', ')}: ` +
      'members are changed with `wavetank members`, and --peers only says where nodes are',
  );
}

function sayHowToJoin(node: number, listening: Address, options: ServerOptions, log: Log): void {
  const address = formatAddress(options.advertised ?? listening);
  log.info(
    { event: 'joins', address },
    `node ${node} waits to be taken into the cluster; on a machine that reaches it: ` +
      `wavetank members add ${node} --address ${address}`,
  );
}

/**
 * Where the others are: as the roster says, once there is one; until then as the command line says, and as the newest
 * roster says that this node has seen written.
 */
function followRoster(
  { peers }: ServerOptions,
  node: NodeId,
  setPeers: (peers: ReadonlyMap<NodeId, Address>) => void,
): (state: NodeState) => void {
  let followed: Roster | undefined;
  return ({ membership: { roster, book } }) => {
    const newest = roster !== undefined && roster.version >= (book?.version ?? 0) ? roster : book;
    if (newest === undefined || newest === followed) return;
    followed = newest;
    const addresses = new Map<number, Address>();
    for (const member of newest.members) {
      const id = nodeOfMember(member.node);
      const address = parseAddress(member.address) ?? peers.get(id);
      if (address !== undefined) addresses.set(id, address);
    }
    setPeers(othersOf(node, addresses));
  };
}
