/** Keeps the help within 100 columns. Indented notes, such as examples, stay whole, so that they can be copied. */

import { Help, type Command } from 'commander';

const MAX_COLUMNS = 100;
/** Lines without an indent, up to one that ends a sentence or a heading. */
const PROSE = /^\S.*(?:(?<![.:])\n\S.*)*/gm;

/** By default, Commander fills a wide terminal, and wraps neither the notes nor the text beside a long name. */
export function limitHelpWidth(command: Command): void {
  const helpWidth = Math.min(process.stdout.columns || MAX_COLUMNS, MAX_COLUMNS);
  command
    .configureHelp({ helpWidth, minWidthToWrap: 20 })
    .configureOutput({ writeOut: (text) => process.stdout.write(wrapProse(text, helpWidth)) });
  command.commands.forEach(limitHelpWidth);
}

function wrapProse(text: string, columns: number): string {
  return text.replace(PROSE, (prose) => {
    const lines = prose.split('\n');
    return lines.every(({ length }) => length <= columns)
      ? prose
      : new Help().boxWrap(lines.join(' '), columns);
  });
}
