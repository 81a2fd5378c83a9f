/** Compares rows without the values that vary by chance. */

import type { State } from './data.js';

type Change = Readonly<Record<'before' | 'after', State>>;

/** One line for each row that was removed or added. An update gives both. */
export function changesOf({ before, after }: Change, noise: ReadonlySet<string>): readonly string[] {
  const isNoise = (path: string): boolean => [...noise].some((column) => `${path}.`.startsWith(`${column}.`));
  const linesOf = (state: State): string[] =>
    Object.entries(state).flatMap(([table, rows]) =>
      rows.map((row) => {
        const cells = cellsOf(table, row).map(
          ([path, value]) =>
            `${path.slice(table.length + 1)} ${value !== 'null' && isNoise(path) ? '*' : value}`,
        );
        return `${table}: ${cells.join(', ')}`;
      }),
    );
  const removed = linesOf(before);
  const added: string[] = [];
  for (const line of linesOf(after)) {
    if (removed.includes(line)) removed.splice(removed.indexOf(line), 1);
    else added.push(line);
  }
  return [...removed.sort().map((line) => `- ${line}`), ...added.sort().map((line) => `+ ${line}`)];
}

/** The columns that differ between two equal runs. */
export function noiseOf(one: Change, other: Change): readonly string[] {
  const [a, b] = [one, other].map(({ after }) =>
    Object.entries(after).flatMap(([table, rows]) => rows.flatMap((row) => cellsOf(table, row))),
  );
  const known = new Set(a?.map(String));
  return (b ?? []).filter((cell) => !known.has(String(cell))).map(([path]) => path);
}

function cellsOf(path: string, value: unknown): readonly (readonly [path: string, value: string])[] {
  if (typeof value !== 'object' || value === null) return [[path, JSON.stringify(value)]];
  return Object.entries(value).flatMap(([name, each]) =>
    cellsOf(Array.isArray(value) ? path : `${path}.${name}`, each),
  );
}
