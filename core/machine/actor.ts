/** The contract of a user's actor. `createMachine` makes a machine of several. */

import type { Draft } from 'immer';
import type { Clocks } from './machine.js';

/** A message names the actor that gets it. */
export interface Addressable {
  readonly to: string;
}

export interface Actor<State, Message extends Addressable, Request = never, Answer = never> {
  /** A plain object, an array, a `Map` or a `Set`. */
  readonly initial: State;
  /** The state is written whenever it changes, and survives a crash. Otherwise every start begins with `initial`. */
  readonly durable?: boolean;
  start?(state: Draft<State>, context: ActorContext<Message, Answer>): void;
  /** A client asks; `context.reply(token, …)` answers, now or later. One actor of a machine has this function. */
  request?(
    state: Draft<State>,
    request: Request,
    token: number,
    context: ActorContext<Message, Answer>,
  ): void;
  receive?(state: Draft<State>, message: Message, context: ActorContext<Message, Answer>): void;
  /** Called when the actor has handled something and no message waits. */
  settle?(state: Draft<State>, context: ActorContext<Message, Answer>): void;
}

/** `durable`, the default: when all changes so far are on the disk. */
export type SendTime = 'durable' | 'now';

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
  /** To an actor of this node, in this turn. */
  readonly send: (message: Message) => void;
  /** Over the network, which may lose, repeat and reorder it. */
  readonly sendToNode: (node: number, message: Message, when?: SendTime) => void;
  readonly reply: (token: number, answer: Answer, when?: SendTime) => void;
  /** To an actor of this node, after so many milliseconds. A crash drops it. */
  readonly after: (ms: number, message: Message) => void;
}
