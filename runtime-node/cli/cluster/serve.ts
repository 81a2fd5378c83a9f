/** `wavetank serve`: one node of a cluster, in this process. */

import { Command } from 'commander';

import { codeIn } from '../../../core/replicated/carried.js';
import { PROCESS_TRUST } from '../../adapter/host/supervisor.js';
import type { ServerOptions } from '../../store/server-options.js';
import { formatAddress, isEverywhere, type Address } from '../../adapter/support/address.js';
import { StartRefused } from '../../adapter/support/start-refused.js';
import { ExitCode } from '../shared/exit-codes.js';
import { addFlags } from '../shared/flag-table.js';
import { refuse, refuseArguments, refuseCaught } from '../shared/refuse.js';
import { dataFolderFor, loadService, machineIn, type Service } from '../../service/modules/service-file.js';
import { stopOnSignals } from '../shared/signals.js';
import { backupOptionsOf } from './backup-flags.js';
import { limitYoungGeneration, tuneV8ForServer } from './engine.js';
import { checkMachineFlags } from './machine-flags.js';
import { NODE_FLAGS, type ServeFlags } from './node-flags.js';
import { defaultPageAddress } from './page-flag.js';
import { recordOptionsOf } from './record-flags.js';
import { restartInNewProcess, resumeAfterRestart } from './restart.js';
import { nodeAuthOf, securityFilesOf } from './security-flags.js';
import { settingsOf, splitSettings } from './settings.js';
import { logStrayRejections } from './stray-promises.js';
import { threadCountOf } from './thread-flags.js';
import { tracingOf } from './tracing-flags.js';
import { finishEffectsWhenAsked } from './up-effects.js';
import { keptOutOfGit } from '../../adapter/support/ignored-folder.js';

export function serveCommand(): Command {
  const command = new Command('serve')
    .description('run one node of a cluster')
    .addHelpText(
      'after',
      `
SIGTERM hands over all that this node leads and then stops it, so that the cluster's clients notice nothing; SIGINT
(Ctrl-C) stops it cleanly without that; a second signal stops it at once. Both first wait up to 5 s for running effects.

A cluster begins with the nodes in --peers. One that comes later is started with --join, and taken in by
\`wavetank members add\`; from then on it keeps the list of members itself. Start a member again with the same arguments.
The nodes in --peers must stay a majority: before the cluster grows beyond that, restart them with --join. Do not
start a node with --peers after it was removed.

A new cluster is created when all nodes of --peers answer and have empty folders. A node whose data is gone, or is an
older copy, rejoins by itself, as long as a majority of the others has its data.

Beyond loopback, a node needs --access-file for its clients and --certs for its peers, or else --allow-unauthenticated.

Exit codes: 0 stopped, 1 cannot start (port or data folder), 2 bad arguments, 70 stopped by itself: its state or its
disk is not sound.

Example:
  wavetank serve --id 1 --client 127.0.0.1:2070 --data data/node-1 \\
    --peers "1=127.0.0.1:2075,2=127.0.0.1:2085,3=127.0.0.1:2095"
  wavetank serve --id 4 --client 127.0.0.1:2100 --data data/node-4 \\
    --listen 127.0.0.1:2105 --join 127.0.0.1:2075,127.0.0.1:2085
  wavetank serve --id 1 --client 0.0.0.0:2070 --advertise-client https://10.0.0.7:2070 \\
    --certs certs --access-file access.json --peers "1=10.0.0.7:2075"`,
    )
    .action(serve);
  return addFlags(command, NODE_FLAGS);
}

/** Loads the `--system` file. A file that cannot be used ends the command. */
export async function serviceOf(file: string | undefined, command: Command): Promise<Service | undefined> {
  if (file === undefined) return undefined;
  return loadService(file).catch((error: unknown) => refuseCaught(command, error));
}

async function serve(flags: ServeFlags, command: Command): Promise<void> {
  const listening = listeningOf(flags, command);
  const memoryBytes = flags.memory === undefined ? undefined : flags.memory * 1_000_000;
  const effectBytes = flags.effectMemory === undefined ? undefined : flags.effectMemory * 1_000_000;
  // This may restart the command in a worker thread. Skip it with `--system`, because the user's module may need the main thread.
  if (flags.system === undefined) await limitYoungGeneration(memoryBytes);
  tuneV8ForServer(memoryBytes);
  resumeAfterRestart();
  const service = await serviceOf(flags.system, command);
  const page = flags.page === true ? defaultPageAddress(flags.client) : flags.page;
  const record = recordOptionsOf(flags, command);
  const count = threadCountOf(flags, { service, record, memoryBytes }, command);
  const backups = backupOptionsOf(flags, command);
  checkMachineFlags(service, flags, command);
  const security = securityFilesOf(flags, flags.id, command);
  // Loaded here, so that the other commands start without them.
  const [{ createLog }, { readTlsIdentity }] = await Promise.all([
    import('../../adapter/support/log.js'),
    import('../../adapter/tls/server-certificate.js'),
  ]);
  const log = createLog(flags.logLevel, { node: flags.id });
  if (service !== undefined) logStrayRejections(log);
  const tracing = tracingOf(flags, command, (message) => log.warn({}, message));
  if (tracing !== undefined && machineIn(service) !== undefined)
    log.warn({}, 'no traces are sent: only the store and entities have them');
  let close: (() => Promise<void>) | undefined;
  const exit = (): never => process.exit(ExitCode.fatal);
  function onFatal(reason: string): void {
    // Exit a moment later, so that waiting requests can still be answered.
    if (reason !== PROCESS_TRUST.lost || close === undefined) return void setImmediate(exit);
    log.warn({ event: 'restart' }, 'this node starts again in a new process');
    close().then(restartInNewProcess, exit);
    close = undefined;
  }
  try {
    const tls = security.tls && readTlsIdentity(security.tls, Date.now());
    const options: ServerOptions = {
      cluster: flags.cluster,
      node: flags.id,
      peers: flags.peers ?? new Map(),
      seeds: flags.join ?? [],
      bootstrapWithout: flags.bootstrapWithout ?? [],
      ...(flags.advertise === undefined ? {} : { advertised: flags.advertise }),
      clientAddress: flags.client,
      ...(flags.advertiseClient === undefined ? {} : { clientUrl: flags.advertiseClient }),
      security,
      nodeAuth: nodeAuthOf(flags, tls),
      allowedOrigins: flags.allowOrigin,
      allowedHosts: flags.allowHost,
      allowUnauthenticated: flags.allowUnauthenticated,
      adminApiKeys: flags.adminApiKeyFile?.keys,
      peerAddress: listening,
      dataFolder: keptOutOfGit(flags.data ?? `${dataFolderFor(service)}/node-${flags.id}`),
      entities: [...(service?.entities ?? []), ...(service?.effects ?? [])],
      effectProcesses:
        flags.system === undefined ? undefined : { file: flags.system, memoryBytes: effectBytes },
      partitions: flags.partitions,
      zone: flags.zone,
      threads: { count, balancing: flags.threadBalancing },
      ...splitSettings(settingsOf(flags)),
      ...(memoryBytes === undefined ? {} : { memoryBytes }),
      ...(page === undefined ? {} : { page: { address: page } }),
      ...(record === undefined ? {} : { record }),
      backups,
      tracing,
      log,
      onFatal,
    };
    const machine = machineIn(service);
    if (machine !== undefined) {
      const { serveMachine } = await import('../../service/machines/server.js');
      const ofBackups = codeIn(machine) && (await import('../../store/replicated/backups.js'));
      const { childrenOf, startEffectProcesses } = await import('../../service/effects/processes.js');
      const { effectProcesses } = options;
      const own = await serveMachine(machine, {
        ...options,
        startEffects:
          effectProcesses && (() => startEffectProcesses(childrenOf(effectProcesses, options), log)),
        openBackups: ofBackups && ((host) => ofBackups.openReplicatedBackups(machine.name, options, host)),
      });
      close = () => own.stop();
      return stopOnSignals(async (othersGoOn) => {
        close = undefined;
        if (othersGoOn) await own.handOver?.();
        await own.stop();
      });
    }
    const { startServer } = await import('../../store/server.js');
    const server = await startServer(options);
    finishEffectsWhenAsked(server);
    close = () => server.stop();
    stopOnSignals(async (othersGoOn) => {
      close = undefined;
      if (othersGoOn) await server.handOver();
      await server.stop();
    });
  } catch (error) {
    if (error instanceof StartRefused) refuse(error.message);
    log.fatal({ stack: error instanceof Error ? error.stack : undefined }, `cannot start: ${String(error)}`);
    process.exit(ExitCode.fatal);
  }
}

/** The address on which the node listens for its peers. Refuses arguments that leave this address, or the node's cluster, undetermined. */
function listeningOf({ id, peers, join, listen, advertise }: ServeFlags, command: Command): Address {
  if (peers === undefined) {
    if (join === undefined) {
      return refuseArguments(
        command,
        `either --peers or --join is needed: --peers "${id}=127.0.0.1:2075,…" begins a cluster, ` +
          '--join 127.0.0.1:2075 joins one.',
      );
    }
    if (listen !== undefined && advertise === undefined && isEverywhere(listen)) {
      return refuseArguments(
        command,
        `--listen ${formatAddress(listen)} is no address at which others reach this node: add --advertise HOST:PORT.`,
      );
    }
    return (
      listen ??
      refuseArguments(command, '--join needs --listen too: where the others reach this node, as HOST:PORT.')
    );
  }
  const own = peers.get(id);
  if (own === undefined) {
    const known = [...peers.keys()].join(', ');
    return refuseArguments(
      command,
      `--id is ${id}, but --peers names only the nodes ${known}. ` +
        `--peers lists every node, this one included, for example --peers "${id}=127.0.0.1:2075,…".`,
    );
  }
  return listen ?? own;
}
