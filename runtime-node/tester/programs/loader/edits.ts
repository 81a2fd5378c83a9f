/** Changes of a source text that keep every line number. */

interface Edit {
  readonly start: number;
  readonly end: number;
  readonly text: string;
}

export interface Edited {
  readonly code: string;
  /** For each insertion: its line (from 1), its column in `code` (from 0), and its length. */
  readonly insertions: Uint32Array;
}

export class Edits {
  readonly #edits: Edit[] = [];

  constructor(readonly source: string) {}

  /** Texts for the same position appear in the order of the calls. A text must have no line break. */
  insert(at: number, text: string): void {
    this.#edits.push({ start: at, end: at, text });
  }

  /** Puts the text before the range, and blanks the range. */
  replace(start: number, end: number, text: string): void {
    this.#edits.push({ start, end, text });
  }

  finish(head: string, tail: string): Edited {
    const edits = [{ start: 0, end: 0, text: head }, ...this.#edits].sort(
      (a, b) => a.start - b.start || a.end - b.end,
    );
    const insertions = new Uint32Array(3 * edits.length);
    const parts: string[] = [];
    let [done, line, column] = [0, 1, 0];
    function add(part: string): void {
      parts.push(part);
      column += part.length;
      for (let at = -1; (at = part.indexOf('\n', at + 1)) >= 0; line += 1) column = part.length - at - 1;
    }
    edits.forEach(({ start, end, text }, i) => {
      add(this.source.slice(done, start));
      insertions.set([line, column, text.length], 3 * i);
      add(text);
      if (end > start) add(this.source.slice(start, end).replace(/./g, ' '));
      done = end;
    });
    return { code: [...parts, this.source.slice(done), tail].join(''), insertions };
  }
}

/** The column, from 0, that a position had before the edits. */
export function originalColumn(insertions: Uint32Array, line: number, column: number): number {
  let added = 0;
  for (let i = 0; (insertions[i] ?? Infinity) <= line; i += 3)
    if (insertions[i] === line)
      added += Math.min(Math.max(0, column - (insertions[i + 1] ?? 0)), insertions[i + 2] ?? 0);
  return column - added;
}
