/** The result of the scale model as text. */

import type { EventReport, ScaleReport } from './scale.js';
import { EVEN_WITHIN, limitsFor, MIB, PLAN_INTERVAL_SECONDS, RESTART_SHARE } from './settings.js';

const COLUMNS: readonly (readonly [string, (event: EventReport) => string])[] = [
  ['event', ({ event }) => event],
  ['duration', ({ seconds }) => (seconds === null ? 'not even' : `${seconds} s`)],
  ['observed', ({ observedSeconds }) => `${observedSeconds} s`],
  ['replicas moved', ({ replicaMoves }) => `${replicaMoves}`],
  ['leaders moved', ({ leaderMoves }) => `${leaderMoves}`],
  ['data sent', ({ copiedBytes, logBytes }) => sizeOf(copiedBytes + logBytes)],
  [
    'data needed',
    ({ neededBytes, logBytes }) => (neededBytes + logBytes === 0 ? '-' : sizeOf(neededBytes + logBytes)),
  ],
  ['map changes', ({ mapBytes }) => sizeOf(mapBytes)],
  ['load', ({ unevenness }) => percentOf(unevenness.load)],
  ['bytes', ({ unevenness }) => percentOf(unevenness.bytes)],
  ['replicas', ({ unevenness }) => percentOf(unevenness.replicas)],
];

export function describeScale({ settings, storedBytes, events, isEven }: ScaleReport): string {
  const { nodes, zones, partitions, replicationFactor, bandwidthMiBPerSecond, seed } = settings;
  const { movesPerPass, copiesPerNode } = limitsFor(nodes);
  const goal = `${100 * EVEN_WITHIN} %`;
  const columns = COLUMNS.map(([title, cellOf], i) => {
    const cells = [title, ...events.map(cellOf)];
    const width = Math.max(...cells.map(({ length }) => length));
    return cells.map((cell) => (i === 0 ? cell.padEnd(width) : cell.padStart(width)));
  });
  const table = Array.from({ length: events.length + 1 }, (_, row) =>
    columns.map((cells) => cells[row]).join('  '),
  );
  return [
    `${nodes} nodes in ${zones} zones, ${partitions} partitions with ${replicationFactor} replicas, ` +
      `${sizeOf(storedBytes)} in all, ${bandwidthMiBPerSecond} MiB/s per node, seed ${seed}`,
    '',
    ...table,
    '',
    `Duration: until all replicas exist and every node's load is within ${goal} of the mean.`,
    'Observed: until a minute had at most one move for ten nodes. The other columns are of this time.',
    'Load, bytes, replicas: the largest distance of a node from the mean, at the end.',
    `A rolling restart stops ${100 * RESTART_SHARE} % of the nodes at a time. They fetch the log that they missed.`,
    `The planner runs every ${PLAN_INTERVAL_SECONDS} s, as with maxReplicaMoves=${movesPerPass}; a node has up to ${copiesPerNode} copies at once.`,
    'Real code: the planner and the partition map. Modelled: Raft, elections, copies, sizes, loads and time.',
    '',
    isEven
      ? `After each event, every node's load is within ${goal} of the mean.`
      : `The load is NOT within ${goal} of the mean after each event. With few partitions per node, one partition can exceed that.`,
    '',
  ].join('\n');
}

function sizeOf(bytes: number): string {
  let amount = bytes / MIB;
  for (const unit of ['MiB', 'GiB']) {
    if (amount < 1024) return `${amount.toFixed(1)} ${unit}`;
    amount /= 1024;
  }
  return `${amount.toFixed(1)} TiB`;
}

function percentOf(share: number): string {
  return `${(100 * share).toFixed(1)} %`;
}
