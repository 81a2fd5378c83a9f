/**
 * Chooses the experiments from the results of the tour, which has sent each request alone. Two requests are paired if one writes
 * a table that the other reads or writes. The most informative experiments come first, so that the budget cuts off the least
 * informative ones.
 */

import { groupBy } from '../../../core/collections/group-by.js';
import { assert } from '../../../core/machine/assert.js';
import type { Call, Experiment, RequestStep } from '../../scenario/comparison.js';
import {
  accessesOf,
  ANY_TABLE,
  conflict,
  footprintOf,
  succeeds,
  writtenBy,
  type Outcome,
} from './outcome.js';
import { faultPointsOf, holdsOf, MAX_POINTS, pointsOf } from './points.js';
import { cachedBetween, computedFromCache, dependsOnMemory } from './repeats.js';
import { byCodes } from './rows.js';
import { siblingOf } from './siblings.js';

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

/** What the service does while it gets no request. */
export interface Background {
  /** The tables that its jobs use. `reads` is set for a plain read, after which the row can change before the job writes it. */
  readonly polls: readonly { readonly table: string; readonly periodMs: number; readonly reads: boolean }[];
  /** The tables and columns that keep changing. */
  readonly changing: readonly string[];
}

export interface Planned {
  readonly experiment: Experiment;
  /** Whether each trial needs a run of its own, because the service keeps state in memory for these requests, or a job takes long. */
  readonly isFresh: boolean;
  /** The estimated cost of the experiment, as a number of trials. */
  readonly work: number;
}

export interface Plan {
  /** The experiments within the budget, in groups. Each group is made in one simulated run. */
  readonly batches: readonly (readonly Planned[])[];
  readonly overBudget: readonly Planned[];
  /** The batches at which the later stages begin. The first stage tries each route by itself, and the second the likeliest pairs. */
  readonly stages: readonly number[];
}

/** The range of step numbers for each sequence of requests: those of sequence `n` start at `n * STEPS_PER_SEQUENCE`. */
export const STEPS_PER_SEQUENCE = 1_000;
/** Every trial waits for the jobs that have at most this period. */
export const QUICK_JOB_MS = 5_300;
/** A trial in a run of its own costs about as much as this number of trials in a shared run. */
const FRESH_WORK = 10;

type Pair = readonly [Visit, Visit];

interface Crossing {
  readonly pair: Pair;
  readonly remoteness: number;
}

const BATCH_WORK = 160;
const LIKELIEST_BATCHES = 2;
const MOST = { examples: 2, logins: 2, forms: 10, candidates: 12, ahead: 5, jobs: 3 };
/** About how many trials an experiment with a job has. */
const JOB_TRIALS = 5;
const MAX_CHAINED_MS = 65_000;

/** The routes whose result depends on state in the service's memory. */
export function routesWithMemory(visits: readonly Visit[]): ReadonlySet<string> {
  return routesWhere(visits, dependsOnMemory);
}

function routesWhere(
  visits: readonly Visit[],
  holds: (outcome: Outcome, again: Outcome) => boolean,
): ReadonlySet<string> {
  return new Set(
    visits.flatMap(({ step, outcome, again }) => (again && holds(outcome, again) ? step.route : [])),
  );
}

/** @param only if given, each experiment must have a request of one of these routes. */
export function planExperiments(
  visits: readonly Visit[],
  budget: number,
  polls: Background['polls'] = [],
  only?: readonly string[],
): Plan {
  const working = visits.filter(({ outcome }) => succeeds(outcome));
  const withMemory = routesWithMemory(visits);
  const computing = routesWhere(visits, (a, b) => computedFromCache(a, b).length > 0);
  // A restart clears the memory within a shared run. But if earlier requests make the start state, it loses their part too.
  // And a shared run sets only rows back, so what a request creates would stay.
  const needsOwnRun = ({ step, outcome }: Visit): boolean =>
    pointsOf(outcome.statements).some(({ defines }) => defines) ||
    computing.has(step.route) ||
    (withMemory.has(step.route) && step.from !== step.number);
  // GET requests that write are sorted last, because they usually write only a cache or a counter.
  const writers = byRoute(working.filter(writes).toSorted((a, b) => Number(isRead(a)) - Number(isRead(b))));

  function planned(
    type: Experiment['type'],
    at: Visit,
    parts: readonly Visit[],
    second: Partial<Call> = {},
  ): Planned {
    const isFresh = parts.some(needsOwnRun);
    const calls = parts.map(({ step }, place) => ({ step: step.number, ...(place === 1 && second) }));
    const counts = [...new Set(parts)].map(({ outcome }, place) => {
      const points = pointsOf(outcome.statements);
      const other = footprintOf(parts[1 - place]?.outcome ?? outcome);
      return Math.min(
        MAX_POINTS,
        (type === 'faults' ? faultPointsOf(points) : holdsOf(points, other)).length,
      );
    });
    const trials = 3 + counts.reduce((sum, count) => sum + count * (type === 'faults' ? 2 : 1), 0);
    // These kinds of experiment often end early, so they cost less: most requests can be repeated without limit, and most fail
    // with another login or in the start state of another request, or use other rows.
    const share = type === 'race at the limit' || 'loginOf' in second || new Set(parts).size > 1 ? 0.5 : 1;
    return {
      experiment: { type, start: { step: at.step.number }, calls },
      isFresh,
      work: Math.ceil(trials * share) * (isFresh ? FRESH_WORK : 1),
    };
  }
  const newKey = ({ outcome }: Visit): Partial<Call> =>
    outcome.requests[0]?.idempotencyKey === undefined ? {} : { otherKey: 255 };
  const alone = (visit: Visit): readonly Planned[] => [
    planned('race', visit, [visit, visit]),
    planned('faults', visit, [visit]),
  ];
  const variants = (visit: Visit): readonly Planned[] => [
    ...('otherKey' in newKey(visit) ? [planned('race', visit, [visit, visit], newKey(visit))] : []),
    planned('race at the limit', visit, [visit, visit], newKey(visit)),
  ];
  function withSibling(visit: Visit): readonly Planned[] {
    const sibling = siblingOf(visit.step, visit.outcome);
    return sibling === undefined
      ? []
      : [planned('race', visit, [visit, visit], { ...newKey(visit), sibling })];
  }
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

  const firsts = writers.flatMap((all) => all.slice(0, 1));
  // Neither kind of example takes the place of the other, so that a further recorded request removes no experiment.
  const seconds = writers.flatMap((all) => [
    ...new Set([
      ...distinct(all, kindOf).slice(1, MOST.forms),
      ...distinct(all, textOf).slice(1, MOST.examples),
    ]),
  ]);
  // Requests with another set of body fields get a race too. An optional field, such as a name that the client chooses, can cause
  // a race although the statements are the same.
  const otherForms = writers.flatMap((all) =>
    distinct(all, fieldsOf)
      .filter((visit) => !firsts.includes(visit) && !seconds.includes(visit))
      .slice(0, MOST.forms),
  );
  const sameRoute = writers.map((all) => crossed(all, all));
  const twoRoutes = writers.flatMap((all, place) =>
    writers.slice(place + 1).map((others) => crossed(all, others)),
  );
  const [best, next] = [0, 1].map((rank) =>
    [...sameRoute, ...twoRoutes]
      .flatMap((ranks) => ranks[rank] ?? [])
      .sort((a, b) => a.remoteness - b.remoteness),
  ) as [Crossing[], Crossing[]];
  const experimentsOf = (some: readonly Crossing[]): readonly Planned[] =>
    some.flatMap(({ pair }) => pair.map((at) => planned('race', at, pair)));

  /** A request that was refused or did nothing has met a guard. It races with the earlier requests that may have closed that guard. */
  function atGuard(visit: Visit): readonly Planned[] {
    const earlier = working
      .filter(
        (each) =>
          writes(each) && each.step.number < visit.step.number && distance(each, visit) < STEPS_PER_SEQUENCE,
      )
      .slice(-MOST.ahead);
    return earlier
      .filter((each) => meet(each, visit) && textOf(each) !== textOf(visit))
      .slice(-MOST.examples)
      .map((cause) => {
        const ahead = earlier.slice(earlier.indexOf(cause) + 1).map(({ step }) => step.number);
        const start = { step: cause.step.number, ...(ahead.length > 0 && { ahead }) };
        return changed(planned('race', cause, [cause, visit]), { start });
      });
  }
  /** A refused request that reads a table and writes it, as one that counts wrong passwords does, races with itself. */
  function asRefused(visit: Visit): readonly Planned[] {
    const { statements, answers } = visit.outcome;
    const read = statements.flatMap((each) => (each.writes ? [] : each.tables));
    if (!writtenBy(visit.outcome).some((table) => read.includes(table))) return [];
    const call = { step: visit.step.number, status: answers[0]?.status ?? 0 };
    return [changed(planned('race', visit, [visit, visit]), { calls: [call, call] })];
  }
  const stopped = byRoute(
    visits.filter(
      (visit) => !isRead(visit) && !writes(visit) && (visit.outcome.answers[0]?.status || 500) < 500,
    ),
  ).flatMap((all) => distinct(all, (visit) => `${visit.outcome.answers[0]?.status} ${kindOf(visit)}`));

  /** A cached read races with the writers of its tables, and they with each other. A later read then shows what the cache holds. */
  function ofCaches(): readonly Planned[] {
    const cached = new Set(
      visits.flatMap(({ outcome, again }) => (again ? cachedBetween(outcome, again) : [])),
    );
    return byRoute(working.filter((visit) => isRead(visit) && !writes(visit))).flatMap((readers) => {
      const read = readers
        .flatMap(({ outcome }) => footprintOf(outcome).touches)
        .filter((table) => cached.has(table));
      return writers
        .map((all) => all.filter(({ outcome }) => writtenBy(outcome).some((table) => read.includes(table))))
        .flatMap((all) => [...crossed(all, readers).slice(0, 1), ...crossed(all, all).slice(0, 1)])
        .map(({ pair }) => {
          const [reader] = [...pair.filter((each) => readers.includes(each)), ...closest(readers, pair[0])];
          // A reader's own start state has an empty cache more often, but the writer may not work there yet.
          return pair.map((at) =>
            inOwnRuns(changed(planned('race', at, pair), { reads: [(reader as Visit).step.number] })),
          );
        })
        .flat();
    });
  }

  const leading = [...firsts.flatMap(alone), ...firsts.flatMap(variants), ...stopped.flatMap(asRefused)];
  const others = [
    ...stopped.flatMap(atGuard),
    ...experimentsOf(best.slice(0, firsts.length)),
    ...writers.flatMap((all) => all.flatMap(withSibling).slice(0, 1)),
    ...seconds.flatMap(alone),
    ...ofJobs([...firsts, ...seconds], polls),
    ...firsts.flatMap(withOtherLogins),
    ...experimentsOf(best.slice(firsts.length, 3 * firsts.length)),
    ...otherForms.map((visit) => planned('race', visit, [visit, visit])),
    ...experimentsOf(best.slice(3 * firsts.length)),
    ...seconds.flatMap((visit) => [...variants(visit), ...withOtherLogins(visit)]),
    ...experimentsOf(next),
    ...ofCaches(),
  ];
  const wanted = new Set(
    visits.filter(({ step }) => only?.includes(step.route) ?? true).map(({ step }) => step.number),
  );
  const all = [...leading, ...others].filter(({ experiment: { calls, start, reads = [] } }) =>
    [...calls.map(({ step }) => step), ...(start.ahead ?? []), ...reads].some((step) => wanted.has(step)),
  );
  let spent = 0;
  const taken = new Set(all.filter(({ work }, place) => (spent += work) <= budget || place === 0));
  // The experiments of one request share a batch, so that its worst race is known when the first is reported.
  const byStep = groupBy(
    leading.filter((each) => taken.has(each)),
    ({ experiment }) => experiment.start.step,
  );
  const first = inBatches([...byStep.values()]);
  return {
    batches: [...first, ...inBatches(others.filter((each) => taken.has(each)).map((each) => [each]))],
    stages: [first.length, first.length + LIKELIEST_BATCHES],
    overBudget: all.slice(taken.size),
  };
}

const changed = (each: Planned, more: Partial<Experiment>): Planned => ({
  ...each,
  experiment: { ...each.experiment, ...more },
});
const inOwnRuns = (each: Planned): Planned =>
  each.isFresh ? each : { ...each, isFresh: true, work: each.work * FRESH_WORK };

/** The faults of the jobs that requests cause, and the races of requests with jobs that look for old rows. */
function ofJobs(writers: readonly Visit[], polls: Background['polls']): readonly Planned[] {
  const planned = (experiment: Experiment, some: Background['polls']): Planned =>
    inOwnRuns({
      experiment: {
        ...experiment,
        ...(some.length > 0 && { periodMs: Math.min(...some.map(({ periodMs }) => periodMs)) }),
      },
      isFresh: false,
      work: JOB_TRIALS,
    });
  const workOf = ({ outcome }: Visit): readonly string[] =>
    pointsOf(outcome.statements, 'job').flatMap((each) => (each.writes ? each.shape : []));
  const fedBy = ({ outcome }: Visit): Background['polls'] =>
    polls.filter(({ table }) => table !== ANY_TABLE && writtenBy(outcome).includes(table));
  // The tour has waited for quick jobs. A slow one shows only in the table that it polls.
  const quick = distinct(
    writers.filter((visit) => workOf(visit).length > 0),
    (visit) => [...new Set(workOf(visit))].sort(byCodes).join(),
  );
  const slowOf = (visit: Visit): Background['polls'] =>
    fedBy(visit).filter(
      ({ table, periodMs }) =>
        periodMs > QUICK_JOB_MS && (visit.outcome.changes[table]?.added.length ?? 0) > 0,
    );
  const slow = groupBy(
    distinct(
      writers.filter((visit) => workOf(visit).length === 0 && slowOf(visit).length > 0),
      ({ step }) => step.route,
    ),
    (visit) => slowOf(visit)[0]?.table,
  );
  // One job may feed another, so a fault gets the time of the others too.
  const chain = polls.map(({ periodMs }) => periodMs).filter((ms) => ms <= MAX_CHAINED_MS);
  const faults = [...quick, ...[...slow.values()].flatMap((all) => all.slice(0, MOST.jobs))].flatMap(
    (visit) => {
      const call = { step: visit.step.number };
      const own = quick.includes(visit) ? [] : slowOf(visit);
      const longest = own.map((poll) => ({ ...poll, periodMs: Math.max(poll.periodMs, ...chain) }));
      return [
        planned({ type: 'job faults', start: call, calls: [call] }, longest),
        ...(own.some(({ reads }) => reads)
          ? [planned({ type: 'race', start: call, calls: [call, call] }, own)]
          : []),
      ];
    },
  );
  const races = distinct(writers, ({ step }) => step.route).flatMap((visit) => {
    const own = pointsOf(visit.outcome.statements).flatMap((each) => (each.writes ? each.tables : []));
    const scans = fedBy(visit).filter(
      ({ table, reads }) =>
        reads && own.includes(table) && (visit.outcome.changes[table]?.removed.length ?? 0) > 0,
    );
    const step = visit.step.number;
    const start = { step, aged: [...new Set(scans.map(({ table }) => table))] };
    return scans.length === 0
      ? []
      : planned({ type: 'race', start, calls: [{ step, as: 'job' }, { step }] }, scans);
  });
  // A later request may need the id that an earlier one has got, and still arrive before the job of that one is over.
  const follows = [...quick, ...[...slow.values()].flat()].flatMap((first) => {
    const scans = fedBy(first).filter(({ reads }) => reads);
    const start = { step: first.step.number, ahead: [first.step.number], jobs: 'open' } as const;
    return writers
      .filter((each) => each.step.number > start.step && distance(first, each) <= MOST.ahead)
      .filter(({ outcome }) => scans.some(({ table }) => (outcome.changes[table]?.removed.length ?? 0) > 0))
      .slice(0, MOST.examples)
      .map(({ step: { number: step } }) =>
        planned({ type: 'race', start, calls: [{ step, as: 'job' }, { step }] }, scans),
      );
  });
  return [...faults, ...follows, ...races];
}

/** A group is not divided, except for its experiments that need runs of their own. */
function inBatches(groups: readonly (readonly Planned[])[]): Plan['batches'] {
  const batches: Planned[][] = [];
  let open = { batch: [] as Planned[], work: Infinity };
  for (const group of groups) {
    const shared = group.filter(({ isFresh }) => !isFresh);
    const work = shared.reduce((sum, each) => sum + each.work, 0);
    if ((open.work += work) <= BATCH_WORK) open.batch.push(...shared);
    else if (shared.length > 0) batches.push((open = { batch: shared, work }).batch);
    batches.push(...group.filter(({ isFresh }) => isFresh).map((each) => [each]));
  }
  const planned = groups.flat().length;
  const batched = batches.flat().length;
  assert(batched === planned, () => `${planned} experiments are planned, but the batches have ${batched}`);
  return batches;
}

export function writes(visit: Visit): boolean {
  const { outcome } = visit;
  // A job may have written while a read ran.
  const isOwn = !isRead(visit) || pointsOf(outcome.statements).some((each) => each.writes);
  return succeeds(outcome) && isOwn && writtenBy(outcome).length > 0;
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
  return [...groupBy(visits, ({ step }) => step.route).values()];
}
