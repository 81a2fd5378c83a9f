/** `wavetank status`: the nodes of a cluster, and who leads its partitions. */

import { Command } from 'commander';

import type { Notice } from '../../../sim/live/report.js';
import { noticesOf } from '../../service/live/notices.js';
import { createClient } from '../../store/client/client.js';
import { askStatus, type NodeReport } from '../../store/client/status-client.js';
import type { PlacementReport } from '../../store/protocol/placement-report.js';
import { moveTable, partitionTable, rangeTable } from '../../store/protocol/placement-tables.js';
import { codeOfRefusal } from '../../adapter/support/refusal.js';
import { endpointsOption } from '../shared/addresses.js';
import { wholeNumber } from '../shared/arguments.js';
import { viewPartitions, type PartitionView } from './cluster-view.js';
import { clustersIn, viewMembers } from './member-view.js';
import { pc } from '../../adapter/support/colours.js';
import { ExitCode } from '../shared/exit-codes.js';
import { reportIfAny } from './ranges.js';
import { table, tables } from '../../adapter/support/table.js';
import { connectionsOf, credentialsOf, withTlsOptions, type TlsFlags } from '../shared/tls-options.js';

interface StatusFlags extends TlsFlags {
  readonly endpoints: readonly string[];
  readonly timeout: number;
  readonly json?: boolean;
}

export function statusCommand(): Command {
  const command = new Command('status')
    .description('show each node, and each partition with its leader')
    .addOption(endpointsOption());
  return withTlsOptions(command)
    .option('--timeout <ms>', 'how long to wait for a node', wholeNumber('--timeout', 1), 2_000)
    .option('--json', 'print one JSON object')
    .addHelpText(
      'after',
      `
Partition 0 is the meta partition: it holds the list of members, and no keys of clients. "agree" means that replicas which applied the same entries have the same state.
"no quorum" means that no majority follows a leader; in an election that lasts a moment. A partition's commit and applied index are shown
for each node that has a replica, in the order of the nodes. A cluster with key ranges or placed replicas also shows those, with sizes, load and moves.

Members that are not among the endpoints are listed too, with what the other nodes know of them.

Exit codes: 0 every voter runs, every partition has a leader and no replicas differ, 1 otherwise, 2 bad arguments, 69 no node answers.

Examples:
  wavetank status
  wavetank status --json --endpoints http://127.0.0.1:2070
  wavetank status --endpoints https://127.0.0.1:2070 --ca authority.pem`,
    )
    .action(status);
}

async function status({ endpoints, timeout, json, ...flags }: StatusFlags): Promise<void> {
  const reports = await askStatus(endpoints, timeout, connectionsOf(flags));
  const partitions = viewPartitions(reports);
  const placement = await placementOf(reports, timeout, flags);
  const more =
    placement === undefined
      ? ''
      : `\n${tables(partitionTable(placement), rangeTable({ ...placement, partitions: [] }), moveTable(placement))}`;
  process.stdout.write(
    json === true
      ? `${JSON.stringify({ ...describe(reports, partitions), placement })}\n`
      : render(reports, partitions) + more,
  );
  // Check the placement report too. It covers the partitions of which the queried nodes have no replica.
  const isLeaderless = placement?.partitions.some(({ leader }) => leader === null) === true;
  process.exitCode = isLeaderless ? ExitCode.no : exitCodeOf(reports, partitions);
}

/** Fetches the placement, but only for a cluster with range spaces or placed replicas. */
async function placementOf(
  reports: readonly NodeReport[],
  timeoutMs: number,
  flags: TlsFlags,
): Promise<PlacementReport | undefined> {
  const endpoints = reports.flatMap((one) =>
    one.type === 'Reached' && (one.status.mapVersion ?? 0) > 0 ? one.endpoint : [],
  );
  if (endpoints.length === 0) return undefined;
  await using client = createClient({ endpoints, ...credentialsOf(flags) });
  return await reportIfAny(client, timeoutMs);
}

function exitCodeOf(reports: readonly NodeReport[], partitions: readonly PartitionView[]): number {
  if (!reports.some(({ type }) => type === 'Reached'))
    return reports.some(isRefusal) ? ExitCode.no : ExitCode.unreachable;
  const isSound = partitions.every(({ leader, agreement }) => leader !== 0 && agreement !== 'differ');
  const isWhole = viewMembers(reports).every(({ role, isConnected }) => isConnected || role === 'learner');
  return isSound && isWhole && clustersIn(reports).length <= 1 ? ExitCode.ok : ExitCode.no;
}

function describe(reports: readonly NodeReport[], partitions: readonly PartitionView[]): object {
  const nodes = reports.map((report) => {
    if (report.type === 'Unreachable')
      return { endpoint: report.endpoint, reachable: false, reason: report.reason };
    const { node, pid, uptimeMs, cluster, version, dataFolder, clientAddress, peerAddress, voters } =
      report.status;
    const about = { node, pid, uptimeMs, cluster, version, dataFolder, clientAddress, peerAddress, voters };
    const { clock, identity, warnings, clusterVersion, threads, notReady } = report.status;
    return {
      endpoint: report.endpoint,
      reachable: true,
      ...about,
      clock,
      identity,
      warnings,
      clusterVersion,
      threads,
      notReady,
    };
  });
  return { nodes, members: viewMembers(reports), partitions };
}

function render(reports: readonly NodeReport[], partitions: readonly PartitionView[]): string {
  const nodes = reports.map((report) => {
    if (report.type === 'Unreachable')
      return [
        '-',
        report.endpoint,
        '-',
        '-',
        pc.red(isRefusal(report) ? report.reason : `unreachable: ${report.reason}`),
      ];
    const { node, pid, uptimeMs, dataFolder } = report.status;
    return [`${node}`, report.endpoint, `${pid}`, uptime(uptimeMs), dataFolder];
  });
  const rows = partitions.map(({ partition, leader, term, replicas, agreement }) => [
    `${partition}`,
    leader === 0 ? pc.red('none') : `node ${leader}`,
    `${term}`,
    join(replicas.map(({ commit }) => commit)),
    join(replicas.map(({ applied }) => applied)),
    join(replicas.map(({ keys }) => keys)),
    agreement === 'agree'
      ? pc.green(agreement)
      : agreement === 'catching up'
        ? pc.yellow(agreement)
        : pc.red(agreement === 'differ' ? 'DIFFER' : agreement),
  ]);
  const nodeTable = `${table(['node', 'endpoint', 'pid', 'up', 'data'], [...nodes, ...otherMembers(reports)])}${clusterLine(reports)}${noticeLines(reports, 'not ready', 'warning', 'upgrade')}`;
  if (rows.length === 0 && reports.some(isRefusal)) return nodeTable;
  if (rows.length === 0) return `${nodeTable}\n${pc.red('No node answers.')}${howToStart(reports)}\n`;
  const clocks = noticeLines(reports, 'clock');
  return `${nodeTable}\n${clocks === '' ? '' : `${clocks}\n`}${table(['partition', 'leader', 'term', 'commit', 'applied', 'keys', 'replicas'], rows)}`;
}

/** The rows of the members that have not answered at any endpoint, or whose id another node has. */
function otherMembers(reports: readonly NodeReport[]): readonly (readonly string[])[] {
  const hasAnswered = (node: number): boolean =>
    reports.some((report) => report.type === 'Reached' && report.status.node === node);
  return viewMembers(reports)
    .filter(({ node, isConnected }) => !isConnected || !hasAnswered(node))
    .map(({ node, address, role, isConnected }) => {
      const who = `${role === 'leaving' ? 'leaving voter' : role}${address === '' ? '' : ` at ${address}`}`;
      const state = isConnected
        ? `${who}: connected, but not asked`
        : pc.red(`${who}: down, or without its data`);
      return [`${node}`, '-', '-', '-', state];
    });
}

function clusterLine(reports: readonly NodeReport[]): string {
  const clusters = clustersIn(reports);
  if (clusters.length <= 1) return '';
  return `${pc.red(`These nodes belong to different clusters (${clusters.join(', ')}): --json shows the cluster of each.`)}\n`;
}

/** By type, and then by node. What several nodes say in the same words is printed once. */
function noticeLines(reports: readonly NodeReport[], ...types: readonly Notice['type'][]): string {
  const notices = reports.flatMap((report) => (report.type === 'Reached' ? noticesOf(report.status) : []));
  const texts = types.flatMap((wanted) => notices.flatMap(({ type, text }) => (type === wanted ? text : [])));
  return [...new Set(texts)].map((text) => `${pc.yellow(text)}\n`).join('');
}

/** Whether the node answered, but refused the credentials. */
function isRefusal(report: NodeReport): boolean {
  return report.type === 'Unreachable' && codeOfRefusal(report.reason) !== 'invalidInput';
}

function howToStart(reports: readonly NodeReport[]): string {
  const isNobodyThere = reports.every(
    (report) => report.type === 'Unreachable' && report.reason.includes('ECONNREFUSED'),
  );
  return isNobodyThere ? ' `npx wavetank up` starts a cluster here.' : '';
}

/** Shows a single number if all nodes report the same. */
function join(numbers: readonly number[]): string {
  return new Set(numbers).size === 1 ? `${numbers[0] ?? ''}` : numbers.join(' / ');
}

function uptime(ms: number): string {
  const seconds = Math.floor(ms / 1_000);
  if (seconds < 60) return `${seconds} s`;
  const minutes = Math.floor(seconds / 60);
  return minutes < 60
    ? `${minutes} min ${seconds % 60} s`
    : `${Math.floor(minutes / 60)} h ${minutes % 60} min`;
}
