/**
 * Whether the leaders are to be together on one node, or spread (`leadersTogether`).
 *
 * One node makes larger batches, so it needs fewer turns, syncs and frames. Spreading helps only if the main thread of that node is the
 * limit, and another node has a processor to spare. Nodes that share a busy machine have none.
 *
 * The leaders come together again only when all main threads together are far less busy than one may be. One thread then needs no more than
 * that sum, so the same load never spreads them again. Each change also needs its condition in many reports in a row.
 */

/** What a host has measured since its last report. 100 percent are one core. */
export interface CpuLoad {
  /** The part of the time in which the main thread had work. */
  readonly busyPercent: number;
  /** The cores that the process may use, and what no process has used of them. */
  readonly availablePercent: number;
  readonly idlePercent: number;
}

export interface Gathering {
  readonly isTogether: boolean;
  /** For so many reports in a row the load has called for the opposite. */
  readonly reports: number;
}

const BUSY_PERCENT = 85;
const QUIET_PERCENT = 60;
const REPORTS_TO_SPREAD = 10;
const REPORTS_TO_GATHER = 60;

/**
 * @param own the load of the node that has the leaders while they are together.
 * @param others that of the live nodes that would share them.
 */
export function nextGathering(
  { isTogether, reports }: Gathering,
  own: CpuLoad | undefined,
  others: readonly CpuLoad[],
): Gathering {
  const wantsChange =
    own !== undefined && (isTogether ? gainsFromSpreading(own, others) : fitsOneNode([own, ...others]));
  if (!wantsChange) return { isTogether, reports: 0 };
  const isDue = reports + 1 >= (isTogether ? REPORTS_TO_SPREAD : REPORTS_TO_GATHER);
  return isDue ? { isTogether: !isTogether, reports: 0 } : { isTogether, reports: reports + 1 };
}

function gainsFromSpreading(own: CpuLoad, others: readonly CpuLoad[]): boolean {
  return own.busyPercent >= BUSY_PERCENT && others.some(canTakeLeaders);
}

/** A whole core, or half of what a small machine has. */
function canTakeLeaders({ busyPercent, availablePercent, idlePercent }: CpuLoad): boolean {
  return busyPercent < BUSY_PERCENT && idlePercent > 0 && idlePercent >= Math.min(100, availablePercent / 2);
}

function fitsOneNode(loads: readonly CpuLoad[]): boolean {
  return loads.reduce((sum, { busyPercent }) => sum + busyPercent, 0) <= QUIET_PERCENT;
}
