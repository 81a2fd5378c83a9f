/** The modules that an ES module can import: another ES module, or a module of another kind. */

import type { Binding } from './context.js';

export interface Importable {
  binding(name: string): Binding | undefined;
  names(): readonly string[];
  namespace(): object;
  /** Only the first call runs the module. It returns a promise if a top-level await is involved. */
  evaluate(): Promise<unknown> | undefined;
}

type Exporter = Pick<Importable, 'names' | 'binding'>;

/** A namespace that can still get more names. */
export function openNamespaceOf(module: Exporter, more: PropertyDescriptorMap = {}): object {
  const namespace = Object.create(null, { ...more, [Symbol.toStringTag]: { value: 'Module' } }) as object;
  addExports(namespace, module);
  return namespace;
}

export function addExports(namespace: object, module: Exporter): void {
  for (const name of module.names().toSorted()) {
    const get = name in namespace ? undefined : module.binding(name);
    if (get !== undefined) Reflect.defineProperty(namespace, name, { get, enumerable: true });
  }
}

/** From Node 23 on, the namespace of CommonJS has this second name for `default`. */
const WHOLE = parseInt(process.versions.node) >= 23 ? ['module.exports'] : [];

type Exports = Record<string, unknown> | null | undefined;

/**
 * A CommonJS, JSON or built-in module, as an ES module imports it. By Node's rules the exports are copied once. By the rules of
 * compiled code (`compiled`) they are read at each use, and `default` is the `default` export if the module was compiled too.
 */
export class ForeignModule implements Importable {
  #exports: Exports;
  #isLoaded = false;
  #namespace: object | undefined;
  readonly #copies = new Map<string, { value: unknown }>();

  constructor(
    readonly load: () => unknown,
    readonly rules: 'node' | 'builtin' | 'compiled' | 'json',
    readonly lacksInterop = false,
  ) {}

  binding(name: string): Binding {
    const isCompiled = this.rules === 'compiled';
    if (name === 'default' || name === WHOLE[0])
      return () => (isCompiled && this.#exports?.['__esModule'] ? this.#exports[name] : this.#exports);
    if (isCompiled) return () => this.#exports?.[name];
    const copy = this.#copies.get(name) ?? { value: this.#exports?.[name] };
    this.#copies.set(name, copy);
    return () => copy.value;
  }

  names(): readonly string[] {
    const exports = this.#exports;
    if (this.rules === 'json' || Object(exports) !== exports) return ['default'];
    if (this.rules === 'compiled' && exports?.['__esModule'] === true) return Object.keys(exports);
    const hidden = this.rules === 'node' && exports?.['__esModule'] === true ? ['__esModule'] : [];
    return [
      ...new Set([
        'default',
        ...hidden,
        ...(this.rules === 'node' ? WHOLE : []),
        ...Object.keys(exports ?? {}),
      ]),
    ];
  }

  namespace(): object {
    const namespace = this.#namespace ?? this.#newNamespace();
    if (this.#isLoaded) this.#namespace = namespace;
    return namespace;
  }

  /** The namespace reads each export lazily, because a getter may load more modules. */
  #newNamespace(): object {
    const exports: unknown = this.#exports;
    const isWhole =
      typeof exports === 'function' ? this.lacksInterop : this.rules === 'compiled' && isInstance(exports);
    if (isWhole) return withDefault(exports as object, this.binding('default'));
    const binding = (name: string): Binding =>
      name === 'default' || name === WHOLE[0] ? this.binding(name) : () => this.#exports?.[name];
    return Object.preventExtensions(openNamespaceOf({ names: () => this.names(), binding }));
  }

  evaluate(): undefined {
    if (this.#isLoaded) return;
    this.#exports = this.load() as Exports;
    this.#isLoaded = true;
    this.refresh();
  }

  refresh(): void {
    for (const [name, copy] of this.#copies) copy.value = this.#exports?.[name];
  }
}

function isInstance(value: unknown): boolean {
  const prototype = typeof value === 'object' && value !== null ? Reflect.getPrototypeOf(value) : null;
  return prototype !== null && Reflect.getPrototypeOf(prototype) !== null;
}

/**
 * The exported function or instance itself, as `tsc` imports it, with the member `default` that `tsx` adds. A project's settings
 * do not tell which of the two runs it.
 */
function withDefault(exports: object, getDefault: Binding): object {
  return new Proxy(exports, {
    has: (_, name) => name === 'default' || name in exports,
    get(_, name, receiver: object) {
      if (name === 'default' && !Object.hasOwn(exports, name)) return getDefault();
      if (typeof exports === 'function') return Reflect.get(exports, name, receiver) as unknown;
      const value: unknown = Reflect.get(exports, name);
      if (typeof value !== 'function' || name === 'constructor' || Object.hasOwn(exports, name)) return value;
      // A method cannot reach private fields through a proxy.
      return new Proxy(value, {
        apply: (method, self: unknown, args): unknown =>
          Reflect.apply(method, self === receiver ? exports : self, args),
      });
    },
  });
}
