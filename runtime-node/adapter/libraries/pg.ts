/** The driver for Postgres, on which Prisma's engine runs. The build bundles it into this file. */

export { Client, DatabaseError, Pool, types } from 'pg';
export type { ClientConfig, PoolClient, QueryArrayResult } from 'pg';
