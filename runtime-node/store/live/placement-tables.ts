/** Ranges, replicas and moves for the live page. The cluster is queried in the background, and only while the page is open. */

import type { LiveTable } from '../../../sim/page/live-report.js';
import { reportPlacement } from '../service/placement-report.js';
import type { PlacementBackend } from '../service/placement.js';
import type { PlacementReport } from '../protocol/placement-report.js';
import { moveTable, nodeTable, partitionTable, planTable, rangeTable } from '../protocol/placement-tables.js';

const ASK_EVERY_MS = 900;
/** A placement report that is older than this is not shown. */
const REPORT_LIFE_MS = 5_000;
/** The maximum number of rows in a table. It limits the browser's memory, because the page keeps half an hour of reports. */
const MAX_ROWS = 200;

/** @returns a function that returns the newest tables, and requests the next ones. */
export function followPlacement(backend: PlacementBackend): () => readonly LiveTable[] {
  let tables: readonly LiveTable[] = [];
  let answeredAt = -Infinity;
  let nextAt = 0;

  async function ask(): Promise<void> {
    const askedAt = performance.now();
    nextAt = Infinity;
    const report = await reportPlacement(backend, true);
    nextAt = askedAt + ASK_EVERY_MS;
    if ('outcome' in report) return;
    tables = tablesOf(report);
    answeredAt = performance.now();
  }

  return () => {
    if (performance.now() >= nextAt) void ask();
    return performance.now() - answeredAt < REPORT_LIFE_MS ? tables : [];
  };
}

function tablesOf(report: PlacementReport): readonly LiveTable[] {
  const all = {
    'Key ranges': rangeTable(report),
    Moves: moveTable(report),
    [report.rebalancerEnabled ? 'Planned moves' : 'Planned moves (the rebalancer is off)']: planTable(
      report.plannedMoves,
    ),
    Replicas: partitionTable(report),
    Nodes: nodeTable(report),
  };
  return Object.entries(all)
    .filter(([, { rows }]) => rows.length > 0)
    .map(([title, { head, rows }]) => ({
      title,
      head,
      rows: rows.slice(0, MAX_ROWS),
      omitted: Math.max(0, rows.length - MAX_ROWS),
    }));
}
