/** The syntax tree of a function, from its source. */

import { parse, type AnyNode, type Function as FunctionNode } from 'acorn';

const LONGEST_SOURCE = 20_000;

/** Parses a function's source. Undefined for a native, bound or very long function, and for source that does not parse alone. */
export function parseFunction(source: string): FunctionNode | undefined {
  if (source.length > LONGEST_SOURCE) return undefined;
  // The source of a method is not an expression, so it is also tried inside an object.
  for (const text of [`(${source})`, `({${source}})`])
    try {
      const program = parse(text, { ecmaVersion: 'latest', checkPrivateFields: false });
      return nodesIn(program).find(isFunction);
    } catch (error) {
      if (!(error instanceof SyntaxError)) throw error;
    }
  return undefined;
}

export function isFunction(node: AnyNode | undefined): node is AnyNode & FunctionNode {
  return node?.type.includes('Function') === true;
}

export function childrenOf(node: AnyNode): readonly AnyNode[] {
  return Object.values(node)
    .flat()
    .filter((part): part is AnyNode => typeof (part as Partial<AnyNode> | null)?.type === 'string');
}

/** The node and all below it, each before its children. It does not look into those that `isLeaf` accepts. */
export function nodesIn(node: AnyNode, isLeaf?: (node: AnyNode) => boolean): readonly AnyNode[] {
  return isLeaf?.(node) === true
    ? [node]
    : [node, ...childrenOf(node).flatMap((child) => nodesIn(child, isLeaf))];
}

export function textOf(node: AnyNode | null | undefined): string | undefined {
  return node?.type === 'Literal' && typeof node.value === 'string' ? node.value : undefined;
}

/** `b` of `a.b`, and `a` of `a`. */
export function nameOf(node: AnyNode): string | undefined {
  if (node.type === 'MemberExpression') return node.computed ? undefined : nameOf(node.property);
  return node.type === 'Identifier' ? node.name : undefined;
}
