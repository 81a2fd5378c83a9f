/** The interface between a host and a kind of database. `postgres` and `valkey` implement it. */

import type { DatabaseFaults } from '../../../sim/tester/processes/database-faults.js';
import type {
  DatabaseStatus,
  HostFaultKind,
  Inspected,
  Notice,
  StoryNotice,
} from '../../../sim/tester/processes/protocol.js';
import type { KernelBasics } from '../programs/kernel/basics.js';
import { codeAt } from '../programs/loader/code.js';
import {
  checkProgramOptions,
  type NodeProgram,
  type Program,
  type ProgramOptions,
} from '../programs/program.js';
import type { Server } from './real/server.js';
import type { Link, Scheduler, ServerProcess } from './scheduler.js';

export interface Database extends DatabaseFaults {
  readonly port: number;
  /** The signal for an orderly stop. */
  readonly stopSignal: number;
  /** True if the server speaks the protocol of Postgres, so that its statements are reported as notices. */
  readonly tellsStatements: boolean;
  /** Lines for the sweep's report about the data, such as which migrations ran. */
  readonly notes?: readonly string[];
  /** Finds the real server and prepares its data. Only a run calls this, so a replay needs no server. @throws Error */
  serverFor(host: string): Server;
  /** Called at each start of the server. */
  observe(life: Life): Observer;
}

/** The database server from one start until it stops or crashes. */
export interface Life {
  readonly kernel: Pick<KernelBasics, 'now' | 'alarms'>;
  readonly scheduler: Scheduler;
  /**
   * The format of the trace that is replayed, or else the newest. A trace has the server's answers, so a replay must send the same
   * queries and inject faults at the same statements as the release that wrote it.
   */
  readonly traceFormat: number;
  notify(notice: Notice): void;
  /** Like `notify`, but only in a run that produces a story. */
  explain(notice: StoryNotice): void;
}

/** Observes the server, for the story and the properties. */
export interface Observer extends DatabaseStatus {
  /** Called when a client has connected. */
  follow(client: Client): Conversation;
  /** Called after a turn of a server process. @param hasSynced whether it had waited for a disk sync or a semaphore. */
  stepped?(process: ServerProcess, hasSynced: boolean): void;
  /** Runs SQL of the comparison, without the triggers and foreign keys of the schema. */
  inspect?(sql: string, done: (answer: Omit<Inspected, 'question'>) => void): void;
  /** Checks the properties once more, because the run is about to end. */
  lookLast?(): void;
  /** Called when the server has exited, by itself or after a signal. */
  exited?(log: string): void;
}

export interface Client {
  /** The client's host and a number, such as `app#2`. */
  readonly name: string;
  /** The id of the simulated connection. */
  readonly connection: number;
  readonly link: Link;
}

/** Observes the traffic of one connection. Only `amend` affects the run. */
export interface Conversation {
  /** False during the handshake. */
  readonly isReady: boolean;
  readonly isInTransaction: boolean;
  /** Whether these bytes from the client ask to commit its transaction. */
  isCommit(data: string): boolean;
  fromClient(data: string): void;
  /** Rewrites the server's data for the client. A trace holds the result, so a replay does not call this. */
  amend?(data: string): string;
  /** Returns whether the data may acknowledge a commit to the client. */
  fromServer(data: string): boolean;
  /** Adds a note about a fault to the trace. */
  tell(text: string): void;
  /** Ends the session as an operator would. */
  kill(): void;
  ended(): void;
}

/** A database as an entry of `processes`. No Node program runs on its host, so it has no code. */
export interface DatabaseProgram extends Program {
  readonly type: 'Database';
  readonly database: Database;
}

const NO_CODE = codeAt('');

export function databaseProgram(database: Database, faults: readonly HostFaultKind[]): DatabaseProgram {
  const withOptions = (options: ProgramOptions): DatabaseProgram => ({
    type: 'Database',
    database,
    bundle: NO_CODE,
    options,
    with(more) {
      checkProgramOptions(more);
      return withOptions({ ...options, ...more });
    },
  });
  return withOptions({ faults });
}

export function databaseOf(program: Program): Database | undefined {
  const hosted = program as NodeProgram | DatabaseProgram;
  return hosted.type === 'Database' ? hosted.database : undefined;
}
