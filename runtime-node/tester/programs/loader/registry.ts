/** The interface by which CommonJS and ES modules reach the loader of their process, and each other. */

import type { Condition } from '../../../service/modules/resolve-module.js';
import type { Process } from '../node/process.js';
import type { Addons } from './addons.js';
import type { Source, Sources } from './sources.js';

export interface Registry {
  readonly process: Process;
  readonly sources: Sources;
  readonly addons: Addons;
  readonly Module: ModuleClass;
  readonly esModules: {
    import(specifier: string | URL, parent: string): Promise<unknown>;
    require(into: CommonModule, path: string, source: Source): void;
  };
  readonly top: string;
  /** The path of the entry file. */
  readonly main: string;
  mainModule: CommonModule | undefined;
  readonly mocks: Mocks | undefined;
  builtin(name: string): unknown;
  find: Sources['resolve'];
  resolve(specifier: string, parent: string, condition: Condition): string;
  textOf(path: string): string;
  sourceOf(path: string, text?: string): Source;
  isEsModule(path: string): boolean;
}

export interface Mocks {
  /** Puts the recorded stubs into the exports of a file that has run. */
  patch(path: string, exports: () => unknown): void;
  /** The same for a function that an ES module exports, which cannot be assigned. */
  binding(path: string, name: string, original: () => unknown): () => unknown;
}

export interface CommonModule {
  id: string;
  path: string;
  exports: unknown;
  filename: string | null;
  loaded: boolean;
  children: CommonModule[];
  parent: CommonModule | null | undefined;
  paths: string[];
  require(name: unknown): unknown;
  load(filename: string): void;
  _compile(text: string, filename: string): unknown;
}

export type Parent = CommonModule | null | undefined;
export interface ResolveOptions {
  readonly paths?: readonly string[];
}

export interface ModuleClass {
  new (id?: string, parent?: Parent): CommonModule;
  _cache: Record<string, CommonModule | undefined>;
  _extensions: Record<string, ((module: CommonModule, filename: string) => void) | undefined>;
  _load(name: string, parent: Parent, isMain?: boolean): unknown;
  _resolveFilename(name: string, parent: Parent, isMain?: boolean, options?: ResolveOptions): string;
  _nodeModulePaths(folder: string): string[];
  _resolveLookupPaths(name: string, parent: Parent): string[] | null;
  _findPath(name: string, folders?: readonly string[] | null): string | false;
}
