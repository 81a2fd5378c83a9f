/** Detects code within a check that loses its result, so that the check cannot fail. */

import type { AnyNode, Function as FunctionNode } from 'acorn';
import { mayBeText } from './lost-report.js';
import { TESTS_ITEMS } from './source-reads.js';
import { isFunction, nameOf, nodesIn, textOf } from './syntax.js';

const MAKES_ARRAY = ['filter', 'map', 'flatMap'];

/** Returns the advice for the first such place. */
export function lostResultOf(code: FunctionNode): string | undefined {
  const nodes = nodesIn(code as AnyNode);
  const called = new Set(nodes.flatMap((node) => (node.type === 'CallExpression' ? [node.callee] : [])));
  return nodes
    .map((node) => ofCallback(node) ?? (called.has(node as never) ? undefined : ofArrayField(node)))
    .find((advice) => advice !== undefined);
}

function methodOf(node: AnyNode): string {
  return (
    (node.type === 'CallExpression' && node.callee.type === 'MemberExpression' && nameOf(node.callee)) || ''
  );
}

function ofCallback(node: AnyNode): string | undefined {
  const [callback] = node.type === 'CallExpression' ? node.arguments : [];
  if (callback === undefined || !isFunction(callback)) return undefined;
  const { body } = callback;
  const method = methodOf(node);
  const results =
    body.type === 'BlockStatement'
      ? nodesIn(body, isFunction).flatMap((each) =>
          each.type === 'ReturnStatement' && each.argument ? [each.argument] : [],
        )
      : [body];
  if (method === 'every' && results.some(mayBeText))
    return 'returns a text from the function of `every`, which takes it as true. Return the text from the check itself, or return false';
  if (body.type !== 'BlockStatement') return undefined;
  if (TESTS_ITEMS.includes(method) && results.length === 0)
    return `gives \`${method}\` a function that returns nothing. Add \`return\`, or remove the braces`;
  return method === 'forEach' && results.some(isComplaint)
    ? 'returns its result from the function of `forEach`, which drops it. Use `for … of` or `every`'
    : undefined;
}

function isComplaint(node: AnyNode): boolean {
  return (
    node.type === 'TemplateLiteral' ||
    textOf(node) !== undefined ||
    (node.type === 'Literal' && node.value === false)
  );
}

function ofArrayField(node: AnyNode): string | undefined {
  if (node.type !== 'MemberExpression' || node.computed) return undefined;
  const [method, name] = [methodOf(node.object), nameOf(node) ?? ''];
  return MAKES_ARRAY.includes(method) && !(name in Array.prototype)
    ? `reads "${name}" of the result of \`${method}\`, but an array has no such field. Its size is \`length\``
    : undefined;
}
