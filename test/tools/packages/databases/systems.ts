/** The drivers, ORMs and queues as systems: two hosts with the same program, and a real server. */

import {
  postgres,
  program,
  valkey,
  type PostgresOptions,
  type Program,
} from '../../../../runtime-node/processes/index.js';
import type { Case } from '../systems.js';
import { ACCOUNTS, allServed, everyJobRuns, NEVER, startTogether } from './properties.js';

export interface DatabaseCase extends Omit<Case, 'hosts'> {
  readonly file: string;
  readonly env?: Readonly<Record<string, string>>;
  readonly server: 'postgres' | 'valkey';
  /** The data with which a run begins: accounts, what the program makes with the argument `prepare`, or none. */
  readonly data?: 'accounts' | 'prepared';
  readonly allow?: PostgresOptions['allow'];
  readonly mayThrow?: boolean;
  /** The properties that the manual reports as broken outside the simulator, if they differ. */
  readonly breaksOutside?: Case['breaks'];
}

/** Without them, the locks of a client that has vanished stay for hours. The first does not apply after half a statement. */
export const SETTINGS = { idle_in_transaction_session_timeout: '5s', tcp_keepalives_idle: 60 };

const HALF = 'never half a transfer';
const THROWS = 'no program throws';
const TIMEOUT = { QUERY_TIMEOUT_MS: '500' };

const transfers = (file: string): DatabaseCase => ({
  file,
  server: 'postgres',
  data: 'accounts',
  watch: allServed,
});
/** The run goes on after a nested `BEGIN` or an uncaught error, to show whether money is lost. */
const withShortTimeout = (file: string): DatabaseCase => ({
  ...transfers(file),
  env: TIMEOUT,
  allow: ['nested BEGIN'],
  mayThrow: true,
});
const postgresQueue = (file: string): DatabaseCase => ({
  file,
  server: 'postgres',
  data: 'prepared',
  watch: everyJobRuns,
});
const valkeyQueue = (file: string): DatabaseCase => ({ file, server: 'valkey', watch: everyJobRuns });
const INSTALL: DatabaseCase = { file: 'graphile-install', server: 'postgres', watch: startTogether };

export const DATABASE_CASES: Readonly<Record<string, DatabaseCase>> = {
  pg: transfers('pg'),
  'pg-timeout': withShortTimeout('pg'),
  postgres: transfers('postgres'),
  'postgres-3': { ...transfers('postgres'), env: { PACKAGE: 'postgres-3' }, breaks: THROWS },
  knex: transfers('knex'),
  'knex-timeout': { ...withShortTimeout('knex'), breaks: HALF },
  drizzle: { ...transfers('drizzle'), breaks: 'liveness' },
  'drizzle-timeout': { ...withShortTimeout('drizzle'), breaks: [HALF, 'liveness'] },
  kysely: transfers('kysely'),
  'kysely-timeout': withShortTimeout('kysely'),
  typeorm: { ...transfers('typeorm'), breaksOutside: THROWS },
  'typeorm-timeout': { ...withShortTimeout('typeorm'), breaks: HALF },
  sequelize: { ...transfers('sequelize'), breaks: 'liveness', breaksOutside: ['liveness', THROWS] },
  'sequelize-timeout': withShortTimeout('sequelize'),
  prisma: { ...transfers('prisma'), breaks: THROWS },
  'prisma-timeout': { ...withShortTimeout('prisma'), breaks: HALF },
  'pg-boss': postgresQueue('pg-boss'),
  'graphile-worker': { ...postgresQueue('graphile-worker'), breaks: [THROWS, 'liveness'] },
  'graphile-unlock': { ...postgresQueue('graphile-worker'), env: { UNLOCK: '1' }, mayThrow: true },
  'graphile-install': INSTALL,
  'graphile-install-0.16': {
    ...INSTALL,
    env: { PACKAGE: 'graphile-worker-0.16' },
    breaks: 'workers can start together',
  },
  bullmq: valkeyQueue('bullmq'),
  bull: valkeyQueue('bull'),
  'bee-queue': { ...valkeyQueue('bee-queue'), breaks: [THROWS, 'liveness'] },
};

export const urlOfProgram = (file: string): URL => new URL(`./programs/${file}.js`, import.meta.url);

export async function hostsOf({
  file,
  env,
  server,
  data,
  allow = [],
  mayThrow = false,
}: DatabaseCase): Promise<Record<string, Program>> {
  const DATABASE_URL = server === 'valkey' ? 'redis://db:6379' : 'postgres://postgres@db/postgres';
  const app = await program(urlOfProgram(file), { env: { ...env, DATABASE_URL }, mayThrow });
  const db = await (server === 'valkey'
    ? valkey({ settings: { appendonly: true, appendfsync: 'always', save: '' } })
    : postgres({
        settings: SETTINGS,
        allow,
        ...(data === 'accounts' && { schema: ACCOUNTS, never: NEVER }),
        ...(data === 'prepared' && { prepare: app.with({ argv: ['prepare'] }) }),
      }));
  return { db, alice: app, bob: app };
}
