/**
 * The messages between a simulated host and the simulator. To the simulator a host is a state machine, which contains a small
 * kernel and a process that runs a program and may start children.
 */

import type { HostEffect, HostEvent, Machine, Step } from '../../../core/machine/machine.js';
import type { StatementState } from '../protocols/postgres-statements.js';
import {
  PROGRAM_FAULTS,
  type Fault,
  type FaultOf,
  type ProgramFault,
  type SessionFaultKind,
} from '../../scenario/fault.js';
import type { Finding } from '../../system/findings/finding.js';
import type { ServiceNotice } from './outside-services.js';

/** A packet of the simulated TCP, or a UDP datagram. @opaque */
export interface Segment {
  /** `Read` tells the sender how many bytes the program has read. `Probe` is a keep-alive, or with data the handshake of TLS. */
  readonly type: 'Connect' | 'Accept' | 'Data' | 'Close' | 'Read' | 'Probe' | 'Ack' | 'Reset' | 'Datagram';
  /** The id of the connection, which the client draws. */
  readonly connection: number;
  /** A number that the server draws, so that old copies of segments cannot reopen the connection. 0 before the client knows it. */
  readonly token: number;
  readonly toClient: boolean;
  readonly fromPort: number;
  readonly toPort: number;
  /** Counts from 1 in each direction; 0 for `Ack` and an ordinary `Reset`, which are never sent again. */
  readonly sequence: number;
  /** All segments of the other direction up to this one have arrived. */
  readonly ack: number;
  /** For `Data` and `Datagram`: one character for each byte. For `Read`: the count in decimal digits. */
  readonly data: string;
  /** The addresses of the sender and the receiver, if they may differ from those of their hosts. */
  readonly addresses?: readonly [from: string, to: string];
}

/** The data of a `Close` or `Reset` that a fault has caused. */
export const BROKEN = 'broken';

/** A request of the simulator to a host. A fault with a duration is sent twice, at its start and at its end. @opaque */
export type HostRequest =
  /** Sent to the host of the built-in clients. */
  | {
      readonly type: 'SendRequest';
      readonly order: {
        readonly client: number;
        readonly tab?: number;
        readonly method: string;
        readonly path: string;
        readonly origin?: string;
        /** The name of the request in a failure report. The report treats a request with a label as one that the failure is about. */
        readonly label?: string;
      };
    }
  /** Restarts a program after an exception that does not fail the run. */
  | { readonly type: 'Restart' }
  /** Sent to a database when the run is otherwise complete, so that its queries run once more. */
  | { readonly type: 'LastLook' }
  /**
   * Sent by the comparison (the check of overlapping requests). The host holds back the data that arrives on a connection,
   * releases it, or breaks the connection.
   */
  | { readonly type: 'Steer'; readonly action: 'hold' | 'release' | 'cut'; readonly connection: number }
  /**
   * Sent by the comparison (the check of overlapping requests) to read or set stored data. The host answers with a probe of the
   * type `Inspected`.
   */
  | { readonly type: 'Inspect'; readonly question: number; readonly inspection: Inspection }
  | { readonly type: 'FaultBegins' | 'FaultEnds'; readonly fault: HostFault };

/** SQL for the host of Postgres, or commands that the host of the built-in clients sends to a port. */
export type Inspection =
  | { readonly sql: string }
  | { readonly host: string; readonly port: number; readonly commands: readonly (readonly string[])[] };

export interface Inspected {
  readonly question: number;
  /** The rows of each statement, or the reply to each command. */
  readonly results: readonly unknown[];
  readonly error?: string;
  readonly sqlState?: string;
}

/** A fault that a host applies itself. The host does not read the times, but they distinguish two faults that are otherwise equal. */
export type HostFault = Untimed<ProgramFault | FaultOf<'FullDisk' | 'SlowDisk'>>;
export type HostFaultOf<Type extends HostFault['type']> = Extract<HostFault, { readonly type: Type }>;

type Untimed<One> = One extends unknown ? Omit<One, 'atMs' | 'untilMs' | 'target' | 'atStep'> : never;

export function isHostFault(fault: Fault): fault is Fault & HostFault {
  return fault.type === 'FullDisk' || fault.type === 'SlowDisk' || PROGRAM_FAULTS.includes(fault.type);
}

/** The session faults that hit the answer to a commit. */
export const AT_COMMIT: readonly SessionFaultKind[] = ['late answer', 'lost answer', 'no answer'];

/** Descriptions of the changes to files that are not durable. */
export interface Unsynced {
  readonly inMemory: readonly string[];
  /** The changes that were handed to the disk and are not synced yet, so that some may survive a power cut. */
  readonly underWay: readonly string[];
}

/** Something that a host reports to the run's checks about one of its steps, such as a log line or the end of its process. */
export type Notice =
  | { readonly type: 'Started' }
  | { readonly type: 'Ended'; readonly how: string }
  /** The grace period of a deployment is over, and the process is killed. */
  | { readonly type: 'GraceEnded'; readonly graceMs: number }
  | { readonly type: 'ChildStarted'; readonly pid: number; readonly command: string }
  | { readonly type: 'ChildEnded'; readonly pid: number; readonly how: string }
  | { readonly type: 'Log'; readonly text: string }
  /** A call that changes or syncs a file. */
  | { readonly type: 'File'; readonly text: string }
  /** A warning for the user. The run continues. */
  | {
      readonly type: 'Warning';
      /** Without it, the simulator differs from Node, or a call was not recorded. */
      readonly rule?: 'a body is not parsed' | 'a real secret is read';
      readonly text: string;
      /** An outside call that the recording has no answer for, such as `GET /plans/gold`. */
      readonly unrecorded?: string;
      /** A program that a process has tried to start, and that its host does not have. */
      readonly lacked?: string;
    }
  /** An event in a database session, such as a statement or its result, as text for the trace and the debugger. */
  | {
      readonly type: 'Session';
      readonly name: string;
      readonly text: string;
      /** The number of the transaction. A statement outside a transaction has a number of its own. */
      readonly transaction?: number;
      /** The transaction or statement goes on after this row. */
      readonly isOpen?: boolean;
      /** Whether the row describes a session fault. */
      readonly isFault?: boolean;
      /** In the first row of a statement: where it began in the bytes of its connection. */
      readonly statement?: { readonly connection: number; readonly offset: number };
    }
  | StoryNotice
  | { readonly type: 'Fact'; readonly fact: Readonly<Record<string, unknown>> }
  | ServiceNotice
  | { readonly type: 'Reached'; readonly goal: string }
  | { readonly type: 'Invoked'; readonly call: number; readonly key: string; readonly input: unknown }
  | { readonly type: 'Returned'; readonly call: number; readonly output: unknown }
  | {
      readonly type: 'Failed';
      readonly property: string;
      readonly detail: string;
      /** Whether the failure is an unhandled rejection. */
      readonly isRejection?: true;
      /** Set if the error was thrown because an `error` event had no listener. `emitter` is the class, unless that is `EventEmitter`. */
      readonly unheard?: { readonly emitter?: string };
    };

/**
 * The input that has started some work in a process: the bytes of an accepted connection up to an offset, or a `SendRequest` to
 * one of the built-in clients.
 */
export type Trigger =
  | { readonly connection: number; readonly offset: number }
  | { readonly client: number; readonly tab: number };

/** A write to a connection on which the host is the client. `offset` is the number of bytes before it. */
export interface CausedWrite {
  readonly connection: number;
  readonly offset: number;
  readonly cause: Trigger | undefined;
}

/** The request and the user's code behind something that a process does. */
export interface Origin {
  /** The user's source lines, the innermost first. */
  readonly lines: readonly string[];
  readonly trigger?: Trigger;
  /** How the lines were found: on the stack (`call`), through a promise or tick (`later`), or through a socket or timer (`event`). */
  readonly way: 'call' | 'later' | 'event';
}

/**
 * The notices that a host gives only when the run is repeated to make a failure report. They are in neither the text nor the
 * hashes of a trace.
 */
export type StoryNotice =
  /** The origin of the write that begins at this offset. -1 stands for the connect. */
  | { readonly type: 'Source'; readonly connection: number; readonly offset: number; readonly origin: Origin }
  /** The origin of a promise that was settled when a client read these bytes. */
  | {
      readonly type: 'Settled';
      readonly connection: number;
      readonly start: number;
      readonly end: number;
      readonly origin: Origin;
    }
  /** For the comparison: the user's lines that were on a stack since the last such notice, with and without a request. */
  | {
      readonly type: 'Ran';
      readonly forRequest: readonly string[];
      readonly forJob: readonly string[];
      /** The real paths of the files outside packages that the program has loaded or read. Empty if there is no new one. */
      readonly files: readonly string[];
    }
  /** The origin of the next notice. */
  | { readonly type: 'Cause'; readonly origin: Origin }
  /** A database has named a session. */
  | { readonly type: 'Accepted'; readonly connection: number; readonly name: string }
  /** A fault drops or delays this answer of a database. */
  | { readonly type: 'Withheld'; readonly connection: number; readonly data: string }
  | { readonly type: 'SessionHit'; readonly connection: number; readonly fault: HostFaultOf<'SessionFault'> }
  | SessionProgress
  /** A request of the built-in clients has ended without an answer. */
  | { readonly type: 'Unanswered'; readonly trigger: Trigger; readonly error: string }
  /** A query of `never` or `eventually` has a new result. `rows` is the start of the server's JSON. */
  | {
      readonly type: 'Checked';
      readonly property: string;
      readonly sql: string;
      readonly holds: boolean;
      readonly rows: string;
    };

/** A statement of Postgres waits or ends, or its session ends or is notified. The two texts are only printed. */
export interface SessionProgress {
  readonly type: 'SessionProgress';
  readonly connection: number;
  readonly transaction: number;
  /** Whether a transaction was open before, and whether the transaction or the statement goes on. */
  readonly wasOpen: boolean;
  readonly isOpen: boolean;
  /** Absent for a notification, and for the end of an idle session. */
  readonly statement:
    { readonly offset: number; readonly text: string; readonly beginsTwice: boolean } | undefined;
  readonly state: StatementState | { readonly type: 'Notified' };
  readonly stateText: string;
}

const STORY_NOTICES: readonly string[] = [
  'Source',
  'Ran',
  'Settled',
  'Cause',
  'Accepted',
  'Withheld',
  'SessionHit',
  'SessionProgress',
  'Unanswered',
  'Checked',
];

export type RunNotice = Exclude<Notice, StoryNotice>;

export function isRunNotice(notice: Notice): notice is RunNotice {
  return !STORY_NOTICES.includes(notice.type);
}

/** The state of a host as the tools see it. It does not include the heap of the process. @opaque */
export interface HostState {
  readonly name: string;
  readonly status: 'running' | 'syncing' | 'ended';
  /**
   * The `type` of the last fact that the program passed to `note` in this step, or empty. It lets faults be injected right after
   * a fact.
   */
  readonly fact: string;
  readonly notices: readonly Notice[];
  /** The kind of the last file change in this turn, such as `rename`. It lets faults be injected right after one. */
  readonly file?: string;
  readonly unsynced?: Unsynced;
  /** Present only while the host has a child that runs Node. It lets faults be injected right after a child's activity. */
  readonly child?: ChildActivity;
}

/** The activity of a host's children in one turn. */
export type ChildActivity = 'idle' | 'works' | 'gets a message' | 'starts';

/** A simulated host as a state machine. The records that it stores on its disk are strings. */
export type HostMachine = Machine<HostState, Segment, HostRequest, never, string>;
export type HostInput = HostEvent<Segment, HostRequest, string>;
export type HostOutput = HostEffect<Segment, never, string>;

export interface HostStep extends Step<HostState, HostOutput> {
  /**
   * The values that the program has passed to its monitor. They are plain data, and stay out of states and traces because they
   * are large.
   */
  readonly probes?: readonly unknown[];
  /** Present only in runs of the comparison. */
  readonly writes?: readonly CausedWrite[];
  /** The names of the faults that have taken effect in this turn, once for each time. */
  readonly felt?: readonly string[];
  /** A `Deploy` has begun, and the new process has not started yet. */
  readonly isDeploying?: true;
  /** The addresses on which the process listens. Present only in a turn in which another host tries to connect. */
  readonly listening?: readonly { readonly address: string; readonly port: number }[];
  /** For a program that prepares a database, such as a migration: its accesses to files of the real file system in this step. */
  readonly realReads?: readonly RealRead[];
  readonly database?: {
    /** Undefined while the server is down. */
    readonly status: DatabaseStatus | undefined;
    /** The real server's answers in this turn. */
    readonly answers: readonly ServerAnswer[];
    /** The server's version, in a turn in which it starts. */
    readonly version: string | undefined;
  };
}

export type RealRead = readonly [question: 'find' | 'list' | 'read', path: string];

/** A message between a process of a real server and its simulated kernel. A string has one character for each byte. */
export type ServerRecord = readonly [type: number, id: number, value: number | string];

/** One step of a real server. `state` is the hash of all its inputs so far. */
export interface ServerAnswer {
  readonly state: string;
  readonly output: readonly ServerRecord[];
}

/** A property that does not hold now. The run fails if that lasts. */
export interface Unmet {
  readonly property: string;
  readonly detail: string;
}

/** How much the properties of a database have had to check since its server started. */
export interface DatabaseEvidence {
  /** The number of the programs' transactions. A statement outside a transaction counts as one. */
  readonly transactions: number;
  readonly queries: readonly QueryEvidence[];
  /** The names of the default properties that are in force. */
  readonly defaults: readonly string[];
}

export interface QueryEvidence {
  readonly name: string;
  /** How often the query has run. */
  readonly looks: number;
  /** Whether one of the tables that the query reads was written. Undefined if it reads none, or they are not known. */
  readonly isWritten: boolean | undefined;
}

/** The interface through which the checks at the end of a run ask a running database about its state. */
export interface DatabaseStatus {
  unmet?(): Unmet | undefined;
  /** Whether the database still has to run the queries of its properties one last time (see `LastLook`). */
  readonly needsLastLook?: boolean;
  /** A description and a remedy for each open transaction, by its number. */
  openTransactions?(): ReadonlyMap<number, string>;
  evidence?(): DatabaseEvidence;
  /** The findings of a run without faults. */
  findings?(): readonly Finding[];
}

/** The kinds of fault that a host can be given. */
export const HOST_FAULTS = ['network', 'pause', 'slow reader', 'kill', 'power cut', 'disk', 'clock'] as const;
/** A kind of fault that the host of a program may get. */
export type HostFaultKind = (typeof HOST_FAULTS)[number];

/** The kinds of fault for the host of a Node program. Only such a host has child processes and deployments. */
export const NODE_PROGRAM_FAULTS: readonly string[] = [...HOST_FAULTS, 'child kill', 'deploy'];

/** The `settings` of a scenario: variables that all programs of the run get. */
export type Environment = Readonly<Record<string, string>>;
