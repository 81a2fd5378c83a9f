/** The source location of an exception. It distinguishes two bugs that break the same property. */

const FRAME = /^\s+at (?:async )?(?:.*? \()?(.+?):(\d+)(?::\d+)?\)?(?: \{)?$/gm;
const FOREIGN = /^node:|(^|[\\/])node_modules[\\/]|<anonymous>/;
const ABSOLUTE = /^(file:|[\\/]|[a-z]:\\)/i;

/** The folders of an absolute path in a frame. A report trims and shortens lines, so neither the indent nor the end is certain. */
const FOLDERS_IN_FRAME =
  /(^\s*at (?:async )?(?:[^\n(]* \()?|\bat (?:[^\n(]{0,200} \()?(?=file:))(?:file:|[\\/]|[a-z]:\\)[^\n]*[\\/]/gim;

export interface SourceLine {
  /** A path or a URL. It may come from a trace, so whoever reads the file must not trust it. */
  readonly file: string;
  readonly line: number;
}

/** The frames of a stack trace that are in the user's code, the innermost first. */
export function framesIn(text: string): readonly SourceLine[] {
  return [...text.matchAll(FRAME)].flatMap(([, file = '', line]) =>
    FOREIGN.test(file) ? [] : { file, line: Number(line) },
  );
}

/** `FILE:LINE` of the first frame in the user's code. An absolute path differs between computers, so only its last part stays. */
export function placeInStack(text: string): string | undefined {
  const [frame] = framesIn(text);
  if (frame === undefined) return undefined;
  const { file, line } = frame;
  return `${ABSOLUTE.test(file) ? file.replace(/^.*[\\/]|\?.*$/g, '') : file}:${line}`;
}

/** Leaves only the name of each file that a stack trace gives by its absolute path. */
export function withoutFolders(text: string): string {
  return text.includes('at ') ? text.replace(FOLDERS_IN_FRAME, '$1') : text;
}
