/** Resolves imports of a user's own files, by the rules of TypeScript and `tsx`. Packages are left to Node. */

import { existsSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, isAbsolute, join, resolve } from 'node:path';

import type * as GetTsconfig from 'get-tsconfig';
import type * as PackageMaps from 'resolve-pkg-maps';

import { decodeLeniently } from '../../adapter/support/decode-text.js';
import { TsconfigFiles } from './tsconfig-files.js';

export const TYPESCRIPT = /\.(?:[cm]?ts|tsx)$/;
const CODE = /\.(?:[cm]?[jt]s|[jt]sx)$/;
const ENDINGS = ['.ts', '.tsx', '.js', '.jsx', '.json'];

/** Loads packages on first use, because most users' systems are one JavaScript file and need no tsconfig. */
const required = createRequire(import.meta.url);
const tsconfigCache = new TsconfigFiles();

const fileMatchers = new Map<string, readonly [GetTsconfig.TsConfigResult, GetTsconfig.FileMatcher][]>();

function nearestTsconfig(file: string): GetTsconfig.TsConfigResult | null {
  const { getTsconfig } = required('get-tsconfig') as typeof GetTsconfig;
  return getTsconfig(dirname(file), 'tsconfig.json', tsconfigCache);
}

/** The nearest `tsconfig.json`. If that does not include the file, the one of its `references` that does, as for `tsc --build`. */
export function tsconfigOf(file: string): GetTsconfig.TsConfigResult | null {
  const { createFilesMatcher, parseTsconfig } = required('get-tsconfig') as typeof GetTsconfig;
  const nearest = nearestTsconfig(file);
  if (nearest?.config.references === undefined) return nearest;
  if (!fileMatchers.has(nearest.path)) {
    const referenced = nearest.config.references.flatMap((reference) => {
      const path = resolve(
        nearest.path,
        '..',
        reference.path,
        reference.path.endsWith('.json') ? '' : 'tsconfig.json',
      );
      try {
        return { path, config: parseTsconfig(path, tsconfigCache) };
      } catch {
        // It may belong to a part that is not installed, such as a front end.
        return [];
      }
    });
    fileMatchers.set(
      nearest.path,
      [nearest, ...referenced].map((each) => [each, createFilesMatcher(each)]),
    );
  }
  return fileMatchers.get(nearest.path)?.find(([, includes]) => includes(resolve(file)))?.[0] ?? nearest;
}

/** The user's file that `specifier` names when `parent` imports it. Undefined for a package or a missing file. */
export function localFileOf(specifier: string, parent: string): string | undefined {
  const isTyped = TYPESCRIPT.test(parent);
  return placesOf(specifier, parent)
    .flatMap((place) => candidatesOf(place, isTyped))
    .find((file) => statSync(file, { throwIfNoEntry: false })?.isFile() === true);
}

/**
 * The real path of the user's TypeScript file that a path names, whoever imports it. A framework loads the project's settings
 * and entities by the names that they have after the build.
 */
export function sourceInProject(path: string, parent: string): string | undefined {
  const file = path.startsWith('.') || isAbsolute(path) ? localFileOf(path, parent) : undefined;
  const real = file === undefined ? '' : realpathSync.native(file);
  return TYPESCRIPT.test(real) && !isInPackage(real) ? real : undefined;
}

function placesOf(specifier: string, parent: string): readonly string[] {
  if (/^\.\.?(?:\/|$)/.test(specifier) || isAbsolute(specifier))
    return [resolve(dirname(parent), specifier) + (/(?:^|\/)\.{0,2}$/.test(specifier) ? '/' : '')];
  if (/^(?:\w+:|(?:wavetank|fast-check)(?:\/|$))/.test(specifier) || isInPackage(parent)) return [];
  const mapped = pathsOfTsconfig(specifier, parent);
  return specifier.startsWith('#') ? [...mapped, ...importsOfPackage(specifier, dirname(parent))] : mapped;
}

/** The `paths` of a referenced tsconfig come first, as for `tsc`. Those of the nearest one follow, because `tsx` reads only them. */
function pathsOfTsconfig(specifier: string, parent: string): readonly string[] {
  const { createPathsMatcher } = required('get-tsconfig') as typeof GetTsconfig;
  let tsconfigs;
  try {
    tsconfigs = [tsconfigOf(parent), nearestTsconfig(parent)].filter((each) => each !== null);
  } catch {
    // The tsconfig may extend a package that is not installed. JavaScript runs without it, and compiling a TypeScript file
    // reports it.
    return [];
  }
  const [own, nearest] = tsconfigs;
  if (own?.path === nearest?.path) return (own && createPathsMatcher(own))?.(specifier) ?? [];
  return tsconfigs.flatMap((tsconfig) => {
    try {
      return createPathsMatcher(tsconfig)?.(specifier) ?? [];
    } catch {
      // The program may use only the other one. If not, Node reports the import that is not found.
      return [];
    }
  });
}

const OUR_DIST = /^file:.*\/dist\//.exec(import.meta.url)?.[0];

/** Whether a URL is of Wavetank's own compiled code. */
export function isOurs(url: string): boolean {
  return OUR_DIST !== undefined && url.startsWith(OUR_DIST);
}

export function isInPackage(file: string): boolean {
  return /[\\/]node_modules[\\/]/.test(file);
}

/** Resolves a specifier by the field `imports` of the nearest package.json. */
function importsOfPackage(specifier: string, folder: string): readonly string[] {
  const manifest = join(folder, 'package.json');
  if (!existsSync(manifest))
    return dirname(folder) === folder ? [] : importsOfPackage(specifier, dirname(folder));
  try {
    const { resolveImports } = required('resolve-pkg-maps') as typeof PackageMaps;
    const { imports } = JSON.parse(decodeLeniently(readFileSync(manifest))) as {
      imports: PackageMaps.PathConditionsMap;
    };
    return resolveImports(imports, specifier, ['node', 'import'])
      .filter((target) => target.startsWith('./'))
      .map((target) => resolve(folder, target));
  } catch {
    // Node will report the problem.
    return [];
  }
}

/**
 * The files that an import may mean, in the order to try. A TypeScript importer prefers the TypeScript source. A JavaScript
 * importer prefers the file that it names, unless that file's source is newer.
 */
function candidatesOf(place: string, isTyped: boolean): readonly string[] {
  const indexes = ENDINGS.map((ending) => join(place, `index${ending}`));
  if (place.endsWith('/')) return indexes;
  const sources = sourcesOf(place);
  const named = isTyped || newerSourceOf(place) !== undefined ? [...sources, place] : [place, ...sources];
  return [...named, ...ENDINGS.map((ending) => place + ending), ...indexes];
}

function sourcesOf(file: string): readonly string[] {
  if (!/\.[cm]?js$|\.jsx$/.test(file)) return [];
  const source = file.replace(/js(x?)$/, 'ts$1');
  return file.endsWith('.js') ? [source, `${source}x`] : [source];
}

/** The TypeScript source beside a JavaScript file, if the source is newer. */
export function newerSourceOf(file: string): string | undefined {
  const changedAt = (path: string): number =>
    statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? Number.NaN;
  return isInPackage(file)
    ? undefined
    : sourcesOf(file).find((source) => changedAt(source) > changedAt(file));
}

export interface LocalFile {
  readonly path: string;
  readonly bytes: Uint8Array;
  /** Whether Node itself finds the file by the specifiers under which it is imported. */
  readonly isNamedExactly: boolean;
}

const IMPORT = /\b(?:from|import|import\s*\(|require\s*\()\s*(["'`])([^"'`\n]+)\1/g;

/**
 * The entry and the user's own files that it imports, directly or not. Imports are found by their text, so one with a computed name is
 * missed, and one in a comment counts.
 */
export function localFilesOf(entry: string): readonly LocalFile[] {
  const isExact = new Map([[entry, true]]);
  const contents = new Map<string, Uint8Array>();
  for (const path of isExact.keys()) {
    const bytes = readFileSync(path);
    contents.set(path, bytes);
    if (!CODE.test(path)) continue;
    for (const [, , specifier = ''] of decodeLeniently(bytes).matchAll(IMPORT)) {
      const file = localFileOf(specifier, path);
      if (file === undefined || (isInPackage(file) && !isInPackage(entry))) continue;
      isExact.set(file, isExact.get(file) !== false && file === resolve(dirname(path), specifier));
    }
  }
  return [...contents].map(([path, bytes]) => ({ path, bytes, isNamedExactly: isExact.get(path) === true }));
}
