/**
 * Specializes the source of a gallery's file for one bug or for none: each `bug === 'name'` is evaluated, and the dead code is
 * removed.
 *
 * The sources are TypeScript, which the parser does not know. So it reads only the condition around a comparison, which must fit
 * one line, and statements are found by their indentation.
 */

import { parseExpressionAt, type AnyNode } from 'acorn';

const COMPARISON = /\bbug ([=!])== '([^']+)'/;
const PARAMETER = /(?:, )?\bbug\?: Bug,?/;
/** Where an expression may begin. */
const STARTS = /(?<=^ *|[(,=>] ?|return )(?<!if )\S/g;
const DECIDED_IF = /^( *)if \((true|false)\) ?(.*)$/;

/** One item for each line of the source; undefined for a line that was removed. */
export type Lines = readonly (string | undefined)[];

export function withoutSwitches(source: readonly string[], bug: string | undefined): Lines {
  const lines: (string | undefined)[] = source.map((line) => {
    const rest = decideConditions(line, bug).replace(PARAMETER, '');
    return rest !== line && rest.trim() === '' ? undefined : rest;
  });
  source.forEach((line, place) => COMPARISON.test(line) && decideIf(lines, place));
  return lines;
}

/** @throws Error for a comparison in a place that is not known here. */
function decideConditions(line: string, bug: string | undefined): string {
  const at = line.search(COMPARISON);
  if (at < 0) return line;
  for (const { index } of line.slice(0, at + 1).matchAll(STARTS)) {
    const condition = conditionAt(line, index);
    if (condition === undefined || condition.end <= at) continue;
    const rest = `${line.slice(0, index)}${String(decide(condition, line, bug))}${line.slice(condition.end)}`;
    if (rest !== line) return decideConditions(rest, bug);
  }
  throw new Error(`The gallery cannot decide "${line.trim()}". Write the whole condition on one line.`);
}

function conditionAt(line: string, index: number): AnyNode | undefined {
  try {
    return parseExpressionAt(line, index, { ecmaVersion: 'latest', preserveParens: true });
  } catch {
    return undefined;
  }
}

/** Evaluates the `bug === …` comparisons in an expression. Returns a boolean if that decides it, and otherwise its remaining text. */
function decide(node: AnyNode, line: string, bug: string | undefined): boolean | string {
  const text = line.slice(node.start, node.end);
  const [comparison, sign, name] = COMPARISON.exec(text) ?? [];
  if (comparison === undefined) return text;
  if (comparison === text) return (name === bug) === (sign === '=');
  const part = (inner: AnyNode): boolean | string => decide(inner, line, bug);
  if (node.type === 'ParenthesizedExpression') {
    const inner = part(node.expression);
    return typeof inner === 'string' && /\|\||&&|\?/.test(inner) ? `(${inner})` : inner;
  }
  if (node.type === 'ConditionalExpression') {
    const test = part(node.test);
    return typeof test === 'boolean' ? part(test ? node.consequent : node.alternate) : text;
  }
  if (node.type !== 'LogicalExpression' || node.operator === '??') return text;
  const settling = node.operator === '||';
  const parts = [part(node.left), part(node.right)].filter((each) => each !== !settling);
  if (parts.includes(settling)) return settling;
  return parts.length === 0 ? !settling : parts.join(` ${node.operator} `);
}

/** Replaces `if (true)` and `if (false)` with the branch that runs. */
function decideIf(lines: (string | undefined)[], place: number): void {
  const [, indent = '', value, rest = ''] = DECIDED_IF.exec(lines[place] ?? '') ?? [];
  if (value === undefined) return;
  const endOf = (first: number, inner: string): number => {
    const end = lines.findIndex((line, i) => i >= first && line && !line.startsWith(inner));
    return end < 0 ? lines.length : end;
  };
  const isBlock = rest === '{';
  const bodyEnd = isBlock || rest === '' ? endOf(place + 1, `${indent} `) : place + 1;
  const end = isBlock ? bodyEnd + 1 : bodyEnd;
  const [, otherwise] =
    lines[end]?.startsWith(`${indent}else `) === true ? (/else (.*)/.exec(lines[end]) ?? []) : [];
  if (isBlock ? lines[bodyEnd]?.trim() !== '}' : otherwise?.endsWith('{') === true)
    throw new Error(
      `The gallery cannot decide an "else" with a block, near line ${place + 1}. Use two "if".`,
    );
  const body = lines.slice(place + 1, bodyEnd).map((line) => line?.slice(2));
  lines.fill(undefined, place, otherwise === undefined ? end : end + 1);
  if (value === 'false') {
    if (otherwise !== undefined) lines[end] = indent + otherwise;
    return;
  }
  if (!isBlock && rest !== '') lines[place] = indent + rest;
  lines.splice(place + 1, body.length, ...body);
  // Remove the unreachable code after a return.
  if (/^return\b/.test(rest)) lines.fill(undefined, end, endOf(end, indent));
}
