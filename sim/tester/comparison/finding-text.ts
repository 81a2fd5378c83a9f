/**
 * Describes a failing trial for the report: its requests, and a table that sets the rows that it left beside those of each serial
 * order.
 */

import type { Trial } from '../../scenario/comparison.js';
import { many, oneLine } from '../../story/rows.js';
import type { Failing } from './experiment.js';
import type { Answer, Changes, Outcome } from './outcome.js';
import {
  differingTables,
  MASKED,
  timeless,
  updatedColumns,
  viewOf,
  type RowChange,
  type View,
} from './rows.js';
import { isLog, sideNames } from './side-data.js';
import { headlineOf, NOT_DONE, TWICE, type Rules } from './verdict.js';

/** With the report's indent, a line has at most 120 characters. */
const WIDTH = 109;
const GAP = '   ';
/** The names of logs, and of columns that only record how a row is used. They decide no verdict, only whether `ignore` is suggested. */
const LOGS =
  /(^|_)(audits?|logs?|history|histories|activity|activities|analytics|metrics|telemetry|attempts?)(_|$)/;
const USAGE = /^last(_|[A-Z])|^(updated|modified)(_b|B)y$|(^|_)(views?|hits?|visits?)(_count|Count)?$/;
const MOST = { tables: 2, rows: 3, cells: 5, value: 28, request: 100 };

const wordsOf = (table: string): string => table.replace(/(?<=[a-z])(?=[A-Z])|\W/g, '_').toLowerCase();

export function describeFailing(failing: Failing, rules: Rules): string {
  const { trial, outcome, verdict } = failing;
  const { repeats = 0 } = trial.start;
  const requests = trial.calls.map((_, call) => `${'AB'[call]}  ${describeCall(trial, outcome, call)}`);
  return [
    headlineOf(verdict),
    ...requests,
    ...(repeats === 0
      ? []
      : [
          `Before, this request was sent ${repeats === 1 ? 'once' : `${repeats} times`}, so that one success is left.`,
        ]),
    ...(trial.fault === 'late answer'
      ? [
          trial.at?.of === 'job'
            ? 'One answer to its job is late, by 8 or 16 seconds.'
            : 'The answer to its first write is late, by up to 8 seconds.',
        ]
      : []),
    ...(trial.fault === 'stall' ? ['Its job stands still for six hours.'] : []),
    ...(trial.type === 'overlap' && trial.at?.of === 'job' && trial.calls[0]?.as !== 'job'
      ? ['B arrives while the background job of A runs.']
      : []),
    ...(trial.start.aged === undefined
      ? []
      : [`Before, the rows of ${trial.start.aged.join(', ')} were made older.`]),
    ...sideBySide(failing, rules.noise),
    ...offer('If that data need not be exact', 'ignore', ignoreNames(failing, rules)),
    ...offer('If the same call does no harm twice', 'idempotent', repeatedCalls(failing)),
  ].join('\n');
}

function offer(condition: string, option: string, names: readonly string[]): readonly string[] {
  const entries = names.map((name) => `'${name.replace(/['\\]/g, '\\$&')}'`);
  return names.length === 0 ? [] : [`${condition}, give httpClients  ${option}: [${entries.join(', ')}]`];
}

/** The routes of outside services, if the only difference is that they got the same call again after a fault. */
function repeatedCalls({ trial, outcome: { changes }, verdict: { tables } }: Failing): readonly string[] {
  const isRepeated = (table: string): boolean => {
    const { kind, added = [] } = changes[table] ?? {};
    return kind === 'calls' && new Set(added.map((row) => JSON.stringify(row))).size < added.length;
  };
  return trial.type === 'fault' && tables.every(isRepeated) ? tables : [];
}

function describeCall({ calls }: Trial, { requests }: Outcome, call: number): string {
  if (calls[call]?.as === 'job') return 'a turn of a background job';
  const { method = '', path = '', body = '', login, idempotencyKey } = requests[call] ?? {};
  const hasJob = calls[0]?.as === 'job';
  const first = requests[Number(hasJob)];
  const differences = [
    ...(login === first?.login ? [] : ['another login']),
    ...(idempotencyKey === first?.idempotencyKey ? [] : ['another idempotency key']),
  ];
  const isSame = call === 1 && !hasJob && calls[0]?.step === calls[1]?.step && path === first?.path;
  const text = isSame ? 'the same request' : oneLine(`${method} ${path} ${body}`.trim(), MOST.request);
  return differences.length === 0 ? text : `${text}, with ${differences.join(' and ')}`;
}

interface Line {
  readonly name: string;
  readonly answers: readonly (Answer | undefined)[];
  readonly outcome: Outcome;
  readonly changes: Changes;
}

function linesOf({ trial, outcome, references, verdict }: Failing): readonly Line[] {
  const { answers, changes, beforeRetry } = outcome;
  const isFault = trial.type === 'fault';
  const isTold = (name: string): boolean =>
    name !== NOT_DONE && (name !== TWICE || (answers.length > 1 && verdict.property === 'half done'));
  return [
    ...references
      .filter(({ name, isEager = false }) => !isEager && isTold(name))
      .map((each) => ({
        ...each,
        changes: each.outcome.changes,
        ...(isFault && { answers: each.outcome.answers }),
      })),
    ...(beforeRetry === undefined || answers.length === 1
      ? [{ name: 'this run', answers, outcome, changes }]
      : [
          { name: 'this run', answers: answers.slice(0, 1), outcome, changes: beforeRetry },
          { name: 'and its retry', answers, outcome, changes },
        ]),
  ];
}

/**
 * For each line of the report's table (a serial order, or the failing run): its changed rows in `table`, without the rows that
 * all lines have equally often.
 */
function differingRows(
  failing: Failing,
  noise: ReadonlySet<string>,
  table: string,
): readonly (readonly RowChange[])[] {
  const all = linesOf(failing).map(
    ({ outcome, changes }) =>
      viewOf(
        failing.trial.at?.of === 'job' && failing.trial.type === 'fault' ? timeless(outcome) : outcome,
        changes,
        noise,
        failing.verdict.isOfKeys,
      ).get(table) ?? [],
  );
  const counts = all.map(countByText);
  const differs = ({ text }: RowChange): boolean =>
    counts.some((each) => each.get(text) !== counts[0]?.get(text));
  return all.map((rows) => rows.filter(differs));
}

function countByText(rows: readonly RowChange[]): ReadonlyMap<string, number> {
  const counts = new Map<string, number>();
  for (const { text } of rows) counts.set(text, (counts.get(text) ?? 0) + 1);
  return counts;
}

function sideBySide(failing: Failing, noise: ReadonlySet<string>): readonly string[] {
  const lines = linesOf(failing);
  const statuses = ({ answers }: Line): string =>
    answers
      .map((answer, call) =>
        answer === undefined || failing.trial.calls[call]?.as === 'job'
          ? '-'
          : answer.status === 0
            ? 'none'
            : answer.status,
      )
      .join(', ');
  // After a fault, the tables that the request did write are shown too, so that the reader sees which part of the work was done.
  // In a race, each order must differ from the failing run in some table that is shown.
  const views = lines.map(({ outcome, changes }) => viewOf(outcome, changes, noise));
  const shown = failing.verdict.tables.slice(0, MOST.tables);
  const others =
    failing.trial.type === 'fault'
      ? Object.keys(failing.outcome.changes)
          .filter((table) => !shown.includes(table))
          .slice(0, 1)
      : views
          .map((view) => differingTables(view, views.at(-1) as View))
          .flatMap((all) => (all.some((table) => shown.includes(table)) ? [] : all.slice(0, 1)));
  const columns = [
    ['', ...lines.map(({ name }) => name)],
    ['answers', ...lines.map(statuses)],
    ...[...new Set([...shown, ...others])].map((table) => {
      const all = differingRows(failing, noise, table);
      const whole = views.map((view) => view.get(table) ?? []);
      const totals = whole.map(countOfNew);
      const cells = informativeCells(all.flat());
      const kind = lines.map(({ changes }) => changes[table]?.kind).find((each) => each !== undefined);
      const nouns = NOUNS[kind ?? 'table'];
      // In a table without a primary key, an update looks like a deleted row and a new row. So the rows are not called new.
      const isUpdate = lines.some(
        ({ changes }) => changes[table]?.key.length === 0 && changes[table].removed.length > 0,
      );
      return [
        oneLine(table),
        ...all.map((rows, line) => {
          const text = describeRows(
            rows,
            cells,
            isUpdate ? { new: 'row', deleted: 'row' } : nouns,
            all.flat(),
            whole.flat(),
          );
          // The rows that all lines share are left out, but a duplicate shows only in the total.
          if (isUpdate || new Set(totals).size === 1 || totals[line] === countOfNew(rows)) return text;
          return many(totals[line] ?? 0, nouns.new) + (rows.length === 0 ? '' : ` in all; ${text}`);
        }),
      ];
    }),
  ].filter(
    (column, place) =>
      place < 2 || new Set(column.slice(1)).size > 1 || failing.verdict.tables.includes(column[0] ?? ''),
  );
  const [names = [], answers = [], ...tables] = columns;
  if (widthOf(columns) <= WIDTH) return layOut(columns);
  return tables.flatMap((table, place) => layOut(place === 0 ? [names, answers, table] : [names, table]));
}

const countOfNew = (rows: readonly RowChange[]): number => rows.filter(({ type }) => type === 'new').length;

type Column = readonly string[];

const widthOf = (columns: readonly Column[]): number =>
  columns.reduce(
    (sum, column) => sum + GAP.length + Math.max(...column.map(({ length }) => length)),
    -GAP.length,
  );

/** The last column continues on further lines if it does not fit. */
function layOut(columns: readonly Column[]): readonly string[] {
  const heads = columns.slice(0, -1);
  const indent = widthOf(heads) + GAP.length;
  const pieces = new RegExp(
    `\\S.{0,${WIDTH - indent - 1}}$|\\S.{0,${WIDTH - indent - 2}}[,;](?= )|\\S.{0,${WIDTH - indent - 1}}`,
    'gu',
  );
  return (columns.at(-1) ?? []).flatMap((text, row) => {
    const head = heads.map((column) => (column[row] ?? '').padEnd(widthOf([column]))).join(GAP);
    return (text.match(pieces) ?? ['']).map((piece, place) =>
      ((place === 0 ? head : '').padEnd(indent) + piece).trimEnd(),
    );
  });
}

/** Shortens a long value so that the place where it differs from the others stays. */
function excerptOf(value: string, others: readonly string[]): string {
  const sharedWith = (other: string): number => {
    let length = 0;
    while (length < value.length && value[length] === other[length]) length += 1;
    return length;
  };
  const shared = Math.max(0, ...others.filter((other) => other !== value).map(sharedWith));
  const isHidden = value.length > MOST.value && shared > MOST.value / 2;
  return oneLine(isHidden ? `…${value.slice(shared - MOST.value / 2)}` : value, MOST.value);
}

/** Chooses the columns to show: first those in which the rows differ, and for new rows also others whose values are not masked or null. */
function informativeCells(rows: readonly RowChange[]): readonly string[] {
  const paths = [
    ...new Set(
      rows.flatMap(({ type, cells }) =>
        cells.filter(([, text]) => type === 'changed' || !isMasked(text)).map(([path]) => path),
      ),
    ),
  ];
  const differing = differingCells(rows);
  return (
    differing.length > 0 && rows.every(({ type }) => type !== 'new')
      ? differing
      : [...new Set([...differing, ...paths])]
  ).slice(0, MOST.cells);
}

function differingCells(rows: readonly RowChange[]): readonly string[] {
  const paths = [...new Set(rows.flatMap(({ cells }) => cells.map(([path]) => path)))];
  const kept = rows.filter(({ type }) => type !== 'deleted');
  return paths.filter(
    (path) => new Set(kept.map(({ cells }) => cells.find(([name]) => name === path)?.[1])).size > 1,
  );
}

function isMasked(text: string): boolean {
  return [MASKED, '#', '"#"', 'now', 'null'].includes(text);
}

function describeRows(
  rows: readonly RowChange[],
  paths: readonly string[],
  nouns: Readonly<Record<'new' | 'deleted', string>>,
  all: readonly RowChange[],
  withShared: readonly RowChange[],
): string {
  const changedIn = new Map(
    rows.map(({ row }) => [
      row,
      all.flatMap((each) => (each.row === row ? each.cells.map(([path]) => path) : [])),
    ]),
  );
  const valuesOf = (path: string): readonly string[] => [
    ...new Set(
      withShared.flatMap(({ cells }) => cells.flatMap(([name, text]) => (name === path ? text : []))),
    ),
  ];
  const counts = countByText(rows);
  const texts = [...new Map(rows.map((row) => [row.text, row])).values()]
    .slice(0, MOST.rows)
    .map(({ type, row, cells, text }) => {
      const values = paths
        .flatMap((path) => {
          const own = cells.filter(([name]) => name === path);
          return own.length === 0 && type === 'changed' && changedIn.get(row)?.includes(path)
            ? [[path, 'unchanged'] as const]
            : own;
        })
        .map(
          ([path, value]) =>
            `${oneLine(path.replace(/^(body|value)\./, ''), MOST.value)} ${excerptOf(value, valuesOf(path))}`,
        )
        .join(', ');
      const [count, key] = [counts.get(text) ?? 1, oneLine(row, MOST.value)];
      if (type === 'changed') return `${key}: ${values || 'changed'}`;
      const what = type === 'new' ? nouns.new : `deleted ${nouns.deleted}`;
      const shown = type === 'deleted' && key !== '' ? key : values;
      return `${count} ${what}${count === 1 ? '' : 's'}${shown === '' ? '' : ` (${shown})`}`;
    });
  const more = counts.size - MOST.rows;
  return [...texts, ...(more > 0 ? [`${more} more`] : [])].join('; ') || 'no such change';
}

/**
 * The narrowest entries of `ignore` that would hide the difference, to suggest in the report. An entry hides its data for all
 * routes. So nothing is suggested unless all differing data is incidental (such as logs), and the requests also change other data
 * that would still be compared.
 */
function ignoreNames(failing: Failing, rules: Rules): readonly string[] {
  const all = linesOf(failing).flatMap(({ changes }) => Object.entries(changes));
  const side = [...sideNames(rules), ...rules.bookkeeping];
  const outcomes = linesOf(failing).map(({ outcome }) => outcome);
  const isSideTable = (table: string): boolean =>
    side.includes(table) ||
    isLog(table, outcomes, LOGS.test(wordsOf(table)) ? { ...rules, sideData: [table] } : rules);
  const entries = failing.verdict.tables.flatMap((table): { name: string; isSafe: boolean }[] => {
    const kind = all.find(([name]) => name === table)?.[1].kind;
    if (kind !== 'table') return [{ name: table, isSafe: false }];
    const rows = differingRows(failing, rules.noise, table).flat();
    if (rows.some(({ type }) => type !== 'changed')) return [{ name: table, isSafe: isSideTable(table) }];
    const differing = differingCells(rows);
    const paths = differing.length > 0 ? differing : rows.flatMap(({ cells }) => cells.map(([path]) => path));
    return paths
      .map((path) => path.replace(/\..*/s, ''))
      .map((column) => ({
        name: `${table}.${column}`,
        isSafe: isSideTable(table) || side.includes(`${table}.${column}`) || USAGE.test(column),
      }));
  });
  const names = new Set(entries.map(({ name }) => name));
  const hasOtherWork = all.some(
    ([table, change]) =>
      change.kind === 'table' &&
      !names.has(table) &&
      (updatedColumns(change)?.some((column) => !names.has(`${table}.${column}`)) ?? true),
  );
  return hasOtherWork && entries.every(({ isSafe }) => isSafe) ? [...names] : [];
}

const NOUNS = {
  calls: { new: 'call', deleted: 'call' },
  mails: { new: 'mail', deleted: 'mail' },
  answers: { new: 'answer', deleted: 'answer' },
  keys: { new: 'new key', deleted: 'key' },
  'expiring keys': { new: 'new key', deleted: 'key' },
  table: { new: 'new row', deleted: 'row' },
};
