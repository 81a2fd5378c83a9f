/** One ES module in one process. */

import { argumentsFor, makeMain, moduleAt } from './commonjs.js';
import type { Binding, Context } from './context.js';
import { addExports, ForeignModule, openNamespaceOf, type Importable } from './importable.js';
import type { Imported, ModuleShape } from './module-syntax.js';
import type { CommonModule } from './registry.js';
import type { Source } from './sources.js';

export class EsModule implements Importable {
  readonly path: string;
  readonly shape: ModuleShape;
  /** Set for a file whose package.json has no `type`. Such a file can use `require` and `module` too. */
  readonly common: CommonModule | undefined;
  dependencies: readonly Importable[] = [];
  readonly #body: Generator | AsyncGenerator;
  #outcome: (() => Promise<unknown> | undefined) | undefined;
  #namespace: object | undefined;
  /** The namespaces that still lack names of `export *` from CommonJS. Undefined once the dependencies have run. */
  #incomplete: object[] | undefined = [];
  #stars: readonly Importable[] | undefined;

  constructor(
    readonly context: Context,
    readonly source: Source,
    common: CommonModule | undefined,
  ) {
    const { loader, path } = context;
    this.path = path;
    this.shape = source.unit.shape as ModuleShape;
    this.common = source.format === 'module' ? undefined : (common ?? moduleAt(loader, path));
    if (this.common !== undefined && path === loader.main) makeMain(loader, this.common);
    const body = source.unit.bind(context)(
      ...(this.common === undefined ? [] : argumentsFor(loader, this.common, path)),
    );
    this.#body = (body as () => Generator)();
    void this.#body.next();
  }

  link(): void {
    const bindings: Binding[] = [];
    for (const [local, imported] of this.shape.imports) {
      const binding = this.#imported(imported);
      if (binding === undefined && !this.source.importsByRequire && !this.source.mayBeType(local)) {
        const request = this.shape.requests[imported.request];
        throw new SyntaxError(
          `The requested module '${request}' does not provide an export named '${imported.name}'\n    at ${this.path}`,
        );
      }
      bindings.push(binding ?? (() => undefined));
    }
    this.context.setImports?.(bindings);
  }

  binding(name: string): Binding | undefined {
    const known = this.#declared(name);
    if (known !== undefined) return this.context.loader.mocks?.binding(this.path, name, known) ?? known;
    const { common } = this;
    if (common !== undefined && this.shape.exports.size + this.shape.stars.length === 0)
      return () => (name === 'default' ? common.exports : (common.exports as Record<string, unknown>)[name]);
    // The export names of a CommonJS module are known only after its evaluation.
    const foreign = name === 'default' ? [] : this.#starred().filter((each) => each instanceof ForeignModule);
    let found: Binding | undefined;
    return foreign.length === 0
      ? undefined
      : () => (found ??= foreign.find((each) => each.names().includes(name))?.binding(name))?.();
  }

  names(): readonly string[] {
    const more = this.#starred()
      .flatMap((each) => (each instanceof EsModule ? [...each.shape.exports.keys()] : each.names()))
      .filter((name) => name !== 'default');
    return [...new Set([...this.shape.exports.keys(), ...more])];
  }

  namespace(): object {
    return (this.#namespace ??= this.namespaceWith({}));
  }

  namespaceWith(more: PropertyDescriptorMap): object {
    const namespace = openNamespaceOf(this, more);
    if (this.#incomplete === undefined || !this.hasForeignStars()) return Object.preventExtensions(namespace);
    this.#incomplete.push(namespace);
    return namespace;
  }

  hasForeignStars(): boolean {
    return this.#starred().some((each) => each instanceof ForeignModule);
  }

  isAsync(seen: Set<Importable>): boolean {
    if (seen.has(this)) return false;
    seen.add(this);
    return (
      this.source.unit.hasTopLevelAwait ||
      this.dependencies.some((each) => each instanceof EsModule && each.isAsync(seen))
    );
  }

  evaluate(): Promise<unknown> | undefined {
    if (this.#outcome !== undefined) return this.#outcome();
    let pending: Promise<unknown> | undefined;
    this.#outcome = () => pending;
    const run = (): Promise<unknown> | undefined => {
      const { addons, mocks } = this.context.loader;
      const step = addons.around(this.path, () => this.#body.next());
      const patch = (): undefined => void mocks?.patch(this.path, () => this.namespace());
      if (!this.source.unit.hasTopLevelAwait) return patch();
      return mocks === undefined ? (step as Promise<unknown>) : (step as Promise<unknown>).then(patch);
    };
    try {
      const waits = this.#evaluateDependencies();
      return (pending = waits.length === 0 ? run() : Promise.all(waits).then(run));
    } catch (error) {
      this.#outcome = () => {
        throw error;
      };
      throw error;
    }
  }

  #evaluateDependencies(): readonly Promise<unknown>[] {
    const waits: Promise<unknown>[] = [];
    for (const dependency of this.dependencies) {
      const wait = dependency.evaluate();
      if (wait !== undefined) waits.push(wait);
      // In a cycle, the next dependency reads the exports of this one from the namespace.
      for (const namespace of this.#incomplete ?? []) addExports(namespace, this);
    }
    for (const namespace of this.#incomplete ?? []) Object.preventExtensions(namespace);
    this.#incomplete = undefined;
    return waits;
  }

  /** After `tsc`, an export that a cycle reads too early is undefined. Decorator metadata reads exports in this way. */
  #own(index: number): Binding | undefined {
    const binding = this.context.bindings[index];
    if (binding === undefined || !this.source.importsByRequire) return binding;
    return () => {
      try {
        return binding();
      } catch {
        return undefined;
      }
    };
  }

  #imported({ request, name }: Imported): Binding | undefined {
    const module = this.dependencies[request] as Importable;
    return name === undefined ? () => module.namespace() : module.binding(name);
  }

  #declared(name: string): Binding | undefined {
    const own = this.shape.exports.get(name);
    if (own !== undefined) return typeof own === 'number' ? this.#own(own) : this.#imported(own);
    if (name === 'default') return undefined;
    const owner = this.#starred().find((each) => each instanceof EsModule && each.shape.exports.has(name));
    return owner?.binding(name);
  }

  /** The modules that `export *` leads to, directly or not. */
  #starred(): readonly Importable[] {
    if (this.#stars !== undefined) return this.#stars;
    const found = new Set<Importable>([this]);
    for (const each of found)
      if (each instanceof EsModule)
        for (const request of each.shape.stars) found.add(each.dependencies[request] as Importable);
    return (this.#stars = [...found].slice(1));
  }
}
