/** What a row of `bench -- wide` is. */

export type Interface = 'command line' | 'client' | 'REST' | 'gRPC' | 'embedded' | 'library' | 'page';

export interface Trial {
  readonly size: number;
  /** A name that no other trial has, for keys and files. */
  readonly id: string;
  /** Only the work in here counts. */
  readonly timed: <T>(work: () => T | Promise<T>) => Promise<T>;
}

export interface Row<Fixture> {
  /** It calls the size N. */
  readonly name: string;
  readonly via: Interface;
  /** The small size. The large one is ten times as much. */
  readonly size: number;
  /** How the work that the user asks for grows with the size. */
  readonly job: 'constant' | 'linear';
  /** It starts a process or a page. Its cost for a tiny input is subtracted. */
  readonly startsCold?: boolean;
  /** Throws if the result is wrong. It is called many times, with sizes that never fall. */
  run(trial: Trial, fixture: Fixture): Promise<void>;
}

/** Rows that share a fixture, such as a cluster. */
export interface Suite<Fixture> {
  /** @param defer takes what must be closed after the last row. */
  open(folder: string, defer: (close: () => unknown) => void): Fixture | Promise<Fixture>;
  readonly rows: readonly Row<Fixture>[];
}
