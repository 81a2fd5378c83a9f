/** Reads the facts in the files of a project, before anything is guessed. Nothing is run. */

import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { relative, resolve } from 'node:path';
import { localFilesOf } from '../../service/modules/local-imports.js';
import { manifestIn } from '../../service/modules/manifest.js';
import type { Tested } from '../requests/format.js';
import { decodeLeniently } from '../../adapter/support/decode-text.js';
import { packageManagerOf, type PackageManager } from '../../service/modules/package-manager.js';
import { findEntry, type Entry } from './entry.js';
import { isIgnored } from './own-files.js';
import { notInstalled, type Fields } from './packages.js';
import { COMPOSE, readCompose, type Compose } from './compose.js';
import { KNOWN_VALUES } from '../../adapter/support/private/known-values.js';
import { envVariables, type Variables } from './saved-variables.js';

export interface Project {
  readonly folder: string;
  readonly manifest: Fields;
  readonly tool: PackageManager;
  readonly entry: Entry;
  /** The text of the entry file and of the project's files that it imports. */
  readonly code: string;
  /** The text of the project's configuration files, including Prisma schemas. */
  readonly settings: string;
  /** The text of the compose files that git does not ignore. */
  readonly composeText: string;
  readonly compose: Compose;
  /**
   * The variables from `.env` and the like. These may be secret, so no value but a port or a word for Postgres gets into a file
   * that `init` writes.
   */
  readonly own: Variables;
  /** The text of the `.env` files, including those for other stages, such as `.env.production`. */
  readonly ownText: string;
  /** The variables from `.env.example` and compose files, which are committed. */
  readonly examples: Variables;
  readonly uninstalled: readonly string[];
  /** What a recorded test run has shown. */
  readonly tested?: Tested;
}

export const EXAMPLE = /^\.?env[.-](example|sample|template|dist|defaults)$|^\.?(example|sample)\.env$/;
const SETTINGS =
  /^(config|settings|knexfile|ormconfig|(drizzle|prisma|mikro-orm)\.config)\.([cm]?[jt]s|json|ya?ml|toml)$|\.prisma$/;
const IN_CONFIG = /\.([cm]?[jt]s|json5?|ya?ml|toml)$/;
/** A larger file holds data, and not settings. */
const MAX_SETTINGS_BYTES = 256 * 1_024;

/** @throws Error with the cause and the remedy. */
export function readProject(folder: string, givenEntry?: string): Project {
  const manifest = manifestOf(folder);
  const entry = findEntry(folder, manifest, givenEntry);
  const texts = (names: RegExp, ...places: readonly string[]): readonly string[] =>
    places.flatMap((place) =>
      namesIn(resolve(folder, place), names).map((name) => textIn(resolve(folder, place), name)),
    );
  const composeFiles = ['.', 'docker', '.devcontainer'].flatMap((place) =>
    namesIn(resolve(folder, place), COMPOSE).map((name) => `${place}/${name}`),
  );
  const ignored = composeFiles.filter((name) => isIgnored(folder, name));
  const composeTexts = composeFiles
    .filter((name) => !ignored.includes(name))
    .map((name) => textIn(folder, name));
  const compose = readCompose(composeTexts);
  const ofStages = namesIn(folder, /^\.env\.|.\.env$/).filter((name) => !EXAMPLE.test(name));
  const ownFiles = ['.env', '.env.local', ...entry.start.envFiles];
  const ownTexts = ownFiles.map((name) => textIn(folder, name));
  const project: Project = {
    folder,
    manifest,
    tool: packageManagerOf(folder),
    entry,
    code: (existsSync(entry.file) ? localFilesOf(entry.file) : [])
      .map(({ bytes }) => decodeLeniently(bytes))
      .join('\n'),
    settings: [
      ...texts(SETTINGS, '.', 'prisma', 'prisma/schema', 'src/prisma'),
      ...texts(IN_CONFIG, 'config'),
    ].join('\n'),
    composeText: composeTexts.join('\n'),
    compose,
    own: envVariables(ownTexts),
    ownText: [...ownTexts, ...[...ofStages, ...ignored].map((name) => textIn(folder, name))].join('\n'),
    examples: { ...compose.variables, ...envVariables(texts(EXAMPLE, '.')) },
    uninstalled: notInstalled(folder, manifest),
  };
  // `init` prints the words of the service and of its build, also if no trial gets to its end.
  for (const text of ownTexts) KNOWN_VALUES.add(Object.entries(envVariables([text])), 'private');
  const { code, settings, composeText, examples } = project;
  KNOWN_VALUES.publish(
    `the project ${folder}`,
    [folder, JSON.stringify(manifest), code, settings, composeText, ...Object.values(examples)].join('\n'),
  );
  return project;
}

/** @throws Error with the remedy. */
export function manifestOf(folder: string): Fields {
  const manifest = manifestIn(folder);
  if (manifest !== undefined) return manifest;
  throw new Error(
    `${folder} has no package.json. Run this in the folder of your service, or make a project with \`wavetank new NAME\``,
  );
}

/** The path from the project's folder. It begins with "./" or "../". */
export function localPath({ folder }: Pick<Project, 'folder'>, file: string): string {
  return relative(folder, resolve(folder, file))
    .replaceAll('\\', '/')
    .replace(/^(?!\.\.\/)/, './');
}

/** The matching names in a folder, sorted; empty if there is no such folder. */
export function namesIn(folder: string, pattern: RegExp): readonly string[] {
  return statSync(folder, { throwIfNoEntry: false })?.isDirectory() === true
    ? readdirSync(folder)
        .filter((name) => pattern.test(name))
        .toSorted()
    : [];
}

/** Reads a file of the project. Empty if the file is missing, too large or unreadable. */
export function textIn(folder: string, name: string): string {
  const path = resolve(folder, name);
  try {
    const stats = statSync(path);
    return stats.isFile() && stats.size <= MAX_SETTINGS_BYTES ? decodeLeniently(readFileSync(path)) : '';
  } catch {
    return '';
  }
}
