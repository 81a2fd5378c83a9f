/** The lines of a failure's message in a report. Our own texts are shortened, but never the user's. */

import { atMost, oneLine } from '../story/rows.js';

const MAX_LINES = 20;
const MAX_LINE_CHARS = 600;

/** @param shorten leaves out lines of a text that is not the user's. */
export function messageLines(
  text: string,
  isOfUser: boolean = false,
  shorten: (lines: readonly string[]) => readonly string[] = (lines) => lines,
): readonly string[] {
  const lines = text.split('\n').map((line) => oneLine(line, isOfUser ? Infinity : MAX_LINE_CHARS).trimEnd());
  if (isOfUser) return lines.slice(0, lines.findLastIndex((line) => line !== '') + 1);
  return atMost(shorten(lines.filter((line) => line !== '')), MAX_LINES, 'lines with --verbose');
}

/** For a form whose checks the user writes: a text is the user's, unless its writer says otherwise. */
export function linesOfCheck(text: string, isOfUser: boolean = true): readonly string[] {
  return messageLines(text, isOfUser);
}
