/** Groups the actions of a run into tasks, and finds the tasks that access the same data. */

import { isCall, isRoutine, isWrite, placeOf, type Access, type Action, type Request } from './actions.js';
import { commandName } from './commands.js';
import { findsNoRow, verbOf } from './statements.js';

/** All actions that one request has caused, or one round of a program's background work. */
export interface Task {
  readonly request: Request | undefined;
  readonly actions: Action[];
}

/** A read that does not see a write, although their tasks overlap. */
export interface Miss {
  readonly read: Action;
  readonly write: Action;
  /** Whether the missed write can have had consequences: the reading task writes afterwards, or the read found no rows. */
  readonly matters: boolean;
  /** Whether a later write of the reader has taken effect. */
  readonly isActedOn: boolean;
}

/** After a pause longer than this, a program's background work starts a new task. */
const PAUSE_US = 150_000;

export class Tasks {
  readonly all: Task[] = [];
  readonly #of = new Map<Action, Task>();
  /** The actions that use each table, key or host's files. */
  readonly #users = new Map<string, Action[]>();
  /** The names of the columns that appear in the WHERE condition of any statement. */
  readonly #keyColumns = new Set<string>();
  readonly #misses = new Map<Task, readonly Miss[]>();

  constructor(actions: readonly Action[]) {
    const known = new Map<Request | string, Task>();
    for (const action of actions) {
      const { cause, transaction, host, accesses } = action;
      // A statement without a source line may belong to a request, so it is not added to the host's background task.
      const isStray = action.kind === 'statement' && action.lines.length === 0 && accesses.length > 0;
      const own = isStray ? undefined : known.get(`host ${host}`);
      const task =
        (cause === undefined
          ? (known.get(transaction ?? '') ?? (own && continues(own, action) ? own : undefined))
          : known.get(cause)) ?? this.#add(cause);
      if (cause !== undefined || !isStray) known.set(cause ?? `host ${host}`, task);
      if (transaction !== undefined) known.set(transaction, task);
      task.actions.push(action);
      this.#of.set(action, task);
      for (const name of new Set(accesses.map(nameOf)))
        if (this.#users.get(name)?.push(action) === undefined) this.#users.set(name, [action]);
      for (const { where } of accesses) for (const column of Object.keys(where)) this.#keyColumns.add(column);
    }
  }

  of(action: Action): Task {
    return this.#of.get(action) as Task;
  }

  /** The actions that may use the same rows, key or files, in their order. */
  users(access: Access, onlyWrites = false): readonly Action[] {
    return (this.#users.get(nameOf(access)) ?? []).filter(({ accesses }) =>
      accesses.some((other) => (other.writes || !onlyWrites) && this.meet(access, other)),
    );
  }

  meet(a: Access, b: Access): boolean {
    if (a.name !== b.name || a.store !== b.store) return false;
    if (excludes(a, b) || excludes(b, a)) return false;
    const theirs = b.row ?? b.where;
    return Object.entries(a.row ?? a.where).every(
      ([column, value]) =>
        !Object.hasOwn(theirs, column) || theirs[column] === value || !this.#keyColumns.has(column),
    );
  }

  /** The last write of another task that this action has seen. */
  lastWrite(action: Action): Action | undefined {
    const seen = Math.min(placeOf(action), action.seesUpTo ?? Infinity);
    return action.accesses
      .flatMap((access) => (access.reads ? this.users(access, true) : []))
      .filter(
        (write) => this.of(write) !== this.of(action) && visibleAt(write) <= seen && placeOf(write) < seen,
      )
      .reduce<Action | undefined>(
        (a, b) => (a !== undefined && visibleAt(a) > visibleAt(b) ? a : b),
        undefined,
      );
  }

  /** The writes of other tasks that overlapped this task, and that its reads did not see. */
  missesOf(task: Task): readonly Miss[] {
    const misses = this.#misses.get(task) ?? task.actions.flatMap((read) => this.#missesOfRead(task, read));
    this.#misses.set(task, misses);
    return misses;
  }

  #missesOfRead({ actions }: Task, read: Action): readonly Miss[] {
    const { seesUpTo, accesses } = read;
    // A statement that writes cannot miss another write: it sees the newest data, or waits for the lock.
    if (seesUpTo === undefined || isWrite(read)) return [];
    const lastWrite = actions.findLast((each) => isWrite(each) && placeOf(each) > placeOf(read));
    const until =
      lastWrite === undefined
        ? placeOf(read)
        : Math.min(visibleAt(lastWrite), placeOf(actions.at(-1) ?? read));
    const matters = lastWrite !== undefined || findsNoRow(read, 'UPDATE', 'DELETE', 'SELECT');
    const isActedOn = actions.some(
      (each) => isWrite(each) && placeOf(each) > placeOf(read) && visibleAt(each) < Infinity,
    );
    const writes = accesses
      .flatMap((access) => this.users(access, true))
      .filter(
        (write) =>
          this.of(write).actions !== actions &&
          placeOf(write) < until &&
          visibleAt(write) < Infinity &&
          (visibleAt(write) > seesUpTo ||
            (write.entry.who === read.entry.who && visibleAt(write) > placeOf(read))),
      );
    return [...new Set(writes)].map((write) => ({ read, write, matters, isActedOn }));
  }

  #add(request: Request | undefined): Task {
    const task = { request, actions: [] };
    this.all.push(task);
    return task;
  }
}

/** Whether a fault has affected the task, or the task has had an error. */
export function isTroubled({ actions }: Task): boolean {
  return actions.some(
    (action) =>
      !isRoutine(action) &&
      (action.entry.fault !== undefined || (action.hasFailed === true && action.kind !== 'connection')),
  );
}

export function visibleAt({ committedBy }: Action): number {
  return committedBy === undefined ? Infinity : placeOf(committedBy);
}

function excludes({ where }: Access, { values }: Access): boolean {
  const wanted = Object.values(where);
  return values !== undefined && wanted.length > 0 && !wanted.some((value) => values.includes(value));
}

function nameOf({ store, name }: Access): string {
  return `${store} ${name}`;
}

/**
 * Whether the action continues the task's round of background work. A new round begins after a restart or a pause, or when the
 * task's first call is made again from the same source line.
 */
function continues({ actions }: Task, action: Action): boolean {
  const last = actions.at(-1) as Action;
  if (action.kind === 'start' || last.kind === 'end' || action.entry.atUs - last.entry.atUs > PAUSE_US)
    return false;
  const first = actions.find(isCall);
  const siteOf = (call: Action): string => `${verbOf(call) ?? commandName(call)} ${call.lines[0]}`;
  return (
    first === undefined ||
    !isCall(action) ||
    action.lines.length === 0 ||
    siteOf(first) !== siteOf(action) ||
    first.accesses.length === 0
  );
}
