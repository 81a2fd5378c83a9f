/**
 * Lets `import` take TypeScript: types are taken out, and `./counter.js` means `counter.ts` where only that is there, as in programs that
 * are compiled.
 *
 * From 22.18 on Node takes types out itself. For older versions the same code of its makers is a package. The hooks give what `next` gives,
 * so they serve `registerHooks`, which waits for nothing, as well as the older `register`.
 */

import { existsSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { fileURLToPath } from 'node:url';

export const TYPESCRIPT = /\.m?ts$/;

interface Context {
  readonly parentURL?: string | undefined;
  readonly format?: string | null | undefined;
}

export function resolve<Result>(
  specifier: string,
  context: Context,
  next: (specifier: string, context: Context) => Result,
): Result {
  const { parentURL } = context;
  if (parentURL === undefined || !TYPESCRIPT.test(parentURL) || !/^\.{1,2}\/.*\.m?js$/.test(specifier)) {
    return next(specifier, context);
  }
  const typed = specifier.replace(/js$/, 'ts');
  const isThere = (name: string): boolean => existsSync(new URL(name, parentURL));
  return next(!isThere(specifier) && isThere(typed) ? typed : specifier, context);
}

interface Loaded {
  readonly format: string;
  readonly source?: unknown;
  readonly shortCircuit?: boolean;
}

export function load<Result>(
  url: string,
  context: Context,
  next: (url: string, context: Context) => Result,
): Result | Loaded {
  if (!url.startsWith('file:') || !TYPESCRIPT.test(url)) return next(url, context);
  // Node refuses to take types out of a package's files, such as our examples.
  if (
    'typescript' in process.features &&
    process.features.typescript !== false &&
    !url.includes('/node_modules/')
  ) {
    return next(url, { ...context, format: 'module-typescript' });
  }
  const file = fileURLToPath(url);
  return { format: 'module', source: withoutTypes(readFileSync(file, 'utf8'), file), shortCircuit: true };
}

interface Stripper {
  transformSync(
    source: string,
    options: { readonly mode: 'strip-only'; readonly module: true; readonly filename: string },
  ): { readonly code: string };
}

/** What the package throws, which is no `Error`. */
interface Problem {
  readonly code: string;
  readonly message: string;
  readonly snippet?: string;
  readonly startLine?: number;
}

function withoutTypes(source: string, filename: string): string {
  // Only here is it worth the time that it takes to load.
  const { transformSync } = createRequire(import.meta.url)('@swc/wasm-typescript') as Stripper;
  try {
    return transformSync(source, { mode: 'strip-only', module: true, filename }).code;
  } catch (error) {
    const { message, snippet = '', startLine } = error as Problem;
    throw new SyntaxError(`${message}\n${filename}:${startLine}\n${snippet.trimEnd()}`, { cause: error });
  }
}
