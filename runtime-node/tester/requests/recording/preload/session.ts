/** The recorder's own queries on a database session of the tests. They run in a read-only transaction or savepoint, which is rolled back. */

import {
  errorOf,
  fromBytes,
  MessageReader,
  valuesOf,
  type Row,
} from '../../../../../sim/tester/protocols/postgres-wire.js';

export interface Session {
  readonly isInTransaction: boolean;
  /** The port of a server on TCP. */
  readonly port: number | undefined;
  /** Sends a simple query, and returns the messages of the answer with one character for each byte. */
  exchange(sql: string): Promise<string>;
}

/** The lock timeout is below Postgres's deadlock timeout, so the recorder gives way before a test's TRUNCATE is aborted. */
const SETTINGS = Object.entries({
  transaction_read_only: 'on',
  lock_timeout: '400ms',
  statement_timeout: '10s',
  // The session is idle while `pg_dump` starts.
  idle_in_transaction_session_timeout: '0',
  jit: 'off',
  datestyle: 'ISO',
  intervalstyle: 'postgres',
  timezone: 'UTC',
  extra_float_digits: '3',
  bytea_output: 'hex',
})
  .map(([name, value]) => `set local ${name} = '${value}'`)
  .join('; ');

/** @throws Error with the server's message. */
export async function ask(session: Session, sql: string): Promise<readonly Row[]> {
  const reader = new MessageReader();
  const rows: Row[] = [];
  reader.add(await session.exchange(sql));
  for (let next; (next = reader.next()) !== undefined;) {
    if (next.type === 'E') throw new Error(errorOf(next.body).message);
    if (next.type === 'D') rows.push(valuesOf(next.body).map((value) => value && fromBytes(value)));
  }
  return rows;
}

/** The rows of a query whose only column is JSON. */
export async function askJson<Item>(session: Session, sql: string): Promise<readonly Item[]> {
  return (await ask(session, sql)).map(([json]) => JSON.parse(String(json)) as Item);
}

export async function readOnly<Result>(session: Session, work: () => Promise<Result>): Promise<Result> {
  const [begin, end] = session.isInTransaction
    ? ['savepoint wavetank', 'rollback to savepoint wavetank; release savepoint wavetank']
    : ['begin read only', 'rollback'];
  try {
    await ask(session, `${begin}; ${SETTINGS}`);
    return await work();
  } finally {
    // An error is ignored: if the connection has ended, the driver notices that itself.
    await session.exchange(end).catch(() => undefined);
  }
}
