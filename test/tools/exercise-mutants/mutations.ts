/** Makes the mutants of a compiled solution. Each lacks one guard, sync or reset, or has one shifted comparison. */

import { parse, type AnyNode } from 'acorn';

export interface Mutant {
  /** The function, the old text and the new one. It stays the same when other lines change. */
  readonly name: string;
  readonly code: string;
}

type Edit = readonly [node: AnyNode, text: string];
type TextOf = (node: AnyNode) => string;

const SHIFTS: Readonly<Record<string, readonly string[]>> = {
  '<': ['<='],
  '<=': ['<'],
  '>': ['>='],
  '>=': ['>'],
  '===': ['<=', '>='],
  '!==': ['<', '>'],
};
const SENDS = /\b(?:sendToNode|reply)$/;
const RESETS = /(?:Timer|\bafter|\baskLater|\.delete|\.deleteProperty|\.clear|\.shift)$/;
/** The gallery's switches for its bugs, which are off in a reference. */
const SWITCH = /^bug === /;
const MAX_NAMED_CHARS = 70;

export function mutantsOf(code: string): readonly Mutant[] {
  const textOf: TextOf = ({ start, end }) => code.slice(start, end);
  const inShort = (text: string): string => text.replace(/\s+/g, ' ').slice(0, MAX_NAMED_CHARS);
  const mutants = new Map<string, string>();
  const visit = (node: AnyNode, owner: string): void => {
    if (node.type === 'ConditionalExpression' && SWITCH.test(textOf(node)))
      return visit(node.alternate, owner);
    if (SWITCH.test(textOf(node.type === 'IfStatement' ? node.test : node))) return;
    for (const [kind, editsOf] of Object.entries({ guard, sync, reset, shift })) {
      for (const [old, text] of editsOf(node, textOf)) {
        if (SWITCH.test(textOf(old))) continue;
        let name = `${kind} in ${owner}: ${inShort(textOf(old))}`;
        if (kind === 'guard' || kind === 'shift') name += ` → ${inShort(text)}`;
        while (mutants.has(name)) name += ' (next)';
        mutants.set(name, code.slice(0, old.start) + text + code.slice(old.end));
      }
    }
    const named =
      node.type === 'FunctionDeclaration' ? node.id : node.type === 'Property' && node.method && node.key;
    for (const child of Object.values(node).flat() as readonly (Partial<AnyNode> | null)[])
      if (typeof child?.type === 'string') visit(child as AnyNode, named ? textOf(named) : owner);
  };
  visit(parse(code, { ecmaVersion: 'latest', sourceType: 'module' }), 'the module');
  return [...mutants].map(([name, mutated]) => ({ name, code: mutated }));
}

function guard(node: AnyNode, textOf: TextOf): readonly Edit[] {
  if (node.type === 'IfStatement') {
    const leaves = node.consequent.type === 'ReturnStatement' || node.consequent.type === 'ContinueStatement';
    return [[node.test, String(!leaves)]];
  }
  if (node.type === 'ConditionalExpression') return ['true', 'false'].map((text) => [node.test, text]);
  if (node.type === 'LogicalExpression' && node.operator !== '??')
    return [node.left, node.right].map((side) => [side, String(node.operator === '&&')]);
  if (node.type !== 'CallExpression') return [];
  const callee = textOf(node.callee);
  if (/^Math\.(?:min|max)$/.test(callee))
    return node.arguments.flatMap((each): Edit[] =>
      each.type === 'SpreadElement' ? [] : [[node, `(${textOf(each)})`]],
    );
  return callee.endsWith('.filter') ? node.arguments.map((each) => [each, '() => true']) : [];
}

function sync(node: AnyNode, textOf: TextOf): readonly Edit[] {
  if (node.type === 'CallExpression' && SENDS.test(textOf(node.callee)))
    return [[node, `${textOf(node).slice(0, -1)}, 'now')`]];
  if (textOf(node) === 'durable: true') return [[node, 'durable: false']];
  const value = node.type === 'Property' ? node.value : node.type === 'VariableDeclarator' && node.init;
  if (!value || !textOf(node).startsWith('durableFields')) return [];
  const list = value.type === 'ConditionalExpression' ? value.alternate : value;
  return list.type === 'ArrayExpression' ? list.elements.map((field) => [field as AnyNode, '...[]']) : [];
}

/** Any plain assignment counts as a reset. */
function reset(node: AnyNode, textOf: TextOf): readonly Edit[] {
  const isReset =
    (node.type === 'AssignmentExpression' && node.operator === '=') ||
    (node.type === 'CallExpression' && RESETS.test(textOf(node.callee)));
  return isReset ? [[node, 'undefined']] : [];
}

function shift(node: AnyNode, textOf: TextOf): readonly Edit[] {
  if (node.type !== 'BinaryExpression' || /^(?:'|undefined$|null$)/.test(textOf(node.right))) return [];
  // The text of a node lacks its parentheses.
  const [left, right] = [node.left, node.right].map((side) =>
    side.type === 'LogicalExpression' ? `(${textOf(side)})` : textOf(side),
  );
  return (SHIFTS[node.operator] ?? []).map((operator) => [node, `${left} ${operator} ${right}`]);
}
