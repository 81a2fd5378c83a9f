/**
 * The state that all nodes agree on, and the entries of release 0.5.0, which each node runs for itself. Once the upgrade is finalized,
 * only changes of the members have that format. `results.ts` has the other entries.
 *
 * A replica follows from the log alone: nothing of the node, such as its clock or its limits, may reach it except through an entry. Only
 * `differsSince` is the node's own. A replica is never changed, so a snapshot and the leader's states ahead can share it.
 */

import { mixText } from '../data/digest.js';
import { readValue, writeValue } from '../data/tagged-json.js';
import { utf8Bytes, utf8Text } from '../data/utf8.js';
import { present } from '../machine/assert.js';
import { membersOf } from '../raft/configuration.js';
import type { Entry } from '../raft/messages.js';
import { bytesOfAgenda, type Agenda, type Ask } from './agenda.js';
import { codeAt, runCommand, runMigration, type Code } from './code.js';
import { bytesOf, digestOf, type Contents } from './contents.js';
import type { Surroundings } from './context.js';
import { refused, retry, type Answer, type Request, type Session } from './protocol.js';
import { changeRoster, nodeOf, type RosterChange, type RosterMember } from './roster.js';
import { lastRequestOf, remember, type LastRequest, type Sessions } from './sessions.js';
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
  /** The digest of the contents at a recent index. A later entry brings the leader's for comparison. */
  readonly check: readonly [index: number, digest: number];
  /** The index since which that comparison fails; 0 if the last one passed. */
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

export type Proposal = Commands | { readonly change: RosterChange } | { readonly upgrade: number };

/** What the leader adds to a proposal. The limits are here because the nodes' own may differ. */
export type Stamp = readonly [
  now: number,
  maxBytes: number,
  maxSessionBytes: number,
  check: Replica['check'],
];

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

export function encodePayload(stamp: Stamp, proposal: string): Uint8Array {
  return utf8Bytes(`[${JSON.stringify(stamp)},${proposal}]`);
}

export function decodePayload(payload: Uint8Array): readonly [Stamp, Proposal] {
  return readValue(
    present(utf8Text(payload), () => 'an entry of the log is not UTF-8'),
    DEEPEST,
  ) as [Stamp, Proposal];
}

export function encodeAnswer(answer: Answer): string {
  return JSON.stringify(answer);
}

/** @throws MissingCode */
export function applyProposal(
  applier: Applier,
  before: Replica,
  index: number,
  { payload, config }: Entry,
): Result {
  if (config !== undefined) {
    const nodes: readonly number[] = membersOf(config).map(nodeOf);
    return [
      {
        ...before,
        roster: before.roster.filter(({ node, role }) => role !== 'leaving' || nodes.includes(node)),
      },
    ];
  }
  if (payload.length === 0) return [before];
  const [stamp, proposal] = decodePayload(payload);
  const [now, , , [checked, digest]] = stamp;
  const replica = { ...before, now: Math.max(before.now, now) };
  if (checked === before.check[0] && before.service === undefined) {
    replica.differsSince = digest === before.check[1] ? 0 : before.differsSince || checked;
    replica.check = [index - 1, digestOf(before.contents)];
  }
  if ('change' in proposal) return applyChange(replica, proposal.change);
  // A new leader may propose this before it knows of the upgrade. It would pass by the used keys and a migration.
  if (before.service !== undefined) return [replica, encodeAnswer(retry('the upgrade was just finalized'))];
  if ('upgrade' in proposal) return [applyUpgrade(applier, replica, index, proposal.upgrade)];
  return applyCommands(applier, replica, index, proposal, stamp);
}

function applyCommands(
  applier: Applier,
  replica: Replica,
  index: number,
  request: Commands,
  [, maxBytes, maxSessionBytes]: Stamp,
): Result {
  const { now, version } = replica;
  const { session, version: clientVersion = version } = request;
  const answerOf = (outcomes: string): string =>
    'commands' in request ? encodeBatch(outcomes, index, applier.node) : outcomes;
  const known = identityOf(request);
  const last = known && lastRequestOf(replica.sessions, known.id);
  if (last !== undefined && last.number === known?.number) return [replica, answerOf(last.outcomes)];
  const refusal = whyNotRun(replica, index, request, last);
  if (refusal !== undefined) return [replica, refusal];

  const code = codeAt(applier.code, version);
  const isHeapLimit = maxBytes < applier.code.maxBytes;
  const call = { now, version: clientVersion, maxBytes, isHeapLimit, isForDebugger: applier.isForDebugger };
  let { contents } = replica;
  const outcomes = ('commands' in request ? request.commands : [request.command])
    .map((given, place) => {
      // The user's code may change the command.
      const command = applier.calls === undefined ? '' : writeValue(given);
      const { contents: after, outcome } = runCommand(code, contents, given, call);
      applier.calls?.push({
        type: 'Command',
        index,
        before: contents,
        after,
        version,
        session,
        place,
        command,
        clientVersion,
        now,
        outcome,
      });
      contents = after;
      return outcome;
    })
    .join();
  const sessions =
    known === undefined
      ? replica.sessions
      : remember(replica.sessions, known.id, { number: known.number, index, outcomes }, maxSessionBytes);
  return [{ ...replica, contents, sessions }, answerOf(outcomes)];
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

function applyChange(replica: Replica, change: RosterChange): Result {
  const roster = changeRoster(replica.roster, change);
  if (typeof roster === 'string') return [replica, encodeAnswer(refused('invalidInput', roster))];
  const isNew = JSON.stringify(roster) !== JSON.stringify(replica.roster);
  const rosterVersion = replica.rosterVersion + Number(isNew);
  return [{ ...replica, roster, rosterVersion }, encodeAnswer({ type: 'Changed', isNew, rosterVersion })];
}

/** A version whose migration has failed is never tried again: the nodes could not tell its corrected code from the faulty one. */
export function mayUpgrade({ version, failedUpgrade }: Replica, to: number): boolean {
  return to > (failedUpgrade?.version ?? version);
}

function applyUpgrade({ code, calls }: Applier, replica: Replica, index: number, version: number): Replica {
  if (!mayUpgrade(replica, version)) return replica;
  const result = runMigration(codeAt(code, version), replica.contents, replica.version);
  const next =
    'reason' in result
      ? { ...replica, failedUpgrade: { version, reason: result.reason } }
      : { ...replica, contents: result.contents, version, failedUpgrade: null };
  calls?.push({
    type: 'Migration',
    index,
    before: replica.contents,
    after: next.contents,
    version,
    from: replica.version,
  });
  return next;
}
