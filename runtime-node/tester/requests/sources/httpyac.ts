/** Removes what httpyac adds to the syntax of `.http` files, so that none of it is sent as a body. */

import type { Notes } from './document.js';

/** The first and the last line of each kind of part. Without a last line, the part ends with its block. */
const PARTS: readonly (readonly [first: RegExp, last: RegExp | undefined])[] = [
  [/^\s*\?\?\s/, /^/],
  [/^\{\{(?:[@+][\w +]*)?\s*$/, /^\s*\}\}\s*$/],
  [/^HTTP\/[\d.]+ \d{3}\b/, undefined],
];

/**
 * Empties the lines of assertions, scripts and saved answers, so the other lines keep their numbers.
 *
 * @param first the number of the block's first line.
 */
export function withoutHttpyac(block: readonly string[], first: number, notes: Notes): string[] {
  let open: (typeof PARTS)[number] | undefined;
  let isInHandler = false;
  return block.map((line, index) => {
    // In a script of JetBrains, a line can begin with the operator `??`.
    isInHandler = (isInHandler || /^[<>] *\{%/.test(line)) && !line.trimEnd().endsWith('%}');
    if (open === undefined) {
      open = isInHandler ? undefined : PARTS.find(([start]) => start.test(line));
      if (open === undefined) return line;
      notes.add('left out the assertions, scripts and saved answers of httpyac', `line ${first + index}`);
    }
    if (open[1]?.test(line) === true) open = undefined;
    return '';
  });
}
