/** What a test that is written step by step can do. `sim/docs/step-by-step.md` is the guide. */

import type { Cluster } from '../system/property.js';

/** A message between two nodes. */
export interface SeenMessage<Message> {
  readonly from: number;
  readonly to: number;
  /** As traces name it. */
  readonly type: string;
  readonly message: Message;
}

/** The number of a node, or the name of a role that has only one. */
export type NodeName = number | string;

/** A node, the name of a role, or a list of them. */
export type NodeChoice = NodeName | readonly NodeName[];

/** Chooses messages. An absent field allows any value. */
export type MessageChoice<Message> =
  | { readonly from?: NodeChoice; readonly to?: NodeChoice; readonly type?: string | readonly string[] }
  | ((seen: SeenMessage<Message>) => boolean);

/** A request that a test has made. */
export interface Asked<Answer> {
  /** Undefined until the node has answered. */
  readonly answer: Answer | undefined;
}

/**
 * Takes the steps of a run one by one. Nothing happens between its calls, and the system's checks run after each step. A method throws if
 * its step is not possible now, or if the system's `assumes` rules it out.
 */
export interface Driver<State, Message, Request, Answer, View = Cluster<State, unknown>> {
  /** The cluster now, as a property sees it. */
  readonly cluster: View;
  /** With roles, `cluster.roles` has each state with its own type. @throws Error if the node is down. */
  state(node: NodeName): State;
  /** The messages that are under way, oldest first. */
  waiting(choice?: MessageChoice<Message>): readonly SeenMessage<Message>[];
  /**
   * A client asks a node. With a ready workload, give an operation of that workload in place of a request. By default the first client
   * that waits for no answer asks. A named `client` gives up its open request.
   */
  ask(
    node: NodeName,
    request: Request | { readonly type: string; readonly [field: string]: unknown },
    options?: { readonly client?: number },
  ): Asked<Answer>;
  /** Delivers the oldest message that matches. */
  deliver(choice: MessageChoice<Message>): SeenMessage<Message>;
  /** Delivers all messages that match, and also those that they cause. No message need match. */
  deliverAll(choice?: MessageChoice<Message>): void;
  /** Delivers a copy of the newest message that matches and has arrived before. */
  repeat(choice: MessageChoice<Message>): SeenMessage<Message>;
  /** Loses all messages that match. At least one must. */
  lose(choice?: MessageChoice<Message>): void;
  /** Lets the time pass until the node's next timer, and fires it. With the name of an actor's timer, it goes on until that one. */
  fireTimer(node: NodeName, name?: string): void;
  /** From now on, the writes of the node wait for `sync`. A crash loses them. */
  holdWrites(node: NodeName): void;
  /** Makes the node's writes durable, and ends `holdWrites`. */
  sync(node: NodeName): void;
  /** The messages to the node stay under way, and may arrive after its restart. */
  crash(node: NodeName): void;
  /** Starts a node, after a crash if it runs. Another `disk` needs `assumes.disks`; an older one lacks the last write. */
  restart(node: NodeName, options?: { readonly disk?: 'empty' | 'older' }): void;
  /** Moves the node's wall clock, forward or back. */
  jumpClock(node: NodeName, ms: number): void;
  /**
   * Lets time pass. Timers fire when they are due, and each message takes a millisecond. Those for a node that is down are lost.
   *
   * @param options `only` chooses the messages that arrive, and the others stay under way. `until` ends the call as soon as it is true;
   * the call throws if it never is.
   */
  runFor(
    ms: number,
    options?: { readonly only?: MessageChoice<Message>; readonly until?: () => boolean },
  ): void;
}
