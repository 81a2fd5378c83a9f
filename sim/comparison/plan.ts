/**
 * Chooses the experiments from the results of the tour, which has sent each request alone. Two requests are paired if one writes
 * a table that the other reads or writes. The most informative experiments come first, so that the budget cuts off the least
 * informative ones.
 */

import type { Call, Experiment, Knowledge, RequestStep } from '../scenario/comparison.js';
import { MAX_STATEMENTS } from './experiment.js';
import {
  conflict,
  footprintOf,
  haveSameStatuses,
  accessesOf,
  succeeds,
  writtenBy,
  type Outcome,
} from './outcome.js';
import { byCodes, cellsOf, updatedColumns } from './rows.js';

/** A request (step), and its outcome when it was sent alone and without faults. */
export interface Visit {
  readonly step: RequestStep;
  readonly outcome: Outcome;
  /**
   * The outcome of sending the request again from the same stored data, after the rest of its sequence. Only some requests are
   * repeated.
   */
  readonly again?: Outcome;
}

export interface Planned {
  readonly experiment: Experiment;
  /** Whether each trial needs a run of its own, because the service keeps state in memory for these requests. */
  readonly isFresh: boolean;
  /** The estimated cost of the experiment, as a number of trials. */
  readonly work: number;
}

export interface Plan {
  /** The experiments within the budget, in groups. Each group is made in one simulated run. */
  readonly batches: readonly (readonly Planned[])[];
  readonly overBudget: readonly Planned[];
  readonly knowledge: Knowledge;
}

/** The range of step numbers for each sequence of requests: those of sequence `n` start at `n * STEPS_PER_SEQUENCE`. */
export const STEPS_PER_SEQUENCE = 1_000;
/** A trial in a run of its own costs about as much as this number of trials in a shared run. */
const FRESH_WORK = 6;

type Pair = readonly [Visit, Visit];

interface Crossing {
  readonly pair: Pair;
  readonly remoteness: number;
}

const BATCH_WORK = 120;
const MOST = { examples: 2, logins: 2, reads: 3, forms: 10, candidates: 12 };

export function planExperiments(visits: readonly Visit[], budget: number): Plan {
  const working = visits.filter(({ outcome }) => succeeds(outcome));
  const cached = cachedTables(visits);
  const cachedRoutes = new Set(
    visits
      .filter(
        ({ outcome, again }) =>
          (again !== undefined && !haveSameStatuses(outcome, again)) || touchesAny(outcome, cached),
      )
      .map(({ step }) => step.route),
  );
  const remembers = ({ step }: Visit): boolean => cachedRoutes.has(step.route);
  // GET requests that write are sorted last, because they usually write only a cache or a counter.
  const writers = byRoute(working.filter(writes).toSorted((a, b) => Number(isRead(a)) - Number(isRead(b))));
  const readers = byRoute(working.filter((visit) => !writes(visit) && isRead(visit) && remembers(visit)));

  function planned(
    type: Experiment['type'],
    at: Visit,
    parts: readonly Visit[],
    second: Partial<Call> = {},
  ): Planned {
    const isFresh = parts.some(remembers);
    const calls = parts.map(({ step }, place) => ({ step: step.number, ...(place === 1 && second) }));
    const reads = readers
      .filter(([reader]) => parts.some((part) => reader !== undefined && meet(part, reader)))
      .flatMap((examples) => closest(examples, at).slice(0, 1))
      .map(({ step }) => step.number)
      .slice(0, MOST.reads);
    const hasReads = type !== 'faults' && reads.length > 0;
    const statements = [...new Set(parts)].map(({ outcome }) =>
      Math.min(
        MAX_STATEMENTS,
        outcome.statements.filter((each) => type !== 'faults' || each.writes || each.commits).length,
      ),
    );
    const trials = 3 + statements.reduce((sum, count) => sum + count * (type === 'faults' ? 2 : 1), 0);
    // These kinds of experiment often end early, so they cost less: most requests can be repeated without limit, and about half
    // fail with another login or in the start state of another request.
    const share = type === 'race at the limit' || 'loginOf' in second || new Set(parts).size > 1 ? 0.6 : 1;
    return {
      experiment: { type, start: { step: at.step.number }, calls, ...(hasReads && { reads }) },
      isFresh: isFresh || hasReads,
      work: Math.ceil(trials * share) * (isFresh || hasReads ? FRESH_WORK : 1),
    };
  }
  const alone = (visit: Visit): readonly Planned[] => [
    planned('race', visit, [visit, visit]),
    planned('faults', visit, [visit]),
  ];
  const newKey = ({ outcome }: Visit): Partial<Call> =>
    outcome.requests[0]?.idempotencyKey === undefined ? {} : { otherKey: 255 };
  const variants = (visit: Visit): readonly Planned[] => [
    ...('otherKey' in newKey(visit) ? [planned('race', visit, [visit, visit], newKey(visit))] : []),
    planned('race at the limit', visit, [visit, visit], newKey(visit)),
  ];
  function withOtherLogins(visit: Visit): readonly Planned[] {
    const others = closest(working, visit).filter(
      (other) => loginOf(other) !== '' && loginOf(other) !== loginOf(visit),
    );
    return distinct(others, loginOf)
      .slice(0, loginOf(visit) === '' ? 0 : MOST.logins)
      .map(({ step }) => planned('race', visit, [visit, visit], { ...newKey(visit), loginOf: step.number }));
  }
  const writersOf = (table: string): number =>
    writers.filter((all) => all.some(({ outcome }) => footprintOf(outcome).writes.includes(table))).length;
  const crowds = new Map(
    [...new Set(working.flatMap(({ outcome }) => writtenBy(outcome)))].map((table) => [
      table,
      writersOf(table),
    ]),
  );
  /**
   * The sort key of a pair; lower is tried first. It is low if both requests are in one sequence and write a table that few
   * routes write.
   */
  function remoteness([a, b]: Pair): number {
    const shared = writtenBy(a.outcome).filter((table) => footprintOf(b.outcome).writes.includes(table));
    const crowd = Math.min(writers.length + 1, ...shared.map((table) => crowds.get(table) ?? 0));
    return crowd + (distance(a, b) < STEPS_PER_SEQUENCE ? 0 : writers.length);
  }
  /**
   * Chooses the best pairs of one request from `some` and one from `others`. Requests that share an id, or are close in a
   * sequence, probably use the same rows.
   */
  function crossed(some: readonly Visit[], others: readonly Visit[]): readonly Crossing[] {
    const pairs = some
      .slice(0, MOST.candidates)
      .flatMap((a) =>
        closest(others, a)
          .slice(0, MOST.candidates)
          .map((b) => (a.step.number < b.step.number ? [a, b] : [b, a]) as [Visit, Visit]),
      )
      .filter(([a, b]) => textOf(a) !== textOf(b) && meet(a, b))
      .sort(([a, b], [c, d]) => affinity(c, d) - affinity(a, b) || distance(a, b) - distance(c, d));
    return distinct(pairs, (pair) => pair.map(textOf).join())
      .slice(0, MOST.examples)
      .map((pair) => ({ pair, remoteness: remoteness(pair) }));
  }

  const examples = writers.map((all) => distinct(all, kindOf).concat(distinct(all, textOf)));
  const [firsts, seconds] = [0, 1].map((rank) =>
    examples.flatMap((all) => [...new Set(all)][rank] ?? []),
  ) as [Visit[], Visit[]];
  // Requests with another set of body fields get a race too. An optional field, such as a name that the client chooses, can cause
  // a race although the statements are the same.
  const otherForms = writers.flatMap((all) =>
    distinct([...firsts, ...seconds].filter((visit) => all.includes(visit)).concat(all), fieldsOf)
      .filter((visit) => !firsts.includes(visit) && !seconds.includes(visit))
      .slice(0, MOST.forms),
  );
  const sameRoute = writers.map((all) => crossed(all, all));
  const twoRoutes = writers.flatMap((all, place) =>
    [...writers.slice(place + 1), ...readers].map((others) => crossed(all, others)),
  );
  const [best, next] = [0, 1].map((rank) =>
    [...sameRoute, ...twoRoutes]
      .flatMap((ranks) => ranks[rank] ?? [])
      .sort((a, b) => a.remoteness - b.remoteness),
  ) as [Crossing[], Crossing[]];
  const experimentsOf = (some: readonly Crossing[]): readonly Planned[] =>
    some.flatMap(({ pair }) => pair.map((at) => planned('race', at, pair)));
  const all = [
    ...firsts.flatMap(alone),
    ...firsts.flatMap(variants),
    ...experimentsOf(best.slice(0, firsts.length)),
    ...firsts.flatMap(withOtherLogins),
    ...experimentsOf(best.slice(firsts.length, 3 * firsts.length)),
    ...seconds.flatMap(alone),
    ...otherForms.map((visit) => planned('race', visit, [visit, visit])),
    ...experimentsOf(best.slice(3 * firsts.length)),
    ...seconds.flatMap((visit) => [...variants(visit), ...withOtherLogins(visit)]),
    ...experimentsOf(next),
  ];
  return {
    ...inBatches(all, budget),
    knowledge: { noise: [], unread: unreadTables(visits), bookkeeping: bookkeepingOf(visits, writers) },
  };
}

function inBatches(all: readonly Planned[], budget: number): Pick<Plan, 'batches' | 'overBudget'> {
  const batches: Planned[][] = [];
  let open = { batch: [] as Planned[], work: Infinity };
  let spent = 0;
  for (const [place, each] of all.entries()) {
    if ((spent += each.work) > budget && place > 0) return { batches, overBudget: all.slice(place) };
    if (each.isFresh) batches.push([each]);
    else if ((open.work += each.work) <= BATCH_WORK) open.batch.push(each);
    else batches.push((open = { batch: [each], work: each.work }).batch);
  }
  return { batches, overBudget: [] };
}

export function writes({ outcome }: Visit): boolean {
  return succeeds(outcome) && writtenBy(outcome).length > 0;
}

const sequenceOf = (step: number): number => Math.floor(step / STEPS_PER_SEQUENCE);
const distance = (a: Visit, b: Visit): number =>
  Math.abs(a.step.number - b.step.number) +
  (sequenceOf(a.step.number) === sequenceOf(b.step.number) ? 0 : STEPS_PER_SEQUENCE);
const loginOf = ({ outcome }: Visit): string => outcome.requests[0]?.login ?? '';
const isRead = ({ outcome }: Visit): boolean => outcome.requests[0]?.method === 'GET';
const textOf = ({ outcome }: Visit): string => JSON.stringify(outcome.requests);
/** Identifies the path that a request takes through the service's code, by the kinds of statements that it sends. */
const kindOf = ({ outcome }: Visit): string => [...accessesOf(outcome).keys()].sort(byCodes).join();
/** The names of the fields in the request's body, which is JSON or a form. */
const fieldsOf = ({ outcome }: Visit): string =>
  [...new Set(outcome.requests[0]?.body.match(/"[\w-]+"(?=\s*:)|(?<=^|&)[\w%.-]+(?==)|; name="[^"]*"/g))]
    .sort(byCodes)
    .join();
const meet = (a: Visit, b: Visit): boolean => conflict(footprintOf(a.outcome), footprintOf(b.outcome));
const touchesAny = (outcome: Outcome, tables: ReadonlySet<string>): boolean =>
  footprintOf(outcome).touches.some((table) => tables.has(table));

const valuesByVisit = new WeakMap<Visit, readonly string[]>();

/** The ids in the request's path, and the primary keys of the rows that the request updates or deletes. */
function valuesOf(visit: Visit): readonly string[] {
  const { requests, changes } = visit.outcome;
  const values = valuesByVisit.get(visit) ?? [
    ...(requests[0]?.path.split(/[/?&=]/).filter((part) => /\d/.test(part) && !/^v\d$/.test(part)) ?? []),
    ...Object.values(changes).flatMap(({ key, removed }) =>
      removed.slice(0, MOST.candidates).map((row) => key.map((column) => String(row[column])).join()),
    ),
  ];
  valuesByVisit.set(visit, values);
  return values;
}

/** A score from 0 to 3 for how likely two requests use the same rows. */
function affinity(a: Visit, b: Visit): number {
  if (sequenceOf(a.step.number) !== sequenceOf(b.step.number)) return 0;
  const sharesId = valuesOf(a).some((value) => value !== '' && valuesOf(b).includes(value));
  return 2 * Number(sharesId) + Number(a.step.route !== b.step.route && loginOf(a) === loginOf(b));
}

function closest(among: readonly Visit[], to: Visit): readonly Visit[] {
  return among.toSorted((a, b) => distance(a, to) - distance(b, to));
}

function distinct<Item>(all: readonly Item[], nameOf: (item: Item) => string): readonly Item[] {
  const seen = new Set<string>();
  return all.filter((item) => seen.size < seen.add(nameOf(item)).size);
}

function byRoute(visits: readonly Visit[]): readonly (readonly Visit[])[] {
  const routes = new Map<string, Visit[]>();
  for (const visit of visits)
    if (routes.get(visit.step.route)?.push(visit) === undefined) routes.set(visit.step.route, [visit]);
  return [...routes.values()];
}

/**
 * The tables that the service seems to cache in memory: a request that was repeated from the same stored data sent different
 * statements for them.
 */
function cachedTables(visits: readonly Visit[]): ReadonlySet<string> {
  return new Set(
    visits.flatMap(({ outcome, again }) => {
      if (again === undefined || !haveSameStatuses(outcome, again)) return [];
      const [one, other] = [accessesOf(outcome), accessesOf(again)];
      return [...one, ...other].flatMap(([shape, { tables }]) =>
        one.has(shape) && other.has(shape) ? [] : tables,
      );
    }),
  );
}

function unreadTables(visits: readonly Visit[]): readonly string[] {
  const [written, read] = [new Set<string>(), new Set<string>()];
  for (const { outcome } of visits) {
    for (const { tables, insertsInto } of outcome.statements)
      for (const table of tables) if (table !== insertsInto) read.add(table);
    const shown = new Set([...cellsOf({ body: outcome.answers[0]?.body }).values()].map(String));
    for (const [table, { kind, key, removed, added }] of Object.entries(outcome.changes)) {
      if (kind === 'table') written.add(table);
      if (removed.length > 0 || added.some((row) => key.some((column) => shown.has(String(row[column])))))
        read.add(table);
    }
  }
  return [...written].filter((table) => !read.has(table)).sort(byCodes);
}

/**
 * The tables and columns that requests write only as a side effect. These are the ones that GET requests or refused requests
 * write, and the ones that nearly all routes write with the same statement outside a transaction.
 */
function bookkeepingOf(visits: readonly Visit[], writers: readonly (readonly Visit[])[]): readonly string[] {
  const namesIn = ({ outcome }: Visit, only?: readonly string[]): readonly string[] =>
    Object.entries(outcome.changes)
      .filter(([table, { kind }]) => (kind === 'table' || kind === 'keys') && (only?.includes(table) ?? true))
      .flatMap(([table, change]) => updatedColumns(change)?.map((column) => `${table}.${column}`) ?? table);
  const isRefused = ({ outcome }: Visit): boolean =>
    !succeeds(outcome) && (outcome.answers[0]?.status ?? 500) < 500;
  const firsts = writers.flatMap((all) => all.slice(0, 1));
  const common = (firsts[0]?.outcome.statements ?? []).flatMap(
    ({ shape, tables, writes: isWrite, commits }) => {
      const users = firsts.filter(({ outcome }) => outcome.statements.some((each) => each.shape === shape));
      if (!isWrite || !commits || users.length < Math.max(3, 0.75 * firsts.length)) return [];
      return users
        .map((visit) => namesIn(visit, tables))
        .reduce((a, b) => a.filter((name) => b.includes(name)));
    },
  );
  const beside = visits
    .filter((visit) => isRead(visit) || isRefused(visit))
    .flatMap((visit) => namesIn(visit));
  return [...new Set([...beside, ...common])].sort(byCodes);
}
