/** `wavetank up`: a local cluster for experiments, with one process for each node. */

import { createServer } from 'node:net';
import { fileURLToPath } from 'node:url';

import { Command } from 'commander';

import { urlAt } from '../../service/client/base-url.js';
import { openConnections } from '../../service/client/http-connections.js';
import { exchange } from '../../service/client/http.js';
import { askStatus, type NodeReport } from '../../store/client/status-client.js';
import { formatAddress } from '../../adapter/support/address.js';
import { listen } from '../../adapter/support/listen.js';
import { StartRefused } from '../../adapter/support/start-refused.js';
import { wholeNumber } from '../shared/arguments.js';
import { pc } from '../../adapter/support/colours.js';
import { ExitCode } from '../shared/exit-codes.js';
import { addFlags } from '../shared/flag-table.js';
import { refuse, refuseArguments } from '../shared/refuse.js';
import { dataFolderFor, machineIn, type Service } from '../../service/modules/service-file.js';
import { stopOnSignals } from '../shared/signals.js';
import { rewriteLine } from '../../adapter/support/terminal.js';
import { backupOptionsOf } from './backup-flags.js';
import { viewPartitions } from './cluster-view.js';
import { checkMachineFlags } from './machine-flags.js';
import { FORWARDED_FLAGS, type ForwardedFlags } from './node-flags.js';
import { recordOptionsOf } from './record-flags.js';
import { clientVariables, refuseBadSecurity } from './security-flags.js';
import { serviceOf } from './serve.js';
import { threadCountOf } from './thread-flags.js';
import { describeEnd, startChild, type ChildNode } from './up-child.js';
import { requireSize } from '../shared/role-sizes.js';
import { finishEffects } from './up-effects.js';
import { lastPort, planCluster, settingsOfStore, shellLine, type PlannedNode } from './up-plan.js';
import { thingsToTry } from './up-examples.js';
import { describeWait } from './up-wait.js';
import { digestOf, followCode } from './up-reload.js';

interface UpFlags extends ForwardedFlags {
  readonly nodes: number;
  readonly clientPort: number;
  readonly data: string;
  readonly page?: boolean;
  readonly verbose?: boolean;
}

const DEFAULT_CLIENT_PORT = 2070;
const MAX_NODES = 7;
const ASK_EVERY_MS = 100;
/** A start seldom takes longer than this; after it, the command reports what is missing. */
const REPORT_AFTER_MS = 5_000;
/** How long `up` waits for its nodes to stop before it kills them. It exceeds a node's own timeout for stopping. */
const STOP_TIMEOUT_MS = 15_000;
/** This command has started the nodes itself, on this computer, so it does not check their certificates. */
const OWN_NODES = { insecure: true };

export function upCommand(): Command {
  const command = new Command('up')
    .description('run a cluster on this computer, each node a process of its own')
    .option('--nodes <number>', `an odd number of nodes, up to ${MAX_NODES}`, wholeNumber('--nodes', 1), 3)
    .option(
      '--client-port <port>',
      "the first node's port for clients; the next ones are 10 further each, ports for peers 5 above",
      wholeNumber('--client-port', 1),
      DEFAULT_CLIENT_PORT,
    )
    .option('--data <folder>', 'where the nodes keep their data, in node-1, node-2 …', '.wavetank')
    .option(
      '--page',
      'each node serves the live page, one port above its clients. It shows the cluster and its data, and can cancel workflows and drop messages',
    )
    .option('--verbose', 'show all that the nodes log')
    .addHelpText(
      'after',
      `
Stops all its nodes on Ctrl-C, and at once on the second one. What they hold is there again at the next start.
When the code of --system changes, it restarts the nodes. One node leads all partitions, because the nodes share
this computer; --set leadersTogether=0 and --rebalance spread the leaders.

Exit codes: 0 stopped, 1 cannot start (ports or data folders), 2 bad arguments.

Examples:
  wavetank up
  wavetank up --system service.ts
  wavetank up --nodes 5 --client-port 3070 --data /tmp/five`,
    )
    .action(up);
  return addFlags(command, FORWARDED_FLAGS);
}

/** The roles of a system decide how many nodes it has. */
function nodesFor(service: Service | undefined, given: number, command: Command): number {
  const system = machineIn(service);
  if (system?.deployment?.roleOf === undefined) return given;
  const isDefault = command.getOptionValueSource('nodes') === 'default';
  return isDefault ? Math.min(...(system.sizes ?? [])) : requireSize(system, given, command);
}

async function up(given: UpFlags, command: Command): Promise<void> {
  const service = await serviceOf(given.system, command);
  const flags = { ...given, nodes: nodesFor(service, given.nodes, command) };
  if ((flags.nodes % 2 === 0 && machineIn(service) === undefined) || flags.nodes > MAX_NODES) {
    const why =
      flags.nodes > MAX_NODES
        ? 'that is more than one computer should run'
        : 'an even number tolerates no more failures';
    refuseArguments(
      command,
      `--nodes wants an odd number from 1 to ${MAX_NODES}, but is ${flags.nodes}: ${why}. For example --nodes 3.`,
    );
  }
  if (lastPort(flags) > 65_535) {
    refuseArguments(
      command,
      `--client-port ${flags.clientPort} is too high: the last node would listen on port ${lastPort(flags)}. ` +
        `For example --client-port ${DEFAULT_CLIENT_PORT}.`,
    );
  }
  const record = recordOptionsOf(flags, command);
  // Report bad flags once here, instead of in every node.
  backupOptionsOf(flags, command);
  checkMachineFlags(service, flags, command);
  await refuseBadSecurity(flags, flags.nodes, command);
  const data = command.getOptionValueSource('data') === 'default' ? dataFolderFor(service) : flags.data;
  const count = threadCountOf(flags, { service, record, nodes: flags.nodes }, command);
  // Omit `--threads` if it equals the node's default, to keep the printed commands short.
  const threads = count === threadCountOf({}, { service, record }, command) ? undefined : count;
  const set = machineIn(service) === undefined ? settingsOfStore(flags) : flags.set;
  const plan = planCluster({ ...flags, set, threads, data });
  await refuseTakenPorts(plan);
  if (record !== undefined)
    process.stdout.write(`The nodes record their inputs: ${shellLine(['replay', record.folder ?? data])}\n`);
  const cluster = startCluster(plan, service, flags);
  // Writes to a closed terminal fail, but the nodes must still be stopped.
  process.stdout.on('error', () => undefined);
  stopOnSignals(() => cluster.stop(), cluster.kill);
  await cluster.run();
}

async function refuseTakenPorts(plan: readonly PlannedNode[]): Promise<void> {
  try {
    for (const { id, client, peer } of plan) {
      for (const [address, what] of [
        [client, `the clients of node ${id}`],
        [peer, `the peers of node ${id}`],
      ] as const) {
        const server = createServer();
        await listen(server, address, what, '--client-port');
        await new Promise((resolve) => server.close(resolve));
      }
    }
  } catch (error) {
    if (!(error instanceof StartRefused)) throw error;
    refuse(`${error.message}\nIs a cluster running here already? \`npx wavetank status\` shows it.`);
  }
}

interface Cluster {
  /** Prints events until the cluster is stopped or its last node is gone. */
  run(): Promise<void>;
  stop(): Promise<void>;
  kill(): void;
}

function startCluster(plan: readonly PlannedNode[], service: Service | undefined, flags: UpFlags): Cluster {
  const verbose = flags.verbose === true;
  const say = (line: string): void => void process.stdout.write(`${line}\n`);
  const progress = createWaitingLine();
  let stopping = false;
  let ready = false;
  const running = new Set<ChildNode>();
  const main = fileURLToPath(new URL('../main.js', import.meta.url));

  /** The nodes that are stopped to load new code. */
  const leaving = new Set<ChildNode>();
  let noneLeft: () => void;
  const allEnded = new Promise<void>((resolve) => (noneLeft = resolve));
  const loaded = flags.system === undefined ? undefined : digestOf(flags.system);
  let children = plan.map(start);

  function start(planned: PlannedNode): ChildNode {
    const child = startChild(planned, main, verbose, (line, isLasting) => {
      // Nodes that start or stop together cannot always reach each other, so those warnings are hidden.
      if ((!ready || stopping) && !isLasting && !verbose) return;
      progress.clear();
      say(line);
    });
    running.add(child);
    void child.ended.then((end) => {
      running.delete(child);
      if (leaving.delete(child)) return;
      if (running.size === 0) noneLeft();
      if (stopping) return;
      progress.clear();
      const { id, args } = child.planned;
      say(pc.red(`node ${id} (pid ${child.process.pid ?? 'none'}) ${describeEnd(end)}.`));
      if (ready) say(`Start it again, in another terminal:\n  ${shellLine(args)}`);
    });
    return child;
  }

  const waitUntilUp = (): Promise<boolean> =>
    machineIn(service) === undefined && flags.accessFile === undefined
      ? waitUntilReady()
      : waitUntilListening();

  /**
   * Restarts the running nodes with the new code. A node that has ended is not restarted, because the user may have started it in
   * another terminal.
   */
  async function reload(): Promise<void> {
    if (stopping) return;
    const old = [...running];
    say(`${flags.system} has changed. Restarting ${old.length} of ${plan.length} nodes …`);
    if (machineIn(service) === undefined) await finishEffects(old);
    if (stopping) return;
    ready = false;
    for (const child of old) {
      leaving.add(child);
      if (child.process.connected) child.process.disconnect();
    }
    await Promise.all(old.map(({ ended }) => ended));
    if (stopping) return;
    children = old.map(({ planned }) => start(planned));
    const isUp = await (old.length === plan.length ? waitUntilUp() : true);
    progress.clear();
    ready = true;
    if (isUp)
      say(
        pc.green(
          `The new code runs, with the pids ${children.map(({ process: { pid } }) => pid).join(', ')}.`,
        ),
      );
  }

  async function stop(): Promise<void> {
    stopping = true;
    progress.clear();
    if (running.size > 0) say('Stopping …');
    if (ready && machineIn(service) === undefined) await finishEffects([...running]);
    // Closing the IPC channel makes a node stop without a hand-over, which would be useless because all of them stop.
    for (const child of running) if (child.process.connected) child.process.disconnect();
    const timer = setTimeout(() => {
      say(`Nodes ${[...running].map(({ planned }) => planned.id).join(', ')} do not stop, and are killed.`);
      kill();
    }, STOP_TIMEOUT_MS);
    await Promise.all(children.map(({ ended }) => ended));
    clearTimeout(timer);
    say('Stopped.');
  }

  function kill(): void {
    for (const child of running) child.process.kill('SIGKILL');
  }

  /**
   * Waits only until `/readyz` of each node answers with 200. A user's machine has no status, and that of a node with an access
   * file needs credentials.
   */
  async function waitUntilListening(): Promise<boolean> {
    const connections = openConnections(OWN_NODES);
    const isWanted = (): boolean => !stopping && running.size === children.length;
    for (const { endpoint } of plan) {
      const probe = {
        method: 'GET',
        url: urlAt(endpoint, '/readyz'),
        timeoutMs: 1_000,
        connections,
      } as const;
      while (isWanted()) {
        const got = await exchange(probe);
        if (got.type === 'Answered' && got.status === 200) break;
        await new Promise((resolve) => setTimeout(resolve, ASK_EVERY_MS));
      }
    }
    connections.destroy();
    return isWanted();
  }

  async function waitUntilReady(): Promise<boolean> {
    const startedAt = performance.now();
    let told = '';
    const endpoints = plan.map(({ endpoint }) => endpoint);
    while (!stopping) {
      if (running.size < children.length) return false;
      const reports = await askStatus(endpoints, 1_000, OWN_NODES);
      const { led, all } = countLed(reports);
      if (all > 0 && led === all && reports.every(({ type }) => type === 'Reached')) return true;
      progress.show(`waiting for leaders: ${led} of ${all === 0 ? '?' : all} partitions`);
      const awaited = performance.now() - startedAt < REPORT_AFTER_MS ? '' : describeWait(plan, reports);
      if (awaited !== '' && awaited !== told) {
        progress.clear();
        say(awaited);
        told = awaited;
      }
      await new Promise((resolve) => setTimeout(resolve, ASK_EVERY_MS));
    }
    return false;
  }

  return {
    stop,
    kill,
    async run() {
      // Print only after the signal handler is installed, because a reader of this line may send a signal at once.
      say(`Starting ${plan.length} node${plan.length === 1 ? '' : 's'} …`);
      const [isUp, examples] = await Promise.all([
        waitUntilUp(),
        thingsToTry(
          plan.find(
            ({ id }) => machineIn(service)?.deployment?.roleOf?.(id, plan.length)?.takesRequests !== false,
          )?.endpoint ?? '',
          service,
        ),
      ]);
      progress.clear();
      if (stopping) return;
      if (!isUp) {
        say('A node did not start, so the others are stopped.');
        await stop();
        process.exit(ExitCode.no);
      }
      ready = true;
      describeCluster(children, service, examples, clientVariables(flags), say);
      // No reload while recording, because a recording belongs to one version of the code.
      if (flags.system !== undefined && flags.record === undefined)
        followCode(flags.system, loaded, reload, (reason) =>
          say(pc.red(`The nodes keep the old code: ${reason}`)),
        );
      await allEnded;
      if (stopping) return;
      say('No node that this command started is left.');
      process.exit(ExitCode.no);
    },
  };
}

function countLed(reports: readonly NodeReport[]): { readonly led: number; readonly all: number } {
  const partitions = viewPartitions(reports);
  return { led: partitions.filter(({ leader }) => leader !== 0).length, all: partitions.length };
}

function describeCluster(
  children: readonly ChildNode[],
  service: Service | undefined,
  examples: readonly string[],
  variables: string,
  say: (line: string) => void,
): void {
  const nodes = children.map(({ planned, process: { pid } }) => ({ ...planned, pid: pid ?? 0 }));
  const [first] = nodes;
  if (first === undefined) return;
  say(
    pc.green(
      machineIn(service) === undefined
        ? 'The cluster is up; every partition has a leader.'
        : 'All nodes are up.',
    ),
  );
  say('');
  for (const { id, endpoint, peer, pid, dataFolder } of nodes) {
    const role = machineIn(service)?.deployment?.roleOf?.(id, nodes.length)?.name;
    say(
      `  ${role ?? 'node'} ${id}   clients ${endpoint}   peers ${formatAddress(peer)}   pid ${pid}   data ${dataFolder}`,
    );
  }
  const pages = nodes.flatMap(({ pageUrl }) => pageUrl ?? []);
  if (pages.length > 0) say(`\nThe live page of each node:\n  ${pages.join('\n  ')}`);
  const isDefault = nodes.length === 3 && first.client.port === DEFAULT_CLIENT_PORT;
  const endpoints = nodes.map(({ endpoint }) => endpoint).join(',');
  const isTls = endpoints.startsWith('https:');
  say(`
Try, in another terminal:${isDefault && !isTls ? '' : `\n  export WAVETANK_ENDPOINTS=${endpoints}`}${variables}
  ${examples.join('\n  ')}

Kill a node, and start it again:
  kill -9 ${first.pid}
  ${shellLine(first.args)}

Ctrl-C stops the cluster.
`);
}

interface WaitingLine {
  show(text: string): void;
  clear(): void;
}

/** A status line that is redrawn in place. It prints nothing if the output is not a terminal. */
function createWaitingLine(): WaitingLine {
  const { stdout } = process;
  let shown = false;
  return {
    show(text) {
      if (!stdout.isTTY) return;
      rewriteLine(stdout, pc.dim(text));
      shown = true;
    },
    clear() {
      if (shown) rewriteLine(stdout, '');
      shown = false;
    },
  };
}
