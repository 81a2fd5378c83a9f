/** The evidence from one fault-free run of a guess, as plain data. */

import type { ReplaySummary } from '../../../../sim/sweep/comparison-summary.js';
import type { Prefix } from '../../comparison/prefix.js';

export interface Address {
  readonly host: string;
  readonly port: number;
}

/** An observation of the probe. */
export type Sighting =
  | { readonly type: 'read'; readonly name: string; readonly isSet: boolean }
  | ({ readonly type: 'connects' } & Address)
  /** The service listens on a port. If `isChosen` is false, the kernel has picked the port. */
  | { readonly type: 'listens'; readonly port: number; readonly isChosen: boolean };

/** The result of the recorded requests that should succeed. */
export interface Replay {
  /** False if only a sample was sent. */
  readonly isWhole: boolean;
  readonly sent: number;
  readonly succeeded: number;
  readonly notFound: number;
  /** Whether a request that should write has succeeded. */
  readonly hasWriter?: boolean;
  readonly routes: ReplaySummary;
  /** The routes that are refused for lack of a login. */
  readonly loggedOut: readonly string[];
  /** With this, routes are found that were not. */
  readonly prefix?: Prefix;
  /** For each route that never succeeded, an example of its answer. */
  readonly failing: Readonly<Record<string, string>>;
  /** The recorded tables and columns that the database lacks. */
  readonly lacked: readonly string[];
  /** Why the run has not sent all recorded requests. */
  readonly problem?: string;
}

export interface Evidence {
  /** Set only for a working service with recorded requests. */
  readonly replay?: Replay;
  /** The reason why this computer cannot do the trial run. It does not mean that the guessed test is wrong. */
  readonly obstacle?: string;
  /** Whether the obstacle is that a real server, such as Postgres, cannot run on this computer. */
  readonly lacksServer?: boolean;
  /** The cause that ended the run: an error in loading or preparing, a broken property, or exits of the service. */
  readonly failure?: string;
  /** The failure is that of `schema` or `prepare`. */
  readonly isOfSchema?: boolean;
  /** By name, whether each variable had a value at its last read. */
  readonly variables: Readonly<Record<string, boolean>>;
  readonly listens: readonly { readonly port: number; readonly isChosen: boolean }[];
  readonly connects: readonly Address[];
  /** The files of SQL that the service has read, from the project's folder. */
  readonly sqlFiles: readonly string[];
  /** The distinct queries that the service has sent before its first recorded request, and afterwards. */
  readonly queries?: Readonly<Record<'atStart' | 'later', readonly string[]>>;
  /** The tables that had rows in the tests, and that these queries found empty. */
  readonly startTables?: readonly string[];
  /** The distinct inserts of the service's start, without their values. */
  readonly startInserts?: readonly string[];
  /** The tables that had rows in the tests, and that the start has filled after it found one of them empty. */
  readonly filledTables?: readonly string[];
  /** The catalog and settings of the simulated Postgres, and how they differ from those of the tests. */
  readonly outline?: Readonly<Record<string, string>>;
  readonly differences?: readonly string[];
  /** The service has created a table. */
  readonly makesTables?: boolean;
  /** The error messages of Postgres, with their SQLSTATEs. */
  readonly sqlErrors: readonly { readonly code: string; readonly message: string }[];
  /** By path, the status of the last answer. */
  readonly statuses: Readonly<Record<string, number>>;
  /** The body of the last answer with a status from 500. */
  readonly errorBody?: string;
  /** The simulated time at which the service first answered with an HTTP status below 500. */
  readonly readyMs?: number;
  /** The last log lines of the service. */
  readonly log: readonly string[];
  readonly warnings: readonly string[];
}

export const NO_EVIDENCE: Evidence = {
  variables: {},
  listens: [],
  connects: [],
  sqlFiles: [],
  sqlErrors: [],
  statuses: {},
  log: [],
  warnings: [],
};

/** Postgres lacks the user or the database. */
export function isOfLogin({ code }: Evidence['sqlErrors'][number]): boolean {
  return /^(28|3D)/.test(code);
}

export function works({ readyMs, failure, obstacle }: Evidence): boolean {
  return readyMs !== undefined && (failure ?? obstacle) === undefined;
}

/** Requests that should write succeed, but change nothing that the comparison reads. */
export function seesNoData(replay: Replay | undefined): boolean {
  return replay?.hasWriter === true && replay.routes.replayed === 0;
}

export function isUseless(replay: Replay | undefined): boolean {
  return (
    replay !== undefined &&
    (replay.problem !== undefined ||
      replay.routes.isTooFew ||
      seesNoData(replay) ||
      (replay.sent > 0 && replay.succeeded === 0))
  );
}

/** The service does not start, or does not answer as it did in its tests. The cause is neither this computer nor the schema. */
export function needsOwnEntry(evidence: Evidence): boolean {
  const { obstacle, isOfSchema = false, replay } = evidence;
  return (
    obstacle === undefined && !isOfSchema && (!works(evidence) || (isUseless(replay) && !seesNoData(replay)))
  );
}

/** How far the service got. A correction that lowers this is taken back. */
export function progressOf(evidence: Evidence): number {
  const { obstacle, isOfSchema, listens, statuses } = evidence;
  return [
    obstacle === undefined,
    obstacle === undefined && isOfSchema !== true,
    listens.length > 0,
    Object.keys(statuses).length > 0,
    works(evidence),
  ].lastIndexOf(true);
}

/** Whether the service gets further in `next`, or more of the recording works there. */
export function isBetter(next: Evidence, before: Evidence): boolean {
  const marks = ({ replay, ...rest }: Evidence): readonly number[] => [
    progressOf(rest),
    // A service that answers from a database of its own, such as PGlite, gives nothing to compare.
    replay?.routes.replayed ?? 0,
    replay?.succeeded ?? 0,
    -(replay?.lacked.length ?? 0),
  ];
  return (
    (marks(next)
      .map((mark, place) => mark - (marks(before)[place] ?? 0))
      .find((gain) => gain !== 0) ?? 0) > 0
  );
}

/** All error output of the run. */
export function complaintsOf({ failure = '', errorBody = '', log }: Evidence): string {
  return [failure, errorBody, ...log].join('\n');
}
