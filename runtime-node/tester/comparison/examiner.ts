/** Applies a system's options to an experiment, and sums up its conclusion as plain data. */

import {
  isShared,
  type Conclusion,
  type Examiner,
  type Failing,
  type Level,
} from '../../../sim/tester/comparison/experiment.js';
import { staleReadsOf } from '../../../sim/tester/comparison/stale-reads.js';
import { headlineOf, isBroken, severityOf } from '../../../sim/tester/comparison/verdict.js';
import type { Knowledge, RequestStep, Trial } from '../../../sim/scenario/comparison.js';
import { acceptedAs, type FailureOptions } from '../../../sim/system/accept.js';

/** A trial with a failure or a warning, without its bulky outcomes. */
export interface Suspect {
  readonly trial: Trial;
  readonly property: string;
  readonly level: Level;
  readonly text: string;
  readonly routes: string;
  /** The routes, and the columns of a limited race. For a crash, the place of its exception. */
  readonly place: string;
  readonly tables: readonly string[];
  readonly stale?: readonly (readonly string[])[];
  readonly severity: number;
  /** Whether either request may have the bug. */
  readonly isShared: boolean;
}

export interface Examined extends Omit<Conclusion, 'failings' | 'warnings'> {
  readonly warnings: readonly Suspect[];
  /** The worst first. */
  readonly suspects: readonly Suspect[];
  /** The entries of `accept` that have covered a failure. */
  readonly accepted: readonly string[];
  readonly learned: Pick<Knowledge, 'noise' | 'sideData'>;
}

export interface Judging extends FailureOptions {
  /** The property of the warning whose scenario runs. It fails there, so that it gets a story. */
  readonly warning?: string | undefined;
}

/** The place of a race with more wrong columns names their tables. */
const MAX_COLUMNS = 2;

/**
 * The routes to which a failure is attributed. If the trial holds back or interrupts its first request at a statement, only that
 * request's route is named: it has the bug, whichever other request reveals it.
 */
export function routesOf(
  { calls, at }: Pick<Trial, 'calls' | 'at'>,
  routeOf: (step: number) => string | undefined,
): string {
  const named = at === undefined ? calls : calls.slice(0, 1);
  const routes = [...new Set(named.map(({ step }) => routeOf(step) ?? ''))].sort();
  return [...routes, ...(calls[0]?.as === 'job' ? ['a job'] : [])].join(' with ');
}

export function examinerFor(
  { accept, warning }: Judging,
  steps: readonly RequestStep[],
  knowledge: Knowledge,
  isFresh: boolean,
): { readonly examiner: Examiner; readonly sum: (conclusion: Conclusion) => Examined } {
  const accepted = new Set<string>();
  const levelFor = ({ verdict }: Failing): Level =>
    isBroken(verdict) || verdict.property === warning ? 'fails' : 'warning';
  function suspectOf(failing: Failing): Suspect {
    const { trial, verdict } = failing;
    const { property, tables, limited } = verdict;
    const routes = routesOf(trial, (number) => steps.find((step) => step.number === number)?.route);
    const names =
      limited &&
      (limited.columns.length > MAX_COLUMNS ? `values in ${tables.join(', ')}` : limited.columns.join(', '));
    const place = verdict.place ?? (names === undefined ? routes : `${routes} (${names})`);
    const stale = staleReadsOf(failing);
    return {
      trial,
      property,
      level: levelFor(failing),
      text: headlineOf(verdict),
      routes,
      place,
      tables,
      ...(stale && { stale }),
      severity: severityOf(verdict),
      isShared: isShared(failing),
    };
  }
  function levelOf(failing: Failing): Level | undefined {
    const { property, level, routes, place } = suspectOf(failing);
    const [name] = [place, routes].flatMap(
      (each) => acceptedAs(accept, { property, detail: '', place: each }) ?? [],
    );
    if (name !== undefined) return void accepted.add(name);
    return level;
  }
  const examiner: Examiner = { ...knowledge, noise: new Set(knowledge.noise), isFresh, levelOf };
  return {
    examiner,
    sum: ({ failings, warnings, ...rest }) => ({
      ...rest,
      warnings: warnings.map(suspectOf),
      suspects: failings.map(suspectOf),
      accepted: [...accepted],
      learned: {
        noise: [...examiner.noise].sort(),
        ...(examiner.sideData && { sideData: examiner.sideData }),
      },
    }),
  };
}
