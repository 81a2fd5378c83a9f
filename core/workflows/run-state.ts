/**
 * What is stored of a run. The newest steps are in its state. When they are many or large, they move into a row of its journal.
 *
 * A step whose beginning is in a row appears again with its end. Release 0.2.0 knows no journal, and can go on with a run that has none.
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
  /** Those that no `receive` has taken yet. */
  signals?: unknown[];
  output?: unknown;
  isDone?: true;
  /** Absent until the upgrade of the cluster is finalized. Read it with `statusOf`. */
  status?: RunStatus;
  /** Tells this run from others of its id that began in the same millisecond. */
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
}

/** By place. */
export type Steps = Record<string, Recorded>;

export interface Recorded {
  what?: string;
  startedAt?: number;
  endedAt?: number;
  /** Its number among the ends; absent if release 0.2.0 has ended it. */
  order?: number;
  value?: unknown;
  /** Its branch has left it. */
  isCancelled?: true;
}

export interface Parent {
  readonly key: string;
  readonly run: string;
  readonly step: string;
}

/** The place under which a cancellation is recorded, so that it has its order among the ends of steps. */
export const CANCEL = 'cancel';

/** Undefined for an id that has only got signals. */
export function statusOf({ isDone, status, steps }: Run): RunStatus | undefined {
  if (isDone) return 'done';
  return status ?? (steps === undefined ? undefined : 'running');
}

/** Differs for all runs of one id. */
export function nameOfRun({ startedAt, serial = 0 }: Run): string {
  return `${startedAt}.${serial}`;
}

export function stepsInRow(row: Uint8Array): Steps {
  return decodeOrThrow(dataCodec<Steps>(), row, 'a row with steps of the run');
}

/** The generator may change what it gets. @param value as the codec has given it. */
export function copyOf<Value>(value: Value): Value {
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return value.map(copyOf) as Value;
  if (Object.getPrototypeOf(value) !== Object.prototype || Object.hasOwn(value, '__proto__'))
    return decodeOrThrow(dataCodec<Value>(), dataCodec().encode(value), 'a result');
  const copy: Record<string, unknown> = {};
  for (const name of Object.keys(value)) copy[name] = copyOf((value as Record<string, unknown>)[name]);
  return copy as Value;
}
