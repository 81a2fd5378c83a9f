/**
 * Decides whether a package that asks for an addon can do without it. That has to be known before the addon fails to load,
 * because a failed package cannot be evaluated again. So this reads the code around each call on the stack: a package has a
 * fallback if it catches the error and throws no other one afterwards.
 */

import { parse, type AnyNode, type Program } from 'acorn';
import { outside } from '../node/process.js';
import { originalColumn } from './edits.js';
import { pathOf } from './names.js';
import type { Source } from './sources.js';

export interface LoadedFiles {
  readonly loaded: ReadonlyMap<string, Source>;
  textOf(path: string): string;
}

/** How the function around a call handles an error from it. */
export interface Handling {
  readonly catches: boolean;
  /** The function has an uncaught `throw` after the call. */
  readonly throwsLater: boolean;
}

const handlings = new WeakMap<Source, Map<string, Handling>>();

/** @param outermost the file of a package whose evaluation has led to the call. Frames outside it are ignored. */
export function hasFallback(files: LoadedFiles, outermost: string): boolean {
  const sites = outside(callSites).map((site) => ({ site, path: pathOf(site.getFileName() ?? '') }));
  let caughtIn: string | undefined;
  for (const { site, path } of sites.slice(0, sites.findLastIndex((each) => each.path === outermost) + 1)) {
    if (caughtIn !== undefined && path !== caughtIn) return true;
    const source = files.loaded.get(path);
    if (source === undefined) continue;
    const { catches, throwsLater } = handlingAt(files, path, source, site);
    if (catches) caughtIn = path;
    if (throwsLater) caughtIn = undefined;
  }
  return caughtIn !== undefined;
}

/** The current call stack. It must be called outside the simulated process. */
export function callSites(): readonly NodeJS.CallSite[] {
  const { prepareStackTrace, stackTraceLimit } = Error as {
    prepareStackTrace?: unknown;
    stackTraceLimit: number;
  };
  Object.assign(Error, { prepareStackTrace: (_: Error, sites: unknown) => sites, stackTraceLimit: Infinity });
  try {
    return new Error().stack as unknown as NodeJS.CallSite[];
  } finally {
    Object.assign(Error, { prepareStackTrace, stackTraceLimit });
  }
}

function handlingAt(files: LoadedFiles, path: string, source: Source, site: NodeJS.CallSite): Handling {
  const line = site.getLineNumber() ?? 1;
  const column = originalColumn(source.unit.insertions, line, (site.getColumnNumber() ?? 1) - 1);
  const known = handlings.get(source) ?? new Map<string, Handling>();
  handlings.set(source, known);
  const key = `${line}:${column}`;
  if (!known.has(key)) {
    const text = files.textOf(path);
    known.set(
      key,
      outside(() => handlingIn(text, line, column)),
    );
  }
  return known.get(key) as Handling;
}

/** @param line counts from 1, and the column from 0. */
export function handlingIn(text: string, line: number, column: number): Handling {
  const program = /\bcatch\b/.test(text) ? parsed(text) : undefined;
  if (program === undefined) return { catches: false, throwsLater: false };
  const breaks = [...text.matchAll(/\r\n?|[\n\u2028\u2029]/g)];
  const before = breaks[line - 2];
  const place = (before === undefined ? 0 : before.index + before[0].length) + column;
  const holds = (node: AnyNode): boolean => node.start <= place && place < node.end;
  let owner: AnyNode = program;
  let catches = false;
  for (let node: AnyNode | undefined = program; node !== undefined; node = childrenOf(node).find(holds)) {
    if (isFunction(node)) [owner, catches] = [node, false];
    // A `.catch` handles the error of a call that returns a promise.
    if (node.type === 'MemberExpression' && text.slice(node.property.start, node.property.end) === 'catch')
      catches = true;
    if (node.type === 'TryStatement' && node.handler && holds(node.block)) {
      if (text.slice(node.handler.start, node.handler.end).includes('ERR_DLOPEN_FAILED'))
        return { catches: true, throwsLater: false };
      catches = true;
    }
  }
  return { catches, throwsLater: childrenOf(owner).some((child) => throwsAfter(child, place)) };
}

function throwsAfter(node: AnyNode, place: number): boolean {
  if (node.end <= place || isFunction(node)) return false;
  if (node.type === 'ThrowStatement') return true;
  const caught = node.type === 'TryStatement' && node.handler ? node.block : undefined;
  return childrenOf(node).some((child) => child !== caught && throwsAfter(child, place));
}

const isFunction = (node: AnyNode): boolean => node.type.includes('Function');

function childrenOf(node: AnyNode): readonly AnyNode[] {
  return Object.values(node)
    .flat()
    .filter((value): value is AnyNode => typeof (value as Partial<AnyNode> | null)?.type === 'string');
}

function parsed(text: string): Program | undefined {
  for (const sourceType of ['commonjs', 'module'] as const) {
    try {
      return parse(text, { ecmaVersion: 'latest', sourceType });
    } catch {
      continue;
    }
  }
  return undefined;
}
