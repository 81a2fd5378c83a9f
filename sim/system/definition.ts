/** The type of a definition for `defineSystem`. */

import type { Machine } from '../../core/machine/machine.js';
import type { NodeId } from '../../core/machine/units.js';
import type { Assumptions } from '../faults/assumptions.js';
import type { ClientsOf } from '../workload/custom.js';
import type { Workload } from '../workload/workload.js';
import type { Codec } from '../world/encoding.js';
import type { MessageInfo } from '../world/network.js';
import type { FailureOptions } from './accept.js';
import type { CostLimits } from './cost-limits.js';
import type { Description } from './plain-subject.js';
import type { PropertyMakers } from './properties.js';
import type { Property } from './property.js';
import type { Variant } from './system.js';

/**
 * The argument of `defineSystem`. `Input` is the type of the operations in a history: the requests, or the operations of a
 * ready workload.
 */
export interface Definition<
  Settings,
  State,
  Message,
  Request,
  Answer,
  Stored,
  Input = Request,
> extends FailureOptions {
  readonly name: string;
  /** The possible numbers of nodes. Every scenario has one of these, even after shrinking. */
  readonly nodes: readonly number[];
  /** Draws the settings of machines and clients for a seed: `below(name, n)` gives a whole number from [0, n). */
  readonly settings: (below: (name: string, n: number) => number) => Settings;
  /** The settings under `wavetank serve`. By default they are the result of `settings` when every draw is 0. */
  readonly production?: Settings;
  /** Builds the state machine of one node. `laterVersions` are newer versions of it, to which `Upgrade` faults switch single nodes. */
  readonly machine: MachineMaker<Settings, State, Message, Request, Answer, Stored>;
  readonly laterVersions?: readonly MachineMaker<Settings, State, Message, Request, Answer, Stored>[];
  /** Other forms of the system by name, such as known bugs. `machine` is told which one runs. */
  readonly variants?: Readonly<Record<string, Variant>>;
  /** The assumptions of the system about clocks, disks and links. */
  readonly assumes?: Assumptions;
  /** Limits on the costs of runs without faults. A quarter of the seeds then have no faults. */
  readonly atMost?: CostLimits;
  /** Returns the system's properties. Its argument has `always`, `sometimes`, `eventually` and `atEnd`, typed for this system. */
  readonly properties: (
    make: PropertyMakers<State, Stored, Input, Answer>,
  ) => readonly Property<State, Stored>[];
  /** The reaction time of the system in milliseconds, such as its longest timeout. Faults last about this long. */
  paceMs(settings: Settings): number;
  /** The simulated clients; absent for none. */
  readonly clients?: ClientsOf<Settings, Request, Answer>;
  /** Instead of `clients`: a ready workload with its checker, one of `workloads`. */
  readonly workload?: Workload<NoInfer<Settings>, Request, Answer, Input>;
  /**
   * Whether a node leads, for faults that aim at leaders; absent where nobody leads. With `assumes.groups`, it is asked for each group
   * of the node, and gets that group's number from 1.
   */
  leads?(state: State, group?: number): boolean;
  /** Whether a restarted node takes full part in the protocol again. Until it does, it counts as down for `assumes.maxDown`. */
  recovered?(state: State): boolean;
  readonly parcels?: MessageInfo;
  /**
   * The codecs that the host of this machine is given. Messages and stored records go through them, as on sockets and disks. Without
   * them both must be plain data.
   */
  readonly messageCodec?: Codec<readonly Message[]>;
  readonly storedCodec?: Codec<Stored>;
  /** How traces, diagrams and the debugger describe messages and states. By default they show the value itself. */
  readonly describe?: Description<State, Message, Request, Answer>;
}

type MachineMaker<Settings, State, Message, Request, Answer, Stored> = (member: {
  readonly node: NodeId;
  /** How many nodes there are; they are numbered from 1. */
  readonly nodes: number;
  readonly settings: Settings;
  /** The name of one of `variants`; undefined for the plain system. */
  readonly variant?: string | undefined;
  /** The nodes to which this node may send: every other node, unless the system assumes a `topology`. */
  readonly neighbours: readonly number[];
}) => Machine<State, Message, Request, Answer, Stored>;
