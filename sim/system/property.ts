/** The type of a property, and its view of the cluster. */

import type { StoredRecord } from '../../core/machine/machine.js';
import type { NodeId } from '../../core/machine/units.js';
import type { Costs } from './costs.js';
import type { WriteProgress } from './write-progress.js';

/** The nodes of a simulated cluster, as a property sees them. */
export interface Cluster<State, Stored> {
  readonly nowMs: number;
  /** The nodes that run, in ascending order. */
  readonly up: readonly Member<State, Stored>[];
  /** How many nodes there are, running or not. */
  readonly size: number;
  /** During the fault phase, all nodes. After it, only the nodes whose faults have ended, which may be a bare majority. */
  readonly healed: readonly NodeId[];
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
  /** An `eventually` that is true again and again, but never for that long, gives only a warning. */
  readonly mayRelapse?: boolean;
  /** A `sometimes` that runs of every profile reach. @internal */
  readonly needsNoFault?: boolean;
  /** For an `eventually` that also sees the clients' history. It is called instead of `holds`. */
  readonly withHistory?: (
    cluster: Cluster<State, Stored>,
    history: readonly never[],
    costs?: Costs,
  ) => boolean | string;
}
