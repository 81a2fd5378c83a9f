/**
 * The requests that clients, `wavetank workflow` and the live page make about workflow runs, and the tables that they show.
 * Browsers use this too, so it imports no Node module.
 */

import { needsPreviousCode } from '../../../core/workflows/previous-code.js';
import type { RunStatus, RunStep, RunSummary } from '../../../core/workflows/run-view.js';
import { jsonOf, timeOf, type Cells } from './entity-views.js';
import type { OutboxItem } from './outbox-answers.js';

export const RUN_STATUSES: readonly RunStatus[] = ['running', 'done', 'failed', 'cancelled'];
/** The maximum number of steps in one answer. */
export const MAX_STEPS: number = 1_000;

/** One run in a list. */
export interface ListedRun extends RunSummary {
  /** The name of its workflow. */
  readonly name: string;
  readonly id: string;
}

/** An answer of `GET /v1/workflow-runs`. It may be empty although more follow. */
export interface RunPage {
  readonly runs: readonly ListedRun[];
  /** The cursor for the next page; absent after the last one. */
  readonly cursor?: string;
}

/** A run with some of its steps. */
export interface RunDescription<In = unknown, Out = unknown> extends ListedRun {
  readonly revision: number;
  readonly input: In;
  readonly output?: Out;
  /** The newest of the steps that were asked for, the oldest first. Large values make the list shorter. */
  readonly steps: readonly RunStep[];
  /** The number of steps before those in `steps`. Pass it as `before` to get the earlier steps. */
  readonly earlierSteps: number;
  /** The number of the run's steps that have not ended, including steps outside `steps`. */
  readonly openSteps: number;
  /** Up to 100 of the run's calls that have failed and are being retried. */
  readonly stuck: readonly OutboxItem[];
  /** The number of all such calls, if `stuck` does not have all. */
  readonly stuckCount?: number;
  /** Why the run cannot go on, as when the deployed code does not fit it, or its children wait for it. A timer tries it again. */
  readonly timerError?: string;
  /** Where the run's code may not do what its author expects, each with its remedy. */
  readonly warnings?: readonly string[];
}

/** A filter for a list of runs. A run must match all fields that are given. */
export interface RunFilter {
  readonly status?: RunStatus | undefined;
  /** The minimum time since the run started, by the clock of the node that answers. */
  readonly olderThanMs?: number | undefined;
  /** The version of the code with which the run started. */
  readonly version?: number | undefined;
  /** A prefix of the run's id. */
  readonly prefix?: string | undefined;
}

/** Selects the steps of a description. */
export interface StepFilter {
  /**
   * The number of steps, from 0 to 1,000. Default 100. With 0 they are not read, so `earlierSteps`, `openSteps` and `stuck` are
   * meaningless.
   */
  readonly steps?: number | undefined;
  /** The `earlierSteps` of another description. By default the newest steps are given. */
  readonly before?: number | undefined;
  /** Selects only the steps that have not ended. */
  readonly open?: boolean | undefined;
}

/** The parameters of a query, without those that are undefined. */
export function queryOf(fields: object): Record<string, string> {
  return Object.fromEntries(
    Object.entries(fields).flatMap(([name, value]) => (value === undefined ? [] : [[name, `${value}`]])),
  );
}

export async function* followRuns(
  ask: (cursor: string) => Promise<RunPage>,
): AsyncGenerator<ListedRun, void> {
  for (let cursor: string | undefined = ''; cursor !== undefined;) {
    const page: RunPage = await ask(cursor);
    yield* page.runs;
    ({ cursor } = page);
  }
}

export function statusText({ status, isCancelling }: RunSummary): string {
  return status === 'running' && isCancelling ? 'cancelling' : status;
}

export type RunChange = 'signal' | 'cancel' | 'cancel again' | 'terminate' | 'resume' | 'accept';

/** Why a message had no effect on a run that was in this state before it; undefined if it may have had one. */
export function whyUnchanged(before: RunSummary, change: RunChange): string | undefined {
  const { status } = before;
  if (status === 'done' || status === 'cancelled')
    return `the run was already ${status}${change === 'signal' ? ', so the signal had no effect' : ''}`;
  return change === 'cancel' && status === 'running' && before.isCancelling
    ? 'the run was cancelled before'
    : undefined;
}

export function runText(run: RunSummary): string {
  const end = run.endedAt === undefined ? '' : `, ended ${timeOf(run.endedAt)}`;
  return `${statusText(run)}, version ${run.version}, started ${timeOf(run.startedAt)}${end}`;
}

/** The full reason why a run is stuck. The table of stuck calls truncates long reasons. */
export function whyStuck({ status, timerError, stuck }: RunDescription): string | undefined {
  if (status !== 'running') return undefined;
  return timerError ?? stuck.find(({ error }) => needsPreviousCode(error))?.error;
}

export function runTable(runs: readonly ListedRun[]): Cells {
  return {
    head: ['run', 'status', 'version', 'started', 'took', 'reason'],
    rows: runs.map((run) => [
      `${run.name}/${run.id}`,
      statusText(run),
      `${run.version}`,
      timeOf(run.startedAt),
      spanOf(run),
      cut(run.error ?? ''),
    ]),
  };
}

export function stepTable(steps: readonly RunStep[]): Cells {
  return {
    head: ['step', 'what', 'state', 'started', 'took', 'result', 'input'],
    rows: steps.map((step) => [
      step.place,
      cut(step.what),
      (step.isCancelled ? 'cancelled' : step.endedAt === undefined ? 'open' : 'ended') +
        (step.isAccepted ? ', accepted' : ''),
      step.startedAt === undefined ? '' : timeOf(step.startedAt),
      spanOf(step),
      cut(jsonOf(step.value)),
      cut(step.input ?? ''),
    ]),
  };
}

const CELL_CHARACTERS = 100;

function cut(text: string): string {
  return text.length > CELL_CHARACTERS ? `${text.slice(0, CELL_CHARACTERS - 1).toWellFormed()}…` : text;
}

const UNITS_MS = { d: 86_400_000, h: 3_600_000, min: 60_000, s: 1_000 };

function spanOf({ startedAt, endedAt }: Pick<RunStep, 'startedAt' | 'endedAt'>): string {
  if (startedAt === undefined || endedAt === undefined) return '';
  const ms = endedAt - startedAt;
  const [unit, size] = Object.entries(UNITS_MS).find(([, each]) => ms >= each) ?? [];
  return size === undefined ? `${ms} ms` : `${(ms / size).toFixed(1)} ${unit}`;
}
