/** The description of a program's code. It is plain data, so that it can be sent to another thread. */

/** @opaque */
export interface Bundle {
  /** The real path of the entry file. */
  readonly file: string;
  /** The files and folders of ES modules without state, of which all processes use the same instance. */
  readonly shared: readonly string[];
}

export interface Code extends Bundle {
  /** The user's files as they were when `program` was called, by real path. */
  readonly ownFiles?: Readonly<Record<string, Uint8Array>>;
  /** Whether its host reports which real files it reads. */
  readonly tellsReads?: boolean;
}

export function codeAt(file: string, more: Partial<Pick<Code, 'shared' | 'ownFiles'>> = {}): Code {
  return { file, shared: [], ...more };
}
