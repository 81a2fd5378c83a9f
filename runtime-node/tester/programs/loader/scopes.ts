/** Finds the names that the parts of a syntax tree declare. */

import type { AnyNode } from 'acorn';

type Part = AnyNode | null | undefined;

export function forEachChild(node: AnyNode, visit: (child: AnyNode) => void): void {
  for (const key in node) {
    const value = (node as unknown as Record<string, Part | Part[]>)[key];
    if (typeof value !== 'object' || value === null) continue;
    if (Array.isArray(value)) {
      for (const child of value) if (child) visit(child);
    } else if (typeof value.type === 'string') visit(value);
  }
}

/** The names of a declaration or of a pattern. */
export function namesOf(node: Part): readonly string[] {
  if (!node) return [];
  if (node.type === 'Identifier') return [node.name];
  if (node.type === 'VariableDeclaration') return node.declarations.flatMap(({ id }) => namesOf(id));
  if (node.type === 'FunctionDeclaration' || node.type === 'ClassDeclaration') return namesOf(node.id);
  if (node.type === 'ExportNamedDeclaration') return namesOf(node.declaration);
  if (node.type === 'ObjectPattern') return node.properties.flatMap(namesOf);
  if (node.type === 'ArrayPattern') return node.elements.flatMap(namesOf);
  if (node.type === 'Property') return namesOf(node.value);
  if (node.type === 'RestElement') return namesOf(node.argument);
  return node.type === 'AssignmentPattern' ? namesOf(node.left) : [];
}

export function isFunction(node: Part): node is Extract<AnyNode, { params: unknown }> {
  return node !== undefined && node !== null && 'params' in node;
}

/** The names that `var` declares in a body, at any depth. */
function hoistedIn(node: AnyNode, names: string[] = []): readonly string[] {
  forEachChild(node, (child) => {
    if (child.type === 'VariableDeclaration' && child.kind === 'var') names.push(...namesOf(child));
    else if (/Statement$|^SwitchCase|^CatchClause/.test(child.type)) hoistedIn(child, names);
  });
  return names;
}

function declaredBy(node: AnyNode, parent: Part): readonly string[] {
  if (isFunction(node))
    return [node.type === 'FunctionExpression' ? node.id : null, ...node.params].flatMap(namesOf);
  if (node.type === 'Program' || node.type === 'StaticBlock' || node.type === 'BlockStatement') {
    const isBody = node.type !== 'BlockStatement' || isFunction(parent);
    return [...node.body.flatMap(namesOf), ...(isBody ? hoistedIn(node) : [])];
  }
  if (node.type === 'ClassExpression') return namesOf(node.id);
  if (node.type === 'CatchClause') return namesOf(node.param);
  if (node.type === 'SwitchCase' && parent?.type === 'SwitchStatement')
    return parent.cases.flatMap(({ consequent }) => consequent.flatMap(namesOf));
  const head =
    node.type === 'ForStatement'
      ? node.init
      : node.type === 'ForInStatement' || node.type === 'ForOfStatement'
        ? node.left
        : null;
  return head?.type === 'VariableDeclaration' ? namesOf(head) : [];
}

export class Scopes {
  /** The ancestors of the node that is being visited, from the root. */
  readonly path: AnyNode[] = [];
  readonly #names: (ReadonlySet<string> | undefined)[] = [];

  enter(node: AnyNode): void {
    this.#names[this.path.push(node) - 1] = undefined;
  }

  leave(): void {
    this.path.pop();
  }

  /** False for a global and for an import. */
  declares(name: string): boolean {
    const { path } = this;
    return path.some((node, at) => (this.#names[at] ??= new Set(declaredBy(node, path[at - 1]))).has(name));
  }
}
