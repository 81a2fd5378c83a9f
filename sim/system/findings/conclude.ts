/** Gives the report of a run its final verdict, from its failure, its findings and `accept`. */

import { acceptedAs, warningsOfAccept, type FailureOptions } from '../accept.js';
import { addOutcomes } from '../outcome.js';
import type { Report } from '../run-report.js';
import { finding, kindOf, nameOf, sortFindings, untestedText } from './finding.js';
import { verdictOfKinds } from './kinds.js';

export function concluded(report: Report, accept: FailureOptions['accept']): Report {
  return withFindings(withoutAccepted(report, accept), accept);
}

/** Turns the report of an accepted failure into a valid one. */
function withoutAccepted(plain: Report, accept: FailureOptions['accept']): Report {
  const { failure } = plain;
  if (failure === undefined || accept === undefined) return plain;
  const warnings = warningsOfAccept(accept, failure, Object.keys({ ...plain.checked, ...plain.judged }));
  const advice = warnings.map((text) => finding('an entry of accept does not fit', text));
  const report = { ...plain, findings: [...(plain.findings ?? []), ...advice] };
  const name = acceptedAs(accept, failure);
  if (name === undefined) return report;
  return {
    ...report,
    verdict: 'valid',
    failure: undefined,
    excuse: `the run ends at the accepted failure "${name}"`,
    accepted: { ...report.accepted, [name]: 1 },
    endedBy: { [name]: 1 },
  };
}

function withFindings(whole: Report, accept: FailureOptions['accept']): Report {
  const { findings = [], ...report } = whole;
  const uncalled = (report.uncalled ?? []).map((text) => finding('a check is never called', text));
  if (findings.length + uncalled.length === 0) return report;
  const { untested, warnings, accepted } = sortFindings([...uncalled, ...findings], accept);
  const verdict = report.verdict === 'valid' ? verdictOfKinds(untested.map(kindOf)) : report.verdict;
  return {
    ...report,
    ...addOutcomes({ findings: untested, warnings: [...(report.warnings ?? []), ...warnings] }),
    ...(accepted.length > 0 && {
      accepted: { ...report.accepted, ...Object.fromEntries(accepted.map((name) => [name, 1])) },
    }),
    ...(verdict !== report.verdict && {
      verdict,
      excuse: untested.map(untestedText).join('\n'),
      untestedAs: untested.map(nameOf)[0] ?? '',
    }),
  };
}
