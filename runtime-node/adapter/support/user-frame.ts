/** Finds the place of an error in the user's code. */

/**
 * Matches Wavetank's own stack frames, but not those of its examples. It accepts both kinds of slash, because with source maps a
 * frame has a path instead of a URL.
 */
const OURS = /(?<!\btest)[\\/]runtime-node[\\/](?!examples[\\/])|[\\/]dist[\\/](?:sim|core)[\\/]/;

/** The first stack frame outside of Node and Wavetank, as a further line of a message. Empty if there is none. */
export function userFrameOf({ stack = '' }: Error): string {
  const frame = stack
    .split('\n')
    .find(
      (line) =>
        /^\s*at .*[\\/].*:\d+/.test(line) &&
        !/\bnode:|node_modules[\\/]commander[\\/]/.test(line) &&
        !OURS.test(line),
    );
  return frame === undefined ? '' : `\n  ${frame.trim()}`;
}
