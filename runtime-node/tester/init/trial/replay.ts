/** Sends the recorded requests to the guessed service, one at a time and without faults. Failures reveal a wrong secret, path or address. */

import type { Visit } from '../../../../sim/tester/comparison/plan.js';
import type { RequestStep } from '../../../../sim/scenario/comparison.js';
import type { Report } from '../../../../sim/system/run.js';
import {
  missedRoutes,
  neverSucceeded,
  replays,
  shouldSucceed,
  shouldWrite,
  summarizeReplay,
} from '../../comparison/replay.js';
import { resultOf } from '../../comparison/runs.js';
import type { ComparisonOptions } from '../../comparison/settings.js';
import { chooseSteps, type StepRequest } from '../../comparison/steps.js';
import { partsOfTour, visitsOf } from '../../comparison/tour.js';
import type { Replay } from './evidence.js';
import { findPrefix } from './prefixes.js';

export interface ReplayPlan {
  /** Whether to send all that the comparison will send, also if that takes several runs. Otherwise a sample is sent then. */
  readonly isWhole: boolean;
  /** The prefixes to try on routes that are not found. */
  readonly prefixes: readonly string[];
  /** The tests' role in Postgres. With it, the run gives an `outline`. */
  readonly role?: string | undefined;
}

const SAMPLE = { inAll: 60, perSequence: 8 };

export async function replay(
  options: ComparisonOptions,
  plan: ReplayPlan,
  run: (steps: readonly RequestStep[]) => Promise<Report | undefined>,
): Promise<Replay> {
  const { sequences } = chooseSteps(options);
  const parts = partsOfTour(sequences);
  const isWhole = plan.isWhole || parts.length === 1;
  const share = Math.max(SAMPLE.perSequence, Math.floor(SAMPLE.inAll / sequences.length));
  const sample = sequences.flatMap((sequence) => sequence.slice(0, share)).slice(0, SAMPLE.inAll);
  const reports: Report[] = [];
  for (const steps of isWhole ? parts : [sample]) reports.push(...[(await run(steps)) ?? []].flat());
  const tours = reports.flatMap((report) => resultOf(report).tour ?? []);
  const [problem] = reports.flatMap(
    (report) => resultOf(report).problem ?? report.failure?.detail ?? report.excuse ?? [],
  );
  const all = visitsOf(tours, sequences.flat());
  const visits = all.filter(({ step }) => shouldSucceed(step));
  const prefix = await findPrefix(all, plan.prefixes, async (steps) => {
    const report = await run(steps);
    return (report && resultOf(report).tour?.visits) ?? [];
  });
  return {
    isWhole,
    sent: visits.length,
    succeeded: visits.filter(replays).length,
    notFound: visits.filter(({ outcome }) => outcome.answers[0]?.status === 404).length,
    hasWriter: visits.some((visit) => replays(visit) && shouldWrite(visit.step.recorded as StepRequest)),
    failing: neverSucceeded(visits),
    loggedOut: [...missedRoutes(visits)].flatMap(([route, visit]) => (isLoggedOut(visit) ? route : [])),
    routes: summarizeReplay(all, { ...options, notReplayed: {} }),
    lacked: [...new Set(tours.flatMap(({ lacked }) => lacked))],
    ...(prefix !== undefined && { prefix }),
    ...(problem !== undefined && { problem }),
  };
}

function isLoggedOut({ step, outcome }: Visit): boolean {
  const { status, redirect, body } = outcome.answers[0] ?? {};
  // GraphQL has no status for it, but these usual codes.
  const isDenied = /"code":"(?:UNAUTHENTICATED|UNAUTHORIZED|FORBIDDEN)"/.test(JSON.stringify(body ?? null));
  return (
    status === 401 ||
    status === 403 ||
    isDenied ||
    (redirect !== undefined && redirect !== (step.recorded as StepRequest).redirect)
  );
}
