/** Ranges, replicas and moves for the live page. The cluster is queried in the background. */

import type { LiveTable } from '../../../sim/live/report.js';
import { reportPlacement } from '../service/placement-report.js';
import type { PlacementBackend } from '../service/placement.js';
import type { PlacementReport } from '../protocol/placement-report.js';
import { moveTable, nodeTable, partitionTable, planTable, rangeTable } from '../protocol/placement-tables.js';

const ASK_EVERY_MS = 900;
/** A placement report that is older than this is not shown. */
const REPORT_LIFE_MS = 5_000;
/** The maximum number of rows in a table. It limits the browser's memory, because the page keeps half an hour of reports. */
const MAX_ROWS = 200;

export interface FollowedPlacement {
  /** Requests the next report, unless one is under way or was just requested. */
  renew(): void;
  /** Undefined if there is no recent one. */
  report(): PlacementReport | undefined;
  /** The tables of that report, or why there are none. */
  tables(): readonly LiveTable[] | string;
}

export function followPlacement(backend: PlacementBackend): FollowedPlacement {
  let newest: PlacementReport | undefined;
  let answeredAt = -Infinity;
  let renewedAt = -Infinity;
  let nextAt = 0;

  async function ask(): Promise<void> {
    const askedAt = performance.now();
    nextAt = Infinity;
    const answer = await reportPlacement(backend, true);
    nextAt = askedAt + ASK_EVERY_MS;
    if ('outcome' in answer) return;
    newest = answer;
    answeredAt = performance.now();
  }

  const isRecent = (at: number): boolean => performance.now() - at < REPORT_LIFE_MS;
  const report = (): PlacementReport | undefined => (isRecent(answeredAt) ? newest : undefined);
  return {
    renew() {
      renewedAt = performance.now();
      if (renewedAt >= nextAt) void ask();
    },
    report,
    tables() {
      const recent = report();
      if (recent !== undefined) return tablesOf(recent);
      return isRecent(renewedAt)
        ? 'the leader of partition 0, which collects them, has not answered'
        : 'no page was open, so this node has not asked for them';
    },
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
