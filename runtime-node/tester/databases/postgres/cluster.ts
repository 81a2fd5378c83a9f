/** Finds Postgres, and makes the data folder with which each run begins: `initdb`, the user and database, the schema, and `prepare`. */

import { existsSync, readdirSync, realpathSync } from 'node:fs';
import { dirname, isAbsolute, join } from 'node:path';
import { reasonOf } from '../../../adapter/support/reason.js';
import { packageVersion } from '../../../adapter/support/version.js';
import type { Code } from '../../programs/loader/code.js';
import type { Program } from '../../programs/program.js';
import type { Database } from '../database.js';
import { NO_ADDRESS, TURN_SECONDS, type DatabaseOptions } from '../options.js';
import { digestOf } from '../real/cache.js';
import { findInstallation, outputOf, type Product } from '../real/installation.js';
import { libraryDigest } from '../real/library.js';
import { Server, type Launch } from '../real/server.js';
import { cachedTemplate, runStage, type Prepared } from '../template.js';
import type { Login } from './inner-session.js';
import { localeFor, type Locale } from './locale.js';
import { runScripts, type Script } from './script.js';
import { identifier, literal } from './sql-script.js';

export const PORT = 5432;
/** The user and the database that `initdb` makes. */
export const FIRST = 'postgres';

export const FIXED_SETTINGS =
  /^(listen_addresses|port|unix_socket_\w+|data_directory|(config|hba|ident|external_pid)_file|ssl|wal_sync_method|(dynamic_)?shared_memory_type|io_method|huge_pages|logging_collector|log_destination|recovery_init_sync_method|jit)$/i;
const NEEDED = {
  listen_addresses: NO_ADDRESS,
  unix_socket_directories: '',
  dynamic_shared_memory_type: 'mmap',
  wal_sync_method: 'fdatasync',
  recovery_init_sync_method: 'syncfs',
  huge_pages: 'off',
  jit: 'off',
};
/** These settings only make runs faster. */
const DEFAULTS = {
  shared_buffers: '16MB',
  max_files_per_process: 200,
  max_logical_replication_workers: 0,
  bgwriter_delay: '10s',
  autovacuum: 'off',
};

export const POSTGRES: Product = {
  maker: 'postgres()',
  programs: ['postgres'],
  folders() {
    const below = (parent: string, name: RegExp): readonly string[] =>
      (existsSync(parent) ? readdirSync(parent) : [])
        .filter((each) => name.test(each))
        .toSorted()
        .toReversed()
        .map((each) => join(parent, each, 'bin'));
    const configured = outputOf('pg_config', '--bindir');
    return [
      ...(isAbsolute(configured) ? [configured] : []),
      ...below('/usr/lib/postgresql', /^\d\d$/),
      ...below('/usr', /^pgsql-\d\d$/),
    ];
  },
  versionOf(text) {
    const number = /\(PostgreSQL\) (\d\S*)/.exec(text)?.[1];
    return number === undefined ? undefined : { name: 'PostgreSQL', number };
  },
  leastMajor: 15,
  packages: { debian: 'postgresql', conda: 'postgresql' },
};

export interface Cluster extends Login {
  readonly options: DatabaseOptions;
  readonly extensions: readonly string[];
  readonly locale: string | undefined;
  readonly schema: readonly Script[];
  readonly prepare: readonly Program[];
}

/** @param database without the user's properties, which need the schema. @throws Error */
export function prepareCluster(cluster: Cluster, database: Database, host: string): Server {
  const { options, prepare } = cluster;
  const { file, version, major, identity } = findInstallation(POSTGRES, options);
  const settings = { ...DEFAULTS, ...options.settings, ...NEEDED, ...(major >= 18 && { io_method: 'sync' }) };
  // The preload library explains why the data folder is named this way.
  const words = [
    '-D',
    '/proc/self/cwd',
    ...Object.entries(settings).map(([name, value]) => `--${name}=${value}`),
  ];
  const launch: Launch = { file, words, version, turnSeconds: TURN_SECONDS, image: new Map() };
  const scripts = [...scriptsOf(cluster), ...cluster.schema.map((script) => withVersionHint(script, major))];
  const locale = localeFor(cluster.locale, file, major);
  const base = [identity, libraryDigest(), packageVersion(), locale.words, locale.identity];
  const key = [base, words, scripts.map(withoutNames)];

  const withSchema = (): Launch => {
    const image = cachedTemplate(key, () => {
      const empty = new Map(cachedTemplate(base, () => initialise(launch, locale)));
      const method = options.password === undefined ? 'trust' : 'scram-sha-256';
      empty.set('/pg_hba.conf', Buffer.from(`host all all 127.0.0.1/32 trust\nhost all all all ${method}\n`));
      return runStage({
        database,
        host,
        launch: { ...launch, image: empty },
        work: (life, done) => runScripts(life, scripts, done),
      });
    });
    return { ...launch, image };
  };
  if (prepare.length === 0) return new Server(withSchema());
  const programs = prepare.map((each) =>
    each.with({ env: { DATABASE_URL: urlOf(cluster, host), ...each.options.env } }),
  );
  const image = cachedTemplate([key, host, ...programs.map(keyOf)], () =>
    programs.reduce<Prepared>((before, program, index) => {
      try {
        const made = runStage({ database, host, launch: { ...launch, image: before.image }, program });
        return { image: made.image, reads: [before.reads ?? [], made.reads ?? []].flat() };
      } catch (error) {
        if (programs.length === 1) throw error;
        throw new Error(`at prepare[${index}], ${reasonOf(error)}`, { cause: error });
      }
    }, withSchema()),
  );
  return new Server({ ...launch, image });
}

function initialise(launch: Launch, locale: Locale): Prepared {
  const server = new Server(launch);
  const words = [
    '-D',
    '.',
    '-U',
    FIRST,
    '-A',
    'trust',
    '-E',
    'UTF8',
    '--no-locale',
    ...locale.words,
    '--no-sync',
    '--wal-segsize=1',
  ];
  try {
    server.processes().runTool(join(dirname(realpathSync(launch.file)), 'initdb'), words);
    return { image: server.image() };
  } catch (error) {
    throw locale.explain(error);
  } finally {
    server.close();
  }
}

function scriptsOf({ user, database, extensions, options: { password } }: Cluster): readonly Script[] {
  const script = (what: string, login: Login, all: readonly string[]): Script => ({
    ...login,
    statements: all.map((sql) => ({ file: what, sql, line: 0 })),
  });
  return [
    script('making the user and the database', { user: FIRST, database: FIRST }, [
      'select 1',
      ...(user === FIRST ? [] : [`create role ${identifier(user)} superuser login`]),
      ...(password === undefined ? [] : [`alter role ${identifier(user)} password ${literal(password)}`]),
      ...(database === FIRST ? [] : [`create database ${identifier(database)} owner ${identifier(user)}`]),
    ]),
    script(
      'the option `extensions`',
      { user, database },
      extensions.map((each) => `create extension if not exists ${identifier(each)} cascade`),
    ),
  ];
}

function withVersionHint(script: Script, major: number): Script {
  const { dumpedFrom = major } = script;
  const hint = `The dump is from Postgres ${dumpedFrom}, and this server has version ${major}. Install that version, and give postgres() version: ${dumpedFrom}`;
  return dumpedFrom > major ? { ...script, hint } : script;
}

/** Removes the file names for the cache key: they depend on the working directory, and the data does not. */
function withoutNames(script: Script): Script {
  return { ...script, statements: script.statements.map((step) => ({ ...step, file: '' })) };
}

function urlOf({ user, database, options: { password } }: Cluster, host: string): string {
  const login = [user, ...(password === undefined ? [] : [password])].map(encodeURIComponent).join(':');
  return `postgres://${login}@${host}:${PORT}/${encodeURIComponent(database)}`;
}

/** The cache key of a `prepare` program. The files that the program reads at run time are checked separately. */
function keyOf({ bundle, options }: Program): unknown {
  const { file, ownFiles = {} } = bundle as Code;
  const stubs = Object.entries(options.stubs ?? {}).map(String);
  return [file, Object.values(ownFiles).map(digestOf), { ...options, stubs }];
}
