/**
 * The cause and the remedy of a finding of the comparison. Each rule names its pattern only if the statements of the run show all
 * of it. Otherwise the report says nothing.
 */

import { mentionsIn, termsOf } from '../../protocols/sql-terms.js';
import { isAmong, placeOf, type Access, type Action, type ProgramRun } from './actions.js';
import { ownLineOf, type Sourced } from './own-line.js';
import type { Miss, Task, Tasks } from './tasks.js';

interface Evidence {
  readonly run: ProgramRun;
  readonly tasks: Tasks;
  /** The task of request A. */
  readonly task: Task;
  /** The tables and outside routes that are wrong. */
  readonly tables: readonly string[];
  /** For A and for B, the shapes of the reads that another order answers differently. A long shape is cut at `…`. */
  readonly stale: readonly (readonly string[])[];
  /** The words ` at FILE:LINE`, if that is known. */
  readonly at: (action: Action) => string;
}

/** The cause, and then the lines of the remedy. */
type Rule = (evidence: Evidence) => readonly string[] | undefined;

const RULES: Readonly<Record<string, readonly Rule[]>> = {
  race: [staleRead],
  'both succeed': [staleRead],
  'torn rows': [staleRead],
  'half done': [callBeforeCommit, twoCommits],
  'half done until retry': [twoCommits],
  'retry doubles': [callBeforeCommit, twoCommits],
  'answered but not done': [notAwaited],
  'ignored write': [notAwaited],
  'unconfirmed write': [notAwaited],
};

export function remedyFor(
  run: ProgramRun,
  tasks: Tasks,
  property: string,
  { tables = [], stale = [] }: Partial<Pick<Evidence, 'tables' | 'stale'>>,
): readonly string[] {
  const task = tasks.all.find(({ request }) => request?.isNamed === true);
  if (task === undefined) return [];
  const sourced = ({ sql, lines }: Action): Sourced => ({ shape: sql?.shape ?? '', lines });
  const statements = run.actions.filter(({ kind }) => kind === 'statement').map(sourced);
  function at(action: Action): string {
    const line = ownLineOf(sourced(action), statements);
    return line === undefined ? '' : ` at ${line}`;
  }
  return RULES[property]?.map((rule) => rule({ run, tasks, task, tables, stale, at })).find(Boolean) ?? [];
}

/** The table that a statement tries to write, also if it changes no row. */
function targetOf({ sql }: Action): string | undefined {
  return mentionsIn(termsOf(sql?.shape ?? '')).find(({ use = 'read' }) => use !== 'read')?.name;
}

function writeOf(action: Action): Pick<Access, 'name' | 'where' | 'row'> | undefined {
  if (action.sql?.state !== undefined) return action.accesses.find(({ writes }) => writes);
  // A statement that has never arrived has no accesses.
  const name = targetOf(action);
  return name === undefined ? undefined : { name, where: {} };
}

/** A name such as `order` needs its quotes, so it keeps those that the statement has. */
function inSql(name: string, { sql }: Action): string {
  const quoted = `"${name.replaceAll('"', '""')}"`;
  return /^[a-z_][a-z\d_]*$/.test(name) && sql?.shape.includes(quoted) !== true ? name : quoted;
}

/** A task reads rows, another changes them, and the first then writes. */
function staleRead({ tasks, task, tables, stale, at }: Evidence): ReturnType<Rule> {
  function isStale({ cause, sql }: Action): boolean {
    const shapes = stale[['A', 'B'].indexOf(cause?.label ?? '')];
    return (
      shapes?.some((shape) =>
        shape.includes('…') ? sql?.shape.startsWith(shape.replace(/….*/s, '')) : sql?.shape === shape,
      ) ?? true
    );
  }
  const misses = [task, ...tasks.all.filter((each) => each !== task)]
    .flatMap((each) => tasks.missesOf(each))
    .filter(({ read, isActedOn }) => isActedOn && read.kind === 'statement' && isStale(read));
  const after = (read: Action): readonly Action[] =>
    tasks.of(read).actions.filter((each) => placeOf(each) > placeOf(read));
  // The read of a login session comes first, and is often stale without deciding anything.
  const isWrittenNext = ({ read, write }: Miss): boolean =>
    after(read).map(targetOf).find(Boolean) === writeOf(write)?.name;
  const miss =
    misses.find(({ write }) => write.accesses.some((each) => each.writes && isAmong(each, tables))) ??
    misses.find(isWrittenNext) ??
    misses[0];
  const missed = miss && writeOf(miss.write);
  if (miss === undefined || missed === undefined) return undefined;
  const { read } = miss;
  const later = after(read).filter(writeOf);
  const write =
    later.find((each) => writeOf(each)?.name === missed.name) ??
    after(read).find((each) => targetOf(each) === missed.name) ??
    later[0];
  const written = write && (writeOf(write) ?? { name: missed.name, where: {} });
  if (write === undefined || written === undefined) return undefined;
  const [reader, writer] = [read, miss.write].map(({ cause }) => cause?.label ?? 'a job');
  const table = inSql(missed.name, miss.write);
  const cause = `a stale read: ${reader} reads ${missed.name}${at(read)}, ${writer} changes it, and ${reader} then writes ${written.name}${at(write)}`;
  const state = read.sql?.state;
  const where = read.accesses.find(({ name }) => name === missed.name)?.where ?? {};
  const columns = Object.entries(missed.where);
  // A row lock helps only if the read has asked for the very row that the other has changed.
  const isOneRow =
    state?.type === 'Done' && state.rows === 1 && columns.some(([column, value]) => where[column] === value);
  if (isOneRow)
    return [
      cause,
      `Read and write in one transaction, and lock the row: select … from ${table} … for update`,
      ...(written.name === missed.name && written.row === undefined
        ? [
            `Or let the write decide: update ${table} set … where … and CONDITION, and check its number of rows`,
          ]
        : []),
    ];
  return [
    cause,
    // The function returns `void`, which Prisma cannot read as a column.
    'Read and write in one transaction. Begin it in both with: select 1 from pg_advisory_xact_lock(KEY)',
    ...(missed.row !== undefined && written.name === missed.name && state?.type === 'Done' && state.rows === 0
      ? [`Or forbid the second row: create unique index on ${table} (…), and insert … on conflict do nothing`]
      : []),
  ];
}

/** One write is committed, and the fault undoes a write of another transaction. */
function twoCommits({ task, at }: Evidence): ReturnType<Rule> {
  const writes = task.actions.filter(writeOf);
  const lost = writes.find(({ committedBy }) => committedBy === undefined);
  const kept =
    lost && writes.findLast((each) => each.committedBy !== undefined && placeOf(each) < placeOf(lost));
  if (lost === undefined || kept === undefined) return undefined;
  return [
    `two commits: the write to ${writeOf(kept)?.name}${at(kept)} is committed without that to ${writeOf(lost)?.name}${at(lost)}`,
    'Make both writes in one transaction, on one connection: begin; …; commit',
  ];
}

/** An outside call has its effect, and the fault undoes the write that would record it. */
function callBeforeCommit({ task, tables, at }: Evidence): ReturnType<Rule> {
  const call = task.actions.findLast(
    ({ kind, peer }) => kind === 'request' && tables.some((table) => table.startsWith(`${peer} `)),
  );
  const lost = task.actions.find((each) => writeOf(each) && each.committedBy === undefined);
  if (call === undefined || lost === undefined) return undefined;
  return [
    `a call before the commit: ${call.peer} is called${at(call)}, but the write to ${writeOf(lost)?.name}${at(lost)} is lost`,
    'Give the call an idempotency key that a retry repeats',
    'Or insert it into an outbox table in the same transaction, and let a job send it with such a key',
  ];
}

/** The service sends its answer before it can know the result of a write. */
function notAwaited({ run, task, at }: Evidence): ReturnType<Rule> {
  const answer = task.actions.find(({ kind, answers }) => kind === 'answer' && answers?.host === run.clients);
  const lost = task.actions.find((each) => writeOf(each) && each.committedBy === undefined);
  if (answer?.sentIn === undefined || lost === undefined || answer.sentIn > placeOf(lost)) return undefined;
  return [
    `a write that is not awaited: the answer does not wait for the write to ${writeOf(lost)?.name}${at(lost)}`,
    'Await that write before the answer, and answer its error with a status from 500',
  ];
}
