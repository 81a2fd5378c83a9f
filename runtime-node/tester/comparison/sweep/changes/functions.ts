/** The functions of a file, the names that they use, and those that differ between two versions. Comments, types and layout do not count. */

import { SourceMap, type SourceMapPayload } from 'node:module';
import { resolve } from 'node:path';
import { parse, type AnyNode, type Position } from 'acorn';
import { compileTypes } from '../../../../service/modules/compile-types.js';
import { forEachChild, isFunction } from '../../../programs/loader/scopes.js';
import { bindingOf, isCallee, nameOf, onlyDeclares, type Binding } from './names.js';

/** A function, or a whole file. */
export interface Unit extends Binding {
  readonly first: number;
  readonly last: number;
  /** Its syntax without that of its inner functions. */
  readonly syntax: string;
  readonly inner: readonly Unit[];
  /** Set if it is not async and has a branch, so that some of its calls may make no promise. The tour does not see those. */
  readonly mayPassUnseen: boolean;
  /** The words of the statement in which it stands, in lower case. */
  readonly statement: ReadonlySet<string>;
  /** The names in its own code, except where they are only declared, imported or exported. */
  readonly uses: readonly Use[];
}

export interface Use {
  readonly name: string;
  readonly isCall: boolean;
  readonly statement: ReadonlySet<string>;
}

/** A function and those around it, the innermost first, without the file. */
export type Chain = readonly Unit[];

/** The name in a call such as `table[key]()`, which can mean any function. */
export const COMPUTED = '[]';

const STATEMENT = /(Statement|Declaration)$/;
const BRANCH = /^(If|Switch|For|While|Conditional|Logical|Chain)/;

/**
 * For each change, the functions around it in the new version, the innermost first. A change outside functions has none.
 *
 * @throws SyntaxError
 */
export function changedFunctions(path: string, before: string, after: string): readonly Chain[] {
  const changes = (old: Unit | undefined, now: Unit): readonly Chain[] =>
    old?.syntax === now.syntax
      ? now.inner.flatMap((each, place) => changes(old.inner[place], each).map((units) => [...units, each]))
      : [[]];
  return changes(unitOfFile(path, before), unitOfFile(path, after));
}

/** Each use of a name in a file or a function, with the functions around it. */
export function usesIn({ uses, inner }: Unit, name: string): readonly (Use & { readonly chain: Chain })[] {
  return [
    ...uses.filter((use) => use.name === name).map((use) => ({ ...use, chain: [] })),
    ...inner.flatMap((each) => usesIn(each, name).map((use) => ({ ...use, chain: [...use.chain, each] }))),
  ];
}

/** Whether a line belongs to the function itself, and not to an inner one. */
export function isOwnLine({ first, last, inner }: Unit, line: number): boolean {
  return (
    line === first ||
    (line > first && line <= last && !inner.some((each) => line >= each.first && line <= each.last))
  );
}

/** @throws SyntaxError */
export function unitOfFile(path: string, text: string): Unit {
  const compiled = /\.[cm]?js$/.test(path) ? undefined : compileTypes(text, resolve(path), 'either');
  const map = compiled && new SourceMap(JSON.parse(compiled.map) as SourceMapPayload);
  function lineOf({ line, column }: Position, back = 0): number {
    const entry = map?.findEntry(line - 1, column - back) ?? { originalLine: line - 1 };
    return 'originalLine' in entry ? Number(entry.originalLine) + 1 : 0;
  }
  function unitOf(node: AnyNode, around: readonly AnyNode[], statement: ReadonlySet<string>): Unit {
    const inner: Unit[] = [];
    const uses: Use[] = [];
    function visit(child: AnyNode, parents: readonly AnyNode[], outer: Set<string>): void {
      // The compiler keeps the name of each function with `__name(function, 'name')`.
      if (child.type === 'CallExpression' && nameOf(child.callee) === '__name')
        return isFunction(child.arguments[0] as AnyNode)
          ? visit(child.arguments[0] as AnyNode, parents, outer)
          : undefined;
      const words = STATEMENT.test(child.type) ? new Set<string>() : outer;
      const name = nameOf(child);
      const id = child.type === 'FunctionDeclaration' ? child.id?.name : undefined;
      for (const word of (name ?? id)?.toLowerCase().split(/\W+/) ?? []) words.add(word);
      if (isFunction(child)) return void inner.push(unitOf(child, parents, words));
      const isCall = isCallee(child, parents);
      if (name !== undefined && !onlyDeclares(child, parents)) uses.push({ name, isCall, statement: words });
      if (child.type === 'MemberExpression' && child.computed && isCall)
        uses.push({ name: COMPUTED, isCall, statement: words });
      forEachChild(child, (each) => visit(each, [child, ...parents], words));
    }
    forEachChild(node, (each) => visit(each, [node], new Set()));
    let hasBranch = false;
    const syntax = JSON.stringify(node, (key, value: unknown) => {
      if (key === 'start' || key === 'end' || key === 'loc' || typeof value === 'bigint') return undefined;
      hasBranch ||= key === 'type' && BRANCH.test(String(value));
      return typeof value === 'object' && value !== node && isFunction(value as AnyNode) ? 'function' : value;
    });
    const { start, end } = node.loc as NonNullable<AnyNode['loc']>;
    const isAsync = 'async' in node && node.async && !node.generator;
    return {
      first: lineOf(start),
      last: lineOf(end, 1),
      syntax,
      inner,
      mayPassUnseen: hasBranch && !isAsync,
      ...bindingOf(node, around),
      statement,
      uses,
    };
  }
  return unitOf(
    parse(compiled?.code ?? text, { ecmaVersion: 'latest', sourceType: 'module', locations: true }),
    [],
    new Set(),
  );
}
