/**
 * The part of a scenario that makes it a run of the comparison, the check that overlapping or interrupted requests leave the same
 * data as some serial order. It holds the requests that it needs, so it still runs without the file in which they were recorded.
 * It holds no outcomes, which each run computes anew.
 */

import { count } from './fault-shapes.js';
import type { Problem, RecordShape, Shape } from './shape.js';

/** The rows of a table, in the text form of Postgres. */
export interface StepTable {
  readonly schema: string;
  readonly name: string;
  readonly rows: readonly Readonly<Record<string, string | null>>[];
}

/** One step of a sequence of HTTP requests. Its request is either `recorded` in a file or `drawn` from `httpClients`. */
export interface RequestStep {
  /** The steps of a sequence have consecutive numbers. */
  readonly number: number;
  readonly route: string;
  /**
   * The step from which the sequence must be replayed to reach the state before this step. That first step begins with its
   * `tables`, or with the schema's data.
   */
  readonly from: number;
  readonly tables?: readonly StepTable[];
  /** A recorded request, as its line in the request file. */
  readonly recorded?: unknown;
  /** A request of `httpClients`. If its definition gives a list of requests, `part` is the index in that list. */
  readonly drawn?: { readonly name: string; readonly client: number; readonly part: number };
}

/** A request to send: that of `step`, perhaps with the login of the step `loginOf`, or with a different idempotency key. */
export interface Call {
  readonly step: number;
  readonly loginOf?: number;
  readonly otherKey?: number;
}

/** The state of the data in which a trial begins: the state before `step`, and then that step's request sent `repeats` times. */
export interface StartState {
  readonly step: number;
  readonly repeats?: number;
}

/** Names the `nth` statement of a request that has this shape, from 1. Parallel statements may change their order, but not their shapes. */
export interface StatementName {
  readonly shape: string;
  readonly nth: number;
}

export const TRIAL_FAULTS = ['lost statement', 'lost answer', 'late answer', 'kill'] as const;
export type TrialFault = (typeof TRIAL_FAULTS)[number];

interface Requests {
  readonly start: StartState;
  readonly calls: readonly Call[];
  /** These steps are sent at the end, and their answers count as state. */
  readonly reads?: readonly number[];
}

/**
 * One way of sending some requests from a start state, whose outcome is then recorded.
 *
 * - `serial` sends the calls one at a time.
 * - `eager` does so without waiting for the work that follows an answer.
 * - `limit` repeats its call until it is refused.
 * - `overlap` holds back the answer to the statement `at` of the first call while the second runs. Without `at`, it sends both
 *   at once.
 * - `fault` injects `fault` at the statement `at` of its call.
 */
export interface Trial extends Requests {
  readonly type: 'serial' | 'eager' | 'limit' | 'overlap' | 'fault';
  readonly at?: StatementName;
  readonly fault?: TrialFault;
  /** Background work gets this time before the state is read. */
  readonly waitMs?: number;
}

/**
 * A family of trials: all overlaps of two calls (`race`), or all faults of one call (`faults`). `race at the limit` first repeats
 * the request until the service would allow it only once more.
 */
export interface Experiment extends Requests {
  readonly type: 'race' | 'race at the limit' | 'faults';
}

/** The facts about the service that earlier runs have shown. They only make the judge more lenient, or save trials. */
export interface Knowledge {
  /** Columns that differ between equal trials. A whole table is listed if a request chooses its rows at random. */
  readonly noise: readonly string[];
  /** Tables that no statement reads and no answer shows. */
  readonly unread: readonly string[];
  /** Tables and columns that requests write as a side effect, even requests that only read or are refused. */
  readonly bookkeeping: readonly string[];
}

/**
 * What one run of the comparison does.
 *
 * - `tour` sends each request alone and without faults, to learn what it reads and writes.
 * - `screen` makes many experiments in one run.
 * - `trials` only reports the outcomes of its trials.
 * - `experiment` gives each trial a run of its own, and fails if one of them does. It begins with the trial `first`.
 *
 * @opaque
 */
export type ComparisonJob = { readonly steps: readonly RequestStep[] } & (
  | { readonly type: 'tour' }
  | { readonly type: 'screen'; readonly experiments: readonly Experiment[]; readonly knowledge: Knowledge }
  | { readonly type: 'trials'; readonly trials: readonly Trial[] }
  | {
      readonly type: 'experiment';
      readonly experiment: Experiment;
      readonly first?: Trial;
      readonly knowledge: Knowledge;
    }
);

/** The maximum number of times that a request is repeated to find out when the service starts to refuse it. */
export const MAX_REPEATS = 20;

const text = (about: string): Shape => ({ type: 'text', about });
const list = (about: string, of: Shape): Shape => ({ type: 'list', about, of });
const record = (about: string, fields: RecordShape['fields'], ...optional: string[]): RecordShape => ({
  type: 'record',
  about,
  fields,
  optional,
});

const STEP = count('The number of a step.');
const TABLE = record('A table.', {
  schema: text('Its schema.'),
  name: text('Its name.'),
  rows: list('Its rows.', { type: 'anything', about: 'Texts or null, by column.' }),
});
const DRAWN = record('A request of httpClients.', {
  name: text('Its name.'),
  client: count('Its client.', 1, 64),
  part: count('Its place in a list.'),
});
const STEPS = list(
  'The requests.',
  record(
    'A request of a sequence.',
    {
      number: STEP,
      route: text('Its name in reports.'),
      from: count('The step from which its state is made.'),
      tables: list('The tables before it.', TABLE),
      recorded: { type: 'anything', about: 'A line of a file of requests.' },
      drawn: DRAWN,
    },
    ...['tables', 'recorded', 'drawn'],
  ),
);
const CALL = record(
  'A request.',
  { step: STEP, loginOf: STEP, otherKey: count('Makes another idempotency key.', 1, 255) },
  ...['loginOf', 'otherKey'],
);
const REQUESTS = {
  start: record(
    'The state before a step.',
    { step: STEP, repeats: count('Its request is first sent so often.', 0, MAX_REPEATS) },
    'repeats',
  ),
  calls: { type: 'list', about: 'The requests A and B.', of: CALL, most: 2 },
  reads: list('The answers of these steps count as state.', STEP),
} as const;
const TRIAL = record(
  'A trial.',
  {
    type: { type: 'choice', about: 'Its kind.', of: ['serial', 'eager', 'limit', 'overlap', 'fault'] },
    ...REQUESTS,
    at: record('A statement of A.', { shape: text('Its text without values.'), nth: count('From 1.', 1) }),
    fault: { type: 'choice', about: 'What happens at that statement.', of: TRIAL_FAULTS },
    waitMs: count('The time for background work.', 0, 3_600_000),
  },
  ...['reads', 'at', 'fault', 'waitMs'],
);
const EXPERIMENT = record(
  'All overlaps of two requests, or all faults of one.',
  { type: { type: 'choice', about: 'Its kind.', of: ['race', 'race at the limit', 'faults'] }, ...REQUESTS },
  'reads',
);
const NAMES = list('Tables and columns.', text('A table, or a table and a column.'));
const KNOWLEDGE = record('What earlier runs have shown.', {
  noise: NAMES,
  unread: NAMES,
  bookkeeping: NAMES,
});

const jobShape = (
  type: string,
  about: string,
  fields: RecordShape['fields'],
  ...optional: string[]
): RecordShape => record(about, { type: { type: 'choice', about, of: [type] }, ...fields }, ...optional);

export const COMPARISON_SHAPE: Shape = {
  type: 'tagged',
  about: 'A run of the comparison, in place of the workload.',
  by: 'type',
  of: {
    tour: jobShape('tour', 'Sends each request without faults.', { steps: STEPS }),
    screen: jobShape('screen', 'Makes many experiments in one run.', {
      steps: STEPS,
      experiments: list('The experiments.', EXPERIMENT),
      knowledge: KNOWLEDGE,
    }),
    trials: jobShape('trials', 'Makes trials, and judges nothing.', {
      steps: STEPS,
      trials: list('The trials.', TRIAL),
    }),
    experiment: jobShape(
      'experiment',
      'Makes one experiment from fresh starts.',
      { steps: STEPS, experiment: EXPERIMENT, first: TRIAL, knowledge: KNOWLEDGE },
      'first',
    ),
  },
};

/** The numbers of the steps that trials or experiments need. `fromOf` gives the `from` of a step. */
export function stepsUsedBy(all: readonly Requests[], fromOf: (step: number) => number): ReadonlySet<number> {
  const used = new Set<number>();
  for (const { start, calls, reads = [] } of all) {
    for (let step = fromOf(start.step); step < start.step; step += 1) used.add(step);
    for (const step of [
      start.step,
      ...reads,
      ...calls.flatMap((call) => [call.step, call.loginOf ?? call.step]),
    ])
      used.add(step);
  }
  return used;
}

/**
 * Checks the fields of a job against each other, such as that every step which it uses exists. The job must already have passed
 * `COMPARISON_SHAPE`.
 */
export function checkComparison(job: ComparisonJob): readonly Problem[] {
  const problem = (seen: string, expected: string): readonly Problem[] => [
    { path: 'comparison', seen, expected, advice: 'Run the sweep again to get a new file.' },
  ];
  const steps = new Map(job.steps.map((step) => [step.number, step]));
  const odd = job.steps.find(({ recorded, drawn }) => (recorded === undefined) === (drawn === undefined));
  if (odd !== undefined)
    return problem(`given the step ${odd.number}`, 'given either `recorded` or `drawn` for it');
  const all = partsOf(job);
  const fromOf = (step: number): number => Math.max(steps.get(step)?.from ?? step, step - steps.size);
  const missing = [...stepsUsedBy(all, fromOf)].find((step) => !steps.has(step));
  if (missing !== undefined) return problem(`without the step ${missing}`, 'given all steps that it uses');
  const wrong = all.find(({ type, calls }) => calls.length !== (CALLS[type] ?? calls.length));
  return wrong === undefined
    ? []
    : problem(`given ${wrong.calls.length} calls for "${wrong.type}"`, `given ${CALLS[wrong.type]}`);
}

const CALLS: Readonly<Record<string, number>> = {
  race: 2,
  'race at the limit': 2,
  overlap: 2,
  faults: 1,
  fault: 1,
  limit: 1,
};

function partsOf(job: ComparisonJob): readonly (Trial | Experiment)[] {
  switch (job.type) {
    case 'tour':
      return job.steps.map(({ number }) => ({ type: 'serial', start: { step: number }, calls: [] }));
    case 'screen':
      return job.experiments;
    case 'trials':
      return job.trials;
    case 'experiment':
      return job.first === undefined ? [job.experiment] : [job.experiment, job.first];
  }
}
