/** What a name in a syntax tree does. In all functions, `parents` has the nearest first. */

import type { AnyNode } from 'acorn';

/** How other code gets at a function. */
export interface Binding {
  /** The names under which other code can call it. */
  readonly names: readonly string[];
  /** The variable of the object that it is a member of. */
  readonly holder: string | undefined;
  /** Set if the code around it hands it on, so that it can be called without a name. */
  readonly isHandedOn: boolean;
}

/** A text counts too, as in `handlers['store']`. */
export function nameOf(node: AnyNode | null | undefined): string | undefined {
  if (node?.type === 'Identifier' || node?.type === 'PrivateIdentifier') return node.name;
  return node?.type === 'Literal' && typeof node.value === 'string' ? node.value : undefined;
}

export function isCallee(node: AnyNode, [parent, ...above]: readonly AnyNode[]): boolean {
  if (parent?.type === 'MemberExpression' && parent.property === node) return isCallee(parent, above);
  return (parent?.type === 'CallExpression' || parent?.type === 'NewExpression') && parent.callee === node;
}

/** The name that an assignment gives. `module.exports` is none, because each importer chooses its own. */
function assignedName(target: AnyNode): string | undefined {
  if (target.type !== 'MemberExpression') return nameOf(target);
  return target.computed || nameOf(target.property) === 'exports' ? undefined : nameOf(target.property);
}

/** Whether a function is still known only by this name afterwards. Another name, as in `import { a as b }`, makes it a use. */
export function onlyDeclares(node: AnyNode, [parent, second, third]: readonly AnyNode[]): boolean {
  const name = nameOf(node);
  switch (parent?.type) {
    case 'ImportSpecifier':
      return nameOf(parent.imported) === nameOf(parent.local);
    case 'ExportSpecifier':
      return nameOf(parent.exported) === nameOf(parent.local);
    case 'ImportDeclaration':
      return true;
    case 'FunctionDeclaration':
    case 'FunctionExpression':
    case 'ClassDeclaration':
    case 'VariableDeclarator':
      return parent.id === node;
    case 'MethodDefinition':
    case 'PropertyDefinition':
      return parent.key === node && !parent.computed;
    case 'Property': {
      const isSame = nameOf(parent.key) === nameOf(parent.value);
      if (second?.type === 'ObjectPattern') return isSame;
      const isExported = third?.type === 'AssignmentExpression' && assignedName(third.left) === undefined;
      return isSame ? isExported || third?.type === 'ReturnStatement' : parent.key === node;
    }
    case 'MemberExpression':
      return second?.type === 'AssignmentExpression' && second.left === parent && parent.property === node;
    case 'AssignmentExpression':
      return assignedName(parent.left) === name;
    default:
      return false;
  }
}

export function bindingOf(node: AnyNode, parents: readonly AnyNode[]): Binding {
  const [parent, second, third] = parents;
  const given = parent && givenName(parent, third);
  const own = 'id' in node ? nameOf(node.id) : undefined;
  const isMember = parent?.type === 'Property';
  const holder =
    isMember && third !== undefined && third.type === 'VariableDeclarator' ? nameOf(third.id) : undefined;
  const isKept =
    third?.type === 'ReturnStatement' || third?.type === 'AssignmentExpression' || holder !== undefined;
  const isDeclared = node.type === 'FunctionDeclaration' && parent?.type !== 'ExportDefaultDeclaration';
  return {
    names: [...new Set([given ?? [], own ?? []].flat())],
    holder,
    isHandedOn: !isDeclared && (given === undefined || (second?.type === 'ObjectExpression' && !isKept)),
  };
}

function givenName(parent: AnyNode, owner: AnyNode | undefined): string | undefined {
  switch (parent.type) {
    case 'VariableDeclarator':
      return nameOf(parent.id);
    case 'AssignmentExpression':
      return assignedName(parent.left);
    case 'MethodDefinition':
    case 'PropertyDefinition':
    case 'Property':
      if ('kind' in parent && parent.kind === 'constructor')
        return owner?.type === 'ClassDeclaration' ? nameOf(owner.id) : undefined;
      return parent.computed ? undefined : nameOf(parent.key);
    default:
      return undefined;
  }
}
