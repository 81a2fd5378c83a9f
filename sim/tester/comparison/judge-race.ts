/** Judges two overlapping requests by their serial orders. */

import { judgeHandedOut } from './handed-out.js';
import type { Outcome } from './outcome.js';
import {
  answersOf,
  differingColumns,
  differingTables,
  surplus,
  updatedColumns,
  viewOf,
  without,
  type View,
} from './rows.js';
import { isAlert, isLog, sideNames } from './side-data.js';
import {
  isBroken,
  lasting,
  nearest,
  ofKinds,
  SEVERITY,
  verdictOf,
  type Reference,
  type Rules,
  type Verdict,
} from './verdict.js';

const DEADLOCK = '40P01';

export function judgeRace(
  outcome: Outcome,
  references: readonly Reference[],
  rules: Rules,
): Verdict | undefined {
  const orders = references.filter((each) => each.answers.every((answer) => answer !== undefined));
  const [ofData, ofError] = [judgeData(outcome, references, orders, rules), judgeErrors(outcome, orders)];
  return isBroken(ofData) ? ofData : (ofError ?? ofData);
}

/** @param orders the references that send both requests. */
function judgeData(
  outcome: Outcome,
  references: readonly Reference[],
  orders: readonly Reference[],
  rules: Rules,
): Verdict | undefined {
  const { answers } = outcome;
  const isAccepted = answers.every(({ isSuccess }) => isSuccess);
  // The references in which exactly the same requests succeed. A request that was refused may also be missing from the reference.
  const fitting = references.filter((each) =>
    answers.every(({ isSuccess }, call) => isSuccess === (each.answers[call]?.isSuccess ?? false)),
  );
  const view = (of: Outcome, namesKeys = false, ignored: readonly string[] = []): View =>
    viewOf(of, without(lasting(of.changes), ignored), rules.noise, namesKeys);
  const own = view(outcome);
  const matches = (each: Reference): boolean =>
    differingTables(view(outcome, true), view(each.outcome, true)).length === 0;
  const all = [outcome, ...references.map((each) => each.outcome)];

  const ofOthers = isAccepted
    ? (judgeExpiring(outcome, references, rules) ?? judgeHandedOut(outcome, orders, rules))
    : undefined;
  if (fitting.some(matches)) return ofOthers ?? (isAccepted ? judgeUndone(outcome, orders) : undefined);
  if (orders.some(matches)) {
    if (!isAccepted)
      return verdictOf('refused but done', 'a request is refused, although its work is stored');
    if (ofOthers !== undefined) return ofOthers;
    const isIdempotent = outcome.requests.every(({ method }) => method === 'PUT' || method === 'DELETE');
    return isIdempotent
      ? undefined
      : verdictOf('both succeed', 'both succeed, although in each order one is refused. The rows are right');
  }

  const candidates = fitting.length > 0 ? fitting : orders;
  const plain = nearest(candidates.map((each) => differingTables(own, view(each.outcome))));
  const isOfKeys = plain.length === 0;
  const tables = isOfKeys
    ? nearest(candidates.map((each) => differingTables(view(outcome, true), view(each.outcome, true))))
    : plain;
  const fitsSome = (among: readonly Reference[]): boolean =>
    !isOfKeys &&
    tables.every((table) => among.some((each) => !differingTables(own, view(each.outcome)).includes(table)));
  const onlyIn = (
    isDoubtful: (table: string, other: View) => boolean,
    ignored: readonly string[] = [],
  ): boolean =>
    candidates.some((each) => {
      const other = view(each.outcome, isOfKeys, ignored);
      return differingTables(view(outcome, isOfKeys, ignored), other).every((table) =>
        isDoubtful(table, other),
      );
    });
  const named = tables.join(', ');

  if (isBroken(ofOthers) && ofOthers.tables.length === 0) return { ...ofOthers, tables, isOfKeys };
  if (onlyIn((table) => rules.noise.has(table)))
    return verdictOf(
      'random rows',
      `no order leaves these rows in ${named}, but the requests choose their rows by chance`,
      tables,
    );
  if (isAccepted) {
    const bodies = ({ answers: given, outcome: of }: Omit<Reference, 'name'>): View =>
      viewOf(of, answersOf({ answers: given.filter((each) => each !== undefined) }), rules.noise);
    const hasSerialAnswers = fitting.some(
      (each) => differingTables(bodies(each), bodies({ answers, outcome })).length === 0,
    );
    const isTorn = (other: View): boolean =>
      differingTables(own, other).some(
        (table) =>
          rules.decisive?.includes(table) === true && differingColumns(table, own, other) === undefined,
      );
    if (hasSerialAnswers && fitsSome(fitting) && fitting.every((each) => isTorn(view(each.outcome)))) {
      const text = `the tables show different orders, and whole rows are missing or extra (${named})`;
      return { property: 'torn rows', tables, text };
    }
    if (hasSerialAnswers && fitsSome(fitting))
      return verdictOf('mixed orders', `each table fits some order, but not the same one (${named})`, tables);
    const serial = fitting.map((each) => view(each.outcome));
    if (tables.every((table) => isMerged(table, own, serial, outcome)))
      return verdictOf('mixed orders', `a row of ${named} gets some columns from each request`, tables);
    const isRecord = (table: string, other: View): boolean =>
      isLog(table, all, rules) ||
      (rules.unread.includes(table) && own.get(table)?.length === other.get(table)?.length);
    if (!isOfKeys && onlyIn(isRecord))
      return verdictOf(
        'side data',
        `no order leaves these rows in ${named}, which only records what happened`,
        tables,
      );
  } else {
    const isSurplus = (table: string, other: View): boolean =>
      rules.unread.includes(table) && surplus(other.get(table), own.get(table)).length === 0;
    if (
      onlyIn(
        (table, other) =>
          isLog(table, all, rules) || isAlert(table, outcome, references) || isSurplus(table, other),
        sideNames(rules),
      )
    )
      return undefined;
    if (fitsSome([...fitting, ...orders]))
      return verdictOf('refused but done', `a refused request leaves a part of its work in ${named}`, tables);
  }
  const isStored = tables.every((table) =>
    ['table', 'keys'].includes(outcome.changes[table]?.kind ?? 'table'),
  );
  const [limited] = (isStored ? fitting : [])
    .flatMap((each) => limitOf(own, view(each.outcome)) ?? [])
    .sort((a, b) => a.columns.length - b.columns.length);
  return { property: 'race', tables, isOfKeys, ...(limited && { limited }) };
}

/** Warns if each order changes a key with an expiry, but the overlap leaves its old value, as when a session is written back. */
function judgeUndone({ changes }: Outcome, orders: readonly Reference[]): Verdict | undefined {
  const updates = ({ outcome }: Reference, table: string): boolean => {
    const change = outcome.changes[table];
    return change?.kind === 'expiring keys' && updatedColumns(change) !== undefined;
  };
  const tables = Object.keys(orders[0]?.outcome.changes ?? {}).filter(
    (table) => !(table in changes) && orders.every((each) => updates(each, table)),
  );
  return tables.length === 0
    ? undefined
    : verdictOf(
        'undone write',
        `each order changes ${tables.join(', ')}, but the overlap leaves the old value`,
        tables,
      );
}

/** Finds an error that no serial order has. A crash has its own verdict. */
function judgeErrors(
  { answers, exception, sqlState }: Outcome,
  orders: readonly Reference[],
): Verdict | undefined {
  if (sqlState === DEADLOCK && answers.some(({ isSuccess }) => !isSuccess))
    return verdictOf('deadlock', 'two requests deadlock in Postgres, and one of them fails');
  const error = answers.find(
    ({ status }, call) =>
      (status === 500 || status === 0) && orders.every((each) => each.answers[call]?.status !== status),
  );
  if (error === undefined || exception !== undefined) return undefined;
  return verdictOf(
    'error in overlap',
    `a request gets ${error.status === 0 ? 'no answer' : 'the status 500'} only when they overlap`,
  );
}

/** The columns to which a difference is limited. Undefined if whole rows differ, or if these columns are all of the work. */
function limitOf(own: View, serial: View): Verdict['limited'] {
  const byTable = differingTables(own, serial).map((table) => differingColumns(table, own, serial));
  if (byTable.length === 0 || !byTable.every((each) => each !== undefined)) return undefined;
  const columns = byTable.flat();
  const cells = [...serial].flatMap(([table, rows]) =>
    rows.flatMap((row) =>
      row.cells.map(([path, text]) => ({
        text,
        isWrong: columns.includes(`${table}.${path.split('.', 1).join()}`),
      })),
    ),
  );
  const [rows = [], second] = serial.values();
  const isOneNewRow = second === undefined && rows.length === 1 && rows[0]?.type === 'new';
  if (isOneNewRow || cells.every(({ isWrong }) => isWrong)) return undefined;
  const hasNumber = cells.some(({ text, isWrong }) => isWrong && /^"?-?[\d.]+"?$/.test(text));
  return { columns, severity: hasNumber ? SEVERITY.numbers : SEVERITY.texts };
}

/**
 * Whether the last writer wins in each column of one row, but not the same in all. That happens if an ORM writes only the columns
 * in which a request differs from what it has read.
 */
function isMerged(table: string, own: View, orders: readonly View[], { requests }: Outcome): boolean {
  const all = [own, ...orders].map((each) => each.get(table) ?? []);
  const key = all[0]?.[0]?.row;
  const isOneRow = all.every(
    (rows) => rows.length <= 1 && rows.every(({ type, row }) => type === 'changed' && row === key),
  );
  if (!isOneRow || orders.length < 2) return false;
  const [cells, ...serial] = all.map(([row]) => new Map(row?.cells));
  const isGiven = (text: string | undefined): boolean =>
    text === undefined || requests.some(({ body }) => body.includes(text));
  return all
    .flatMap(([row]) => row?.cells ?? [])
    .every(([path]) => {
      const fits = serial.filter((each) => each.get(path) === cells?.get(path));
      return (
        fits.length === serial.length || (fits.length > 0 && serial.every((each) => isGiven(each.get(path))))
      );
    });
}

/**
 * Judges the Valkey keys that have an expiry. Such a key may be absent at any time. But it must not have a value that no serial
 * order gives it, and it must not remain if every serial order deletes it.
 */
function judgeExpiring(
  outcome: Outcome,
  references: readonly Reference[],
  { noise }: Rules,
): Verdict | undefined {
  const view = (of: Outcome): View =>
    viewOf(
      of,
      ofKinds(of.changes, (kind) => kind === 'expiring keys'),
      noise,
    );
  const others = references.map((each) => view(each.outcome));
  const tables = [...view(outcome)]
    .filter(([table, rows]) => {
      const known = new Set(others.flatMap((other) => other.get(table) ?? []).map(({ text }) => text));
      return !noise.has(table) && rows.some(({ type, text }) => type !== 'deleted' && !known.has(text));
    })
    .map(([table]) => table);
  const revived = [...(others[0] ?? [])]
    .filter(([table, rows]) =>
      rows.some(({ type, text }) => {
        const deletes = (of: View): boolean => of.get(table)?.some((row) => row.text === text) === true;
        return type === 'deleted' && !noise.has(table) && others.every(deletes) && !deletes(view(outcome));
      }),
    )
    .map(([table]) => table);
  return tables.length + revived.length === 0
    ? undefined
    : { property: 'race', tables: [...new Set([...tables, ...revived])] };
}
