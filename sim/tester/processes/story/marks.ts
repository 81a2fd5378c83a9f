/** The remarks under the rows of programs. Each explains how a row relates to the others, which its own text does not show. */

import { groupBy } from '../../../../core/collections/group-by.js';
import { placeOf, type Action, type ProgramRun } from './actions.js';
import { findsNoKey, isDelete, lifetimeMsOf, makesKey, setsExpiry } from './commands.js';
import { describeMs } from '../../../story/rows.js';
import { isRolledBack } from './statements.js';
import type { Miss, Tasks } from './tasks.js';

export function marksOf(
  run: ProgramRun,
  tasks: Tasks,
  told: readonly Action[],
  misses: readonly Miss[],
): Map<Action, readonly string[]> {
  const missesOf = groupBy(misses, (miss) => miss.read);
  const marks = told.map((action): [Action, readonly string[]] => {
    const own = missesOf.get(action);
    return [
      action,
      [
        ...(own === undefined ? [] : [describeMisses(own)]),
        ...missingExpiry(tasks, run, action),
        ...expiredKey(tasks, told, action),
        ...outsideTransaction(tasks, action),
        ...(isRolledBack(action) ? ['an earlier statement has failed, so nothing is committed'] : []),
      ],
    ];
  });
  return new Map(marks.filter(([, texts]) => texts.length > 0));
}

function describeMisses(misses: readonly Miss[]): string {
  const { write } = misses.at(-1) as Miss;
  const names = new Set(misses.map((miss) => miss.write.cause?.label ?? miss.write.entry.who));
  const at = describeMs((write.committedBy ?? write).entry.atMs);
  const what =
    write.kind === 'statement'
      ? `${write.accesses.find(({ writes }) => writes)?.name}, committed at ${at}`
      : `this key at ${at}`;
  return `does not see the write of ${[...names].join(' and ')} to ${what}`;
}

/** The remark for a command that creates a key without an expiry, although the same source line has created others with one. */
function missingExpiry(tasks: Tasks, { actions }: ProgramRun, action: Action): readonly string[] {
  const [access] = action.accesses;
  if (access?.writes !== true || !makesKey(action)) return [];
  if (
    tasks
      .users(access, true)
      .some((each) => placeOf(each) >= placeOf(action) && (setsExpiry(each) || isDelete(each)))
  )
    return [];
  const isUsual = actions.some(
    (each) =>
      each.kind === 'command' && each.lines[0] === action.lines[0] && tasks.of(each).actions.some(setsExpiry),
  );
  return isUsual ? [`makes ${access.name}, which never gets a time to live`] : [];
}

/** The remark for a Redis command that does not find a key because it has expired, if the report shows the command that set the key. */
function expiredKey(tasks: Tasks, told: readonly Action[], action: Action): readonly string[] {
  const [access] = action.accesses;
  if (access === undefined || !findsNoKey(action)) return [];
  const write = tasks.users(access, true).findLast((each) => placeOf(each) < placeOf(action));
  if (write === undefined || !told.includes(write)) return [];
  const endMs = write.entry.atMs + (lifetimeMsOf(write) ?? Infinity);
  return endMs <= action.entry.atMs
    ? [`the key of ${write.cause?.label ?? write.host} has expired at ${describeMs(endMs)}`]
    : [];
}

/** The remark for a statement that a request sends on a second connection while it has a transaction open. */
function outsideTransaction(tasks: Tasks, action: Action): readonly string[] {
  const { sql, cause, entry, host, peer, accesses } = action;
  if (sql?.isInTransaction !== false || cause === undefined || accesses.length === 0) return [];
  const before = tasks
    .of(action)
    .actions.filter(
      (each) =>
        each.kind === 'statement' &&
        each.host === host &&
        each.peer === peer &&
        placeOf(each) < placeOf(action),
    );
  const lasts = new Map(before.map((each) => [each.entry.who, each]));
  const open = [...lasts.values()].find(
    (each) => each.entry.who !== entry.who && each.leavesOpen === true && each.hasFailed !== true,
  );
  return open === undefined
    ? []
    : [`this is outside the transaction that ${cause.label} has open in ${open.entry.who}`];
}
