/** The verdict and the figures of one run as text, and its exit code. */

import type { SweepFailure } from '../../../sim/sweep/report.js';
import type { Report } from '../../../sim/system/run.js';
import type { Verdict } from '../../../sim/system/system.js';
import { pc } from '../../adapter/support/colours.js';

/** 0: all holds. 1: a property failed. 2: bad arguments. 3: a verdict is unknown. */
export const SIM_EXIT_CODES: Readonly<Record<Verdict, number>> = { valid: 0, invalid: 1, unknown: 3 };

/**
 * @param failure the failure as a sweep reports it; absent when all properties hold.
 * @param profile the profile of the seed, if it has one.
 */
export function describeReport(
  { seed, events, operations, answered, virtualMs, hash, excuse, checked = {} }: Report,
  failure: SweepFailure | undefined,
  realMs: number | undefined,
  profile: string | undefined,
): string {
  const verdict = failure?.verdict ?? 'valid';
  const colour = { valid: pc.green, invalid: pc.red, unknown: pc.yellow }[verdict];
  const checksThat = (hadInput: boolean, label: string): readonly string[] => {
    const names = Object.keys(checked).filter((name) => checked[name] === hadInput);
    return names.length === 0 ? [] : [`${label} ${names.join('; ')}`];
  };
  const lines = [
    // Leave out the seed of an invalid run, because its failure report already prints it.
    ...(verdict === 'invalid' ? [] : [`seed       ${seed}`]),
    ...(profile === undefined ? [] : [`profile    ${profile}`]),
    `verdict    ${colour(verdict)}`,
    `events     ${events} (inputs of nodes; a replay counts their steps)`,
    `operations ${operations} (${answered} answered)`,
    `virtual    ${virtualMs} ms`,
    ...(realMs === undefined ? [] : [`real       ${realMs} ms`]),
    `hash       ${hash}`,
    ...(verdict === 'invalid' ? [] : [...checksThat(true, 'checked   '), ...checksThat(false, 'unchecked ')]),
    ...(excuse === undefined ? [] : [`note       ${excuse}`]),
  ];
  if (failure?.verdict === 'unknown' && excuse === undefined)
    lines.push(`note       ${failure.property}: ${failure.detail}`);
  return lines.join('\n');
}
