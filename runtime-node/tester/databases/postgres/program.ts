/** `postgres`: a real Postgres as a host. */

import { SESSION_FAULTS } from '../../../../sim/scenario/fault.js';
import { reasonOf } from '../../../adapter/support/reason.js';
import type { Program } from '../../programs/program.js';
import { databaseOf, databaseProgram, type Database } from '../database.js';
import { isListOf, isRecordOf, type Rules } from '../../programs/option-rules.js';
import { NotPrepared } from '../errors.js';
import { checkOptions, hostFaultsOf, isText, type DatabaseOptions } from '../options.js';
import { SIGNALS } from '../scheduler.js';
import { FIRST, FIXED_SETTINGS, PORT, prepareCluster } from './cluster.js';
import { isLocale } from './locale.js';
import { ALLOWANCES, PostgresObserver, type Allowance } from './observer.js';
import { PREPARED_TRANSACTIONS } from './properties.js';
import { QUERY_KINDS, type Query } from './query-text.js';
import { readSchema } from './schema.js';

/** The argument of `postgres`. */
export interface PostgresOptions extends DatabaseOptions {
  /** The name of the database. Default: `postgres`, which is also the default user. */
  readonly database?: string;
  /** Default: `C.UTF-8`. A name such as `en_US.UTF-8` is a locale of this computer, and one such as `en-US` is an ICU locale. */
  readonly locale?: string;
  /** False for a server that declines TLS. By default a client may use it or not. */
  readonly tls?: boolean;
  /** Extensions that are created before the schema, such as `['pgcrypto']`. */
  readonly extensions?: readonly string[];
  /** SQL, a file with SQL or a dump, or a folder of migrations, which run as their tool runs them; or a list of those. It runs once, and is cached. */
  readonly schema?: string | URL | readonly (string | URL)[];
  /** Values for the schema: Flyway's placeholders, and the variables of Sqitch and `psql`. */
  readonly variables?: Readonly<Record<string, string>>;
  /** A program that runs after the schema, such as your migrations; or a list, which runs in order. It gets `DATABASE_URL`. It runs again when a file that it has read changes. */
  readonly prepare?: Program | readonly Program[];
  /** Named queries whose first column must be true in every row, after each commit and at the end. A failure shows the other columns too. */
  readonly always?: Readonly<Record<string, string>>;
  /** The earlier form of `always`: named queries that must not return a row after any commit, nor at the end. An unnamed condition counts as a row only if it is true. */
  readonly never?: Readonly<Record<string, string>>;
  /** Named queries that must return a row when the faults are over. */
  readonly eventually?: Readonly<Record<string, string>>;
  /** Named queries whose rows become the fact `{ type: 'rows', query, rows }` at each start and whenever they change. */
  readonly observe?: Readonly<Record<string, string>>;
  /** Turns off default properties: that no session sends `BEGIN` inside a transaction, and that no transaction stays open or prepared after the end. */
  readonly allow?: readonly ('nested BEGIN' | 'open transactions')[];
}

const MAX_NAME_BYTES = 63;

const isName = (value: unknown): boolean => isText(value) && Buffer.byteLength(value) <= MAX_NAME_BYTES;
const isSource = (value: unknown): boolean => isText(value) || String(value).startsWith('file:');
const NAME = [isName, `a name of at most ${MAX_NAME_BYTES} bytes`] as const;
const QUERIES = [
  isRecordOf(isText),
  "queries by name, such as { 'a debt': 'select * from accounts where balance < 0' }",
] as const;
const RULES: Rules = {
  user: NAME,
  database: NAME,
  locale: [isLocale, "'C', a locale with UTF-8 such as 'en_US.UTF-8', or one of ICU such as 'en-US'"],
  tls: [(value) => typeof value === 'boolean', 'true or false'],
  extensions: [isListOf(isName), "a list of names, such as ['pgcrypto']"],
  schema: [(value) => [value].flat().every(isSource), 'SQL, a file or a folder, or a list of those'],
  variables: [
    isRecordOf((value) => value === '' || isText(value)),
    "texts by name, such as { owner: 'app' }",
  ],
  prepare: [
    (value) => [value].flat().every((each) => Object.hasOwn(Object(each) as object, 'bundle')),
    'the result of `await program(FILE)`, or a list of those',
  ],
  always: [isRecordOf(isText), "queries by name, such as { 'no debt': 'select balance >= 0 from accounts' }"],
  never: QUERIES,
  eventually: QUERIES,
  observe: QUERIES,
  allow: [isListOf((name) => ALLOWANCES.includes(name as Allowance)), `a list of: ${ALLOWANCES.join(', ')}`],
};

type Cluster = Parameters<typeof prepareCluster>[0];

const clusters = new WeakMap<object, Cluster>();

/** How the data of a host is made. Undefined if it is no Postgres. */
export function clusterOf(program: Program): Cluster | undefined {
  return clusters.get(databaseOf(program) ?? program);
}

/**
 * The Postgres that is installed on this computer, as a host with port 5432. It has its own data, and every run begins with the
 * same data.
 *
 * @throws Error that says what is wrong with an option. The server is looked for at the first run, so a trace replays without it.
 */
export async function postgres(options: PostgresOptions = {}): Promise<Program> {
  checkOptions('postgres', options, RULES, FIXED_SETTINGS);
  const {
    user = FIRST,
    database: name = FIRST,
    extensions = [],
    schema = [],
    prepare = [],
    allow = [],
  } = options;
  const login = { user, database: name };
  const variables = new Map(Object.entries(options.variables ?? {}));
  const { scripts, notes } = readSchema([schema].flat(), { ...login, variables });
  const cluster = {
    ...login,
    options,
    extensions,
    prepare: [prepare].flat(),
    schema: scripts,
    locale: options.locale,
  };
  const queries: Query[] = QUERY_KINDS.flatMap((kind) =>
    Object.entries(options[kind] ?? {}).map(([label, sql]) => ({ kind, name: label, sql })),
  );
  const mayPrepare = Object.keys(options.settings ?? {}).some((key) =>
    /^max.prepared.transactions$/i.test(key),
  );
  if (mayPrepare && !allow.includes('open transactions')) queries.push(PREPARED_TRANSACTIONS);
  const offersTls = options.tls ?? true;
  const database: Database = {
    port: PORT,
    stopSignal: SIGNALS.interrupt,
    tellsStatements: true,
    notes,
    lagMs: options.lagMs ?? 0,
    sessionFaults: (options.faults?.includes('session') ?? true) ? SESSION_FAULTS : [],
    observe: (life) => new PostgresObserver(life, { ...login, queries, allow, offersTls }),
    serverFor(host) {
      const observe: Database['observe'] = (life) =>
        new PostgresObserver(life, { ...login, queries: [], allow: ALLOWANCES, offersTls });
      try {
        return prepareCluster(cluster, { ...database, observe }, host);
      } catch (error) {
        throw new NotPrepared(`the database "${host}" cannot be prepared: ${reasonOf(error)}`, {
          cause: error,
        });
      }
    },
  };
  clusters.set(database, cluster);
  return databaseProgram(await Promise.resolve(database), hostFaultsOf(options));
}
