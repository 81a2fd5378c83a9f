/**
 * Finds the step in which a variant (such as a planted bug) matters. The correct code does something else in many steps, and most
 * of those are harmless. So we run the scenario again, and change to the correct code at such a step.
 */

import type { Step } from '../../core/machine/machine.js';
import { nodeId } from '../../core/machine/units.js';
import type { Scenario } from '../scenario/scenario.js';
import { fingerprint } from '../system/fingerprint.js';
import { formOf } from '../system/form-of.js';
import { runListened } from '../system/run.js';
import type { AnySystem } from '../system/system.js';
import type { AnyMachine } from '../trace/any-machine.js';
import type { Observer } from '../world/state.js';

export interface Divergence {
  /** The trace line of the step. */
  readonly n: number;
  /** True for the last step from which the correct code passes. If there is none, this is the first step that differs. */
  readonly isCause: boolean;
}

export function markOf({ isCause }: Divergence): string {
  return isCause
    ? 'the bug matters here: with the correct code from this step on, the run passes'
    : 'the correct code first does something else here, but the cause is not known';
}

/** The runs that change to the correct code have about this many steps together. */
const MAX_TRIED_STEPS = 100_000;

interface Follower extends Pick<
  Observer<unknown, unknown, unknown, unknown, unknown>,
  'started' | 'stepped'
> {
  /** Call it after the run. */
  divergence(hasFailed: boolean): Divergence | undefined;
}

/**
 * Repeats each observed step on the machine without the variant, and remembers the steps whose results differ.
 *
 * @param line gives the number of the step that is observed.
 */
export function followPlainSystem(system: AnySystem, scenario: Scenario, line: () => number): Follower {
  const machineOf = formOf(system).shrinking.uncheckedMachineOf?.(withoutVariant(scenario));
  const machines = new Map<number, AnyMachine | undefined>();
  const differing: number[] = [];
  const outcomeOf = ({ state, effects }: Step<unknown, unknown>): number => fingerprint([state, effects]);
  const compare = (step: Step<unknown, unknown>, take: () => Step<unknown, unknown> | undefined): void => {
    if (!holds(() => outcomeOf(take() ?? step) === outcomeOf(step))) differing.push(line());
  };
  const passesIfCorrectFrom = (n: number): boolean => {
    let lines = 0;
    const count = (): void => void (lines += 1);
    const wrapMachine = (faulty: AnyMachine, node: number, version: number): AnyMachine => {
      const correct = machineOf?.(nodeId(node), version) ?? faulty;
      const next = (): AnyMachine => (lines + 1 >= n ? correct : faulty);
      return {
        ...faulty,
        start: (boot) => next().start(boot),
        step: (state, turn) => next().step(state, turn),
      };
    };
    const listeners = [{ started: count, stepped: count, crashed: count }];
    return holds(() => runListened(system, scenario, { listeners, wrapMachine }).failure === undefined);
  };
  return {
    divergence(hasFailed) {
      const tried = hasFailed ? differing.slice(-Math.ceil(MAX_TRIED_STEPS / line())) : [];
      const cause = tried.findLast(passesIfCorrectFrom);
      const n = cause ?? differing[0];
      return n === undefined ? undefined : { n, isCause: cause !== undefined };
    },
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

/** False if the condition throws. The correct code may throw in a state that only the variant can reach. */
function holds(condition: () => boolean): boolean {
  try {
    return condition();
  } catch {
    return false;
  }
}

export function withoutVariant<Settings>({ variant: _, ...plain }: Scenario<Settings>): Scenario<Settings> {
  return plain;
}
