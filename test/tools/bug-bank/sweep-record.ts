/** The recorded results of the default sweep, in `default-sweep.json`, and their table. */

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Bug } from './bugs.js';
import { ROOT } from './mutant.js';
import { medianOf } from './sweep-cost.js';

/** The number of seeds within which the default sweep should find a planted mistake. */
export const SWEEP_SEEDS = 63;

export interface SweepRecord {
  /** The first seed that finds the mistake, or the last one that was tried in vain. */
  readonly seed: number;
  /** The CPU time of a fresh process until the failure; absent when no seed finds it. */
  readonly seconds?: number;
  /** The property that the mistake breaks; absent when no seed finds it. */
  readonly property?: string;
}

/** By the id of the mistake. */
export type SweepRecords = Readonly<Record<string, SweepRecord>>;

const FILE = join(ROOT, 'test/tools/bug-bank/default-sweep.json');

export const DEFAULT_SWEEP = JSON.parse(readFileSync(FILE, 'utf8')) as SweepRecords;

/** The first seed that finds a mistake; undefined when none does. */
export function foundBy(records: SweepRecords, id: string): number | undefined {
  const record = records[id];
  return record?.property === undefined ? undefined : record.seed;
}

export function writeRecords(bugs: readonly Bug[], records: SweepRecords): void {
  writeFileSync(FILE, formatRecords(bugs, records));
}

/** JSON in the order of the bank. Each mistake has one line, so a diff shows which results changed. */
export function formatRecords(bugs: readonly Bug[], records: SweepRecords): string {
  const lines = bugs.flatMap(({ id }) => {
    const record = records[id];
    if (record === undefined) return [];
    return [`  ${JSON.stringify(id)}: ${JSON.stringify(record, ['seed', 'seconds', 'property'])}`];
  });
  return `{\n${lines.join(',\n')}\n}\n`;
}

/** A Markdown table of the records, followed by their summary. */
export function describeRecords(bugs: readonly Bug[], records: SweepRecords): string {
  return `${tableOf(bugs, records)}\n\n${figuresOf(bugs, records)}`;
}

function figuresOf(bugs: readonly Bug[], records: SweepRecords): string {
  const seconds = bugs.map(({ id }) => records[id]?.seconds);
  const within = (most: number): number =>
    seconds.filter((each) => each !== undefined && each <= most).length;
  const found = within(Infinity);
  const short = bugs.filter(
    ({ id }) => foundBy(records, id) === undefined && (records[id]?.seed ?? 0) < SWEEP_SEEDS,
  );
  const open = short.length === 0 ? '' : ` The sweep is not complete for ${short.length} of the others.`;
  const percent = Math.floor((100 * found) / bugs.length);
  return (
    `The default sweep finds ${found} of ${bugs.length} mistakes within ${SWEEP_SEEDS} seeds (${percent} %): ` +
    `${within(3)} within 3 CPU seconds, ${within(10)} within 10 and ${within(30)} within 30.${open}\n` +
    `The median over all mistakes, misses included, is ${medianOf(seconds)?.toFixed(1) ?? 'more than all these'} CPU seconds.`
  );
}

function tableOf(bugs: readonly Bug[], records: SweepRecords): string {
  const rows = bugs.map(({ id, category, name }) => {
    const record = records[id];
    const isFound = record?.property !== undefined;
    return [
      category,
      `\`${id}\``,
      name,
      `${isFound ? '' : '> '}${record?.seed ?? 0}`,
      record?.seconds?.toFixed(1) ?? '–',
      record?.property ?? '–',
    ];
  });
  const head = ['subject', 'id', 'the mistake', 'first seed', 'CPU seconds', 'found by'];
  const widths = head.map((title, i) => Math.max(...[head, ...rows].map((row) => (row[i] ?? title).length)));
  const isNumber = (column: number): boolean => column === 3 || column === 4;
  const line = (cells: readonly string[]): string =>
    `| ${cells.map((cell, i) => (isNumber(i) ? cell.padStart(widths[i] ?? 0) : cell.padEnd(widths[i] ?? 0))).join(' | ')} |`;
  const rule = widths.map((width, i) => (isNumber(i) ? `${'-'.repeat(width - 1)}:` : '-'.repeat(width)));
  return [line(head), `| ${rule.join(' | ')} |`, ...rows.map(line)].join('\n');
}
