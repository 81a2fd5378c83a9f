/**
 * The SQL with which the comparison tracks changes of tables, restores tables and loads recorded rows. It runs with foreign keys
 * and the schema's triggers switched off.
 */

import { NEW_IDS } from '../../../sim/tester/comparison/new-ids.js';
import type { StepTable } from '../../../sim/scenario/comparison.js';
import { ROW_TEXT } from '../databases/postgres/observer.js';
import { identifier, literal } from '../databases/postgres/sql-script.js';

export type RecordedRow = StepTable['rows'][number];

/**
 * The ids of new rows. `usual` ones follow the highest id in their table. `marked` ones come from the ranges of `NEW_IDS`. `plain`
 * ones begin as usual, and count on from trial to trial, so that repeats show where they are stored.
 */
export type Ids = 'usual' | 'marked' | 'plain';

export interface Relation {
  readonly oid: number;
  readonly schema: string;
  readonly name: string;
  /** As `relkind`: `r` for a table or a partition, `p` for a partitioned table, `S` for a sequence. */
  readonly kind: string;
  /** For a partition, the table that it belongs to. Otherwise its own oid. */
  readonly root: number;
  /** The columns, without the generated ones. */
  readonly columns: readonly string[];
  readonly generated: readonly string[];
  /** The columns that hold a date or a timestamp, without the generated ones. */
  readonly times: readonly string[];
  /** The primary key, or else a unique index without nulls; empty if there is none. */
  readonly key: readonly string[];
  /** The tables at the other end of its foreign keys, in both directions. */
  readonly related: readonly number[];
  readonly sequence: Sequence | null;
}

interface Sequence {
  /** The `last_value` of the Postgres sequence, or its start value if it was never used. */
  readonly first: string;
  readonly wasUsed: boolean;
  readonly isWide: boolean;
  readonly owner: { readonly table: string; readonly column: string } | null;
}

/** The maximum number of changed rows between two reads of the journal; more end the run. An update counts twice. */
export const MAX_CHANGED_ROWS = 200_000;

const AGED = { days: 35, rows: 100 };

const OWN = `n.nspname !~ '^(pg_|information_schema$|wavetank$)'`;
const attributes = (condition: string): string =>
  `array(select attname from pg_attribute where attrelid = c.oid and attnum > 0 and not attisdropped and ${condition} order by attnum)`;

export const CATALOG = `
  select json_build_object('oid', c.oid::int8, 'schema', n.nspname, 'name', c.relname, 'kind', c.relkind,
    'root', coalesce(pg_partition_root(c.oid), c.oid)::oid::int8,
    'columns', ${attributes(`attgenerated = ''`)}, 'generated', ${attributes(`attgenerated <> ''`)},
    'times', ${attributes(`attgenerated = '' and atttypid in (1082, 1114, 1184)`)},
    'key', coalesce((select ${attributes('attnum = any(indkey)')} from pg_index
      where indrelid = c.oid and indisunique and indpred is null and indexprs is null
        and not exists (select from pg_attribute where attrelid = c.oid and attnum = any(indkey) and not attnotnull)
      order by not indisprimary, indexrelid limit 1), '{}'),
    'related', array(select (case when conrelid = c.oid then confrelid else conrelid end)::int8 from pg_constraint
      where contype = 'f' and c.oid in (conrelid, confrelid) order by 1),
    'sequence', (select json_build_object('first', coalesce(pg_sequence_last_value(c.oid), seqstart)::text,
      'wasUsed', pg_sequence_last_value(c.oid) is not null, 'isWide', seqmax > 2e9 and seqmin < ${NEW_IDS.first - 1e8},
      'owner', (select json_build_object('table', refobjid::regclass::text, 'column', attname) from pg_depend
        join pg_attribute on attrelid = refobjid and attnum = refobjsubid and atttypid in (20, 21, 23)
        where classid = 'pg_class'::regclass and objid = c.oid and deptype in ('a', 'i') limit 1))
      from pg_sequence where seqrelid = c.oid and seqincrement > 0))
  from pg_class c join pg_namespace n on n.oid = c.relnamespace
  where ${OWN} and c.relkind in ('r', 'p', 'v', 'm', 'S') order by n.nspname, c.relname;
  select distinct proname from pg_proc p join pg_namespace n on n.oid = pronamespace
  where ${OWN} and not exists (select from pg_depend where classid = 'pg_proc'::regclass and objid = p.oid and deptype = 'e') order by 1;
  select pubname, concat_ws(',', case when pubinsert then 'insert' end, case when pubupdate then 'update' end,
    case when pubdelete then 'delete' end, case when pubtruncate then 'truncate' end) from pg_publication order by 1`;

/** Postgres refuses to delete from a published table without a key. So the publications are off while the tables are set. */
export const publishSql = (name: string, actions: string): string =>
  `alter publication ${identifier(name)} set (publish = ${literal(actions)})`;

/** The code in the database that may read a table which no statement names. */
export const DEFINITIONS = `
  select prosrc || coalesce(pg_get_function_sqlbody(p.oid), '') from pg_proc p join pg_namespace n on n.oid = pronamespace where ${OWN}
  union all select pg_get_viewdef(c.oid) from pg_class c join pg_namespace n on n.oid = relnamespace where ${OWN} and relkind in ('v', 'm')
  union all select concat(qual, ' ', with_check) from pg_policies order by 1`;

/** @param first runs before each change is noted. */
const journalSql = (first: string): string => `
  create schema if not exists wavetank;
  create unlogged table if not exists wavetank.journal (relation oid, sign int, line text, json text);
  create or replace function wavetank.note() returns trigger language plpgsql security definer
  ${Object.entries(ROW_TEXT)
    .map(([name, value]) => `set ${name} = '${value}'`)
    .join(' ')} as $$ begin${first}
    if tg_op = 'TRUNCATE' then
      execute format('insert into wavetank.journal select %s, -1, (w.*)::text, to_jsonb(w.*) from only %s w', tg_relid, tg_relid::regclass);
    end if;
    if tg_op in ('UPDATE', 'DELETE') then insert into wavetank.journal values (tg_relid, -1, old::text, to_jsonb(old)); end if;
    if tg_op in ('UPDATE', 'INSERT') then insert into wavetank.journal values (tg_relid, 1, new::text, to_jsonb(new)); end if;
    return null;
  end $$`;

export const CREATE_JOURNAL = journalSql('');

/** Lets the next change of a table fail, until `CREATE_JOURNAL` runs again. A sequence counts, because no rollback sets it back. */
export function failOnceSql(tables: readonly Relation[]): string {
  const first = `
    if tg_relid = any('{${tables.map(({ oid }) => oid).join()}}') then
      if nextval('wavetank.failures') = 1 then raise query_canceled using message = 'canceling statement due to statement timeout'; end if;
    end if;`;
  return `create sequence if not exists wavetank.failures; select setval('wavetank.failures', 1, false); ${journalSql(first)}`;
}

export const TAKE_JOURNAL = `with taken as (delete from wavetank.journal returning *) select * from taken limit ${MAX_CHANGED_ROWS + 1}`;

export const nameOf = ({ schema, name }: Relation): string => `${identifier(schema)}.${identifier(name)}`;
const rowsOf = (table: Relation): string => `${table.kind === 'r' ? 'only ' : ''}${nameOf(table)}`;
const listOf = (columns: readonly string[], prefix = ''): string =>
  columns.map((each) => prefix + identifier(each)).join(', ');

export function followSql(table: Relation): string {
  const on = `on ${nameOf(table)} for each`;
  return `create or replace trigger wavetank_rows after insert or update or delete ${on} row execute function wavetank.note();
    create or replace trigger wavetank_truncate before truncate ${on} statement execute function wavetank.note()`;
}

const unnest = (table: Relation, lines: readonly string[]): string =>
  `unnest(array[${lines.map(literal).join(', ')}]::${nameOf(table)}[])`;

/** @param lines the rows to delete, in Postgres's text form. Each entry deletes one row, even if the table has several equal rows. */
export function deleteLinesSql(table: Relation, lines: readonly string[]): string {
  const { key } = table;
  if (key.length > 0)
    return `delete from ${rowsOf(table)} w using ${unnest(table, lines)} r where (${listOf(key, 'w.')}) = (${listOf(key, 'r.')})`;
  // A trigger sees no value in a virtual column, so only the other columns are compared.
  const line = `row(${listOf(table.columns, 'w.')})::text`;
  const all = `array(select ${line} from ${unnest(table, lines)} w)`;
  return `delete from ${rowsOf(table)} where ctid = any(array(select place from (
    select ctid as place, ${line} as line, row_number() over (partition by ${line} order by ctid desc) as nth
    from ${rowsOf(table)} w where ${line} = any(${all})) r where nth <= cardinality(array_positions(${all}, line))))`;
}

/** Moves the times in the newest rows into the past. The triggers are off, so it writes the journal itself. */
export function ageSql(table: Relation): string {
  const sets = table.times
    .map(identifier)
    .map((name) => `${name} = w.${name} - interval '${AGED.days} days'`);
  return `with before as (select ctid as place, (w.*)::text as line, to_jsonb(w.*) as json from ${rowsOf(table)} w order by ctid desc limit ${AGED.rows}),
    after as (update ${rowsOf(table)} w set ${sets.join(', ')} where ctid = any(array(select place from before)) returning (w.*)::text as line, to_jsonb(w.*) as json)
    insert into wavetank.journal select ${table.oid}, -1, line, json from before union all select ${table.oid}, 1, line, json from after`;
}

export function insertLinesSql(table: Relation, lines: readonly string[]): string {
  return copySql(table, unnest(table, lines));
}

function copySql(table: Relation, source: string): string {
  const columns = listOf(table.columns);
  return `insert into ${nameOf(table)} (${columns}) overriding system value select ${columns} from ${source} r`;
}

export const selectSql = (table: Relation): string => `select ${listOf(table.columns)} from ${rowsOf(table)}`;
export const clearSql = (table: Relation): string => `delete from ${rowsOf(table)}`;
/** `saveSql` copies a table's initial rows, which the schema or the migrations have inserted. `bringBackSql` inserts them again. */
export const saveSql = (table: Relation): string =>
  `create unlogged table wavetank.first_${table.oid} as select * from ${rowsOf(table)}`;
export const bringBackSql = (table: Relation): string => copySql(table, `wavetank.first_${table.oid}`);

const valueOf = (value: string | null | undefined): string =>
  value === undefined ? 'default' : value === null ? 'null' : literal(value);

export function insertRecordedSql(table: Relation, rows: readonly RecordedRow[]): string {
  const given = new Set(rows.flatMap((row) => Object.keys(row)));
  const columns = table.columns.filter((column, place) => place === 0 || given.has(column));
  const values = rows.map(
    (row) =>
      `(${columns.map((column) => valueOf(Object.hasOwn(row, column) ? row[column] : undefined)).join(', ')})`,
  );
  return `insert into ${nameOf(table)} (${listOf(columns)}) overriding system value values ${values.join(', ')}`;
}

/** Deletes recorded rows by the table's key. Each row must have all columns of that key. */
export function deleteRecordedSql(table: Relation, rows: readonly RecordedRow[]): string {
  const isRow = (row: RecordedRow): string =>
    table.key.map((column) => `${identifier(column)} = ${valueOf(row[column])}`).join(' and ');
  return `delete from ${rowsOf(table)} where ${rows.map(isRow).join(' or ')}`;
}

const markOf = (place: number): number => NEW_IDS.first + (place % NEW_IDS.sequences) * NEW_IDS.perSequence;

/** Selects the first and the last marked id of each sequence that has handed one out. */
export function newIdsSql(sequences: readonly Relation[]): string {
  const marks = sequences.flatMap(({ oid, sequence }, place) =>
    sequence?.isWide === true ? `(${oid}, ${markOf(place)})` : [],
  );
  if (marks.length === 0) return '';
  return `select mark + 1, last from (select mark, pg_sequence_last_value(id::regclass) as last from (values ${marks.join(', ')}) s (id, mark)) r
    where last between mark and mark + ${MAX_CHANGED_ROWS}`;
}

/**
 * Sets the Postgres sequences. Only one that is wide enough gives marked ids.
 *
 * @param unused gives a number after which many others are in no row. A sequence that no column owns goes on from there.
 */
export function sequencesSql(all: readonly Relation[], how: Ids, unused: () => number): string {
  const calls = all.flatMap(({ oid, sequence }, place) => {
    if (sequence === null) return [];
    const { first, wasUsed, isWide, owner } = sequence;
    const own = `${first}${wasUsed ? '' : ' - 1'}`;
    const rows =
      owner === null
        ? isWide
          ? unused()
          : own
        : `(select max(${identifier(owner.column)}) from ${owner.table})`;
    const last = `greatest(${own}, ${rows}${how === 'marked' && isWide ? `, ${markOf(place)}` : ''})`;
    return `select setval(${oid}, least(${last}::numeric + 1, seqmax)::int8, false) from pg_sequence where seqrelid = ${oid}`;
  });
  return calls.join(';');
}
