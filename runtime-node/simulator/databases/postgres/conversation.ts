/** Observes one client of Postgres. It records each statement for the failure report, and tracks whether a transaction is open. */

import type { Notice } from '../../../../sim/processes/protocol.js';
import type { Client, Conversation } from '../database.js';
import { errorText, rowText, statementText, tidy, withParameters } from './statement-words.js';
import { errorOf, fromBytes, int16, int32, MessageReader, valuesOf } from './wire.js';

/** The listener that all conversations of a server report to. */
export interface Audience {
  readonly offersTls: boolean;
  notify(notice: Notice): void;
  nextTransaction(): number;
  /** Called before the conversation adds a row to the story. */
  precedes(conversation: PostgresConversation): void;
  beginsTwice(conversation: PostgresConversation): void;
  mayHaveCommitted(): void;
  /**
   * Called after each statement that leaves no transaction open. Even one that looks like a read may have written, for example
   * through a function, and without a disk sync nothing else would show that.
   */
  mayHaveWritten(): void;
  kill(conversation: PostgresConversation): void;
  ended(conversation: PostgresConversation): void;
}

/** The messages of a client up to a `Query` or `Sync`. The server answers them with one `ReadyForQuery`. */
interface Statement {
  readonly parts: string[];
  /** The text of the last `Parse`, which is shown if nothing was bound. */
  parsed: string;
  /** The offset of its first byte in the connection. */
  readonly offset: number;
  isWhole: boolean;
}

interface RowFacts {
  /** The statement that this row of the story is about, if this is the statement's first row. */
  readonly statement?: Statement | undefined;
  readonly isOpen?: boolean;
  readonly isFault?: boolean;
}

/** A client may first ask for TLS or GSSAPI. The server declines with one byte. */
const TLS_REQUEST = 80_877_103;
const ENCRYPTION = [TLS_REQUEST, 80_877_104];
const MOST = { parts: 4, results: 6, rows: 3, prepared: 10_000 };
const ACTIVE_TRANSACTION = '25001';
const COMMITS = /^(Q.{4}|P.{4}[^\0]*\0)\s*(commit|end)\b/is;
const BEGINS = /^(BEGIN|START TRANSACTION)$/;
const CHANGES_NOTHING =
  /^(SELECT|SHOW|SET|RESET|DISCARD|ROLLBACK|DEALLOCATE|LISTEN|UNLISTEN|FETCH|EXPLAIN)\b/;

export class PostgresConversation implements Conversation {
  isReady = false;
  /** The number of the current or the last transaction. A statement outside a transaction counts as one. */
  transaction = 0;
  /** The last statement that has ended. */
  last = '';
  /** The state that the story last reported for the running statement. */
  toldState: string | undefined;
  readonly #input = new MessageReader();
  readonly #output = new MessageReader();
  readonly #prepared = new Map<string, string>();
  readonly #statements: Statement[] = [];
  #lastRow = '';
  #hasStarted = false;
  /** The requests for encryption that have no answer yet. */
  readonly #requests: number[] = [];
  #isOpen = false;
  #isNumbered = false;
  #hasChanged = false;
  #sawCommit = false;
  #beginsTwice = false;
  #results: string[] = [];
  #rows: string[] = [];

  constructor(
    readonly client: Client,
    readonly audience: Audience,
  ) {}

  get isInTransaction(): boolean {
    return this.#isOpen;
  }

  get isRunning(): boolean {
    return this.#statements[0]?.isWhole === true;
  }

  isCommit(data: string): boolean {
    return this.#isOpen && COMMITS.test(data);
  }

  fromClient(data: string): void {
    const input = this.#input;
    input.add(data);
    for (
      let next, { offset } = input;
      (next = input.next(this.#hasStarted)) !== undefined;
      { offset } = input
    ) {
      if (this.#hasStarted) this.#asks(next.type, next.body, offset);
      else if (ENCRYPTION.includes(int32(next.body, 0))) this.#requests.push(int32(next.body, 0));
      else this.#hasStarted = true;
    }
  }

  /** The real server refuses TLS ("N"), but the simulated connection offers it. So the refusal is changed to an acceptance ("S"). */
  amend(data: string): string {
    return data === 'N' && this.#requests[0] === TLS_REQUEST && this.audience.offersTls ? 'S' : data;
  }

  fromServer(data: string): boolean {
    const skipped = this.#requests.splice(0, data.length).length;
    this.#output.add(data.slice(skipped));
    let hasCommitted = false;
    for (let next; (next = this.#output.next()) !== undefined;) {
      if (next.type !== 'Z') this.#answers(next.type, next.body);
      else if (this.#finish(next.body !== 'I')) hasCommitted = true;
    }
    if (hasCommitted) this.audience.mayHaveCommitted();
    return hasCommitted;
  }

  tell(text: string): void {
    this.audience.precedes(this);
    this.#row(text, { isFault: true });
  }

  /** Reports a statement that has not ended, once for each state. */
  tellRunning(state: string): void {
    if (!this.isRunning || state === this.toldState) return;
    const text = this.toldState === undefined ? `${this.#text()} … ${state}` : `… ${state}`;
    const isFirst = this.toldState === undefined;
    this.toldState = state;
    this.#row(text, { statement: isFirst ? this.#statements[0] : undefined });
  }

  kill(): void {
    this.audience.kill(this);
  }

  ended(): void {
    const running = this.isRunning && this.toldState === undefined ? this.#statements[0] : undefined;
    const why = this.#results.length === 0 ? '' : `: ${this.#results.join('; ')}`;
    if (why !== '' || this.#isOpen || this.isRunning) {
      this.audience.precedes(this);
      const what = `the session ends${this.#isOpen ? ' inside its transaction' : ''}${why}`;
      this.#row(running === undefined ? what : `${this.#text()} … ${what}`, {
        statement: running,
        isOpen: false,
      });
    }
    this.audience.ended(this);
  }

  #asks(type: string, body: string, offset: number): void {
    const [first = '', second = ''] = 'QPBC'.includes(type) ? body.split('\0', 2) : [];
    if (type === 'C') this.#prepared.delete(first.replace(/^S/, ''));
    if (!'QPBS'.includes(type)) return;
    if (this.#statements.at(-1)?.isWhole !== false)
      this.#statements.push({ parts: [], parsed: '', offset, isWhole: false });
    const statement = this.#statements.at(-1) as Statement;
    statement.isWhole = type === 'Q' || type === 'S';
    if (type === 'P') {
      if (this.#prepared.size >= MOST.prepared) this.#prepared.clear();
      this.#prepared.set(first, (statement.parsed = tidy(second)));
    }
    if (statement.parts.length >= MOST.parts) return;
    if (type === 'Q') statement.parts.push(tidy(first));
    if (type !== 'B') return;
    const formats = first.length + second.length + 2;
    const values = valuesOf(body, formats + 2 + 2 * int16(body, formats));
    statement.parts.push(withParameters(this.#prepared.get(second) ?? `execute ${second}`, values));
  }

  #answers(type: string, body: string): void {
    if (type === 'D' && this.#rows.length <= MOST.rows)
      this.#rows.push(this.#rows.length < MOST.rows ? rowText(valuesOf(body)) : '…');
    else if (type === 'A') this.#notified(fromBytes(body.slice(4).split('\0')[0] ?? ''));
    else if (type === 'C') {
      const tag = body.slice(0, -1);
      // Detect a nested BEGIN by its command tag, because client_min_messages can hide Postgres's warning about it.
      this.#beginsTwice ||= this.#isOpen && this.#results.length === 0 && BEGINS.test(tag);
      this.#sawCommit ||= tag === 'COMMIT';
      this.#hasChanged ||= !CHANGES_NOTHING.test(tag);
      this.#result([tag, ...this.#rows.splice(0)].join(' '));
    } else if (type === 'E' || type === 'N') {
      const error = errorOf(body);
      if (type === 'E') this.#hasChanged = false;
      else this.#beginsTwice ||= error.code === ACTIVE_TRANSACTION;
      if (type === 'E' || error.severity === 'WARNING') this.#result(errorText(error));
    }
  }

  /** Records a result. Only the first few and the last are kept. */
  #result(text: string): void {
    this.#results[Math.min(this.#results.length, MOST.results - 1)] = text;
  }

  /** Returns whether something may have been committed. */
  #finish(isOpen: boolean): boolean {
    const statement = this.isReady ? this.#statements[0] : undefined;
    const result = [...this.#results, ...this.#rows].join('; ');
    const text = this.#text();
    if (statement !== undefined && (text !== '' || result !== '')) {
      this.audience.precedes(this);
      const isNew = this.toldState === undefined;
      const start = isNew ? text : `… ${text.split(' ', 1).join()}`;
      const isPlain = result === '' || (isNew && result === text.toUpperCase());
      this.#row(isPlain ? start : `${start} => ${result}`, {
        statement: isNew ? statement : undefined,
        isOpen,
      });
      this.last = text;
    }
    if (this.#beginsTwice) this.audience.beginsTwice(this);
    const hasCommitted = this.#sawCommit || (this.#hasChanged && !isOpen);
    if (statement !== undefined && result !== '' && !isOpen) this.audience.mayHaveWritten();
    if (statement !== undefined) this.#statements.shift();
    [this.#results, this.#rows, this.toldState] = [[], [], undefined];
    this.#isNumbered &&= isOpen && !this.#sawCommit;
    this.#hasChanged = this.#sawCommit = this.#beginsTwice = false;
    this.#isOpen = isOpen;
    this.isReady = true;
    return hasCommitted;
  }

  #text(): string {
    const { parts = [], parsed = '' } = this.#statements[0] ?? {};
    return statementText(parts.length === 0 ? parsed : parts.join('; '));
  }

  /** Repeated notifications get one row, or a session that only listens would fill the story. */
  #notified(channel: string): void {
    const text = `is notified on ${channel}`;
    if (text === this.#lastRow) return;
    this.audience.precedes(this);
    this.#row(text, {});
  }

  #row(
    text: string,
    { statement, isOpen = this.#isOpen || this.isRunning, isFault = false }: RowFacts,
  ): void {
    this.#lastRow = text;
    if ((statement !== undefined && !this.#isNumbered) || this.transaction === 0) {
      this.transaction = this.audience.nextTransaction();
      this.#isNumbered = statement !== undefined;
    }
    const { name, connection } = this.client;
    this.audience.notify({
      type: 'Session',
      name,
      text: this.#isOpen ? `| ${text}` : text,
      transaction: this.transaction,
      isOpen,
      isFault,
      ...(statement && { statement: { connection, offset: statement.offset } }),
    });
  }
}
