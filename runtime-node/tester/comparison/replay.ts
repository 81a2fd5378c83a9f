/** Judges the replay of recorded requests by the recording. A request counts if it gets its recorded answer, and writes if it wrote then. */

import { ANY_TABLE, succeeds, writtenBy } from '../../../sim/tester/comparison/outcome.js';
import { writes, type Visit } from '../../../sim/tester/comparison/plan.js';
import type { ReplaySummary } from '../../../sim/sweep/comparison-summary.js';
import type { RequestStep } from '../../../sim/scenario/comparison.js';
import { oneLine } from '../../../sim/story/rows.js';
import type { RequestLine } from '../requests/format.js';
import { isReading } from './dialects.js';
import { routeOf, withoutIds } from './routes.js';
import type { ComparisonOptions } from './settings.js';

type Expected = Pick<RequestLine, 'method' | 'status' | 'wrote' | 'refused' | 'redirect'>;

const MAX_CHARS = { answer: 60, error: 100 };
/** The base of a relative `location`. */
const ORIGIN = 'http://server';

const expectedOf = ({ recorded }: RequestStep): Expected => (recorded as Expected | undefined) ?? {};

/** Some APIs, such as those of GraphQL, refuse a request with the status 200. */
export function isRefusal(body: unknown): boolean {
  const { errors, error, ok, success } = Object(body) as Readonly<Record<string, unknown>>;
  return (Array.isArray(errors) && errors.length > 0) || Boolean(error) || ok === false || success === false;
}

/** The route to which an answer redirects. */
export function redirectOf(status: number, location: string | undefined): string | undefined {
  const isRedirect =
    status >= 300 && status < 400 && location !== undefined && URL.canParse(location, ORIGIN);
  return isRedirect
    ? withoutIds(new URL(location, ORIGIN).pathname)
        .replace(/\/$/, '')
        .replace(/^(?!\/)/, '/')
    : undefined;
}

/** Whether the request succeeded in the recording. True if no status was recorded. */
export function wasAccepted({ status = 0, refused = false }: Expected): boolean {
  return status < 400 && !refused;
}

export const shouldSucceed = (step: RequestStep): boolean => wasAccepted(expectedOf(step));

/** Without `wrote`, the method decides. */
export function shouldWrite(request: Expected): boolean {
  return wasAccepted(request) && (request.wrote ?? !isReading(request.method ?? 'GET')) !== false;
}

export function replays(visit: Visit): boolean {
  return succeeds(visit.outcome) && hasRecordedAnswer(visit) && (!hadWritten(visit) || hasWritten(visit));
}

function hasRecordedAnswer({ step, outcome }: Visit): boolean {
  const { status: got, redirect: target = '' } = outcome.answers[0] ?? {};
  const { status = got, redirect = target } = expectedOf(step);
  // A prefix may precede the target, and its last part may be a new name that does not look like an id.
  const parentOf = (path: string): string => path.slice(0, path.lastIndexOf('/'));
  const isSibling =
    parentOf(redirect) !== '' &&
    parentOf(target) === parentOf(redirect) &&
    /[\dA-Z:]/.test(target.slice(parentOf(target).length));
  return status === got && (target.endsWith(redirect) || isSibling);
}

const hadWritten = ({ step }: Visit): boolean => (expectedOf(step).wrote ?? false) !== false;
const hasWritten = (visit: Visit): boolean =>
  tablesWrittenBy(visit).length > 0 && unwritten(visit, [visit]).length === 0;

/** An update that leaves its row as it was counts, as it does in the recorder. */
function tablesWrittenBy({ outcome }: Visit): readonly string[] {
  const named = outcome.statements.flatMap((each) =>
    each.writes && !each.tables.includes(ANY_TABLE) ? each.tables : [],
  );
  return [...writtenBy(outcome), ...named];
}

/** The tables that the request wrote in the recording, and that none of these visits has written. */
function unwritten({ step }: Visit, visits: readonly Visit[]): readonly string[] {
  const { wrote } = expectedOf(step);
  const labels = visits.flatMap(tablesWrittenBy);
  return typeof wrote === 'object'
    ? wrote.filter((name) => !labels.some((label) => `.${label}`.endsWith(`.${name}`)))
    : [];
}

/** For each route that does not replay, a visit that shows why. Its requests that replay must write all tables that it wrote in the recording. */
export function missedRoutes(visits: readonly Visit[]): ReadonlyMap<string, Visit> {
  const rankOf = (visit: Visit): number => (shouldSucceed(visit.step) ? 1 + Number(hadWritten(visit)) : 0);
  const missed = new Map<string, Visit>();
  for (const visit of visits.toSorted((a, b) => rankOf(b) - rankOf(a)))
    if (!missed.has(visit.step.route)) missed.set(visit.step.route, visit);
  for (const visit of visits) {
    const example = missed.get(visit.step.route) ?? visit;
    const counts = shouldSucceed(example.step) ? replays(visit) : succeeds(visit.outcome);
    if (counts && (rankOf(visit) === rankOf(example) || writes(visit))) missed.delete(visit.step.route);
  }
  for (const visit of lostWrites(visits)) {
    const { route } = visit.step;
    const working = visits.filter((each) => each.step.route === route && replays(each));
    if (!missed.has(route) && unwritten(visit, working).length > 0) missed.set(route, visit);
  }
  return missed;
}

function lostWrites(visits: readonly Visit[]): readonly Visit[] {
  return visits.filter((visit) => shouldSucceed(visit.step) && hadWritten(visit) && !replays(visit));
}

/** Why a request does not replay. The text has no value of the user, so it can be committed. */
export function reasonOfMiss(visit: Visit): string {
  const { status = 0, redirect } = visit.outcome.answers[0] ?? {};
  const expected = expectedOf(visit.step);
  const answer = (code: number, target?: string): string =>
    `${code}${target === undefined ? '' : ` to ${target}`}`;
  if (visit.outcome.isDiscarded === true) return 'it makes an outside call that was not recorded';
  if (visit.outcome.problem !== undefined) return 'it cannot be sent';
  if (status === 0) return 'no answer';
  if (!hasRecordedAnswer(visit))
    return `${answer(status, redirect)}, but ${answer(expected.status ?? status, expected.redirect)} in the recording`;
  const [table] = unwritten(visit, [visit]);
  if (succeeds(visit.outcome))
    return `${status} without a write${table === undefined ? '' : ` to ${table}`}, but it wrote in the recording`;
  return status < 400 ? `${status} with an error in its body` : String(status);
}

/**
 * The routes that never succeeded, each with an example of its answer. A route that was also always refused in the recording is
 * included, unless it is a GET.
 */
export function neverSucceeded(visits: readonly Visit[]): Readonly<Record<string, string>> {
  return Object.fromEntries(
    [...missedRoutes(visits)]
      .filter(([route, { step }]) => shouldSucceed(step) || !route.startsWith('GET '))
      .map(([route, visit]) => [route, exampleOf(visit)]),
  );
}

function exampleOf(visit: Visit): string {
  const { problem, sqlError, answers } = visit.outcome;
  const { status = 0, body = '' } = answers[0] ?? {};
  if (problem !== undefined) return problem;
  if (status === 0 || succeeds(visit.outcome)) return reasonOfMiss(visit);
  if (!shouldSucceed(visit.step)) return `${status}, refused in the recording too`;
  return sqlError === undefined
    ? oneLine(`${status} ${typeof body === 'string' ? body : JSON.stringify(body)}`.trim(), MAX_CHARS.answer)
    : `${status}, after Postgres said: ${oneLine(sqlError, MAX_CHARS.error)}`;
}

export function summarizeReplay(
  all: readonly Visit[],
  { recording, notReplayed }: ComparisonOptions,
): ReplaySummary {
  const visits = all.filter(({ step }) => step.recorded !== undefined);
  const requests = recording?.sequences.flatMap((sequence) => sequence.requests) ?? [];
  const missed = new Map([...missedRoutes(visits)].filter(([, { step }]) => shouldSucceed(step)));
  const sent = new Set(visits.map(({ step }) => step.route));
  const replayed = new Set(
    visits
      .filter((visit) => replays(visit) && writes(visit) && !missed.has(visit.step.route))
      .map(({ step }) => step.route),
  );
  const writing = [...new Set(requests.filter(shouldWrite).map(routeOf))];
  const missing = writing.filter((route) => missed.has(route));
  const known = new Set(requests.map(routeOf));
  return {
    replayed: replayed.size,
    writing: replayed.size + missing.length + writing.filter((route) => !sent.has(route)).length,
    missing,
    isTooFew: missing.length > 0 && missing.length >= replayed.size,
    unlisted: Object.fromEntries(
      [...missed]
        .filter(([route]) => !Object.hasOwn(notReplayed, route))
        .map(([route, visit]) => [route, reasonOfMiss(visit)]),
    ),
    partly: Object.fromEntries(
      lostWrites(visits).flatMap((visit) =>
        missed.has(visit.step.route) ? [] : [[visit.step.route, reasonOfMiss(visit)]],
      ),
    ),
    needless: Object.keys(notReplayed).filter(
      (route) => !missed.has(route) && (sent.has(route) || !known.has(route)),
    ),
  };
}
