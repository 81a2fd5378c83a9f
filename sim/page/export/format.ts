/**
 * The format of an exported run. It holds, as data, every result that the page would get from the system's code. Only the page
 * that contains it reads it, so it has no version.
 */

import type { Scenario } from '../../scenario/scenario.js';
import type { Drawing } from '../../trace/drawing.js';
import type { Trace } from '../../trace/replay.js';
import type { Moment } from '../../trace/subject.js';
import type { Failure } from '../../world/state.js';
import type { Account, UserStep } from '../account.js';
import type { Doubt, FailureSource } from '../protocol.js';
import type { PoolEntry, Pooled } from './value-pool.js';

export const MAX_EXPORTED_EVENTS = 20_000;
export const MAX_EXPORTED_BYTES: number = 32 * 1_048_576;

export interface ExportedRun {
  readonly title: string;
  readonly notes: readonly string[];
  readonly verdict: string | undefined;
  readonly failure: Failure | undefined;
  readonly doubt: Doubt | undefined;
  readonly account: ExportedAccount | undefined;
  readonly evidence: ExportedEvidence | undefined;
  /** The name of the form. */
  readonly form: string;
  /** The label of each node, in the wording of the form. */
  readonly names: readonly string[];
  readonly roles?: readonly string[] | undefined;
  readonly endUs: number;
  readonly nodes: readonly number[];
  readonly trace: Trace<Scenario>;
  readonly moments: readonly ExportedMoment[];
  readonly messages: readonly { readonly type: string; readonly text: string; readonly brief: string }[];
  readonly pool: readonly PoolEntry[];
}

export interface ExportedAccount extends Omit<Account, 'steps' | 'run'> {
  readonly steps: readonly (Omit<UserStep, 'content' | 'again'> & { readonly content: Pooled })[];
}

/** The evidence for the rows of the story. It has source only if the user has asked for that. */
export interface ExportedEvidence {
  readonly failureSource: FailureSource | undefined;
  readonly hasSource: boolean;
  readonly rows: readonly {
    /** As `keyOfStep` gives it. */
    readonly key: string;
    readonly label: string | undefined;
    readonly sources: Pooled;
    readonly request: Pooled;
  }[];
}

/** A message is stored as its index in `messages`, and an answer as its text. Requests and records appear only as text in the trace. */
export interface ExportedMoment extends Pick<Moment, 'events' | 'effects'> {
  /** Absent after a crash. */
  readonly after?: { readonly state: Pooled; readonly looks: Pooled };
}

/** How the page shows a state. */
export interface Looks {
  readonly summary: readonly string[];
  readonly groups: readonly { readonly group: number; readonly leads: boolean; readonly drawing: Drawing }[];
}
