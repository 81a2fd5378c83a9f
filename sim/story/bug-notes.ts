/** The description of one planted bug in the gallery of example systems. */

export interface BugNotes {
  /** The folder and the variant, such as `raft/duplicate-votes`. */
  readonly id: string;
  readonly about: string;
  readonly explanation: string;
  /** For a protocol: where the bug was published. */
  readonly source?: string;
  /** For a bug that was not published: what the correct code does. */
  readonly fix?: string;
  /** The programs that a search for the bug needs besides Node. */
  readonly needs?: string;
  readonly excerpts: readonly Excerpt[];
}

/** Lines of a source file, as they run with the bug and without it. */
export interface Excerpt {
  readonly file: string;
  readonly firstLine: number;
  readonly faulty: readonly CodeLine[];
  readonly fixed: readonly CodeLine[];
}

/** A line of an excerpt. It is marked if the other version of the code lacks it. */
export interface CodeLine {
  readonly text: string;
  readonly isMarked: boolean;
}
