/** The three kinds of finding, and the verdict that follows from them. Runs, sweeps, explorations and histories all decide here. */

/** The result of a run or a sweep. `unknown` is not a pass: it means, for example, that a checker ran out of its budget. */
export type Verdict = 'valid' | 'invalid' | 'unknown';

/**
 * - `broken`: the system did something wrong.
 * - `untested`: something that the verdict should cover was not tested, or only the author knows whether it is wrong.
 * - `advice`: costs, coverage, and what correct systems show too.
 */
export type FindingKind = 'broken' | 'untested' | 'advice';

/** A table of rules: the kind of each finding, by the name under which `accept` knows it. */
export type Rules = Readonly<Record<string, FindingKind>>;

export function verdictOfKinds(kinds: readonly FindingKind[]): Verdict {
  if (kinds.includes('broken')) return 'invalid';
  return kinds.includes('untested') ? 'unknown' : 'valid';
}
