/**
 * Loader hooks that give each ES module of the user its part of our entries (`entry-parts.ts`). They serve both the synchronous
 * `registerHooks` and the older `register`.
 */

import { partFor, sourceOfPart } from './entry-parts.js';
import { isInPackage, isOurs } from './local-imports.js';

interface Context {
  readonly parentURL?: string | undefined;
  readonly conditions?: readonly string[] | undefined;
}

type Next<Result> = (name: string, context: Context) => Result | Promise<Result>;

interface Loaded {
  readonly format?: string | null | undefined;
  readonly source?: string | Uint8Array | null | undefined;
  readonly shortCircuit?: true;
}

/** The JavaScript of the user's modules, by URL. */
const codes = new Map<string, string>();

export function resolve<Resolved extends { readonly url: string }>(
  specifier: string,
  context: Context,
  next: Next<Resolved>,
): Resolved | Promise<Resolved> {
  const code = [...(context.conditions ?? [])].includes('require')
    ? undefined
    : codes.get(context.parentURL ?? '');
  return afterwards(next(specifier, context), (found) =>
    code !== undefined && isOurs(found.url) ? { ...found, url: partFor(found.url, code, specifier) } : found,
  );
}

export function load(url: string, context: Context, next: Next<Loaded>): Loaded | Promise<Loaded> {
  const part = isOurs(url) ? sourceOfPart(url) : undefined;
  if (part !== undefined) return { format: 'module', source: part, shortCircuit: true };
  return afterwards(next(url, context), (loaded) => {
    const { format, source } = loaded;
    if (format === 'module' && source && !isOurs(url) && !isInPackage(url))
      codes.set(url, typeof source === 'string' ? source : new TextDecoder().decode(source));
    return loaded;
  });
}

function afterwards<T>(result: T | Promise<T>, change: (value: T) => T): T | Promise<T> {
  return result instanceof Promise ? result.then(change) : change(result);
}
