/** The module loader of one process. Node's own cannot be used, because it keeps every imported module forever. */

import { posix } from 'node:path';
import { runsModuleAtOnce } from '../node-internals/entry.js';
import type { Condition } from '../../../service/modules/resolve-module.js';
import type { Process } from '../node/process.js';
import { Addons } from './addons.js';
import { createModuleClass } from './commonjs.js';
import { EsModules } from './es-modules.js';
import { codedError } from './names.js';
import { swapPrismaEngine } from './prisma.js';
import type { CommonModule, Mocks, ModuleClass, Registry } from './registry.js';
import type { Source, Sources } from './sources.js';

export const loaders: WeakMap<Process, Loader> = new WeakMap();

/** How a worker thread or a child process differs from the main one. */
export interface ThreadStart {
  readonly path: string;
  /** The source code, if it is not in a file. */
  readonly text: string | undefined;
  readonly env: Readonly<Record<string, string>>;
  readonly argv: readonly string[];
  readonly preload?: readonly string[];
  /** Extra members of its `process` object. */
  readonly process: object;
  readonly envFiles?: readonly string[];
  /** A hook that runs before all code of the program. */
  readonly prepare?: ((require: (name: string) => unknown) => void) | undefined;
}

export class Loader implements Registry {
  readonly Module: ModuleClass;
  readonly esModules: EsModules = new EsModules(this);
  readonly addons: Addons;
  /** The loaded sources by path, for stack traces. */
  readonly loaded = new Map<string, Source>();
  main = '';
  mainModule: CommonModule | undefined;
  mocks: Mocks | undefined;
  #mainText: string | undefined;
  readonly #replacements: readonly (readonly [string, string])[];

  /** @param replace maps the name of a package to another name, or to a real path. */
  constructor(
    readonly process: Process,
    readonly sources: Sources,
    readonly builtin: (name: string) => unknown,
    replace: Readonly<Record<string, string>>,
    readonly startThread: (thread: Process, start: ThreadStart) => void,
  ) {
    this.Module = createModuleClass(this);
    this.addons = new Addons(process, this);
    this.#replacements = Object.entries(replace);
  }

  /** A fictitious file in the working directory, from which the module names in options are resolved. */
  get top(): string {
    return `${this.sources.project.cwd}/[program]`;
  }

  /**
   * Runs the entry file. As in Node, CommonJS runs at once, and an ES module usually in a promise job. Returns the promise of an
   * ES module's evaluation.
   */
  runMain(name: string, text?: string): Promise<unknown> | undefined {
    const path =
      text !== undefined || name === this.sources.entry || name.startsWith('data:')
        ? name
        : this.resolve(name, this.top, 'require');
    this.main = path;
    this.#mainText = text;
    if (this.#isImported(path))
      return runsModuleAtOnce() ? this.esModules.evaluateAtOnce(path) : this.esModules.evaluate(path);
    this.Module._load(path, null, true);
    return undefined;
  }

  /** As `node --require` or `node --import`. */
  preload(name: string): Promise<unknown> | undefined {
    const found = this.find(name, this.top, 'require');
    const path = typeof found === 'string' ? found : this.resolve(name, this.top, 'import');
    if (this.#isImported(path)) return this.esModules.evaluate(path);
    this.Module._load(path, undefined);
    return undefined;
  }

  /** Returns a path, the name of a built-in module, or the code of the error. */
  find(specifier: string, parent: string, condition: Condition): string | { readonly code: string } {
    for (const [name, other] of this.#replacements) {
      const plain = specifier.replace(/^node:/, '');
      if (plain !== name && (other.startsWith('/') || !plain.startsWith(`${name}/`))) continue;
      const replacement = this.sources.resolve(other + plain.slice(name.length), this.top, condition);
      // When the replacement module itself imports the replaced name, it gets the original module, so that it can wrap it.
      if (replacement !== parent) return replacement;
    }
    const found = this.sources.resolve(specifier, parent, condition);
    if (typeof found === 'string' || !/^[./]/.test(specifier)) return found;
    const path = posix.resolve(parent, '..', specifier);
    const written = ['', '.js', '.json', '/index.js'].find(
      (ending) => this.#written(path + ending) !== undefined,
    );
    return written === undefined ? found : path + written;
  }

  /** @throws Error as Node does. */
  resolve(specifier: string, parent: string, condition: Condition): string {
    const found = this.find(specifier, parent, condition);
    if (typeof found === 'string') return found;
    if (specifier.endsWith('.node') && specifier.includes('/')) return specifier;
    throw notFound(found.code, specifier, parent, condition);
  }

  textOf(path: string): string {
    if (path === this.main && this.#mainText !== undefined) return this.#mainText;
    const data = /^data:[^,]*?(;base64)?,/.exec(path);
    if (data !== null)
      return Buffer.from(
        decodeURIComponent(path.slice(data[0].length)),
        data[1] ? 'base64' : 'utf8',
      ).toString();
    const written = this.#written(path);
    return written === undefined ? this.sources.textOf(path) : new TextDecoder().decode(written);
  }

  sourceOf(path: string, text: string = this.textOf(path)): Source {
    const source = this.sources.sourceOf(path, text, path.startsWith('data:') ? 'module' : undefined);
    if (!this.loaded.has(path)) swapPrismaEngine(this, path, text);
    this.loaded.set(path, source);
    return source;
  }

  isEsModule(path: string): boolean {
    if (path.startsWith('data:')) return true;
    const isCode = path.startsWith('/') && /\.(?:m?[jt]s|[jt]sx)$|\/[^./]+$/.test(path);
    return isCode && this.sourceOf(path).unit.shape !== undefined;
  }

  /** Whether a file is loaded by `import`. A child of `spawnSync` cannot run promise jobs, so it loads even an ES module with `require`. */
  #isImported(path: string): boolean {
    return this.isEsModule(path) && this.process.kernel.isSynchronous !== true;
  }

  /** A file on the simulated disk hides the real one. */
  #written(path: string): Uint8Array | undefined {
    return this.process.kernel.files.ownData(path);
  }
}

export function notFound(code: string, specifier: string, parent: string, condition: Condition): Error {
  if (code === 'ERR_UNKNOWN_BUILTIN_MODULE') return codedError(code, `No such built-in module: ${specifier}`);
  if (code !== 'MODULE_NOT_FOUND')
    return codedError(
      code,
      `'${specifier}' is not defined by "exports" or "imports" of its package.json, imported from ${parent}`,
    );
  if (condition === 'require')
    return Object.assign(codedError(code, `Cannot find module '${specifier}'\nRequire stack:\n- ${parent}`), {
      requireStack: [parent],
    });
  const what = /^[./]/.test(specifier)
    ? `module '${posix.resolve(parent, '..', specifier)}'`
    : `package '${specifier}'`;
  return codedError('ERR_MODULE_NOT_FOUND', `Cannot find ${what} imported from ${parent}`);
}
