/** The interface between the simulated clients and a system, and the clients' state. */

import type { NodeId } from '../../core/machine/units.js';
import type { Operation } from '../check/linearizability/history.js';
import type { KeyRequest } from '../scenario/intervention.js';
import type { Stream } from '../world/chance.js';

/** The operations of a system's clients, and how they interpret the answers. */
export interface Load<Request, Answer, Input, Output> {
  /** Draws a client's `number`th operation. Its random draws do not depend on earlier operations. */
  draw(client: Client, number: number): Drawn<Input>;
  /** Completes an operation that a test has given. @internal */
  readonly withKey?: (input: Input) => Drawn<Input>;
  /** Converts an operation to a node's request. `name` identifies the operation, and is the same for every attempt. */
  toRequest(drawn: Drawn<Input>, name: string): Request;
  /**
   * Interprets an answer. Returns undefined if the outcome is not known yet, and the client must ask again.
   *
   * @param attempts the number of attempts so far.
   * @throws PropertyBroken for an answer that makes no sense.
   */
  hear(
    drawn: Drawn<Input>,
    answer: Answer,
    node: NodeId,
    client: Client,
    attempts: number,
  ): Output | undefined;
  /**
   * Performs the client's `number`th operation itself if that takes more than one request, and calls `done` when it has finished.
   * Returns false for a single request.
   */
  readonly perform?: (client: Client, number: number, done: () => void) => boolean;
  /**
   * Converts a request that a person has added to the scenario. The result is an operation for the history, or a plain request if
   * the history cannot hold it.
   */
  readonly manual?: (request: KeyRequest) => Drawn<Input> | { readonly request: Request };
  /** Whether a retry under the same name takes effect only once. Otherwise an unanswered operation is not retried. */
  readonly mayAskAgain: boolean;
  /** For an operation whose attempts differ, and depend on each other's answers. @internal */
  readonly attemptsOf?: (request: Request, client: number) => Attempts<Request, Answer> | undefined;
  /** The node that gets a request instead of the drawn one. */
  readonly node?: (request: Request, client: Client, drawn: NodeId) => NodeId;
  /** The node to which an answer sends the client; undefined for any other answer. */
  readonly redirect?: (answer: Answer) => NodeId | undefined;
  /** Which of the healed nodes must answer after the faults; `all` when absent. Asked only when a node is slow to answer. */
  readonly mustAnswer?: () => 'all' | 'one' | 'none';
  /** If one node's answer is enough: the sets of nodes that must each give one. By default there is one set, of all nodes. */
  readonly answeringGroups?: () => readonly (readonly number[])[];
  /** While this is true for a healed node, it gets further final requests, even if it has answered. */
  readonly lacksProgress?: (node: NodeId) => boolean;
  /** The reads that every healed node gets at the very end. */
  readonly finalReads?: () => readonly Drawn<Input>[];
  /** While this is false, the final reads are made again. */
  readonly converged?: (history: readonly Operation<Input, Output>[]) => boolean;
}

/**
 * Begins an attempt. `heard` takes its answer, and may say that the next attempt should follow at once (`renewed`), or that none
 * can learn the outcome any more (`forgotten`).
 * @internal
 */
export type Attempts<Request, Answer> = () => {
  readonly request: Request;
  readonly heard: (answer: Answer) => 'renewed' | 'forgotten' | undefined;
};

export interface Drawn<Input> {
  readonly key: string;
  readonly input: Input;
}

export interface Client {
  readonly number: number;
  readonly stream: Stream;
  /**
   * The client's identity in the history. It changes when the client gives up, because an operation without an answer may still
   * take effect.
   */
  alias: number;
  /** The indexes of the client's operations in the history. */
  readonly asked?: number[];
}

export interface Clients<Input, Output> {
  readonly history: Operation<Input, Output>[];
  /** Clients that still have something to do. */
  unfinished: number;
  /** By the id of an operation: the node that gave its answer, and when. */
  readonly replies?: Map<number, { readonly node: number; readonly atUs: number }>;
  /** The healed nodes that have not answered since the faults ended, once they are asked. */
  silent?: readonly number[];
  /** The place in the history at which the final requests begin, once they have. */
  finalFrom?: number;
  /** The place at which their latest round begins. A lasting condition adds rounds. */
  roundFrom?: number;
  /** The highest number of an operation that a client of the workload has begun. */
  lastNumber?: number;
  /** How many clients have arrived at a rate. @internal */
  arrived?: number;
}
