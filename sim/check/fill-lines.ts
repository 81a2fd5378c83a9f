/** Wraps text. It counts code units and not columns, so that a report has the same bytes with every version of Unicode. */

/** Joins `parts` with spaces into lines of at most `width`. A part is never split. Each later line begins with `indent`. */
export function fillLines(
  [first = '', ...parts]: readonly string[],
  width: number,
  indent = '',
): readonly string[] {
  const lines: string[] = [];
  let line = first;
  for (const part of parts) {
    const fits = line.length + 1 + part.length <= width;
    if (!fits) lines.push(line);
    line = fits ? `${line} ${part}` : indent + part;
  }
  return [...lines, line];
}
