/**
 * The files of a program. Each is found, read and compiled once for all runs. All paths here are simulated ones, unless they are
 * called real.
 *
 * Work that only the first run does happens in `aside` or `outside`. So a polyfill of the program neither disturbs it nor notices
 * it.
 */

import { readFileSync } from 'node:fs';
import inspector from 'node:inspector';
import { createRequire, isBuiltin } from 'node:module';
import { dirname, join, posix } from 'node:path';
import { compileFunction } from 'node:vm';
import { compileTypes, mayBeType, type Format } from '../../../service/modules/compile-types.js';
import { isInPackage, TYPESCRIPT } from '../../../service/modules/local-imports.js';
import { packageOf } from '../../../service/modules/manifest.js';
import { resolveModule, type Condition } from '../../../service/modules/resolve-module.js';
import { decodeLeniently } from '../../../adapter/support/decode-text.js';
import { aside, outside } from '../node/process.js';
import type { Project } from '../project.js';
import { debuggerMap } from '../run/inspection.js';
import { unwatched } from '../run/watchdog.js';
import type { Code } from './code.js';
import { withQueryOrigins } from './query-origins.js';
import { codedError, urlOf } from './names.js';
import { Units, type Unit } from './unit.js';

export interface Source {
  readonly unit: Unit;
  readonly format: Format;
  /** Set for TypeScript outside a package of type `module`. As under `tsx`, its imports work like `require`. */
  readonly importsByRequire: boolean;
  /** Whether `import * as x` gives a function that CommonJS exports, as after `tsc` without `esModuleInterop`. */
  readonly lacksInterop: boolean;
  /** Whether the import with this local name may be a type, which no module exports at run time. */
  readonly mayBeType: (name: string) => boolean;
  /** Returns the source map from the JavaScript to its original, with real paths. */
  readonly map: () => string | undefined;
}

type Resolution = string | { readonly code: string };

/** A cache of the specifiers that a group of files has resolved. The records have no prototype. */
type Names = Record<Condition, Record<string, Resolution | undefined>> & { count: number };

const noNames = (): Names => ({
  import: Object.create(null) as Names['import'],
  require: Object.create(null) as Names['require'],
  count: 0,
});

/** The cache is bounded, because a program can compute any number of new names. */
export const MAX_NAMES_OF_A_FOLDER = 5_000;
const NEEDS_COMPILING = /\.(?:[cm]?ts|[jt]sx)$/;
const requireReal = createRequire(import.meta.url);
const parseJson: (text: string) => unknown = JSON.parse;
const units = new Units();

export class Sources {
  readonly entry: string;
  /** The specifier cache of each file, by path. The files of one folder share theirs. */
  readonly #namesOfFiles = new Map<string, Names>();
  readonly #namesOfFolders = new Map<string, Names>();
  readonly #texts = new Map<string, string>();
  readonly #sources = new Map<string, Source & { readonly text: string }>();
  readonly #literals = new Map<string, () => unknown>();
  readonly #formats = new Map<string, Format>();
  readonly #shared = new Map<string, object | undefined>();

  constructor(
    readonly code: Code,
    readonly project: Project,
  ) {
    this.entry = project.simulatedPath(code.file);
  }

  /** Returns a path, the name of a built-in module, or the code of Node's error. */
  resolve(specifier: string, parent: string, condition: Condition): Resolution {
    const known = this.#namesOfFiles.get(parent)?.[condition][specifier];
    return known ?? aside(() => this.#resolve(specifier, parent, condition));
  }

  textOf(path: string): string {
    return this.#texts.get(path) ?? aside(() => unwatched(() => this.#read(path)));
  }

  /** @param format by default it follows from the name of the file and from its package. @throws SyntaxError */
  sourceOf(path: string, text: string, format?: Format): Source {
    const known = this.#sources.get(path);
    if (known?.text === text) return known;
    const compile = (): Source & { readonly text: string } => ({
      ...this.#compile(path, text, format),
      text,
    });
    const load = (): Source => {
      // Only real files are cached, because a program can write any number of new ones.
      if (!this.#texts.has(path)) return compile();
      const source = known === undefined ? unwatched(compile) : compile();
      this.#sources.set(path, source);
      this.#namesOf(path);
      return source;
    };
    // A file that needs compiling takes the slower `outside`, because the compiler is loaded lazily and must see the real
    // globals.
    return aside(() => (NEEDS_COMPILING.test(path) ? undefined : load())) ?? outside(load);
  }

  /**
   * Returns a fresh copy of a JSON file's value. It is compiled as an object literal, which V8 copies faster than it parses JSON,
   * unless it has a key `__proto__`, which means something else in a literal.
   */
  jsonOf(path: string, text: string): unknown {
    if (this.#texts.get(path) !== text) return parseJson(text);
    const literal = (): (() => unknown) => {
      const make = JSON.stringify(parseJson(text)).includes('"__proto__"')
        ? () => parseJson(text)
        : (compileFunction(`return (${text})`) as () => unknown);
      this.#literals.set(path, make);
      return make;
    };
    return (this.#literals.get(path) ?? aside(literal))();
  }

  /** The single instance of a stateless module, which all processes share. */
  sharedAt(path: string): object | undefined {
    if (this.code.shared.length === 0) return undefined;
    if (!this.#shared.has(path))
      outside(() => {
        const real = this.project.realPath(path) ?? '';
        const isShared = real.endsWith('.js') && this.code.shared.some((start) => real.startsWith(start));
        this.#shared.set(path, isShared ? unwatched(() => requireReal(real) as object) : undefined);
      });
    return this.#shared.get(path);
  }

  #resolve(specifier: string, parent: string, condition: Condition): Resolution {
    const names = this.#namesOf(parent);
    const known = names[condition][specifier];
    if (known !== undefined) return known;
    if (names.count >= MAX_NAMES_OF_A_FOLDER) Object.assign(names, noNames());
    names.count += 1;
    return (names[condition][specifier] = this.#find(specifier, parent, condition));
  }

  #namesOf(path: string): Names {
    let names = this.#namesOfFiles.get(path);
    if (names !== undefined) return names;
    const real = this.project.realPath(path);
    // The cache key has everything about a parent that `#find` depends on.
    const place = real === undefined ? '' : `${TYPESCRIPT.test(real)} ${dirname(real)}`;
    names = this.#namesOfFolders.get(place) ?? noNames();
    this.#namesOfFolders.set(place, names);
    this.#namesOfFiles.set(path, names);
    return names;
  }

  #find(specifier: string, parent: string, condition: Condition): Resolution {
    const { project } = this;
    if (isBuiltin(specifier)) return specifier;
    if (specifier.startsWith('node:')) return { code: 'ERR_UNKNOWN_BUILTIN_MODULE' };
    const from = project.realPath(parent) ?? (specifier.startsWith('.') ? undefined : this.code.file);
    const name = specifier.startsWith('/') ? (project.realPath(specifier) ?? specifier) : specifier;
    try {
      const real = from === undefined ? undefined : resolveModule(name, from, condition);
      if (real !== undefined && isBuiltin(real)) return real;
      const path = real === undefined ? undefined : project.simulatedPath(real);
      return path !== undefined && project.realPath(path) !== undefined ? path : { code: 'MODULE_NOT_FOUND' };
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException;
      if (code === undefined) throw error;
      return { code };
    }
  }

  #read(path: string): string {
    const real = this.project.realPath(path);
    if (real === undefined) throw codedError('MODULE_NOT_FOUND', `Cannot find module '${path}'`);
    this.project.reads?.push(['read', real]);
    const bytes = this.code.ownFiles?.[real] ?? readFileSync(real);
    const text = withQueryOrigins(path, decodeLeniently(bytes));
    this.#texts.set(path, text);
    return text;
  }

  #compile(path: string, text: string, given: Format | undefined): Source {
    const real = this.project.realPath(path) ?? path;
    const format = given ?? this.#formatOf(path, real);
    const isTyped = given === undefined && NEEDS_COMPILING.test(path);
    // Node has `using` only from version 24 on.
    const isTooNew = !isInPackage(real) && path.endsWith('js') && /^\s*(?:await )?using [\w$]+ =/m.test(text);
    const typed = isTyped || isTooNew ? compileTypes(text, real, format) : undefined;
    const map = (): string | undefined =>
      typed?.map ?? (isInPackage(real) ? undefined : linkedMap(text, real));
    const isInspected =
      inspector.url() !== undefined && !/node_modules|runtime-node\/(?:tester\/)?facts/.test(path);
    const unit = units.of({
      name: format === 'module' && path.startsWith('/') ? urlOf(path) : path,
      text: typed?.code ?? text,
      format,
      comment: isInspected ? debuggerMap(real, text, map()) : undefined,
    });
    return {
      unit,
      format,
      importsByRequire: isTyped && format === 'either',
      lacksInterop: typed?.lacksInterop === true,
      mayBeType: (name) => isTyped && mayBeType(name, typed?.code ?? ''),
      map,
    };
  }

  #formatOf(path: string, real: string): Format {
    if (/\.[cm][jt]s$/.test(path)) return path.at(-3) === 'm' ? 'module' : 'commonjs';
    const folder = posix.dirname(path);
    const format =
      this.#formats.get(folder) ?? (packageOf(real)?.manifest['type'] === 'module' ? 'module' : 'either');
    if (this.#texts.has(path)) this.#formats.set(folder, format);
    return format;
  }
}

/** The source map that a file links to. */
function linkedMap(text: string, real: string): string | undefined {
  const link = /^\/\/# sourceMappingURL=(\S+)\s*$/m.exec(text)?.[1];
  if (link === undefined) return undefined;
  try {
    const isInline = link.startsWith('data:');
    const file = isInline ? real : join(real, '..', link);
    const bytes = isInline ? Buffer.from(link.slice(link.indexOf(',')), 'base64') : readFileSync(file);
    const map = JSON.parse(bytes.toString()) as { readonly sources: readonly string[] };
    return JSON.stringify({ ...map, sources: map.sources.map((source) => join(file, '..', source)) });
  } catch {
    // Ignore a missing or damaged source map, as Node does.
    return undefined;
  }
}

const all = new WeakMap<Project, Sources>();

export function sourcesOf(code: Code, project: Project): Sources {
  const sources = all.get(project) ?? new Sources(code, project);
  all.set(project, sources);
  return sources;
}
