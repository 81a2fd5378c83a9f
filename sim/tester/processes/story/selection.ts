/**
 * Chooses the actions that a failure report of programs shows, by the data that they touch. A task is all actions of one request,
 * or of one round of background work.
 *
 * The selection starts with the suspects, the actions that the failure is about. It adds the tasks that raced with the suspects,
 * held their locks or wrote what they read, and the tasks that had an error or a fault on the same data. If none of these
 * explains the failure, it also adds the tasks that are nearest in time, because an omitted cause is worse than a long report.
 */

import { groupBy } from '../../../../core/collections/group-by.js';
import { isCall, isRoutine, isWrite, placeOf, type Access, type Action } from './actions.js';
import { isCounter, startsCounter } from './commands.js';
import { linksOf, takersOf } from './links.js';
import { MIN_REPEATS, shapeOf } from '../../../story/repeats.js';
import { endsTransaction, findsNoRow, isBareBegin } from './statements.js';
import { isErrorLog, type Suspects } from './suspects.js';
import { isTroubled, visibleAt, type Miss, type Task, type Tasks } from './tasks.js';

/**
 * Limits on the rows of a report. A run with at most `all` rows is shown in full. Optional rows are added up to `explained` once
 * a cause is found, and else up to `unexplained`. Likely causes are added up to `most`.
 */
const ROWS = { all: 14, explained: 11, unexplained: 24, most: 32 };
/** The maximum number of rows for one task: `suspect` for a request that the failure is about, and `other` for any other task. */
const TASK_ROWS = { suspect: 14, other: 7 };
const MAX_SEARCHED = 400;
const MAX_IDENTIFIED = 4;
const MAX_LINKS = 2;

export interface Selection {
  readonly actions: ReadonlySet<Action>;
  /** The pairs of a shown read and a shown write that the read did not see. The report prints a remark under each such read. */
  readonly misses: readonly Miss[];
}

export function selectActions(tasks: Tasks, suspects: Suspects, diverges: Action | undefined): Selection {
  return new Selector(tasks, suspects, diverges).select();
}

class Selector {
  readonly #chosen = new Map<Task, readonly Action[]>();
  /** The actions that are always shown, even if other rows of their task are left out. */
  readonly #needed: Set<Action>;
  readonly #data: Access[];
  #rows = 0;

  constructor(
    readonly tasks: Tasks,
    readonly suspects: Suspects,
    readonly diverges: Action | undefined,
  ) {
    this.#needed = new Set([...suspects.actions, ...[diverges ?? [], suspects.since ?? []].flat()]);
    this.#data = [...suspects.accesses];
  }

  select(): Selection {
    const { tasks, suspects, diverges } = this;
    const every = tasks.all.flatMap(({ actions }) =>
      actions.filter((each) => !isRoutine(each) && !isPlainBegin(each)),
    );
    const first = [...new Set(suspects.actions.map((action) => tasks.of(action)))];
    const hasData = first.some(({ actions }) => actions.some(isCall));
    const main = [...first, ...(hasData ? [] : suspects.named.slice(0, 3))];
    this.#data.push(...main.flatMap(({ actions }) => actions.flatMap(({ accesses }) => accesses)));
    for (const task of main)
      this.#add(task, Infinity, task.request === undefined ? TASK_ROWS.other : TASK_ROWS.suspect);
    if (diverges !== undefined) this.#add(tasks.of(diverges), Infinity);

    if (suspects.isWhole !== true) {
      this.#addOthers(main);
      this.#addLinks(main);
    }

    const actions = new Set([
      ...(every.length <= ROWS.all ? every : []),
      ...[...this.#chosen.values()].flat(),
    ]);
    const misses = [...new Set([...actions].map((action) => tasks.of(action)))].flatMap((task) => {
      const told = tasks.missesOf(task).filter(({ read, write }) => actions.has(read) && actions.has(write));
      // If several reads miss the writes of one task, keep the statements: they are more informative than cache lookups.
      return told.filter(
        ({ read, write }) =>
          read.kind === 'statement' ||
          !told.some((other) => other.read.kind === 'statement' && tasks.of(other.write) === tasks.of(write)),
      );
    });
    return { actions, misses };
  }

  #addOthers(main: readonly Task[]): void {
    const isNamed = main.some(({ request }) => request?.isNamed === true);
    if (!isNamed) this.#addCauses(main);
    const budget = (): number => (isNamed || this.#isExplained() ? ROWS.explained : ROWS.unexplained);
    for (const task of this.suspects.named) this.#add(task, budget());
    if (!this.#hasRace() && !this.#isStuck())
      for (const write of this.#lastWrites([...this.#chosen.keys()]))
        if (!isCounter(write) || !this.#isExplained()) this.#addFor(write, budget());
    if (!isNamed && !this.#isExplained())
      for (const task of this.#nearest(main)) this.#add(task, ROWS.unexplained);
  }

  #addLinks(main: readonly Task[]): void {
    const chosen = [...this.#chosen.values()].flat().sort((a, b) => placeOf(a) - placeOf(b));
    const links = linksOf(this.tasks, chosen, main, this.suspects.accesses, this.#hasRace()).filter(
      (each) => !chosen.includes(each),
    );
    for (const link of [...new Set(links)].slice(0, MAX_LINKS)) this.#addFor(link, ROWS.most);
  }

  #addCauses(main: readonly Task[]): void {
    const { tasks, suspects } = this;
    // If the failure is about a `note` of a program, the check may have compared it with an earlier note of the same host. Add
    // the earlier note too.
    const twins = suspects.named.flatMap(
      ({ actions }) =>
        actions.find((each) =>
          suspects.actions.some(
            (other) =>
              other.kind === 'note' && each.kind === 'note' && each !== other && each.host === other.host,
          ),
        ) ?? [],
    );
    for (const twin of twins.slice(0, 2)) this.#addFor(twin, ROWS.most);
    // If many tasks mention an id from the failure's message, prefer the tasks that write, or that had an error or a fault.
    const weightOf = (task: Task): number => Number(isTroubled(task)) + Number(task.actions.some(isWrite));
    const identified = suspects.identified
      .filter((task) => !main.includes(task))
      .sort((a, b) => weightOf(b) - weightOf(a))
      .slice(0, MAX_IDENTIFIED);
    for (const task of main) this.#addPartners(task);
    if (!this.#hasRace() && !main.some(({ actions }) => actions.some(isCounter)))
      for (const task of identified) {
        this.#add(task, ROWS.most);
        this.#addPartners(task);
      }
    if (suspects.isStall)
      for (const taker of main.flatMap((task) => takersOf(tasks, task))) this.#addFor(taker, ROWS.most);
    for (const task of main) for (const attempt of this.#earlierAttempts(task)) this.#add(attempt, ROWS.most);
    if (this.#hasRace() || this.#isStuck()) return;
    if (identified.some((task) => this.#chosen.has(task) && isTroubled(task))) return;
    // A wrong answer often stems from the last read, so add the task that wrote the data which was read.
    const [source] = suspects.accesses.length > 0 ? [] : this.#lastWrites(main, isOfFewRows);
    if (source !== undefined && !isCounter(source)) {
      this.#addFor(source, ROWS.most);
      this.#data.push(...tasks.of(source).actions.flatMap(({ accesses }) => accesses));
      this.#addPartners(tasks.of(source));
    }
    if (this.#hasRace()) return;
    const users = this.#usersOfData();
    const origin = source !== undefined && isCounter(source) ? startOfCounter(tasks, source) : undefined;
    if (origin !== undefined) this.#addFor(origin, ROWS.most);
    const races = users.flatMap((task) => this.#racesOf(task).toReversed());
    const race = races.find(({ isActedOn, read }) => isActedOn && this.#bearsOnQuery(read));
    if (race !== undefined) this.#addRace(race);
    // A broken query may depend on the writes of several tasks, so add another writer.
    const writer =
      suspects.accesses.length > 0 &&
      !suspects.isStall &&
      race === undefined &&
      users.find((task) => !this.#chosen.has(task) && this.#writesData(task));
    if (writer) this.#add(writer, ROWS.most);
    const start = origin ?? suspects.since;
    if (start !== undefined && isTroubled(tasks.of(start))) return;
    const troubled = users.filter(
      (task) => isTroubled(task) && task.actions.some((each) => isWrite(each) || each.leavesOpen),
    );
    // Prefer a task that has written and then failed, because it may have done only half of its work.
    const halfDone = troubled.filter(({ actions }) =>
      actions.some((each) => isWrite(each) && visibleAt(each) < Infinity),
    );
    for (const task of (halfDone.length > 0 ? halfDone : troubled).slice(0, race === undefined ? 2 : 1)) {
      this.#add(task, race === undefined ? ROWS.most : ROWS.unexplained);
      for (const attempt of this.#laterAttempt(task)) this.#add(attempt, ROWS.unexplained);
    }
  }

  /** The tasks that use the data of the failure, the most likely cause first. */
  #usersOfData(): readonly Task[] {
    const { tasks, suspects } = this;
    const exact = suspects.accesses.length > 0 ? suspects.accesses : this.#data;
    const distinct = new Map(
      exact.map((access) => [JSON.stringify([access.name, access.where, access.row]), access]),
    );
    const actions = [...new Set([...distinct.values()].flatMap((access) => tasks.users(access)))].sort(
      (a, b) => placeOf(b) - placeOf(a),
    );
    const since =
      suspects.since === undefined ? Infinity : placeOf(tasks.of(suspects.since).actions[0] as Action);
    const ordered = [...actions.filter((each) => placeOf(each) >= since).reverse(), ...actions];
    return [...new Set(ordered.map((action) => tasks.of(action)))].slice(0, MAX_SEARCHED);
  }

  #racesOf(task: Task): readonly Miss[] {
    return this.tasks
      .missesOf(task)
      .filter(
        ({ matters, read, write }) =>
          matters && (this.#usesData(read) || this.#usesData(write) || this.#writesData(task)),
      );
  }

  #writesData({ actions }: Task): boolean {
    return actions.some((each) => isWrite(each) && this.#usesData(each));
  }

  #addPartners(task: Task): void {
    const { tasks } = this;
    for (const action of task.actions)
      for (const blocker of action.blockers ?? [])
        if (action.hasFailed === true || action.isAwaited === true) this.#addFor(blocker, ROWS.most);
    const own = this.#racesOf(task);
    const readers = new Set(
      task.actions.flatMap(({ accesses }) =>
        accesses.flatMap((access) => (access.writes ? tasks.users(access) : [])),
      ),
    );
    const [from, until] = [placeOf(task.actions[0] as Action), placeOf(task.actions.at(-1) as Action)];
    const others = [...new Set([...readers].map((reader) => tasks.of(reader)))]
      .filter(
        ({ actions }) => placeOf(actions[0] as Action) < until && placeOf(actions.at(-1) as Action) > from,
      )
      .flatMap((other) =>
        tasks.missesOf(other).filter(({ matters, write }) => matters && tasks.of(write) === task),
      );
    const races = [...own.toReversed(), ...others]
      .filter(({ read }) => this.#bearsOnQuery(read))
      .sort((a, b) => Number(b.isActedOn) - Number(a.isActedOn));
    const [first] = races;
    if (first !== undefined) this.#addRace(first);
    // Add a second race on other data, which may be the real cause.
    const second = races.find(({ read }) => read.accesses[0]?.name !== first?.read.accesses[0]?.name);
    if (second !== undefined) this.#addRace(second);
  }

  #addRace({ read, write }: Miss): void {
    this.#addFor(read, ROWS.most);
    this.#addFor(write, ROWS.most);
  }

  /** The failed attempts of the same request by the same client, just before this task. */
  #earlierAttempts(task: Task): readonly Task[] {
    const before = this.#sameRequests(task).filter((other) => startOf(other) < startOf(task));
    const failed = before.slice(before.findLastIndex(({ request }) => (request?.status ?? 500) < 500) + 1);
    return this.suspects.isStall ? [] : failed.filter(({ actions }) => actions.length > 2).slice(-2);
  }

  #laterAttempt(task: Task): readonly Task[] {
    return task.actions[0]?.hasBody === true
      ? this.#sameRequests(task)
          .filter((other) => startOf(other) > startOf(task))
          .slice(0, 1)
      : [];
  }

  #sameRequests({ request, actions }: Task): readonly Task[] {
    const values = actions[0]?.values.join();
    return this.tasks.all.filter(
      (other) =>
        request !== undefined &&
        other.request?.client === request.client &&
        other.actions[0]?.values.join() === values,
    );
  }

  /** For each read of these tasks, the last write of another task that the read has seen. A task's last read comes first. */
  #lastWrites(readers: readonly Task[], counts: (read: Action) => boolean = () => true): readonly Action[] {
    return readers.flatMap(({ actions }) =>
      actions
        .filter(counts)
        .slice(-TASK_ROWS.suspect)
        .reverse()
        .flatMap((action) => this.tasks.lastWrite(action) ?? []),
    );
  }

  /**
   * Candidates for the report among the tasks around the first suspect. First come a few that use the failure's data, then the
   * two latest, then a few with an error or a fault, and then all earlier tasks, the latest first.
   */
  #nearest(main: readonly Task[]): readonly Task[] {
    const { tasks, suspects } = this;
    const at = main[0] === undefined ? Infinity : placeOf(main[0].actions.at(-1) as Action);
    const before = tasks.all.filter((task) => startOf(task) <= at).reverse();
    const kinds = groupBy(before, ({ actions }) =>
      actions.map(({ entry }) => shapeOf({ ...entry, who: '' })).join(),
    );
    // For a stall, each kind of request is shown once. The report's `waits` shows the work that a program repeats by itself.
    const once = new Set(
      [...kinds.values()].flatMap((alike) =>
        alike[0]?.request === undefined && alike.length >= MIN_REPEATS ? [] : alike.slice(0, 1),
      ),
    );
    // Skip tasks that repeat an error log line. The report already shows that error with its first occurrence.
    const repeated = new Set(suspects.actions.filter(isErrorLog).map(({ message }) => message));
    const isNew = (task: Task): boolean =>
      (!suspects.isStall || once.has(task)) && !task.actions.some((each) => repeated.has(each.message));
    const troubled = before.filter(isTroubled);
    return [
      ...new Set([
        ...this.#usersOfData().slice(0, 3),
        ...before.slice(0, 2),
        ...troubled.slice(0, 3),
        ...before,
      ]),
    ]
      .filter(isNew)
      .slice(0, MAX_SEARCHED);
  }

  #hasRace(): boolean {
    const chosen = new Set([...this.#chosen.values()].flat());
    return [...this.#chosen.keys()].some(
      (task) =>
        this.#racesOf(task).some(
          ({ read, write, isActedOn }) =>
            (isActedOn || this.#isOfSuspect(read)) && chosen.has(read) && chosen.has(write),
        ) || task.actions.some(({ blockers, hasFailed }) => blockers !== undefined && hasFailed === true),
    );
  }

  /** A task's read can have broken a query only if the task writes the query's data, or has tried to. */
  #bearsOnQuery(read: Action): boolean {
    const { tasks, suspects } = this;
    const meets = (access: Access): boolean => suspects.accesses.some((other) => tasks.meet(access, other));
    return (
      suspects.accesses.length === 0 ||
      findsNoRow(read, 'UPDATE', 'DELETE') ||
      tasks.of(read).actions.some(({ accesses }) => accesses.some((access) => access.writes && meets(access)))
    );
  }

  /** Whether the run has stalled because a suspect action waits for an answer, or holds an open transaction or a connection. */
  #isStuck(): boolean {
    const { isStall, actions, since } = this.suspects;
    return (
      isStall &&
      since === undefined &&
      actions.some(
        (each) =>
          each.kind !== 'request' && [each.isAwaited, each.leavesOpen, each.keepsConnection].includes(true),
      )
    );
  }

  #isOfSuspect(action: Action): boolean {
    return this.suspects.actions.some((each) => this.tasks.of(each) === this.tasks.of(action));
  }

  /**
   * Whether the chosen rows explain the failure: they show a race, a stuck call, or an error together with access to a database
   * or file. An error alone is not enough if the program keeps its data in memory, because the rows cannot show which error
   * affected the data.
   */
  #isExplained(): boolean {
    const { isStall, named } = this.suspects;
    const chosen = [...this.#chosen.keys()];
    if (this.#hasRace() || this.#isStuck()) return true;
    if (isStall && this.#data.length === 0) return named.some((task) => this.#chosen.has(task));
    return (
      chosen.some(({ actions }) => actions.some((each) => isCall(each) || each.kind === 'file')) &&
      chosen.some(isTroubled)
    );
  }

  #usesData({ accesses }: Action): boolean {
    return accesses.some((access) => this.#data.some((other) => this.tasks.meet(access, other)));
  }

  #addFor(action: Action, budget: number): void {
    const task = this.tasks.of(action);
    this.#needed.add(action);
    const told = this.#chosen.get(task);
    if (told === undefined) this.#add(task, budget);
    else if (!told.includes(action) && this.#rows < budget) {
      this.#chosen.set(task, [...told, action]);
      this.#rows += 1;
    }
  }

  #add(task: Task, budget: number, most = TASK_ROWS.other): void {
    if (this.#chosen.has(task)) return;
    const actions = this.#shorten(task, most);
    if (actions.length === 0 || this.#rows + actions.length > budget) return;
    this.#chosen.set(task, actions);
    this.#rows += actions.length;
  }

  /** Chooses about `most` actions of a task. It prefers needed actions, then those with a fault, then requests, answers and errors. */
  #shorten({ actions }: Task, most: number): readonly Action[] {
    const weightOf = (action: Action, place: number): number => {
      const { kind, entry, hasFailed } = action;
      if (this.#needed.has(action)) return 6;
      if (entry.fault !== undefined || (place === 0 && kind === 'request') || kind === 'end') return 5;
      if (kind === 'answer' || kind === 'request' || hasFailed === true) return 4;
      if (endsTransaction(action)) return 3;
      return (
        Number(this.#usesData(action)) * 2 +
        Number(isWrite(action)) * 1.5 +
        Number(!isCall(action) || action.accesses.length > 0) * 0.5
      );
    };
    const told = actions.filter(
      (each, place) =>
        this.#needed.has(each) ||
        !(isRoutine(each) || (isPlainBegin(each) && actions.slice(place + 1).some(isCall))),
    );
    return told
      .map((action, place) => ({ action, weight: weightOf(action, place) }))
      .reverse()
      .sort((a, b) => b.weight - a.weight)
      .filter(
        ({ weight }, rank) =>
          told.length <= most || (weight > 0 && rank < most) || (weight > 3 && rank < 2 * most) || rank === 0,
      )
      .map(({ action }) => action);
  }
}

function startOf({ actions }: Task): number {
  return placeOf(actions[0] as Action);
}

/** A plain BEGIN is left out, because the `|` before the next statement already shows the transaction. */
function isPlainBegin(action: Action): boolean {
  return isBareBegin(action) && action.entry.fault === undefined;
}

/**
 * Whether the action accesses specific rows or keys, and not a whole table. Only then is the last writer of that data a likely
 * cause of the failure.
 */
function isOfFewRows({ accesses }: Action): boolean {
  return accesses.some(({ store, where }) => store !== 'table' || Object.keys(where).length > 0);
}

/**
 * The first write of a Redis counter since its key was created. The value depends on all writes since then, so the report shows
 * the first.
 */
function startOfCounter(tasks: Tasks, last: Action): Action | undefined {
  const writes = last.accesses
    .flatMap((access) => tasks.users(access, true))
    .filter((each) => placeOf(each) <= placeOf(last));
  return writes.findLast(startsCounter) ?? writes[0];
}
