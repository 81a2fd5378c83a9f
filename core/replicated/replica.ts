/**
 * The state that all nodes agree on. `results.ts` applies the entries that hold the results of commands, and `proposals.ts` the others.
 *
 * A replica follows from the log alone: nothing of the node, such as its clock or its limits, may reach it except through an entry. Only
 * `differsSince` is the node's own. A replica is never changed, so a snapshot and the leader's states ahead can share it.
 */

import { mixText } from '../data/digest.js';
import { writeValue } from '../data/tagged-json.js';
import { bytesOfAgenda, type Agenda, type Ask } from './agenda.js';
import type { Code } from './code.js';
import { bytesOf, type Contents } from './contents.js';
import type { Surroundings } from './context.js';
import { refused, retry, type Answer, type Request, type Session } from './protocol.js';
import type { RosterMember } from './roster.js';
import type { LastRequest, Sessions } from './sessions.js';
import type { Shape } from '../machine/shape.js';
import { EMPTY_TABLE, type Table } from './table.js';
import { SHARED_KEY_PREFIX, type UsedKeys } from './used-keys.js';

export interface Replica {
  readonly contents: Contents;
  readonly sessions: Sessions;
  /** The version of the code that applies commands. */
  readonly version: number;
  readonly failedUpgrade: { readonly version: number; readonly reason: string } | null;
  readonly now: number;
  readonly roster: readonly RosterMember[];
  readonly rosterVersion: number;
  /** The digest of the contents at a recent index. A later entry of release 0.5.0 brings the leader's for comparison. */
  readonly check: readonly [index: number, digest: number];
  /** The index since which the contents are not the leader's; 0 if the last comparison passed. */
  readonly differsSince: number;
  /** Absent until the first entry with results. */
  readonly service?: Service;
}

export interface Service {
  /** The time in which the cluster had a leader, as far as entries have told it. */
  readonly clockMs: number;
  /** The cluster has run commands as release 0.5.0 does. It keeps a longer time limit. */
  readonly isLenient: boolean;
  readonly shape: Shape;
  readonly agenda: Agenda;
  readonly keys: UsedKeys;
  /** The number of migrations that have begun, and the version to which the last one still goes. No command is applied meanwhile. */
  readonly migrations: number;
  readonly migratesTo: number | null;
  /** The batches of that migration so far, or of a large result. */
  readonly staged: Table;
}

/** What counts for `maxBytes`. */
export function bytesOfState({ contents, service }: Replica): number {
  return bytesOf(contents) + (service === undefined ? 0 : bytesOfAgenda(service.agenda));
}

export type Commands =
  | Extract<Request, { commands: unknown }>
  | (Extract<Request, { command: unknown }> & { readonly session?: Session; readonly header?: string });

/** A call of the user's code, for the simulator and the debugger. */
export type Applied = {
  readonly index: number;
  readonly before: Contents;
  readonly after: Contents;
  readonly version: number;
} &
  /** It has a `reason` if it has failed. */
  (
    | { readonly type: 'Migration'; readonly from: number; readonly reason?: string }
    | {
        readonly type: 'Command';
        readonly session: Session | undefined;
        /** Its position in the request. */
        readonly place: number;
        /** Encoded, like the outcome. */
        readonly command: string;
        readonly clientVersion: number;
        readonly now: number;
        readonly outcome: string;
        /** This field and the next ones are absent for an entry of release 0.5.0. */
        readonly leader?: Surroundings['leader'];
        readonly caller?: string | undefined;
        readonly readsCaller?: boolean | undefined;
        readonly asks?: readonly Ask[];
        /** The timer or the call that the command is for. */
        readonly ends?: string | undefined;
      }
  );

export interface Applier {
  readonly code: Code;
  readonly node: number;
  readonly isForDebugger: boolean;
  /** Collects the calls, if it is present. */
  readonly calls: Applied[] | undefined;
}

/** The next replica, and the encoded answer. */
export type Result = readonly [Replica, string?];

/** The nesting that our own records may have. The user's values in them were encoded with a lower limit. */
export const DEEPEST: number = 600;

export function firstReplica({ initial, version }: Code, roster: readonly RosterMember[]): Replica {
  return {
    contents: initial,
    sessions: { table: EMPTY_TABLE, forgotten: 0 },
    version,
    failedUpgrade: null,
    now: 0,
    roster,
    rosterVersion: 1,
    check: [0, 0],
    differsSince: 0,
  };
}

export function encodeAnswer(answer: Answer): string {
  return JSON.stringify(answer);
}

export function encodeBatch(outcomes: string, index: number, leader: number): string {
  return `{"type":"Batch","outcomes":[${outcomes}],"index":${index},"leader":${leader}}`;
}

/** A row has only the digest of its command, so it cannot tell a retry in another form from another command. */
const KEY_HAS_RUN =
  'a command with this idempotency key has already run, and this one differs from it. If this is a retry, such as from a newer client, ' +
  'do not send it with a new key: read the state to see the effect. Only another action needs another key';

/** The encoded answer for a request that must not run. @param last another request of its session or its key. */
export function whyNotRun(
  replica: Replica,
  index: number,
  {
    session,
    version = replica.version,
  }: { readonly session?: Session | undefined; readonly version?: number | undefined },
  last: LastRequest | undefined,
): string | undefined {
  if (last !== undefined && session === undefined) return encodeAnswer(refused('invalidInput', KEY_HAS_RUN));
  if (
    session !== undefined &&
    (last === undefined ? session.since < replica.sessions.forgotten : session.number < last.number)
  )
    return encodeAnswer({ type: 'Forgotten', index });
  return version > replica.version ? tooNew(replica, version) : undefined;
}

export const BATCH_PREFIX = 's';

/** An idempotency key is a session whose number is the digest of its command. The prefixes keep the kinds of id apart. */
export function identityOf(request: Commands): Omit<Session, 'since'> | undefined {
  if ('commands' in request) return { id: BATCH_PREFIX + request.session.id, number: request.session.number };
  const { idempotencyKey, command, session } = request;
  if (idempotencyKey !== undefined)
    return { id: SHARED_KEY_PREFIX + idempotencyKey, number: mixText(0, writeValue(command)) };
  return session && { id: `f${session.id}`, number: session.number };
}

export function tooNew({ version, failedUpgrade }: Replica, clientVersion: number): string {
  const remedy =
    failedUpgrade === null
      ? 'start all nodes with the new code'
      : 'its `migrate` has failed, as `wavetank status` shows';
  return encodeAnswer(
    retry(
      `the client has version ${clientVersion}, and the cluster still runs version ${version}: ${remedy}`,
    ),
  );
}
