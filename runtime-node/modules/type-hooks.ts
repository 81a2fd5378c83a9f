/**
 * Lets `import` take TypeScript as `tsx` does, with the same compiler. Unlike there, a `.ts` file is always an ES module, because
 * Wavetank is one.
 *
 * The hooks give what `next` gives, so they serve `registerHooks`, which waits for nothing, as well as the older `register`.
 */

import { isUtf8 } from 'node:buffer';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { fileURLToPath, pathToFileURL } from 'node:url';

import type * as Esbuild from 'esbuild';

import { isInPackage, localFileOf, sourceText, tsconfigOf, TYPESCRIPT } from './local-imports.js';

/** Wavetank's own compiled code needs no help. */
const OURS = /^file:.*\/dist\//.exec(import.meta.url)?.[0];

interface Context {
  readonly parentURL?: string | undefined;
  readonly conditions?: readonly string[] | undefined;
  readonly importAttributes?: Readonly<Record<string, string | undefined>> | undefined;
}

/** The path, if this is a file of the user's or TypeScript. */
function userFileOf(url: string | undefined): string | undefined {
  if (url?.startsWith('file:') !== true) return undefined;
  const file = fileURLToPath(url);
  const isOthers = isInPackage(file) || (OURS !== undefined && url.startsWith(OURS));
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
  if (
    isJson ? isRequired(context) : /\.m?js$/.test(file) && isUtf8(bytes) && !bytes.subarray(0, 2).includes(0)
  )
    return next(url, context);
  const text = sourceText(file, bytes);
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
  // Only here is it worth the time that it takes to load.
  const { transformSync } = createRequire(import.meta.url)('esbuild') as typeof Esbuild;
  const loader = /(?:tsx?|jsx?|json)$/.exec(file)?.[0] as Esbuild.Loader;
  try {
    return transformSync(text, {
      loader,
      format: isCommon ? 'cjs' : 'esm',
      target: `node${process.versions.node}`,
      sourcefile: pathToFileURL(file).href,
      keepNames: true,
      sourcemap: 'inline',
      sourcesContent: false,
      tsconfigRaw: {
        compilerOptions: (isInPackage(file) ? null : tsconfigOf(file))?.config.compilerOptions ?? {},
      } as Esbuild.TsconfigRaw,
    }).code;
  } catch (error) {
    const [first] = (error as Partial<Esbuild.TransformFailure>).errors ?? [];
    if (!first?.location) throw error;
    const { line, column, lineText } = first.location;
    throw new SyntaxError(`${first.text}\n${file}:${line}\n${lineText}\n${' '.repeat(column)}^`);
  }
}
