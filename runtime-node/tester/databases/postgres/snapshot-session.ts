/** Runs statements in one database snapshot. A failing statement does not keep the later ones from running. */

import {
  message,
  toBytes,
  type Row,
  type ServerError,
} from '../../../../sim/tester/protocols/postgres-wire.js';
import type { Life } from '../database.js';
import { InnerSession, type Login } from './inner-session.js';

export interface Statement {
  readonly sql: string;
  /** If set, the statement is prepared under this name, and so parsed only once. */
  readonly name?: string;
  done?(rows: readonly Row[]): void;
  failed?(error: ServerError): void;
}

/** A query that waits for a lock could cause a deadlock, so it has a lock timeout. */
const SETTINGS = {
  default_transaction_isolation: 'repeatable read',
  default_transaction_read_only: 'on',
  lock_timeout: '1',
};
/** Rolling back to the savepoint clears an error and releases all locks, but keeps the snapshot. */
export const ROLL_BACK: Statement = { sql: 'rollback to wavetank' };
const BEGIN: readonly Statement[] = [{ sql: 'begin' }, { sql: 'savepoint wavetank' }];
const COMMIT: Statement = { sql: 'commit' };

export class SnapshotSession {
  readonly #session: InnerSession;
  readonly #parsed = new Set<string>();

  /** @param stopsAtError as in traces up to format 6: the statements after one that fails are left out. */
  constructor(
    life: Life,
    login: Login,
    readonly stopsAtError: boolean,
  ) {
    this.#session = new InnerSession(life, { ...login, ...SETTINGS });
  }

  get isBusy(): boolean {
    return this.#session.isBusy;
  }

  hurry(): void {
    this.#session.hurry();
  }

  /** Each statement's callback gets its rows or its error. All get the error if the session ends. */
  runAll(statements: readonly Statement[], done: () => void): void {
    if (!this.#session.isReady) this.#parsed.clear();
    this.#send(this.stopsAtError ? statements : [...BEGIN, ...statements, COMMIT], done);
  }

  #send(statements: readonly Statement[], done: () => void): void {
    const messages = statements.flatMap(({ name = '', sql }) => [
      ...(this.#parsed.has(name)
        ? []
        : [message('C', `S${name}\0`), message('P', `${name}\0${toBytes(sql)}\0\0\0`)]),
      message('B', `\0${name}\0\0\0\0\0\0\0`),
      message('E', '\0\0\0\0\0'),
    ]);
    this.#session.ask([...messages, message('S', '')].join(''), ({ results, error, isInTransaction }) => {
      results.forEach((rows, place) => {
        const statement = statements[place];
        if (statement?.name !== undefined) this.#parsed.add(statement.name);
        statement?.done?.(rows);
      });
      if (error === undefined) return done();
      this.#parsed.clear();
      const [failed, ...rest] = statements.slice(results.length);
      failed?.failed?.(error);
      if (isInTransaction && failed?.failed !== undefined) return this.#send([ROLL_BACK, ...rest], done);
      if (!this.stopsAtError) for (const statement of rest) statement.failed?.(error);
      if (isInTransaction) this.#session.close();
      done();
    });
  }
}
