/** A client's handle for one run of a workflow. The clients for Node and for browsers share this, so it imports no Node module. */

import type { Entity } from '../../../core/machine/entity.js';
import type { WorkflowMessage, WorkflowState } from '../../../core/workflows/workflow.js';
import { queryOf, type RunDescription, type StepFilter } from './run-views.js';

/** The result of `defineWorkflow`. */
export type WorkflowType<In, Out, Signal> = Entity<
  WorkflowState<In, Out>,
  WorkflowMessage<In, Signal>,
  Out | undefined,
  { readonly output: Out }
>;

/** The signal that aborts a call. */
export interface Limits {
  readonly signal?: AbortSignal;
}

interface MessageOptions {
  /** A later call with this key and the same message has no second effect. */
  readonly idempotencyKey?: string;
}

/** One run of a workflow. Each message takes effect once. A message that does not fit the run's status fails with `handlerFailed`. */
export interface RunHandle<In, Out, Signal, Options = Limits> {
  /**
   * Accepts a recorded step although the deployed code takes it with another input. The step is not executed again. A stuck run
   * goes on, and a failed one can be resumed.
   *
   * @param step a place such as `2.0.1`, or the first words of the name of steps, such as `call mail`.
   * @returns the next step that has another input and still blocks the run; undefined if there is none.
   */
  readonly accept: (step: string, options?: Options & MessageOptions) => Promise<string | undefined>;
  /**
   * Starts the run, and does not wait for its end. If the run exists with an equal input, nothing happens. If it exists with
   * another input, the call fails with `alreadyExists`.
   */
  start(input: In, options?: Options & MessageOptions): Promise<void>;
  signal(signal: Signal, options?: Options & MessageOptions): Promise<void>;
  /**
   * Cancels the run. The run waits for its open calls, and then runs its `finally` blocks; this method returns without waiting
   * for that. A second `cancel` changes nothing. Pass `again: true` to throw the cancellation
   * once more, for code that has caught the first.
   */
  cancel(reason?: string, options?: Options & MessageOptions & { readonly again?: boolean }): Promise<void>;
  /** Ends the run at once as cancelled. None of its code runs. */
  terminate(reason?: string, options?: Options & MessageOptions): Promise<void>;
  /** Continues a failed run with the code that is deployed now. */
  resume(options?: Options & MessageOptions): Promise<void>;
  /** The run's status and newest steps; undefined if it has not started, or is destroyed. */
  describe(options?: Options & StepFilter): Promise<RunDescription<In, Out> | undefined>;
  /**
   * Waits for the end of the run, even through outages, and returns its output. It asks at least once a second.
   *
   * @throws with the code `handlerFailed` if it has failed, `aborted` if it is cancelled, and `notFound` if there is no such run.
   */
  result(options?: Limits): Promise<Out>;
}

/** An answer of `GET /v1/workflow-run`. */
export interface RunAnswer<In = unknown, Out = unknown> {
  /** Absent if there is no such run. */
  readonly run?: RunDescription<In, Out>;
}

/** The transport that a client provides to its run handles. */
export interface RunTransport<Options> {
  /** @returns the warning in the answer. */
  readonly send: (
    message: object,
    options: (Options & MessageOptions) | undefined,
  ) => Promise<string | undefined>;
  readonly read: (query: Record<string, string>, options: Options | Limits | undefined) => Promise<RunAnswer>;
  readonly failure: (
    code: 'alreadyExists' | 'handlerFailed' | 'aborted' | 'notFound',
    reason: string,
  ) => Error;
  /** Waits `ms` milliseconds. It may end early when the signal is aborted. */
  readonly sleep: (ms: number, signal: AbortSignal | undefined) => Promise<unknown>;
}

export const NO_SUCH_RUN: string = 'there is no such run: it has not started, or it is destroyed';
const FIRST_PAUSE_MS = 10;
const LONGEST_PAUSE_MS = 1_000;

export function runHandleOver<In, Out, Signal, Options>({
  send,
  read,
  failure,
  sleep,
}: RunTransport<Options>): RunHandle<In, Out, Signal, Options> {
  const tell = async (...given: Parameters<typeof send>): Promise<void> => void (await send(...given));
  return {
    async start(input, options) {
      const warning = await send({ start: input }, options);
      if (warning !== undefined) throw failure('alreadyExists', warning);
    },
    signal: (signal, options) => tell({ signal }, options),
    cancel: (reason = 'cancelled by a client', options) =>
      tell({ cancel: reason, ...(options?.again === true && { again: true }) }, options),
    accept: (step, options) => send({ accept: step }, options),
    terminate: (reason = 'terminated by a client', options) => tell({ terminate: reason }, options),
    resume: (options) => tell({ resume: true }, options),
    async describe(options) {
      const { steps, before, open } = options ?? {};
      const { run } = await read(queryOf({ steps, before, open }), options);
      return run as RunDescription<In, Out> | undefined;
    },
    async result(options) {
      for (let pauseMs = FIRST_PAUSE_MS; ; pauseMs = Math.min(1.5 * pauseMs, LONGEST_PAUSE_MS)) {
        const answer = await read({ steps: '0' }, options).catch((error: { readonly code?: string }) => {
          if (error.code !== 'unavailable') throw error;
        });
        if (answer && answer.run === undefined) throw failure('notFound', NO_SUCH_RUN);
        const { status, output, error } = answer?.run ?? {};
        if (status === 'done') return output as Out;
        if (status === 'failed') throw failure('handlerFailed', `the run has failed: ${error}`);
        if (status === 'cancelled') throw failure('aborted', `the run is cancelled: ${error}`);
        await sleep(pauseMs, options?.signal);
      }
    },
  };
}
