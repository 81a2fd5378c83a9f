/** `wavetank new`: a small project with a service, its tests and a CI file. It needs no network. */

import { execSync } from 'node:child_process';
import { existsSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { Command, Option } from 'commander';
import { shippedExercises } from '../../tools/exercises/folder.js';
import { reasonOf } from '../../adapter/support/reason.js';
import { packageVersion } from '../../adapter/support/version.js';
import { quoted } from '../../adapter/support/quoted.js';
import { refuse, refuseCaught } from '../shared/refuse.js';
import { containerFiles, IN_CONTAINER } from './container-files.js';
import { exerciseFiles, exerciseManifest } from './exercise-files.js';
import {
  EXAMPLES,
  POSTGRES_EXAMPLE,
  PROGRAMS_EXAMPLE,
  projectFiles,
  TICKETS_EXAMPLE,
  type Example,
} from './new-files.js';
import { packageFolder } from '../../adapter/support/package-folder.js';
import { npmAt } from '../../service/modules/package-manager.js';
import { printResult, withJsonOption, type JsonFlag } from '../shared/json-option.js';

type Files = Readonly<Record<string, string>>;

interface NewFlags extends JsonFlag {
  readonly example: Example;
  readonly exercise?: string;
  readonly wavetank?: string;
  readonly docker?: boolean;
}

export function newCommand(): Command {
  return withJsonOption(new Command('new'))
    .description('create a project with a service of your own, its tests and a CI file')
    .argument('<folder>', 'a folder that does not exist, or is empty')
    .addOption(
      new Option('--example <name>', 'the service to start from')
        .choices([...Object.keys(EXAMPLES), PROGRAMS_EXAMPLE, POSTGRES_EXAMPLE, TICKETS_EXAMPLE])
        .default('job-queue'),
    )
    .addOption(
      new Option(
        '--exercise <exercise>',
        `a student's project instead, for a teacher's folder or one of ${[...shippedExercises().keys()].join(', ')}`,
      ).conflicts('example'),
    )
    .option(
      '--wavetank <spec>',
      'the dependency in package.json (default: a copy of this package, in vendor/)',
    )
    .option('--docker', 'also create a Dockerfile and a compose file, for macOS and Windows')
    .addHelpText(
      'after',
      '\nExit codes: 0 created, 1 the folder cannot be used, 2 bad arguments.\n\nExamples:\n  wavetank new my-service\n  wavetank new homework --exercise broadcast',
    )
    .action((folder: string, flags: NewFlags, command: Command) => {
      const { example, exercise } = flags;
      let handedOut: Files | undefined;
      try {
        handedOut = exercise === undefined ? undefined : exerciseFiles(exercise);
      } catch (error) {
        refuseCaught(command, error);
      }
      try {
        create(folder, flags, handedOut);
      } catch (error) {
        refuse(`cannot create ${folder}: ${reasonOf(error)}`);
      }
      const own =
        exercise !== undefined
          ? ['npx wavetank grade   # README.md has the task']
          : example === TICKETS_EXAMPLE
            ? ['npx wavetank init   # needs an installed Postgres: see README.md', 'npx wavetank sim']
            : ['npm test', 'npm start'];
      const next = ['npm install', ...(flags.docker === true ? [IN_CONTAINER] : own)];
      printResult(
        flags,
        exercise === undefined ? { folder, example } : { folder, exercise },
        [`Created ${folder}. Next:`, `cd ${quoted(folder)}`, ...next].join('\n  '),
      );
    });
}

/** @param handedOut the files of an exercise, in place of those of the example. */
function create(folder: string, { example, wavetank, docker }: NewFlags, handedOut: Files | undefined): void {
  if (existsSync(folder) && readdirSync(folder).some((name) => name !== '.git')) {
    throw new Error('it is not empty, and nothing was changed. Name a new folder');
  }
  const name = basename(resolve(folder))
    .toLowerCase()
    .replace(/[^a-z0-9]+/g, '-')
    .replace(/^-|-$/g, '');
  const project = name === '' || name === 'wavetank' ? 'my-service' : name;
  const dependency = wavetank ?? copyPackage(folder);
  const files =
    handedOut === undefined
      ? projectFiles(project, example, dependency)
      : { ...handedOut, 'package.json': exerciseManifest(project, dependency) };
  const container =
    docker === true ? containerFiles(resolve(folder), npmAt(resolve(folder)), 'npm test') : {};
  for (const [file, text] of Object.entries({ ...files, ...container })) {
    mkdirSync(dirname(join(folder, file)), { recursive: true });
    writeFileSync(join(folder, file), text);
  }
}

/** Copies this package into the project, which then installs exactly this version on any computer, without a registry. */
function copyPackage(folder: string): string {
  const vendor = resolve(folder, 'vendor');
  mkdirSync(vendor, { recursive: true });
  // Through a shell, because npm is a script on Windows. The path goes through the environment, so it needs no quoting.
  const env = { ...process.env, npm_config_pack_destination: vendor, WAVETANK_IS_BUILT: '1' };
  execSync('npm pack --offline --ignore-scripts --loglevel error', {
    cwd: packageFolder(),
    env,
    stdio: 'pipe',
  });
  return `file:vendor/wavetank-${packageVersion()}.tgz`;
}
