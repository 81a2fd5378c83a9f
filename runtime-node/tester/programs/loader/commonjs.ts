/**
 * `require`, and the class `Module` of a process. Tracing, alias and compiler packages replace its undocumented members, so each step of
 * `require` goes through them as it does in Node.
 */

import { isBuiltin } from 'node:module';
import { posix } from 'node:path';
import { Context } from './context.js';
import type { CommonModule, ModuleClass, Parent, Registry, ResolveOptions } from './registry.js';
import { codedError } from './names.js';

export function createModuleClass(loader: Registry): ModuleClass {
  const Module = function Module(this: CommonModule, id = '', parent?: Parent) {
    this.id = id;
    this.path = posix.dirname(id);
    this.exports = {};
    this.filename = null;
    this.loaded = false;
    this.children = [];
    this.parent = parent;
    (parent as Partial<CommonModule> | undefined)?.children?.push(this);
  } as unknown as ModuleClass;

  const methods: Partial<CommonModule> & ThisType<CommonModule> = {
    get paths() {
      return (this.paths = Module._nodeModulePaths(this.path ?? '/'));
    },
    set paths(value) {
      Object.defineProperty(this, 'paths', { value, writable: true, enumerable: true, configurable: true });
    },
    require(name) {
      if (typeof name !== 'string')
        throw codedError('ERR_INVALID_ARG_TYPE', 'The "id" argument must be of type string', TypeError);
      if (name === '')
        throw codedError('ERR_INVALID_ARG_VALUE', "The argument 'id' must be a non-empty string", TypeError);
      return Module._load(name, this, false);
    },
    load(filename) {
      this.filename = filename;
      (Module._extensions[posix.extname(filename)] ?? Module._extensions['.js'])?.(this, filename);
      loader.mocks?.patch(filename, () => this.exports);
      this.loaded = true;
    },
    _compile(text, filename) {
      const source = loader.sourceOf(filename, text);
      if (source.unit.shape !== undefined) return loader.esModules.require(this, filename, source);
      const evaluate = source.unit.bind(new Context(loader, filename));
      return loader.addons.around(filename, () =>
        evaluate.apply(this.exports, argumentsFor(loader, this, filename)),
      );
    },
  };
  Object.defineProperties(Module.prototype, Object.getOwnPropertyDescriptors(methods));

  Module._cache = Object.create(null) as ModuleClass['_cache'];
  Module._extensions = {
    '.js': (module, filename) => void module._compile(loader.textOf(filename), filename),
    '.json'(module, filename) {
      try {
        module.exports = loader.sources.jsonOf(filename, loader.textOf(filename));
      } catch (error) {
        (error as Error).message = `${filename}: ${(error as Error).message}`;
        throw error;
      }
    },
    '.node': (module, filename) => loader.addons.open(module, filename, module.parent?.filename ?? ''),
  };

  Module._load = (name, parent, isMain = false) => {
    const filename = name.startsWith('node:')
      ? loader.resolve(name, parent?.filename ?? loader.top, 'require')
      : isMain
        ? name
        : Module._resolveFilename(name, parent, isMain);
    const known = Module._cache[filename];
    if (known !== undefined) return known.exports;
    if (!filename.startsWith('/') && isBuiltin(filename)) return loader.builtin(filename);
    const module = (Module._cache[filename] = new Module(filename, parent));
    if (isMain) makeMain(loader, module);
    try {
      module.load(filename);
    } finally {
      if (!module.loaded) Reflect.deleteProperty(Module._cache, filename);
    }
    return module.exports;
  };

  Module._resolveFilename = (name, parent, _isMain, options) => {
    const from = parent?.filename ?? loader.top;
    const places = options?.paths?.map((folder) => posix.resolve(loader.process.cwd, folder, '[paths]')) ?? [
      from,
    ];
    for (const place of places) {
      const found = loader.find(name, place, 'require');
      if (typeof found === 'string') return found;
    }
    // The program may have added search folders or file extensions.
    const folders = Module._resolveLookupPaths(name, parent)?.filter(
      (folder) => !folder.endsWith('/node_modules'),
    );
    return (
      (options?.paths === undefined && Module._findPath(name, folders)) ||
      loader.resolve(name, places[0] ?? from, 'require')
    );
  };

  Module._findPath = (name, folders) => {
    for (const folder of name.startsWith('/') ? [''] : (folders ?? [])) {
      for (const ending of ['', ...Object.keys(Module._extensions)]) {
        const found = loader.find(
          posix.resolve(loader.process.cwd, folder, name) + ending,
          loader.top,
          'require',
        );
        if (typeof found === 'string') return found;
      }
    }
    return false;
  };

  Module._resolveLookupPaths = (name, parent) => {
    if (isBuiltin(name)) return null;
    if (name.startsWith('.')) return [posix.dirname(parent?.filename ?? loader.top)];
    const { NODE_PATH = '' } = (loader.builtin('process') as NodeJS.Process).env;
    return [...(parent?.paths ?? []), ...NODE_PATH.split(':').filter(Boolean)];
  };

  Module._nodeModulePaths = (folder) => {
    const parts = posix.resolve(loader.process.cwd, folder).replace(/\/$/, '').split('/');
    return parts
      .flatMap((part, at) =>
        part === 'node_modules' ? [] : [`${parts.slice(0, at + 1).join('/')}/node_modules`],
      )
      .reverse();
  };

  return Module;
}

export function makeMain(loader: Registry, module: CommonModule): void {
  module.id = '.';
  loader.mainModule = (loader.builtin('process') as { mainModule: unknown }).mainModule = module;
}

/** Creates a module that is not in the cache. */
export function moduleAt(loader: Registry, filename: string): CommonModule {
  const module = new loader.Module(filename);
  module.filename = filename;
  return module;
}

export function requireOf(
  { Module, mainModule }: Registry,
  module: CommonModule,
): (name: unknown) => unknown {
  function require(name: unknown): unknown {
    return module.require(name);
  }
  function resolve(name: string, options?: ResolveOptions): string {
    return Module._resolveFilename(name, module, false, options);
  }
  resolve.paths = (name: string) => Module._resolveLookupPaths(name, module);
  require.resolve = resolve;
  require.main = mainModule;
  require.extensions = Module._extensions;
  require.cache = Module._cache;
  return require;
}

/** The values of `COMMONJS_NAMES`. */
export function argumentsFor(loader: Registry, module: CommonModule, filename: string): unknown[] {
  return [module.exports, requireOf(loader, module), module, filename, posix.dirname(filename)];
}
