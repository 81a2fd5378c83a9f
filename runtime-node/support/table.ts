/** Columns of text, as wide as they need to be. */

import { stripVTControlCharacters } from 'node:util';

export function table(head: readonly string[], rows: readonly (readonly string[])[]): string {
  const widths = head.map((title, column) =>
    Math.max(title.length, ...rows.map((row) => visibleLength(row[column] ?? ''))),
  );
  const line = (cells: readonly string[]): string =>
    cells
      .map((cell, column) => cell + ' '.repeat((widths[column] ?? 0) - visibleLength(cell)))
      .join('  ')
      .trimEnd();
  return [head, ...rows].map((cells) => `${line(cells)}\n`).join('');
}

/** Tables with an empty line between them; those without rows are left out. */
export function tables(...all: readonly TextTable[]): string {
  return all.flatMap(({ head, rows }) => (rows.length === 0 ? [] : table(head, rows))).join('\n');
}

function visibleLength(text: string): number {
  return stripVTControlCharacters(text).length;
}

export interface TextTable {
  readonly head: readonly string[];
  readonly rows: readonly (readonly string[])[];
}
