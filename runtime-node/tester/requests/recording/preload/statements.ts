/** Follows the statements of one session of the tests, to learn which tables the requests use and whether they write. */

import {
  PostgresReader,
  type Answer,
  type Statement,
} from '../../../../../sim/tester/protocols/postgres-statements.js';
import {
  fromBytes,
  message,
  MessageReader,
  toBytes,
  valuesOf,
  type Row,
} from '../../../../../sim/tester/protocols/postgres-wire.js';
import { targetsOf } from '../targets.js';
import type { OpenRequest } from './journal.js';
import type { Session } from './session.js';
import type { TableReader } from './tables.js';

interface Origin {
  readonly senders: readonly OpenRequest[];
  readonly cause: OpenRequest | undefined;
  readonly mayWrite: boolean;
}

const STARTUP = message('', '\0\x03\0\0\0');
const SYNC = message('S', '');
export const READY = message('Z', 'I');
/** These command tags do not tell whether the statement has written. */
const OPAQUE = /^(?:CALL|DO|COPY)\b/;

/** It begins after the startup message, and before the server's answer to that. */
export class Statements {
  readonly #protocol = new PostgresReader();
  /** Gets a Sync after each message, because the SQL is needed before its statement is whole. */
  readonly #preview = new PostgresReader();
  readonly #answers = new MessageReader();
  readonly #origins = new WeakMap<Statement, Origin>();
  /** The driver has sent a part of an extended query, but not its Sync. */
  #isUnsynced = false;
  #latest: Origin;
  #isTransactionOfRequest = false;
  #latestTables: readonly string[] = [];

  constructor(
    readonly reader: TableReader,
    readonly session: Session,
  ) {
    this.#latest = { senders: [], cause: reader.journal.cause.getStore(), mayWrite: false };
    this.#protocol.fromClient(STARTUP);
    this.#preview.fromClient(STARTUP);
    this.#preview.fromServer(READY);
  }

  /** Whether the server waits for a new statement. */
  get areAnswered(): boolean {
    const { login, running } = this.#protocol;
    return login.answer !== undefined && running === undefined && !this.#isUnsynced;
  }

  /** Gives an answer to the driver in the context of its statement. The socket has the context of whoever opened it. */
  deliver<Result>(work: () => Result): Result {
    return this.reader.journal.cause.run(this.#latest.cause, work);
  }

  /** Returns the reading that must come before the driver's data, if any. The server must be waiting for a statement. */
  readingBefore(data: string): (() => Promise<void>) | undefined {
    const { reader, session } = this;
    const messages = new MessageReader();
    messages.add(data);
    const { type = '', body = '' } = messages.next() ?? {};
    const sql = this.#sqlOf(type, body);
    // Do not insert a query before a Bind of the unnamed statement, which a simple query destroys, or before SET TRANSACTION,
    // which must come first in its transaction.
    if (sql === undefined || /set\s+transaction/i.test(sql.slice(0, 200))) return undefined;
    if (!reader.journal.wantsTables)
      return reader.lacksTablesOf(sql) ? () => reader.readLacking(session, sql) : undefined;
    // Inside another request's open transaction, the tables would show half of that request's work.
    return session.isInTransaction && this.#isTransactionOfRequest
      ? undefined
      : () => reader.readFirst(session, sql);
  }

  sent(type: string, body: string): void {
    const sql = this.#sqlOf(type, body);
    if (sql !== undefined) this.#begin(sql);
    if (sql !== undefined)
      this.sawValues((toBytes(sql).match(/'[^']*'/g) ?? []).map((text) => text.slice(1, -1)));
    this.#isUnsynced ||= /[PBDEC]/.test(type);
    for (const statement of this.#protocol.fromClient(message(type, body))) {
      this.#origins.set(statement, this.#latest);
      this.sawValues(statement.parts.flatMap(({ values }) => values));
      this.#isUnsynced = false;
    }
  }

  /** Takes the server's bytes, without its answers to the recorder. */
  received(data: string): void {
    this.#answers.add(data);
    const rows: Row[] = [];
    for (let next; (next = this.#answers.next()) !== undefined;)
      if (next.type === 'D') rows.push(valuesOf(next.body));
    this.sawValues(rows.flat());
    this.#protocol.fromServer(data, {
      answered: (answer, statement) =>
        statement && this.reader.journal.guarded(() => this.#noteWrites(statement, answer)),
    });
  }

  /** Takes values that the newest statement has sent or got, with one character for each byte. */
  sawValues(values: Row): void {
    if (values.length > 0)
      this.reader.journal.guarded(() => this.reader.values.note(this.#latestTables, values));
  }

  #begin(sql: string): void {
    const { journal } = this.reader;
    const [senders, cause] = [[...journal.open], journal.cause.getStore()];
    journal.sawStatement(cause);
    if (!this.session.isInTransaction) this.#isTransactionOfRequest = senders.length > 0;
    let mayWrite = this.#isUnsynced && this.#latest.mayWrite;
    journal.guarded(() => {
      const usage = this.reader.sent(sql);
      mayWrite ||= usage.mayWrite;
      this.#latestTables = [...usage.tables];
    });
    this.#latest = { senders, cause, mayWrite };
  }

  #noteWrites(statement: Statement, { changesRows, results, rows, error }: Answer): void {
    const { senders, cause, mayWrite } = this.#origins.get(statement) as Origin;
    const isOpaque = results.some((each) => each.type === 'Completed' && OPAQUE.test(each.tag));
    const isReported = changesRows && !isOpaque;
    if (!isReported && !(mayWrite && error === undefined && (rows > 0 || isOpaque))) return;
    const writers = senders.filter(({ label }) => !label.startsWith('GET '));
    const [sql = '', ...others] = new Set(statement.parts.map((part) => part.sql));
    const targets = mayWrite && others.length === 0 ? targetsOf(fromBytes(sql)) : [];
    const isCertain = isReported || targets.length > 0;
    for (const table of targets.length > 0 ? targets : [undefined])
      this.reader.journal.wrote(isCertain && writers.length === 0 ? senders : writers, cause, table);
  }

  /** Undefined for a Bind of the unnamed statement, whose Parse has given the SQL. */
  #sqlOf(type: string, body: string): string | undefined {
    if (!/[QPB]/.test(type)) return undefined;
    const [statement] = this.#preview.fromClient(message(type, body) + (type === 'Q' ? '' : SYNC));
    this.#preview.fromServer(READY);
    const [part] = statement?.parts ?? [];
    const sql = type === 'P' ? statement?.parsed : part?.sql;
    return sql === undefined || (type === 'B' && part?.name === '') ? undefined : fromBytes(sql);
  }
}
