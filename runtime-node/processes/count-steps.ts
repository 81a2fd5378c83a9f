/**
 * Puts a counter into every loop, async function and `then` of a bundle. So an endless loop fails at the same place in every run, which a limit
 * in real time could not do. It relies on how esbuild prints code: one statement on a line, and no string over several lines. A place after a
 * quote or slash on its line is left alone, because it may be inside a string, a comment or a regular expression.
 */

const CODE = '[^"\'`/\\n]*';
const WHILE = new RegExp(`^(${CODE}?\\bwhile \\()`, 'gm');
const FOR = new RegExp(
  `^(${CODE}?\\bfor \\((?:[^"'\`/\\n;]|"[^"\\\\\\n]*"|(?<=[\\w)\\]] )/(?= ))*; )(;?)`,
  'gm',
);
const ASYNC = new RegExp(`^(?! *switch )(?!.*\\bclass\\b)(${CODE}\\basync ${CODE}\\)(?: =>)? \\{)$`, 'gm');
const THEN = new RegExp(`^(${CODE}?[^?."'\`/\\n])\\.then\\(`, 'gm');

export function countSteps(code: string): string {
  return code
    .replace(WHILE, '$1__step(), ')
    .replace(FOR, (_, start: string, end: string) =>
      end === '' ? `${start}__step(), ` : `${start}__step(), true;`,
    )
    .replace(ASYNC, '$1 __step();')
    .replace(THEN, '$1[(__step(), "then")](');
}
