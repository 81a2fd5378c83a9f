/** Evaluates one of Node's modules for a process, from the sources that the running Node carries. The caller supplies imports and bindings. */

import { compileFunction } from 'node:vm';
import { current, currentIfAny, outside } from '../node/process.js';
import { nextTick, wallClock } from '../node/timers.js';
import { ownFault } from '../own-fault.js';
import { sourceText, withReplaced } from './imitation.js';
import { internals } from './internals.js';

type Call = (...args: unknown[]) => unknown;

export interface Registry {
  readonly loaded: Map<string, { exports: unknown }>;
  readonly require: (id: string) => unknown;
  readonly binding: (name: string) => unknown;
  readonly emitWarning: Call;
}

const PARAMETERS = ['exports', 'require', 'module', 'process', 'internalBinding', 'primordials'];
const compiled = new Map<string, Call>();
let primordials: unknown;

const cwd = (): string => current().cwd;

/** Returns the exports of a module, and evaluates it if the registry does not have it. */
export function evaluate(id: string, { loaded, require, binding, emitWarning }: Registry): unknown {
  let module = loaded.get(id);
  if (module === undefined) {
    loaded.set(id, (module = { exports: {} }));
    primordials ??= withReplaced('primordials', internals().primordials, { DateNow: wallClock });
    const code =
      compiled.get(id) ??
      outside(() => compileFunction(sourceText(id), PARAMETERS, { filename: `node:${id}` }) as Call);
    compiled.set(id, code);
    const process = { platform: 'linux', arch: 'x64', nextTick, cwd, emitWarning };
    try {
      code(module.exports, require, module, process, binding, primordials);
    } catch (cause) {
      loaded.delete(id);
      // It is no bug of the simulator if the process was ended during the load, for instance in a polyfill that never returns.
      if (currentIfAny()?.end !== undefined) throw cause;
      ownFault(`It cannot load the module ${id} of Node`, cause);
    }
  }
  return module.exports;
}

/** Memoizes `make`, and runs it outside the process. */
export function once<Value>(make: (name: string) => Value): (name: string) => Value {
  const made = new Map<string, Value>();
  return (name) => {
    if (!made.has(name))
      made.set(
        name,
        outside(() => make(name)),
      );
    return made.get(name) as Value;
  };
}

/** Loads a real internal module of Node, such as its errors or its argument validators. */
export const realModule = once((id) => internals().requireBuiltin(id));

interface Validators {
  validateInt32(value: unknown, name: string, least: number): void;
  validateString(value: unknown, name: string): void;
  parseFileMode(value: unknown, name: string): number;
}

export const validators = (): Validators => realModule('internal/validators') as unknown as Validators;
