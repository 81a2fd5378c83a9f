/**
 * The part of a sweep's report that says what its comparison has tried and left untried. The tester of services writes it. It is
 * read here, because saved reports are merged and judged without their system, and a gap in it must never go unnoticed.
 */

import { groupBy } from '../../core/collections/group-by.js';
import { atMost, many } from '../story/rows.js';
import { finding, type Finding } from '../system/findings/finding.js';
import { byCause, headOf, namesOf, warningText, type Found, type Grouped } from './comparison-findings.js';

/** The `profile` of a failure that the comparison has found. */
export const COMPARISON = 'comparison';

/** The result of one batch of experiments. */
export interface BatchSummary {
  /** The number of the batch's experiments that were run. */
  readonly experiments: number;
  /** The number of request pairs in which both requests worked, and the numbers of overlaps and faults that were tried. */
  readonly pairs: number;
  readonly overlaps: number;
  readonly faults: number;
  /** The number of trials that do not count, because of an outside call that was not recorded. */
  readonly discarded?: number;
  /** The requests that were not compared, each with its reason. */
  readonly untried: readonly string[];
  readonly warnings: readonly string[];
  /** The warnings about requests once more, each as its routes and its text. */
  readonly warned?: readonly (readonly [routes: string, text: string])[];
  /** Its failures and warnings in full. Reports of release 0.5.0 lack this. */
  readonly findings?: readonly Found[];
  /** The reasons why a part of the batch could not be judged. Each makes the verdict `unknown`. */
  readonly problems: readonly string[];
  /** Set if the batch has found a failure. A resumed sweep runs such a batch again, because only running it writes the failure's files. */
  readonly hasFinding?: true;
}

/** How much of the recording works in the simulator. */
export interface ReplaySummary {
  /** The number of recorded routes that write, and of those that do so again, with their recorded answer. */
  readonly writing: number;
  readonly replayed: number;
  /** The routes that write, were sent, and do not replay. */
  readonly missing: readonly string[];
  /** Whether so many are missing that the others give no verdict. */
  readonly isTooFew: boolean;
  /** The routes that do not replay and are not in `notReplayed`, with their reasons. */
  readonly unlisted: Readonly<Record<string, string>>;
  /** The routes that replay, although one of their requests that wrote does not, with its reason. */
  readonly partly: Readonly<Record<string, string>>;
  /** The entries of that list that replay, or name no recorded route. */
  readonly needless: readonly string[];
}

/** The routes whose code differs from a git revision, or else why that is unclear. */
export interface Selection {
  readonly revision: string;
  readonly changed?: readonly string[];
  readonly unclear?: string;
}

/** @opaque */
export interface ComparisonSummary {
  /** The routes with a request that succeeded and wrote. */
  readonly writing: readonly string[];
  /** Set if the recorded requests do not work at all. The sweep then skips its seeds, which would send the same requests. */
  readonly isUseless?: true;
  /** The routes whose requests never succeeded, each with an example of its answer. */
  readonly neverSucceeded: Readonly<Record<string, string>>;
  readonly replay?: ReplaySummary;
  readonly since?: Selection;
  /** As for a batch, in the first phase. */
  readonly discarded?: number;
  /** The routes that were never sent, because the comparison limits the number of requests. */
  readonly notSent: readonly string[];
  /**
   * Set if the time ran out in the first phase, which sends each request alone: the number of unsent requests, and the routes of
   * which no request was sent.
   */
  readonly outOfTime?: { readonly requests: number; readonly routes: readonly string[] };
  /** The number of experiments within the budget. */
  readonly planned: number;
  readonly overBudget: {
    readonly count: number;
    readonly examples: readonly string[];
    readonly trials: number;
  };
  /** The stored data that was not compared, with its reason. */
  readonly untried: readonly string[];
  /** Warnings about the recorded requests and the options. */
  readonly warnings: readonly string[];
  /** The reasons why the tour could not finish. The tour is the first phase of the comparison, which sends each request alone. */
  readonly problems: readonly string[];
  /** The results of the finished batches of experiments, by the batch's index in the plan. */
  readonly batches: Readonly<Record<string, BatchSummary>>;
}

const MOST = { routes: 8, perAnswer: 3, warnings: 10 };

const list = (names: readonly string[]): string => atMost(names, MOST.routes, 'in --json').join(', ');

export function mergeComparisons(all: readonly (ComparisonSummary | undefined)[]): {
  readonly comparison?: ComparisonSummary;
} {
  const given = all.filter((each) => each !== undefined);
  const [first] = given;
  if (first === undefined) return {};
  return {
    comparison: {
      ...first,
      batches: Object.fromEntries(given.flatMap(({ batches }) => Object.entries(batches))),
    },
  };
}

function sum({ batches }: ComparisonSummary, field: 'experiments' | 'pairs' | 'overlaps' | 'faults'): number {
  return Object.values(batches).reduce((total, batch) => total + batch[field], 0);
}

function textsOf(summary: ComparisonSummary, field: 'untried' | 'warnings' | 'problems'): readonly string[] {
  return [...new Set([summary, ...Object.values(summary.batches)].flatMap((each) => each[field]))];
}

/** The reasons why the comparison makes the sweep's verdict `unknown`. Empty if there are none. */
export function gapsOfComparison(summary: ComparisonSummary | undefined): readonly string[] {
  if (summary === undefined) return [];
  const problems = textsOf(summary, 'problems');
  if (problems.length > 0) return atMost(problems, MOST.warnings, 'in --json');
  if (summary.isUseless === true)
    return [
      'the recorded requests do not succeed, so nothing was compared and no seed has run. The lines "not compared" have the reasons',
    ];
  const { replay } = summary;
  if (replay?.isTooFew === true)
    return [
      `too few of the recorded routes that write replay. These do not: ${list(replay.missing)}. The lines "not compared" have the reasons, and sim/docs/request-replay.md the remedies`,
    ];
  if (replay !== undefined && Object.keys(replay.unlisted).length > 0) return unlistedLines(replay);
  if (summary.writing.length === 0)
    return [
      'no request of the comparison succeeded and changed stored data, so nothing was compared. Give it requests that write',
    ];
  const isWhole =
    sum(summary, 'experiments') === summary.planned && (summary.planned > 0 || summary.since === undefined);
  return isWhole && sum(summary, 'overlaps') + sum(summary, 'faults') === 0
    ? ['no request that writes succeeded a second time from the same tables, so nothing was compared']
    : [];
}

export function describeReplay({ replayed, writing }: Pick<ReplaySummary, 'replayed' | 'writing'>): string {
  return `replayed ${replayed} of ${writing} routes that write`;
}

function unlistedLines({ unlisted }: ReplaySummary): readonly string[] {
  const entries = Object.entries(unlisted).map((entry) =>
    entry.map((text) => JSON.stringify(text)).join(': '),
  );
  return [
    `some recorded routes do not replay. Make them work, run \`wavetank init --record\`, or give httpClients notReplayed: { ${list(entries)} }`,
  ];
}

function adviceOfReplay(replay: ReplaySummary | undefined): readonly Finding[] {
  if (replay === undefined) return [];
  const { partly, needless } = replay;
  return [
    ...failingLines(partly).map((text) =>
      finding('a route replays in part', `only some of the recorded writes of these routes replay: ${text}`),
    ),
    ...(needless.length === 0
      ? []
      : [
          finding(
            'an entry matches nothing',
            `remove these from \`notReplayed\`, because they replay or were not recorded: ${list(needless)}`,
          ),
        ]),
  ];
}

/** How much a sweep has left untried, for the line with its verdict. Undefined if it has tried all. */
export function remainderOfComparison(summary: ComparisonSummary | undefined): string | undefined {
  if (summary === undefined) return undefined;
  const { neverSucceeded, notSent, outOfTime, planned, overBudget } = summary;
  const all = planned + overBudget.count;
  const left = all - sum(summary, 'experiments');
  const routes = Object.keys(neverSucceeded).length + notSent.length + (outOfTime?.routes.length ?? 0);
  const parts = [
    ...(routes === 0 ? [] : [many(routes, 'route')]),
    ...(outOfTime === undefined ? [] : [many(outOfTime.requests, 'request')]),
    ...(left === 0 ? [] : [`${left} of ${many(all, 'experiment')}`]),
  ];
  return parts.length === 0 ? undefined : `the comparison left out ${parts.join(' and ')}`;
}

/** For the line with the verdict. */
export function describeDiscarded(summary: ComparisonSummary): string | undefined {
  const count = [summary, ...Object.values(summary.batches)].reduce(
    (all, each) => all + (each.discarded ?? 0),
    0,
  );
  return count === 0
    ? undefined
    : `discarded ${many(count, 'trial')} with an outside call that was not recorded`;
}

/** What `--since` has left out, for the line with the verdict. */
export function describeSelection({ since, writing }: ComparisonSummary): string | undefined {
  if (since === undefined) return undefined;
  const { revision, changed, unclear } = since;
  if (changed === undefined) return `--since left out no route, because ${unclear}`;
  if (changed.length === 0) return `no route differs from ${revision}, so the comparison left out all`;
  const others = writing.filter((route) => !changed.includes(route)).length;
  return `changed since ${revision}: ${list(changed)}; left out ${many(others, 'other route')}, except for races with those`;
}

/** Formats the routes that never succeeded: one line for each distinct answer, with the routes that got it. */
export function failingLines(answers: Readonly<Record<string, string>>): readonly string[] {
  const lines = [...new Set(Object.values(answers))].map((answer) => {
    const routes = Object.keys(answers).filter((route) => answers[route] === answer);
    return `${atMost(routes, MOST.perAnswer, 'routes').join(', ')} (${answer})`;
  });
  return atMost(lines, MOST.routes, 'in --json');
}

export function findingsOfComparison(summary: ComparisonSummary | undefined): readonly Grouped[] {
  return byCause(Object.values(summary?.batches ?? {}).flatMap(({ findings = [] }) => findings));
}

function warningsOfBatches(summary: ComparisonSummary): readonly string[] {
  const older = Object.values(summary.batches).filter(({ findings }) => findings === undefined);
  return [
    ...findingsOfComparison(summary)
      .filter(({ level }) => level === 'warning')
      .map(warningText),
    ...[
      ...groupBy(
        older.flatMap(({ warned = [] }) => warned),
        ([, text]) => text,
      ),
    ].map(([text, some]) => headOf([...new Set(some.map(([routes]) => routes))], text)),
    ...new Set(older.flatMap(({ warned, warnings }) => (warned === undefined ? warnings : []))),
  ];
}

export function comparisonLines(
  summary: ComparisonSummary | undefined,
  whyUnfinished = 'of the time, the shard, or a failure without --keep-going',
): readonly string[] {
  if (summary === undefined) return [];
  const { writing, neverSucceeded, notSent, outOfTime, planned, overBudget } = summary;
  const left = planned - sum(summary, 'experiments');
  const [reason = whyUnfinished] = textsOf(summary, 'problems');
  return [
    `compared: ${many(writing.length, 'route')} that ${writing.length === 1 ? 'writes' : 'write'}, ${many(sum(summary, 'pairs'), 'pair')} ` +
      `in ${many(sum(summary, 'overlaps'), 'overlap')}, ${many(sum(summary, 'faults'), 'fault')}`,
    ...failingLines(neverSucceeded).map((text) => `not compared, because they never succeeded: ${text}`),
    ...(notSent.length === 0 ? [] : [`not compared, because there are too many requests: ${list(notSent)}`]),
    ...(outOfTime === undefined
      ? []
      : [
          `not compared, because of --seconds: ${many(outOfTime.requests, 'request')}` +
            (outOfTime.routes.length === 0 ? '' : `, with all of ${list(outOfTime.routes)}`),
        ]),
    ...atMost(textsOf(summary, 'untried'), MOST.routes, 'in --json').map((text) => `not compared: ${text}`),
    ...(left === 0 ? [] : [`not compared: ${left} of ${many(planned, 'experiment')}, because ${reason}`]),
    ...(overBudget.count === 0
      ? []
      : [
          `not compared, because of the budget: ${many(overBudget.count, 'experiment')}, such as ${overBudget.examples.join(', ')}. ` +
            `For all, give httpClients compare: { trials: ${overBudget.trials} }`,
        ]),
    ...atMost(
      [
        ...adviceOfReplay(summary.replay).map(({ text }) => text),
        ...summary.warnings,
        ...warningsOfBatches(summary),
      ],
      MOST.warnings,
      'of the comparison in --json',
    ).map((text) => `warning: ${text}`),
    ...findingsOfComparison(summary)
      .filter(({ level, others }) => level === 'fails' && others.length > 0)
      .map((each) => `one cause, and so one report: ${namesOf(each)}`),
  ];
}
