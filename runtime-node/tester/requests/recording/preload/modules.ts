/** Lists the modules that the code under test has loaded. Node, Jest and Vitest each keep their own. */

import { createRequire } from 'node:module';
import vm from 'node:vm';

export interface Loaded {
  readonly filename: string;
  readonly exports: unknown;
  readonly children?: readonly Loaded[];
}

type Modules = ReadonlyMap<string, { readonly exports?: unknown; readonly file?: string }>;

/** Vitest has the first field up to version 3. */
interface VitestWorker {
  readonly moduleCache?: Modules;
  readonly evaluatedModules?: { readonly idToModuleMap: Modules };
}

/** Before version 30, Jest's script for a module gives an object with the module's function under this key. */
const JEST_KEY = 'Object.<anonymous>';

const isOwn = ({ filename }: Loaded): boolean => !filename.includes('node_modules');

/** Returns a function that gives the project's modules in a sandbox, and the packages that they import. */
export function watchModules(): (globals: object) => readonly Loaded[] {
  const ofJest = new WeakMap<object, Loaded[]>();
  const watched = (run: object, context: object): object =>
    new Proxy(run as () => unknown, {
      apply(target, self, args: (Partial<Loaded> | undefined)[]): unknown {
        if (!ofJest.has(context)) ofJest.set(context, []);
        if (typeof args[0]?.filename === 'string') ofJest.get(context)?.push(args[0] as Loaded);
        return Reflect.apply(target, self, args);
      },
    });
  const { compileFunction } = vm;
  vm.compileFunction = (code, names, options) => {
    const made = compileFunction(code, names, options);
    return options?.parsingContext && names?.[0] === 'module'
      ? (watched(made, options.parsingContext) as typeof made)
      : made;
  };
  const runInContext = Reflect.get(vm.Script.prototype, 'runInContext');
  vm.Script.prototype.runInContext = function (context, options): unknown {
    const result = runInContext.call(this, context, options) as Partial<Record<string, object>> | undefined;
    if (result?.[JEST_KEY] !== undefined) result[JEST_KEY] = watched(result[JEST_KEY], context);
    return result;
  };
  return (globals) => {
    const vitest = Reflect.get(globals, '__vitest_worker__') as VitestWorker | undefined;
    const ofVitest = [...(vitest?.evaluatedModules?.idToModuleMap ?? vitest?.moduleCache ?? [])].map(
      ([id, { file = id, exports }]) => ({ filename: file.replace(/^mock:/, ''), exports }),
    );
    const all =
      ofJest.get(globals) ??
      (Object.values(createRequire(process.execPath).cache) as Partial<Loaded>[]).filter(
        (each): each is Loaded => typeof each.filename === 'string',
      );
    const own = all.filter(isOwn);
    // The importers of a package are unknown if they are ES modules.
    const imported = all.filter((each) => Reflect.get(each, 'parent') === undefined);
    return [
      ...new Set([...own.flatMap(({ children = [] }) => children), ...own, ...imported, ...ofVitest]),
    ].sort((a, b) => Number(isOwn(a)) - Number(isOwn(b)));
  };
}
