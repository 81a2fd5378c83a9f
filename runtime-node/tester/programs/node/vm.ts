/** The module `vm`. Code in this context has the globals of its process. A new context gets the process's clock and random numbers. */

import vm from 'node:vm';
import { beforeWrite } from '../loader/hooks.js';
import { current } from './process.js';
import { refused, refusing, type Module } from './refusing.js';
import { wallClock } from './timers.js';

const PREPARE = `(now, random) => {
  const Plain = globalThis.Date;
  if (Math instanceof Object) Math.random = () => random();
  if (!(Plain instanceof Object)) return;
  Plain.now = () => now();
  const value = new Proxy(Plain, {
    apply: () => new Plain(now()).toString(),
    construct: (_, args, target) => Reflect.construct(Plain, args.length === 0 ? [now()] : args, target),
  });
  Plain.prototype.constructor = value;
  Object.defineProperty(globalThis, 'Date', { value, enumerable: false, writable: true, configurable: true });
}`;

function createContext(sandbox: vm.Context = {}, options?: vm.CreateContextOptions): vm.Context {
  if (typeof sandbox === 'object' && vm.isContext(sandbox)) return sandbox;
  const context = vm.createContext(sandbox, options);
  (vm.runInContext(PREPARE, context) as (...args: unknown[]) => void)(wallClock, current().random);
  return context;
}

class Script extends vm.Script {
  override runInNewContext(sandbox?: vm.Context, options?: vm.RunningScriptInNewContextOptions): unknown {
    const { contextCodeGeneration: codeGeneration, microtaskMode } = options ?? {};
    return this.runInContext(createContext(sandbox, { codeGeneration, microtaskMode }), options);
  }

  override runInThisContext(options?: vm.RunningScriptOptions): unknown {
    beforeWrite(globalThis);
    return super.runInThisContext(options);
  }
}

type Options = vm.RunningCodeInNewContextOptions | string;
const asObject = (options?: Options): object | undefined =>
  typeof options === 'string' ? undefined : options;

export function vmModule(): Module {
  return {
    ...refusing('vm', 'runInContext isContext compileFunction'),
    ...refused('vm', 'measureMemory', 'It measures the real heap.'),
    ...refused('vm', 'Module SourceTextModule SyntheticModule', 'Use import().'),
    Script,
    createContext,
    createScript: (code: string, options?: Options) => new Script(code, options),
    runInNewContext: (code: string, sandbox?: vm.Context, options?: Options) =>
      new Script(code, options).runInNewContext(sandbox, asObject(options)),
    runInThisContext: (code: string, options?: Options) =>
      new Script(code, options).runInThisContext(asObject(options)),
  };
}
