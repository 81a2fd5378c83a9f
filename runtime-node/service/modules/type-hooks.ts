/**
 * Lets `import` load TypeScript as `tsx` does, with the same compiler. Unlike in `tsx`, a `.ts` file is always an ES module,
 * because Wavetank is one.
 *
 * The hooks return the result of `next` without awaiting it, so they serve both the synchronous `registerHooks` and the older
 * `register`.
 */

import { readFileSync } from 'node:fs';
import { fileURLToPath, pathToFileURL } from 'node:url';

import { decodeLeniently, encodingOf } from '../../adapter/support/decode-text.js';
import { compileTypes, mapComment } from './compile-types.js';
import { isInPackage, isOurs, localFileOf, TYPESCRIPT } from './local-imports.js';

interface Context {
  readonly parentURL?: string | undefined;
  readonly conditions?: readonly string[] | undefined;
  readonly importAttributes?: Readonly<Record<string, string | undefined>> | undefined;
}

/** The file path of a module that the hooks handle: a user's file, or any TypeScript file. Undefined for other modules. */
function userFileOf(url: string | undefined): string | undefined {
  if (url?.startsWith('file:') !== true) return undefined;
  const file = fileURLToPath(url);
  const isOthers = isInPackage(file) || isOurs(url);
  return isOthers && !TYPESCRIPT.test(file) ? undefined : file;
}

export function resolve<Result>(
  specifier: string,
  context: Context,
  next: (specifier: string, context: Context) => Result,
): Result {
  const parent = userFileOf(context.parentURL);
  const file = parent === undefined ? undefined : localFileOf(specifier, parent);
  if (file === undefined) return next(specifier, context);
  return next(isRequired(context) ? file : pathToFileURL(file).href, context);
}

function isRequired({ conditions = [] }: Context): boolean {
  return [...conditions].includes('require');
}

interface Loaded {
  readonly format: string;
  readonly source: string;
  readonly shortCircuit: true;
}

export function load<Result>(
  url: string,
  context: Context,
  next: (url: string, context: Context) => Result,
): Result | Loaded {
  const file = userFileOf(url);
  if (file === undefined || !/\.(?:m?[jt]s|cts|[jt]sx|json)$/.test(file)) return next(url, context);
  const bytes = readFileSync(file);
  const isJson = file.endsWith('.json');
  if (isJson ? isRequired(context) : /\.m?js$/.test(file) && encodingOf(bytes) === 'utf-8')
    return next(url, context);
  const text = decodeLeniently(bytes);
  if (isJson && context.importAttributes?.['type'] === 'json')
    return { format: 'json', source: text, shortCircuit: true };
  const isCommon = file.endsWith('.cts');
  return {
    format: isCommon ? 'commonjs' : 'module',
    source: compiled(text, file, isCommon),
    shortCircuit: true,
  };
}

function compiled(text: string, file: string, isCommon: boolean): string {
  const { code, map } = compileTypes(text, file, isCommon ? 'commonjs' : 'module');
  return `${code}\n${mapComment({ ...(JSON.parse(map) as object), sources: [pathToFileURL(file).href] })}`;
}
