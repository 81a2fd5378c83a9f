/**
 * The interface between the simulator and a system under test. `store/system.ts` implements it for the store, and `define.ts` for
 * a user's machine.
 */

import type { DataCodec } from '../../core/data/codec.js';
import type { AnyEntity } from '../../core/machine/entity.js';
import type { Machine, Step } from '../../core/machine/machine.js';
import type { NodeId } from '../../core/machine/units.js';
import type { Assumptions } from '../faults/assumptions.js';
import type { Scenario } from '../scenario/scenario.js';
import type { CheckRunner } from './check-runner.js';
import type { SystemRules } from '../scenario/schema.js';
import type { SystemSubject } from '../trace/subject.js';
import type { Workload } from '../workload/workload.js';
import type { MessageInfo } from '../world/network.js';
import type { MachineOf } from '../world/state.js';
import type { FailureOptions } from './accept.js';
import type { RunContext, RunHooks, Verdict } from './hooks.js';
import type { ModuleVariables } from './module-variables.js';
import type { Property } from './property.js';
import type { AnyEffect } from '../../core/machine/effect.js';
import type { AnyRunListener } from './run-listener.js';
import type { ExtraProfile } from './sweep-storm.js';

export type { RunContext, RunHooks, Verdict };

/** All that the simulator knows of a system under test. `defineSystem` makes one. */
export interface System<Settings, State, Message, Request, Answer, Stored> extends FailureOptions {
  /** The name by which scenarios refer to it. */
  readonly name: string;
  /** The default scenario of a seed. */
  storm(seed: number): Scenario<Settings>;
  /** The kinds of scenario that can be asked for by name; none when absent. */
  readonly profiles?: readonly Profile<Settings>[];
  /** The system's named variants, such as planted bugs; none when absent. */
  readonly variants?: Readonly<Record<string, Variant>>;
  /** The numbers of nodes that it is made for; any when absent. */
  readonly sizes?: readonly number[];
  /** The faults that it is built to survive. `explore` keeps to them. */
  readonly assumes?: Assumptions;
  /** Whether a scenario stays within the system's assumptions. It need only check those that shrinking could violate. */
  readonly allows?: (scenario: Scenario<Settings>) => boolean;
  /** The system's reaction time, in milliseconds. */
  readonly paceMs?: (settings: Settings) => number;
  /**
   * Gives the type of a message. If present, every run counts its kinds of step as coverage. Faults that wait for a message type
   * use `parcels.kindOf` if this is absent.
   */
  readonly messageType?: (message: unknown) => string;
  /** The operations of the clients of a user's system, and their checker. */
  readonly workload?: Workload<Settings, Request, Answer>;
  /** The rules for its scenarios; by default any settings are accepted. */
  readonly rules?: SystemRules;
  /** The goals that some run of a long enough sweep must reach, as named to `RunContext.reach`. */
  readonly sometimes: readonly string[];
  /** Further goals, which only a sweep of `MANY_SEEDS` must reach. @internal */
  readonly rareGoals?: readonly string[];
  /** Returns the function that builds each node's machine for a scenario. All nodes begin with version 0. */
  machineOf(scenario: Scenario<Settings>): MachineOf<State, Message, Request, Answer, Stored>;
  /** How the network sees messages; by default all are of one kind and 100 bytes. */
  readonly parcels?: MessageInfo;
  /** Whether a node leads a group, for faults that aim at leaders. */
  leads(state: State, group: number, node?: number): boolean;
  /** Scenarios with plainer settings, the most promising first, for shrinking a failure. */
  readonly smaller?: (scenario: Scenario<Settings>) => Iterable<Scenario<Settings>>;
  /** The properties, as single conditions on the cluster: `explore` checks them in every state. */
  readonly properties?: readonly Property<State, Stored>[];
  /** The request of a client's `number`th operation, for `explore`; absent without clients. */
  readonly ask?: (scenario: Scenario<Settings>, client: number, number: number) => Request;
  /** How traces store and describe its messages and states; by default as plain data. */
  readonly subject?: SystemSubject;
  /** If `entities` is set, `wavetank serve` runs a node of the store that hosts them. Otherwise it runs the machine of `deployment`. */
  readonly entities?: readonly AnyEntity[];
  readonly effects?: readonly AnyEffect[];
  readonly deployment?: Deployment<State, Message, Request, Answer, Stored>;
  /** Checks and clients of one run. */
  begin(scenario: Scenario<Settings>, context: RunContext): RunHooks<State, Message, Request, Answer, Stored>;
}

/** Something that an exploration does not cover. @internal */
export interface LeftOut {
  readonly name: string;
  readonly why: string;
  /** False for a fault, a request or a goal, whose absence hides no failure within the bound. */
  readonly isCheck: boolean;
}

/** A system of one of Wavetank's own kinds. Its hints are no part of the public type, but each copy of the system keeps them. */
export type HintedSystem<Settings, State, Message, Request, Answer, Stored> = System<
  Settings,
  State,
  Message,
  Request,
  Answer,
  Stored
> &
  ToolHints<Settings, State, Message, Request, Answer, Stored>;

export type AnyHintedSystem = HintedSystem<unknown, unknown, unknown, unknown, unknown, unknown>;

/** Optional members by which a system guides sweeps, shrinking and reports. */
export interface ToolHints<Settings, State, Message, Request, Answer, Stored> {
  /**
   * The steps of a sweep, of shrinking and of the page that this system does in its own way. Each tool declares its hooks, and all
   * are optional.
   *
   * @internal
   */
  readonly toolHooks?: object;
  /** The user's functions that make the machines. */
  readonly machineCode?: readonly object[];
  /** The variables that this code can reach. */
  readonly variables?: ModuleVariables;
  /** Makes a listener for each run of the system. It may end the run with `PropertyBroken`. */
  readonly listenerOf?: (scenario: Scenario) => AnyRunListener;
  /** A teacher's hint for a broken property. */
  readonly hintFor?: (property: string) => string | undefined;
  /**
   * What an exploration with these settings leaves out, beside the system's `properties`.
   *
   * @internal
   */
  readonly leftOutOfExploration?: (settings: Settings) => readonly LeftOut[];
  /** The user's own function `clients.judge`, for an inspector. @internal */
  readonly ownJudge?: unknown;
  /** For an abstraction, whose machines call the user's checks: the same machines, calling them through this runner. @internal */
  readonly machinesCheckedBy?: (
    runner: CheckRunner,
    scenario: Scenario<Settings>,
  ) => MachineOf<State, Message, Request, Answer, Stored>;
  /** The scenario of a seed in `wavetank sim`, if that differs from the result of `storm`. */
  readonly sweepStorm?: ((seed: number) => Scenario<Settings>) | undefined;
  /** The profiles whose runs a sweep adds to this seed. @internal */
  readonly extraProfiles?: (seed: number) => readonly ExtraProfile[];
  /** Whether a default sweep goes on until it has spent its budget of events. @internal */
  readonly hasBudget?: boolean;
  /** Further kinds of scenario, among which a guided sweep chooses too; absent for none. */
  readonly flavours?: readonly ((seed: number) => Scenario<Settings>)[];
  /** A sweep begins with one run of this profile, which has no faults. */
  readonly firstProfile?: string;
  /** The same machines without the checks of every step, which take most of the time; for the many runs of a shrinker. */
  readonly uncheckedMachineOf?: (
    scenario: Scenario<Settings>,
  ) => MachineOf<State, Message, Request, Answer, Stored>;
  /** An equal scenario, in whose run states are not frozen and no step is taken again. All other checks stay. */
  readonly withoutPurityChecks?: <Any>(scenario: Scenario<Any>) => Scenario<Any>;
  /** Much smaller scenarios under other seeds, the cheapest first. Shrinking goes on from the first that fails in the same way. */
  readonly smallStorms?: (scenario: Scenario<Settings>) => Iterable<Scenario<Settings>>;
  /** For the budget of shrinking: what a step or a start costs beyond its events, in events. */
  readonly extraWork?: (step: Step<unknown, unknown>, isStart: boolean) => number;
  /** Wraps a whole run, for instance to set up guards and remove them afterwards. */
  readonly surround?: <Result>(run: () => Result) => Result;
  /** A different trace adapter than `subject`, for a scenario that runs a different machine. */
  readonly subjectFor?: (scenario: Scenario<Settings>) => SystemSubject | undefined;
  /** Lines for the summary of a sweep, from the number of seeds that reached each feature. */
  readonly remarks?: (reached: Readonly<Record<string, number>>) => readonly string[];
  /**
   * Runs `work` under the real-time limit that stops endless loops in user code. It is set only if nested calls are free. A run
   * then takes many steps under one call. If that call is interrupted, the run begins again with a limit for each step.
   */
  readonly timeLimit?: ((work: () => void) => boolean) | undefined;
  /** A simpler system that `explore` takes instead, where this one has too many states. */
  readonly abstraction?: AnySystem;
  /**
   * Whether the record with this key lies in the state store, and not in the log. By default only the cold records do, which are
   * read on demand.
   */
  readonly isState?: (key: string) => boolean;
}

/** A system whose types are not known: only the simulator handles its values. */
export type AnySystem = System<unknown, unknown, unknown, unknown, unknown, unknown>;

/** The parts of a user's machine that a real host needs. @opaque */
export interface Deployment<State, Message, Request, Answer, Stored> {
  machine(node: NodeId, nodes: number): Machine<State, Message, Request, Answer, Stored>;
  readonly messageCodec: DataCodec<readonly Message[]>;
  readonly storedCodec: DataCodec<Stored>;
  /** Whether a client may repeat a request whose answer was lost. */
  readonly mayAskAgain: boolean;
  /** Whether an answer is final. */
  settles(answer: Answer): boolean;
  /** For a system with roles. @throws TypeError if it has no cluster of this size. */
  readonly roleOf?: (
    node: number,
    nodes: number,
  ) => { readonly name: string; readonly takesRequests: boolean } | undefined;
  /** Whether the machine accepts a request that came over HTTP. */
  accepts(request: unknown): boolean;
}

/** Another form of a system, such as one with a known bug. */
export interface Variant {
  /** How the variant differs, in a sentence. */
  readonly about: string;
}

/** A named kind of scenario, for `wavetank sim --profile`. */
export interface Profile<Settings> {
  readonly name: string;
  /** A description of the profile, in a sentence. */
  readonly about: string;
  storm(seed: number): Scenario<Settings>;
}
