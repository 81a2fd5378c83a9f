/** The object that a translated file sees as `__wavetank`. */

import { posix } from 'node:path';
import type { Registry } from './registry.js';
import { urlOf } from './names.js';

/** Returns the current value of an export. */
export type Binding = () => unknown;

export class Context {
  /** The bindings that an ES module declares itself. */
  bindings: readonly Binding[] = [];
  setImports: ((bindings: readonly Binding[]) => void) | undefined;
  #meta: object | undefined;

  /** @param query the end of the module's URL, from "?" or "#" on. */
  constructor(
    readonly loader: Registry,
    readonly path: string,
    readonly query: string = '',
  ) {}

  declare(bindings: readonly Binding[], setImports: Context['setImports']): void {
    this.bindings = bindings;
    this.setImports = setImports;
  }

  import(specifier: string | URL): Promise<unknown> {
    return this.loader.esModules.import(specifier, this.path);
  }

  /** Rewrites `import()` in a text that is passed to `eval` or `Function`. */
  code(text: unknown): unknown {
    if (typeof text !== 'string' || !text.includes('import(')) return text;
    return text.replace(
      /(?<=^|return |await |=> ?|[(=;] ?)import\(/g,
      () => `__wavetank.at(${JSON.stringify(this.path)}).import(`,
    );
  }

  at(path: string): Context {
    return new Context(this.loader, path);
  }

  get meta(): object {
    const { loader, path } = this;
    if (this.#meta !== undefined) return this.#meta;
    const url = path.startsWith('/') ? urlOf(path) + this.query : path;
    function resolve(specifier: string): string {
      const isUrl =
        /^[./]|^\w+:/.test(specifier) && typeof loader.find(specifier, path, 'import') !== 'string';
      if (isUrl || specifier.endsWith('/')) return new URL(specifier, url).href;
      const found = loader.resolve(specifier, path, 'import');
      return found.startsWith('/') ? urlOf(found) : found.replace(/^(node:)?/, 'node:');
    }
    return (this.#meta = {
      __proto__: null,
      dirname: posix.dirname(path),
      filename: path,
      main: path === loader.main,
      resolve,
      url,
    });
  }
}
