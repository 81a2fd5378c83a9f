/**
 * Tracks and restores the tables of one Postgres server during a run. Triggers write each changed row to a journal. So the cost
 * of reading or undoing the changes depends on the number of changed rows, and not on the size of the tables.
 */

import type { Changes, IdRange, Row } from '../../../sim/tester/comparison/outcome.js';
import type { StepTable } from '../../../sim/scenario/comparison.js';
import { parseExactly } from './json.js';
import { LimitError, StateError, type Questions } from './questions.js';
import type { Script } from './script.js';
import {
  ageSql,
  bringBackSql,
  CATALOG,
  clearSql,
  CREATE_JOURNAL,
  DEFINITIONS,
  deleteLinesSql,
  deleteRecordedSql,
  failOnceSql,
  followSql,
  insertLinesSql,
  insertRecordedSql,
  MAX_CHANGED_ROWS,
  nameOf,
  newIdsSql,
  publishSql,
  saveSql,
  selectSql,
  sequencesSql,
  TAKE_JOURNAL,
  type Ids,
  type RecordedRow,
  type Relation,
} from './table-sql.js';

interface Counted {
  readonly oid: number;
  readonly line: string;
  readonly json: string;
  /** How many copies of this row were added to the table; negative if copies were removed. */
  readonly count: number;
}

type Journal = ReadonlyMap<string, Counted>;

/**
 * The content of the tables, as a base and a journal of the changes since. The base is `recorded`, or the initial data if that is
 * undefined.
 */
export interface TablesState {
  readonly recorded: readonly StepTable[] | undefined;
  readonly journal: Journal;
}

export interface Contents {
  readonly tables: readonly (StepTable & { readonly label: string })[];
  /** The next value of each sequence, by its quoted name. */
  readonly sequences: Readonly<Record<string, string>>;
}

/** With more changed rows than this, a recorded table is loaded again from scratch. */
const MAX_ROW_EDITS = 200;

export class Tables {
  state: TablesState = { recorded: undefined, journal: new Map() };
  /** The names of views and functions. A statement with one of them may touch any table. */
  opaque: readonly string[] = [];
  /** The marked ids that were handed out until the last `look`. */
  newIds: readonly IdRange[] = [];
  #relations: readonly Relation[] = [];
  readonly #saved = new Set<number>();
  #ids: Ids | undefined;
  #publications: readonly (readonly [name: string, actions: string])[] = [];

  /** @param prefix is put before the table names in reports, if the system has several Postgres hosts. */
  constructor(
    readonly questions: Questions,
    readonly node: number,
    readonly prefix: string,
  ) {}

  /** The tables and their partitions. */
  get tables(): readonly Relation[] {
    return this.#relations.filter(
      ({ kind, columns }) => (kind === 'r' || kind === 'p') && columns.length > 0,
    );
  }

  get #sequences(): readonly Relation[] {
    return this.#relations.filter(({ kind }) => kind === 'S');
  }

  /** The name of a table in reports. A Postgres partition gets the name of its parent table. */
  labelOf(table: Relation): string {
    return this.#nameOf(this.#relations.find(({ oid }) => oid === table.root) ?? table);
  }

  /** Reads Postgres's catalog, and installs the triggers that write each changed row to the journal. */
  *open(): Script {
    const { relations, functions } = yield* this.#catalog();
    const views = relations.filter(({ kind }) => kind === 'v' || kind === 'm');
    [this.#relations, this.opaque] = [relations, [...views.map(({ name }) => name), ...functions]];
    yield* this.#run([CREATE_JOURNAL, ...this.tables.filter(({ kind }) => kind === 'r').map(followSql)]);
  }

  /** Lets the next change of a table with one of these names fail. No name ends that. */
  *failOnce(names: readonly string[]): Script {
    const roots = this.tables.filter(({ name }) => names.includes(name)).map(({ root }) => root);
    yield* this.#run([
      roots.length === 0
        ? CREATE_JOURNAL
        : failOnceSql(this.tables.filter(({ root }) => roots.includes(root))),
    ]);
  }

  /** Loads recorded rows without installing the journal. Runs that do not track changes use this in place of `open`. */
  *load(recorded: readonly StepTable[]): Script {
    this.#relations = (yield* this.#catalog()).relations;
    const loads = [...this.#match(recorded)].flatMap(([table, rows]) => replaceSql(table, rows));
    yield* this.#write([
      'set local synchronous_commit = on',
      ...loads,
      sequencesSql(this.#sequences, 'usual', unusedIn({ recorded, journal: new Map() })),
    ]);
  }

  /** Moves the new entries of the journal in Postgres into `state`. @throws LimitError if too many rows have changed. */
  *look(): Script {
    const [rows = [], ranges = []] = yield* this.#run([
      TAKE_JOURNAL,
      this.#ids === 'marked' ? newIdsSql(this.#sequences) : '',
    ]);
    this.newIds = ranges.map(([first, last]) => [Number(first), Number(last)]);
    if (rows.length > MAX_CHANGED_ROWS)
      throw new LimitError(`more than ${MAX_CHANGED_ROWS} rows have changed`);
    if (rows.length === 0) return;
    const taken = rows.map(([oid, sign, line, json]) => ({
      oid: Number(oid),
      line: line ?? '',
      json: json ?? '',
      count: Number(sign),
    }));
    this.state = { ...this.state, journal: added(this.state.journal, taken, 1) };
  }

  *age(labels: readonly string[]): Script {
    const isPlain = ({ kind, oid, root, times }: Relation): boolean =>
      kind === 'r' && oid === root && times.length > 0;
    yield* this.#write(
      this.tables.filter((table) => isPlain(table) && labels.includes(this.labelOf(table))).map(ageSql),
    );
  }

  *restore(target: TablesState, ids: Ids): Script {
    const { recorded, journal } = this.state;
    const isSameBase = recorded === target.recorded;
    const [before, after] = [this.#match(recorded), this.#match(target.recorded)];
    const unsaved = [...after.keys()].filter(({ oid }) => !this.#saved.has(oid));
    const setsSequences = !isSameBase || ids === 'usual' || this.#ids !== ids;
    yield* this.#write([
      ...(isSameBase
        ? this.#applySql(added(target.journal, journal.values(), -1))
        : [
            ...this.#applySql(added(new Map(), journal.values(), -1)),
            ...unsaved.map(saveSql),
            ...[...before.keys()]
              .filter((table) => !after.has(table))
              .flatMap((table) => [clearSql(table), bringBackSql(table)]),
            ...[...after].flatMap(([table, rows]) => editSql(table, before.get(table), rows)),
            ...this.#applySql(target.journal),
          ]),
      setsSequences ? sequencesSql(this.#sequences, ids, unusedIn(target)) : '',
    ]);
    for (const { oid } of unsaved) this.#saved.add(oid);
    this.state = target;
    this.#ids = ids;
  }

  /** @param since must have the same recorded tables as the present state. */
  changesSince(since: TablesState): Changes {
    const changes = new Map<
      string,
      { kind: 'table'; key: readonly string[]; removed: Row[]; added: Row[] }
    >();
    for (const [table, rows] of this.#byTable(added(this.state.journal, since.journal.values(), -1))) {
      const change = changes.get(this.labelOf(table)) ?? {
        kind: 'table',
        key: table.key,
        removed: [],
        added: [],
      };
      changes.set(this.labelOf(table), change);
      for (const { json, count } of rows)
        for (let left = Math.abs(count); left > 0; left -= 1)
          change[count > 0 ? 'added' : 'removed'].push(parseExactly(json) as Row);
    }
    return Object.fromEntries(changes);
  }

  /** The tables that cannot affect statements on the tables in `labels`: no foreign key, function, view or policy involves them. */
  *unusedBy(labels: ReadonlySet<string>): Script<readonly Relation[]> {
    const [rows = []] = yield* this.#run([DEFINITIONS]);
    const code = rows.join('\n').toLowerCase();
    const used = this.tables.filter(
      (table) => labels.has(this.labelOf(table)) || code.includes(table.name.toLowerCase()),
    );
    const needed = new Set(used.flatMap(({ oid, root, related }) => [oid, root, ...related]));
    return this.tables.filter(({ oid, root }) => !needed.has(oid) && !needed.has(root));
  }

  /** The names of the tables that the service has created since `open`. They have no trigger, so their changes are not tracked. */
  *unfollowed(): Script<readonly string[]> {
    const known = new Set(this.#relations.map(({ oid }) => oid));
    return (yield* this.#catalog()).relations
      .filter(({ oid, kind }) => kind === 'r' && !known.has(oid))
      .map((table) => this.#nameOf(table));
  }

  *contents(): Script<Contents> {
    const tables: Contents['tables'][number][] = [];
    const sequences: Record<string, string> = {};
    for (const table of this.tables.filter(({ kind }) => kind === 'r')) {
      const { schema, name, columns } = table;
      const [all = []] = yield* this.#run([selectSql(table)]);
      const rows = all.map((row) =>
        Object.fromEntries(columns.map((column, place) => [column, row[place] ?? null])),
      );
      tables.push({ schema, name, label: this.labelOf(table), rows });
    }
    for (const each of this.#sequences.filter(({ sequence }) => sequence !== null))
      sequences[nameOf(each)] = String(yield* this.#run([`select nextval(${each.oid})`]));
    return { tables, sequences };
  }

  find({ schema, name }: StepTable): Relation | undefined {
    return this.tables.find((table) => table.schema === schema && table.name === name);
  }

  #nameOf({ schema, name }: Relation): string {
    return `${this.prefix}${schema === 'public' ? '' : `${schema}.`}${name}`;
  }

  *#catalog(): Script<{ readonly relations: readonly Relation[]; readonly functions: readonly string[] }> {
    const [relations = [], functions = [], publications = []] = yield* this.#run([CATALOG]);
    this.#publications = publications.map(([name, actions]) => [name ?? '', actions ?? '']);
    return {
      relations: relations.map(([json]) => JSON.parse(json ?? '') as Relation),
      functions: functions.map(([name]) => name ?? ''),
    };
  }

  #match(recorded: readonly StepTable[] = []): ReadonlyMap<Relation, readonly RecordedRow[]> {
    return new Map(
      recorded.flatMap((each) => [this.find(each) ?? []].flat().map((table) => [table, each.rows] as const)),
    );
  }

  #byTable(journal: Journal): ReadonlyMap<Relation, readonly Counted[]> {
    const byOid = new Map<number, Counted[]>();
    for (const row of journal.values())
      if (byOid.get(row.oid)?.push(row) === undefined) byOid.set(row.oid, [row]);
    return new Map(
      this.#relations.flatMap((table) =>
        byOid.has(table.oid) ? [[table, byOid.get(table.oid) ?? []] as const] : [],
      ),
    );
  }

  *#write(statements: readonly string[]): Script {
    yield* this.#run([
      ...this.#publications.map(([name]) => publishSql(name, '')),
      ...statements,
      ...this.#publications.map((each) => publishSql(...each)),
    ]);
  }

  #applySql(journal: Journal): readonly string[] {
    return [...this.#byTable(journal)].flatMap(([table, rows]) => {
      const [gone, fresh] = [-1, 1].map((sign) =>
        rows.flatMap(({ line, count }) => Array<string>(Math.max(0, sign * count)).fill(line)),
      );
      return [
        gone?.[0] === undefined ? '' : deleteLinesSql(table, gone),
        fresh?.[0] === undefined ? '' : insertLinesSql(table, fresh),
      ];
    });
  }

  /** Runs the statements in one transaction, and returns the rows of each. @throws StateError */
  *#run(statements: readonly string[]): Script<readonly (readonly (readonly (string | null)[])[])[]> {
    const sql = statements.filter((each) => each !== '').join(';\n');
    if (sql === '') return [];
    try {
      return (yield* this.questions.ask(this.node, { sql })) as (string | null)[][][];
    } catch (error) {
      throw error instanceof StateError
        ? new StateError(`Postgres says ${error.message}`, error.sqlState)
        : error;
    }
  }
}

function added(journal: Journal, rows: Iterable<Counted>, sign: number): Journal {
  const sum = new Map(journal);
  for (const row of rows) {
    const id = `${row.oid} ${row.line}`;
    const count = (sum.get(id)?.count ?? 0) + sign * row.count;
    if (count === 0) sum.delete(id);
    else sum.set(id, { ...row, count });
  }
  return sum;
}

/**
 * Returns a function that finds a small number after which a thousand others end no value of the rows. It must be small, because
 * a service may pad it to a fixed width.
 */
function unusedIn({ recorded = [], journal }: TablesState): () => number {
  let found: number | undefined;
  function find(): number {
    const rows = [
      ...recorded.flatMap((table) => table.rows),
      ...[...journal.values()].map(({ json }) => JSON.parse(json) as Row),
    ];
    const numbers = rows.flatMap((row) =>
      Object.values(row).map((value) => /(?<![\d.:])\d+$/.exec(String(value).slice(-20))?.[0]),
    );
    const used = new Set(numbers.map((digits) => Math.floor(Number(digits) / 1_000)));
    let thousands = 0;
    while (used.has(thousands)) thousands += 1;
    return thousands * 1_000;
  }
  return () => (found ??= find());
}

function replaceSql(table: Relation, rows: readonly RecordedRow[]): readonly string[] {
  return [clearSql(table), rows.length === 0 ? '' : insertRecordedSql(table, rows)];
}

/**
 * The SQL that turns the rows `before` into the rows `after`. Rows are compared by identity, because the states of a recording
 * share unchanged row objects.
 */
function editSql(
  table: Relation,
  before: readonly RecordedRow[] | undefined,
  after: readonly RecordedRow[],
): readonly string[] {
  if (before === after) return [];
  if (before === undefined) return replaceSql(table, after);
  const [old, kept] = [new Set(before), new Set(after)];
  const [gone, fresh] = [before.filter((row) => !kept.has(row)), after.filter((row) => !old.has(row))];
  const hasKey = (row: RecordedRow): boolean =>
    table.key.length > 0 && table.key.every((column) => typeof row[column] === 'string');
  if (gone.length > MAX_ROW_EDITS || !gone.every(hasKey)) return replaceSql(table, after);
  return [
    gone.length === 0 ? '' : deleteRecordedSql(table, gone),
    fresh.length === 0 ? '' : insertRecordedSql(table, fresh),
  ];
}
