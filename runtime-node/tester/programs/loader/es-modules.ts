/** The ES modules of a process. As in the standard, a graph is first loaded, then linked, and then evaluated. */

import { Context } from './context.js';
import { EsModule } from './es-module.js';
import { ForeignModule, type Importable } from './importable.js';
import type { CommonModule, Registry } from './registry.js';
import { codedError, pathOf } from './names.js';
import type { Source } from './sources.js';

export class EsModules {
  readonly #known = new Map<string, Importable>();
  /** The modules that are loaded and not yet linked, by their keys. */
  readonly #fresh = new Map<string, EsModule>();

  constructor(readonly loader: Registry) {}

  /** Implements `import()`. A new file takes a trip through the event loop, as in Node. */
  async import(specifier: string | URL, parent: string): Promise<unknown> {
    const { size } = this.#known;
    const module = this.#linked(() => this.#request(String(specifier), parent));
    await (this.#known.size > size
      ? new Promise<void>((resolve) => this.loader.process.post(resolve))
      : undefined);
    await module.evaluate();
    return module.namespace();
  }

  async evaluate(path: string): Promise<void> {
    const module = this.#linked(() => this.#at(path, ''));
    // Wait one promise job, because an async generator reaches its first `yield` only then.
    await Promise.resolve();
    await module.evaluate();
  }

  /** Returns a promise only for a graph with a top-level await. */
  evaluateAtOnce(path: string): Promise<void> | undefined {
    const module = this.#linked(() => this.#at(path, '')) as EsModule;
    return module.isAsync(new Set()) ? this.evaluate(path) : void module.evaluate();
  }

  require(into: CommonModule, path: string, source: Source): void {
    const module = this.#linked(() => this.#at(path, '', source, into)) as EsModule;
    if (module.isAsync(new Set()))
      throw codedError(
        'ERR_REQUIRE_ASYNC_MODULE',
        `require() cannot be used on an ESM graph with top-level await. Use import() for ${path}`,
      );
    const hasOwnExports =
      module.common !== undefined && module.names().length === 0 && !module.hasForeignStars();
    const isMarked = source.importsByRequire || module.binding('default') !== undefined;
    if (!hasOwnExports)
      into.exports = isMarked
        ? module.namespaceWith({ __esModule: { value: true, enumerable: !source.importsByRequire } })
        : module.namespace();
    void module.evaluate();
    into.exports = hasOwnExports
      ? module.common.exports
      : module.shape.exports.has('module.exports')
        ? module.binding('module.exports')?.()
        : into.exports;
  }

  /** For `module.syncBuiltinESMExports`. */
  refreshBuiltins(): void {
    for (const [key, module] of this.#known)
      if (!key.startsWith('/') && module instanceof ForeignModule) module.refresh();
  }

  #linked(load: () => Importable): Importable {
    try {
      const root = load();
      for (const module of this.#fresh.values())
        module.dependencies = module.shape.requests.map((name) => this.#dependency(name, module));
      for (const module of this.#fresh.values()) module.link();
      return root;
    } catch (error) {
      for (const key of this.#fresh.keys()) this.#known.delete(key);
      throw error;
    } finally {
      this.#fresh.clear();
    }
  }

  #dependency(specifier: string, { path, source, common }: EsModule): Importable {
    const { loader } = this;
    if (!source.importsByRequire || /^(file|data):/.test(specifier)) return this.#request(specifier, path);
    const found = loader.find(specifier, path, 'require');
    if (typeof found === 'string' && loader.isEsModule(found)) return this.#at(found, '');
    if (typeof found !== 'string' && found.code !== 'MODULE_NOT_FOUND') return this.#request(specifier, path);
    return new ForeignModule(() => common?.require(specifier), 'compiled', source.lacksInterop);
  }

  #request(specifier: string, parent: string): Importable {
    if (specifier.startsWith('data:')) return this.#at(specifier, '');
    const [, name = specifier, query = ''] = /^((?:[./]|file:)[^?#]*)([?#].*)$/.exec(specifier) ?? [];
    return this.#at(this.loader.resolve(pathOf(name), parent, 'import'), query);
  }

  #at(path: string, query: string, source?: Source, common?: CommonModule): Importable {
    const { loader } = this;
    const key = path + query;
    let module = this.#known.get(key);
    if (module !== undefined) return module;
    const shared = loader.sources.sharedAt(path);
    if (shared !== undefined) module = new ForeignModule(() => shared, 'compiled');
    else if (source === undefined && !loader.isEsModule(path))
      module = new ForeignModule(
        () => (/^[./]/.test(path) ? loader.Module._load(path, undefined) : loader.builtin(path)),
        path.endsWith('.json') ? 'json' : path.startsWith('/') ? 'node' : 'builtin',
      );
    else {
      const fresh = new EsModule(new Context(loader, path, query), source ?? loader.sourceOf(path), common);
      this.#fresh.set(key, (module = fresh));
    }
    this.#known.set(key, module);
    return module;
  }
}
