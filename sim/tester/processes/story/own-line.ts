/** Chooses the one source line that stands for a statement. */

export interface Sourced {
  readonly shape: string;
  /** The innermost call first. */
  readonly lines?: readonly string[];
}

/** The innermost line that is no helper. A helper, such as a function `query`, sends other statements for other callers. */
export function ownLineOf({ shape, lines = [] }: Sourced, all: readonly Sourced[]): string | undefined {
  const isHelper = (line: string, depth: number): boolean =>
    all.some(
      (other) =>
        other.shape !== shape && other.lines?.[depth] === line && other.lines.join() !== lines.join(),
    );
  return lines.find((line, depth) => !isHelper(line, depth)) ?? lines.at(-1);
}
