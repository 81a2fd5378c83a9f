/** The connections to Postgres, and a correct way to run a transaction. */

import pg from 'pg';

export const pool: pg.Pool = new pg.Pool({
  connectionString: 'postgres://postgres@db/postgres',
  connectionTimeoutMillis: 1_000,
  query_timeout: 1_000,
  idle_in_transaction_session_timeout: 5_000,
});
// Without these listeners, a broken connection would end the process.
pool.on('error', () => undefined).on('connect', (client) => client.on('error', () => undefined));

export async function transaction(work: (client: pg.PoolClient) => Promise<unknown>): Promise<void> {
  const client = await pool.connect();
  try {
    await client.query('begin');
    await work(client);
    await client.query('commit');
    client.release();
  } catch (error) {
    // This closes the connection, so Postgres rolls back.
    client.release(true);
    throw error;
  }
}
