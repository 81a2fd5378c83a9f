/**
 * Recognizes spellings of a watcher's methods that earlier releases accepted. The patterns are frozen: add none, and widen none.
 * A run that depends on one gets a warning with the remedy.
 */

const COMMENT = /\/\/.*|\/\*[^]*?\*\//;
const STRING = /'(?:\\.|[^'\\\n])*'|"(?:\\.|[^"\\\n])*"/;
/** A template literal. Its substitutions may hold one more level of templates and braces. */
const TEMPLATE = /`(?:\\[^]|\$\{(?:[^`{}]|`[^`]*`|\{[^{}]*\})*\}|\$(?!\{)|[^`\\$])*`/;
const NO_CODE = new RegExp(`(${COMMENT.source})|${STRING.source}|${TEMPLATE.source}`, 'g');

/**
 * Matches a string after `&&` that ends the expression, possibly with concatenations. So `a && 'b' in c` and `a && 'b' === c` do
 * not match.
 */
const TEXT_AFTER_AND = /&&[\s(]*"(?:\s*\+[^;}=<>]*|[\s)]*)(?:[;}]|\|\||$)/;
const OWN_FALSE = /(?:\breturn|=>|[?:])[\s(]*(?:false\b|!1)/;

/**
 * Whether a check is written as `isBad(fact) && 'text'`. It returns false when all is well, while a predicate such as
 * `isRight(fact)` returns false when something is broken. No call distinguishes the two. In doubt a check counts as a predicate,
 * so that its `false` fails the run.
 */
export function givesTextAfterAnd(source: string): boolean {
  const code = codeIn(source);
  return TEXT_AFTER_AND.test(code) && !OWN_FALSE.test(code);
}

const ONLY_COLLECTS = /^[^=]*=>\s*(?![\s{])(.*&&\s*)?[\w$.]+\.(push|add|set|delete)\([^&|<>=]*\)$/s;

/** Whether an arrow function only changes a collection, such as `(fact) => fact.ok && seen.push(fact)`. */
export function onlyCollects(source: string): boolean {
  return ONLY_COLLECTS.test(source);
}

/** A check of HTTP answers that gives a text for each success: `ok && 'text'`, `if (status < 400) return 'text'`, and the like. */
const TEXT_FOR_SUCCESS =
  /(?:\(|=>|&&|\breturn)\s*(?:\w+\.)?(?:ok|status\s*(?:<\s*[34]00|===?\s*2\d\d))\s*(?:\)\s*\{?\s*return|\?|&&)\s*"/;
const COMPARED_STATUS = /\bstatus\s*[!=]==?\s*(\d{3})\b/g;

/**
 * Whether a check seems to expect this refusal: it rejects each success, or compares `status` with it and looks for no success.
 * A call must confirm that (`refusals.ts`).
 */
export function seemsToExpectRefusal(source: string, status: number): boolean {
  const code = codeIn(source);
  const compared = [...code.matchAll(COMPARED_STATUS)].map(([, number]) => Number(number));
  return (
    TEXT_FOR_SUCCESS.test(code) ||
    (compared.includes(status) && Math.min(...compared) >= 300 && !/\bok\b/.test(code))
  );
}

/** The source without comments, and with `"` for each string. */
function codeIn(source: string): string {
  return source.replace(NO_CODE, (_, comment) => (comment === undefined ? '"' : ' '));
}
