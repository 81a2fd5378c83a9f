/** The view of a run for clients and operators. */

import { dataCodec, decodeOrThrow } from '../data/codec.js';
import type { EntityRecord } from '../entities/record.js';
import { statusOf, stepsInRow, type Recorded, type Run, type RunStatus, type Steps } from './run-state.js';

export type { RunStatus };

const STEPS_IN_PART = 1_000;

/** A run of a workflow, without its steps. Times are milliseconds since 1970. */
export interface RunSummary {
  readonly status: RunStatus;
  /** The version of the code with which the run began. */
  readonly version: number;
  readonly startedAt: number;
  readonly endedAt?: number;
  /** Why it has failed, or is cancelled. */
  readonly error?: string;
  /** True if the run is being cancelled, and its `finally` blocks have not ended yet. */
  readonly isCancelling?: true;
  /** True if the run was cancelled without running its `finally` blocks. */
  readonly isTerminated?: true;
  /** How often `continueAsNew` has replaced the run with this id by a new one. */
  readonly continued?: number;
}

/** A step of a run. */
export interface RunStep {
  /** Its place in the code: `2` is the third step, and `2.1.0` the first step of its second branch. */
  readonly place: string;
  /** Such as `call payments` or `sleep`. */
  readonly what: string;
  /** The input of a call, a child or an event, as JSON. A long one is cut. */
  readonly input?: string;
  readonly startedAt?: number;
  /** Absent while it is open. */
  readonly endedAt?: number;
  /** The result of a call or a child, or the signal. */
  readonly value?: unknown;
  /** True if the step has lost a race, another branch has thrown, or its run was cancelled. */
  readonly isCancelled?: true;
  /** An operator has accepted another input for it. `input` is the recorded one. */
  readonly isAccepted?: true;
}

/** The summary of a run from its stored state; undefined if the id has only received signals, and was never started. */
export function summaryOfRun(state: unknown): RunSummary | undefined {
  const run = (state ?? {}) as Run;
  const status = statusOf(run);
  if (status === undefined) return undefined;
  const { version = 1, startedAt = 0, endedAt, error, isCancelling, isTerminated, continued } = run;
  return {
    status,
    version,
    startedAt,
    ...(endedAt !== undefined && { endedAt }),
    ...(error !== undefined && { error }),
    ...(isCancelling && { isCancelling }),
    ...(isTerminated && { isTerminated }),
    ...(continued !== undefined && { continued }),
  };
}

/**
 * The steps of a run, in the order in which they began. @param record with its journal loaded (`wire/records/entity-rows.ts`).
 * @throws Error if it is not the record of a workflow.
 */
export function stepsOfRun(record: EntityRecord): readonly RunStep[] {
  for (const reading = readSteps(record); ;) {
    const next = reading.next();
    if (next.done === true) return next.value;
  }
}

/** Like `stepsOfRun`, but it yields between parts, so that a host can let other work run. */
export function* readSteps({ state, journal = [] }: EntityRecord): Generator<void, readonly RunStep[]> {
  const run = state === null ? {} : decodeOrThrow(dataCodec<Run>(), state, 'the state of the run');
  const merged = new Map<string, Recorded>();
  const merge = (steps: Steps): void => {
    for (const [place, recorded] of Object.entries(steps))
      // A record with `what` starts the step anew, and replaces its earlier records. Other records add to them.
      merged.set(place, { ...(recorded.what === undefined && merged.get(place)), ...recorded });
  };
  for (const row of journal) yield merge(stepsInRow(row));
  merge(run.steps ?? {});
  const steps: RunStep[] = [];
  for (const [
    place,
    { what = '', order: _, digest: _d, isRepeatable: _r, isAbandoned: _a, request: _q, key: _k, ...rest },
  ] of merged) {
    const isLeft = run.status === 'cancelled' && rest.endedAt === undefined;
    const step = {
      place,
      what,
      ...rest,
      ...(run.accepted?.[place] !== undefined && { isAccepted: true as const }),
      ...(isLeft && { endedAt: run.endedAt ?? 0, isCancelled: true as const }),
    };
    if (steps.push(step) % STEPS_IN_PART === 0) yield;
  }
  const timeOf = ({ startedAt, endedAt }: RunStep): number => startedAt ?? endedAt ?? Number.MAX_SAFE_INTEGER;
  return steps.sort((a, b) => timeOf(a) - timeOf(b) || comparePlaces(a.place, b.place));
}

function comparePlaces(a: string, b: string): number {
  const [these, those] = [a.split('.'), b.split('.')];
  const first = these.findIndex((number, i) => number !== those[i]);
  return Number(these[first]) - Number(those[first]) || 0;
}
