/** The built-in module `module`. */

import RealModule from 'node:module';
import { refusing } from '../node/refusing.js';
import { moduleAt, requireOf } from './commonjs.js';
import type { Loader } from './loader.js';
import { codedError, pathOf } from './names.js';
import type { ModuleClass } from './registry.js';

const COMPILE_CACHE_IS_DISABLED = 3;

export function moduleApi(loader: Loader): ModuleClass {
  const { Module, process } = loader;
  const nothing = (): void => undefined;
  const ignoreHooks = (call: string): void =>
    process.notify({
      type: 'Warning',
      text: `the hooks of module.${call} do not run. Hooks on require do, and the option \`replace\` of the program changes what an import gives.`,
    });
  const members = {
    Module,
    builtinModules: [...RealModule.builtinModules],
    globalPaths: [],
    wrapper: ['(function (exports, require, module, __filename, __dirname) { ', '\n});'],
    wrap: (text: string): string => members.wrapper.join(text),
    _pathCache: {},
    _initPaths: nothing,
    _preloadModules: (names: readonly string[]) => names.forEach((name) => Module._load(name, undefined)),
    createRequire(from: string | URL) {
      const path = pathOf(from);
      if (path.startsWith('/')) return requireOf(loader, moduleAt(loader, path.replace(/\/$/, '/noop.js')));
      throw codedError(
        'ERR_INVALID_ARG_VALUE',
        `The argument 'filename' must be a file URL or an absolute path. Received '${path}'`,
        TypeError,
      );
    },
    runMain: (path = (loader.builtin('process') as NodeJS.Process).argv[1] ?? '') =>
      void loader.runMain(path),
    syncBuiltinESMExports: () => loader.esModules.refreshBuiltins(),
    register: () => ignoreHooks('register'),
    registerHooks: () => (ignoreHooks('registerHooks'), { deregister: nothing }),
    findPackageJSON(name: string | URL, base: string | URL = loader.top) {
      const start = /^[./]/.test(pathOf(name))
        ? pathOf(new URL(name, `file://${pathOf(base)}`))
        : loader.resolve(String(name), pathOf(base), 'import');
      const folders = Module._nodeModulePaths(start).map((folder) => `${folder}/..`);
      return Module._findPath('package.json', folders) || undefined;
    },
    findSourceMap: nothing,
    getSourceMapsSupport: () => ({ enabled: false, nodeModules: false, generatedCode: false }),
    setSourceMapsSupport: nothing,
    enableCompileCache: () => ({ status: COMPILE_CACHE_IS_DISABLED }),
    flushCompileCache: nothing,
    getCompileCacheDir: nothing,
  };
  return Object.assign(
    Module,
    refusing('module', 'isBuiltin SourceMap stripTypeScriptTypes'),
    Object.fromEntries(Object.entries(members).filter(([name]) => name in RealModule)),
  );
}
