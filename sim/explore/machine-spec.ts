/** The settings, states and actions of a model of machines. */

import type { HostEffect, HostEvent, Machine, StoredRecord } from '../../core/machine/machine.js';
import type { NodeId } from '../../core/machine/units.js';
import type { HostedNode } from '../schedule/executor.js';
import type { Observer } from '../world/state.js';
import type { Fingerprint } from './fingerprint.js';
import type { Breach, Property, StateModel } from './model.js';

/** The maximum number of each kind of event on one path, counted over all nodes. An absent budget is 0. */
export interface Bounds {
  /** The maximum number of timers that fire, for each kind that `timerKind` gives. Without `timerKind`, the only kind is `timer`. */
  readonly timers?: Readonly<Record<string, number>>;
  /** How often a clock may advance to `passTo`. */
  readonly passes?: number;
  readonly crashes?: number;
  readonly losses?: number;
  readonly duplicates?: number;
  /** The maximum number of messages in flight. Without it there is no limit. */
  readonly inFlight?: number;
  /**
   * The behaviour when a step exceeds `inFlight`. With `cut`, the default, the path ends there. With `lose`, messages are lost
   * until the rest fit, and every choice of them is explored. Then even a small limit allows long histories.
   */
  readonly overflow?: 'cut' | 'lose';
}

/** A renaming of the nodes: `names[id]` is the new id of node `id`. `names[0]` is 0, which stands for no node. */
export type Names = readonly number[];

/** Selects the parts of a node that decide its future. Parts that are equal after a renaming of nodes must behave alike after it. */
export interface Projection<State, Message, Stored> {
  /** Folds in every part of the state that a step depends on, including the timer. Times must be made relative to `now`. */
  state(into: Fingerprint, state: State, now: number, names: Names): void;
  message(into: Fingerprint, message: Message, names: Names): void;
  stored(into: Fingerprint, value: Stored, names: Names): void;
  /** Whether the receiver ignores this message now and in every later state, even after a crash. */
  ignores?(state: State, stored: readonly StoredRecord<Stored>[], message: Message): boolean;
}

/**
 * Watches every step, with a memory that is part of the state of the model. Immutable: `after` gives the next memory,
 * and throws `PropertyBroken` when something is wrong.
 */
export interface Watch<State, Message, Request, Answer, Stored, History> {
  readonly initial: History;
  after(
    history: History,
    world: World<State, Message, Stored, History>,
    happened: Happened<State, Message, Request, Answer, Stored>,
  ): History;
  fingerprint(into: Fingerprint, history: History, names: Names): void;
}

/** One step of one node. The world has the state after the step, but the step's effects are not performed yet. */
export interface Happened<State, Message, Request, Answer, Stored> {
  readonly node: NodeId;
  /** Undefined when the node has just started. */
  readonly before: State | undefined;
  readonly after: State;
  readonly events: readonly HostEvent<Message, Request>[];
  readonly effects: readonly HostEffect<Message, Answer, Stored>[];
}

/** A request that the explorer may give to a node. */
export interface PossibleRequest<Request> {
  readonly node: NodeId;
  readonly token: number;
  readonly request: Request;
}

/** The input of `machineModel`: the machines, the bounds and the properties. */
export interface MachineSpec<State, Message, Request, Answer, Stored, History> {
  /** Nodes are numbered 1 … nodes. */
  readonly nodes: number;
  readonly machineOf: (node: NodeId) => Machine<State, Message, Request, Answer, Stored>;
  /** `instant`: a write is durable as soon as it is issued. `slow`: whenever the explorer says so. */
  readonly disk: 'instant' | 'slow';
  readonly bounds: Bounds;
  /** The requests of clients. Each is sent once, in this order, to any node that `accepts` it. */
  readonly requests?: readonly Request[];
  readonly accepts?: (state: State, request: Request) => boolean;
  /**
   * An alternative to `requests`: returns the requests that are possible after this history of the `watch`. The history must
   * record which requests were sent.
   */
  readonly asks?: (history: History) => readonly PossibleRequest<Request>[];
  /** All nodes read one clock, which moves when any timer fires and goes on through crashes. Not with `passTo` or a projection. */
  readonly commonClock?: boolean;
  readonly timerKind?: (state: State) => string;
  /** The time to which this node's clock may advance without its timer firing. Undefined if that would change nothing. */
  readonly passTo?: (state: State, now: number) => number | undefined;
  readonly projection?: Projection<State, Message, Stored>;
  readonly watch?: Watch<State, Message, Request, Answer, Stored, History>;
  readonly properties?: readonly Property<World<State, Message, Stored, History>>[];
  readonly withinBound?: (world: World<State, Message, Stored, History>) => boolean;
  /**
   * Whether to merge states that differ only by a permutation of node ids. It needs a `projection`, and machines that treat all
   * ids alike.
   */
  readonly symmetry?: boolean;
  /** Whether to apply the reductions that `machine-model.ts` describes. The default is true. */
  readonly reduction?: boolean;
  readonly describeMessage?: (message: Message) => string;
  readonly describeRequest?: (request: Request) => string;
}

/** A state of the model. */
export interface World<State, Message, Stored, History> {
  readonly nodes: readonly Place<State, Stored>[];
  /** The messages in flight, as a multiset: a duplicated message is listed twice. */
  readonly flights: readonly Flight<Message>[];
  /** How much of each budget is used, in the order of the model's budgets. */
  readonly spent: readonly number[];
  /** How many client requests have been sent so far. */
  readonly asked: number;
  readonly history: Remembered<History>;
  readonly breach: Breach | undefined;
}

/**
 * One node in an explored state: its machine's state, its clocks and its disk. Equal nodes, messages and histories are interned
 * by fingerprint and shared between explored states, so the outcome of an event on a node is computed only once.
 */
export interface Place<State, Stored> extends HostedNode<State, unknown, Stored> {
  readonly node: NodeId;
  readonly now: number;
  /** The reading of the node's wall clock, and the wall time at which its timer is due. Absent if the wall clock equals `now`. @internal */
  readonly wall?: { readonly now: number; readonly timerAt?: number | undefined } | undefined;
  readonly run: number;
  /** The node's fingerprint under each permutation of node ids, as pairs of a low and a high half. */
  readonly prints: Int32Array;
  /** The cached outcome of each event. */
  readonly outcomes: Map<number, unknown>;
}

/** @opaque */
export interface Flight<Message> {
  readonly from: NodeId;
  readonly to: NodeId;
  readonly message: Message;
  /** When it arrives, where links have a fixed delay. */
  readonly dueAt?: number | undefined;
  readonly prints: Int32Array;
  /** A number that differs for different messages. */
  readonly number: number;
}

/** @opaque */
export interface Remembered<History> {
  readonly value: History;
  readonly prints: Int32Array;
}

/**
 * An action of a model of machines. `flight` is an index into the messages in flight. Messages and requests are included for
 * display. @opaque
 */
export type MachineAction<Message, Request> =
  | {
      readonly type: 'Deliver' | 'Lose' | 'Duplicate';
      readonly flight: number;
      readonly from: NodeId;
      readonly to: NodeId;
      readonly message: Message;
    }
  | { readonly type: 'FireTimer' | 'PassTime' | 'Restart'; readonly node: NodeId }
  /** The timer fires, and a wall clock that has fallen behind catches up. */
  | { readonly type: 'FireTimerAndSetWall'; readonly node: NodeId }
  /** Possible only as the first action: all nodes start, with the wall clock of `node` offset by `byMs` from the others. */
  | { readonly type: 'OffsetWall'; readonly node: NodeId; readonly byMs: number }
  /** The oldest waiting write becomes durable, and the node is told. */
  | { readonly type: 'Sync'; readonly node: NodeId }
  /** The node crashes, and `surviving` of its pending writes still reach the disk. */
  | { readonly type: 'Crash'; readonly node: NodeId; readonly surviving: number }
  | { readonly type: 'Ask'; readonly node: NodeId; readonly token: number; readonly request: Request };

/** The model that `machineModel` returns, for `explore`. */
export interface MachineModel<State, Message, Request, Answer, Stored, History> extends StateModel<
  World<State, Message, Stored, History>,
  MachineAction<Message, Request>
> {
  /** Executes a path again from the first state, with an observer. This records traces. */
  walk(
    actions: readonly MachineAction<Message, Request>[],
    observer: Observer<State, Message, Request, Answer, Stored>,
  ): World<State, Message, Stored, History>;
}
