/**
 * A system's own description of the steps of the user's code, for a failure report. It is for systems whose nodes only host that
 * code: the report of entities shows their messages, and not the Raft steps beneath.
 */

export interface Narration {
  /** The milliseconds that pass for the user's code in one millisecond of the run. */
  readonly timeScale: number;
  readonly steps: readonly NarratedStep[];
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
}

/** Receives the narration. Only a run that is made for a report has a listener, so a sweep keeps no steps. */
export interface NarrationListener {
  /** The number of lines that the run's trace has now. */
  line(): number;
  hear(narration: Narration): void;
}
