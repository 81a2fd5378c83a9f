/**
 * Observes one client of Postgres, and decides which answers may acknowledge a commit. It reports each statement twice: as text
 * for the trace, and as data for the story.
 */

import type { Notice, SessionProgress, StoryNotice } from '../../../../sim/tester/processes/protocol.js';
import {
  commits,
  hasWritten,
  PostgresReader,
  type Answer,
  type Statement,
  type StatementState,
} from '../../../../sim/tester/protocols/postgres-statements.js';
import type { Client, Conversation } from '../database.js';
import { resultsText, statementText, waitText, type Wait } from './statement-words.js';

/** The listener that all conversations of a server report to. */
export interface Audience {
  readonly offersTls: boolean;
  readonly traceFormat: number;
  notify(notice: Notice): void;
  explain(notice: StoryNotice): void;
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

export class PostgresConversation implements Conversation {
  /** The number of the current or the last transaction. A statement outside a transaction counts as one. */
  transaction = 0;
  /** The last statement that has ended. */
  last = '';
  readonly #reader = new PostgresReader();
  /** The wait that was last reported for the running statement. */
  #toldWait: Wait | undefined;
  /** Set while the last row is a notification. */
  #toldChannel: string | undefined;
  #isNumbered = false;
  /** The `syncs` of the server's process at its last answer. */
  #syncs = 0;

  constructor(
    readonly client: Client,
    readonly audience: Audience,
  ) {}

  get isReady(): boolean {
    return this.#reader.login.answer !== undefined;
  }

  get isInTransaction(): boolean {
    return this.#reader.isInTransaction;
  }

  get isRunning(): boolean {
    return this.#reader.running !== undefined;
  }

  get hasToldWait(): boolean {
    return this.#toldWait !== undefined;
  }

  isCommit(data: string): boolean {
    return this.#reader.isCommit(data);
  }

  fromClient(data: string): void {
    this.#reader.fromClient(data);
  }

  /** The real server refuses TLS ("N"), but the simulated connection offers it. So the refusal is changed to an acceptance ("S"). */
  amend(data: string): string {
    return data === 'N' && this.#reader.asksForTls && this.audience.offersTls ? 'S' : data;
  }

  fromServer(data: string): boolean {
    const committed: boolean[] = [];
    this.#reader.fromServer(data, {
      answered: (answer, statement) => void committed.push(this.#finish(answer, statement)),
      notified: (channel) => this.#notified(channel),
    });
    if (committed.includes(true)) this.audience.mayHaveCommitted();
    return committed.includes(true);
  }

  tell(text: string): void {
    this.audience.precedes(this);
    this.#note(text, { isFault: true });
  }

  /** Reports a statement that has not ended, once for each state. */
  tellWait(on: Wait['on'], blockers: readonly string[] = []): void {
    const { running } = this.#reader;
    const isTold = this.#toldWait?.on === on && this.#toldWait.blockers.join() === blockers.join();
    if (running === undefined || isTold) return;
    const wait: Wait = { type: 'Waiting', on, blockers };
    const statement = this.#describe(running);
    const stateText = waitText(wait);
    const start = this.hasToldWait ? '' : `${statement.text} `;
    this.#report(`${start}… ${stateText}`, { statement, state: wait, stateText, isOpen: true });
    this.#toldWait = wait;
  }

  kill(): void {
    this.audience.kill(this);
  }

  ended(): void {
    const { running, answer, isInTransaction } = this.#reader;
    if (answer.results.length > 0 || isInTransaction || running !== undefined) {
      this.audience.precedes(this);
      const statement = running && this.#describe(running);
      const why = answer.results.length === 0 ? '' : `: ${resultsText(answer.results)}`;
      const stateText = `the session ends${isInTransaction ? ' inside its transaction' : ''}${why}`;
      const start = statement === undefined || this.hasToldWait ? '' : `${statement.text} … `;
      const state = { type: 'SessionEnded', error: answer.error } as const;
      this.#report(start + stateText, { statement, state, stateText, isOpen: false });
    }
    this.audience.ended(this);
  }

  /** Returns whether something may have been committed. */
  #finish(answer: Answer, statement: Statement | undefined): boolean {
    const { syncs = 0 } = this.client.link.process ?? {};
    // The tag SELECT hides the writes of a function or a `with` clause, but their commit waits for the log. With
    // `synchronous_commit = off` it does not, and only the SQL can show the write.
    const hasSynced = syncs > this.#syncs && answer.error === undefined;
    const hidesWrite =
      this.audience.traceFormat > 7 &&
      statement !== undefined &&
      (hasSynced || hasWritten(statement, answer));
    const mayHaveCommitted = commits(answer, answer.mayChange || hidesWrite);
    if (statement !== undefined) this.#tellAnswer(statement, answer, mayHaveCommitted);
    if (answer.beginsTwice) this.audience.beginsTwice(this);
    this.#syncs = syncs;
    this.#toldWait = undefined;
    this.#isNumbered &&= answer.leavesOpen && !answer.hasCommit;
    return mayHaveCommitted;
  }

  #tellAnswer(answered: Statement, answer: Answer, mayHaveCommitted: boolean): void {
    const { results, openRows, leavesOpen: isOpen } = answer;
    const statement = this.#describe(answered);
    const { text } = statement;
    const hasResult = results.length + openRows.length > 0;
    if (text === '' && !hasResult) return;
    this.audience.precedes(this);
    const result = resultsText(results, openRows);
    const stateText = !this.hasToldWait && result === text.toUpperCase() ? '' : result;
    const start = this.hasToldWait ? `… ${text.split(' ', 1).join()}` : text;
    const state = stateOf(answer, mayHaveCommitted);
    this.#report(stateText === '' ? start : `${start} => ${stateText}`, {
      statement,
      state,
      stateText,
      isOpen,
    });
    this.last = text;
    if (hasResult && !isOpen) this.audience.mayHaveWritten();
  }

  /** Repeated notifications get one row, or a session that only listens would fill the story. */
  #notified(channel: string): void {
    if (channel === this.#toldChannel) return;
    this.audience.precedes(this);
    const stateText = `is notified on ${channel}`;
    const isOpen = this.isInTransaction || this.isRunning;
    this.#report(stateText, { statement: undefined, state: { type: 'Notified' }, stateText, isOpen });
    this.#toldChannel = channel;
  }

  #describe(statement: Statement): NonNullable<SessionProgress['statement']> {
    return {
      offset: statement.start,
      text: statementText(statement),
      beginsTwice: this.#reader.answer.beginsTwice,
    };
  }

  #report(
    text: string,
    progress: Pick<SessionProgress, 'statement' | 'state' | 'stateText' | 'isOpen'>,
  ): void {
    this.#note(text, {
      offset: this.hasToldWait ? undefined : progress.statement?.offset,
      isOpen: progress.isOpen,
    });
    const { transaction, client, isInTransaction: wasOpen } = this;
    this.audience.explain({
      type: 'SessionProgress',
      connection: client.connection,
      transaction,
      wasOpen,
      ...progress,
    });
  }

  #note(
    text: string,
    { offset, isOpen = this.isInTransaction || this.isRunning, isFault = false }: NoteFacts,
  ): void {
    this.#toldChannel = undefined;
    if ((offset !== undefined && !this.#isNumbered) || this.transaction === 0) {
      this.transaction = this.audience.nextTransaction();
      this.#isNumbered = offset !== undefined;
    }
    const { name, connection } = this.client;
    this.audience.notify({
      type: 'Session',
      name,
      text: this.isInTransaction ? `| ${text}` : text,
      transaction: this.transaction,
      isOpen,
      isFault,
      ...(offset !== undefined && { statement: { connection, offset } }),
    });
  }
}

interface NoteFacts {
  /** Where the statement begins, in the first note about it. */
  readonly offset?: number | undefined;
  readonly isOpen?: boolean;
  readonly isFault?: boolean;
}

function stateOf({ error, tag, rows, results, openRows }: Answer, mayHaveCommitted: boolean): StatementState {
  if (error !== undefined) return { type: 'Failed', error };
  const firstRows = [...results.flatMap((each) => (each.type === 'Completed' ? each.rows : [])), ...openRows];
  return { type: 'Done', tag, rows, firstRows, mayHaveCommitted };
}
