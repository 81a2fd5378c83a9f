/** The costs of a machine for many seeds and sizes of the cluster: the runs, their summary, and CSV. */

import type { Scenario } from '../scenario/scenario.js';
import { isAboutCosts } from '../system/cost-limits.js';
import { medianOf, type Costs } from '../system/costs.js';
import { formOf } from '../system/form-of.js';
import { runSystem } from '../system/run.js';
import { SIZED_STORM, type WithSizedStorm } from '../system/storms.js';
import type { AnySystem, Verdict } from '../system/system.js';

export const DEFAULT_COST_PROFILE = 'calm';

export interface CostRun {
  /** The number of nodes, which need not be one of the system's sizes. */
  readonly nodes: number;
  readonly seed: number;
  readonly profile?: string | undefined;
}

export interface CostRow {
  readonly nodes: number;
  readonly seed: number;
  readonly verdict: Verdict;
  /** The broken property, or why the verdict is `unknown`. */
  readonly problem?: string;
  /** Whether summaries leave the run out, because it may have ended early. A run that only exceeds a limit still counts. */
  readonly isLeftOut?: boolean;
  readonly costs: Costs;
}

export interface CostColumn {
  /** The name of the column in CSV. */
  readonly name: string;
  readonly label: string;
  readonly unit: '' | 'ms';
  readonly of: (costs: Costs) => number | undefined;
}

export const COST_COLUMNS: readonly CostColumn[] = [
  { name: 'messages', label: 'messages', unit: '', of: (costs) => costs.messages },
  { name: 'bytes', label: 'bytes', unit: '', of: (costs) => costs.bytes },
  {
    name: 'messages_per_operation',
    label: 'messages per operation',
    unit: '',
    of: (costs) => costs.messagesPerOperation,
  },
  {
    name: 'bytes_per_operation',
    label: 'bytes per operation',
    unit: '',
    of: (costs) => costs.bytesPerOperation,
  },
  { name: 'answer_median_ms', label: 'median answer', unit: 'ms', of: (costs) => costs.answerMs?.median },
  { name: 'answer_max_ms', label: 'slowest answer', unit: 'ms', of: (costs) => costs.answerMs?.max },
  { name: 'spread_median_ms', label: 'median spread', unit: 'ms', of: (costs) => costs.spreadMs?.median },
  { name: 'spread_max_ms', label: 'slowest spread', unit: 'ms', of: (costs) => costs.spreadMs?.max },
];

/** True for the systems of `defineSystem`. */
export function canMeasureCosts(system: AnySystem): boolean {
  return SIZED_STORM in system;
}

/**
 * The scenario for one measurement. A seed has the same clients and the same length for every number of nodes.
 *
 * @throws Error for a system that `defineSystem` did not make, or an unknown profile.
 */
export function costScenario(
  system: AnySystem,
  { nodes, seed, profile = DEFAULT_COST_PROFILE }: CostRun,
): Scenario {
  const storm = (system as WithSizedStorm<unknown>)[SIZED_STORM];
  if (storm === undefined)
    throw new Error(`costs are measured for the machines of defineSystem, and "${system.name}" is none`);
  const { variant } = system.storm(seed);
  return { ...storm(profile, seed, nodes), ...(variant !== undefined && { variant }) };
}

/** Makes one run. The same arguments give the same row. */
export function measureCosts(system: AnySystem, run: CostRun): CostRow {
  const scenario = costScenario(system, run);
  const { verdict, failure, excuse, endedBy, costs } = runSystem(
    system,
    formOf(system).sweeping.withoutPurityChecks?.(scenario) ?? scenario,
  );
  if (costs === undefined) throw new Error(`the runs of "${system.name}" do not count their costs`);
  const [accepted] = Object.keys(endedBy ?? {});
  const problem = failure?.property ?? accepted ?? (verdict === 'unknown' ? excuse : undefined);
  return {
    nodes: run.nodes,
    seed: run.seed,
    verdict,
    ...(problem !== undefined && { problem, isLeftOut: !isAboutCosts(system, problem) }),
    costs,
  };
}

export interface CostPoint {
  readonly nodes: number;
  readonly runs: number;
  readonly min: number;
  readonly median: number;
  readonly max: number;
}

/** The minimum, median and maximum of one cost figure for each number of nodes at which it was measured, in ascending order. */
export function costSeries(rows: readonly CostRow[], column: Pick<CostColumn, 'of'>): readonly CostPoint[] {
  const sizes = [...new Set(rows.map(({ nodes }) => nodes))].sort((a, b) => a - b);
  return sizes.flatMap((nodes) => {
    const values = rows
      .flatMap((row) => (row.nodes === nodes && row.isLeftOut !== true ? (column.of(row.costs) ?? []) : []))
      .sort((a, b) => a - b);
    const [min, max] = [values[0], values.at(-1)];
    return min === undefined || max === undefined
      ? []
      : { nodes, runs: values.length, min, median: medianOf(values), max };
  });
}

/** The types of message in all rows, by name. */
export function typesIn(rows: readonly CostRow[]): readonly string[] {
  return [...new Set(rows.flatMap(({ costs }) => Object.keys(costs.byType)))].sort((a, b) =>
    a < b ? -1 : 1,
  );
}

export function countOfType({ byType }: Costs, type: string): Costs['byType'][string] {
  return (Object.hasOwn(byType, type) ? byType[type] : undefined) ?? { messages: 0, bytes: 0 };
}

/** A line for each run. A figure that was not measured is empty. */
export function costsCsv(rows: readonly CostRow[]): string {
  const types = typesIn(rows);
  const head = [
    ...['nodes', 'seed', 'verdict', 'operations', 'unanswered'],
    ...COST_COLUMNS.map(({ name }) => name),
    ...types.flatMap((type) => [`messages:${type}`, `bytes:${type}`]),
  ];
  const lines = rows.map(({ nodes, seed, verdict, costs }) => [
    ...[nodes, seed, verdict, costs.operations, costs.unanswered],
    ...COST_COLUMNS.map(({ of }) => of(costs)),
    ...types.flatMap((type) => [countOfType(costs, type).messages, countOfType(costs, type).bytes]),
  ]);
  return [head, ...lines].map((line) => `${line.map(cellOf).join(',')}\n`).join('');
}

function cellOf(value: string | number | undefined = ''): string {
  if (typeof value === 'number') return String(Math.round(value * 1_000) / 1_000);
  const text = value.replaceAll(/\p{Cc}/gu, ' ');
  return /[",]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text;
}
