/** A service of Next.js runs in the simulator as in production, from its build. Its development server is a native compiler. */

import { spawnSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { installedAt } from '../../service/modules/manifest.js';
import { fieldsOf, type Fields } from './packages.js';
import type { Variables } from './saved-variables.js';
import type { Start } from './start-script.js';

interface Project {
  readonly folder: string;
  readonly code: string;
  readonly manifest: Fields;
  readonly entry: { readonly start: Start };
}

export const BUILD_NOTE =
  'the simulator runs the build of Next.js. Run `next build` after each change of the code';

/**
 * Next.js would compile `next.config.ts` at each start, with its native compiler. Its standalone server takes the field `config` of
 * this file through this variable instead, and so does the simulated one.
 */
export const BUILT_CONFIG = {
  file: 'required-server-files.json',
  variable: '__NEXT_PRIVATE_STANDALONE_CONFIG',
};

/** The path of that file, if the project needs it. `distDir` can move the build, so the newest one within two levels is taken. */
export function builtConfigOf(project: Project): string | undefined {
  if (!needsBuiltConfig(project)) return undefined;
  const below = (place: string): readonly string[] =>
    foldersIn(join(project.folder, place)).map((name) => `${place}/${name}`);
  const builtAtMs = (file: string): number => statSync(join(project.folder, file)).mtimeMs;
  const [newest = `./.next/${BUILT_CONFIG.file}`] = below('.')
    .flatMap((place) => [place, ...below(place)])
    .map((place) => `${place}/${BUILT_CONFIG.file}`)
    .filter((file) => existsSync(join(project.folder, file)))
    .sort((a, b) => builtAtMs(b) - builtAtMs(a));
  return newest;
}

/** A folder with its own manifest is a build, or another project with another build. */
function foldersIn(place: string): readonly string[] {
  try {
    return readdirSync(place).filter(
      (name) =>
        name !== 'node_modules' &&
        (existsSync(join(place, name, BUILT_CONFIG.file)) || !existsSync(join(place, name, 'package.json'))),
    );
  } catch {
    // It is a file, or belongs to another user.
    return [];
  }
}

function needsBuiltConfig(project: Project): boolean {
  return (
    usesNext(project) &&
    ['ts', 'mts'].some((ending) => existsSync(join(project.folder, `next.config.${ending}`)))
  );
}

export function builtConfigIn(file: string): Variables {
  const { config } = JSON.parse(readFileSync(file, 'utf8')) as {
    readonly config: unknown;
  };
  return { [BUILT_CONFIG.variable]: JSON.stringify(config) };
}

export const isNext = ({ entry, isCommand }: Start): boolean => isCommand && entry === 'next';

/** A server of the project's own can embed Next.js. */
export function usesNext({ entry, code }: Project): boolean {
  return isNext(entry.start) || /(?:\bimport \w+ from |\brequire\()['"]next['"]/.test(code);
}

/** Of the arguments, only the folder and the port also apply to `next start`. */
export function asInProduction(start: Start): Start {
  const { argv } = start;
  const isKept = (word: string, place: number): boolean =>
    /^(?:-p|--port(?:=.*)?)$/.test(word) ||
    /^(?:-p|--port)$/.test(argv[place - 1] ?? '') ||
    (place === 1 && !word.startsWith('-'));
  return argv[0] === 'start' ? start : { ...start, argv: ['start', ...argv.filter(isKept)] };
}

/** It runs the tool and not the script "build", which may also migrate a database. Returns why it has failed. */
export function buildNext({ folder, entry, manifest }: Project, variables: Variables): string | undefined {
  const place = entry.start.argv.slice(1, 2).filter((word) => isNext(entry.start) && !word.startsWith('-'));
  const [, command = ''] =
    /\bnext build\b([^&|;]*)/.exec(String(fieldsOf(manifest['scripts'])['build'])) ?? [];
  const flags = command.match(/--(?:webpack|turbo(?:pack)?|no-[\w-]+)\b/g) ?? [];
  const tool = installedAt(folder, 'next/dist/bin/next');
  if (tool === undefined)
    return 'next is not installed. Install it, and run `wavetank init --force --record`';
  process.stderr.write(
    'Running `next build`, because the simulator needs the build (--no-trial skips this).\n',
  );
  const { status } = spawnSync(process.execPath, [tool, 'build', ...place, ...flags], {
    cwd: folder,
    env: { ...variables, ...process.env, NEXT_TELEMETRY_DISABLED: '1' },
    stdio: ['ignore', 2, 2],
  });
  return status === 0 ? undefined : '`next build` fails. Make it work, and run `wavetank init --force`';
}
