/**
 * Finds, from its source, which fields of its arguments a function reads. It follows values through variables, destructuring,
 * loops and the methods of collections. It loses track of a value that goes anywhere else, so it may miss a read.
 */

import type { AnyNode, CallExpression, Function as FunctionNode } from 'acorn';
import { childrenOf, isFunction, nameOf, nodesIn, textOf } from './syntax.js';

/** The index of an argument, followed by field names or the steps `ITEMS` and `VALUES`. */
export type Path = readonly string[];
/** The items that `for … of` yields. */
export const ITEMS = '*';
/** The path segment that stands for all values of a collection or an object. */
export const VALUES = '+';

export interface SourceRead {
  readonly path: Path;
  /**
   * How the value is used. `guarded`: the function expects that it may be missing. `listed`: it is indexed, or goes to `Object.values`
   * or the like. `number`: it is compared or computed with.
   */
  readonly uses: Set<'number' | 'guarded' | 'listed'>;
  /** The strings that the field is compared with. */
  readonly texts: Set<string>;
}

/** A precondition of a check: the check passes trivially whenever the field at `path` is falsy, or differs from `text`. */
export interface Premise {
  readonly path: Path;
  readonly text?: string;
}

type Value =
  | { readonly type: 'Path'; readonly path: Path }
  | { readonly type: 'List'; readonly item: Value }
  | { readonly type: 'Entry'; readonly value: Value }
  | undefined;
type Scope = Map<string, Value>;
type Use = Parameters<SourceRead['uses']['add']>[0];

const MAX_READS = 64;
const GIVES_LIST = ['filter', 'slice', 'sort', 'toSorted', 'reverse', 'toReversed', 'values'];
const GIVES_ITEM = ['find', 'findLast', 'at', 'get'];
export const TESTS_ITEMS: readonly string[] = ['filter', 'find', 'findLast', 'findIndex', 'some', 'every'];

export function readsOf(code: FunctionNode): { reads: readonly SourceRead[]; premises: readonly Premise[] } {
  const reads = new Map<string, SourceRead>();
  const values = new Map<AnyNode, Value>();
  const nodes = nodesIn(code as AnyNode);
  /** Variables and fields that the function changes, or asks for with `in`. */
  const unsteady = new Set(
    nodes.flatMap((node) => {
      if (node.type === 'AssignmentExpression')
        return nodesIn(node.left, ({ type }) => type === 'MemberExpression').map(nameOf);
      return node.type === 'BinaryExpression' && node.operator === 'in' ? [textOf(node.left)] : [];
    }),
  );

  function use(value: Value, how?: Use, text?: string): Value {
    if (value?.type !== 'Path') return value;
    const key = value.path.join(' ');
    const read = reads.get(key) ?? { path: value.path, uses: new Set(), texts: new Set() };
    reads.set(key, read);
    if (how !== undefined) read.uses.add(how);
    if (text !== undefined) read.texts.add(text);
    return value;
  }

  const fieldOf = (value: Value, name: string): Value =>
    value?.type === 'Path' ? use(below(value, name), unsteady.has(name) ? 'guarded' : undefined) : undefined;

  function bind(pattern: AnyNode | null, value: Value, scope: Scope): void {
    if (pattern?.type === 'Identifier')
      scope.set(pattern.name, unsteady.has(pattern.name) ? undefined : value);
    else if (pattern?.type === 'AssignmentPattern') bind(pattern.left, use(value, 'guarded'), scope);
    else if (pattern?.type === 'RestElement') bind(pattern.argument, undefined, scope);
    else if (pattern?.type === 'ArrayPattern')
      pattern.elements.forEach((each, place) => bind(each, placeOf(value, place), scope));
    else if (pattern?.type === 'ObjectPattern')
      for (const part of pattern.properties) {
        const name = part.type === 'Property' && !part.computed ? nameOf(part.key) : undefined;
        bind(
          part.type === 'Property' ? part.value : part,
          name === undefined ? undefined : fieldOf(value, name),
          scope,
        );
      }
  }

  /** Returns the result of a function with at most one `return`. */
  function apply({ params, body }: FunctionNode, given: readonly Value[], outer: Scope): Value {
    const scope = new Map(outer);
    params.forEach((param, place) => bind(param, given[place], scope));
    visit(body, scope);
    const result = resultOf(body);
    return result && values.get(result);
  }

  function call({ callee, arguments: given }: CallExpression, scope: Scope): Value {
    const method = nameOf(callee) ?? '';
    const [first, ...others] = given;
    const owner = callee.type === 'MemberExpression' ? callee.object : undefined;
    const global = owner?.type === 'Identifier' && !scope.has(owner.name) ? `${owner.name}.${method}` : '';
    if (first !== undefined && /^Object\.(keys|values|entries)$/.test(global)) {
      const item = below(use(visit(first, scope), 'listed'), VALUES);
      return method === 'keys'
        ? undefined
        : listOf(method === 'values' ? item : { type: 'Entry', value: item });
    }
    if (first !== undefined && others.length === 0 && global === 'Array.from')
      return listOf(below(visit(first, scope), ITEMS));
    const target = visit(owner ?? callee, scope);
    if (callee.type === 'MemberExpression' && callee.optional) use(target, 'guarded');
    const item = owner && below(target, VALUES);
    const [result] = given.map((each) => {
      if (!isFunction(each)) return void visit(each, scope);
      if (method === 'reduce') return apply(each, [undefined, item], scope);
      if (/^(sort|toSorted)$/.test(method)) return apply(each, [item, item], scope);
      if (TESTS_ITEMS.includes(method)) return apply(each, [item], scope);
      return apply(each, /^(map|flatMap|forEach)$/.test(method) ? [item] : [], scope);
    });
    // In place of the functions `states` and `fake`, the inspector gets the lists of their results.
    if (owner === undefined) return below(target, ITEMS);
    if (method === 'states' || method === 'fake') return below(below(target, method), ITEMS);
    if (method === 'map') return listOf(result);
    if (method === 'flatMap') return listOf(below(result, ITEMS));
    if (method === 'entries') return listOf({ type: 'Entry', value: item });
    if (GIVES_LIST.includes(method)) return listOf(item);
    return GIVES_ITEM.includes(method) ? item : undefined;
  }

  function compare(operator: string, value: Value, other: AnyNode): void {
    const text = textOf(other);
    const isNothing =
      nameOf(other) === 'undefined' ||
      (other.type === 'Literal' && other.raw === 'null') ||
      (other.type === 'UnaryExpression' && other.operator === 'void');
    if (/^([<>]=?|[-*/%])$/.test(operator)) use(value, 'number');
    else if (operator === 'instanceof' || (/^[!=]==?$/.test(operator) && isNothing)) use(value, 'guarded');
    else if (/^[!=]==?$/.test(operator) && text !== undefined) use(value, undefined, text);
  }

  function visit(node: AnyNode, scope: Scope): Value {
    const value = isFunction(node) ? void apply(node, [], scope) : evaluate(node, scope);
    values.set(node, value);
    return value;
  }

  function evaluate(node: AnyNode, scope: Scope): Value {
    if (node.type === 'Identifier') return scope.get(node.name);
    if (node.type === 'ChainExpression') return visit(node.expression, scope);
    if (node.type === 'CallExpression') return call(node, scope);
    if (node.type === 'MemberExpression') {
      const owner = use(visit(node.object, scope), node.optional ? 'guarded' : undefined);
      if (!node.computed) return fieldOf(owner, nameOf(node) ?? '');
      visit(node.property, scope);
      // A symbol may name a method of a Map.
      if (node.property.type !== 'MemberExpression' || nameOf(node.property.object) !== 'Symbol')
        use(owner, 'listed');
      const key = textOf(node.property);
      if (key === undefined) return below(owner, VALUES);
      return /^\w+$/.test(key) ? use(fieldOf(owner, key), 'guarded') : undefined;
    }
    if (node.type === 'LogicalExpression') {
      const left = use(visit(node.left, scope), node.operator === '??' ? 'guarded' : undefined);
      visit(node.right, scope);
      return node.operator === '??' ? left : undefined;
    }
    if (
      node.type === 'ArrayExpression' &&
      node.elements.length === 1 &&
      node.elements[0]?.type === 'SpreadElement'
    )
      return listOf(below(visit(node.elements[0].argument, scope), ITEMS));
    if (node.type === 'VariableDeclarator')
      bind(node.id, node.init ? visit(node.init, scope) : undefined, scope);
    else if (node.type === 'ForOfStatement' || node.type === 'ForInStatement') {
      const inner = new Map(scope);
      const all = visit(node.right, scope);
      const item = node.type === 'ForOfStatement' ? below(all, ITEMS) : void use(all, 'listed');
      bind(
        node.left.type === 'VariableDeclaration' ? (node.left.declarations[0]?.id ?? null) : node.left,
        item,
        inner,
      );
      visit(node.body, inner);
    } else {
      const inner = /^(BlockStatement|ForStatement|CatchClause)$/.test(node.type) ? new Map(scope) : scope;
      if (node.type === 'CatchClause') bind(node.param ?? null, undefined, inner);
      for (const child of childrenOf(node)) visit(child, inner);
      noteUses(node);
    }
    return undefined;
  }

  function noteUses(node: AnyNode): void {
    if (node.type === 'BinaryExpression') {
      compare(node.operator, values.get(node.left), node.right);
      compare(node.operator, values.get(node.right), node.left);
    } else if (node.type === 'UnaryExpression' && node.operator === 'typeof')
      use(values.get(node.argument), 'guarded');
    else if (node.type === 'SwitchStatement')
      for (const { test } of node.cases) if (test) compare('===', values.get(node.discriminant), test);
  }

  function premiseOf([node, isTrue]: Alternative): readonly Premise[] {
    const isUnequal = node.type === 'BinaryExpression' && node.operator.startsWith(isTrue ? '!=' : '==');
    const text = isUnequal ? textOf(node.right) : undefined;
    const value = values.get(isUnequal ? node.left : node);
    if (value?.type !== 'Path' || value.path.includes(VALUES)) return [];
    if (text !== undefined) return [{ path: value.path, text }];
    return isUnequal || isTrue ? [] : [{ path: value.path }];
  }

  apply(
    code,
    code.params.map((_, place) => ({ type: 'Path', path: [String(place)] })),
    new Map(),
  );
  const result = resultOf(code.body);
  const alternatives = result === undefined ? [] : alternativesOf(result, true);
  return {
    reads: [...reads.values()].slice(0, MAX_READS),
    premises: alternatives.length < 2 ? [] : alternatives.flatMap(premiseOf).slice(0, MAX_READS),
  };
}

type Alternative = readonly [node: AnyNode, isTrue: boolean];

/**
 * The subexpressions that each suffice to give the expression this truth value. The message in `holds || 'what is wrong'` does
 * not count.
 */
function alternativesOf(node: AnyNode, isTrue: boolean): readonly Alternative[] {
  if (node.type === 'UnaryExpression' && node.operator === '!') return alternativesOf(node.argument, !isTrue);
  if (node.type === 'LogicalExpression' && node.operator === (isTrue ? '||' : '&&'))
    return [node.left, node.right].flatMap((side) => alternativesOf(side, isTrue));
  const isText =
    /Literal$/.test(node.type) ||
    (node.type === 'BinaryExpression' && node.operator === '+') ||
    (isTrue &&
      node.type === 'CallExpression' &&
      !/^(some|every|includes|has|is\w+)$/.test(nameOf(node.callee) ?? ''));
  return isText ? [] : [[node, isTrue]];
}

function resultOf(body: AnyNode): AnyNode | undefined {
  if (body.type !== 'BlockStatement') return body;
  const returns = nodesIn(body, isFunction).filter((node) => node.type === 'ReturnStatement');
  return returns.length === 1 ? (returns[0]?.argument ?? undefined) : undefined;
}

function below(value: Value, step: string): Value {
  if (value?.type === 'Path') return { type: 'Path', path: [...value.path, step] };
  return value?.type === 'List' && (step === ITEMS || step === VALUES) ? value.item : undefined;
}

function placeOf(value: Value, place: number): Value {
  if (value?.type === 'Entry') return place === 1 ? value.value : undefined;
  return below(value, value?.type === 'List' ? ITEMS : String(place));
}

function listOf(item: Value): Value {
  return { type: 'List', item };
}
