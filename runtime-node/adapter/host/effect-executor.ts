/** One attempt of an effect, in whichever process runs it: from the bytes of its input to its outcome. */

import { sizeAndLimit } from '../../../core/data/budget.js';
import { dataCodec, decodeOrThrow, encodeData } from '../../../core/data/codec.js';
import type { Effect } from '../../../core/machine/effect.js';
import { MAX_ENTITY_BYTES } from '../../../core/machine/entity.js';
import { storedReason, textOf } from '../../../core/machine/error-text.js';
import { failureOf, type AttemptFailure } from '../../../core/machine/retries.js';
import { PROCESS_TRUST } from './supervisor.js';

export interface Task {
  readonly effect: string;
  /** The idempotency key of the call. */
  readonly key: string;
  /** A description of the entity that made the call. */
  readonly caller: string;
  readonly input: Uint8Array;
  /** For a replicated service: the version of its code that made the call. */
  readonly version?: number;
}

export interface Failure extends AttemptFailure {
  readonly stack?: string | undefined;
}

/** The result of an effect, encoded with the default codec, or its failure. */
export type Outcome = Uint8Array | Failure;

/** Aborts an attempt. Returns `dropped` if it had not begun, so that no outcome will come. */
export type Abort = () => 'dropped' | void;

/** Runs attempts, in this process or in others. */
export interface Executor {
  /** Returns a function that aborts the attempt. `done` is called at most once, and not before this returns. */
  run(task: Task, done: (outcome: Outcome) => void): Abort;
  /** How often an effect process has ended by itself, or had to be killed. */
  restarts(): number;
}

export const ABORTED = 'the attempt has timed out or lost a race, or its node no longer leads';
const LONGEST_STACK = 4_000;

/**
 * Runs effects on the node's own thread, but outside its turns. They share its modules, so after a stop of the user's code none
 * begins, and no outcome counts.
 */
export function executorInProcess(effects: readonly Effect[]): Executor {
  return {
    run(task, done) {
      const controller = new AbortController();
      let hasBegun = false;
      const start = setImmediate(() => {
        if (PROCESS_TRUST.lost !== undefined) return;
        hasBegun = true;
        void perform(effects, task, controller.signal).then((outcome) => {
          if (PROCESS_TRUST.lost === undefined) done(outcome);
        });
      });
      return () => {
        clearImmediate(start);
        setImmediate(() => controller.abort(new Error(ABORTED)));
        return hasBegun ? undefined : 'dropped';
      };
    },
    restarts: () => 0,
  };
}

/** Runs one attempt of an effect. It never rejects: an error is returned as a `Failure`. */
export async function perform(effects: readonly Effect[], task: Task, signal: AbortSignal): Promise<Outcome> {
  const effect = effects.find(({ name }) => name === task.effect);
  if (effect === undefined)
    return {
      reason: `the file of --system has changed, and has no effect "${task.effect}": restart the node`,
    };
  let result: unknown;
  try {
    result = await effect.run(decodeOrThrow(dataCodec(), task.input, 'the input'), { key: task.key, signal });
  } catch (thrown) {
    return failureIn(thrown);
  }
  return encoded(task.effect, result);
}

function encoded(effect: string, result: unknown): Outcome {
  let why: string;
  try {
    const bytes = encodeData(result, MAX_ENTITY_BYTES);
    if (bytes !== undefined && bytes.length <= MAX_ENTITY_BYTES) return bytes;
    why = `it has ${sizeAndLimit(bytes?.length, MAX_ENTITY_BYTES)}; keep the data elsewhere, and return its address`;
  } catch (error) {
    why = textOf(error);
  }
  const reason = `the effect "${effect}" has succeeded, but its result cannot be stored: ${why}`;
  return { reason: storedReason(reason), isUnstorable: true };
}

/** Converts any thrown value to a `Failure`, even an object whose getters throw. */
export function failureIn(thrown: unknown): Failure {
  try {
    const failure = failureOf(thrown);
    const stack = thrown instanceof Error ? thrown.stack?.slice(0, LONGEST_STACK) : undefined;
    return { ...failure, reason: storedReason(failure.reason), stack };
  } catch {
    return { reason: storedReason(textOf(thrown)) };
  }
}

export function endsCall(outcome: Outcome): boolean {
  return outcome instanceof Uint8Array || outcome.isUnstorable === true || outcome.isFinal === true;
}
