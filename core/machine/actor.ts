/** The contract of a user's actor. `createMachine` makes a machine of several. */

import type { Draft } from 'immer';
import type { Clocks } from './machine.js';

/** A message names the actor that gets it. */
export interface Addressable {
  readonly to: string;
}

/**
 * A part of a machine: a state, and handlers that change it through an immer draft. Give actors to `createMachine`.
 *
 * @typeParam Timer the names of its timers. An actor that gives them has a `ProtocolContext`.
 */
export interface Actor<
  State,
  Message extends Addressable,
  Request = never,
  Answer = never,
  Timer extends string = never,
> {
  /** A plain object, an array, a `Map` or a `Set`. */
  readonly initial: State;
  /** The state is written whenever it changes, and survives a crash. Otherwise every start begins with `initial`. */
  readonly durable?: boolean;
  /** Instead of `durable`: only these fields survive a crash. Each is written when it changes, under the key `actor.field`. A long list is written entry by entry, unless you wrap the machine. */
  readonly durableFields?: readonly (keyof State & string)[];
  /** The former `durableFields`, whose stored values a start deletes. A node does not start if it has stored a field that neither list names. */
  readonly droppedFields?: readonly string[];
  start?(state: Draft<State>, context: ContextOf<Message, Answer, Timer>): void;
  /** Handles a client's request; `context.reply(token, …)` answers, now or later. One actor of a machine has this function. */
  request?(
    state: Draft<State>,
    request: Request,
    token: number,
    context: ContextOf<Message, Answer, Timer>,
  ): void;
  receive?(state: Draft<State>, message: Message, context: ContextOf<Message, Answer, Timer>): void;
  /** Called when a timer of `context.setTimer(name, …)` fires. */
  timeout?(state: Draft<State>, name: Timer, context: ContextOf<Message, Answer, Timer>): void;
  /** Called after the actor has handled something, as soon as no message of this turn waits for any actor. */
  settle?(state: Draft<State>, context: ContextOf<Message, Answer, Timer>): void;
}

/**
 * The context type of an actor's handlers. At run time every actor gets a `ProtocolContext`. An actor without timers declares
 * only `ActorContext`, so that a test can pass that smaller object.
 */
type ContextOf<Message, Answer, Timer extends string> = [Timer] extends [never]
  ? ActorContext<Message, Answer>
  : ProtocolContext<Message, Answer, Timer>;

/** When a message is sent. `durable`, the default, waits until all changes so far are on the disk. */
export type SendTime = 'durable' | 'now';

/** The last argument of an actor's handlers: the node, the time, and the functions that send and reply. */
export interface ActorContext<Message, Answer> {
  readonly node: number;
  /** All nodes, this one included. */
  readonly nodes: readonly number[];
  /** The node that sent the message; this one for anything else. */
  readonly from: number;
  /** A name that no other run of any node has. */
  readonly incarnation: string;
  readonly now: Clocks;
  /** 32 random bits, the same for the whole turn. */
  readonly entropy: number;
  /** Sends a message to an actor of this node, in this turn. */
  readonly send: (message: Message) => void;
  /** Sends a message over the network, which may lose, duplicate and reorder it. */
  readonly sendToNode: (node: number, message: Message, when?: SendTime) => void;
  readonly reply: (token: number, answer: Answer, when?: SendTime) => void;
  /** Sends a message to an actor of this node after `ms` milliseconds. A crash drops it. */
  readonly after: (ms: number, message: Message) => void;
}

/** An `ActorContext` with named timers, random numbers and the list of the other nodes. */
export interface ProtocolContext<Message, Answer, Timer extends string = string> extends ActorContext<
  Message,
  Answer
> {
  /** The nodes to which this one has a link: `neighbours` of `createMachine`, or else `peers`. */
  readonly neighbours: readonly number[];
  /** All nodes but this one. */
  readonly peers: readonly number[];
  /** Calls `timeout` of this actor once, after `ms` milliseconds. It replaces the actor's timer of that name. A crash drops it. */
  readonly setTimer: (name: Timer, ms: number) => void;
  /** Cancels the timer, even if it is due in this turn. Does nothing if the timer is not set. */
  readonly cancelTimer: (name: Timer) => void;
  /** Whether the timer is set and has not fired. */
  readonly hasTimer: (name: Timer) => boolean;
  /** Draws a whole number from [0, n), for n up to 2^32. Each call is a new draw, derived from `entropy`. */
  readonly random: (n: number) => number;
}
