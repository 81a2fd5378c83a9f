/**
 * Finds the suspects in a failing run of programs: the actions and the data that the failure is about. The rows of the report are
 * chosen starting from these.
 */

import { groupBy } from '../../../../core/collections/group-by.js';
import type { Failure } from '../../../world/state.js';
import { isAmong, isCall, isWrite, placeOf, type Access, type Action, type ProgramRun } from './actions.js';
import type { RunFacts } from '../../../story/facts.js';
import { findsNoRow, hidesWrite } from './statements.js';
import type { Task, Tasks } from './tasks.js';

export interface Suspects {
  /** The actions that the failure is about. The report always shows their tasks. */
  readonly actions: readonly Action[];
  /** The data that a broken query reads. */
  readonly accesses: readonly Access[];
  /** The tasks whose actions contain a rare value that also appears in the failure's message, the best match first. */
  readonly named: readonly Task[];
  /** The tasks among `named` that match by an id. A small number does not count as an id. */
  readonly identified: readonly Task[];
  /** Whether the run has failed by not ending. Then its last actions say little, and the first error or fault is the likely cause. */
  readonly isStall: boolean;
  /**
   * Whether the report shows only the tasks of the suspect actions. That is so if the cause depends on no data, as with an
   * `error` event without a listener.
   */
  readonly isWhole?: boolean;
  /** The commit since which a query of `eventually` has been false. */
  readonly since?: Action | undefined;
}

/** A number or id from the failure's message is ignored as a clue if it appears in more tasks than this. */
const MAX_SHARERS = { number: 5, id: 12 };
const ID = /\d{4}|[a-z].*[\d@]|\d.*[a-z]/i;
/** A number with a unit is no id. */
const QUANTITY = /\b\d+ (ms|bytes?)\b/g;
const MAX_SEARCHED_CHARS = 4_000;
/** A call that has waited this long at the end of a run is assumed never to get its answer. */
const HANGS_US = 20_000_000;
const MAX_HANGING = 2;
const MAX_FOLLOWED = 200;
/** An error within this time of a connection's end may result from it. */
const SOON_US = 500_000;
export const OF_CONNECTION = /\bE(CONN[A-Z]+|AI_AGAIN|TIMEDOUT|PIPE|HOSTUNREACH)\b|connection|closed/i;

const MAX_JOB_ACTIONS = 10;

/** @param ofJobs for a finding of the comparison: the tables whose writes by background jobs are told. */
export function suspectsOf(
  run: ProgramRun,
  tasks: Tasks,
  facts: RunFacts,
  failure: Failure,
  ofJobs: readonly string[] | 'all' = [],
): Suspects {
  const { actions, topic } = run;
  const [headline = ''] = failure.detail.split('\n', 1);
  const isStall = topic.isStall || facts.stall !== undefined;
  const query = run.queries.get(failure.property);
  const plain = { accesses: [], named: [], identified: [], isStall };
  const labelled = actions.filter(({ cause, kind }) => cause?.isNamed === true && kind === 'request');
  if (labelled.length > 0)
    return {
      ...plain,
      actions: [...labelled, ...workOfJobs(actions, labelled[0] as Action, ofJobs)],
    };
  const hanging = isStall ? [...hangingCalls(run, failure), ...stoppedConsumer(run, failure)] : [];
  if (query !== undefined) {
    const where = firstColumnOf(query.rows);
    const accesses = query.accesses.map((access) => ({ ...access, where: { ...access.where, ...where } }));
    const distance = ({ committedBy }: Action): number =>
      Math.abs((committedBy?.entry.atUs ?? Infinity) - query.sinceUs);
    const writes = query.accesses.flatMap((access) => tasks.users({ ...access, where: {} }, true));
    const [write] = [
      ...(writes.length > 0 ? writes : actions.filter((each) => isWrite(each) || hidesWrite(each))),
    ]
      .filter((each) => each.committedBy !== undefined && (query.hasHeld || !isStall))
      .sort((a, b) => distance(a) - distance(b) || placeOf(b) - placeOf(a));
    const left = isStall && write !== undefined ? neglected(tasks, writes, write) : undefined;
    // In a stall, the ids come from the insert of the row that was never processed. Otherwise they come from the check's message.
    const values = isStall
      ? (left ?? write)?.accesses.flatMap(({ row = {}, values = [] }) => [...Object.values(row), ...values])
      : [query.rows];
    return {
      ...plain,
      identified: namedIn(tasks, values?.join(' ') ?? '').identified,
      accesses,
      actions: [write ?? [], left ?? [], hanging].flat(),
      since: isStall ? write?.committedBy : undefined,
    };
  }
  const { statements = [], server } = topic;
  if (statements.length > 0) return { ...plain, actions: statements };
  if (server !== undefined)
    return {
      ...plain,
      actions: [
        ...unanswered(
          run,
          server,
          hanging.find(({ isAwaited }) => isAwaited),
        ),
        ...hanging,
      ],
    };
  const named = namedIn(tasks, headline);
  if (isStall)
    return {
      ...plain,
      ...named,
      actions: hanging.length > 0 ? hanging : lastOfNamedHost(run, headline),
    };
  const thrown = thrownIn(run, failure);
  const lost = thrown && lostConnection(run, thrown);
  if (thrown !== undefined && lost !== undefined) {
    const call = actions.findLast(
      (each) => isCall(each) && each.host === lost.host && each.peer === lost.peer && each.hasFailed === true,
    );
    const isCut =
      call !== undefined &&
      !actions.some(
        (each) => each.kind === 'answer' && each.cause === call.cause && each.cause?.status !== undefined,
      );
    return {
      ...plain,
      actions: [thrown, lost, ...(isCut && thrown.entry.atUs - call.entry.atUs < HANGS_US ? [call] : [])],
      isWhole: true,
    };
  }
  const last = thrown ?? lastChecked(run, failure);
  if (last === undefined) return { ...plain, ...named, actions: [] };
  const [log, first] = repeatedError(run, last);
  if (log === undefined || first === undefined) return { ...plain, ...named, actions: [last] };
  const isKept = OF_CONNECTION.test(log.message ?? '') && log.entry.atUs - first.entry.atUs > HANGS_US;
  return { ...plain, ...named, actions: [last, log, first], isWhole: isKept };
}

export function isErrorLog({ kind, hasFailed }: Action): boolean {
  return kind === 'log' && hasFailed === true;
}

/**
 * Finds an error that this action's request has logged although none of its calls has failed, which suggests a cached error.
 * Returns that log line, and the first equal line that the process logged for an earlier request of the same route.
 */
export function repeatedError({ actions }: ProgramRun, { cause }: Action): readonly Action[] {
  const own = cause === undefined ? [] : actions.filter((each) => each.cause === cause);
  const log = own.findLast(isErrorLog);
  if (
    log === undefined ||
    own.some((each) => each.kind === 'connection' || (isCall(each) && each.hasFailed === true))
  )
    return [];
  const start = actions.findLastIndex(
    (each) => each.kind === 'start' && each.host === log.host && placeOf(each) < placeOf(log),
  );
  const same = actions
    .slice(start + 1)
    .filter((each) => each.host === log.host && each.kind === 'log' && each.message === log.message);
  const first = same.find((each) => each.cause?.route === cause?.route);
  return first === undefined || first.cause === cause ? [] : [log, first];
}

/**
 * For a stall whose message `text` names a host: if that host has lost a connection since its last log line that is no error,
 * returns the log line and the loss of the connection.
 */
function lastOfNamedHost({ actions, clients }: ProgramRun, text: string): readonly Action[] {
  const words = new Set(text.match(/[\w.-]+/g));
  const own = actions.filter(({ host, cause }) => host !== clients && words.has(host) && cause === undefined);
  const log = own.findLast(({ kind, hasFailed }) => kind === 'log' && hasFailed !== true);
  const loss = log && own.find((each) => each.kind === 'connection' && placeOf(each) > placeOf(log));
  return log === undefined || loss === undefined ? [] : [log, loss];
}

/** The action in which a program has thrown. It takes the last match, because earlier failures may have been accepted. */
export function thrownIn({ actions }: ProgramRun, { detail }: Failure): Action | undefined {
  return actions.findLast((each) => each.kind === 'failure' && detail.includes(each.message ?? ''));
}

/** The end of the connection whose `error` event had no listener. */
export function lostConnection({ actions }: ProgramRun, thrown: Action): Action | undefined {
  if (thrown.isUnheard !== true) return undefined;
  return actions.findLast(
    ({ kind, host, entry }) =>
      kind === 'connection' && host === thrown.host && Math.abs(thrown.entry.atUs - entry.atUs) <= SOON_US,
  );
}

/**
 * The action that made the check fail, among the actions at the time of the failure. Undefined if there is none at that time, as
 * for a check at the end of a run.
 */
function lastChecked({ actions, clients }: ProgramRun, { atUs, detail }: Failure): Action | undefined {
  const last = actions.filter(
    ({ entry, kind }) => entry.atUs === atUs && (kind !== 'request' || actions.length === 1),
  );
  return (
    last.findLast((action) => action.kind === 'log' && detail.includes(action.message ?? '')) ??
    last.findLast(({ kind, host }) => kind === 'note' || kind === 'messages' || host === clients) ??
    last.at(-1)
  );
}

/**
 * The first calls of programs that have waited very long for an answer at the end of the run. Calls that a fault has hit are
 * preferred, because other calls may only wait for their locks.
 */
export function hangingCalls({ actions, clients }: ProgramRun, { atUs }: Failure): readonly Action[] {
  const hanging = actions.filter(
    ({ isAwaited, entry, host }) => isAwaited === true && host !== clients && atUs - entry.atUs > HANGS_US,
  );
  const injected = hanging.filter(({ entry }) => entry.fault !== undefined);
  return (injected.length > 0 ? injected : hanging).slice(0, MAX_HANGING);
}

/** For a program that has stopped asking for work: its last blocking command, and its first and last connection errors after that. */
export function stoppedConsumer({ actions }: ProgramRun, { atUs }: Failure): readonly Action[] {
  const byHost = groupBy(
    actions.filter(({ blocks }) => blocks !== undefined),
    ({ host }) => host,
  );
  const last = [...byHost.values()]
    .filter((own) => own.every(({ blocks }) => blocks === 'for a while'))
    .flatMap((own) => own.slice(-1))
    .find(({ entry, cause }) => cause === undefined && atUs - entry.atUs > HANGS_US);
  if (last === undefined) return [];
  const losses = actions.filter(
    (each) =>
      each.kind === 'connection' &&
      each.host === last.host &&
      each.peer === last.peer &&
      placeOf(each) > placeOf(last),
  );
  return [last, ...losses.slice(0, 1), ...losses.slice(1).slice(-1)];
}

/** For a stall: the first request in the final series of failures of one route of `server`, and the actions that probably blocked it. */
function unanswered(
  { actions, clients }: ProgramRun,
  server: string,
  hanging: Action | undefined,
): readonly Action[] {
  const requests = actions.filter(
    ({ kind, host, cause }) => kind === 'request' && host === clients && cause?.server === server,
  );
  const hasFailed = ({ cause }: Action): boolean => (cause?.status ?? 500) >= 500;
  const route = requests.findLast(hasFailed)?.cause?.route;
  const alike = requests.filter(({ cause }) => cause?.route === route);
  const streak = alike.slice(alike.findLastIndex((each) => !hasFailed(each)) + 1);
  if (hanging !== undefined) {
    const next = streak.find((each) => placeOf(each) > placeOf(hanging)) ?? streak.at(-1);
    return next === undefined ? [] : [next];
  }
  const lastEnd = actions.findLast(({ kind, host }) => kind === 'end' && host === server);
  // Requests that an earlier process has left unanswered say nothing about the current one.
  const first =
    streak.find((each) => placeOf(each) > (lastEnd === undefined ? 0 : placeOf(lastEnd))) ?? streak.at(-1);
  if (first === undefined) return [];
  const reached = actions.some((each) => each.cause === first.cause && each.peer === server);
  if (!reached && lastEnd !== undefined) {
    const call = actions.findLast(
      (each) => each.host === server && isCall(each) && placeOf(each) < placeOf(lastEnd),
    );
    return [first, lastEnd, ...(call === undefined ? [] : [call])];
  }
  const open = openTransactions(actions, server).slice(0, MAX_HANGING);
  if (open.length > 0) return [streak.at(-2) ?? first, ...open];
  const hasCalls = actions.some((each) => each.cause === first.cause && isCall(each));
  return [first, ...(hasCalls ? [] : keptConnections(actions, server).slice(0, MAX_HANGING))];
}

/** The last statements on the connections that a host never closed. Only those of the most frequent source line are returned. */
export function keptConnections(actions: readonly Action[], server: string): readonly Action[] {
  const kept = actions.filter(({ host, keepsConnection }) => host === server && keepsConnection === true);
  return [...groupBy(kept, ({ lines }) => lines[0]).values()].sort((a, b) => b.length - a.length)[0] ?? [];
}

/** The last statement of each transaction that the present process of a host has not ended. */
export function openTransactions(actions: readonly Action[], server: string): readonly Action[] {
  const start = actions.findLastIndex(({ kind, host }) => kind === 'start' && host === server);
  const answered = new Set(
    actions.flatMap(({ kind, peer, cause }) => (kind === 'answer' && peer === server ? cause : [])),
  );
  const last = new Map<string, Action>();
  for (const action of actions.slice(start + 1))
    if (action.host === server && action.kind === 'statement' && action.transaction !== undefined)
      last.set(action.transaction, action);
  return [...last.values()].filter(
    // The database may have ended the session, but a request that was never answered still holds its client from the pool.
    ({ leavesOpen, keepsConnection, cause }) =>
      leavesOpen === true && (keepsConnection === true || (cause !== undefined && !answered.has(cause))),
  );
}

/** The first string or integer in a query's rows. `JSON.parse` would round large ids, and the rows may be cut. */
function firstColumnOf(rows: string): Readonly<Record<string, string>> {
  const [, name, text, number = ''] = /[{,]"(\w+)":(?:"([^"]*)"|(-?\d+))/.exec(rows) ?? [];
  return name === undefined ? {} : { [name]: text ?? number };
}

/**
 * Finds the first insert after `since` whose row nobody has updated or deleted, provided that the row of `since` was. That row
 * may be a job that was never processed.
 */
function neglected(tasks: Tasks, writes: readonly Action[], since: Action): Action | undefined {
  const isFollowed = (write: Action): boolean =>
    write.accesses.some((access) =>
      tasks
        .users(access, true)
        .some(
          (other) =>
            placeOf(other) > placeOf(write) &&
            other.committedBy !== undefined &&
            other.accesses.some(({ row }) => row === undefined),
        ),
    );
  const inserts = writes.filter(
    (each) => each.committedBy !== undefined && each.accesses.some(({ row }) => row !== undefined),
  );
  if (!inserts.includes(since) || !isFollowed(since)) return undefined;
  return inserts
    .slice(inserts.indexOf(since), inserts.indexOf(since) + MAX_FOLLOWED)
    .find((each) => !isFollowed(each));
}

function namedIn(tasks: Tasks, headline: string): Pick<Suspects, 'named' | 'identified'> {
  const wordsOf = (text: string): readonly string[] =>
    text
      .slice(0, MAX_SEARCHED_CHARS)
      .replace(QUANTITY, '')
      .match(/\w+(?:[-.@]\w+)*/g) ?? [];
  const wanted = new Set(wordsOf(headline).filter((word) => /[\d@_-]/.test(word)));
  const sharers = new Map<string, Set<Task>>();
  for (const task of tasks.all)
    for (const action of task.actions)
      for (const word of action.values.flatMap(wordsOf))
        if (wanted.has(word)) sharers.set(word, (sharers.get(word) ?? new Set<Task>()).add(task));
  const rare = [...sharers].filter(
    ([word, { size }]) => size <= MAX_SHARERS[ID.test(word) ? 'id' : 'number'],
  );
  const scores = new Map<Task, number>();
  for (const [, each] of rare)
    for (const task of each) scores.set(task, (scores.get(task) ?? 0) + 1 / each.size);
  const named = [...scores]
    .reverse()
    .sort((a, b) => b[1] - a[1])
    .map(([task]) => task);
  return {
    named,
    identified: named.filter((task) => rare.some(([word, each]) => ID.test(word) && each.has(task))),
  };
}

/** The writes of the user's jobs after a request, the reads that they follow, and the end of a process. */
function workOfJobs(
  actions: readonly Action[],
  request: Action,
  tables: readonly string[] | 'all',
): readonly Action[] {
  const place = actions.indexOf(request);
  const isOfJob = (each: Action): boolean =>
    each.cause === undefined && each.kind === 'statement' && !findsNoRow(each);
  const writes = actions
    .slice(place)
    .filter(
      (each) =>
        isOfJob(each) &&
        each.accesses.some((access) => access.writes && (tables === 'all' || isAmong(access, tables))),
    );
  // The statements of a queue's library have no line of the user.
  const own = writes.filter(({ lines }) => lines.length > 0);
  const told = (own.length > 0 ? own : writes).slice(0, MAX_JOB_ACTIONS);
  const reads = told.flatMap(
    (write) =>
      actions
        .slice(0, actions.indexOf(write))
        .findLast(
          (each) => isOfJob(each) && each.entry.who === write.entry.who && each.accesses.length > 0,
        ) ?? [],
  );
  const end = actions.slice(place).find(({ kind }) => kind === 'end' && tables === 'all');
  return [...new Set([...reads, ...told, ...(end === undefined ? [] : [end])])];
}
