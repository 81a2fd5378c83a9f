/**
 * Finds the first step in which a variant (such as a planted bug) matters: the system without the variant, in the same state and
 * with the same input, does something else.
 */

import type { Step } from '../../core/machine/machine.js';
import type { Scenario } from '../scenario/scenario.js';
import { fingerprint } from '../system/fingerprint.js';
import { formOf } from '../system/form-of.js';
import type { AnySystem } from '../system/system.js';
import type { AnyMachine } from '../trace/any-machine.js';
import type { Observer } from '../world/state.js';

export const DIVERGES = 'the bug first matters here: the correct code does something else';

interface Follower extends Pick<
  Observer<unknown, unknown, unknown, unknown, unknown>,
  'started' | 'stepped'
> {
  divergence(): number | undefined;
}

/**
 * Repeats each observed step on the machine without the variant, and remembers the first step whose result differs.
 *
 * @param line gives the number of the step that is observed.
 */
export function followPlainSystem(system: AnySystem, scenario: Scenario, line: () => number): Follower {
  const machineOf = formOf(system).shrinking.uncheckedMachineOf?.(withoutVariant(scenario));
  const machines = new Map<number, AnyMachine | undefined>();
  let found: number | undefined;
  const outcomeOf = ({ state, effects }: Step<unknown, unknown>): number => fingerprint([state, effects]);
  const compare = (step: Step<unknown, unknown>, take: () => Step<unknown, unknown> | undefined): void => {
    if (found === undefined && outcomeOf(take() ?? step) !== outcomeOf(step)) found = line();
  };
  return {
    divergence: () => found,
    started(node, boot, step, version) {
      machines.set(node, machineOf?.(node, version));
      compare(step, () => machines.get(node)?.start(boot));
    },
    stepped: (node, before, turn, step, bent) =>
      compare(step, () =>
        machines.get(node)?.step(before, { ...turn, bend: (point) => bent.includes(point) }),
      ),
  };
}

export function withoutVariant<Settings>({ variant: _, ...plain }: Scenario<Settings>): Scenario<Settings> {
  return plain;
}
