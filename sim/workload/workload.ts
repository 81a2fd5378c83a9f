/** A workload defines the requests of a system's clients, the nodes that get them, and the checker of their history. */

import type { Verdict } from '../check/linearizability/check.js';
import type { Operation } from '../check/linearizability/history.js';
import type { WorkloadSettings } from '../scenario/scenario.js';
import type { Failure } from '../world/state.js';

/**
 * A judge's verdict on a history. `failure.atUs` is the `answeredAt` of the wrong answer; the failure report shows the steps up
 * to that answer.
 */
export interface Judgement {
  readonly verdict: Verdict;
  readonly failure: Failure | undefined;
  /** The `id` of the operation with the wrong answer. Several answers may arrive at `failure.atUs`. */
  readonly wrongId?: number;
  /** Why the history held nothing to check, where that is so. */
  readonly unchecked?: string;
}

/** The facts from which a simulated client chooses its next operation. */
export interface ClientContext<Settings, Input, Answer> {
  /** The client, from 1. */
  readonly client: number;
  /** The number of the client's operation, from 1. No other operation of the run has the same client and number. Numbers may have gaps. */
  readonly number: number;
  /** Draws a whole number from [0, n). Each call is a new draw. Calls with the same `salt` share one. */
  readonly below: (n: number, salt?: number) => number;
  readonly settings: Settings;
  /** How many nodes there are. */
  readonly nodes: number;
  /** The earlier operations of this client, oldest first. One that timed out has no `output`. */
  readonly earlier: readonly Operation<Input, Answer>[];
  /** Whether this is a final request, a part of the load under a lasting condition, or an arrival at a rate. @internal */
  readonly isExtra?: boolean;
}

/** How clients send their requests. */
export interface ClientOptions<Request, Answer> {
  /** Fixed numbers of clients and operations, and fixed times. Each scenario draws those that are left out. */
  readonly workload?: Partial<WorkloadSettings>;
  /** Whether a repeated request takes effect once. By default a request is sent once, and stays open when it times out. */
  readonly mayAskAgain?: boolean;
  /** Under `wavetank serve`: whether a value that came over HTTP is a valid request. By default every value is. */
  accepts?(request: unknown): boolean;
  /** Whether an answer is final. After another answer, such as "try again", the outcome is unknown. By default every answer is final. */
  settles?(answer: Answer): boolean;
  /** The node that gets a request. `drawn` is the random node that gets it by default. */
  node?(
    request: Request,
    choice: { readonly client: number; readonly drawn: number; readonly nodes: number },
  ): number;
  /** The node to which an answer sends the client; undefined for any other answer. The request must have had no effect. */
  redirect?(answer: Answer): number | undefined;
}

/** Operations of the type `Input`, the requests that stand for them, and their checker. */
export interface Workload<Settings, Request, Answer, Input = unknown> extends ClientOptions<Request, Answer> {
  /** The name of the property that `judge` checks, such as `linearizability`. */
  readonly checks: string;
  next(context: ClientContext<Settings, Input, Answer>): Input;
  toRequest(input: Input): Request;
  /** For `assumes.majorityProgresses`: whether a final answer shows progress. In a ready workload, an `ok` of anything but a read does. */
  isProgress?(answer: Answer, input: Input): boolean;
  /** The `key` of an operation in the history; empty by default. */
  key?(input: Input): string;
  /** The reads that every healed node gets after the faults, when it has answered again and no other operation is under way. */
  finalReads?(settings: Settings): readonly Input[];
  /** For systems that converge eventually: while this is false, the final reads are repeated, for up to half of the fault-free phase. */
  converged?(history: readonly Operation<Input, Answer>[]): boolean;
  /**
   * Judges the whole history at the end of a run. Times are virtual microseconds. Final reads have the client `final N`, where N
   * is the node that was asked.
   */
  judge?(history: readonly Operation<Input, Answer>[]): Judgement;
}
