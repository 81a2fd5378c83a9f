/**
 * Finds further actions that a failure report must show, because the rows that are already chosen result from those actions and
 * would mislead without them.
 */

import { isWrite, placeOf, type Access, type Action } from './actions.js';
import { isDelete, itemOf, receives } from './commands.js';
import { sqlStateOf } from './statements.js';
import { isTroubled, visibleAt, type Task, type Tasks } from './tasks.js';

/**
 * Returns the further actions to show, the most informative first.
 *
 * @param chosen the actions that the report already shows, in the order of the run.
 * @param main the tasks that contain the actions which the failure is about.
 * @param queried the data that the broken query reads.
 */
export function linksOf(
  tasks: Tasks,
  chosen: readonly Action[],
  main: readonly Task[],
  queried: readonly Access[],
  hasRace: boolean,
): readonly Action[] {
  const own = chosen.filter((each) => main.includes(tasks.of(each)));
  const isQueried = ({ accesses }: Action): boolean =>
    accesses.some(({ name }) => queried.some((each) => each.name === name));
  const waiters = chosen.filter(
    (each) => sqlStateOf(each) !== undefined || (isWrite(each) && (own.includes(each) || isQueried(each))),
  );
  return [
    ...chosen.flatMap((write) => deleteAfter(tasks, chosen, write)),
    ...own.flatMap((read) => deletesBefore(tasks, read)),
    ...waiters.flatMap(({ blockers = [] }) => blockers),
    ...(hasRace ? [] : main.flatMap((task) => writeSinceRead(tasks, chosen, task))),
  ];
}

/** The command that deleted the key of `write` before the next read of that key among the `chosen` actions, if there is one. */
function deleteAfter(tasks: Tasks, chosen: readonly Action[], write: Action): readonly Action[] {
  const [key] = write.accesses;
  if (key?.store !== 'key' || !key.writes || isDelete(write)) return [];
  const later = tasks.users(key).filter((each) => placeOf(each) > placeOf(write));
  const [next, change] = [later.find((each) => chosen.includes(each)), later.find(isWrite)];
  if (next?.accesses[0]?.reads !== true || change === undefined) return [];
  return isDelete(change) && placeOf(change) < placeOf(next) ? [change] : [];
}

/** The deletes that explain why `read` does not find its keys. Only deletes by a task that had an error or a fault are returned. */
function deletesBefore(tasks: Tasks, read: Action): readonly Action[] {
  return read.accesses.flatMap((key) => {
    const last =
      key.store === 'key' && key.reads
        ? tasks.users(key, true).findLast((each) => placeOf(each) < placeOf(read))
        : undefined;
    return last !== undefined && isDelete(last) && isTroubled(tasks.of(last)) ? last : [];
  });
}

/**
 * Looks for this pattern: another request read some data, a third task overwrote the data, and then this task began while the
 * other request was still running. Returns the write, because this task may have reused the other request's stale result.
 */
function writeSinceRead(
  tasks: Tasks,
  chosen: readonly Action[],
  { request, actions: [first] }: Task,
): readonly Action[] {
  if (request === undefined || first === undefined) return [];
  const goesOn = (read: Action): boolean =>
    tasks.of(read).actions.some((each) => placeOf(each) > placeOf(first));
  return chosen
    .filter((read) => read.seesUpTo !== undefined && placeOf(read) < placeOf(first) && goesOn(read))
    .flatMap((read) =>
      read.accesses
        .flatMap((access) => tasks.users(access, true))
        .filter(
          (write) =>
            tasks.of(write) !== tasks.of(read) &&
            visibleAt(write) > placeOf(read) &&
            visibleAt(write) < placeOf(first),
        ),
    )
    .slice(0, 1);
}

/** The Redis commands that have taken the items which this task put into a list, stream, sorted set or channel. */
export function takersOf(tasks: Tasks, { actions }: Task): readonly Action[] {
  return actions.flatMap((action) => {
    const value = itemOf(action);
    const [access] = action.accesses;
    if (value === undefined || access === undefined) return [];
    return (
      tasks
        .users(access)
        .find(
          (each) =>
            placeOf(each) > placeOf(action) &&
            each.accesses.some(({ reads }) => reads) &&
            receives(each, value),
        ) ?? []
    );
  });
}
