/** The placement report as tables of plain text, for the commands and the live page. */

import type { TextTable } from '../../adapter/support/table.js';
import type { Move, PlacementReport, ReportedPartition, ReportedRange } from './placement-report.js';
import type { MeasuredRange } from './range-answers.js';
import { boundsText, bytesText, keyText, plainText, replicasText } from './range-words.js';

/** The number of finished moves that are shown; the report has more. */
const SHOWN_MOVES = 10;
const FIGURES = ['leader', 'replicas', 'keys', 'size', 'writes/s'];

/** With `partitions`, the table has the leader, size and load of each range's partition. */
export function rangeTable({
  ranges,
  partitions,
}: Pick<PlacementReport, 'ranges' | 'partitions'>): TextTable {
  const byId = new Map(partitions.map((partition) => [partition.partitionId, partition]));
  const rowOf = ({
    keySpace,
    startKey,
    endKey,
    partitionId,
    generation,
  }: ReportedRange): readonly string[] => {
    const partition = byId.get(partitionId);
    return [
      keyText(keySpace),
      startKey === null ? '-' : keyText(startKey),
      endKey === null ? '-' : keyText(endKey),
      `${generation}`,
      `${partitionId}`,
      ...(partition === undefined ? [] : figuresOf(partition)),
    ];
  };
  const head = [
    'key space',
    'from',
    'before',
    'generation',
    'partition',
    ...(byId.size === 0 ? [] : FIGURES),
  ];
  return { head, rows: ranges.map(rowOf) };
}

export function measuredTable(ranges: readonly MeasuredRange[]): TextTable {
  const { head, rows } = rangeTable({ ranges, partitions: [] });
  return {
    head: [...head, 'keys', 'writes/s'],
    rows: ranges.map(({ keys, writesPerSecond }, i) => [
      ...(rows[i] ?? []),
      `${keys}`,
      writesPerSecond.toFixed(0),
    ]),
  };
}

/** The splits and merges of a dry run. */
export function plannedRangeMoves(ranges: readonly MeasuredRange[]): readonly Move[] {
  return ranges.flatMap(({ keySpace, startKey, endKey, partitionId, planned }) => {
    if (planned === null) return [];
    const { kind, splitKey, reason } = planned;
    const target = kind === 'split' ? 'a new one' : 'that of the range before';
    const description = `${boundsText(splitKey ?? startKey, endKey)} of ${keyText(keySpace)}: partition ${partitionId} to ${target}`;
    return { kind, partitionId, description, reason };
  });
}

function figuresOf(partition: ReportedPartition): readonly string[] {
  const { leader, keys, bytes, writesPerSecond } = partition;
  return [
    leader === null ? 'none' : `node ${leader}`,
    replicasText(partition),
    `${keys}`,
    bytesText(bytes),
    writesPerSecond.toFixed(0),
  ];
}

export function partitionTable({ partitions }: PlacementReport): TextTable {
  const rows = partitions.map((partition) => [
    `${partition.partitionId}`,
    ...figuresOf(partition),
    partition.replicationFactor === 0 ? 'all' : `${partition.replicationFactor}`,
    partition.state.toLowerCase(),
  ]);
  return { head: ['partition', ...FIGURES, 'factor', 'state'], rows };
}

export function nodeTable({ nodes }: PlacementReport): TextTable {
  const rows = nodes.map((node) => [
    `${node.nodeId}`,
    node.zone === '' ? '-' : plainText(node.zone),
    `${node.replicas}`,
    `${node.leads}`,
    bytesText(node.bytes),
    node.writesPerSecond.toFixed(0),
    node.freeDiskBytes === null ? '?' : bytesText(node.freeDiskBytes),
    node.leaving ? `${node.liveness}, leaving` : node.liveness,
  ]);
  return { head: ['node', 'zone', 'replicas', 'leads', 'size', 'writes/s', 'free disk', 'state'], rows };
}

/** The last moves, those under way, and those that are blocked. */
export function moveTable({ moves, recentMoves, blockedMoves }: PlacementReport): TextTable {
  const rows = [
    ...recentMoves
      .slice(-SHOWN_MOVES)
      .map((move) => [`${new Date(move.atMs).toISOString().slice(11, 19)} UTC`, ...cellsOf(move)]),
    ...moves.map((move) => ['under way', ...cellsOf(move)]),
    ...blockedMoves.map(({ partitionId, reason }) => [
      'blocked',
      '-',
      `partition ${partitionId}`,
      plainText(reason),
    ]),
  ];
  return { head: ['when', 'move', 'what', 'why'], rows };
}

export function planTable(plannedMoves: readonly Move[]): TextTable {
  return { head: ['planned', 'what', 'why'], rows: plannedMoves.map(cellsOf) };
}

function cellsOf({ kind, description, reason }: Move): readonly string[] {
  return [kind, plainText(description), plainText(reason)];
}
