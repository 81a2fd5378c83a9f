/** Finds the functions that differ between two versions of a file. Comments, types and layout do not count. */

import { SourceMap, type SourceMapPayload } from 'node:module';
import { resolve } from 'node:path';
import { parse, type AnyNode, type Position } from 'acorn';
import { compileTypes } from '../../../../modules/compile-types.js';
import { isFunction } from '../../../programs/loader/scopes.js';

/** A function, or a whole file. */
export interface Unit {
  readonly first: number;
  readonly last: number;
  /** Its syntax without that of its inner functions. */
  readonly syntax: string;
  readonly inner: readonly Unit[];
  /** Set if it is not async and has a branch, so that some of its calls may make no promise. The tour does not see those. */
  readonly mayPassUnseen: boolean;
}

const BRANCH = /^(If|Switch|For|While|Conditional|Logical|Chain)/;

/**
 * For each change, the functions around it in the new version, the innermost first. A change outside functions has none.
 *
 * @throws SyntaxError
 */
export function changedFunctions(path: string, before: string, after: string): readonly (readonly Unit[])[] {
  const changes = (old: Unit | undefined, now: Unit): readonly (readonly Unit[])[] =>
    old?.syntax === now.syntax
      ? now.inner.flatMap((each, place) => changes(old.inner[place], each).map((units) => [...units, each]))
      : [[]];
  return changes(unitOfFile(path, before), unitOfFile(path, after));
}

/** Whether a line belongs to the function itself, and not to an inner one. */
export function isOwnLine({ first, last, inner }: Unit, line: number): boolean {
  return (
    line === first ||
    (line > first && line <= last && !inner.some((each) => line >= each.first && line <= each.last))
  );
}

function unitOfFile(path: string, text: string): Unit {
  const compiled = /\.[cm]?js$/.test(path) ? undefined : compileTypes(text, resolve(path), 'either');
  const map = compiled && new SourceMap(JSON.parse(compiled.map) as SourceMapPayload);
  function lineOf({ line, column }: Position, back = 0): number {
    const entry = map?.findEntry(line - 1, column - back) ?? { originalLine: line - 1 };
    return 'originalLine' in entry ? Number(entry.originalLine) + 1 : 0;
  }
  function unitOf(node: AnyNode): Unit {
    const inner: Unit[] = [];
    let hasBranch = false;
    const syntax = JSON.stringify(node, (key, value: unknown) => {
      if (key === 'start' || key === 'end' || key === 'loc' || typeof value === 'bigint') return undefined;
      hasBranch ||= key === 'type' && BRANCH.test(String(value));
      return typeof value === 'object' && value !== node && isFunction(value as AnyNode)
        ? inner.push(unitOf(value as AnyNode))
        : value;
    });
    const { start, end } = node.loc as NonNullable<AnyNode['loc']>;
    const isAsync = 'async' in node && node.async && !node.generator;
    return {
      first: lineOf(start),
      last: lineOf(end, 1),
      syntax,
      inner,
      mayPassUnseen: hasBranch && !isAsync,
    };
  }
  return unitOf(
    parse(compiled?.code ?? text, { ecmaVersion: 'latest', sourceType: 'module', locations: true }),
  );
}
