/** One request to a service, or one transaction of a job, with the data that it has changed. */

export interface RequestStory {
  /** The label of its rows, such as `r2`. Absent for a job. */
  readonly label?: string;
  readonly who: string;
  readonly asked?: RequestStep;
  readonly answer?: RequestStep;
  readonly commits: readonly Commit[];
  /** The writes that no entry of `commits` shows: commands, files, and statements that were not committed. */
  readonly writes: readonly (RequestStep & { readonly isCommitted: boolean })[];
  /** The number of further commits and writes. */
  readonly more: number;
}

export interface RequestStep {
  readonly step: number;
  readonly text: string;
}

/** How the tables of a database differ before and after the step of a commit. */
export interface Commit {
  readonly step: number;
  readonly tables: readonly TableChange[];
  /** What could not be compared, and why. */
  readonly notes: readonly string[];
}

export interface TableChange {
  readonly name: string;
  readonly columns: readonly string[];
  /** A new row has no `before`, and a deleted one no `after`. Without a primary key, an update of several rows gives both kinds. */
  readonly rows: readonly { readonly before?: readonly string[]; readonly after?: readonly string[] }[];
  readonly more: number;
}
