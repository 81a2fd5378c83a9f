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
  /** Set if state in the service's memory can change what the request does: the tables that it wrote in the tour. */
  readonly writes?: readonly string[];
  /** Set if the background jobs first do the work that `tables` has for them. */
  readonly jobs?: 'finished';
}

/** A request to send: that of `step`, perhaps with the login of the step `loginOf`, or with a different idempotency key. */
export interface Call {
  readonly step: number;
  readonly loginOf?: number;
  readonly otherKey?: number;
  /** Replaces a part of the path by the key of a similar row in the step's `tables`. It has only indexes, because a key may be private. */
  readonly sibling?: Readonly<Record<'part' | 'table' | 'row', number>> & { readonly column: string };
  /** A status that counts as a success, because the request does its work with it, as 401 for a wrong password that is counted. */
  readonly status?: number;
  /**
   * Replaces the request. `read` is a GET of its path, and `invalid` has no data and an unknown id. Both show what the service
   * writes for any request. `job` sends nothing, and waits for a turn of the background jobs.
   */
  readonly as?: 'read' | 'invalid' | 'job';
}

/** The state of the data in which a trial begins: the state before `step`, and then that step's request sent `repeats` times. */
export interface StartState {
  readonly step: number;
  readonly repeats?: number;
  /** These steps are sent first, because they make the rows that request B needs. */
  readonly ahead?: readonly number[];
  /** The timestamps of these tables are moved into the past, so that a job which looks for old rows finds some. */
  readonly aged?: readonly string[];
  /** Set if the jobs have not had a turn since the steps of `ahead`. */
  readonly jobs?: 'open';
  /** Set if the service cannot store marked ids, so that new rows get ordinary ones. */
  readonly ids?: 'plain';
}

/** Names the `nth` statement of a request that has this shape, from 1. Parallel statements may change their order, but not their shapes. */
export interface StatementName {
  readonly shape: string;
  readonly nth: number;
  /** Set for a statement of a background job. Polls that find nothing are not counted. */
  readonly of?: 'job';
}

/**
 * With `error`, an outside service answers 503. With `stall`, a job stands still for longer than any lease. With `failed write`,
 * Postgres cancels a statement, and its connection stays open.
 */
export const TRIAL_FAULTS = [
  'lost statement',
  'lost answer',
  'late answer',
  'kill',
  'error',
  'stall',
  'failed write',
] as const;
export type TrialFault = (typeof TRIAL_FAULTS)[number];

interface Requests {
  readonly start: StartState;
  readonly calls: readonly Call[];
  /** These steps are sent at the end, and their answers count as state. */
  readonly reads?: readonly number[];
  /** The period of a job that takes part. The service counts as idle only after a pause of this length. */
  readonly periodMs?: number;
}

/**
 * One way of sending some requests from a start state, whose outcome is then recorded.
 *
 * - `serial` sends the calls one at a time.
 * - `eager` does so without waiting for the work that follows an answer.
 * - `limit` repeats its call until it is refused.
 * - `overlap` holds back the answer to the statement `at` of the first call while the second runs. Without `at`, it sends both
 *   at once.
 * - `fault` injects `fault` at the statement `at` of its call. Without a call, it only restarts the service.
 */
export interface Trial extends Requests {
  readonly type: 'serial' | 'eager' | 'limit' | 'overlap' | 'fault';
  readonly at?: StatementName;
  /** In an overlap: the statement `at` itself is held back, and not its answer. */
  readonly side?: 'statement';
  /** In an overlap: the second call is held back at this statement, while the first goes on. */
  readonly andAt?: StatementName;
  readonly fault?: TrialFault;
  /** Background work gets this time before the state is read. */
  readonly waitMs?: number;
  /** The wait ends early when a job has sent a statement of this shape. */
  readonly until?: string;
}

/**
 * A family of trials: all overlaps of two calls (`race`), or all faults of one call (`faults`). `race at the limit` first repeats
 * the request until the service would allow it only once more. `job faults` are those of the job that a call causes.
 */
export interface Experiment extends Requests {
  readonly type: 'race' | 'race at the limit' | 'faults' | 'job faults';
}

/** The facts about the service that earlier runs have shown. They only make the judge more lenient, or save trials. */
export interface Knowledge {
  /** Columns that differ between equal trials. A whole table is listed if a request chooses its rows at random. */
  readonly noise: readonly string[];
  /** Tables that no statement reads and no answer shows. */
  readonly unread: readonly string[];
  /** Tables and columns that requests write as a side effect, even requests that only read or are refused. */
  readonly bookkeeping: readonly string[];
  /** Tables that a writing request reads or updates. They are no logs. */
  readonly decisive?: readonly string[];
  /** Tables to which most of the many routes that write append a row, such as an audit log. */
  readonly journals?: readonly string[];
  /** Tables and columns that change without any request, such as a heartbeat. They are not compared. */
  readonly heartbeats?: readonly string[];
  /** Tables and columns that the requests of one experiment have proved to write beside their work. */
  readonly sideData?: readonly string[];
}

/** A statement that a job sends although it has no work. Without `digest` it is a chore, whose answer keeps changing. */
export interface IdleStatement {
  readonly shape: string;
  readonly digest?: number;
}

export interface IdleWork {
  readonly statements: readonly IdleStatement[];
  /** The tables that those statements use. */
  readonly tables: readonly string[];
}

/** An experiment of a shared run, with what earlier runs have shown about its requests. */
export interface Screened extends Experiment {
  readonly noise?: readonly string[];
  /** The steps whose route has a reported race of the worst kind. They are not held back again. */
  readonly racing?: readonly number[];
  /** Set if a suspect was false. Otherwise a request is not held back again after a race of the worst kind. */
  readonly tries?: 'all';
}

/**
 * What one run of the comparison does.
 *
 * - `idle` sends nothing, and watches the background jobs on the tables of its step.
 * - `tour` sends each request alone and without faults, to learn what it reads and writes.
 * - `screen` makes many experiments in one run.
 * - `trials` only reports the outcomes of its trials.
 * - `beginning` also reports the requests and all rows with which its trial begins.
 * - `experiment` gives each trial a run of its own, and fails if one of them does. It begins with the trial `first`,
 *   and with `only` it ends there.
 *
 * @opaque
 */
export type ComparisonJob = { readonly steps: readonly RequestStep[]; readonly idle?: IdleWork } & (
  | { readonly type: 'idle' }
  | { readonly type: 'tour' }
  | { readonly type: 'screen'; readonly experiments: readonly Screened[]; readonly knowledge: Knowledge }
  | { readonly type: 'trials'; readonly trials: readonly Trial[] }
  | { readonly type: 'beginning'; readonly trial: Trial }
  | {
      readonly type: 'experiment';
      readonly experiment: Experiment;
      readonly first?: Trial;
      readonly only?: 'first';
      /** The property of the warning that this scenario is about. Here it fails. */
      readonly warning?: string;
      /** The tables that `first` has left wrong. Only the story uses them. */
      readonly tables?: readonly string[];
      /** For A and for B, the shapes of its stale reads in `first`. Only the story uses them. */
      readonly stale?: readonly (readonly string[])[];
      readonly knowledge: Knowledge;
    }
);

/** The maximum number of times that a request is repeated to find out when the service starts to refuse it. */
export const MAX_REPEATS = 20;

/**
 * The times that background work gets to mend the data: after an overlap, after a fault in a request, and after one in a job.
 * The last is six hours, because Graphile Worker keeps the lock of a dead worker for four.
 */
export const WAIT_MS = { short: 360_000, long: 3_600_000, lease: 21_600_000 } as const;

const choice = (about: string, ...of: string[]): Shape => ({ type: 'choice', about, of });
const text = (about: string): Shape => ({ type: 'text', about });
const list = (about: string, of: Shape): Shape => ({ type: 'list', about, of });
const record = (about: string, fields: RecordShape['fields'], ...optional: string[]): RecordShape => ({
  type: 'record',
  about,
  fields,
  optional,
});

const STEP = count('The number of a step.');
const NAMES = list('Tables and columns.', text('A table, or a table and a column.'));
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
      writes: NAMES,
      jobs: choice('The jobs first do their open work.', 'finished'),
    },
    ...['tables', 'recorded', 'drawn', 'writes', 'jobs'],
  ),
);
const CALL = record(
  'A request.',
  {
    step: STEP,
    loginOf: STEP,
    otherKey: count('Makes another idempotency key.', 1, 255),
    sibling: record('The key of a similar row.', {
      part: count('The part of the path that it replaces.'),
      table: count('From 0.'),
      row: count('From 0.'),
      column: text('The column of the key.'),
    }),
    status: count('Counts as a success.', 100, 499),
    as: choice('What replaces the request.', 'read', 'invalid', 'job'),
  },
  ...['loginOf', 'otherKey', 'sibling', 'status', 'as'],
);
const REQUESTS = {
  start: record(
    'The state before a step.',
    {
      step: STEP,
      repeats: count('Its request is first sent so often.', 0, MAX_REPEATS),
      ahead: list('These steps are sent first.', STEP),
      aged: NAMES,
      jobs: choice('The jobs have not had their turn.', 'open'),
      ids: choice('New rows get ordinary ids.', 'plain'),
    },
    ...['repeats', 'ahead', 'aged', 'jobs', 'ids'],
  ),
  calls: { type: 'list', about: 'The requests A and B.', of: CALL, most: 2 },
  reads: list('The answers of these steps count as state.', STEP),
  periodMs: count('The period of a job.', 0, WAIT_MS.long),
} as const;
const STATEMENT = record(
  'A statement.',
  { shape: text('Its text without values.'), nth: count('From 1.', 1), of: choice('Its sender.', 'job') },
  'of',
);
const TRIAL = record(
  'A trial.',
  {
    type: choice('Its kind.', 'serial', 'eager', 'limit', 'overlap', 'fault'),
    ...REQUESTS,
    at: STATEMENT,
    side: choice('What is held back, if not the answer.', 'statement'),
    andAt: STATEMENT,
    fault: choice('What happens at that statement.', ...TRIAL_FAULTS),
    waitMs: count('The time for background work.', 0, WAIT_MS.lease),
    until: text('A statement of a job that ends the wait.'),
  },
  ...['reads', 'periodMs', 'at', 'side', 'andAt', 'fault', 'waitMs', 'until'],
);
const EXPERIMENT = record(
  'All overlaps of two requests, or all faults of one.',
  {
    type: choice('Its kind.', 'race', 'race at the limit', 'faults', 'job faults'),
    ...REQUESTS,
    noise: NAMES,
    racing: list('Steps with a reported race.', STEP),
    tries: choice('It goes on after a suspect.', 'all'),
  },
  ...['reads', 'periodMs', 'noise', 'racing', 'tries'],
);
const KNOWLEDGE = record(
  'What earlier runs have shown.',
  {
    noise: NAMES,
    unread: NAMES,
    bookkeeping: NAMES,
    decisive: NAMES,
    journals: NAMES,
    heartbeats: NAMES,
    sideData: NAMES,
  },
  ...['decisive', 'journals', 'heartbeats', 'sideData'],
);

const IDLE = record('What the jobs do while the service gets no request.', {
  statements: list(
    'Their statements.',
    record(
      'A statement.',
      { shape: text('Its text without values.'), digest: count('The hash of its answer.', 0, 0xffff_ffff) },
      'digest',
    ),
  ),
  tables: NAMES,
});

const jobShape = (
  type: string,
  about: string,
  fields: RecordShape['fields'],
  ...optional: string[]
): RecordShape =>
  record(about, { type: { type: 'choice', about, of: [type] }, ...fields, idle: IDLE }, ...optional, 'idle');

export const COMPARISON_SHAPE: Shape = {
  type: 'tagged',
  about: 'A run of the comparison, in place of the workload.',
  by: 'type',
  of: {
    idle: jobShape('idle', 'Watches the background jobs.', { steps: STEPS }),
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
    beginning: jobShape('beginning', 'Reads the rows before a trial.', { steps: STEPS, trial: TRIAL }),
    experiment: jobShape(
      'experiment',
      'Makes one experiment from fresh starts.',
      {
        steps: STEPS,
        experiment: EXPERIMENT,
        first: TRIAL,
        only: choice('The only trial.', 'first'),
        warning: text('The property of a warning, which fails here.'),
        tables: NAMES,
        stale: list('The stale reads of each request.', NAMES),
        knowledge: KNOWLEDGE,
      },
      ...['first', 'only', 'warning', 'tables', 'stale'],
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
      ...(start.ahead ?? []),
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
  'job faults': 1,
  fault: 1,
  limit: 1,
};

function partsOf(job: ComparisonJob): readonly (Trial | Experiment)[] {
  switch (job.type) {
    case 'idle':
    case 'tour':
      return job.steps.map(({ number }) => ({ type: 'serial', start: { step: number }, calls: [] }));
    case 'screen':
      return job.experiments;
    case 'trials':
      return job.trials;
    case 'beginning':
      return [job.trial];
    case 'experiment':
      return job.first === undefined ? [job.experiment] : [job.experiment, job.first];
  }
}
