/**
 * Detects a method of the user's `watch` checker that finds a mistake, but has no way to report it. A method that only collects
 * or prints is fine.
 */

import type { AnyNode, Function as FunctionNode } from 'acorn';
import { isFunction, nameOf, nodesIn, textOf } from './syntax.js';

/** Detects a check that cannot report a failure, because it lacks a `return` or catches its own assertion. Returns the advice. */
export function lostReportOf({ body }: FunctionNode): string | undefined {
  if (body.type !== 'BlockStatement') return undefined;
  const own = nodesIn(body, isFunction);
  if (own.some((node) => node.type === 'ReturnStatement' && node.argument)) return undefined;
  if (
    own.some((node) => node.type === 'ExpressionStatement' && !node.directive && mayBeText(node.expression))
  )
    return 'makes a text, but does not return it. Add `return`';
  const tried = own.flatMap((node) => (node.type === 'TryStatement' && node.handler ? [node.block] : []));
  const isCaught = (node: AnyNode): boolean => tried.some((block) => block === node);
  const caught = tried.flatMap((block) => nodesIn(block));
  return caught.some(isAssertion) && !nodesIn(body, isCaught).some(mayTell)
    ? 'catches its own assertion, so it reports nothing. Remove the `try`, or return a text from the `catch`'
    : undefined;
}

export function mayBeText(node: AnyNode): boolean {
  if (node.type === 'ConditionalExpression') return mayBeText(node.consequent) || mayBeText(node.alternate);
  if (node.type === 'LogicalExpression') return mayBeText(node.right);
  return node.type === 'TemplateLiteral' || textOf(node) !== undefined;
}

function isAssertion(node: AnyNode): boolean {
  if (node.type !== 'CallExpression') return node.type === 'ThrowStatement';
  return nodesIn(node.callee).some((part) => /assert|expect/i.test(nameOf(part) ?? ''));
}

/** Whether the node could report a mistake: it may throw, or store something for another check. */
function mayTell(node: AnyNode): boolean {
  if (node.type !== 'CallExpression') return /^(Throw|Assignment|Update)/.test(node.type);
  return node.callee.type !== 'MemberExpression' || nameOf(node.callee.object) !== 'console';
}
