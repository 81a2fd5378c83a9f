/** Detects whether a table that a query reads is ever written. If none is, the query checks only the initial data of each run. */

import { fromBytes } from '../../../../sim/tester/protocols/postgres-wire.js';
import { ROLL_BACK, type Statement } from './snapshot-session.js';

/**
 * Finds the tables that a query has read by the locks that it holds, which include tables behind views and functions. Oids below
 * 16384 belong to the catalog.
 */
const LOCKED_TABLES = `select string_agg(format('select xmin from %s', oid::regclass), ' union all ' order by oid) from pg_class
  where relkind in ('r', 'p', 'm') and oid >= 16384 and oid in (select relation from pg_locks where pid = pg_backend_pid())`;
/**
 * The age of the next transaction id at the checkpoint from which the server started. A row that is no older was written in this
 * run.
 */
const CHECKPOINT = `select age(split_part(next_xid, ':', 2)::xid) from pg_control_checkpoint()`;
/** Tables with more rows are read again only at the end. */
const MANY_ROWS = 10_000;

export class TableWrites {
  /** Whether any table of the query has been written. Undefined while that is not known, and for a query that reads no table. */
  isWritten: boolean | undefined;
  /** The SQL for the rows of all the query's tables; null if it reads none. */
  #rows: string | null | undefined;
  #firstCount: number | undefined;

  /** @param found is called when the tables have become known, so that they are read once before anything else happens. */
  constructor(readonly found: () => void) {}

  /** The statement of the query, with the helper statements that run before and after it. */
  around(query: Statement, hasWorked: () => boolean, isLast: boolean): readonly Statement[] {
    if (this.isWritten === true || this.#rows === null) return [query];
    if (this.#rows === undefined) return [ROLL_BACK, query, this.#findTables(hasWorked)];
    return (this.#firstCount ?? 0) > MANY_ROWS && !isLast ? [query] : [query, this.#readTables(this.#rows)];
  }

  #findTables(hasWorked: () => boolean): Statement {
    return {
      sql: LOCKED_TABLES,
      done: ([row]) => {
        if (!hasWorked()) return;
        const text = row?.[0] ?? null;
        this.#rows = text && fromBytes(text);
        if (text !== null) this.found();
      },
      failed: () => undefined,
    };
  }

  #readTables(rows: string): Statement {
    return {
      sql: `select count(*), min(age(xmin)) <= (${CHECKPOINT}) from (${rows}) r`,
      done: ([row = []]) => {
        const [count, isNew] = row;
        this.#firstCount ??= Number(count);
        this.isWritten = isNew === 't' || Number(count) !== this.#firstCount;
      },
      // On an error, look up the query's tables again, because a migration may have replaced one.
      failed: () => (this.#rows = undefined),
    };
  }
}
