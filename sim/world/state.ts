/**
 * The state of a simulated world, which drives machines of one kind through virtual time, and what an observer sees of it.
 *
 * Any machine with the core's contract can be driven, ours or a user's. Inside a run the world is mutable; from outside a run is a
 * function of its settings. For that, all that waits is in `queue`, and each random choice is a draw from a named stream at a
 * counter. The other files of this folder change the state: `event-loop.ts` says which of them handles each event.
 */

import { PageFault } from '../../core/collections/tree-node.js';
import { ImpossibleState } from '../../core/machine/assert.js';
import type {
  Boot,
  HostEffect,
  HostEvent,
  Machine,
  Persist,
  Read,
  Send,
  Step,
  Turn,
} from '../../core/machine/machine.js';
import type { MonotonicMs, NodeId, WriteNumber } from '../../core/machine/units.js';
import type { ConflictRow } from '../check/linearizability/report.js';
import type { Roles } from '../scenario/roles.js';
import type { HostKind } from '../scenario/fault-kinds.js';
import type { Fault } from '../scenario/fault.js';
import type { ManualRequest } from '../scenario/intervention.js';
import type { LastingRecord } from '../scenario/lasting.js';
import type { PlannedOperation, Scenario } from '../scenario/scenario.js';
import type { ClockChange, OperationName, ScheduledStep } from '../scenario/schedule.js';
import type { Buggifiers } from './buggify.js';
import type { Stream } from './chance.js';
import type { NodeClock } from './clock.js';
import type { Disk } from './disk.js';
import { pushEvent, type EventQueue } from './event-queue.js';
import type { FaultEffects } from './fault-effects.js';
import type { Link, Network } from './network.js';

export type WorldSettings = Pick<
  Scenario,
  'seed' | 'draws' | 'nodes' | 'spares' | 'network' | 'disk' | 'clocks' | 'host' | 'bends' | 'interventions'
> &
  Partial<Pick<Scenario, 'calm' | 'epochMs'>>;

/** @opaque */
export interface World<State, Message, Request, Answer, Stored> {
  readonly settings: WorldSettings;
  readonly nodes: readonly SimNode<State, Message, Request, Answer, Stored>[];
  readonly network: Network;
  readonly queue: EventQueue<Happening<Message, Request, Answer, Stored>>;
  readonly observer: Observer<State, Message, Request, Answer, Stored>;
  readonly machineOf: MachineOf<State, Message, Request, Answer, Stored>;
  /** Whether a key lies in the state store of a node, and not in its log. */
  readonly isState: (key: string) => boolean;
  readonly clientStream: Stream;
  /** The random streams of further simulated clients. They are listed here so that a `Branch` can reseed them. */
  readonly workloadStreams: Stream[];
  /** The remaining random streams that are used during the run, which a `Branch` reseeds too. */
  readonly otherStreams: Stream[];
  readonly bends: Buggifiers | undefined;
  /** How often each fault was injected and took effect, by name. */
  readonly felt: FaultEffects;
  /** The kind of each node's host; empty if all are machines. */
  hosts: readonly HostKind[];
  /** Makes the request that tells a machine whether its disk has little free space; undefined if machines do not need that. */
  reportSpace: ((isLow: boolean) => Request) | undefined;
  /**
   * Makes the request that tells a machine of a fault which the machine applies itself. It returns undefined for a fault that the
   * simulator applies.
   */
  passFault?: ((fault: Fault, isOver: boolean) => Request | undefined) | undefined;
  /** May hand a request to another thread of its node instead of the main one. Returns whether it did. */
  divert?: ((node: NodeId, request: Request, answered: (answer: Answer) => void) => boolean) | undefined;
  /** Sees a step or a start before its effects are performed. If it returns a function, that is called after the effects. */
  onStep?: StepListener<State, Message, Request, Answer, Stored> | undefined;
  /** The tools that follow the run. */
  listeners: readonly WorldListener<Answer>[];
  /** The time from which a `Branch` changes the random choices. A scenario's schedule is followed only until then. */
  branchUs?: number | undefined;
  /** The nodes of each group, if the system names groups. @internal */
  groups?: readonly (readonly number[])[] | undefined;
  /** @internal */
  roles?: Roles | undefined;
  /** Asked before a fault stops a node. If it returns false, the fault is suppressed. */
  mayStop?: ((node: NodeId, how?: 'only asks') => boolean) | undefined;
  /** Whether a node has yet to recover from a crash. If so, no other node is left faulty when the faults end. */
  hasRecoveringNode?: (() => boolean) | undefined;
  /** The kinds of the active faults, with one entry for each fault. */
  readonly underWay: string[];
  nowUs: number;
  /** The number that the next request of a client gets. */
  nextQuestion: number;
  /** The number of events that machines have been given so far. */
  events: number;
  /** Whether the fault phase is over. The clients' links then lose nothing. */
  calm: boolean;
  /** The lasting condition, once it has begun. @internal */
  lasting?: LastingRecord | undefined;
  /** Set at the first broken property; the run stops there. */
  failure: Failure | undefined;
  /** The chain of faults that is under way. `pass` calls `send` at once, later or never. @internal */
  chain?:
    | {
        readonly cutOff: readonly number[];
        pass(from: number, to: number, message: unknown, send: () => void): void;
      }
    | undefined;
}

/** Gets the events of a run that an observer cannot see. */
export interface WorldListener<Answer> {
  /** A client begins an operation. */
  operationBegun?(operation: PlannedOperation, isFinal: boolean): void;
  /**
   * A client has sent a request. `answered` is the callback that the node will keep in `waiting`, by which the request can be
   * recognized later.
   */
  asked?(answered: (answer: Answer) => void, attempt: Attempt): void;
  /** An answer reaches the client of an intervention. */
  answered?(ask: ManualRequest, answer: Answer): void;
  /** A fault has been injected. `node` is the node to which the fault's target resolved. */
  faultInjected?(fault: Fault, node: number | undefined): void;
  /** A step of the scenario's schedule has been taken. Steps that are not possible are skipped without this call. */
  stepTaken?(step: ScheduledStep): void;
  clockChanged?(node: NodeId, change: ClockChange): void;
  /** A node has got another disk. `copiedUs` is the time at which the older copy was made; undefined for an empty disk. */
  diskSwapped?(node: NodeId, copiedUs: number | undefined): void;
}

/** One request of a client's operation. */
export interface Attempt extends OperationName {
  /** The answer has reached the client in time. */
  isHeard: boolean;
}

/**
 * A callback for each step of a node, with the state `before` it, which is undefined for a start. It may return a function to be
 * called after the step's effects.
 */
type StepListener<State, Message, Request, Answer, Stored> = (
  node: NodeId,
  before: State | undefined,
  events: readonly HostEvent<Message, Request, Stored>[],
  step: Step<State, HostEffect<Message, Answer, Stored>>,
) => (() => void) | undefined;

/** A broken property: what went wrong, and where. */
export interface Failure {
  /** Which property, in a few words; the same bug gives the same property. */
  readonly property: string;
  readonly detail: string;
  /** Tells different bugs apart that break one property: a source line, a host or a request. */
  readonly place?: string;
  readonly atUs: number;
  /** For a history without a valid order: the operations that show it. */
  readonly operations?: readonly ConflictRow[];
  /** For a wrong answer: which node gave it, and when. */
  readonly answer?: { readonly node: number; readonly atUs: number };
  /** The run has waited in vain for the `eventually` of this name. @internal */
  readonly isStall?: true;
  /** It has happened in the run of `withNodeDown`, with which this one was compared. @internal */
  readonly isOfTwin?: true;
  /** The lasting condition that had begun by then. @internal */
  readonly lasting?: LastingRecord;
}

/** Builds the machine of a node, in one of the versions that the system has. */
export type MachineOf<State, Message, Request, Answer, Stored> = (
  node: NodeId,
  version: number,
) => Machine<State, Message, Request, Answer, Stored>;

export interface SimNode<State, Message, Request, Answer, Stored> {
  /**
   * The number of client requests since the node's last start, which is also the newest token. As on a real host, tokens begin
   * again with every start.
   */
  requests: number;
  /** The callback that waits for the answer to each token. */
  readonly waiting: Map<number, (answer: Answer) => void>;
  readonly id: NodeId;
  machine: Machine<State, Message, Request, Answer, Stored>;
  version: number;
  readonly disk: Disk<Stored>;
  readonly entropy: Stream;
  readonly diskStream: Stream;
  readonly readStream: Stream;
  /** Undefined while the node is down. */
  state: State | undefined;
  /** Counts starts; events meant for an earlier run are dropped. */
  run: number;
  clock: NodeClock;
  /** The drift of the node's clock while no fault changes it. */
  readonly driftPpm: number;
  /** The drifts that active faults give its clock. The newest applies. */
  readonly drifts: number[];
  turns: number;
  /** The counter from which the random draws of the node's last turn were derived. */
  turnKey?: number;
  syncs: number;
  /** The number of reads that the node has issued. The next field has those that wait because the disk is stuck. */
  reads: number;
  readonly stuckReads: Read[];
  inbox: HostEvent<Message, Request, Stored>[];
  /** The inbox has an event that may not wait (`Machine.mayWait`). */
  needsTurn: boolean;
  /** The sends that wait until a write is durable. `durableWrite` is the newest durable write since the node's start. */
  readonly heldSends: Send<Message>[];
  durableWrite: WriteNumber;
  /** The time until which the node is busy or paused, and takes no turn. */
  busyUntilUs: number;
  /** The time until which a fault pauses all threads of the node. */
  pausedUntilUs: number;
  readyScheduled: boolean;
  /** The number of the newest timer. Older timers that are still in the event queue are ignored. */
  timer: number;
  /** The due time of the newest timer; undefined once it has fired. */
  timerAt: MonotonicMs | undefined;
  /** How long one turn takes now. */
  turnUs: number;
  /** How long each event takes now. Above 0, a turn takes one event. */
  eventUs: number;
  crashAtWrite: (() => void) | undefined;
  /** Whether the node's disk has failed, so that it may halt. */
  mayHalt: boolean;
  /** Why the node can never start again; undefined if it can. */
  refuses: string | undefined;
  /** Whether the node is healed, and gets no more faults. */
  calm: boolean;
  /** Whether this is a spare node that has not been started yet. */
  idle: boolean;
}

/** An event that is scheduled for a virtual time. */
export type Happening<Message, Request, Answer, Stored> =
  | {
      readonly type: 'Event';
      readonly node: NodeId;
      readonly event: HostEvent<Message, Request, Stored>;
      /** The link on which a message travels, and the number of the link's connection when it was sent. Undefined for other events. */
      readonly link?: Link;
      readonly connection?: number;
    }
  | { readonly type: 'Timer'; readonly node: NodeId; readonly run: number; readonly timer: number }
  | { readonly type: 'Ready'; readonly node: NodeId; readonly run: number }
  | { readonly type: 'Synced'; readonly node: NodeId; readonly run: number }
  | { readonly type: 'BackgroundSynced'; readonly node: NodeId; readonly run: number }
  | { readonly type: 'Read'; readonly node: NodeId; readonly run: number; readonly effect: Read }
  | {
      readonly type: 'Request';
      readonly node: NodeId;
      readonly request: Request;
      readonly answered: (answer: Answer) => void;
    }
  | { readonly type: 'Call'; readonly call: () => void };

/** Sees each start, step, disk sync and crash of the nodes when it happens. If it throws `PropertyBroken`, the run fails. @opaque */
export interface Observer<State, Message, Request, Answer, Stored> {
  /** @param version which version of the machine it is that starts. */
  started(
    node: NodeId,
    boot: Boot<Stored>,
    step: Step<State, HostEffect<Message, Answer, Stored>>,
    version: number,
  ): void;
  /**
   * Called before the effects of the step are performed.
   *
   * @param bent the buggify points that were taken in this turn.
   */
  stepped(
    node: NodeId,
    before: State,
    turn: Turn<HostEvent<Message, Request, Stored>>,
    step: Step<State, HostEffect<Message, Answer, Stored>>,
    bent: readonly string[],
  ): void;
  /** These writes are now durable. */
  synced(node: NodeId, writes: readonly Persist<Stored>[]): void;
  crashed(node: NodeId): void;
}

/** Throw it from an observer when a property does not hold. It ends the run as `invalid`. */
export class PropertyBroken extends Error {
  override readonly name = 'PropertyBroken';
  constructor(
    readonly property: string,
    detail: string,
    readonly place?: string,
  ) {
    super(detail);
  }

  /** The command and the system file can have their own copies of Wavetank, as with a project in a subfolder. */
  static override [Symbol.hasInstance](value: unknown): boolean {
    if (super[Symbol.hasInstance](value)) return true;
    return (
      this === PropertyBroken &&
      value instanceof Error &&
      value.name === 'PropertyBroken' &&
      'property' in value
    );
  }
}

/** A shared empty list. Nothing may ever be pushed to it. */
export const NOTHING: never[] = [];

export function nodeOf<S, M, Q, A, D>(world: World<S, M, Q, A, D>, id: number): SimNode<S, M, Q, A, D> {
  return world.nodes[id - 1] as SimNode<S, M, Q, A, D>;
}

/** The nodes that have ever been started: all but the spares that nobody needed yet. */
export function nodesInUse<S, M, Q, A, D>(world: World<S, M, Q, A, D>): readonly SimNode<S, M, Q, A, D>[] {
  return (world.settings.spares ?? 0) === 0 ? world.nodes : world.nodes.filter(({ idle }) => !idle);
}

/** After the fault phase: the nodes that are healed, and that no lasting condition hits now. */
export function healedNodes<S, M, Q, A, D>(world: World<S, M, Q, A, D>): readonly SimNode<S, M, Q, A, D>[] {
  const { nodes, lasting } = world;
  const sick = lasting?.untilUs === undefined ? lasting?.nodes : undefined;
  return nodes.filter(({ id, calm }) => calm && sick?.includes(id) !== true);
}

/** Runs `call` at a virtual time; for clients, faults and whatever else stands outside the machines. */
export function callAt<S, M, Q, A, D>(world: World<S, M, Q, A, D>, atUs: number, call: () => void): void {
  pushEvent(world.queue, Math.max(atUs, world.nowUs), { type: 'Call', call });
}

/**
 * The counter from which the random draws for an event are derived: the current time if the scenario has `draws: 'by time'`, and
 * otherwise `count`.
 */
export function keyOf<S, M, Q, A, D>(world: World<S, M, Q, A, D>, count: number): number {
  return world.settings.draws === undefined ? count : world.nowUs;
}

/** Runs a check, and returns its failure; undefined if it passes. */
export function failureBy(check: () => void, atUs: number): Failure | undefined {
  try {
    check();
    return undefined;
  } catch (error) {
    return failureOf(error, atUs);
  }
}

/** A broken property or assertion is the run's failure; anything else is a fault of the simulator itself. */
export function failureOf(error: unknown, atUs: number): Failure {
  if (error instanceof PropertyBroken) {
    const { property, message: detail, place } = error;
    return { property, detail, ...(place !== undefined && { place }), atUs };
  }
  if (error instanceof ImpossibleState || error instanceof PageFault) {
    return { property: 'assertion of the machine', detail: error.message, atUs };
  }
  throw error;
}
