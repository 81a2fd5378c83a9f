/** A guess is the test that `wavetank init` writes, as plain data. This file makes the first guess, from the project's files alone. */

import { existsSync, readFileSync } from 'node:fs';
import { basename, posix, resolve } from 'node:path';
import type { Prefix } from '../comparison/prefix.js';
import type { Forward } from '../programs/forwarding.js';
import type { HttpServiceOptions } from '../programs/outside/http-service.js';
import { guessDeployment, type Deployment } from './deployment/deployment.js';
import { readTsconfig } from './entry.js';
import { loadingOf, type Loading } from './loading.js';
import { BUILD_NOTE, builtConfigOf, usesNext } from './next-build.js';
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
  /** The system file whose hosts are tried, in place of those that the other fields describe. */
  readonly edited?: string;
  readonly entry: string;
  readonly argv: readonly string[];
  /** The working directory, if it is not the one that `program` chooses. */
  readonly cwd?: string;
  /** The variables, without those of `port` and `services`. */
  readonly env: Variables;
  /** The variables of the request file. Undefined without that file. */
  readonly recorded?: Variables;
  /** Those of them whose values the system file must not have. */
  readonly privateNames?: readonly string[];
  /** Those of them that the service does not get. */
  readonly unset?: readonly string[];
  /** The file from which Next.js gets the configuration of its build. */
  readonly builtConfig?: string | undefined;
  readonly envFiles: readonly string[];
  readonly exclude: readonly string[];
  readonly preload: readonly string[];
  readonly port: Port;
  /** The `forward` option of the service's program. */
  readonly forward: Forward;
  /** The path of the single request. */
  readonly path: string;
  /** The paths to try if that one always fails. */
  readonly sparePaths?: readonly string[];
  /** The stubs that the requests have met, the most used first, and those that the service replays. */
  readonly knownStubs?: readonly string[];
  readonly recordedStubs?: readonly string[];
  /** The outside hosts that answer each request with an empty object. */
  readonly standIns?: readonly string[];
  /** The option `prefix` of the clients. */
  readonly prefix?: Prefix;
  readonly services: Services;
  readonly deployment: Deployment;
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

/** Recorded requests often hash a password in JavaScript, which takes more steps than the default allows. */
export const MAX_STEPS = 200_000_000;
export const ANY_ANSWER: HttpServiceOptions = { answers: { '*': { body: {} } } };

const ROUTE = /\b(?:app|server|fastify)\.get\(\s*['"`](\/[\w/.-]*)['"`]/;

export function guessProject(project: Project, choices: Choices): Guess {
  const { folder, manifest, code } = project;
  const { file, start } = project.entry;
  const port = guessPort(project, choices.port);
  const [runner, runnerSource] =
    choices.runner === undefined ? guessRunner(project) : [choices.runner, 'from --runner'];
  const argv = start.argv.map((word) => word.replace(/\$PORT\b|\$\{PORT\}/, String(port.number)));
  const { deployment, notes: notDeployed } = guessDeployment(project, port.number);
  const guess = {
    name:
      typeof manifest['name'] === 'string' && manifest['name'] !== '' ? manifest['name'] : basename(folder),
    entry: localPath(project, file),
    argv,
    // A workspace may install the package with the entry file in a parent folder.
    ...(localPath(project, file).startsWith('../') && { cwd: './' }),
    ...loadingOf(
      project,
      usesNext(project) ? { ...start, env: { ...start.env, NODE_ENV: 'production' } } : start,
    ),
    builtConfig: builtConfigOf(project),
    exclude: [],
    forward: {},
    outside: [],
    port,
    path: ROUTE.exec(code)?.[1] ?? '/',
    services: guessServices(project),
    schema: guessSchema(project),
    deployment,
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
    ...notDeployed,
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
    ...(guess.services.postgres === undefined || guess.schema.type === 'recorded'
      ? []
      : notesOnSeeds(project)),
    ...notesOnServices(project),
    ...(usesNext(project) ? [BUILD_NOTE] : []),
  ];
  return { ...guess, notes };
}

/** All variables that the service gets. */
export function envOf({
  env,
  port,
  services,
  recorded = {},
  unset = [],
}: Pick<Guess, 'env' | 'port' | 'services' | 'recorded' | 'unset'>): Variables {
  return Object.fromEntries([
    ...Object.entries(recorded).filter(([name]) => !unset.includes(name)),
    ...Object.entries(env),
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
  // A workspace installs the tool in its root, but the tool's settings are in the folder of the service.
  const isOutside = guess.schema.type === 'program' && guess.schema.entry.startsWith('../');
  const addresses = envOf({ ...guess, env: {}, recorded: {} });
  return {
    env: Object.fromEntries(Object.entries(env).filter(([name]) => !(name in addresses))),
    envFiles: envFiles.filter(
      (name) => !guess.envFiles.includes(name) && !guess.exclude.includes(name.slice(2)),
    ),
    preload: preload.filter((name) => !guess.preload.includes(name)),
    ...(((cwd ?? guess.cwd) !== undefined || isOutside) && { cwd: cwd ?? './' }),
  };
}

/** The env files of the service and of the script, relative to the working directory of the migration program. */
export function envFilesOfSchema(guess: Guess): readonly string[] {
  const { envFiles, cwd } = loadingOfSchema(guess);
  return seenFrom(cwd, [...guess.envFiles, ...envFiles]);
}

export function seenFrom(cwd: string | undefined, files: readonly string[]): readonly string[] {
  return files.map((name) => (cwd === undefined ? name : posix.relative(cwd, name)));
}
