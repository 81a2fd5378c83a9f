/** The type of a property, and its view of the cluster. */

import type { StoredRecord } from '../../core/machine/machine.js';
import type { NodeId } from '../../core/machine/units.js';
import type { LastingFault } from '../scenario/lasting.js';
import type { Costs } from './costs.js';
import type { WriteProgress } from './write-progress.js';

/** The nodes of a simulated cluster, as a property sees them. */
export interface Cluster<State, Stored> {
  /** The faults that are active now. */
  readonly faults: readonly SeenFault[];
  /** The nodes that work, but have a slow link, processor or disk now. */
  readonly slow: readonly NodeId[];
  /** Counts the messages that nodes have sent to other nodes, whether they arrived or not. `explore` cannot count them. */
  readonly sent: (filter?: MessageFilter) => number;
  readonly nowMs: number;
  /** The nodes that run, in ascending order. */
  readonly up: readonly Member<State, Stored>[];
  /** How many nodes there are, running or not. */
  readonly size: number;
  /** During the fault phase, all nodes. After it, only the nodes whose faults have ended, which may be a bare majority. A lasting fault takes its nodes off this list. */
  readonly healed: readonly NodeId[];
  /** The nodes of each group, if the system names groups. @internal */
  readonly groups?: readonly (readonly number[])[] | undefined;
  /** See `ClusterOfRoles`. @internal */
  readonly roles?: Readonly<Record<string, readonly Member<State, Stored>[]>>;
}

/** An active fault, as a property sees it. */
export interface SeenFault {
  readonly type: LastingFault | 'isolated' | 'paused' | 'full disk' | 'bad network' | 'wrong clock';
  /** The nodes that it hits. For a link, these are both ends. */
  readonly nodes: readonly NodeId[];
  readonly sinceMs: number;
  /** Whether it stays after the fault phase has ended. */
  readonly isLasting: boolean;
}

/** The messages that `Cluster.sent` counts. An absent field allows any value. */
export interface MessageFilter {
  /** The message's type, as traces name it. */
  readonly type?: string | undefined;
  readonly from?: number | undefined;
  readonly to?: number | undefined;
  /** Counts only from this time on, as `nowMs` gives it. */
  readonly sinceMs?: number | undefined;
}

/** One running node, as a property sees it. */
export interface Member<State, Stored> {
  readonly id: NodeId;
  readonly state: State;
  /** The records that a crash now would leave, in ascending order of keys. */
  stored(): readonly StoredRecord<Stored>[];
  /** The progress of the node's writes. Present only for an `always` or `sometimes` in a simulated run. */
  readonly writes?: WriteProgress | undefined;
}

/** A condition on the cluster. It returns true if it holds, and otherwise false or a text that says what is wrong. */
export type Predicate<State, Stored> = (cluster: Cluster<State, Stored>) => boolean | string;

/** From this number of seeds on, a required coverage point that no seed reached counts as untested. */
export const ENOUGH_SEEDS = 200;

/** A named condition on a cluster. Make one with `always`, `sometimes`, `eventually` or `atEnd`. */
export interface Property<State, Stored> {
  readonly type: 'always' | 'sometimes' | 'eventually';
  readonly name: string;
  readonly holds: Predicate<State, Stored>;
  /** For an `always` that remembers earlier steps: makes a fresh predicate for one simulated run. `explore` uses `holds` instead. */
  readonly begin?: () => Predicate<State, Stored>;
  /** For an `eventually`: how long it must stay true, in multiples of the system's `paceMs`. Default 0. */
  readonly staysForPaces?: number;
  /** For an `eventually`: it must also become true and stay true while the clients work. */
  readonly underLoad?: boolean;
  /** A `sometimes` that runs of every profile reach. @internal */
  readonly needsNoFault?: boolean;
  /** For an `eventually` that also sees the clients' history. It is called instead of `holds`. */
  readonly withHistory?: (
    cluster: Cluster<State, Stored>,
    history: readonly never[],
    costs?: Costs,
  ) => boolean | string;
}
