/**
 * Chooses the parts of the user's source that the page shows. Only `wavetank view` has a `SourceReader`: a browser reads no file,
 * and a trace holds no source.
 */

import { oneLine } from '../story/rows.js';
import type { SourceLine } from '../world/place.js';
import type { Excerpt } from './protocol.js';

export interface SourceFile {
  readonly name: string;
  /** Empty if the file cannot be shown. */
  readonly lines: readonly string[];
  /** Why it cannot be shown, or that it has changed. */
  readonly note?: string;
}

export interface SourceReader {
  /** The file of the system, and the project's files that it imports. */
  readonly systemFiles: readonly string[];
  /** A sentence that names the files which have changed since the trace was written. */
  readonly changed?: string | undefined;
  read(file: string): SourceFile;
  /** Makes the calls, and gives the lines of each in the order in which they ran. It may leave out the last calls, but not the first. */
  linesOf(calls: readonly (() => unknown)[]): readonly (readonly SourceLine[])[];
  lineOf(code: object): SourceLine | undefined;
}

export const MAX_EXCERPT_LINES = 200;
export const MAX_LINE_CHARS = 400;
export const MAX_EXCERPTS = 5;
/** The numbers of lines that are shown on each side of the main line, and of another line that ran. */
const AROUND_MAIN = 20;
const AROUND_OTHER = 2;

/** @param ran the lines of the same file that the step has run. */
export function excerptOf(
  reader: SourceReader,
  { file, line }: SourceLine,
  ran: readonly number[] = [],
): Excerpt {
  const { name, lines, note } = reader.read(file);
  const around = (middle: number, distance: number): readonly number[] =>
    Array.from({ length: 2 * distance + 1 }, (_, i) => middle - distance + i);
  const wanted = new Set([...around(line, AROUND_MAIN), ...ran.flatMap((n) => around(n, AROUND_OTHER))]);
  const hasLine = lines[line - 1] !== undefined;
  const shown = [...wanted]
    .filter((n) => hasLine && lines[n - 1] !== undefined)
    .slice(0, MAX_EXCERPT_LINES)
    .sort((a, b) => a - b);
  const problem = note ?? (hasLine ? undefined : `${name} has no line ${line} any more.`);
  return {
    file: oneLine(name),
    line,
    lines: shown.map((n) => ({
      n,
      text: oneLine((lines[n - 1] ?? '').replaceAll('\t', '  '), MAX_LINE_CHARS),
      hasRun: ran.includes(n),
    })),
    ...(problem !== undefined && { note: oneLine(problem) }),
  };
}

/**
 * One excerpt for each file in which a step has run. Its main line is the first of those that the fewest other steps run. That
 * skips the code which only dispatches, and the part that a workflow replays.
 */
export function excerptsOfStep(
  reader: SourceReader,
  ran: readonly SourceLine[],
  others: readonly (readonly SourceLine[])[],
): readonly Excerpt[] {
  const keyOf = ({ file, line }: SourceLine): string => `${line} ${file}`;
  const sets = others.map((lines) => new Set(lines.map(keyOf)));
  const ranked = ran
    .map((line) => ({ line, count: sets.filter((set) => set.has(keyOf(line))).length }))
    .sort((a, b) => a.count - b.count)
    .map(({ line }) => line);
  const mains = ranked.filter((line, place) => ranked.findIndex(({ file }) => file === line.file) === place);
  return mains.slice(0, MAX_EXCERPTS).map((main) =>
    excerptOf(
      reader,
      main,
      ran.flatMap(({ file, line }) => (file === main.file ? line : [])),
    ),
  );
}

/** The line of the system's files that has the name of a check, as a text or a key. Undefined unless there is exactly one. */
export function lineWithName(reader: SourceReader, name: string): SourceLine | undefined {
  const spellings = [`'${name}'`, `"${name}"`, `\`${name}\``, ` ${name}: `];
  const [found, other] = reader.systemFiles.flatMap((file) =>
    reader
      .read(file)
      .lines.flatMap((text, i) =>
        spellings.some((each) => text.includes(each)) ? { file, line: i + 1 } : [],
      ),
  );
  return other === undefined ? found : undefined;
}
