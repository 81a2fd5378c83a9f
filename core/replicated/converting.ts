/**
 * Converts the commands of timers and open calls when the state is migrated, so that a later definition may drop `previous`.
 *
 * Each command has one version at any time (`versionOfCommand`), and changes it in the same entry as its text. So it goes through
 * each `migrateCommand` once. A command that cannot be converted yet keeps its version, and is converted when it runs.
 */

import { readValue } from '../data/tagged-json.js';
import { textOf } from '../machine/error-text.js';
import { itemsOf, lastWriterOf, versionOfCommand, type Agenda, type Waiting } from './agenda.js';
import { versionsAfter, type Code } from './code.js';
import { isPlainObject } from './contents.js';
import { encodeWithin, MAX_REPLY_BYTES } from './limits.js';
import type { Edit } from './patch.js';
import { refused, type Refused } from './protocol.js';
import { withRow } from './table.js';

/** An edit of the agenda has one of these in place of a map of the state. */
const TABLE = { Timer: -1, Call: -2 } as const;
const QUOTED_CHARS = 200;

class NotConverted extends Error {}

/** The rows that change, or why the migration fails. @param from the version of the state. */
export function convertAgenda(code: Code, agenda: Agenda, from: number): readonly Edit[] | Refused {
  const edits: Edit[] = [];
  try {
    for (const table of [agenda.timers, agenda.calls])
      for (const item of itemsOf(table)) {
        const next = convertItem(code, agenda, item, from);
        if (next !== item) edits.push([TABLE[item.type], item.id, JSON.stringify(next)]);
      }
  } catch (error) {
    if (error instanceof NotConverted) return refused('handlerFailed', error.message);
    throw error;
  }
  return edits;
}

/** @param edits those of a migration. The ones for the state are ignored. */
export function withConverted(agenda: Agenda, edits: readonly Edit[]): Agenda {
  let { timers, calls } = agenda;
  for (const [table, id, row] of edits) {
    if (table === TABLE.Timer) timers = withRow(timers, id, row as string);
    if (table === TABLE.Call) calls = withRow(calls, id, row as string);
  }
  return { ...agenda, timers, calls };
}

/** Whether a version may lie between this one and the oldest of the definition. Its `migrateCommand` would be skipped. */
export function mayLackVersions(code: Code, version: number): boolean {
  return code.previous === undefined ? code.version > version + 1 : mayLackVersions(code.previous, version);
}

/**
 * Why a client's command must not run. It runs only if each conversion from its version is known: a definition that has dropped both
 * `previous` and `migrateCommand` no longer says whether the commands have changed.
 *
 * @param version undefined if the client has named none.
 */
export function whyNotUnderstood(
  code: Code,
  agenda: Agenda,
  version: number | undefined,
): string | undefined {
  if ((version ?? 1) >= code.version) return undefined;
  if (version === undefined)
    return `the service has version ${code.version}, so a command must name the version for which it was written: add "version": ${code.version} beside "command", or that of your older client`;
  const oldest = versionsAfter(code, 0)[0] ?? code;
  if (version < oldest.version - (oldest.migrateCommand === undefined ? 0 : 1))
    return `the service has version ${code.version}, and cannot convert a command of version ${version}: upgrade the client, or give the definition its \`previous\` back`;
  const { convertedBy = 0 } = agenda;
  return whyNotConvertible(code, {
    unconverted: { version, needs: convertedBy > version ? [convertedBy] : [] },
  });
}

/** Why the command of a timer or a result must not run: the definition lacks a `migrateCommand` that it waits for. */
export function whyNotConvertible(
  code: Code,
  { unconverted }: Pick<Waiting, 'unconverted'>,
): string | undefined {
  if (unconverted === undefined) return undefined;
  const known = convertersAfter(code, unconverted.version);
  const missing = unconverted.needs.find((version) => !known.includes(version));
  return missing === undefined
    ? undefined
    : `a command of version ${unconverted.version} needs \`migrateCommand\` of version ${missing}: put that back into the definition, or into its \`previous\``;
}

/** The newest version of the definition that has a `migrateCommand`. */
export function lastConverterOf(code: Code): number | undefined {
  return convertersAfter(code, 0).at(-1);
}

function convertersAfter(code: Code, version: number): readonly number[] {
  return versionsAfter(code, version).flatMap((each) => (each.migrateCommand ? each.version : []));
}

/** Gives the same item if its row stays. @throws NotConverted */
function convertItem(code: Code, agenda: Agenda, item: Waiting, from: number): Waiting {
  const first = versionOfCommand(agenda, item);
  let { command } = item;
  let version = first;
  let writer = lastWriterOf(agenda, item);
  if (command === undefined) return item;
  const isComplete = !mayLackVersions(code, first) && whyNotConvertible(code, item) === undefined;
  for (const next of isComplete ? versionsAfter(code, first) : []) {
    let converted: string | undefined;
    try {
      converted = convertCommand(next, item.type, command, writer);
    } catch (thrown) {
      // The cluster already runs an earlier version, so only the new one can still be refused.
      if (next.version > from)
        throw new NotConverted(
          `\`migrateCommand\` throws for ${command.slice(0, QUOTED_CHARS)}, which waits for a ${item.type === 'Timer' ? 'timer' : 'result'}: ${textOf(thrown).slice(0, QUOTED_CHARS)}`,
        );
    }
    if (converted === undefined) break;
    command = converted;
    version = next.version;
    if (next.migrateCommand !== undefined) writer = version;
  }
  const { unconverted, ...plain } = item;
  if (version >= code.version)
    return command === item.command && unconverted === undefined ? item : { ...plain, command };
  const needs = new Set([...(unconverted?.needs ?? []), ...convertersAfter(code, version)]);
  return {
    ...plain,
    command,
    unconverted: { version: writer, needs: [...needs].filter((each) => each > version) },
  };
}

/** Undefined if the command can be converted only when it runs. It throws what `migrateCommand` throws. */
function convertCommand(
  { migrateCommand }: Code,
  type: Waiting['type'],
  command: string,
  version: number,
): string | undefined {
  if (migrateCommand === undefined) return command;
  const convert = (old: unknown): unknown => migrateCommand(old, version);
  const old = readValue(command);
  return type === 'Timer' ? storable(convert(old)) : convertWithoutResult(convert, old as object);
}

/** The result of an open call is not known yet. So its command can be converted only if `convert` passes the result on unread. */
function convertWithoutResult(convert: (old: unknown) => unknown, then: object): string | undefined {
  let isRead = false;
  const refuse = (): never => {
    isRead = true;
    throw new Error('the call has no result yet');
  };
  // The handler has `refuse` for every trap.
  const placeholder = new Proxy({}, new Proxy({}, { get: () => refuse }));
  try {
    const converted = convert({ ...then, result: placeholder });
    if (isRead || !isPlainObject(converted)) return undefined;
    const { result, ...rest } = converted;
    return result === placeholder ? storable(rest) : undefined;
  } catch (thrown) {
    // `structuredClone` refuses a proxy without using it.
    if (isRead || (thrown as Error | undefined)?.name === 'DataCloneError') return undefined;
    throw thrown;
  }
}

/** `apply` can take a command that is no data, or too large for a row. */
function storable(command: unknown): string | undefined {
  try {
    return encodeWithin(command, 'the command', MAX_REPLY_BYTES, 'it is converted when it runs');
  } catch {
    return undefined;
  }
}
