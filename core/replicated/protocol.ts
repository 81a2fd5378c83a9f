/** The requests of clients and operators, and their answers. */

import type { Caller } from '../machine/caller.js';
import type { AttemptFailure } from '../machine/retries.js';
import type { NodeId } from '../machine/units.js';
import type { ClusterVersion } from '../versions/cluster-version.js';
import { isPlainObject } from './contents.js';
import { MAX_BATCH, MAX_KEY_LENGTH } from './limits.js';
import type { RosterChange, RosterMember } from './roster.js';

/** A client has one request of a session under way at a time (Ongaro's thesis, section 6.3). */
export interface Session {
  readonly id: string;
  /** Rises with each new request. */
  readonly number: number;
  /** A log index that was committed before the request was first sent. */
  readonly since: number;
}

/** A client's request at a node. `run` tells the starts of that node apart, which use the same tokens. */
export interface Asker {
  readonly member: NodeId;
  readonly run: string;
  readonly token: number;
}

/** `version` is that of the client's code. By default it is the cluster's. */
export type ClientRequest =
  | { readonly command: unknown; readonly idempotencyKey?: string; readonly version?: number }
  | { readonly commands: readonly unknown[]; readonly session: Session; readonly version?: number }
  | ReadRequest
  /** Asks for an empty `Batch`, whose index serves as `since`. */
  | { readonly position: true };

export interface ReadRequest {
  readonly read: string;
  readonly input?: unknown;
  readonly version?: number;
  /** Makes it a watch: the `tag` of the last answer, or the empty text. The answer waits until it has another one, for at most `waitMs`. */
  readonly seen?: string;
  readonly waitMs?: number;
  /** The node that is asked answers from its own state, without the leader. */
  readonly stale?: boolean;
}

/** How an attempt of an effect has ended. The host of the leader tells it. */
export interface AttemptReport {
  readonly id: string;
  /** The number of failed attempts before this one. */
  readonly failures: number;
  /** The encoded result, or the failure. */
  readonly outcome: string | AttemptFailure;
}

export type Request =
  /** The host adds the caller. */
  | (ClientRequest & { readonly caller?: Caller })
  | { readonly attempt: AttemptReport }
  | { readonly change: RosterChange }
  /** `transferTo` also asks the leader to hand over to that node. */
  | { readonly members: true; readonly transferTo?: number }
  | { readonly handOver: true }
  | { readonly mend: Mend }
  | { readonly host: HostReport };

/** An order of an operator (`mending.ts`). `id` is that of a call, or of a stuck timer. */
export type Mend = { readonly type: 'Retry' | 'Drop'; readonly id: string } | { readonly type: 'ResetClock' };

/** What a real host tells its machine when it changes. */
export interface HostReport {
  readonly clusterVersion?: ClusterVersion;
  readonly isHeapFull?: boolean;
  readonly isDiskLow?: boolean;
  readonly isOverloaded?: boolean;
  /** That node runs a slow call of the user's code, and may be silent for this long. It may be this node. */
  readonly busy?: { readonly node: number; readonly forMs: number };
}

export interface Refused {
  readonly type: 'Refused';
  readonly code: 'invalidInput' | 'handlerFailed' | 'limitReached';
  readonly reason: string;
  /** An earlier request with this idempotency key may have taken effect. */
  readonly isOutcomeUnknown?: true;
}

/** Only the answer of a watch has a tag. */
export type Outcome = { readonly type: 'Done'; readonly value?: unknown; readonly tag?: string } | Refused;

export interface Retry {
  readonly type: 'Retry';
  readonly reason: string;
  readonly isOutcomeUnknown: boolean;
}

export interface ReportedMember extends RosterMember {
  readonly votes: boolean;
  /** Null where the leader does not know it. */
  readonly heardMsAgo: number | null;
  readonly lag: number | null;
  readonly isAlive: boolean;
}

export type Answer =
  | Outcome
  | Retry
  /** A watch has ended without news. */
  | { readonly type: 'Unchanged' }
  | {
      readonly type: 'Batch';
      readonly outcomes: readonly Outcome[];
      readonly index: number;
      readonly leader: number;
    }
  /** This attempt had no effect, and the cluster no longer knows whether an earlier one had. */
  | { readonly type: 'Forgotten'; readonly index: number }
  | { readonly type: 'Changed'; readonly isNew: boolean; readonly rosterVersion: number }
  | {
      readonly type: 'Members';
      readonly members: readonly ReportedMember[];
      readonly leader: number;
      readonly rosterVersion: number;
      readonly isSettled: boolean;
    };

export function refused(code: Refused['code'], reason: string): Refused {
  return { type: 'Refused', code, reason };
}

export function retry(reason: string, isOutcomeUnknown: boolean = false): Retry {
  return { type: 'Retry', reason, isOutcomeUnknown };
}

const FIELDS: Readonly<Record<string, readonly string[]>> = {
  command: ['idempotencyKey', 'version'],
  commands: ['session', 'version'],
  read: ['input', 'version', 'seen', 'waitMs', 'stale'],
  position: [],
};

/** Undefined for a `ClientRequest`. */
export function problemWithRequest(request: unknown): string | undefined {
  const fields = isPlainObject(request) ? request : {};
  const kind = Object.keys(FIELDS).find((name) => name in fields);
  if (kind === undefined) return 'a request is {"command": COMMAND} or {"read": "NAME", "input": INPUT}';
  const known = [kind, ...(FIELDS[kind] ?? [])];
  const stray = Object.keys(fields).find((name) => !known.includes(name));
  if (stray !== undefined)
    return `the request has the field "${stray.slice(0, MAX_KEY_LENGTH)}", but takes only ${known.join(', ')}`;
  const {
    version = 1,
    idempotencyKey,
    read,
    commands,
    session,
    seen = '',
    waitMs = 0,
    stale = false,
  } = fields;
  if (!isWhole(version, 1)) return 'version must be a whole number of 1 or more';
  if (idempotencyKey !== undefined && !isName(idempotencyKey))
    return `idempotencyKey must be a string of 1 to ${MAX_KEY_LENGTH} characters`;
  if (kind === 'read' && !isName(read)) return 'read must be the name of one of `reads`';
  if (seen !== '' && !isName(seen)) return 'seen must be the tag of the last answer, or "" at first';
  if (!isWhole(waitMs, 0)) return 'waitMs must be a whole number of 0 or more';
  if (typeof stale !== 'boolean') return 'stale must be true or false';
  if (stale && 'seen' in fields)
    return 'a watch never gives an older answer, so it cannot be stale: leave out one of the two';
  if (kind !== 'commands') return undefined;
  if (!Array.isArray(commands) || commands.length > MAX_BATCH)
    return `commands must be a list of at most ${MAX_BATCH}`;
  return isPlainObject(session) &&
    isName(session['id']) &&
    isWhole(session['number'], 1) &&
    isWhole(session['since'], 0)
    ? undefined
    : 'commands need a session with id, number and since. For a single one, send {"command": COMMAND}';
}

function isWhole(value: unknown, least: number): boolean {
  return Number.isSafeInteger(value) && (value as number) >= least;
}

function isName(value: unknown): boolean {
  return typeof value === 'string' && value !== '' && value.length <= MAX_KEY_LENGTH;
}
