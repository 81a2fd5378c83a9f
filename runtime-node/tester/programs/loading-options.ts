/** The options of a program. Those about loading are validated here, and converted to plain data. */

import { existsSync, realpathSync, statSync } from 'node:fs';
import { isAbsolute, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { inspect } from 'node:util';
import type { HostFaultKind } from '../../../sim/tester/processes/protocol.js';
import { resolveModule } from '../../service/modules/resolve-module.js';
import { stubText } from './loader/stubs.js';
import type { Command } from './node/children/table.js';
import { projectFolderOf } from '../../service/modules/project-root.js';
import { placeOf } from './project.js';
import type { HostSettings } from './run/host.js';

/** How a program is started, and what may happen to its host. */
export interface ProgramOptions {
  /** The program's `process.env`, together with `WAVETANK=1`, `HOSTNAME` and `PATH`. Nothing of the real environment is passed on. */
  readonly env?: Readonly<Record<string, string>>;
  /** Files with more variables, relative to its working directory, as for `node --env-file`. `env` takes precedence. */
  readonly envFiles?: readonly string[];
  /** The program's `process.argv` from index 2 on. */
  readonly argv?: readonly string[];
  /** The initial files on its disk, by path. They overlay the files of its project, which are never modified. */
  readonly files?: Readonly<Record<string, string | Uint8Array>>;
  /** Files of the project that the program does not see, as globs from its working directory, such as `['.env', 'data']`. */
  readonly exclude?: readonly string[];
  /** The real folder that is its working directory. Default: the nearest one above the entry file with a `package.json`. */
  readonly cwd?: string | URL;
  /** Packages or files that are loaded before the entry file, as by `node --require` and `node --import`. */
  readonly preload?: readonly (string | URL)[];
  /** Replacements for packages or built-in modules: another package, or a file. For instance `{ bcrypt: 'bcryptjs' }`. */
  readonly replace?: Readonly<Record<string, string | URL>>;
  /**
   * Functions in place of built-in ones, such as `{ 'child_process.execSync': () => 'v1' }`. The text of a function is evaluated in the
   * process, so it cannot use variables of the test.
   */
  readonly stubs?: Readonly<
    Record<string, ((...args: never[]) => unknown) | (new (...args: never[]) => unknown)>
  >;
  /**
   * Functions that give each recorded request what the tests' stub gave it, such as `['./src/auth.ts#auth.getSession']`. The file
   * of requests has the names.
   */
  readonly recordedStubs?: readonly string[];
  /**
   * Stand-ins for the programs that it starts, by their names: fixed output, or the file of a Node program that gets the arguments. For instance
   * `{ git: { stdout: 'abc123\n' }, ffmpeg: './test/ffmpeg.js' }`. Without one, every program but Node and a simple shell is missing.
   */
  readonly commands?: Readonly<
    Record<
      string,
      string | URL | { readonly stdout?: string; readonly stderr?: string; readonly exitCode?: number }
    >
  >;
  /** TCP ports on which other hosts reach the program even if it listens only on localhost, as through a proxy on its host. */
  readonly expose?: readonly number[];
  /**
   * Redirects TCP ports of `localhost` to other hosts, for a program with hard-coded addresses. For example: `{ 5433: 'db:5432',
   * 80: 'users' }`.
   */
  readonly forward?: Readonly<Record<number, string>>;
  /**
   * The faults that may be injected on its host. Default: all. A server that keeps its data in memory leaves out `kill` and
   * `power cut`.
   */
  readonly faults?: readonly (HostFaultKind | 'child kill' | 'deploy')[];
  /** How many milliseconds the program has to exit after the SIGTERM of a deployment, before it is killed. Default 10,000, as in Docker. */
  readonly graceMs?: number;
  /** If true, an uncaught exception restarts the process. By default it fails the run. */
  readonly mayThrow?: boolean;
  /** More loop iterations and async calls than this, without waiting, count as an endless loop. Default 10,000,000. */
  readonly maxSteps?: number;
}

export type LoadingSettings = Pick<
  HostSettings,
  'place' | 'envFiles' | 'preload' | 'replace' | 'stubs' | 'recordedStubs' | 'commands'
>;

export function realPathOf(file: string | URL): string {
  return String(file).startsWith('file:') ? fileURLToPath(String(file)) : resolve(String(file));
}

/** @throws TypeError that says what is wrong with an option. */
export function loadingSettings(entry: string, options: ProgramOptions): LoadingSettings {
  const {
    cwd = projectFolderOf(entry),
    exclude = [],
    envFiles = [],
    preload = [],
    replace = {},
    stubs = {},
    commands = {},
  } = options;
  if (statSync(realPathOf(cwd), { throwIfNoEntry: false })?.isDirectory() !== true)
    throw new TypeError(`cwd must be a folder, but there is none at ${realPathOf(cwd)}`);
  const folder = realpathSync(realPathOf(cwd));
  const isGlob = (glob: unknown): boolean => typeof glob === 'string' && /^[^!/]/.test(glob);
  if (!Array.isArray(exclude) || !exclude.every(isGlob))
    throw new TypeError(
      `exclude is ${inspect(exclude)}, but must list globs from the working directory, such as ['.env', 'data/*.json']`,
    );
  if (!(Array.isArray(preload) as boolean))
    throw new TypeError(`preload is ${inspect(preload)}, but must be a list, such as ['dotenv/config']`);
  const isFile = (name: unknown): boolean =>
    typeof name === 'string' && (existsSync(resolve(folder, name)) || options.files?.[name] !== undefined);
  if (!Array.isArray(envFiles) || !envFiles.every(isFile))
    throw new TypeError(
      `envFiles is ${inspect(envFiles)}, but must list files in ${folder}, such as ['.env']`,
    );

  function moduleOf(option: string, given: string | URL): string {
    const name = String(given);
    if (/^(\.|file:)/.test(name) || isAbsolute(name)) {
      if (existsSync(realPathOf(name))) return realpathSync(realPathOf(name));
      throw new TypeError(`${option} names ${name}, but there is no file at ${realPathOf(name)}`);
    }
    try {
      resolveModule(name, join(folder, 'package.json'), 'import');
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'MODULE_NOT_FOUND')
        throw new TypeError(
          `${option} names ${inspect(given)}, which is no package of ${folder}. Install it, or begin the path of a file with "./"`,
        );
    }
    return name;
  }

  return {
    place: placeOf(folder, exclude),
    envFiles,
    preload: preload.map((name) => moduleOf('preload', name)),
    replace: Object.fromEntries(
      Object.entries(replace).map(([name, other]) => [
        name.replace(/^node:/, ''),
        moduleOf('replace', other),
      ]),
    ),
    stubs: Object.fromEntries(Object.entries(stubs).map(([name, stub]) => [name, stubText(name, stub)])),
    commands: commandsOf(commands),
    recordedStubs: Object.fromEntries(
      (options.recordedStubs ?? []).map((name) => [
        name,
        moduleOf('recordedStubs', resolve(projectFolderOf(entry), name.replace(/#[^#]*$/, ''))),
      ]),
    ),
  };
}

function commandsOf(commands: unknown): Readonly<Record<string, Command>> {
  if (typeof commands !== 'object' || commands === null || Array.isArray(commands))
    throw new TypeError(
      `commands is ${inspect(commands)}, but must have programs by name, such as { git: { stdout: 'abc123' } }`,
    );
  return Object.fromEntries(Object.entries(commands).map(([name, given]) => [name, commandOf(name, given)]));
}

function commandOf(name: string, given: unknown): Command {
  if (name === '' || /[/\s]/.test(name))
    throw new TypeError(
      `commands has "${name}", but takes the name of a program without its folder and arguments, such as "git"`,
    );
  if (typeof given === 'string' || (typeof given === 'object' && given !== null && 'href' in given)) {
    const path = realPathOf(given as string | URL);
    if (existsSync(path) && statSync(path).isFile()) return realpathSync(path);
    throw new TypeError(
      `commands.${name} names a Node program, but there is no file at ${path}. For fixed output, write { stdout: 'TEXT' }`,
    );
  }
  const {
    stdout = '',
    stderr = '',
    exitCode = 0,
    ...others
  } = Object(given) as Readonly<Record<string, unknown>>;
  const isRecord =
    typeof given === 'object' && given !== null && !Array.isArray(given) && Object.keys(others).length === 0;
  if (
    isRecord &&
    typeof stdout === 'string' &&
    typeof stderr === 'string' &&
    typeof exitCode === 'number' &&
    exitCode === (exitCode & 0xff)
  )
    return { stdout, stderr, exitCode };
  throw new TypeError(
    `commands.${name} is ${inspect(given)}, but must be the file of a Node program, or have the texts stdout and stderr and an exitCode from 0 to 255`,
  );
}
