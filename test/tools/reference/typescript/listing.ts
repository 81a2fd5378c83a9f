/** Turns the compiler's text of a declaration into the listing that the reference shows. */

const MAX_JOINED_LENGTH = 90;

/** An example in a comment, up to the next tag or the end of the comment. */
const EXAMPLE = /^ *\* @example\n((?: *\*(?! @|\/).*\n)+)/gm;

/** The listing has line comments, no examples and no modifier `readonly`. A short object type or tuple stands on one line. */
export function listingOf(declaration: string): string {
  return withJoinedLines(
    withLineComments(declaration.replace(EXAMPLE, '').replace(/^( *)readonly /gm, '$1')),
  );
}

/** The code of the examples in the comments of a declaration. */
export function examplesOf(declaration: string): readonly string[] {
  return [...declaration.matchAll(EXAMPLE)].map(([, lines = '']) =>
    lines
      .replace(/^ *\* ?/gm, '')
      .replace(/^```.*\n/gm, '')
      .trim(),
  );
}

function withLineComments(text: string): string {
  return text.replace(/^( *)\/\*\*([^]*?)\*\//gm, (_, indent: string, comment: string) =>
    comment
      .split('\n')
      .map((line) => line.replace(/^ *\*?( |$)/, '').trimEnd())
      .filter((line) => line !== '')
      .map((line) => `${indent}// ${line}`)
      .join('\n'),
  );
}

/** Joins only lists without comments and without inner lists of several lines. The body of an interface or a class stays as it is. */
function withJoinedLines(text: string): string {
  return text.replace(
    /(?<!^(?:interface|class) .*)([{[])\n((?:(?! *\/\/)[^{}\n]*[^{}[\n]\n)+?) *([}\]])/gm,
    (whole, open: string, lines: string, close: string) => {
      const members = lines.trim().replace(/\s+/g, ' ').replace(/;$/, '');
      if (members.length > MAX_JOINED_LENGTH) return whole;
      return open === '{' ? `{ ${members} ${close}` : `[${members}${close}`;
    },
  );
}
