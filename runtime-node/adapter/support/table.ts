/** Columns of text, as wide as they need to be. */

import { stringWidth } from '../libraries/string-width.js';

export function table(head: readonly string[], rows: readonly (readonly string[])[]): string {
  const widths = head.map((title, column) =>
    rows.reduce((widest, row) => Math.max(widest, stringWidth(row[column] ?? '')), stringWidth(title)),
  );
  const line = (cells: readonly string[]): string =>
    cells
      .map((cell, column) => padded(cell, widths[column] ?? 0))
      .join('  ')
      .trimEnd();
  return [head, ...rows].map((cells) => `${line(cells)}\n`).join('');
}

/** Tables with an empty line between them; those without rows are left out. */
export function tables(...all: readonly TextTable[]): string {
  return all.flatMap(({ head, rows }) => (rows.length === 0 ? [] : table(head, rows))).join('\n');
}

/** Fills a text up to a number of the terminal's columns. A colour takes none, and a character such as 李 takes two. */
export function padded(text: string, columns: number): string {
  return text + ' '.repeat(Math.max(0, columns - stringWidth(text)));
}

export interface TextTable {
  readonly head: readonly string[];
  readonly rows: readonly (readonly string[])[];
}
