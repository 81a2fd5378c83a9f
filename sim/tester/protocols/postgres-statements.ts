/**
 * Reads the statements and answers of one connection to Postgres, for faults, the comparison and stories. The result does not
 * depend on how the bytes are split.
 */

import { assert } from '../../../core/machine/assert.js';
import {
  errorOf,
  fromBytes,
  int16,
  int32,
  MessageReader,
  valuesOf,
  type Row,
  type ServerError,
} from './postgres-wire.js';
import { hasWriteInside, withoutValues } from './sql-text.js';

/** A `Query` or a `Bind`. */
export interface Part {
  /** Undefined if the `Parse` of the prepared statement `name` is not known. */
  readonly sql: string | undefined;
  readonly name: string;
  readonly values: Row;
}

/** The messages of a client up to a `Query` or `Sync`. The server answers them with one `ReadyForQuery`. */
export interface Statement {
  /** Offsets in the bytes of the client. */
  readonly start: number;
  end: number;
  readonly parts: Part[];
  /** The SQL of the last `Parse`. */
  parsed: string;
  isWhole: boolean;
  answer?: Answer;
}

export type Result =
  | { readonly type: 'Completed'; readonly tag: string; readonly rows: readonly Row[] }
  /** An error or a warning. */
  | { readonly type: 'Problem'; readonly error: ServerError };

export interface Answer {
  /** Offsets in the bytes of the server. */
  readonly start: number;
  end: number;
  /** The first few results and the last one, each with its first rows. */
  readonly results: Result[];
  /** The first rows that no command tag has followed, as those of a cursor. */
  readonly openRows: Row[];
  /** The last command tag, without its numbers. */
  tag: string;
  /** The number of rows that were returned or changed. */
  rows: number;
  /** The first bytes of the returned rows. */
  rowBytes: string;
  error?: ServerError;
  /** What the tags report, unless an error has followed: changed rows, and any command that can change something, such as DDL. */
  changesRows: boolean;
  mayChange: boolean;
  hasCommit: boolean;
  createsTable: boolean;
  beginsTwice: boolean;
  leavesOpen: boolean;
}

/** How far a statement has come, as the host of the server sees it. */
export type StatementState =
  | {
      readonly type: 'Done';
      readonly tag: string;
      readonly rows: number;
      readonly firstRows: readonly Row[];
      readonly mayHaveCommitted: boolean;
    }
  | { readonly type: 'Failed' | 'SessionEnded'; readonly error: ServerError | undefined }
  | {
      readonly type: 'Waiting';
      readonly on: 'log' | 'sync' | 'snapshot' | 'locks';
      readonly blockers: readonly string[];
    };

export interface AnswerListener {
  /** Called before the reader moves on, so `running` and `isInTransaction` are still those from before the answer. */
  answered(answer: Answer, statement: Statement | undefined): void;
  notified?(channel: string): void;
}

/** A client may first ask for TLS or GSSAPI. The server answers with one byte. */
const TLS_REQUEST = 80_877_103;
const ENCRYPTION = [TLS_REQUEST, 80_877_104];
export const MAX_ROW_BYTES = 4_096;
const MOST = { parts: 1_000, results: 6, rows: 4, rowBytes: MAX_ROW_BYTES, prepared: 10_000 };
const ACTIVE_TRANSACTION = '25001';
const COMMITS = /^(Q.{4}|P.{4}[^\0]*\0)\s*(commit|end)\b/is;
const BEGINS = /^(BEGIN|START TRANSACTION)$/;
const CHANGES_NOTHING =
  /^(SELECT|SHOW|SET|RESET|DISCARD|ROLLBACK|DEALLOCATE|LISTEN|UNLISTEN|FETCH|EXPLAIN)\b/;
const CHANGES_ROWS = /^(?:(?:INSERT|UPDATE|DELETE|MERGE).* [1-9]\d*|TRUNCATE TABLE|CALL|DO|COPY \d+)$/;

export class PostgresReader {
  /** The handshake, as a statement without SQL. */
  readonly login: Statement = statementAt(0);
  isInTransaction = false;
  /** The part of the next answer that has arrived. */
  answer: Answer = answerAt(0);
  readonly #input = new MessageReader();
  readonly #output = new MessageReader();
  readonly #prepared = new Map<string, string>();
  readonly #unanswered: Statement[] = [];
  /** The requests for encryption that have no answer yet. */
  readonly #requests: number[] = [];
  #rowsSinceTag = 0;

  /** The oldest statement that is whole and has no answer. */
  get running(): Statement | undefined {
    const [first] = this.#unanswered;
    return first?.isWhole === true ? first : undefined;
  }

  get asksForTls(): boolean {
    return this.#requests[0] === TLS_REQUEST;
  }

  /** Whether these bytes of the client, which are not read yet, ask to commit its transaction. */
  isCommit(data: string): boolean {
    return this.isInTransaction && COMMITS.test(data);
  }

  /** Returns the statements that these bytes complete. */
  fromClient(data: string): readonly Statement[] {
    const { login } = this;
    const input = this.#input;
    const whole: Statement[] = [];
    input.add(data);
    if (!login.isWhole) login.end += data.length;
    for (let next, { offset } = input; (next = input.next(login.isWhole)) !== undefined; { offset } = input) {
      if (login.isWhole) {
        const statement = this.#asks(next.type, next.body, offset);
        if (statement?.isWhole === true) whole.push(statement);
      } else if (ENCRYPTION.includes(int32(next.body, 0))) this.#requests.push(int32(next.body, 0));
      else Object.assign(login, { end: input.offset, isWhole: true });
    }
    return whole;
  }

  fromServer(data: string, listener?: AnswerListener): void {
    const skipped = this.#requests.splice(0, data.length).length;
    this.#output.offset += skipped;
    this.#output.add(data.slice(skipped));
    for (let next; (next = this.#output.next()) !== undefined;) {
      const { type, body } = next;
      if (type === 'D') this.#addRow(body);
      else if (type === 'C') this.#complete(body.slice(0, -1));
      else if (type === 'E' || type === 'N') this.#addProblem(errorOf(body), type === 'E');
      else if (type === 'A') listener?.notified?.(fromBytes(body.slice(4).split('\0')[0] ?? ''));
      else if (type === 'Z') this.#finish(body !== 'I', listener);
    }
  }

  #asks(type: string, body: string, offset: number): Statement | undefined {
    const [first = '', second = ''] = 'QPBC'.includes(type) ? body.split('\0', 2) : [];
    if (type === 'C' && first.startsWith('S')) this.#prepared.delete(first.slice(1));
    if (!'QPBS'.includes(type)) return undefined;
    if (this.#unanswered.at(-1)?.isWhole !== false) this.#unanswered.push(statementAt(offset));
    const statement = this.#unanswered.at(-1) as Statement;
    statement.isWhole = type === 'Q' || type === 'S';
    assert(
      statement.end <= offset && offset < this.#input.offset,
      () =>
        `a message from offset ${offset} to ${this.#input.offset} joins a statement that ends at ${statement.end}`,
    );
    statement.end = this.#input.offset;
    if (type === 'P') {
      if (this.#prepared.size >= MOST.prepared) this.#prepared.clear();
      this.#prepared.set(first, (statement.parsed = second));
    }
    if (statement.parts.length >= MOST.parts) return statement;
    if (type === 'Q') statement.parts.push({ sql: first, name: '', values: [] });
    if (type === 'B') {
      const formats = first.length + second.length + 2;
      const values = valuesOf(body, formats + 2 + 2 * int16(body, formats));
      statement.parts.push({ sql: this.#prepared.get(second), name: second, values });
    }
    return statement;
  }

  #addRow(body: string): void {
    const { answer } = this;
    this.#rowsSinceTag += 1;
    answer.rowBytes += body.slice(0, MOST.rowBytes - answer.rowBytes.length);
    if (answer.openRows.length < MOST.rows) answer.openRows.push(valuesOf(body));
  }

  #complete(tag: string): void {
    const { answer } = this;
    // Detect a nested BEGIN by its command tag, because client_min_messages can hide Postgres's warning about it.
    answer.beginsTwice ||= this.isInTransaction && answer.results.length === 0 && BEGINS.test(tag);
    answer.hasCommit ||= tag === 'COMMIT';
    answer.createsTable ||= tag === 'CREATE TABLE';
    answer.mayChange ||= !CHANGES_NOTHING.test(tag);
    answer.changesRows ||= CHANGES_ROWS.test(tag);
    answer.tag = tag.replace(/ \d.*/, '');
    answer.rows += Math.max(this.#rowsSinceTag, Number(/ (\d+)$/.exec(tag)?.[1] ?? 0));
    this.#rowsSinceTag = 0;
    this.#addResult({ type: 'Completed', tag, rows: answer.openRows.splice(0) });
  }

  #addProblem(error: ServerError, isError: boolean): void {
    if (isError) Object.assign(this.answer, { error, mayChange: false, changesRows: false });
    else this.answer.beginsTwice ||= error.code === ACTIVE_TRANSACTION;
    if (isError || error.severity === 'WARNING') this.#addResult({ type: 'Problem', error });
  }

  #addResult(result: Result): void {
    const { results } = this.answer;
    results[Math.min(results.length, MOST.results - 1)] = result;
  }

  #finish(leavesOpen: boolean, listener: AnswerListener | undefined): void {
    const { answer, login } = this;
    const statement = login.answer === undefined ? undefined : this.running;
    answer.end = this.#output.offset;
    // Faults and stories find the bytes of an answer by its offsets, and its statement by their order.
    assert(answer.start < answer.end, () => `an answer is read from offset ${answer.start} to ${answer.end}`);
    assert(
      statement?.answer === undefined,
      () => `the statement at offset ${statement?.start} gets a second answer`,
    );
    answer.rows += this.#rowsSinceTag;
    answer.leavesOpen = leavesOpen;
    listener?.answered(answer, statement);
    login.answer ??= answer;
    if (statement !== undefined) {
      statement.answer = answer;
      this.#unanswered.shift();
    }
    this.isInTransaction = leavesOpen;
    this.answer = answerAt(answer.end);
    this.#rowsSinceTag = 0;
  }
}

/** The statements of a whole connection. The first one is its login. */
export function postgresCalls(toServer: string, toClient: string): readonly Statement[] {
  const reader = new PostgresReader();
  const statements = reader.fromClient(toServer);
  reader.fromServer(toClient);
  return [reader.login, ...statements];
}

export function shapeOfStatement({ parts }: Statement): string {
  const distinct = new Set(parts.map(({ sql = '' }) => sql));
  return [...new Set([...distinct].map(withoutValues))].join('; ');
}

/** Whether the tags or the SQL show that a statement has written rows. They do not show the writes of a function. */
export function hasWritten({ parts }: Statement, { changesRows, error }: Answer): boolean {
  return changesRows || (error === undefined && parts.some(({ sql = '' }) => hasWriteInside(sql)));
}

/** Whether an answer acknowledges a commit. @param writes whether its statement counts as a write. */
export function commits({ hasCommit, leavesOpen }: Answer, writes: boolean): boolean {
  return hasCommit || (writes && !leavesOpen);
}

function statementAt(start: number): Statement {
  return { start, end: start, parts: [], parsed: '', isWhole: false };
}

function answerAt(start: number): Answer {
  return {
    start,
    end: start,
    results: [],
    openRows: [],
    tag: '',
    rows: 0,
    rowBytes: '',
    changesRows: false,
    mayChange: false,
    hasCommit: false,
    createsTable: false,
    beginsTwice: false,
    leavesOpen: false,
  };
}
