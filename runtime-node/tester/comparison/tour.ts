/**
 * The tour, which is the first phase of the comparison. It sends each request alone and without faults, to learn what the request
 * reads and writes. It then repeats some requests from the same stored data: a different result reveals that the service keeps
 * state in memory.
 */

import { footprintOf, succeeds } from '../../../sim/tester/comparison/outcome.js';
import { STEPS_PER_SEQUENCE, type Visit } from '../../../sim/tester/comparison/plan.js';
import type { RequestStep, StepTable } from '../../../sim/scenario/comparison.js';
import { oneLine } from '../../../sim/story/rows.js';
import { finding, type Finding } from '../../../sim/system/findings/finding.js';
import { SCHEMA_FILE } from '../requests/format.js';
import { replays, shouldSucceed } from './replay.js';
import type { Script } from './script.js';
import { TOO_MANY_REQUESTS } from './start-states.js';
import { MOST, type StepRequest } from './steps.js';
import type { Trials } from './trials.js';

export interface Tour {
  /**
   * Each request that was sent, with its outcome. `step.tables` is emptied, so that a worker need not copy the rows to the sweep;
   * `visitsOf` puts them back.
   */
  readonly visits: readonly Visit[];
  /** The source lines that have run without a request. */
  readonly ofJobs: readonly string[];
  /** The files that the service has loaded or read. */
  readonly files: readonly string[];
  /** The tables that no step has used, as `schema.table`. */
  readonly unused: readonly string[];
  /** Recorded tables and columns that the database lacks. */
  readonly lacked: readonly string[];
  /** The tables that the service has created after its start. Their changes are not tracked. */
  readonly unfollowed: readonly string[];
  /** For each entry of `ignore` that has matched nothing, the closest name if there is one. */
  readonly unmatched: Readonly<Record<string, string>>;
}

/** The number of successful requests of each route that are sent a second time, to detect state in the service's memory. */
const REPEATED = 2;
/** The SQLSTATEs of a missing table, column, function or type. */
const UNDEFINED_OBJECT = /^42(?:P01|703|883|704)$/;
const MANY_ROWS = 100;
const MAX_NAMES_CHARS = 200;
/** About how many requests one run sends. In a longer run, login tokens would expire. */
const RUN_STEPS = 100;

/** Divides the sequences among the runs of a tour. @param growth limits the first runs to this many steps more than the one before. */
export function partsOfTour(
  sequences: readonly (readonly RequestStep[])[],
  growth: number = RUN_STEPS,
): RequestStep[][] {
  const parts: RequestStep[][] = [];
  for (const steps of sequences) {
    if ((parts.at(-1)?.length ?? Infinity) + steps.length <= Math.min(RUN_STEPS, growth * parts.length))
      parts.at(-1)?.push(...steps);
    else parts.push([...steps]);
  }
  return parts;
}

export function* makeTour(trials: Trials, steps: readonly RequestStep[]): Script<Tour> {
  const { stores, polled, options } = trials.service;
  const sequences = new Map<number, RequestStep[]>();
  for (const step of steps) {
    const place = Math.floor(step.number / STEPS_PER_SEQUENCE);
    if (sequences.get(place)?.push(step) === undefined) sequences.set(place, [step]);
  }
  const visits: Visit[] = [];
  const counts = new Map<string, number>();
  for (const sequence of sequences.values())
    for (const visit of yield* walkBestWay(trials, sequence)) {
      const { number, route } = visit.step;
      counts.set(route, (counts.get(route) ?? 0) + Number(succeeds(visit.outcome)));
      const isRepeated =
        options.isBrief !== true && succeeds(visit.outcome) && (counts.get(route) ?? 0) <= REPEATED;
      const trial = { type: 'serial', start: { step: number }, calls: [{ step: number }] } as const;
      visits.push(isRepeated ? { ...visit, again: yield* trials.make(trial) } : visit);
    }
  const recorded = new Set(steps.map(({ tables = [] }) => tables));
  const touched = new Set([...polled, ...visits.flatMap(({ outcome }) => footprintOf(outcome).touches)]);
  return {
    visits: visits.map((visit) => ({
      ...visit,
      step: { ...visit.step, ...(visit.step.tables && { tables: [] }) },
    })),
    ofJobs: [...trials.service.traffic.ran.forJob],
    files: [...trials.service.traffic.ran.files],
    lacked: [...new Set([...recorded].flatMap((tables) => stores.lackedOf(tables)))],
    unfollowed: yield* stores.unfollowed(),
    unused: yield* stores.unusedBy(touched),
    unmatched: Object.fromEntries(
      Object.entries(stores.suggestions()).filter(([entry]) => !stores.matched.has(entry)),
    ),
  };
}

/**
 * Sends the steps of a sequence, each from its recorded tables. Those tables lack the sessions in memory or in Valkey. So if
 * steps fail, it also tries each step from the state that the earlier steps leave, and keeps the attempt with fewer failures.
 */
function* walkBestWay(trials: Trials, steps: readonly RequestStep[]): Script<readonly Visit[]> {
  const misses = (visits: readonly Visit[]): number =>
    visits.filter((visit) => !replays(visit) && shouldSucceed(visit.step)).length;
  const direct = yield* walk(trials, steps);
  const from = steps[0]?.number ?? 0;
  if (misses(direct) + withoutWork(direct) === 0 || steps.every((step) => step.from === from)) return direct;
  const linked = yield* walk(
    trials,
    steps.map(({ tables, ...step }) => ({
      ...step,
      from,
      ...(step.number === from && tables && { tables }),
    })),
  );
  if ((misses(linked) - misses(direct) || withoutWork(linked) - withoutWork(direct)) < 0) return linked;
  return trials.service.options.isBrief === true ? direct : yield* walk(trials, steps);
}

/** Counts the requests that change no row, unlike in the recording, and use keys that an earlier request has written. */
function withoutWork(visits: readonly Visit[]): number {
  return visits.filter(({ step, outcome: { changes, statements } }, place) => {
    const { wrote = false } = (step.recorded as StepRequest | undefined) ?? {};
    if (wrote === false || Object.values(changes).some(({ kind }) => kind === 'table')) return false;
    const earlier = visits.slice(0, place).flatMap(({ outcome }) => footprintOf(outcome).writes);
    return statements.some(
      ({ kind, tables }) => kind === 'command' && tables.some((table) => earlier.includes(table)),
    );
  }).length;
}

function* walk(trials: Trials, given: readonly RequestStep[]): Script<readonly Visit[]> {
  const left = [...given];
  const visits: Visit[] = [];
  trials.states.forget();
  for (let next; (next = left.shift()) !== undefined && visits.length < MOST.perSequence;) {
    const plain = { ...next, number: (given[0]?.number ?? 0) + visits.length };
    // Recorded tables may hold work for the jobs, which would run at any moment of a trial. So the jobs first finish it, unless
    // the request needs it to be open.
    let step: RequestStep =
      plain.tables !== undefined && trials.service.polled.length > 0 ? { ...plain, jobs: 'finished' } : plain;
    trials.states.steps.set(step.number, step);
    let { outcome, ready } = yield* trials.pass(step);
    if (step !== plain && shouldSucceed(step) && !replays({ step, outcome })) {
      trials.states.steps.set(step.number, (step = plain));
      ({ outcome, ready } = yield* trials.pass(step));
    }
    // An in-memory rate limiter has also counted the requests of all earlier sequences. A restart resets it.
    if (
      outcome.answers[0]?.status === TOO_MANY_REQUESTS &&
      (step.recorded as StepRequest | undefined)?.status !== TOO_MANY_REQUESTS
    ) {
      yield* trials.service.restart();
      ({ outcome, ready } = yield* trials.pass(step));
    }
    visits.push({ step, outcome });
    const { drawn } = step;
    if (drawn !== undefined && drawn.part + 1 < (ready?.drawn?.parts ?? 0))
      left.unshift({
        ...step,
        route: `${drawn.name} (${drawn.part + 2})`,
        drawn: { ...drawn, part: drawn.part + 1 },
      });
  }
  return visits;
}

/**
 * Joins the results of the tours, and gives each step its recorded tables back. Large tables that no step uses are left out, so
 * that later runs need not load them.
 */
export function visitsOf(tours: readonly Tour[], steps: readonly RequestStep[]): readonly Visit[] {
  const unused = new Set(
    tours[0]?.unused.filter((name) => tours.every((tour) => tour.unused.includes(name))),
  );
  const isKept = ({ schema, name, rows }: StepTable): boolean =>
    rows.length <= MANY_ROWS || !unused.has(`${schema}.${name}`);
  const kept = new Map(
    [...new Set(steps.map(({ tables }) => tables))].map((tables) => [tables, tables?.filter(isKept)]),
  );
  const tablesOf = new Map(steps.map(({ number, tables }) => [number, kept.get(tables)]));
  return tours
    .flatMap((tour) => tour.visits)
    .map((visit) => ({
      ...visit,
      step: { ...visit.step, ...(visit.step.tables && { tables: tablesOf.get(visit.step.number) ?? [] }) },
    }));
}

/** Describes, for the summary, the tables that were not compared because the service created them after its start. */
export function untriedOfTours(tours: readonly Tour[]): readonly string[] {
  const names = oneLine([...new Set(tours.flatMap((tour) => tour.unfollowed))].join(', '), MAX_NAMES_CHARS);
  return names === '' ? [] : [`the tables ${names}, because the service makes them after its start`];
}

export function adviceOfTours(tours: readonly Tour[]): readonly Finding[] {
  const lacked = [...new Set(tours.flatMap((tour) => tour.lacked))];
  const aged = tours
    .flatMap(({ visits }) => visits)
    .find(
      (visit) =>
        visit.step.recorded !== undefined &&
        shouldSucceed(visit.step) &&
        !replays(visit) &&
        UNDEFINED_OBJECT.test(visit.outcome.sqlState ?? ''),
    )?.outcome.sqlError;
  const unmatched = Object.entries(tours[0]?.unmatched ?? {}).filter(([entry]) =>
    tours.every((tour) => Object.hasOwn(tour.unmatched, entry)),
  );
  return [
    ...unmatched.map(([entry, hint]) =>
      finding(
        'an entry matches nothing',
        `"${entry}" in \`ignore\` matches no table, column, key or outside service.${hint === '' ? '' : ` Did you mean "${hint}"?`}`,
      ),
    ),
    ...(lacked.length === 0
      ? []
      : [
          finding(
            'the schema differs from the recording',
            `the recording has rows for ${oneLine(lacked.join(', '), MAX_NAMES_CHARS)}, which the database lacks. Check the schema, or record again`,
          ),
        ]),
    ...(aged === undefined
      ? []
      : [
          finding(
            'the schema differs from the recording',
            `the schema may be older than the code, because Postgres says: ${oneLine(aged, MAX_NAMES_CHARS)}. \`wavetank init --record\` renews ${SCHEMA_FILE}`,
          ),
        ]),
  ];
}
