/**
 * The coverage goal of each limit: the limit was reached, and work went on.
 *
 * The core does not report its limits. A step is a pure function, so it is repeated with the defaults in place of the tiny limits. A
 * limit was reached if that changes the result.
 */

import type { NodeId } from '../../../core/machine/units.js';
import type { NodeMachine } from '../../../core/node/host.js';
import { isSameData } from '../../system/log-views.js';
import type { ToolContext } from '../../system/run-listener.js';
import type { RunContext } from '../../system/system.js';
import type { NodeHooks } from '../final-checks.js';
import type { KeyValueScenario } from '../settings.js';
import { withDefaultLimits } from './tiny-limits.js';
import { LIMIT_NAMES, type LimitName } from './tiny-values.js';

export const LIMIT_GOALS: readonly string[] = LIMIT_NAMES.map(goalOf);

export function goalOf(name: LimitName): string {
  return `the limit ${name} was reached, and work went on`;
}

/** Repeating a step doubles its cost. So after the first steps of a run, only some are repeated. */
const FIRST_STEPS = 3_000;
const LATER_ONE_IN = 8;

type MachineOf = (scenario: KeyValueScenario) => (node: NodeId, version: number) => NodeMachine;

export function withLimitGoals(
  hooks: NodeHooks,
  scenario: KeyValueScenario,
  context: RunContext,
  machineOf: MachineOf,
): NodeHooks {
  let unreached = scenario.settings.tinyLimits ?? [];
  if (unreached.length === 0 || (context as ToolContext).skipsCounts === true) return hooks;
  /** For each limit that was reached: how many operations were answered by then. */
  const answeredBefore = new Map<LimitName, number>();
  let steps = 0;
  const versions: number[] = [];
  const machines = new Map<string, NodeMachine>();
  const machineWithout = (names: readonly LimitName[], node: NodeId): NodeMachine => {
    const version = versions[node] ?? 0;
    const key = `${node} ${version} ${names.join()}`;
    let machine = machines.get(key);
    if (machine === undefined)
      machines.set(key, (machine = machineOf(withDefaultLimits(scenario, names))(node, version)));
    return machine;
  };
  const { observer } = hooks;
  return {
    ...hooks,
    observer: {
      ...observer,
      started(node, boot, step, version) {
        versions[node] = version;
        observer.started(node, boot, step, version);
      },
      stepped(node, before, turn, step, bent) {
        observer.stepped(node, before, turn, step, bent);
        steps += 1;
        if (unreached.length === 0 || (steps > FIRST_STEPS && steps % LATER_ONE_IN > 0)) return;
        const again =
          turn.bend === undefined ? turn : { ...turn, bend: (point: string) => bent.includes(point) };
        const differsWithout = (names: readonly LimitName[]): boolean => {
          try {
            const other = machineWithout(names, node).step(before, again);
            return !isSameData(step.effects, other.effects) || !isSameData(step.state, other.state);
          } catch {
            // An assertion has noticed that the state was made under another limit.
            return true;
          }
        };
        if (!differsWithout(unreached)) return;
        const reached = neededFor(differsWithout, unreached);
        for (const name of reached) answeredBefore.set(name, hooks.operations().answered);
        unreached = unreached.filter((name) => !reached.includes(name));
      },
    },
    judge() {
      const { answered } = hooks.operations();
      for (const [name, before] of answeredBefore) if (answered > before) context.reach(goalOf(name));
      return hooks.judge();
    },
  };
}

/** The limits without which the result stays the same. There are several if each of them alone ends the same batch. */
function neededFor(
  differsWithout: (names: readonly LimitName[]) => boolean,
  names: readonly LimitName[],
): readonly LimitName[] {
  return names.reduce((needed, name) => {
    const fewer = needed.filter((other) => other !== name);
    return differsWithout(fewer) ? fewer : needed;
  }, names);
}
