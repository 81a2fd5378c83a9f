/** Extracts the code of a variant from its source file, so that the code shown is the code that runs. */

import type { CodeLine, Excerpt } from '../../../sim/story/bug-notes.js';
import { withoutSwitches, type Lines } from './without-switches.js';

/**
 * The paragraphs of a source file that differ between a bug's variant and the correct code, each in both forms. A paragraph ends
 * at an empty line.
 */
export function excerptsOf(file: string, text: string, variant: string): readonly Excerpt[] {
  const source = text.trimEnd().split(/\r?\n/);
  const [faulty, fixed] = [withoutSwitches(source, variant), withoutSwitches(source, undefined)];
  const ends = [...source, ''].flatMap((line, place) => (line === '' ? place : []));
  return ends.flatMap((end, i) => {
    const start = (ends[i - 1] ?? -1) + 1;
    const [one, other] = [faulty.slice(start, end), fixed.slice(start, end)];
    if (one.every((line, place) => line === other[place])) return [];
    const indent = Math.min(...source.slice(start, end).map((line) => line.search(/\S/)));
    return {
      file,
      firstLine: start + 1,
      faulty: marked(one, other, indent),
      fixed: marked(other, one, indent),
    };
  });
}

function marked(own: Lines, other: Lines, indent: number): readonly CodeLine[] {
  return own.flatMap((line, place) =>
    line === undefined ? [] : { text: line.slice(indent), isMarked: line !== other[place] },
  );
}
