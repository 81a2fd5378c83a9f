/** The outcome of a trial, as plain data. The planner and the judges know a service only through such outcomes. */

export type Row = Readonly<Record<string, unknown>>;

/** The net change of a table, of the keys with one prefix, or of what an outside service has received. */
export interface TableChange {
  readonly kind: 'table' | 'keys' | 'expiring keys' | 'calls' | 'mails' | 'answers';
  /** The columns that identify a row; none if there are no such columns. */
  readonly key: readonly string[];
  readonly removed: readonly Row[];
  readonly added: readonly Row[];
}

/** The changes of each table, by the table's name. */
export type Changes = Readonly<Record<string, TableChange>>;

/** A statement to Postgres, a command to Valkey, a request to an outside service, or a mail. */
export interface Statement {
  readonly kind: 'sql' | 'command' | 'call' | 'mail';
  /** The text of the statement without its values. */
  readonly shape: string;
  /**
   * The tables that the statement mentions, named as in `Changes`. `ANY_TABLE` stands for a view or a function, which may use any
   * table.
   */
  readonly tables: readonly string[];
  /** The tables that its SQL inserts into, updates or deletes from. */
  readonly targets?: readonly string[];
  /** The target table, if the statement is a plain `insert` that reads nothing. */
  readonly insertsInto?: string;
  readonly writes: boolean;
  /** Whether the statement makes a write visible to others, as a `commit` or a write outside a transaction does. */
  readonly commits: boolean;
  /** Set if it takes a lock that lasts until its transaction ends, as a write or `select … for update` does. */
  readonly locks?: true;
  /** Set if it creates, alters or drops something that outlasts its session. */
  readonly defines?: true;
  /** Equal for equal answers. Absent if the answer is not known in full. */
  readonly digest?: number;
  /** The index in `Outcome.answers` of the request that caused it. Absent for a statement of a job. */
  readonly call?: number;
  /** A request sends a statement before its answer (`in time`) or right after it (`late`). All others are `background` work. */
  readonly when: 'in time' | 'late' | 'background';
  /** The source lines that send the statement, the innermost first. They are recorded only in the tour, the first phase of the comparison. */
  readonly lines?: readonly string[];
}

export const ANY_TABLE = '*';

export interface Answer {
  /** The HTTP status, or 0 if there was no answer. */
  readonly status: number;
  readonly isSuccess: boolean;
  readonly body: unknown;
  /** The route to which it redirects. */
  readonly redirect?: string;
  /** The values of the cookies that it sets and its request did not have, and of its headers that carry a login. */
  readonly logins?: readonly string[];
}

export interface Outcome {
  /**
   * The answers, in the order of the trial's calls. In a trial with a fault: the answer to the first attempt, and then those to
   * the retries.
   */
  readonly answers: readonly Answer[];
  readonly changes: Changes;
  /** The calls to outside services that probably only read, although they are no GET. */
  readonly questions?: Changes;
  /** The marked ids that the sequences of Postgres have handed out. */
  readonly newIds?: readonly IdRange[];
  /** The tables that background jobs use while the service is idle. */
  readonly polled?: readonly string[];
  /** In a trial with a wait: the outcomes of the same trial with a shorter wait or none, by that time. */
  readonly earlier?: Readonly<Record<number, Outcome>>;
  /** In an overlap: request B had to wait until A was released. */
  readonly wasBlocked?: boolean;
  /** The service has closed the connection whose answer was late. It may then rightly send its call again. */
  readonly gaveUp?: boolean;
  /** After a fault: the changes before the retry, or before the job was taken up again. */
  readonly beforeRetry?: Changes;
  readonly statements: readonly Statement[];
  /** In the tour: the source lines that were on the stack when the request made a promise, a timer or a write. */
  readonly ran?: readonly string[];
  /** The requests that were sent. Reports show them, and values in rows that come from a request are not masked as noise. */
  readonly requests: readonly SentRequest[];
  /** The start and the end of the trial, on the simulated wall clock. */
  readonly fromMs: number;
  readonly untilMs: number;
  /**
   * False if the trial could not be run, or if the service never sent the statement at which the trial was to hold back the
   * request or inject its fault.
   */
  readonly isReached: boolean;
  /** An uncaught exception that has ended the service. */
  readonly exception?: string;
  /** Set if the exception is the service's own, and not a call that the simulator refuses. */
  readonly crash?: { readonly place: string; readonly detail: string };
  /** The first error that Postgres gave to a statement, and its SQLSTATE. */
  readonly sqlError?: string;
  readonly sqlState?: string;
  /** Why the trial could not be made. */
  readonly problem?: string;
  /** Set if the problem is an outside call that was not recorded. */
  readonly isDiscarded?: true;
}

export type IdRange = readonly [first: number, last: number];

export interface SentRequest {
  readonly method: string;
  readonly path: string;
  readonly body: string;
  /** The headers that hold the request's credentials, as one text; empty if there are none. */
  readonly login: string;
  readonly idempotencyKey?: string;
}

export function succeeds({ answers }: Outcome): boolean {
  return answers.length > 0 && answers.every(({ isSuccess }) => isSuccess);
}

/**
 * The tables that a trial has written. A Valkey key counts even if it is set to its old value, because that write can bring the
 * key back after another request has deleted it.
 */
export function writtenBy({ changes, statements }: Outcome): readonly string[] {
  const changed = Object.keys(changes).filter((name) => changes[name]?.kind !== 'answers');
  const keys = statements.flatMap(({ kind, writes, tables, when }) =>
    kind === 'command' && writes && when !== 'background' ? tables : [],
  );
  return [...new Set([...changed.map(withoutExpiry), ...keys])];
}

/** The tables that a request or a statement writes, and all tables that it reads or writes. */
export interface Footprint {
  readonly writes: readonly string[];
  readonly touches: readonly string[];
}

/** A cache, because the planner needs the footprints for every pair of requests. */
const footprints = new WeakMap<Outcome, Footprint>();

export function footprintOf(outcome: Outcome): Footprint {
  const known = footprints.get(outcome);
  if (known !== undefined) return known;
  const writes = writtenBy(outcome);
  const footprint = {
    writes,
    touches: [...new Set([...writes, ...outcome.statements.flatMap(({ tables }) => tables)])],
  };
  footprints.set(outcome, footprint);
  return footprint;
}

/** The suffix of the name under which the keys with an expiry are compared. */
export const EXPIRING = ' (expiring)';

function withoutExpiry(name: string): string {
  return name.endsWith(EXPIRING) ? name.slice(0, -EXPIRING.length) : name;
}

/** Whether one of the two footprints writes a table that the other reads or writes. */
export function conflict(a: Footprint, b: Footprint): boolean {
  const sees = ({ touches }: Footprint, { writes }: Footprint): boolean =>
    writes.some((name) => name === ANY_TABLE || touches.includes(name) || touches.includes(ANY_TABLE));
  return sees(a, b) || sees(b, a);
}

/**
 * The statements of a request, without background work, keyed by their first word and their tables. If the keys differ between
 * two equal trials, the service keeps state in memory. Valkey commands are left out, because a Valkey client loads its scripts
 * only once.
 */
export function accessesOf({ statements }: Outcome): ReadonlyMap<string, Statement> {
  return new Map(
    statements
      .filter(({ kind, tables, when }) => kind !== 'command' && tables.length > 0 && when !== 'background')
      .map((statement) => [`${statement.shape.split(' ', 1).join()} ${statement.tables.join()}`, statement]),
  );
}

export function haveSameStatuses(a: Outcome, b: Outcome): boolean {
  const statuses = ({ answers }: Outcome): string =>
    answers.map(({ status, isSuccess }) => `${status} ${isSuccess}`).join();
  return statuses(a) === statuses(b);
}
