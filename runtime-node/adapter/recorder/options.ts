/** The options of the flight recorder. */

export interface RecordOptions {
  /** The folder of the recordings. Default: beside the data folder, with `-recording` after its name. Nodes may share one. */
  readonly folder?: string | undefined;
  /** The size limit of all files of the node: half for this run, and half for earlier ones. */
  readonly maxBytes?: number | undefined;
  /** A file of this run is deleted when its last turn is older than this. */
  readonly maxAgeMs?: number | undefined;
  /** Keeps no keys, values, scripts or parameters. */
  readonly isRedacted?: boolean | undefined;
  /** The file that exports the entities or the machine, so that `wavetank replay` finds it. */
  readonly systemFile?: string | undefined;
}

export const DEFAULT_RECORD_MEGABYTES: number = 1_000;
export const DEFAULT_RECORD_SECONDS: number = 600;
