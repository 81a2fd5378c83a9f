/** Reports what a sweep has tested, from the totals of its runs. A "gap" means that its requests tested nothing. */

import { familyOf, type FaultFamily } from '../scenario/fault-kinds.js';
import { many } from '../story/rows.js';
import { costsLine, type Costs } from '../system/costs.js';
import { finding, sortFindings, type Finding } from '../system/findings/finding.js';
import {
  addRequests,
  addSuccesses,
  MAX_WARNINGS,
  warningLines,
  type Outcome,
  type RequestCount,
} from '../system/outcome.js';
import { findingsOfReads } from './blind-checks.js';

type Named = readonly [name: string, count: RequestCount];

const CHECK_REQUESTS = 'Check the paths, bodies and credentials';
const REDIRECT = /^3(?!04)\d\d$/;
const NO_REFUSAL = /^(?![234]\d\d$)/;
/** Families of faults. One kind often has no effect by chance, but a whole family without effect says something about the system. */
const FAMILIES: Readonly<Record<FaultFamily, string>> = {
  network: 'no fault of the network met a message',
  session: 'no fault of a session met a statement',
  'outside service': 'no fault of an outside service met a request',
};

/** Lists the gaps in what a sweep has tested. Each is a reason for the verdict `unknown`. */
export function gapsInEvidence(outcome: Outcome): readonly string[] {
  const all = mainRequestsOf(outcome);
  // Reports of older versions lack the `underFaults` counts, so no gap can be found in them.
  if (all.every(([, { underFaults }]) => underFaults === undefined)) return [];
  if (
    all.every(
      ([, { underFaults, isRefusalExpected }]) => (underFaults?.succeeded ?? 0) === 0 && !isRefusalExpected,
    )
  ) {
    // Also show the setup requests that never succeeded. If a login fails, the requests that need it are never sent.
    const setup = Object.entries(outcome.requests ?? {}).filter(
      ([, { group, succeeded }]) => group === 'setup' && succeeded === 0,
    );
    return [
      explain('no request succeeded while the faults lasted, so nothing was tested', [...setup, ...all]),
    ];
  }
  const writing = all.filter(
    ([, { writesUnderFaults, isRefusalExpected }]) => writesUnderFaults !== undefined && !isRefusalExpected,
  );
  const refused = writing.filter(([, { writesUnderFaults }]) => writesUnderFaults?.succeeded === 0);
  if (refused.length === 0) return [];
  if (refused.length === writing.length)
    return [explain(`no writing request succeeded while the faults lasted (${namesOf(refused)})`, refused)];
  // Some requests with a writing method succeeded, but a POST may only read. So check whether any table was really written.
  const written = Object.values(outcome.written ?? {});
  return written.length > 0 && written.every((runs) => runs === 0)
    ? [explain(`${namesOf(refused)} never succeeded, and no table of a query was written`, refused)]
    : [];
}

/**
 * The findings that follow from the counts of the runs.
 *
 * @param isThorough whether the runs were enough to meet a rare condition.
 */
export function findingsOfCounts(
  outcome: Outcome & { readonly checked?: object },
  isThorough: boolean,
): readonly Finding[] {
  const { requests = {}, written = {}, judged = {}, checked = {} } = outcome;
  const gaps = gapsInEvidence(outcome).map((text) => finding('too few requests succeeded', text));
  // The other findings would only repeat a gap.
  if (gaps.length > 0) return gaps;
  return [
    ...findingsOfReads(outcome, isThorough),
    ...Object.entries(requests).flatMap(findingsOfRequest),
    // A check that is also in `checked` has its own finding.
    ...Object.keys(judged)
      .filter((name) => judged[name] === 0 && !Object.hasOwn(checked, name))
      .map((name) => finding('a check saw nothing', `"${name}" never had anything to judge`, name)),
    ...Object.keys(written)
      .filter((name) => written[name] === 0)
      .map((name) =>
        finding(
          'a query saw no write',
          `no table of the query "${name}" was ever written, so it saw only the first data`,
        ),
      ),
    ...doubtsLeft(outcome).map((text) => finding('no run has shown it', text)),
  ];
}

/** The advice that the runs have given, and that which follows from the counts. */
export function warningsOf(outcome: Outcome, isThorough: boolean = false): readonly string[] {
  return [...(outcome.warnings ?? []), ...sortFindings(findingsOfCounts(outcome, isThorough)).warnings];
}

function doubtsLeft({ doubts = {} }: Outcome): readonly string[] {
  return Object.keys(doubts)
    .filter((text) => doubts[text] === 0)
    .slice(0, MAX_WARNINGS);
}

function findingsOfRequest(named: Named): readonly Finding[] {
  const [name, { group, sent, succeeded, underFaults, skipped = 0 }] = named;
  if (skipped > 0) {
    const text = `the final request "${name}" was skipped in ${many(skipped, 'run')}, because no client had the answer that it needs`;
    return [finding(sent === 0 ? 'a final request is never sent' : 'a request is left out', text, name)];
  }
  if (sent === 0) {
    const text = `the request "${name}" was never sent, because its function always left it out`;
    return [
      finding(group === 'final' ? 'a final request is never sent' : 'a request is left out', text, name),
    ];
  }
  const what = name === '' ? 'no request' : `no request "${name}"`;
  if (succeeded === 0)
    return [
      finding('a request never succeeded', explain(`${what} succeeded, so little was tested`, [named])),
    ];
  const text = `${what} succeeded while the faults lasted, so little was tested. Run more seeds`;
  return group === undefined && underFaults?.succeeded === 0
    ? [finding('a request never succeeded', text)]
    : [];
}

/** The summary lines about requests, faults and operators. */
export function evidenceLines(outcome: Outcome): readonly string[] {
  return [
    ...(outcome.notes ?? []),
    ...requestLines(outcome),
    ...faultLines(outcome),
    ...actionLines(outcome),
  ];
}

function actionLines({ actions = {} }: Outcome): readonly string[] {
  const taken = Object.entries(actions).map(([type, count]) => `${type} ${count}`);
  return taken.length === 0 ? [] : [`actions of an operator: ${taken.join(', ')}`];
}

/** The summary lines of a single run. It reports no gaps, because one run need not test anything. */
export function linesOfRun(outcome: Outcome & { readonly costs?: Costs }): readonly string[] {
  return [
    ...(outcome.costs === undefined ? [] : [`costs      ${costsLine(outcome.costs)}`]),
    ...(outcome.notes ?? []),
    ...requestLines(outcome),
    ...warningLines(outcome.warnings),
  ];
}

function requestLines(outcome: Outcome): readonly string[] {
  const all = mainRequestsOf(outcome);
  if (all.length === 0) return [];
  const isTimed = all.some(([, { underFaults }]) => underFaults !== undefined);
  const others = Object.entries(outcome.requests ?? {}).filter(([, { group }]) => group !== undefined);
  const { sent, succeeded } = addSuccesses(...all.map(([, count]) => count.underFaults ?? count));
  // Setup and final requests are retried until they succeed, so their success rate means nothing.
  const successes = others.map(([name, count]) => `${name} succeeded ${many(count.succeeded, 'time')}`);
  return [
    `${succeeded} of ${sent} requests succeeded${isTimed ? ' while the faults lasted' : ''}` +
      (all[0]?.[0] === '' ? '' : `: ${all.map(shareOf).join(', ')}`) +
      (others.length === 0 ? '' : `; in setup and final, ${successes.join(', ')}`),
  ];
}

function shareOf([name, count]: Named): string {
  const { sent, succeeded } = count.underFaults ?? count;
  const statuses = Object.entries(count.statuses ?? {}).map(([status, times]) => `${status} × ${times}`);
  return `${name} ${succeeded} of ${sent}${statuses.length === 0 ? '' : ` (${statuses.join(', ')})`}`;
}

function faultLines(outcome: Outcome & { readonly felt?: object }): readonly string[] {
  const { effects = {}, felt = {}, switchedOff = [] } = outcome;
  // Print nothing for a report of an older version, which counts faults only in `felt` and has no `effects`.
  if (Object.keys(effects).length === 0 && Object.keys(felt).length > 0) return [];
  const all = Object.entries(effects).toSorted(([, a], [, b]) => b - a);
  const effective = all.filter(([, count]) => count > 0).map(([kind, count]) => `${kind} ${count}`);
  const idle = Object.entries(FAMILIES).flatMap(([family, words]) => {
    const injected = all.filter(([kind]) => familyOf(kind) === family);
    return injected.length > 0 && injected.every(([, count]) => count === 0) ? `; ${words}` : [];
  });
  return [
    `faults that took effect: ${effective.join(', ') || 'none'}${idle.join('')}`,
    ...(switchedOff.length === 0 ? [] : [`faults that are switched off: ${switchedOff.join('; ')}`]),
  ];
}

function mainRequestsOf({ requests = {} }: Outcome): readonly Named[] {
  return Object.entries(requests).filter(([, { group }]) => group === undefined);
}

function namesOf(all: readonly Named[]): string {
  return all.map(([name]) => `"${name}"`).join(', ');
}

/**
 * Appends a remedy and an example answer to the text of a problem. The example is preferably a refusal (a status below 500),
 * because faults explain server errors and timeouts.
 */
function explain(problem: string, all: readonly Named[]): string {
  const { misses = {}, succeeded } = all.map(([, count]) => count).reduce(addRequests);
  const [typical] = Object.entries(misses).toSorted(
    ([a, one], [b, other]) =>
      Number(NO_REFUSAL.test(a)) - Number(NO_REFUSAL.test(b)) || other.count - one.count,
  );
  const [status = '', { example = '' } = {}] = typical ?? [];
  const hasNames = all[0]?.[0] !== '';
  const remedy = REDIRECT.test(status)
    ? `A redirect is no success${hasNames ? `. If it is the right answer, give the request \`status: ${status}\`` : ''}`
    : !NO_REFUSAL.test(status)
      ? `${CHECK_REQUESTS}${hasNames ? ', or give the request the `status` that it expects' : ''}`
      : succeeded > 0
        ? 'Run more seeds, or raise `paceMs`, so that the faults last longer'
        : CHECK_REQUESTS;
  return `${problem}. ${remedy}.${example === '' ? '' : `\n  ${indented(example)}`}`;
}

function indented(text: string): string {
  return text.replaceAll('\n', '\n  ');
}
