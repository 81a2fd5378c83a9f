/** `wavetank placement`: shows and changes which nodes have which partitions, and why they move. */

import { setTimeout as sleep } from 'node:timers/promises';

import { Command } from 'commander';

import type { WavetankClient } from '../../store/client/client.js';
import type { ReplicaMove } from '../../store/client/partitioning.js';
import type { PlacementReport } from '../../store/protocol/placement-report.js';
import {
  moveTable,
  nodeTable,
  partitionTable,
  plannedRangeMoves,
  planTable,
} from '../../store/protocol/placement-tables.js';
import { addSubcommands, EXIT_CODES, runAdmin, resultOf, withAdminOptions } from '../shared/admin-call.js';
import { wholeNumber } from '../shared/arguments.js';
import { reportIfAny } from './ranges.js';
import { done, type CommandResult } from '../shared/service.js';
import { tables } from '../../adapter/support/table.js';

interface MoveFlags {
  readonly from: number;
  readonly to: number;
  readonly wait: boolean;
  readonly waitTimeout: number;
}

const POLL_EVERY_MS = 100;

export function placementCommand(): Command {
  const command = withAdminOptions(
    new Command('placement').description(
      'show replicas, sizes, load and moves of the partitions, or change the replicas',
    ),
  )
    .option(
      '--dry-run',
      'show the splits, merges and moves that would begin next, and why, also while the rebalancer is off',
    )
    .addHelpText(
      'after',
      `
The size and the writes of a node are those of all its replicas.
${EXIT_CODES}

Examples:
  wavetank placement
  wavetank placement --dry-run
  wavetank placement replication-factor 3 5
  wavetank placement move 3 --from 1 --to 4`,
    )
    .action(({ dryRun }: { readonly dryRun?: boolean }, self: Command) =>
      runAdmin(self, dryRun === true ? plan : show),
    );
  return addSubcommands(command, [factorCommand(), moveCommand()]);
}

async function show(client: WavetankClient): Promise<CommandResult> {
  const report = await client.getPlacementReport();
  const text = tables(nodeTable(report), partitionTable(report), moveTable(report));
  return done(`${text}\n${settingsOf(report)}`, 'got', { ...report });
}

async function plan(client: WavetankClient): Promise<CommandResult> {
  const report = await client.getPlacementReport({ dryRun: true });
  const measured = report.ranges.length === 0 ? undefined : await client.planRanges();
  if (measured?.success === false) return resultOf(measured, '');
  const plannedMoves = [...plannedRangeMoves(measured?.ranges ?? []), ...report.plannedMoves];
  const text = tables(moveTable({ ...report, recentMoves: [] }), planTable(plannedMoves));
  const none = plannedMoves.length === 0 ? 'no move is planned\n' : '';
  return done(`${text}${none}\n${settingsOf(report)}`, 'got', { ...report, plannedMoves });
}

function settingsOf({
  mapVersion,
  replicationFactor,
  rebalancerEnabled,
  leaderBalancerEnabled,
}: PlacementReport): string {
  const factor = replicationFactor === 0 ? '0 (every node)' : replicationFactor;
  const state = (isOn: boolean): string => (isOn ? 'on' : 'off');
  return `map version ${mapVersion}; replication factor ${factor}; rebalancer ${state(rebalancerEnabled)}; leader balancer ${state(leaderBalancerEnabled)}`;
}

function factorCommand(): Command {
  return new Command('replication-factor')
    .description('set the number of replicas of a partition; the rebalancer adds or removes them')
    .argument('<partition>', 'its number', wholeNumber('<partition>', 1))
    .argument('<replicas>', "0 for the cluster's replication factor", wholeNumber('<replicas>', 0))
    .action((partition: number, factor: number, _flags: unknown, self: Command) =>
      runAdmin(self, async (client) => {
        const answer = await client.setReplicationFactor(partition, factor);
        const goal = factor === 0 ? "the cluster's replication factor" : `the replication factor ${factor}`;
        const isIdle = answer.success && !(await client.getClusterPlacement()).rebalancerEnabled;
        const note = isIdle ? '; no replica moves while the rebalancer is off (serve --rebalance)' : '';
        return resultOf(answer, `partition ${partition} has ${goal}${note}`);
      }),
    );
}

function moveCommand(): Command {
  return new Command('move')
    .description('move a replica of a partition to another node')
    .argument('<partition>', 'its number', wholeNumber('<partition>', 1))
    .requiredOption('--from <node>', 'a node that has a replica', wholeNumber('--from', 1))
    .requiredOption('--to <node>', 'a node that has none', wholeNumber('--to', 1))
    .option('--no-wait', 'return when the move is agreed, not when the data has followed')
    .option('--wait-timeout <ms>', 'how long to wait for the data', wholeNumber('--wait-timeout', 1), 120_000)
    .action((partitionId: number, flags: MoveFlags, self: Command) =>
      runAdmin(self, (client) =>
        move(client, { partitionId, fromNodeId: flags.from, toNodeId: flags.to }, flags),
      ),
    );
}

async function move(
  client: WavetankClient,
  wanted: ReplicaMove,
  { wait, waitTimeout }: MoveFlags,
): Promise<CommandResult> {
  const { outcome, refusal, reason } = await client.moveReplica(wanted);
  const success = outcome === 'Done' || outcome === 'Unchanged';
  const verdict = { success, status: refusal ?? outcome, reason };
  if (!success || !wait) return resultOf(verdict, reason);
  const { partitionId, fromNodeId, toNodeId } = wanted;
  const deadline = performance.now() + waitTimeout;
  while (performance.now() < deadline) {
    const partition = (await reportIfAny(client))?.partitions.find((one) => one.partitionId === partitionId);
    if (partition?.state === 'Active') {
      if (partition.replicas.some(({ nodeId }) => nodeId === toNodeId))
        return resultOf(
          verdict,
          `moved a replica of partition ${partitionId} from node ${fromNodeId} to node ${toNodeId}`,
        );
      return resultOf(
        { success: false, status: 'CalledOff', reason: `a later move replaced it: ${partition.reason}` },
        '',
      );
    }
    await sleep(POLL_EVERY_MS);
  }
  const late = `the move is agreed, but the data has not followed within ${waitTimeout} ms; \`wavetank placement\` shows it`;
  return resultOf({ success: false, status: 'Unknown', reason: late }, '');
}
