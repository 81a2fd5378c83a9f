/**
 * A scenario stores a `StepRule` (random faults at steps of the nodes) inside a `Squall` fault, which gives its start and end.
 * These functions convert between the two.
 */

import type { Fault } from './fault.js';
import type { StepRule } from './step-rule.js';

export interface TimedRule extends StepRule {
  readonly atMs: number;
  readonly untilMs: number;
}

/** A `Squall` fault that leaves the network as it is. */
export function quietSquall(atMs: number, untilMs: number): Extract<Fault, { type: 'Squall' }> {
  return {
    type: 'Squall',
    atMs,
    untilMs,
    lossChance: 0,
    duplicateChance: 0,
    corruptChance: 0,
    maxDelayUs: 0,
  };
}

/** A `Squall` fault that only applies the rule. */
export function asFault({ atMs, untilMs, ...stepRule }: TimedRule): Fault {
  return { ...quietSquall(atMs, untilMs), stepRule };
}

export function rulesIn(faults: readonly Fault[]): readonly TimedRule[] {
  return faults.flatMap((fault) =>
    fault.type === 'Squall' && fault.stepRule !== undefined
      ? { ...fault.stepRule, atMs: fault.atMs, untilMs: fault.untilMs }
      : [],
  );
}

/** Removes the `StepRule`s from a list of faults. A `Squall` that only carried a rule is removed altogether. */
export function withoutRules(faults: readonly Fault[]): readonly Fault[] {
  return faults.flatMap((fault): readonly Fault[] => {
    if (fault.type !== 'Squall' || fault.stepRule === undefined) return [fault];
    const { stepRule: _rule, ...squall } = fault;
    return squall.lossChance + squall.duplicateChance + squall.corruptChance + squall.maxDelayUs === 0 &&
      (squall.lateTypes ?? squall.chain) === undefined
      ? []
      : [squall];
  });
}
