/** Finds the file that starts the service of a project. */

import { existsSync, realpathSync } from 'node:fs';
import { join, relative, resolve } from 'node:path';
import { getTsconfig } from 'get-tsconfig';
import { isInPackage, localFileOf, localFilesOf } from '../../service/modules/local-imports.js';
import { installedAt } from '../../service/modules/manifest.js';
import { TsconfigFiles } from '../../service/modules/tsconfig-files.js';
import { decodeLeniently } from '../../adapter/support/decode-text.js';
import { reasonOf } from '../../adapter/support/reason.js';
import { readTextFile } from '../../adapter/support/text-file.js';
import { asInProduction, isNext } from './next-build.js';
import { ownFiles } from './own-files.js';
import { dependenciesOf, fieldsOf, notInstalled, packageAt, type Fields } from './packages.js';
import { NO_START, readStart, type Start } from './start-script.js';

export interface Entry {
  /** The absolute path. The file is missing if the project is not yet installed or built. */
  readonly file: string;
  readonly start: Start;
  /** A description of where the file is named. */
  readonly source: string;
  /** The name of the script in package.json that runs this file. */
  readonly script?: string;
}

const SCRIPTS = ['start', 'start:prod', 'serve', 'server', 'dev', 'start:dev'];
const USUAL = ['server', 'index', 'main', 'app']
  .flatMap((name) => [name, `src/${name}`])
  .concat('lib/server');
const SERVER_NAME =
  /(?:^|\/)(?:(?:run|start)[-_.]?)?(?:server|start|serve|www|main|index|app)(?:\.[cm]?[jt]s)?$/i;
const NO_SERVICE = /(?:^|\/)(?:_*(?:tests?|mocks|fixtures)_*|e2e|docs?|examples|scripts|dist|build|public)\//;
const MAX_CANDIDATES = 40;
/** These tools start other programs, which the simulator cannot follow. */
const LAUNCHER = /^(concurrently|npm-run-all|run-[sp]|turbo|nx|lerna|tsc|tsc-watch)$/;

/** @throws Error that says how to name the file. */
export function findEntry(folder: string, manifest: Fields, given: string | undefined): Entry {
  const scripts = fieldsOf(manifest['scripts']);
  const starts = SCRIPTS.flatMap((name) => {
    const script = scripts[name];
    if (typeof script !== 'string') return [];
    const exec =
      /\bnodemon$/.test(script) &&
      { ...fieldsOf(manifest['nodemonConfig']), ...jsonIn(folder, 'nodemon.json') }['exec'];
    const more = typeof exec === 'string' ? ['--exec', exec] : [];
    return {
      start: readStart(script, scripts, { ...NO_START, folder }, more),
      source: `the script "${name}"`,
      script: name,
    };
  });
  const named = (entry: unknown, source: string): Omit<Entry, 'file'>[] =>
    typeof entry === 'string'
      ? [
          {
            start: { ...(starts[0]?.start ?? NO_START), cwd: '.', entry, isCommand: false, argv: [] },
            source,
          },
        ]
      : [];
  const candidates =
    given !== undefined
      ? named(given, '--entry')
      : [
          ...starts,
          ...named(Object.values(binsOf(manifest))[0], '"bin" of package.json'),
          ...named(manifest['main'], '"main" of package.json'),
          ...USUAL.flatMap((name) => named(name, 'its name')),
        ];
  for (const { start, ...origin } of candidates) {
    const file = entryFile(folder, manifest, start) ?? laterCommand(folder, manifest, start);
    if (file !== undefined)
      return {
        ...origin,
        file,
        start:
          start.entry === 'nest' ? { ...start, argv: [] } : isNext(start) ? asInProduction(start) : start,
      };
  }
  const built = candidates.find(({ start }) => !start.isCommand && /\.[cm]?js$/.test(start.entry ?? ''));
  if (built !== undefined && given === undefined && typeof scripts['build'] === 'string')
    return { ...built, file: resolve(folder, built.start.entry ?? '') };
  if (given !== undefined)
    throw new Error(`--entry names no JavaScript or TypeScript file: ${resolve(folder, given)}`);
  const [first, ...others] = listeningFiles(folder);
  if (first !== undefined) {
    const source = `its name and a call of listen${others.length === 0 ? '' : ` (--entry chooses another, such as ${others[0]})`}`;
    return { file: resolve(folder, first), source, start: { ...NO_START, entry: first } };
  }
  const install = notInstalled(folder, manifest).length > 0 ? 'Install its packages, or name' : 'Name';
  throw new Error(
    `package.json names no file that starts a service. ${install} the file: wavetank init --entry src/server.js`,
  );
}

/**
 * The files with a server-like name that call `listen`, or import a file that does. Only those that no other such file imports
 * are returned, the least nested first.
 */
function listeningFiles(folder: string): readonly string[] {
  const depth = (name: string): number => name.split('/').length;
  const found = ownFiles(folder)
    .filter((name) => SERVER_NAME.test(name) && !NO_SERVICE.test(name) && existsSync(join(folder, name)))
    .sort(
      (a, b) =>
        Number(/index\W/.test(a)) - Number(/index\W/.test(b)) || depth(a) - depth(b) || (a < b ? -1 : 1),
    )
    .slice(0, MAX_CANDIDATES)
    .map((name) => ({ name, files: localFilesOf(join(folder, name)) }))
    .filter(({ files }) => files.some(({ bytes }) => /\.listen\(/.test(decodeLeniently(bytes))));
  const isImported = (name: string): boolean =>
    found.some((other) => other.name !== name && other.files.some(({ path }) => path === join(folder, name)));
  return found.map(({ name }) => name).filter((name) => !isImported(name));
}

/** The file that a script runs. */
export function entryFile(folder: string, manifest: Fields, start: Start): string | undefined {
  const entry = start.isCommand
    ? commandFile(folder, manifest, start)
    : start.entry === '.'
      ? (manifest['main'] ?? '.')
      : start.entry;
  return typeof entry === 'string' ? sourceFile(folder, entry) : undefined;
}

/** Where the command of a package will be, once the packages are installed. */
function laterCommand(
  folder: string,
  manifest: Fields,
  { entry = '', isCommand }: Start,
): string | undefined {
  const isAwaited = (name: string): boolean =>
    name.split(/[@/]/).some((part) => part !== '' && entry.startsWith(part.replace(/-.*/, '')));
  return isCommand &&
    entry !== 'nest' &&
    !LAUNCHER.test(entry) &&
    notInstalled(folder, manifest).some(isAwaited)
    ? join(folder, 'node_modules/.bin', entry)
    : undefined;
}

/** The TypeScript source is preferred to its build, which may be missing or old. */
export function sourceFile(folder: string, name: string): string | undefined {
  const path = resolve(folder, name.replaceAll('\\', '/'));
  const { outDir = 'dist', rootDir = 'src' } = readTsconfig(folder);
  const built = relative(resolve(folder, outDir), path);
  const find = (place: string): string | undefined => localFileOf(place, join(folder, 'package.ts'));
  const sources = built.startsWith('..')
    ? []
    : [rootDir, '.'].map((root) => find(resolve(folder, root, built)));
  const file = sources.find((source) => /\.[cm]?tsx?$/.test(source ?? '')) ?? find(path);
  return /\.(sh|json|ya?ml|config\.c?js)$/.test(file ?? '') ? undefined : file;
}

/** The file that the project's build has made of a TypeScript source, if it exists. */
export function builtFile(folder: string, source: string): string | undefined {
  const { outDir = 'dist', rootDir = 'src' } = readTsconfig(folder);
  const script = resolve(folder, source).replace(/\.([cm]?)tsx?$/, '.$1js');
  return [rootDir, '.']
    .map((root) => resolve(folder, outDir, relative(resolve(folder, root), script)))
    .find((file) => existsSync(file));
}

/** @returns `problem` if it cannot be read, for instance because it extends a package that is not installed. */
export function readTsconfig(folder: string): Partial<Record<'outDir' | 'rootDir' | 'problem', string>> {
  try {
    return getTsconfig(folder, 'tsconfig.json', new TsconfigFiles())?.config.compilerOptions ?? {};
  } catch (error) {
    return { problem: reasonOf(error) };
  }
}

function commandFile(folder: string, manifest: Fields, { entry = '', argv }: Start): string | undefined {
  if (entry === 'nest') {
    const { sourceRoot = 'src', entryFile: main = 'main' } = jsonIn(folder, 'nest-cli.json');
    return `${String(sourceRoot)}/${/--entryFile[ =](\S+)/.exec(argv.join(' '))?.[1] ?? String(main)}`;
  }
  if (LAUNCHER.test(entry)) return undefined;
  for (const place of [
    folder,
    ...dependenciesOf(manifest).flatMap((name) => installedAt(folder, name) ?? []),
  ]) {
    const file = binsOf(packageAt(place))[entry];
    if (typeof file === 'string') return join(place, file);
  }
  // The command may belong to an indirect dependency. Its entry in `node_modules/.bin` is usable only if it is a symbolic link to
  // a package's file, and not a shell script.
  const link = installedAt(folder, `.bin/${entry}`);
  const file = link === undefined ? '' : realpathSync(link);
  return isInPackage(file) && !/[\\/]\.bin[\\/]/.test(file) ? file : undefined;
}

function binsOf({ bin, name }: Fields): Fields {
  return typeof bin === 'string' ? { [String(name).replace(/^.*\//, '')]: bin } : fieldsOf(bin);
}

function jsonIn(folder: string, name: string): Fields {
  try {
    return existsSync(join(folder, name))
      ? fieldsOf(JSON.parse(readTextFile(join(folder, name), decodeLeniently)))
      : {};
  } catch (error) {
    throw new Error(`${name} is not valid JSON: ${reasonOf(error)}`, { cause: error });
  }
}
