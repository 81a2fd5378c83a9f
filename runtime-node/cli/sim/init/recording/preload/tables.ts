/** The queries that read the tables. They run in a read-only transaction, or a read-only savepoint, which is always rolled back. */

import { reasonOf } from '../../../../../support/reason.js';
import { MAX_TABLE_BYTES, MAX_TABLE_ROWS, type TableDelta } from '../events.js';
import { difference } from '../rows.js';
import type { Journal } from './journal.js';

export type Rows = readonly (readonly (string | null)[])[];
type Ask = (sql: string) => Promise<Rows>;

interface Known {
  readonly digest: string;
  readonly columns: string;
  readonly rows: readonly string[];
}

/** The lock timeout is below Postgres's deadlock timeout, so the recorder gives way before a test's TRUNCATE is aborted. */
const SETTINGS = Object.entries({
  transaction_read_only: 'on',
  lock_timeout: '400ms',
  statement_timeout: '10s',
  datestyle: 'ISO',
  intervalstyle: 'postgres',
  timezone: 'UTC',
  extra_float_digits: '3',
  bytea_output: 'hex',
})
  .map(([name, value]) => `set local ${name} = '${value}'`)
  .join('; ');

const CATALOG = `select case when n.nspname = 'public' and c.relname not like '%.%' then c.relname::text else n.nspname || '.' || c.relname end,
    format('%s%I.%I', case c.relkind when 'r' then 'only ' end, n.nspname, c.relname),
    has_schema_privilege(n.oid, 'usage') and has_table_privilege(c.oid, 'select') and not row_security_active(c.oid),
    json_agg(a.attname order by a.attnum), string_agg(format('t.%I', a.attname), ', ' order by a.attnum)
  from pg_class c join pg_namespace n on n.oid = c.relnamespace join pg_attribute a on a.attrelid = c.oid
  where c.relkind in ('r', 'p') and not c.relispartition and n.nspname !~ '^(pg_|information_schema$)'
    and a.attnum > 0 and not a.attisdropped and a.attgenerated = ''
    and not exists (select from pg_depend where classid = 'pg_class'::regclass and objid = c.oid and deptype = 'e')
  group by c.oid, c.relname, c.relkind, n.oid, n.nspname order by 1`;

/**
 * Matches the tables in which tools record their applied migrations. They are not recorded, because the simulated database runs
 * the migrations itself.
 */
const MIGRATIONS =
  /(?:^|\.)(?:_*(?:(?:knex|prisma|drizzle|kysely|schema|mikro_orm|pg)_?)?migrations?(?:_lock)?|sequelize_?meta|typeorm_metadata|schemaversion|flyway_schema_history)$/i;
const ATTEMPTS = 2;

export class TableReader {
  readonly #known = new Map<string, Known>();
  readonly #large = new Set<string>();

  constructor(readonly journal: Journal) {}

  /**
   * Reads the database tables, and records them as the state before the requests `ids`. A failure is recorded as a problem; this
   * never rejects.
   */
  async read(ids: readonly number[], ask: Ask, isInTransaction: boolean): Promise<void> {
    const [begin, end] = isInTransaction
      ? ['savepoint wavetank', 'rollback to savepoint wavetank; release savepoint wavetank']
      : ['begin read only', 'rollback'];
    // Retry, because a parallel test can drop or lock a table between the catalog query and the query for the rows.
    for (let attempt = 1; attempt <= ATTEMPTS; attempt += 1)
      try {
        return await this.#read(ids, await ask(`${begin}; ${SETTINGS}; ${CATALOG}`), ask);
      } catch (error) {
        if (attempt === ATTEMPTS) this.journal.problem('unreadable', reasonOf(error));
      } finally {
        // An error is ignored: if the connection has ended, the driver notices that itself.
        await ask(end).catch(() => undefined);
      }
  }

  async #read(ids: readonly number[], catalog: Rows, ask: Ask): Promise<void> {
    const tables = catalog.flatMap((row) => {
      const [key = '', from = '', isReadable, columns = '', list = ''] = row.map(String);
      if (isReadable !== 't') this.journal.problem('hidden', key);
      return isReadable !== 't' || MIGRATIONS.test(key) || this.#large.has(key)
        ? []
        : { key, from, columns, list };
    });
    if (tables.length === 0) return;
    // All tables are read in one statement, so that they come from one snapshot. It returns the rows only of the tables whose
    // digest has changed.
    const queries = tables.map(({ key, from, columns, list }, place) => {
      const known = this.#known.get(key);
      const isLarge = `count(*) > ${MAX_TABLE_ROWS} or coalesce(sum(octet_length(r)), 0) > ${MAX_TABLE_BYTES}`;
      const digest = `count(*) || ':' || coalesce(sum(hashtextextended(r, 0)), 0)`;
      const rows = `(select row(${list})::text as r from ${from} t limit ${MAX_TABLE_ROWS + 1}) s`;
      return `select ${place}, large, digest, case when not large and digest <> '${known?.columns === columns ? known.digest : ''}'
        then (select coalesce(json_agg(r), '[]')::text from ${rows}) end from (select ${isLarge} as large, ${digest} as digest from ${rows}) d`;
    });
    const deltas: TableDelta[] = [];
    for (const [place, isLarge, digest, text] of await ask(queries.join(' union all '))) {
      const { key = '', columns = '' } = tables[Number(place)] ?? {};
      if (isLarge === 't') {
        this.#large.add(key);
        this.journal.problem('large', key);
      }
      if (typeof text !== 'string') continue;
      const [known, rows] = [this.#known.get(key), JSON.parse(text) as string[]];
      const isNew = known?.columns !== columns;
      deltas.push({
        key,
        columns: JSON.parse(columns) as string[],
        isNew,
        ...difference(isNew ? [] : known.rows, rows),
      });
      this.#known.set(key, { digest: String(digest), columns, rows });
    }
    this.journal.write({ type: 'tables', ids, keys: tables.map(({ key }) => key), deltas });
  }
}
