/** What a system and the simulator give each other for one run. */

import type { NodeId } from '../../core/machine/units.js';
import type { Operation } from '../check/linearizability/history.js';
import type { Orders } from '../faults/operator.js';
import type { Fault } from '../scenario/scenario.js';
import type { FurtherRounds } from '../workload/further-rounds.js';
import type { Failure, Observer, World } from '../world/state.js';
import type { Costs } from './costs.js';
import type { Verdict } from './findings/kinds.js';
import type { Outcome } from './outcome.js';

export type { Verdict };

/** The clock and the coverage counter that the checks of a run may use. */
export interface RunContext {
  nowUs(): number;
  /** Counts a coverage point as reached, both alone and in combination with each fault that is active now. */
  reach(feature: string): void;
}

/** The clients and checks of one run. `System.begin` makes them, and the simulator calls them. */
export interface RunHooks<State, Message, Request, Answer, Stored> {
  readonly observer: Observer<State, Message, Request, Answer, Stored>;
  /** The requests by which a simulated operator changes members and leaders; absent if the system has none. */
  readonly orders?: Orders<Request, Answer>;
  /** Makes the request that tells a node whether its disk has little free space; absent if nodes do not need that. */
  readonly reportSpace?: (isLow: boolean) => Request;
  /**
   * Makes the request that tells a machine of the start or the end of a fault that the machine applies itself. Returns undefined
   * for faults that the simulator applies.
   */
  readonly passFault?: (fault: Fault, isOver: boolean) => Request | undefined;
  /** Starts the simulated clients. */
  startClients(world: World<State, Message, Request, Answer, Stored>): void;
  /** The number of clients that still have something to do. */
  unfinished(): number;
  /** Whether the healed nodes have converged. */
  settled(nodes: readonly NodeId[]): boolean;
  /** Asked whenever the run is otherwise complete. False keeps it going, for instance for a last check that this call begins. @internal */
  mayEnd?(): boolean;
  /** Says how the nodes differ, if they have not converged. */
  describe(nodes: readonly NodeId[]): string;
  /** Judges what the clients saw and what the nodes hold at the end of a run in which nothing broke. */
  judge(): { readonly verdict: Verdict; readonly failure: Failure | undefined };
  /** Explains the failure of a run that did not complete, if there is a better explanation than a stall. */
  explainStall?(): Failure | undefined;
  /** What the simulation has lacked and made up, if anything. A failure of the run is then `unknown`. @internal */
  gap?(): string | undefined;
  /** The operations of the clients so far, for `atEnd` properties. */
  history?(): readonly Operation<unknown, unknown>[];
  /** For each check, by name: whether the run gave it anything to check. Called after `judge`. */
  checked?(): Readonly<Record<string, boolean>>;
  operations(): { readonly asked: number; readonly answered: number };
  /** The costs of the run so far. @internal */
  costs?(): Costs;
  /** Each `eventually` that does not hold, if nothing else keeps the run from its end. @internal */
  unmet?(nodes: readonly NodeId[]): readonly { readonly name: string; readonly words: string | undefined }[];
  /** Absent if the system takes no lasting condition. @internal */
  readonly lasting?: LastingHooks;
  /** The counts and warnings of programs. */
  outcome?(): Outcome;
  /** A hash of all that the nodes hold at the end. */
  finalHash(): number;
}

/** What `lasting-phase.ts` needs of a system. */
export interface LastingHooks {
  /** Whether the definition promises the laws. With `none`, it has no leader, and only the law of a spike is measured. */
  readonly laws: 'promised' | 'unstated' | 'none';
  /** Whether the system promises answers of a healthy majority under the present condition, whatever `laws` says. */
  promisesAnswers(): boolean;
  /** The groups that have a leader. */
  readonly groups: readonly number[];
  clients(): FurtherRounds | undefined;
  readonly isSuccess: (answered: Operation<unknown, unknown>) => boolean;
  /** What the health check of a node would say. Absent if only answers show that a node is ready. */
  readonly whyUnready?: (node: NodeId) => string | undefined;
  describeWaiting?(): string;
  /** Judges the history before the condition begins. If it is not valid, the run ends there. */
  isValidSoFar(): boolean;
  /** Stops the checks on the end of the run. `resume` begins them anew, with this time limit. */
  suspend(): void;
  resume(limitUs: number): void;
  /** Whether the system has an `eventually`. */
  readonly awaits?: boolean;
  /**
   * Follows each `eventually`, or the marked ones, from now on. The result lists those that have not stayed true for their time yet.
   *
   * @param mostUs the limit of that time.
   */
  watch?(
    which: 'all' | 'under load',
    mostUs: number,
  ): () => readonly { readonly name: string; readonly words: string | undefined }[];
}
