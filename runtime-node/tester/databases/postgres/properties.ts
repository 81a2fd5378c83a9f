/**
 * The user's queries that check or observe the data. They run in one snapshot right after each commit, before any other process
 * of the server takes a step, and once more at the end of the run.
 */

import { VALID_QUERIES } from '../../../../sim/tester/processes/database-checks.js';
import type { QueryEvidence, Unmet } from '../../../../sim/tester/processes/protocol.js';
import { fromBytes, type ServerError } from '../../../../sim/tester/protocols/postgres-wire.js';
import { oneLine } from '../../../../sim/story/rows.js';
import type { Alarm } from '../../programs/kernel/alarms.js';
import type { Life } from '../database.js';
import type { Login } from './inner-session.js';
import { MAX_OBSERVED_ROWS, rowsAsJson, rowsAsJsonInFormat6, type Query } from './query-text.js';
import { SnapshotSession, type Statement } from './snapshot-session.js';
import { TableWrites } from './table-writes.js';

/** A prepared transaction has no session, and outlives a restart. */
export const PREPARED_TRANSACTIONS: Query = {
  kind: 'prepared',
  name: 'transactions',
  sql: 'select transaction::text::bigint as id, gid from pg_prepared_xacts order by 1',
};

const MAX_ROWS_CHARS = 400;
/**
 * Errors that may be transient. During a migration a lock is held, or a table, column, function, type or schema is missing. Or
 * the session was ended.
 */
const MAY_PASS = /^(55P03|42P01|42703|42883|42704|3F000|0A000|40...|57...|08...)$/;
const WRONG_TYPE = '42804';
const AGAIN_MS = { first: 10, most: 1_000 };

/** A query, and its results since the server started. */
interface Watched extends Query {
  readonly writes: TableWrites | undefined;
  looks: number;
  /** The query's latest rows as JSON; null if it returned none. */
  json?: string | null;
  /** Why the query failed the last time that it ran. */
  problem?: string | undefined;
  wasEmpty: boolean;
}

export class Properties {
  /** Whether the final evaluation of the queries, at the end of the run, has been started. Always true without queries. */
  hasLookedLast: boolean;
  /** The names of the prepared transactions, by id. */
  prepared: ReadonlyMap<number, string> = new Map();
  readonly #queries: readonly Watched[];
  readonly #session: SnapshotSession;
  #isStale = false;
  #againMs = AGAIN_MS.first;
  readonly #again: Alarm = { at: undefined, fire: () => this.look() };

  constructor(
    readonly life: Life,
    login: Login,
    queries: readonly Query[],
  ) {
    const isOld = life.traceFormat <= 6;
    this.#queries = queries
      .filter(({ kind }) => !isOld || kind !== 'prepared')
      .map((query) => ({
        ...query,
        writes:
          isOld || query.kind === 'prepared' ? undefined : new TableWrites(() => (this.#isStale = true)),
        looks: 0,
        wasEmpty: false,
      }));
    this.hasLookedLast = queries.length === 0;
    this.#session = new SnapshotSession(life, login, isOld);
    this.look();
  }

  look(): void {
    if (this.#queries.length === 0) return;
    this.#isStale = this.#session.isBusy;
    if (this.#isStale) return this.#session.hurry();
    this.#session.runAll(
      this.#queries.flatMap((query, place) => {
        const statement = this.#statementOf(query, place);
        return (
          query.writes?.around(statement, () => query.problem === undefined, this.hasLookedLast) ?? statement
        );
      }),
      () => this.#planNextLook(),
    );
  }

  lookLast(): void {
    this.hasLookedLast = true;
    this.look();
  }

  /** Why the run cannot end yet. */
  unmet(): Unmet | undefined {
    const problem = this.#problem() ?? (this.#session.isBusy ? 'the server does not answer them' : undefined);
    if (problem !== undefined) return { property: VALID_QUERIES, detail: problem };
    const open = this.#unmetQuery();
    return (
      open && {
        property: `eventually ${open.name}`,
        detail: `this gives no row: ${oneLine(open.sql.trim().replace(/\s+/g, ' '))}`,
      }
    );
  }

  evidence(): readonly QueryEvidence[] {
    return this.#queries
      .filter(({ kind }) => kind !== 'prepared')
      .map(({ kind, name, looks, writes }) => ({
        name: `${kind} ${name}`,
        looks,
        isWritten: writes?.isWritten,
      }));
  }

  /** The names of the queries of `eventually` that have never been false. */
  alwaysMet(): readonly string[] {
    return this.#queries
      .filter(({ kind, wasEmpty }) => kind === 'eventually' && !wasEmpty)
      .map(({ name }) => name);
  }

  #statementOf(query: Watched, place: number): Statement {
    return {
      name: String(place),
      sql: this.life.traceFormat <= 6 ? rowsAsJsonInFormat6(query) : rowsAsJson(query),
      done: (rows) => this.#see(query, rows[0]?.[0] ?? null),
      failed: (error) => this.#explain(query, error),
    };
  }

  #problem(): string | undefined {
    return this.#queries.find(({ problem }) => problem !== undefined)?.problem;
  }

  #unmetQuery(): Query | undefined {
    return this.#queries.find(({ kind, json }) => kind === 'eventually' && json === null);
  }

  #planNextLook(): void {
    const { kernel } = this.life;
    const hasFailed = this.#problem() !== undefined;
    this.#againMs = hasFailed ? Math.min(AGAIN_MS.most, 2 * this.#againMs) : AGAIN_MS.first;
    kernel.alarms.clear(this.#again);
    if (this.#isStale) this.look();
    // Run a failed or still unsatisfied query again later, because its result may also depend on the time.
    else if (hasFailed || this.#unmetQuery() !== undefined)
      kernel.alarms.set(this.#again, kernel.now.monotonic + (hasFailed ? this.#againMs : AGAIN_MS.most));
  }

  #explain(query: Watched, { code, message }: ServerError): void {
    query.problem = `${query.kind} "${query.name}" fails with ${code}: ${message}`;
    if (query.kind === 'always' && code === WRONG_TYPE)
      query.problem += '. Its first column must be a condition, as in `select balance >= 0, * from accounts`';
    if (!MAY_PASS.test(code)) this.#fail(VALID_QUERIES, query.problem);
  }

  #see(query: Watched, json: string | null): void {
    const { kind, name } = query;
    const isNew = query.json !== json;
    const isInvariant = kind === 'always' || kind === 'never';
    if (isNew && (kind === 'eventually' || isInvariant)) {
      const holds = (json === null) === isInvariant;
      const rows = json?.slice(0, MAX_ROWS_CHARS) ?? '';
      this.life.explain({ type: 'Checked', property: `${kind} ${name}`, sql: query.sql, holds, rows });
    }
    Object.assign(query, { json, problem: undefined, looks: query.looks + 1 });
    query.wasEmpty ||= json === null;
    if (kind === 'eventually' || !isNew) return;
    const text = fromBytes(json ?? '[]');
    const rows = JSON.parse(text) as readonly unknown[];
    if (kind === 'prepared')
      this.prepared = new Map(
        (rows as readonly { id: number; gid: string }[]).map(({ id, gid }) => [id, gid]),
      );
    // Show the server's JSON text, not the parsed rows: parsing would lose one of two columns with the same name, as in a
    // self-join.
    else if (isInvariant && rows.length > 0)
      this.#fail(`${kind} ${name}`, oneLine(text.replaceAll(/\},\s+\{/g, '},{'), MAX_ROWS_CHARS));
    else if (rows.length > MAX_OBSERVED_ROWS)
      this.#fail(
        VALID_QUERIES,
        `observe "${name}" gives more than ${MAX_OBSERVED_ROWS} rows. Add a condition, or count them in SQL`,
      );
    else if (kind === 'observe')
      this.life.notify({ type: 'Fact', fact: { type: 'rows', query: name, rows } });
  }

  #fail(property: string, detail: string): void {
    this.life.notify({ type: 'Failed', property, detail });
  }
}
