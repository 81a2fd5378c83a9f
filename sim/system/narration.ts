/**
 * A system's own description of the steps of the user's code, for a failure report. It is for systems whose nodes only host that
 * code: the report of entities shows their messages, and not the Raft steps beneath.
 */

import type { Wording } from '../scenario/wording.js';

export interface Narration {
  /** The milliseconds that pass for the user's code in one millisecond of the run. */
  readonly timeScale: number;
  readonly steps: readonly NarratedStep[];
  /** What a report calls the steps when it counts them. Default `step`. */
  readonly noun?: string;
  /** Describes the work that is not finished. */
  waits(): readonly string[];
}

export interface NarratedStep {
  readonly atUs: number;
  /** The time that the user's code saw. */
  readonly atMs: number;
  /** The number of lines that the run's trace had at this step. */
  readonly line: number;
  /** The number that the report shows for the step; undefined for a fault. */
  readonly step: number | undefined;
  /** The step that sent this step's message. */
  readonly sentIn: number | undefined;
  readonly who: string;
  /** Describes the step. It is called only for the steps that the report shows. */
  parts(): readonly string[];
  /** The state of `who` around the step, for the page. */
  readonly states?: (() => { readonly before: unknown; readonly after: unknown }) | undefined;
  /** Calls the user's code of this step once more, on copies, so that the page can find its lines. */
  readonly again?: (() => unknown) | undefined;
}

/** A step without its place in a run. */
export type NarratedCall = Pick<NarratedStep, 'who' | 'parts' | 'states' | 'again'>;

/** Receives the narration. Only a run that is made for a report has a listener, so a sweep keeps no steps. */
export interface NarrationListener {
  /** The number of lines that the run's trace has now. */
  line(): number;
  hear(narration: Narration): void;
  /** Called where a failure's detail is written. The last call counts. */
  explain(message: FailureMessage): void;
}

/** What the writer of a failure's detail knows about it. It is no part of the `Failure`, because traces store that. */
export interface FailureMessage {
  readonly detail: string;
  /** Whether it has a text of the user's check. A report then shows all of it. */
  readonly isOfUser: boolean;
  /** Whether the steps of the narration explain the failure. */
  readonly isNarrated?: boolean;
  /** Builds the text in the wording of a report, without the steps and states that the detail quotes. */
  readonly words?: (say: Wording) => string;
}

/** Makes a failure's detail from a check's message and our quote of the last steps. A report gets the message alone. */
export function withSteps(
  listener: NarrationListener | undefined,
  message: string,
  steps: readonly string[],
): string {
  const detail = [message, ...steps].join('\n');
  listener?.explain({ detail, isOfUser: true, isNarrated: true, words: () => message });
  return detail;
}
