/** The hooks by which our tools observe and control a run, without changing the system. */

import type { Machine } from '../../core/machine/machine.js';
import type { Decision, Fault } from '../scenario/scenario.js';
import type { Trial } from '../schedule/follow.js';
import type { Branch } from '../world/branch.js';
import type { MachineOf, Observer, World, WorldListener } from '../world/state.js';
import type { FailureOptions } from './accept.js';
import type { ModuleVariables } from './module-variables.js';
import type { NarrationListener } from './narration.js';
import type { Inspector } from './inspector.js';
import type { RunContext, RunHooks } from './hooks.js';

/** A listener sees each start, step, sync and crash before the system's own checks do. */
export interface RunListener<S, M, Q, A, D> extends Partial<Observer<S, M, Q, A, D>>, WorldListener<A> {
  /** Called once, before anything happens. */
  begun?(world: World<S, M, Q, A, D>, hooks: RunHooks<S, M, Q, A, D>): void;
  /** Called after the system's checks have seen a start, a step or a crash, and have found nothing broken. */
  checked?(): void;
  /** Called with each fault that is drawn from a `StepRule` of the scenario. */
  faultDrawn?(fault: Fault): void;
  /** Called when the network has decided whether and when a message arrives. Putting the decision into a scenario repeats it. */
  fateDecided?(fate: Decision): void;
}

export type AnyRunListener = RunListener<unknown, unknown, unknown, unknown, unknown>;

export interface RunSetup<S, M, Q, A, D> {
  readonly listeners?: readonly RunListener<S, M, Q, A, D>[];
  /**
   * Whether the listeners tolerate that the run begins again from the start. If so, many steps share one call of
   * `System.timeLimit`, which is faster, and an interrupted run is begun again.
   */
  readonly mayRestart?: boolean;
  /** Replaces the machines of the system. */
  readonly machineOf?: MachineOf<S, M, Q, A, D> | undefined;
  readonly wrapMachine?:
    ((machine: Machine<S, M, Q, A, D>, node: number, version: number) => Machine<S, M, Q, A, D>) | undefined;
  /** Whether the run ends once its clients are done, even if the nodes have not converged. */
  readonly endsUnsettled?: boolean;
  /** The run measures its service under the lasting condition, for another run to compare with. No law is judged in it. */
  readonly isTwin?: boolean;
  /** The report needs the goals that were reached, but no other coverage, and no costs. */
  readonly skipsCounts?: boolean | undefined;
  readonly branch?: Branch | undefined;
  readonly narration?: NarrationListener;
  readonly trial?: Trial;
  readonly inspector?: Inspector | undefined;
}

/** The context that `System.begin` gets. Only our own systems use these members. */
export interface ToolContext extends RunContext {
  readonly accept?: FailureOptions['accept'];
  readonly skipsCounts?: boolean | undefined;
  readonly listener?: NarrationListener | undefined;
  readonly trial?: Trial | undefined;
  readonly variables?: ModuleVariables | undefined;
  readonly inspector?: Inspector | undefined;
}

/** Returns an observer that passes each event to the listeners, and then to the system's own observer, `rules`. */
export function withListeners<S, M, Q, A, D>(
  rules: Observer<S, M, Q, A, D>,
  listeners: readonly RunListener<S, M, Q, A, D>[],
): Observer<S, M, Q, A, D> {
  if (listeners.length === 0) return rules;
  const checked = (): void => listeners.forEach((listener) => listener.checked?.());
  return {
    started(node, boot, step, version) {
      for (const listener of listeners) listener.started?.(node, boot, step, version);
      rules.started(node, boot, step, version);
      checked();
    },
    stepped(node, before, turn, step, bent) {
      for (const listener of listeners) listener.stepped?.(node, before, turn, step, bent);
      rules.stepped(node, before, turn, step, bent);
      checked();
    },
    synced(node, writes) {
      for (const listener of listeners) listener.synced?.(node, writes);
      rules.synced(node, writes);
    },
    crashed(node) {
      for (const listener of listeners) listener.crashed?.(node);
      rules.crashed(node);
      checked();
    },
  };
}
