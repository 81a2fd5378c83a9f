/** Observes Postgres from one start to its end: its sessions, their lock waits, and the user's queries that check the data. */

import { NO_NESTED_BEGIN, NO_OPEN_TRANSACTION } from '../../../../sim/tester/processes/database-checks.js';
import type {
  DatabaseEvidence,
  Inspected,
  Notice,
  StoryNotice,
  Unmet,
} from '../../../../sim/tester/processes/protocol.js';
import { fromBytes } from '../../../../sim/tester/protocols/postgres-wire.js';
import { finding, type Finding } from '../../../../sim/system/findings/finding.js';
import type { Client, Conversation, Life, Observer } from '../database.js';
import { WAIT } from '../records.js';
import { PID_BASE, SIGNALS, type ServerProcess } from '../scheduler.js';
import { PostgresConversation, type Audience } from './conversation.js';
import { InnerSession, query, type Login } from './inner-session.js';
import { Properties } from './properties.js';
import type { Query } from './query-text.js';
import { literal } from './sql-script.js';

/** The behaviours that the default properties forbid, and that `allow` can permit. */
export const ALLOWANCES = ['nested BEGIN', 'open transactions'] as const;
export type Allowance = (typeof ALLOWANCES)[number];

export interface Checks extends Login {
  readonly queries: readonly Query[];
  readonly allow: readonly Allowance[];
  readonly offersTls: boolean;
}

const STATES: Readonly<Record<number, 'log' | 'sync' | 'snapshot'>> = {
  [WAIT.semaphore]: 'log',
  [WAIT.sync]: 'sync',
  [WAIT.busy]: 'snapshot',
};

/** The text of a row must not depend on the settings of the session that writes or reads it. */
export const ROW_TEXT = {
  datestyle: 'ISO',
  timezone: 'UTC',
  intervalstyle: 'postgres',
  extra_float_digits: '3',
};
/**
 * The settings of the session that reads rows for the comparison. They make it
 * look up its few rows by key, even in a table without statistics.
 */
const INSPECTING = {
  ...ROW_TEXT,
  session_replication_role: 'replica',
  default_transaction_isolation: 'read committed',
  synchronous_commit: 'off',
  lock_timeout: '3s',
  enable_hashjoin: 'off',
  enable_mergejoin: 'off',
  max_parallel_workers_per_gather: '0',
};

const ACCEPT = "To accept it, give postgres() allow: ['open transactions']";
const END_IT =
  'Its locks stay too. If its client is there, a path of the code lacks COMMIT or ROLLBACK. If the client has vanished, only the server can end it: ' +
  `set idle_in_transaction_session_timeout and tcp_keepalives_idle, in production and in \`settings\`. ${ACCEPT}`;
const END_PREPARED =
  'Its locks stay too, also after a restart. Some program must look into pg_prepared_xacts, and send COMMIT PREPARED or ROLLBACK PREPARED. ' +
  ACCEPT;
export const NO_STATEMENT =
  'without any fault, no program sent a statement to Postgres. Add requests that read and change data';

export class PostgresObserver implements Observer, Audience {
  readonly #conversations = new Set<PostgresConversation>();
  readonly #properties: Properties;
  readonly #locks: InnerSession;
  readonly #inspector: InnerSession;
  /** The sessions that have begun to wait since the locks were last queried. */
  readonly #waiting = new Set<PostgresConversation>();
  #transactions = 0;
  #needsLook = false;

  constructor(
    readonly life: Life,
    readonly checks: Checks,
  ) {
    const login = { user: checks.user, database: checks.database };
    this.#properties = new Properties(life, login, checks.queries);
    this.#locks = new InnerSession(life, login);
    this.#inspector = new InnerSession(life, { ...login, ...INSPECTING });
  }

  get offersTls(): boolean {
    return this.checks.offersTls;
  }

  get traceFormat(): number {
    return this.life.traceFormat;
  }

  follow(client: Client): Conversation {
    const conversation = new PostgresConversation(client, this);
    this.#conversations.add(conversation);
    return conversation;
  }

  stepped(process: ServerProcess, hasSynced: boolean): void {
    if (process.isInner) return;
    const waits = process.why === WAIT.poll && process.inbox.length === 0;
    const waiting = [...(waits ? this.#conversations : [])].filter(
      (each) => each.client.link.process === process && each.isRunning && each.isReady,
    );
    // Treat a waiting statement as a possible write: a procedure may commit, without a sync, before it sleeps or waits for a
    // lock.
    if (waiting.length > 0) this.mayHaveWritten();
    if (hasSynced || this.#needsLook) this.#properties.look();
    this.#needsLook = false;
    if (!waits) return;
    for (const each of waiting) this.#waiting.add(each);
    this.#askForBlockers();
  }

  unmet(): Unmet | undefined {
    return this.#properties.unmet();
  }

  get needsLastLook(): boolean {
    return !this.#properties.hasLookedLast;
  }

  lookLast(): void {
    this.#properties.lookLast();
  }

  inspect(sql: string, done: (answer: Omit<Inspected, 'question'>) => void): void {
    if (this.#inspector.isBusy) return done({ results: [], error: 'an earlier statement has not ended' });
    this.#inspector.ask(query(sql), ({ results, error }) =>
      done({
        results: results.map((rows) => rows.map((row) => row.map((value) => value && fromBytes(value)))),
        ...(error && { error: `${error.code} ${error.message}`, sqlState: error.code }),
      }),
    );
  }

  /** The open transactions by number. Prepared ones have negative numbers. */
  openTransactions(): ReadonlyMap<number, string> {
    if (this.checks.allow.includes('open transactions')) return new Map();
    return new Map([
      ...[...this.#conversations]
        .filter(({ isInTransaction }) => isInTransaction)
        .map(
          ({ transaction, client, last }) =>
            [transaction, `${client.name} is still in its transaction, after: ${last}\n${END_IT}`] as const,
        ),
      ...[...this.#properties.prepared].map(
        ([id, name]) => [-id, `the transaction ${literal(name)} is still prepared\n${END_PREPARED}`] as const,
      ),
    ]);
  }

  evidence(): DatabaseEvidence {
    const inForce = ALLOWANCES.filter((name) => !this.checks.allow.includes(name));
    return {
      transactions: this.#transactions,
      queries: this.#properties.evidence(),
      defaults: inForce.map((name) => (name === 'nested BEGIN' ? NO_NESTED_BEGIN : NO_OPEN_TRANSACTION)),
    };
  }

  findings(): readonly Finding[] {
    if (this.#transactions === 0) return [finding('a database gets no statement', NO_STATEMENT)];
    return this.#properties
      .alwaysMet()
      .map((name) =>
        finding(
          'a query always has a row',
          `without any fault, eventually "${name}" gave a row at all times. A count always does: select a condition in its place`,
        ),
      );
  }

  notify(notice: Notice): void {
    this.life.notify(notice);
  }

  explain(notice: StoryNotice): void {
    this.life.explain(notice);
  }

  nextTransaction(): number {
    return (this.#transactions += 1);
  }

  /**
   * Called before a session's statement is reported. It first reports the running statements of other sessions, so that the story
   * shows the overlap.
   */
  precedes(speaker: PostgresConversation): void {
    for (const each of this.#conversations) {
      const state = STATES[each.client.link.process?.why ?? WAIT.poll];
      if (each !== speaker && state !== undefined && !each.hasToldWait) each.tellWait(state);
    }
  }

  beginsTwice({ client }: PostgresConversation): void {
    if (this.checks.allow.includes('nested BEGIN')) return;
    const detail =
      `${client.name} sends BEGIN while its transaction is open, so the next COMMIT also commits the earlier work. ` +
      "Often a connection went back to its pool after an error or a timeout. If it is meant, give postgres() allow: ['nested BEGIN']";
    this.notify({ type: 'Failed', property: NO_NESTED_BEGIN, detail });
  }

  mayHaveCommitted(): void {
    this.#needsLook = true;
  }

  mayHaveWritten(): void {
    this.#needsLook ||= this.traceFormat > 6;
  }

  /** Ends a session as `pg_terminate_backend` does. */
  kill({ client }: PostgresConversation): void {
    const { process } = client.link;
    if (process !== undefined) this.life.scheduler.signal(process.id, SIGNALS.terminate);
  }

  ended(conversation: PostgresConversation): void {
    this.#conversations.delete(conversation);
    this.#waiting.delete(conversation);
  }

  #askForBlockers(): void {
    if (this.#waiting.size === 0 || this.#locks.isBusy) return;
    const pidOf = ({ client }: PostgresConversation): number => PID_BASE + (client.link.process?.id ?? 0);
    const asked = [...this.#waiting];
    this.#waiting.clear();
    const sql = asked.map((each) => `select unnest(pg_blocking_pids(${pidOf(each)}))`).join(';');
    this.#locks.ask(query(sql), ({ results }) => {
      results.forEach((rows, place) => {
        const pids = rows.map(([pid]) => Number(pid));
        const names = [...this.#conversations]
          .filter((each) => pids.includes(pidOf(each)))
          .map(({ client }) => client.name);
        const waiter = asked[place] as PostgresConversation;
        if (pids.length === 0 || !this.#conversations.has(waiter)) return;
        this.precedes(waiter);
        waiter.tellWait('locks', names);
      });
      this.#askForBlockers();
    });
  }
}
