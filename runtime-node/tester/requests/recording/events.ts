/** The events that the processes of a test run write while they are recorded. Each thread appends JSON lines to its own file. */

import { createHash } from 'node:crypto';
import type { StubResult, TestedDatabase } from '../format.js';
import type { Definition } from './usage.js';

export type Variables = Readonly<Record<string, string>>;

/** The rows are in the text form of a record, such as `(1,"a b",)`. */
export interface TableDelta {
  readonly key: string;
  readonly columns: readonly string[];
  /** Whether this delta starts from an empty table, so that the rows recorded earlier are discarded. */
  readonly isNew: boolean;
  readonly remove: readonly string[];
  readonly add: readonly string[];
}

export type Problem = 'remote' | 'large' | 'hidden' | 'unreadable' | 'undumped' | 'refused' | 'recorder';

export interface RequestEvent {
  readonly type: 'request';
  readonly id: number;
  /** The test file, or else the main file of the process. */
  readonly file: string;
  /** The time by the service's clock, which a test can fake. */
  readonly atMs: number;
  readonly method: string;
  readonly path: string;
  readonly headers: Readonly<Record<string, string>>;
  /** The port of the server. An injected request has none. */
  readonly port?: number | undefined;
}

export interface AnswerEvent {
  readonly type: 'answer';
  readonly id: number;
  /** The number of the application that answered, within the thread. */
  readonly app: number;
  /** The applications with an open request when this one began. */
  readonly inside: readonly number[];
  /** A statement went to Postgres while this was the newest open request. */
  readonly usesDatabase: boolean;
  /** A statement was sent in the asynchronous context of this request. */
  readonly isTraced?: boolean;
  readonly route?: string | undefined;
  readonly status: number;
  readonly headers: Readonly<Record<string, readonly string[]>>;
  readonly base64: string;
}

/** A request that this thread has sent, as a test or as the service. */
export interface CallEvent {
  readonly type: 'call';
  readonly method: string;
  readonly url: string;
  /** Whether this thread was serving a request at the time, so that the call may come from the service and not from a test. */
  readonly isInside: boolean;
  /** The request that has caused it. */
  readonly cause?: number | undefined;
  /** Each call is written without this, and again with it if the answer may have come from a mock. */
  readonly answer?: Pick<AnswerEvent, 'status' | 'headers' | 'base64'>;
}

/** The database of the following requests. */
export interface DatabaseEvent {
  readonly type: 'database';
  /** A digest of its schema. */
  readonly schema: string;
  readonly database: TestedDatabase;
  readonly definitions: readonly Definition[];
}

/** What a database needs beside the output of `pg_dump`. */
export interface Surroundings {
  readonly owner: string;
  /** Whether the tests' role may create schemas. */
  readonly mayCreate: boolean;
  readonly roles: readonly {
    readonly name: string;
    readonly rights: string;
    readonly memberOf: readonly string[];
  }[];
  /** The settings of the server and the database, as `name=value`. A later one takes precedence. */
  readonly settings: readonly string[];
  /** Those of the tests' role, which no other session may get. */
  readonly roleSettings?: readonly string[];
  /** The materialized views that have data, as names for SQL. */
  readonly materialized: readonly string[];
}

export interface DumpEvent extends Surroundings {
  readonly type: 'dump';
  readonly schema: string;
  readonly sql: string;
  /** The result of `outlineFor`. */
  readonly outline?: Variables;
  /** The version of the tests' Postgres. */
  readonly major: number;
}

export type Event =
  | DatabaseEvent
  | DumpEvent
  /** A statement of a request needs this table. */
  | { readonly type: 'uses'; readonly key: string }
  /** Values that statements have sent or got. `tables` are those of the statements, if a request was open. */
  | { readonly type: 'values'; readonly tables: readonly string[]; readonly values: readonly string[] }
  /** Rows have changed while these requests were open. With `isTraced`, the statement had the asynchronous context of one of them. */
  | {
      readonly type: 'wrote';
      readonly ids: readonly number[];
      readonly table?: string | undefined;
      readonly isTraced: boolean;
    }
  | RequestEvent
  | CallEvent
  /** A stub was called while this request was open. `keys` lead to it from the exports of the file. */
  | {
      readonly type: 'stub';
      readonly id: number;
      readonly file: string;
      readonly keys: string;
      readonly result: StubResult;
    }
  /** A DNS lookup of this host has succeeded, so its calls were answered by a real server and not by a mock. */
  | { readonly type: 'lookup'; readonly host: string }
  /** A later answer to the same request replaces an earlier one. */
  | AnswerEvent
  /** The body of a request. `base64` is absent if the body is too large. */
  | { readonly type: 'body'; readonly id: number; readonly base64?: string }
  /** The state of the database tables before the requests in `ids`. `keys` names the tables that were read. A later event can add others. */
  | {
      readonly type: 'tables';
      readonly ids: readonly number[];
      readonly keys: readonly string[];
      readonly deltas: readonly TableDelta[];
    }
  /** The variables that the following requests and calls ran with, except those of the user's shell. */
  | { readonly type: 'variables'; readonly values: Variables }
  | { readonly type: 'problem'; readonly problem: Problem; readonly subject: string };

export interface DumpTool {
  readonly file: string;
  readonly major: number;
}

/** The content of `SETUP_FILE`, which the recorder reads at its start. */
export interface Setup {
  /** The `digestOf` each variable of the user's shell. So the recorder can leave those out, and no secret of the shell is written to disk. */
  readonly shell: readonly string[];
  readonly dumpTool?: DumpTool | undefined;
  readonly hasPglite: boolean;
  /** The folder of a `@prisma/client` whose engine is swapped, and the file that stands in. */
  readonly prisma?: Readonly<Record<'client' | 'engine', string>>;
  /** The tables to record although no request may use them. */
  readonly tables: readonly string[];
}

export const SETUP_FILE = 'setup.json';
/** The folder with a `node` that loads the recorder, for scripts that replace `NODE_OPTIONS`. */
export const BIN_FOLDER = 'bin';
/** This file is created when a server in a recorded process starts listening. */
export const LISTENING_FILE = 'listening';
export const LOCAL_HOST = /^(?:localhost|127\.[\d.]+|0\.0\.0\.0|\[::1?\])$/;
/**
 * The tables in which tools list their applied migrations. Their rows belong to the schema, so that a service that migrates at its
 * start finds nothing to do. The trial run finds such a table under any other name.
 */
export const MIGRATIONS =
  /(?:^|\.)(?:_*(?:(?:knex|prisma|drizzle|kysely|schema|mikro_orm|pg)_?)?migrations?(?:_lock)?|sequelize_?meta|typeorm_metadata|schemaversion|flyway_schema_history)$/i;
/** The lowest port that the system chooses when a free one is requested. */
export const FIRST_FREE_PORT = 32_768;
export const MAX_SCHEMAS = 20;
export const MAX_TABLE_ROWS = 20_000;
export const MAX_TABLE_BYTES = 8 << 20;

export function digestOf(name: string, value: string | undefined): string {
  return createHash('sha256').update(`${name}=${value}`).digest('base64');
}

/** `NODE_OPTIONS` with the recorder. */
export function withPreload(options: string | undefined, preload: string): string {
  const option = `--require ${JSON.stringify(preload)}`;
  return options?.includes(option) === true ? options : `${option} ${options ?? ''}`.trim();
}
