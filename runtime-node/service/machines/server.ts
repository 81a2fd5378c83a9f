/** One node of a user's machine, with a data folder, sockets to its peers, and HTTP for clients. */

import { refusingBadRequests } from '../../../core/machine/bad-requests.js';
import { DEFAULT_REQUEST_TIMEOUT_MS } from '../../../core/machine/tunable.js';
import { nodeId } from '../../../core/machine/units.js';
import { effectsFrom } from '../../../core/replicated/calls.js';
import { codeIn } from '../../../core/replicated/carried.js';
import { MissingCode } from '../../../core/replicated/code.js';
import { CLUSTER_VERSION } from '../../../core/versions/cluster-version.js';
import type { NodeView } from '../../../sim/live/report.js';
import type { AnySystem, System } from '../../../sim/system/system.js';
import type { Executor } from '../../adapter/host/effect-executor.js';
import { ownOverflow } from '../../adapter/host/heap-overflow.js';
import { heapFamilies, watchOwnHeap } from '../../adapter/host/heap-watch.js';
import { startHost } from '../../adapter/host/host.js';
import { systemCapture } from '../../adapter/recorder/capture.js';
import { sourceFor } from '../modules/trace-source.js';
import { openRecorder } from '../../adapter/recorder/recorder.js';
import { warnOfOpenAdmin } from '../security/admin-guard.js';
import { openSecurity } from '../security/security.js';
import { openScrubbedData } from '../../adapter/storage/open-data.js';
import { formatAddress, type Address } from '../../adapter/support/address.js';
import { startParts } from '../../adapter/support/open-parts.js';
import { refuseOtherVoters } from '../../adapter/support/new-voters.js';
import { StartRefused } from '../../adapter/support/start-refused.js';
import { packageVersion } from '../../adapter/support/version.js';
import { openTransport } from '../../adapter/transport/transport.js';
import { refuseOldPeers, versionToJoin } from '../../adapter/upgrades/peer-versions.js';
import { upgradeFamilies } from '../../adapter/upgrades/reporting.js';
import { serveLivePage, type PageOptions } from '../live/live-server.js';
import { createMonitor } from '../live/monitor.js';
import { noticesOf, type NodeCondition } from '../live/notices.js';
import { createMachineApi, whyNotReadyNow, type MachineBackups } from './api.js';
import { fullClusterName } from './cluster-name.js';
import { ownHosting, replicatedHosting, type AnyHost } from './hosting.js';
import { watchLowDisk } from './low-disk.js';
import { REQUIRED_OF_PROCESS, type ProcessOptions } from './process-options.js';
import { hostOptions, problemWithHostSettings, replicatedTuningOf } from './settings.js';
import { upgradeRoutes } from './upgrade-routes.js';
import { createMachineUpgrade } from './upgrade.js';
import { withWholeLists } from './migrations/whole-lists.js';
import { refuseUnknown, REQUIRED } from '../../../core/machine/known-options.js';
import { stallFamilies } from '../../adapter/host/common-metrics.js';
import { createWriteWait } from './write-wait.js';

/** The options of `startMachineServer`. */
export interface MachineServerOptions extends ProcessOptions {
  /** The address at which the other nodes reach this one, if it is neither in `peers` nor `peerAddress`. */
  readonly advertised?: Address;
  /** For a replicated service: the peer addresses of running nodes, which a node that joins asks for their cluster version. */
  readonly seeds?: readonly Address[];
  /** @internal */
  readonly page?: PageOptions;
  /** @internal */
  readonly hasNoClientPort?: boolean;
  /** @internal */
  readonly openBackups?: ((host: AnyHost) => Promise<MachineBackups>) | undefined;
  /** Called after each turn. @internal */
  readonly watch?: ((state: unknown) => void) | undefined;
  /** Starts the processes for the effects of a replicated service. @internal */
  readonly startEffects?: (() => Executor & { readonly stop: () => Promise<void> }) | undefined;
  /** Settings by name: those of `HostTuning`, and for a replicated service the timeouts and limits of Raft. Others are refused. */
  readonly tuning?: HostTuning | (HostTuning & Readonly<Record<string, unknown>>);
}

interface HostTuning {
  readonly requestTimeoutMs?: number | undefined;
  /** The part of the heap from which the node refuses. By default it does so only when the heap is about to overflow. 0 only warns. */
  readonly maxHeapPercent?: number | undefined;
  readonly minFreeDiskBytes?: number | undefined;
}

/** A running node of a machine of your own. */
export interface MachineServer {
  readonly clientAddress: Address;
  readonly peerAddress: Address;
  /** Closes the sockets and the data folder. Calling it again is safe. */
  stop(): Promise<void>;
  /** Lets another node lead. @internal */
  handOver?(): Promise<void>;
  /** @internal */
  readonly host?: AnyHost;
  /** @internal */
  readonly pageUrl?: string | undefined;
}

/**
 * Starts one node of your own machine, with a data folder, sockets to its peers, and HTTP for clients.
 *
 * @throws StartRefused with what is wrong and what to do.
 */
export async function startMachineServer<Settings, State, Message, Request, Answer, Stored>(
  system: System<Settings, State, Message, Request, Answer, Stored>,
  options: MachineServerOptions,
): Promise<MachineServer> {
  type Public = Omit<
    MachineServerOptions,
    'hasNoClientPort' | 'page' | 'openBackups' | 'startEffects' | 'watch'
  >;
  const known: Record<keyof Public, unknown> = hostOptions(codeIn(system) !== undefined);
  refuseUnknown('startMachineServer', options, { ...known, [REQUIRED]: REQUIRED_OF_PROCESS }, StartRefused);
  return serveMachine(system, options);
}

/** For callers that have checked their own options. */
export async function serveMachine<Settings, State, Message, Request, Answer, Stored>(
  system: System<Settings, State, Message, Request, Answer, Stored>,
  given: MachineServerOptions,
): Promise<MachineServer> {
  const monitor = given.page && createMonitor(given.log);
  const options = { ...given, log: monitor?.log ?? given.log };
  const { name, deployment } = system as AnySystem;
  const { log, peers } = options;
  if (deployment === undefined)
    throw new StartRefused(`the system "${name}" has no machine to host: make it with defineSystem`);
  const code = codeIn(system);
  const problem = problemWithHostSettings(
    { ...options.tuning, ...options.limits },
    { isReplicated: code !== undefined, isRecorded: options.record !== undefined },
  );
  if (problem !== undefined) throw new StartRefused(problem);
  const tuning = replicatedTuningOf(options.tuning ?? {});
  const hosting =
    code === undefined
      ? ownHosting(system as AnySystem, deployment, options)
      : replicatedHosting(code, options, tuning);
  const voters = [...peers.keys()].sort((a, b) => a - b);
  if (options.record?.isRedacted === true) {
    throw new StartRefused(
      'a machine of your own cannot be recorded redacted, because any part of its state may be a value: leave out --record-redacted',
    );
  }
  const node = nodeId(options.node);
  const startedAt = performance.now();
  const fullName = fullClusterName({ cluster: options.cluster, system: name, kind: hosting.kind });
  const cluster = { cluster: fullName, node, partitions: 1 };
  return startParts(async (parts) => {
    const security = openSecurity(options, log);
    parts.add('security', security.close);
    const asker = { ...options, ...cluster, nodeAuth: security.nodeAuth };
    const { storage, stored } = await openScrubbedData(
      {
        folder: options.dataFolder,
        identity: { ...cluster, voters },
        codec: deployment.storedCodec,
        ...(hosting.isState && { isState: hosting.isState }),
        // A user's protocol may not tolerate a node that has lost its data, so a damaged folder is never replaced by an empty one.
        hasOthers: false,
        keepsOldFormat: true,
        versionOfNewFolder: () => versionToJoin(asker),
        beforeConversion: (records) => refuseOldPeers(asker, hosting.membersIn?.(records) ?? []),
        log,
      },
      'nothing',
    );
    parts.add('storage', () => storage.close());
    const hasRun = (): boolean => hosting.hasOnlyFirstState?.(stored) !== true;
    refuseOtherVoters(options.dataFolder, { named: voters, stored: storage.identity.voters }, hasRun);
    const clusterVersion = storage.clusterVersion ?? CLUSTER_VERSION;
    const hasWholeLists = hosting.hasWholeLists === true;
    const recorder =
      options.record &&
      (await openRecorder(systemCapture(name, voters.length, hasWholeLists), options, sourceFor));
    parts.add('recorder', recorder?.close);
    const onFatal = (reason: string): void => {
      recorder?.failed(reason);
      options.onFatal(reason);
    };
    const stopFor = (reason: string): void => {
      log.fatal({}, `${reason}. This node stops`);
      host.stop();
      onFatal(reason);
    };
    const upgrade = createMachineUpgrade(storage, clusterVersion, {
      log,
      finalized: (version) => hosting.finalized?.(host, version),
      stopFor,
    });
    parts.add('observers', upgrade.close);
    const advertised = options.advertised ?? peers.get(node);
    const transport = await openTransport({
      ...cluster,
      listen: options.peerAddress,
      ...(hosting.follow && { isOpen: true, ...(advertised && { advertised }) }),
      auth: security.nodeAuth,
      peers: new Map([...peers].filter(([id]) => id !== node).map(([id, address]) => [nodeId(id), address])),
      codec: recorder?.tap(deployment.messageCodec) ?? deployment.messageCodec,
      ...upgrade.transportOptions,
      log,
      onRejected(reason) {
        log.fatal({ event: 'rejected' }, `${reason}. This node stops`);
        onFatal(reason);
      },
    });
    parts.add('transport', () => transport.close());
    const effects = effectsFrom(code).length > 0 ? options.startEffects?.() : undefined;
    parts.add('effect processes', effects?.stop);
    const members = hosting.follow?.(transport, () => host, effects);
    parts.add('observers', members?.close);
    const machine = refusingBadRequests(hosting.machineAt(clusterVersion));
    const writeWait = createWriteWait();
    const data = { stored, storage: writeWait.around(storage) };
    let afterTurn = (): void => undefined;
    const host: AnyHost = startHost({
      machine: recorder?.around(machine) ?? machine,
      ...(hasWholeLists ? withWholeLists(data) : data),
      transport: upgrade.around(transport),
      log,
      onFatal,
      watch(state) {
        members?.watch(state);
        options.watch?.(state);
        afterTurn();
      },
    });
    parts.add('host', host.stop);
    const unsafe = hosting.whyNotStart?.(host.state());
    if (unsafe !== undefined) throw new StartRefused(unsafe);
    const handOver = async (): Promise<void> => hosting.handOver?.(host);
    parts.add('observers', hosting.supervise?.({ host, transport, handOver, stopFor }));
    const { requestTimeoutMs = DEFAULT_REQUEST_TIMEOUT_MS, maxHeapPercent } = options.tuning ?? {};
    const heap = watchOwnHeap(
      { maxPercent: maxHeapPercent ?? 0, overflow: maxHeapPercent === 0 ? undefined : ownOverflow() },
      hosting.heapGuard(host),
      log,
    );
    parts.add('observers', heap.stop);
    afterTurn = heap.afterTurn;
    const disk =
      code &&
      watchLowDisk(storage.folder, log, {
        minFreeDiskBytes: options.tuning?.minFreeDiskBytes,
        report: (isLow) => hosting.diskChanged?.(host, isLow),
      });
    parts.add('observers', disk?.stop);
    const backups = await options.openBackups?.(host);
    parts.add('backups', backups?.close);
    let { clientAddress } = options;
    const condition = (): NodeCondition => ({
      node,
      clusterVersion: upgrade.version(),
      notReady: whyNotReadyNow(hosting, host.state(), transport.whyRefused()),
      warnings: [
        ...(security.status().warnings ?? []),
        ...(hosting.warnings?.(host.state()) ?? []),
        ...(disk?.warnings() ?? []),
      ],
    });
    const api = await createMachineApi({
      ...options,
      security,
      host,
      own: hosting,
      backups,
      about: () => ({
        ...condition(),
        pid: process.pid,
        uptimeMs: Math.round(performance.now() - startedAt),
        cluster: options.cluster,
        version: packageVersion(),
        dataFolder: storage.folder,
        clientAddress: formatAddress(clientAddress),
        peerAddress: formatAddress(transport.address),
      }),
      transport,
      common: {
        routes: upgradeRoutes({ node, upgrade, transport, hosting, patienceMs: requestTimeoutMs / 4 }),
        metrics: () => [
          ...upgradeFamilies(upgrade.version()),
          ...heapFamilies(heap.status()),
          ...stallFamilies(writeWait.stall()),
          ...(disk?.metrics() ?? []),
        ],
      },
      requestTimeoutMs,
      traffic: monitor?.traffic,
    });
    parts.add('api', api.close);
    const view = (): NodeView => ({
      node,
      notices: noticesOf(condition()),
      ...hosting.view(host.state(), transport),
      otherPartitions: [],
      disk: disk?.space() ?? null,
    });
    parts.add('page', monitor?.follow({ view, refusals: api.refusals }));
    const isForApi = (method: string, url: string): boolean =>
      hosting.isRead !== undefined && method === 'POST' && url === '/v1/ask';
    const page =
      options.page &&
      monitor &&
      (await serveLivePage(options.page, options, { monitor, isForApi, api: api.serve }, security));
    parts.add('page', page && (() => page.close()));
    if (options.hasNoClientPort !== true) {
      clientAddress = await api.listen(options.clientAddress);
      const canBeChanged = hosting.routes !== undefined || upgrade.version() < CLUSTER_VERSION;
      if (canBeChanged && options.adminApiKeys === undefined && security.gate === undefined)
        warnOfOpenAdmin(clientAddress, log);
      log.info(
        {},
        `${deployment.roleOf?.(node, peers.size)?.name ?? 'node'} ${node} of "${name}" takes clients on ${formatAddress(clientAddress)}, and keeps its data in ${storage.folder}`,
      );
    }
    if (page !== undefined) log.info({ page: page.url }, `the live page is at ${page.url}`);
    return {
      pageUrl: page?.url,
      clientAddress,
      peerAddress: transport.address,
      stop: parts.close,
      host,
      handOver,
    };
  }).catch((error: unknown) => {
    throw error instanceof MissingCode ? new StartRefused(error.message) : error;
  });
}
