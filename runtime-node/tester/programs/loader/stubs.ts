/**
 * The option `stubs`: functions of the user in place of built-in ones. They are passed as source text, so each process has its
 * own copy.
 */

import { createRequire, isBuiltin } from 'node:module';
import { compileFunction } from 'node:vm';
import { moduleAt } from './commonjs.js';
import { beforeWrite } from './hooks.js';
import type { Loader } from './loader.js';

type Members = Record<string, unknown>;

/** Resolves the name of a stub to the object that has the member, and the member's key. The name of a method may leave out `prototype`. */
function placeOf(name: string, builtin: (name: string) => unknown): readonly [Members, string] | undefined {
  const [first = '', ...rest] = name.split('.');
  const module = first.replace(/^(node:)?/, 'node:');
  const isModule = rest.length > 0 && isBuiltin(module);
  const keys = isModule ? rest : [first, ...rest];
  const last = keys.pop() ?? '';
  const owner = keys.reduce(
    (each, key) => (Object(each) as Members)[key],
    isModule ? builtin(module) : globalThis,
  );
  const found = [owner, (Object(owner) as Members)['prototype']].find((each) => last in Object(each));
  return found === undefined ? undefined : [found as Members, last];
}

/** The source of an expression that evaluates to the function. @throws TypeError that says what is wrong with the stub. */
export function stubText(name: string, stub: unknown): string {
  if (placeOf(name, createRequire(import.meta.url)) === undefined)
    throw new TypeError(
      `stubs has "${name}", which Node lacks. Name a global or a built-in export, such as "child_process.execSync". For a package, use \`replace\``,
    );
  const text = functionText(stub);
  if (text !== undefined) return text;
  throw new TypeError(
    `the stub of "${name}" must be a function that is written in place, such as () => 'result'`,
  );
}

/** The source of an expression that evaluates to the function; undefined for a native or bound function, and for any other value. */
export function functionText(value: unknown): string | undefined {
  const text = typeof value === 'function' ? String(value) : undefined;
  // The second form is for a function written as a method.
  for (const form of text === undefined ? [] : [`(${text})`, `Object.values({${text}})[0]`]) {
    try {
      compileFunction(form);
      return form;
    } catch {
      continue;
    }
  }
  return undefined;
}

export function applyStubs(loader: Loader, stubs: Readonly<Record<string, string>>): void {
  for (const [name, text] of Object.entries(stubs)) {
    const path = `${loader.sources.project.cwd}/[stub of ${name.replaceAll('/', '.')}].cjs`;
    const module = moduleAt(loader, path);
    // esbuild has put calls of `__name` into a stub that was written in TypeScript.
    module._compile(`const __name = (value) => value; module.exports = ${text};`, path);
    const [owner, key] =
      placeOf(name, loader.builtin) ?? loader.process.refuse(name, 'Stub the whole class or object.');
    Object.defineProperty(beforeWrite(owner), key, {
      value: module.exports,
      writable: true,
      enumerable: true,
      configurable: true,
    });
  }
}
