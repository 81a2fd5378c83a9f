/**
 * The stored state of a workflow run. The newest steps are in the state itself. When they are many or large, they move into a row
 * of the run's journal, a key of its own.
 *
 * A step that began in an earlier row is recorded again when it ends.
 */

import { dataCodec, decodeOrThrow } from '../data/codec.js';
import type { Caller } from '../machine/caller.js';

/** Whether a run of a workflow goes on, and if not, how it has ended. */
export type RunStatus = 'running' | 'done' | 'failed' | 'cancelled';

export interface Run {
  input?: unknown;
  version?: number;
  startedAt?: number;
  steps?: Steps;
  /** The signals that no `receive` has taken yet. */
  signals?: unknown[];
  output?: unknown;
  isDone?: true;
  /** The run's status; absent if the run began before the cluster's upgrade was finalized, and has not ended. Read it with `statusOf`. */
  status?: RunStatus;
  /** Distinguishes this run from others of its id that began in the same millisecond. */
  serial?: number;
  caller?: Caller;
  endedAt?: number;
  /** Why it has failed, or is cancelled. */
  error?: string;
  isCancelling?: true;
  isTerminated?: true;
  /** How many steps have ended, and the size of the journal. */
  ends?: number;
  journalBytes?: number;
  /** How many runs before this one have continued as a new run. */
  continued?: number;
  /** The runs that wait for its end. */
  parents?: Parent[];
  /**
   * The version of the execution rules under which the run began, and by which it is replayed. Absent for those of release 0.3.0:
   * an error of a branch is not thrown in its owner, a step may be used twice, and a clean-up does not wait for calls that lost a
   * race. 2 for release 0.4.0: no step may be used twice, and idempotency keys come from the places of steps.
   */
  rules?: 2 | 3;
  /** The run began with `readInputs: 'whenBegun'`. */
  readsLate?: true;
  /** A client or an entity has started the run, so no parent cancels it. Read it with `isIndependent`. */
  isIndependent?: true;
  /** The first warning of each kind. */
  warnings?: Warnings;
  /** The newest searches for a cycle that this run has passed on (`cycles.ts`). */
  searches?: string[];
  /** The value from which the idempotency keys of the run's effects are derived. Absent if a client started the run (`keys.ts`). */
  origin?: string;
  /** After a `continueAsNew`: the digest of the input with which the first run of this id was started. */
  firstInput?: string;
  /** For each recorded step for which an operator has accepted another input: the digest of that input, by the step's place. */
  accepted?: Record<string, string>;
  /** The entity keys of the child runs that this run waits for, by the place of their step. */
  children?: Record<string, string>;
  /** The places of the calls and child runs that lost a race and are still under way (`lingering.ts`). */
  lingering?: string[];
  /** The place of the lingering child for which a clean-up waits (`held-clean-up.ts`). */
  heldBy?: string;
  /** By the place of a child: the `order` of its newest failure that a `resume` has taken back (`failed-children.ts`). */
  askedAgain?: Record<string, number>;
  /** True if the code may have thrown an error for which other steps are not stopped yet: the run has failed, or its code did not fit. */
  hasUnseenEnds?: true;
  /** How many cancellations the run has recorded, if more than one. */
  cancels?: number;
  /** True if the run has failed with an error that has passed all its `catch` and `finally` blocks. */
  isUnwound?: true;
  /** True if the run was cancelled after it had failed. */
  isGivenUp?: true;
}

export type Warnings = Partial<Record<'changedInput' | 'usedAgain' | 'cancelledChild' | 'notUndone', string>>;

/** The recorded steps by their place in the code, such as `2` or `1.0.3`. */
export type Steps = Record<string, Recorded>;

export interface Recorded {
  what?: string;
  /**
   * The step's input as shortened JSON (`Fingerprint`). Absent for a step without an input, and for one that began before the
   * upgrade was finalized.
   */
  input?: string;
  digest?: string;
  startedAt?: number;
  endedAt?: number;
  /** The position of this step in the order in which the run's steps ended; absent if release 0.2.0 recorded the end. */
  order?: number;
  value?: unknown;
  /** True if the step's branch no longer waits for it. */
  isCancelled?: true;
  /** The error of another branch has stopped this step. It begins again if corrected code waits for it. */
  isRepeatable?: true;
  /** The error of another branch has cancelled this child. */
  isAbandoned?: true;
  /** The source of the step's idempotency keys (`keys.ts`). */
  request?: string;
  /** The key that the step's effect has named. */
  key?: string;
}

export interface Parent {
  readonly key: string;
  readonly run: string;
  readonly step: string;
}

/** A cancellation is recorded like a step, under this place, so that it has its order among the results of the steps. */
export const CANCEL = 'cancel';

/** Whether a recorded step is a cancellation. Those after the first are stored under `cancel.2`, `cancel.3` and so on. */
export function isCancel(place: string): boolean {
  return place.startsWith(CANCEL);
}

/** The status of a run; undefined if the id has only received signals, and was never started. */
export function statusOf({ isDone, status, steps }: Run): RunStatus | undefined {
  if (isDone) return 'done';
  return status ?? (steps === undefined ? undefined : 'running');
}

/** Release 0.4.0 does not store who has started a run, but only a client's run has no origin. */
export function isIndependent(run: Run): boolean {
  return run.isIndependent === true || (run.rules === 2 && run.origin === undefined);
}

/** A text that distinguishes this run from all other runs with the same id. */
export function nameOfRun({ startedAt, serial = 0 }: Run): string {
  return `${startedAt}.${serial}`;
}

export function stepsInRow(row: Uint8Array): Steps {
  return decodeOrThrow(dataCodec<Steps>(), row, 'a row with steps of the run');
}

/** A deep copy of a value for the workflow's code, which may change what it gets. @param value as the default codec has decoded it. */
export function copyOf<Value>(value: Value): Value {
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return value.map(copyOf) as Value;
  if (Object.getPrototypeOf(value) !== Object.prototype || Object.hasOwn(value, '__proto__'))
    return decodeOrThrow(dataCodec<Value>(), dataCodec().encode(value), 'a result');
  const copy: Record<string, unknown> = {};
  for (const name of Object.keys(value)) copy[name] = copyOf((value as Record<string, unknown>)[name]);
  return copy as Value;
}
