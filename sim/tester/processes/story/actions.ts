/**
 * The actions of programs, in the terms of their authors: requests, statements, commands, files and log lines. The story of a
 * failure (the rows of its report) is a selection of these. Rules read the fields of an action, and never its printed row.
 */

import type { StatementState } from '../../protocols/postgres-statements.js';
import type { Command } from '../../protocols/redis-calls.js';
import type { Entry } from '../../../story/rows.js';
import type { SourceLine } from '../../../world/place.js';

/** A table, a key or files that an action reads or writes. */
export interface Access {
  readonly store: 'table' | 'key' | 'files';
  /** The name of the table or key. All files of a host count as one item, with the host's name. */
  readonly name: string;
  readonly reads: boolean;
  readonly writes: boolean;
  /** The column values that the statement's condition requires. */
  readonly where: Readonly<Record<string, string>>;
  /** The known values of an inserted row. */
  readonly row?: Readonly<Record<string, string>>;
  /** The values of an insert that does not name its columns. */
  readonly values?: readonly string[];
}

/** A root request: one that a client sent by itself, and not while it handled another request. */
export interface Request {
  label: string;
  /** Whether the failure's message names this request. */
  readonly isNamed: boolean;
  /** The sender, such as `client 2`. */
  readonly client: string;
  readonly server: string;
  /** The request's method and path, without its query. */
  readonly target: string;
  /** The same without each part that may be an id. It is a guess, which only serves to group requests. */
  readonly route: string;
  /** The status of the answer that the client got. */
  status?: number;
}

export type ActionKind =
  | 'request'
  | 'answer'
  | 'statement'
  | 'command'
  | 'handshake'
  | 'connection'
  | 'file'
  | 'log'
  | 'note'
  | 'start'
  | 'end'
  | 'failure'
  /** A step that sends or receives messages of a protocol for which the report has no parser. */
  | 'messages';

export interface SqlFacts {
  /** The SQL without its values. Empty for a login. */
  readonly shape: string;
  /** Whether a transaction was open before the statement. */
  readonly isInTransaction: boolean;
  /** Absent if the server has not begun the statement. */
  readonly state?: StatementState;
}

/** How a process has ended. With `failure`, it has broken a property. */
export type ProcessEnd = 'success' | 'error' | 'signal' | 'failure' | 'power cut';

export interface Action {
  readonly kind: ActionKind;
  entry: Entry;
  /** For printing and comparing: the row without its result. For an answer, only the result. */
  title: string;
  /** The user's data in the action, such as parameters, returned rows or a body. Ids are looked up here. */
  values: readonly string[];
  /** What a program or a server has said in its own words: a log line or an error. */
  readonly message?: string | undefined;
  sql?: SqlFacts;
  /** One command of Redis, or all of a `MULTI`. A message of a subscription has only a reply. */
  readonly commands?: readonly Command[];
  readonly end?: ProcessEnd;
  /** For a power cut: whether changes to files are lost. */
  readonly losesWrites?: boolean;
  /** For a request. */
  readonly hasBody?: boolean;
  /** For a failure: the user's frames in the stack of its exception. */
  readonly thrownAt?: readonly SourceLine[];
  /** For a failure: whether it is an unhandled rejection. */
  readonly isRejection?: boolean;
  /** For a failure: whether it is an `error` event without a listener. */
  readonly isUnheard?: boolean;
  /** For a statement: whether a fault has cut off its client without telling the server. */
  hasVanished?: boolean;
  /** The host of the program that performs the action. */
  readonly host: string;
  cause?: Request | undefined;
  /** The user's source lines that made the action, as in a stack trace: the innermost call first. */
  lines: readonly string[];
  accesses: readonly Access[];
  /** Whether the action ended with an error, or without an answer. */
  hasFailed?: boolean;
  /** For an answer: the action of the request that is answered. */
  readonly answers?: Action;
  /** For an answer: the position in the run at which the server has sent it. */
  readonly sentIn?: number;
  /** For a call: the name of the host at the other end of the connection. */
  readonly peer?: string;
  /** For a call without an answer: whether its client still waits, having neither closed the connection nor learned that it is gone. */
  isAwaited?: boolean;
  /** For a read: the position in the run up to which it sees writes. Absent if that is not known, or if the read locks its rows. */
  seesUpTo?: number;
  /** For a write: the action that made the write visible to others, such as a COMMIT. Absent if the write never became visible. */
  committedBy?: Action;
  /** An id that is equal for the statements of one transaction. */
  readonly transaction?: string;
  /** Whether the transaction is still open after this statement. */
  leavesOpen?: boolean;
  /** For a blocking command: whether it still waits on a working connection when the run ends. */
  readonly blocks?: 'until the end' | 'for a while';
  /** Whether this is the last statement on a connection that its client never closes. */
  keepsConnection?: boolean;
  /** The last statements of the sessions whose locks this statement has waited for. */
  blockers?: readonly Action[];
}

/** A SQL query of the user's `never` or `eventually` properties that does not hold at the end of the run. */
export interface BrokenQuery {
  readonly sinceUs: number;
  /** Whether the query has held at some time. */
  readonly hasHeld: boolean;
  readonly accesses: readonly Access[];
  /** The start of the rows that it has returned, as the server's JSON. */
  readonly rows: string;
}

/** What a broken built-in property is about. */
export interface Topic {
  /** Whether the run has failed by not ending. */
  readonly isStall: boolean;
  /** The last statements of the session that has broken it. */
  readonly statements?: readonly Action[];
  /** The host that does not answer the built-in clients. */
  readonly server?: string | undefined;
}

export interface ProgramRun {
  /** All actions, in the order of the run. */
  readonly actions: readonly Action[];
  /** The broken queries, by the name of their property. */
  readonly queries: ReadonlyMap<string, BrokenQuery>;
  /** The host of the built-in clients. */
  readonly clients: string | undefined;
  readonly topic: Topic;
}

export function placeOf({ entry }: Action): number {
  return entry.place;
}

export function isCall({ kind }: Action): boolean {
  return kind === 'statement' || kind === 'command';
}

export function isWrite({ accesses }: Action): boolean {
  return accesses.some(({ writes }) => writes);
}

/** @param tables as the comparison names them, perhaps after a host or a schema. */
export function isAmong({ name }: Access, tables: readonly string[]): boolean {
  return tables.some((table) => `.${table}`.endsWith(`.${name}`));
}

/** Appends text to the remark that is printed under the row. */
export function withRemark(entry: Entry, field: 'mark' | 'fault', text: string): Entry {
  return { ...entry, [field]: entry[field] === undefined ? text : `${entry[field]}; ${text}` };
}

/** Adds the remark about an injected fault. It replaces the mark that was derived from the end of the connection. */
export function withFault({ mark, ...entry }: Entry, text: string): Entry {
  return withRemark(mark === undefined ? entry : { ...entry, isCutByEnd: false }, 'fault', text);
}

/** Whether the action is routine: a start at time 0, or a handshake that had no lasting problem. */
export function isRoutine(action: Action): boolean {
  const { kind, entry, hasFailed = false } = action;
  // A client recovers from a handshake that is late or cut, but not always from one that is refused or never answered.
  if (kind === 'handshake')
    return (
      !hasFailed ||
      (action.isAwaited !== true && entry.fault === undefined && action.commands?.[0]?.reply === undefined)
    );
  return kind === 'start' && entry.atUs === 0;
}
