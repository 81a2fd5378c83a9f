/**
 * Reads the tables before a request. Nobody knows yet which ones it will use. So small tables, and those that earlier requests have
 * used, are read before its first statement. Any other is read just before the first statement that needs it, and so is one with
 * row-level security: by then the request has said whose rows it may see. `table-lines.ts` drops the tables that the service does not need.
 */

import { createHash } from 'node:crypto';
import { reasonOf } from '../../../../adapter/support/reason.js';
import { identifier } from '../../../databases/postgres/sql-script.js';
import { MAX_TABLE_BYTES, MAX_TABLE_ROWS, MIGRATIONS, type TableDelta } from '../events.js';
import { difference } from '../rows.js';
import { Definitions, type Definition, type Usage } from '../usage.js';
import { DEFINITIONS, IDENTITY, TABLES, type CatalogTable, type Identity } from './catalog.js';
import type { Journal } from './journal.js';
import type { SchemaCopier } from './schemas.js';
import { ask, askJson, readOnly, type Session } from './session.js';
import { SeenValues } from './seen-values.js';

interface Known {
  readonly digest: string;
  readonly columns: string;
  readonly rows: readonly string[];
}

/** The size on disk up to which tables are read although no request has used them. */
const SMALL_BYTES = { each: 128 << 10, inAll: 2 << 20 };
const ATTEMPTS = 2;

export class TableReader {
  readonly values: SeenValues;
  readonly #known = new Map<string, Known>();
  readonly #large = new Set<string>();
  readonly #used = new Set<string>();
  #definitions = new Definitions([]);
  #schema = '';
  #major = 0;
  /** The newest requests, and the tables that were not read for them. */
  #ids: readonly number[] = [];
  #unread = new Map<string, CatalogTable>();

  constructor(
    readonly journal: Journal,
    readonly copySchema: SchemaCopier,
  ) {
    this.values = new SeenValues(journal);
  }

  /** Whether `readLacking` must run before this statement is sent. */
  lacksTablesOf(sql: string): boolean {
    return this.#lacking(sql).length > 0;
  }

  use(key: string): void {
    if (this.#used.size < this.#used.add(key).size) this.journal.write({ type: 'uses', key });
  }

  /** Notes the tables of a statement that is now sent. Outside a request, it has none. */
  sent(sql: string): Usage {
    if (this.journal.open.length === 0) return { tables: new Set(), mayWrite: false };
    const { tables, mayWrite } = this.#definitions.usageOf(sql);
    for (const key of tables) {
      this.use(key);
      // After a write, the table no longer has the rows from before the request.
      if (mayWrite) this.#unread.delete(key);
    }
    return { tables, mayWrite };
  }

  /** Records the state before the requests that have begun. A failure is recorded as a problem; this never rejects. */
  async readFirst(session: Session, sql: string): Promise<void> {
    this.#ids = this.journal.takeWithoutTables();
    this.#unread.clear();
    await this.#attempt(session, async () => {
      const tables = await askJson<CatalogTable>(session, TABLES);
      const [identity] = await askJson<Identity>(session, IDENTITY);
      if (identity === undefined) return;
      await this.#identify(session, identity, tables);
      const readable = tables.filter(({ key, isReadable, columns }) => {
        if (!isReadable) this.journal.problem('hidden', key);
        return isReadable && columns.length > 0 && !this.#large.has(key);
      });
      const early = this.#early(readable);
      await this.#read(session, early);
      this.#unread = new Map(
        readable.filter((each) => !early.includes(each)).map((each) => [each.key, each]),
      );
    });
    if (this.#schema !== '') await this.copySchema(session, this.#schema, this.#major);
    await this.readLacking(session, sql);
  }

  async readLacking(session: Session, sql: string): Promise<void> {
    const tables = this.#lacking(sql);
    if (tables.length === 0) return;
    await this.#attempt(session, () => this.#read(session, tables));
    // A policy shows no rows until the request has named its user, so such a table is read again.
    for (const { key, isRestricted } of tables)
      if (!isRestricted || (this.#known.get(key)?.rows.length ?? 0) > 0) this.#unread.delete(key);
  }

  #lacking(sql: string): readonly CatalogTable[] {
    if (this.#unread.size === 0 || this.journal.open.length === 0) return [];
    return [...this.#definitions.usageOf(sql).tables].flatMap((key) => this.#unread.get(key) ?? []);
  }

  #early(tables: readonly CatalogTable[]): readonly CatalogTable[] {
    let spent = 0;
    return tables
      .filter(({ isRestricted }) => !isRestricted)
      .sort((a, b) => a.bytes - b.bytes)
      .filter(
        ({ key, bytes }) =>
          this.#used.has(key) ||
          MIGRATIONS.test(key) ||
          (bytes <= SMALL_BYTES.each && (spent += bytes) <= SMALL_BYTES.inAll),
      );
  }

  async #identify(session: Session, identity: Identity, tables: readonly CatalogTable[]): Promise<void> {
    const { user, name, major, hasPolicies, counts } = identity;
    const shape = JSON.stringify([user, counts, tables.map(({ key, columns }) => [key, columns])]);
    const schema = createHash('sha256').update(shape).digest('hex');
    if (schema === this.#schema) return;
    const definitions = await askJson<Definition>(session, DEFINITIONS);
    this.#definitions = new Definitions(definitions);
    this.#schema = schema;
    this.#major = major;
    const { port } = session;
    const database = { user, name, ...(port !== undefined && { port }), ...(hasPolicies && { hasPolicies }) };
    this.journal.write({ type: 'database', schema, database, definitions });
  }

  /** It tries again, because a parallel test can drop or lock a table between two queries. */
  async #attempt(session: Session, work: () => Promise<void>): Promise<void> {
    for (let attempt = 1; attempt <= ATTEMPTS; attempt += 1)
      try {
        return await readOnly(session, work);
      } catch (error) {
        if (attempt === ATTEMPTS) this.journal.problem('unreadable', reasonOf(error));
      }
  }

  async #read(session: Session, tables: readonly CatalogTable[]): Promise<void> {
    // All tables are read in one statement, so that they come from one snapshot. It returns the rows only of the tables whose
    // digest has changed.
    const queries = tables.map(({ key, from, columns }, place) => {
      const known = this.#known.get(key);
      const list = columns.map((column) => `t.${identifier(column)}`).join();
      const isLarge = `count(*) > ${MAX_TABLE_ROWS} or coalesce(sum(octet_length(r)), 0) > ${MAX_TABLE_BYTES}`;
      const digest = `count(*) || ':' || coalesce(sum(hashtextextended(r, 0)), 0)`;
      const rows = `(select row(${list})::text as r from ${from} t limit ${MAX_TABLE_ROWS + 1}) s`;
      return `select ${place}, large, digest, case when not large and digest <> '${known?.columns === columns.join('\0') ? known.digest : ''}'
        then (select coalesce(json_agg(r), '[]')::text from ${rows}) end from (select ${isLarge} as large, ${digest} as digest from ${rows}) d`;
    });
    const deltas: TableDelta[] = [];
    for (const [place, isLarge, digest, text] of tables.length === 0
      ? []
      : await ask(session, queries.join(' union all '))) {
      const { key, columns } = tables[Number(place)] as CatalogTable;
      if (isLarge === 't') {
        this.#large.add(key);
        this.journal.problem('large', key);
      }
      if (typeof text !== 'string') continue;
      const known = this.#known.get(key);
      const rows = JSON.parse(text) as string[];
      const isNew = known?.columns !== columns.join('\0');
      deltas.push({ key, columns, isNew, ...difference(isNew ? [] : known.rows, rows) });
      this.#known.set(key, { digest: String(digest), columns: columns.join('\0'), rows });
    }
    this.journal.write({ type: 'tables', ids: this.#ids, keys: tables.map(({ key }) => key), deltas });
  }
}
