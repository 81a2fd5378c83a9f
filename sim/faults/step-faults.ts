/**
 * Faults that are injected at a step of a node: those of the scenario that wait for a step, and those that its step rules draw.
 *
 * A network fault is injected before the step's effects, so that it hits the step's messages. All other faults come after the
 * effects. A drawn fault is reported as one that waits for its step. A scenario that has those faults in place of the rules gives
 * the same run. A chain (`chain.ts`) stays in its scenario, because its cuts have no fixed end.
 */

import type { Fault } from '../scenario/fault.js';
import { kindOf } from '../scenario/fault-kinds.js';
import type { Scenario } from '../scenario/scenario.js';
import { rulesIn } from '../scenario/timed-rules.js';
import type { World } from '../world/state.js';
import { createChain } from './chain.js';
import { createRaces, type Races } from './races.js';
import { createStepInjector } from './step-injection.js';

/** Called with the kinds of every step. The returned function is called after the effects of the step. */
export type StepFaults = (
  node: number,
  kinds: readonly string[],
  events: Parameters<Races>[1],
  effects: Parameters<Races>[2],
) => (() => void) | undefined;

const US_PER_MS = 1_000;

/**
 * Creates the function that injects faults at steps. Undefined if the scenario has no `StepRule`, no chain and no fault with `atStep`.
 *
 * @param inject injects a fault now.
 * @param onDrawn is called with every fault that a rule draws.
 */
export function createStepFaults<S, M, Q, A, D>(
  world: World<S, M, Q, A, D>,
  scenario: Scenario,
  messageType: (message: unknown) => string,
  inject: (fault: Fault) => void,
  onDrawn?: (fault: Fault) => void,
): StepFaults | undefined {
  const single = createSingleFaults(world, scenario, messageType, inject, onDrawn);
  const chain = createChain(world, scenario, messageType, inject);
  if (single === undefined || chain === undefined) return single ?? chain;
  return (...step) => {
    const rests = [single(...step), chain(...step)];
    return () => rests.forEach((rest) => rest?.());
  };
}

function createSingleFaults<S, M, Q, A, D>(
  world: World<S, M, Q, A, D>,
  scenario: Scenario,
  messageType: (message: unknown) => string,
  inject: (fault: Fault) => void,
  onDrawn?: (fault: Fault) => void,
): StepFaults | undefined {
  const { faults, calm } = scenario;
  const stepRules = rulesIn(faults);
  let waiting = faults.flatMap((fault) => (fault.atStep === undefined ? [] : [{ fault, ...fault.atStep }]));
  if (waiting.length === 0 && stepRules.length === 0) return undefined;
  const draw = stepRules.length === 0 ? undefined : createStepInjector(world, scenario, stepRules);
  const races = stepRules.some(({ aim }) => aim === 'races') ? createRaces(world, messageType) : undefined;
  return (node, kinds, events, effects) => {
    const nowMs = Math.floor(world.nowUs / US_PER_MS);
    if (nowMs >= calm.atMs || kinds.length === 0) return undefined;
    const due: Fault[] = [];
    for (const one of waiting) {
      if (one.node !== node || one.fault.atMs > nowMs || !kinds.includes(one.kind)) continue;
      one.nth -= 1;
      if (one.nth === 0) due.push(from(one.fault, nowMs, calm.atMs));
    }
    if (due.length > 0) waiting = waiting.filter(({ nth }) => nth > 0);
    for (const drawn of draw?.(node, kinds, nowMs, races?.(node, events, effects)) ?? []) {
      const fault = from(drawn, nowMs, calm.atMs);
      onDrawn?.(fault);
      due.push(fault);
    }
    if (due.length === 0) return undefined;
    due.filter(meetsMessages).forEach(inject);
    return () => due.filter((fault) => !meetsMessages(fault)).forEach(inject);
  };
}

/** The same fault, moved to begin at `atMs`. */
function from(fault: Fault, atMs: number, calmAtMs: number): Fault {
  if (!('untilMs' in fault)) return { ...fault, atMs };
  return { ...fault, atMs, untilMs: Math.min(calmAtMs, atMs + fault.untilMs - fault.atMs) };
}

function meetsMessages(fault: Fault): boolean {
  return kindOf(fault).meetsMessages === true;
}
