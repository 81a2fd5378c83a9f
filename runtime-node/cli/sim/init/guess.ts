/** A guess is the test that `wavetank init` writes, as plain data. This file makes the first guess, from the project's files alone. */

import { existsSync, readFileSync } from 'node:fs';
import { basename, posix, resolve } from 'node:path';
import type { Forward } from '../../../simulator/programs/forwarding.js';
import { readTsconfig } from './entry.js';
import { loadingOf, type Loading } from './loading.js';
import { guessPort, type Port } from './port.js';
import { localPath, type Project } from './project.js';
import { guessRunner, type Runner } from './runner.js';
import type { Variables } from './saved-variables.js';
import { guessSchema, notesOnSeeds, type Schema } from './schema.js';
import { guessServices, notesOnServices, type Services } from './services.js';

export interface Choices {
  readonly entry?: string;
  readonly port?: number;
  readonly runner?: Runner;
}

/** The settings that `init` has inferred for simulating a service. File paths begin with "./" or "../". */
export interface Guess {
  readonly name: string;
  readonly entry: string;
  readonly argv: readonly string[];
  /** The variables, without those of `port` and `services`. */
  readonly env: Variables;
  /** The variables of the request file. Undefined without that file. */
  readonly recorded?: Variables;
  readonly envFiles: readonly string[];
  readonly exclude: readonly string[];
  readonly preload: readonly string[];
  readonly port: Port;
  /** The `forward` option of the service's program. */
  readonly forward: Forward;
  /** The path of the single request. */
  readonly path: string;
  readonly services: Services;
  /** The outside hosts for which the request file has recorded answers. */
  readonly outside: readonly string[];
  /** This field and the next apply only with Postgres. */
  readonly schema: Schema;
  readonly login: { readonly user?: string; readonly database?: string };
  readonly paceMs?: number;
  readonly runner: Runner;
  readonly runnerSource: string;
  /** The files that are written use `require`. */
  readonly isCommonJs: boolean;
  readonly notes: readonly string[];
}

const ROUTE = /\b(?:app|server|fastify)\.get\(\s*['"`](\/[\w/.-]*)['"`]/;

export function guessProject(project: Project, choices: Choices): Guess {
  const { folder, manifest, code } = project;
  const { file, start } = project.entry;
  const port = guessPort(project, choices.port);
  const [runner, runnerSource] =
    choices.runner === undefined ? guessRunner(project) : [choices.runner, 'from --runner'];
  const argv = start.argv.map((word) => word.replace(/\$PORT\b|\$\{PORT\}/, String(port.number)));
  const guess = {
    name:
      typeof manifest['name'] === 'string' && manifest['name'] !== '' ? manifest['name'] : basename(folder),
    entry: localPath(project, file),
    argv,
    ...loadingOf(project, start),
    exclude: [],
    forward: {},
    outside: [],
    port,
    path: ROUTE.exec(code)?.[1] ?? '/',
    services: guessServices(project),
    schema: guessSchema(project),
    login: {},
    runner,
    runnerSource,
    isCommonJs: runner === 'jest' && manifest['type'] !== 'module',
  };
  const { problem } = readTsconfig(folder);
  const notes = [
    ...(readFileSync(resolve(folder, 'package.json')).includes(0)
      ? ['Node cannot read package.json in UTF-16: save it as UTF-8']
      : []),
    ...(problem === undefined
      ? []
      : [`TypeScript files cannot run until tsconfig.json can be read: ${problem}`]),
    ...project.compose.notes,
    ...start.leftOut
      .filter(
        (command) =>
          !/migrat/i.test(command) || guess.services.postgres === undefined || guess.schema.type === 'none',
      )
      .map((command) => `the test does not run \`${command}\``),
    ...start.envFiles
      .filter((name) => !existsSync(resolve(folder, name)))
      .map((name) => `there is no ${name}, so it is left out`),
    ...[...argv, ...Object.values(envOf(guess))]
      .filter((word) => /\$[\w{(]/.test(word))
      .map((word) => `no shell replaces ${word}: write its value`),
    ...(guess.services.postgres === undefined ? [] : notesOnSeeds(project)),
    ...notesOnServices(project),
  ];
  return { ...guess, notes };
}

/** All variables that the service gets. */
export function envOf({
  env,
  port,
  services,
  recorded,
}: Pick<Guess, 'env' | 'port' | 'services' | 'recorded'>): Variables {
  return Object.fromEntries([
    ...Object.entries({ ...recorded, ...env }),
    ...port.variables.map((name) => [name, String(port.number)] as const),
    ...Object.values(services).flatMap((service) => Object.entries(service?.env ?? {})),
  ]);
}

/**
 * The variables, env files and preloads of the migration program, beyond those of the service. The test's server addresses
 * override those in the migration's script.
 */
export function loadingOfSchema(guess: Guess): Loading {
  const {
    env = {},
    envFiles = [],
    preload = [],
    cwd,
  } = (guess.schema.type === 'program' && guess.schema.loading) || {};
  const addresses = envOf({ ...guess, env: {}, recorded: {} });
  return {
    env: Object.fromEntries(Object.entries(env).filter(([name]) => !(name in addresses))),
    envFiles: envFiles.filter(
      (name) => !guess.envFiles.includes(name) && !guess.exclude.includes(name.slice(2)),
    ),
    preload: preload.filter((name) => !guess.preload.includes(name)),
    ...(cwd !== undefined && { cwd }),
  };
}

/** The env files of the service and of the script, relative to the working directory of the migration program. */
export function envFilesOfSchema(guess: Guess): readonly string[] {
  const { envFiles, cwd } = loadingOfSchema(guess);
  return [...guess.envFiles, ...envFiles].map((name) =>
    cwd === undefined ? name : posix.relative(cwd, name),
  );
}
