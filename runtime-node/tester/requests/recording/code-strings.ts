/** Separates JavaScript or TypeScript from its strings and comments. It needs no parser, so it accepts any syntax. */

export interface SplitCode {
  /** Without comments. Each string is replaced by its place in `strings`, such as `"7"`. */
  readonly code: string;
  /** Strings that `+` joins are one. A template keeps `${name}`, and has `${}` for any other expression. */
  readonly strings: readonly string[];
}

/** The pattern of a string in `code`. */
export const STRING = String.raw`"\d+"`;

const EXPRESSION = /\$\{(?:[^{}]|\{(?:[^{}]|\{[^{}]*\})*\})*\}/g;
const LITERAL = new RegExp(
  String.raw`'(?:[^'\\\n]|\\[^])*'|"(?:[^"\\\n]|\\[^])*"|\x60(?:[^\x60\\$]|\\[^]|${EXPRESSION.source}|\$(?!\{))*\x60`,
  'g',
);
const COMMENT = String.raw`//.*|/\*[^]*?(?:\*/|$)`;
const REGEXP = String.raw`/(?<=(?:[(,=:[!&|?>]|return)\s*/)(?:[^/\\[\n]|\\.|\[(?:[^\]\\\n]|\\.)*\])+/`;
const TOKEN = new RegExp(
  String.raw`${COMMENT}|${REGEXP}|(?:${LITERAL.source})(?:\s*\+\s*(?:${LITERAL.source}))*`,
  'g',
);
/** A longer file is generated, and a string in it could overflow the stack of a pattern. */
const MAX_FILE_CHARS = 1 << 20;

export function splitCode(files: readonly string[]): SplitCode {
  const strings: string[] = [];
  const replace = (token: string): string =>
    token.startsWith('/') ? ' ' : `"${strings.push((token.match(LITERAL) ?? []).map(valueOf).join('')) - 1}"`;
  return {
    code: files.map((text) => text.slice(0, MAX_FILE_CHARS).replace(TOKEN, replace)).join('\n'),
    strings,
  };
}

function valueOf(literal: string): string {
  return literal
    .slice(1, -1)
    .replace(EXPRESSION, (text) => (/^\$\{\w+\}$/.test(text) ? text : '${}'))
    .replace(/\\([^])/g, (_, escaped: string) => ('nrt'.includes(escaped) ? '\n' : escaped));
}
