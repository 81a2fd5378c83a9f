/**
 * The contract of all machines: every part with behaviour is a machine.
 *
 *     step(state, turn) -> { state, effects }
 *
 * `step` is a pure function. It reads no clock, draws no random number, does no I/O, keeps nothing between calls
 * and never mutates its arguments. All input is in the turn. Everything that must be done outside is returned as
 * effects, which are data too. A machine that keeps this contract runs unchanged in the simulator, in the Node
 * runtime and in a browser.
 *
 * A *turn* is the unit of work: one reading of the clocks, and all events that wait at the host. This makes batches:
 * one turn makes at most one durable write and at most one frame per destination, however many events it has.
 */

import type { Buggifier } from './bend.js';
import type { MonotonicMs, NodeId, WallMs, WriteNumber } from './units.js';

/** One reading of the monotonic clock and the wall clock of a node. */
export interface Clocks {
  readonly monotonic: MonotonicMs;
  readonly wall: WallMs;
}

/** The input of a step: the time, randomness, and the events since the last turn. */
export interface Turn<Event> {
  readonly now: Clocks;
  /** 32 fresh random bits, as an unsigned integer. All randomness inside the step is derived from them. */
  readonly entropy: number;
  /** In the order in which they occurred; at least one. */
  readonly events: readonly Event[];
  /**
   * Only in a simulator (buggify): whether to force an unusual behaviour at the named point of the code, for instance
   * to send one entry where many would fit, or to time out at once. A pure function of the name. The behaviour must
   * be legal: the machine keeps every guarantee either way. Absent in production, where it costs one comparison.
   */
  readonly bend?: Buggifier;
  /** Only in a debugger: the step also gives the messages between the parts of the machine. Changes nothing else. */
  readonly isTraced?: true;
}

/** A turn that `replay --inspect` takes again under a debugger. Its result is thrown away. */
export interface InspectedTurn<Event> extends Turn<Event> {
  /** The user's code gets plain copies instead of drafts, which a debugger cannot show. */
  readonly copyForDebugger?: (value: unknown) => unknown;
}

/** The result of a step. Neither part is ever changed afterwards. */
export interface Step<State, Effect> {
  readonly state: State;
  readonly effects: readonly Effect[];
  /** The messages between the parts of the machine, in the order in which they were sent; only where `isTraced` asks for them. */
  readonly messages?: readonly InternalMessage[];
  /** Plain data about what happened, for observers of the machine. A host may ignore it; absent for nothing. */
  readonly notices?: readonly unknown[];
}

/** A message between two actors of one node, for traces. */
export interface InternalMessage {
  readonly from: string;
  readonly to: string;
  /** Plain data. */
  readonly message: unknown;
}

/** An event from outside. Each machine defines its own `Message` and `Request`; hosts only transport them. */
export type HostEvent<Message, Request, Stored = unknown> =
  | MessageReceived<Message>
  | RequestReceived<Request>
  | TimerFired
  | WriteCompleted
  | WriteFailed
  | ReadCompleted<Stored>
  | ReadFailed;

/** A message from another node arrived. It may be old, repeated or out of order. */
export interface MessageReceived<Message> {
  readonly type: 'MessageReceived';
  readonly from: NodeId;
  readonly message: Message;
}

/** A client sends a request to this node. `token` identifies it for the host, and is never used twice in a run. */
export interface RequestReceived<Request> {
  readonly type: 'RequestReceived';
  readonly token: number;
  readonly request: Request;
}

/** The time of a `SetTimer` has come or has passed. A timer may also fire without a reason. */
export interface TimerFired {
  readonly type: 'TimerFired';
}

/** This write, and every earlier one, is durable: it survives a crash of the process and of the computer. */
export interface WriteCompleted {
  readonly type: 'WriteCompleted';
  readonly write: WriteNumber;
  /**
   * Present while Puts with `inBackground` lag behind: they are durable only up to this write. The host reports `write` again
   * when they have advanced.
   */
  readonly background?: WriteNumber;
}

/** The storage has failed. The write is not repeated: what is on the disk is unknown until it is read back. */
export interface WriteFailed {
  readonly type: 'WriteFailed';
  readonly write: WriteNumber;
  readonly reason: string;
}

/** The stored value of the key that was read. */
export interface ReadCompleted<Stored> {
  readonly type: 'ReadCompleted';
  /** The number that the machine gave its `Read`. */
  readonly read: number;
  /** Undefined if the key does not exist. */
  readonly value: Stored | undefined;
}

/** The storage could not read the key, so its value is unknown. */
export interface ReadFailed {
  readonly type: 'ReadFailed';
  readonly read: number;
  readonly reason: string;
}

/** An effect that a machine requests. A host may perform the effects of a step in any order without loss of safety. */
export type HostEffect<Message, Answer, Stored> =
  Send<Message> | Persist<Stored> | Read | SetTimer | Reply<Answer> | Halt;

/** Send messages to one node, in one frame. They may be lost: the machine never relies on delivery. */
export interface Send<Message> {
  readonly type: 'Send';
  readonly to: NodeId;
  readonly messages: readonly Message[];
  /**
   * The host keeps the messages until this write is durable, and then sends them without a turn. Only the store's node uses it.
   */
  readonly after?: WriteNumber;
}

/**
 * Write `changes` atomically, in order, and report `WriteCompleted` when they are durable.
 * Writes become durable in the order of their numbers; a host may join several waiting ones into one batch.
 */
export interface Persist<Stored> {
  readonly type: 'Persist';
  readonly write: WriteNumber;
  readonly changes: readonly StorageChange<Stored>[];
}

/**
 * Read the durable value of one key that begins with `COLD_PREFIX`, and report it as `ReadCompleted`. Reads may be
 * answered late and in any order. The result may or may not include a later write of the key.
 */
export interface Read {
  readonly type: 'Read';
  /** Identifies the read within one run of the machine. */
  readonly read: number;
  readonly key: string;
}

/** Report `TimerFired` at this time or soon after. A later `SetTimer` replaces an earlier one. */
export interface SetTimer {
  readonly type: 'SetTimer';
  readonly at: MonotonicMs;
}

/** The answer to a client's request. Each token is answered at most once. */
export interface Reply<Answer> {
  readonly type: 'Reply';
  readonly token: number;
  readonly answer: Answer;
}

/** Stop this node, because it can no longer keep its guarantees. The host restarts it from its durable state. */
export interface Halt {
  readonly type: 'Halt';
  readonly reason: string;
}

/** One change of a machine's ordered key/value storage. Keys are compared by code unit. */
export type StorageChange<Stored> =
  | {
      readonly type: 'Put';
      readonly key: string;
      readonly value: Stored;
      /**
       * The Put is not part of the atomic write. The host may write it through a second, background queue of the disk, for which
       * no other write waits (`WriteCompleted.background`). The changes of one key keep their order. Only the store's node uses
       * it.
       */
      readonly inBackground?: true;
    }
  /** Removes one key, in the same atomic write as all other changes; the key need not exist. */
  | { readonly type: 'Drop'; readonly key: string }
  /**
   * Removes every key with `from <= key < before`. These keys are never needed again, so a crash may leave them in
   * place.
   */
  | { readonly type: 'DropRange'; readonly from: string; readonly before: string };

/** Records with this prefix are not passed to a machine when it starts; it reads them one by one (`Read`). */
export const COLD_PREFIX = 'cold/';

/** The input of a machine's `start`: the time, randomness and the stored records. */
export interface Boot<Stored> {
  readonly now: Clocks;
  /** 32 fresh random bits. */
  readonly entropy: number;
  /** Identifies this run of the node; no other run of any node ever has the same one. */
  readonly incarnation: string;
  /** All durable records except those with `COLD_PREFIX`, in ascending order of keys; empty on a node's first start. */
  readonly stored: readonly StoredRecord<Stored>[];
}

/** One key and its value in a machine's storage. */
export interface StoredRecord<Stored> {
  readonly key: string;
  readonly value: Stored;
}

/**
 * A machine, as its hosts see it.
 *
 * @typeParam State an immutable value; opaque to hosts.
 * @typeParam Message messages between machines of this kind.
 * @typeParam Request requests of clients; `Answer` the answers.
 * @typeParam Stored the values that are written to disk.
 */
export interface Machine<State, Message, Request, Answer, Stored> {
  /** Makes the initial state from what is on the node's disk. */
  start(boot: Boot<Stored>): Step<State, HostEffect<Message, Answer, Stored>>;
  /** The state after a turn, and its effects. Pure; throws `ImpossibleState` on a broken invariant. */
  step(
    state: State,
    turn: Turn<HostEvent<Message, Request, Stored>>,
  ): Step<State, HostEffect<Message, Answer, Stored>>;
  /**
   * Whether an event needs no turn of its own. The host then keeps it for the next turn, which the machine's timer starts at the latest. Pure;
   * `state` has not seen the other events that wait. A host may ignore this function.
   */
  mayWait?(state: State, event: HostEvent<Message, Request, Stored>): boolean;
}
