/**
 * The entries that hold results. The leader has run the user's code on the state after its previous entry (`deciding.ts`). By Raft's
 * log matching, whoever applies the entry has just that state, and only copies rows.
 */

import { readValue } from '../data/tagged-json.js';
import { utf8Bytes, utf8Text } from '../data/utf8.js';
import { present } from '../machine/assert.js';
import type { Entry } from '../raft/messages.js';
import { EMPTY_AGENDA, withAsk, withoutItem, type Agenda, type Ask, type Times } from './agenda.js';
import { codeAt, runCommand, runMigration } from './code.js';
import { digestOf, type Contents } from './contents.js';
import { withConverted } from './converting.js';
import { bytesOfEdit, patched, type Edit, type Patch } from './patch.js';
import { applyProposal } from './proposals.js';
import type { Session } from './protocol.js';
import type { Applier, Replica, Result, Service } from './replica.js';
import { lastRequestOf, remember } from './sessions.js';
import type { Shape } from '../machine/shape.js';
import { EMPTY_TABLE, rowsOf, withRow, type Table } from './table.js';
import { isKey, withoutEnded, type KeyLimits } from './used-keys.js';

/** A replica after an entry with results. */
export type Served = Replica & { readonly service: Service };

export interface Heading extends Times, KeyLimits {
  /** The name of the leader's term. */
  readonly leader: string;
  readonly maxSessionBytes: number;
  /** Only in the first entry with results. */
  readonly shape?: Shape;
}

export interface Results extends Heading {
  readonly decisions: readonly Decision[];
  /** Of the contents after the entry. */
  readonly digest: number;
}

export type Decision = Handled | MigrationStep;

/** Commands of one request, or the end of a timer or a call. */
export interface Handled {
  readonly type: 'Handled';
  readonly now: number;
  readonly clientVersion: number;
  readonly caller?: string | undefined;
  readonly session?: Session | undefined;
  /** The number of commands of the request that earlier entries have. */
  readonly place: number;
  /** The session that keeps the outcomes for a retry. */
  readonly known?: Omit<Session, 'since'> | undefined;
  readonly ends?: string;
  readonly commands: readonly Decided[];
}

export interface Decided {
  /** Encoded, like the outcome. Only tools read it. */
  readonly command: string;
  readonly outcome: string;
  readonly readsCaller?: true | undefined;
  readonly patch?: Patch | undefined;
  /** The edits of the patch are the staged ones. */
  readonly isStaged?: true;
  readonly asks?: readonly Ask[] | undefined;
}

export type MigrationStep =
  | { readonly type: 'BeginMigration'; readonly version: number }
  /** No migration, but an entry without commands too. Its `now` is lower than that of the entry before. */
  | { readonly type: 'ResetClock' }
  /** The first batch of a leader replaces those of earlier ones. */
  | { readonly type: 'Stage'; readonly isFirst: boolean; readonly edits: readonly Edit[] }
  | {
      readonly type: 'Switch';
      readonly version: number;
      readonly shape: Shape;
      readonly patch: Omit<Patch, 'edits'>;
      /** The batches also have the converted timers and calls. The version may then be the present one. Release 0.6.0 did not write it. */
      readonly convertsAgenda?: true;
      /** See `Agenda`. */
      readonly convertedBy?: number;
    }
  | { readonly type: 'AbortMigration'; readonly failure: Replica['failedUpgrade'] };

/** The JSON of results is an object, and that of a proposal a list. */
const OPENING_BRACE = 0x7b;

export function hasResults({ payload }: Entry): boolean {
  return payload[0] === OPENING_BRACE;
}

export function encodeResults(results: Results): Uint8Array {
  return utf8Bytes(JSON.stringify(results));
}

/** @throws MissingCode */
export function applyEntry(applier: Applier, before: Replica, index: number, entry: Entry): Result {
  if (!hasResults(entry)) return applyProposal(applier, before, index, entry);
  const results = JSON.parse(
    present(utf8Text(entry.payload), () => `entry ${index} is not UTF-8`),
  ) as Results;
  let replica = beginEntry(before, results);
  for (const decision of results.decisions)
    replica =
      decision.type === 'Handled'
        ? keepOutcomes(copyResults(applier, replica, index, results, decision), index, results, decision)
        : takeMigrationStep(applier, replica, index, decision);
  const differsSince = digestOf(replica.contents) === results.digest ? 0 : before.differsSince || index;
  return [{ ...replica, differsSince }];
}

export function beginEntry(before: Replica, heading: Heading): Served {
  const { clockMs, now, shape } = heading;
  const service = before.service ?? {
    shape: present(shape, () => 'the first entry with results has no shape'),
    // An entry of release 0.5.0 has set the time. So would a change of members before this entry, which only loosens the rules.
    isLenient: before.now > 0,
    agenda: EMPTY_AGENDA,
    keys: { table: EMPTY_TABLE, droppedEarly: 0 },
    migrations: 0,
    migratesTo: null,
    staged: EMPTY_TABLE,
  };
  return {
    ...before,
    now,
    service: { ...service, clockMs, keys: withoutEnded(service.keys, clockMs, heading) },
  };
}

function copyResults(
  { code, calls, isForDebugger }: Applier,
  replica: Served,
  index: number,
  heading: Heading,
  handled: Handled,
): Served {
  const { now, clientVersion, caller, session, ends } = handled;
  const { version, service } = replica;
  let { contents } = replica;
  let { staged } = service;
  let agenda = ends === undefined ? service.agenda : withoutItem(service.agenda, ends);
  for (const [
    i,
    { command, outcome, readsCaller, patch, isStaged, asks = [] },
  ] of handled.commands.entries()) {
    const before = contents;
    const leader = { agenda, clockMs: heading.clockMs, name: heading.leader };
    // A debugger stops in the user's code at the line that shows the command, on any node.
    if (isForDebugger)
      runCommand(codeAt(code, version), before, readValue(command), {
        now,
        caller,
        leader,
        version: clientVersion,
        maxBytes: code.maxBytes,
        isOwn: ends !== undefined,
        isForDebugger,
      });
    if (patch !== undefined) contents = patched(before, patch);
    if (isStaged === true) {
      contents = withStaged(contents, staged);
      staged = EMPTY_TABLE;
    }
    agenda = asks.reduce(withAsk, agenda);
    calls?.push({
      type: 'Command',
      index,
      before,
      after: contents,
      version,
      session,
      place: handled.place + i,
      command,
      clientVersion,
      now,
      outcome,
      leader,
      caller,
      readsCaller,
      asks,
      ends,
    });
  }
  return { ...replica, now, contents, service: { ...service, agenda, staged } };
}

function withStaged(contents: Contents, staged: Table): Contents {
  return rowsOf(staged).reduce(
    (soFar, { value }) => patched(soFar, { edits: JSON.parse(value) as Edit[] }),
    contents,
  );
}

function convertedAgenda({ agenda, staged }: Service, version: number, convertedBy?: number): Agenda {
  return rowsOf(staged).reduce<Agenda>(
    (soFar, { value }) => withConverted(soFar, JSON.parse(value) as Edit[]),
    { ...agenda, convertedTo: version, ...(convertedBy && { convertedBy }) },
  );
}

/** The batch that begins at this edit. */
export function stageOf(
  edits: readonly Edit[],
  from: number,
  maxBytes: number,
): MigrationStep & { readonly type: 'Stage' } {
  let end = from;
  for (let bytes = 0; end < edits.length && bytes < maxBytes; end += 1)
    bytes += bytesOfEdit(edits[end] as Edit);
  return { type: 'Stage', isFirst: from === 0, edits: edits.slice(from, end) };
}

export function keepOutcomes(
  replica: Served,
  index: number,
  { maxSessionBytes, clockMs }: Heading,
  { known, place, commands }: Handled,
): Served {
  if (known === undefined) return replica;
  const { service } = replica;
  const earlier =
    place === 0
      ? []
      : [
          present(
            lastRequestOf(replica.sessions, known.id),
            () => `entry ${index} continues an unknown request`,
          ).outcomes,
        ];
  const outcomes = [...earlier, ...commands.map(({ outcome }) => outcome)].join();
  let { table } = service.keys;
  const sessions = remember(
    replica.sessions,
    known.id,
    { number: known.number, index, outcomes },
    maxSessionBytes,
    (id) => {
      if (isKey(id)) table = withRow(table, id, String(clockMs));
    },
  );
  return { ...replica, sessions, service: { ...service, keys: { ...service.keys, table } } };
}

/** @throws MissingCode */
export function takeMigrationStep(
  { code, calls, isForDebugger }: Applier,
  replica: Served,
  index: number,
  step: MigrationStep,
): Served {
  const { service, contents: before, version: from } = replica;
  const ended = { ...service, migratesTo: null, staged: EMPTY_TABLE };
  switch (step.type) {
    case 'ResetClock':
      return {
        ...replica,
        service: { ...service, agenda: { ...service.agenda, resetAt: service.agenda.asked } },
      };
    case 'BeginMigration':
      return {
        ...replica,
        service: { ...service, migrations: service.migrations + 1, migratesTo: step.version },
      };
    case 'Stage': {
      const soFar = step.isFirst ? EMPTY_TABLE : service.staged;
      const staged =
        step.edits.length === 0 ? soFar : withRow(soFar, String(soFar.rows.size), JSON.stringify(step.edits));
      return { ...replica, service: { ...service, staged } };
    }
    case 'Switch': {
      const { version, shape } = step;
      // A node without this code could not lead, so it must not count as a healthy member.
      const next = codeAt(code, version);
      const agenda =
        step.convertsAgenda === true ? convertedAgenda(service, version, step.convertedBy) : service.agenda;
      if (version === from) return { ...replica, failedUpgrade: null, service: { ...ended, agenda } };
      if (isForDebugger) runMigration(next, before, from);
      const contents = withStaged(patched(before, { ...step.patch, edits: [] }), service.staged);
      calls?.push({ type: 'Migration', index, before, after: contents, version, from });
      return { ...replica, contents, version, failedUpgrade: null, service: { ...ended, agenda, shape } };
    }
    case 'AbortMigration':
      if (step.failure !== null)
        calls?.push({ type: 'Migration', index, before, after: before, ...step.failure, from });
      return { ...replica, failedUpgrade: step.failure, service: ended };
  }
}
