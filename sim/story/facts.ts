/**
 * The facts about a run that a failure report needs and a trace does not hold, such as when the faults were really injected, and
 * which writes a crash lost.
 */

import type { Operation } from '../check/linearizability/history.js';
import type { Fault, PlannedOperation, Scenario } from '../scenario/scenario.js';
import type { LastingRecord, SpikeRecord } from '../scenario/lasting.js';
import type { ScheduledStep } from '../scenario/schedule.js';
import type { FailureMessage, Narration } from '../system/narration.js';
import { isStall } from '../system/stall.js';
import type { AnyEvent } from '../trace/any-machine.js';
import type { ScriptedFates } from '../world/network.js';
import type { Failure } from '../world/state.js';
import type { Divergence } from './divergence.js';

export interface InjectedFault {
  /** The fault, with the times that it really had. */
  readonly fault: Fault;
  readonly atUs: number;
  /** The node to which the fault's target resolved at that moment. */
  readonly node?: number | undefined;
  /** The number of lines that the run's trace had when the fault was injected. */
  readonly afterLine?: number;
}

export interface TakenStep {
  readonly step: ScheduledStep;
  /** The number of lines that the run's trace had after this step. */
  readonly afterLine?: number;
}

export interface RunFacts {
  /** The injected faults, in time order. */
  readonly injected: readonly InjectedFault[];
  /** For shrinking: the events of the run, and the operations that its clients began before their final requests. Absent for a replay. */
  readonly events?: number;
  readonly operations?: readonly PlannedOperation[];
  /** For a scenario with a schedule (an explicit list of steps instead of faults): the steps that were taken. */
  readonly taken?: readonly TakenStep[];
  /** The nodes that stayed faulty after the fault phase. */
  readonly unhealed: readonly number[];
  /** What decisions and interventions did to messages after the fault phase. Absent for a replay. */
  readonly scripted?: Readonly<ScriptedFates> | undefined;
  /** Set if the run stalled: either clients still wait, or the nodes have not converged. */
  readonly stall?: 'clients' | 'nodes' | undefined;
  /**
   * If the nodes have not converged: the trace line since which their states have differed without interruption. Undefined if
   * they never agreed.
   */
  readonly unlevelSince?: number | undefined;
  /** Maps the trace line of each crash to the trace lines of the steps whose unsynced writes the crash lost. */
  readonly lostWrites?: ReadonlyMap<number, readonly number[]>;
  /** The step that threw an exception. The trace has no line for that step. `events` is empty if the node threw at its start. */
  readonly thrown?:
    | { readonly node: number; readonly events: readonly AnyEvent[]; readonly again: () => unknown }
    | undefined;
  /** The step in which the variant matters. */
  readonly divergence?: Divergence | undefined;
  /** For a failure in a spike: how the system without its variant fares. */
  readonly spikeWithoutVariant?: SpikeRecord | undefined;
  readonly history?: readonly Operation<unknown, unknown>[] | undefined;
  readonly narration?: Narration | undefined;
  readonly message?: FailureMessage | undefined;
  /** The user's function that checks the broken property. */
  readonly check?: object | undefined;
}

/** The condition under which the system has failed to serve. Undefined for any other failure. */
export function stalledUnder(failure: Failure | null): LastingRecord | undefined {
  return failure !== null && isStall(failure) && failure.lasting?.untilUs === undefined
    ? failure.lasting
    : undefined;
}

/** The facts that follow from the scenario alone, without running it. */
export function factsOfScenario({ faults, calm, schedule }: Scenario): RunFacts {
  const timed = faults.filter(({ atStep, atMs }) => atStep === undefined && atMs < calm.atMs);
  const injected = timed.map((fault) => ({ fault, atUs: fault.atMs * 1_000 }));
  const taken = schedule?.steps.map((step) => ({ step })) ?? [];
  return { taken, injected: injected.toSorted((a, b) => a.atUs - b.atUs), unhealed: [] };
}
