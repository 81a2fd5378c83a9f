/** Small native addons in C, and programs that use them. */

import { execFileSync } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { program, type Program, type ProgramOptions } from '../../runtime-node/processes/index.js';
import type { Fault } from '../../sim/scenario/fault.js';
import { writeProject } from '../runtime-node/tester/programs/projects.js';
import { runWith, valuesOf, type Outcome } from '../runtime-node/tester/programs/support.js';

const HEADERS =
  'arpa/inet dirent dlfcn errno fcntl netdb pthread stdio stdlib string sys/auxv sys/file sys/mman sys/random sys/stat sys/syscall time unistd';

/** Functions of Node-API are called without prototypes. */
const HEAD = `#define _GNU_SOURCE
  ${HEADERS.replace(/\S+/g, '#include <$&.h>\n')}
  typedef void *any;
  static any env, argument;
  static char text[1000];
  static long number;`;

/** The addon exports the function `run` of its code, which finds its one argument in `argument`, `text` and `number`. */
const TAIL = `static any call(any given, any info) {
    size_t count = 1;
    any result = NULL;
    napi_get_cb_info(env = given, info, &count, &argument, NULL, NULL);
    napi_get_value_string_utf8(env, argument, text, sizeof text, NULL);
    napi_get_value_int64(env, argument, &number);
    napi_create_int64(env, run(), &result);
    return result;
  }
  any napi_register_module_v1(any env, any exports) {
    any function;
    napi_create_function(env, "run", 3L, call, NULL, &function);
    return function;
  }`;

export function compile(file: string, code: string, ...flags: readonly string[]): void {
  const args = [
    '-std=gnu11',
    '-shared',
    '-fPIC',
    '-w',
    ...['implicit-function-declaration', 'int-conversion', 'incompatible-pointer-types'].map(
      (name) => `-Wno-${name}`,
    ),
    '-xc',
    '-',
    '-xnone',
  ];
  execFileSync('cc', [...args, '-o', file, ...flags], { input: `${HEAD}\n${code}` });
}

export interface AddonProject {
  /** C, with a function `long run()`. */
  readonly code: string;
  /** JavaScript, with the functions `run` and `say`. */
  readonly main?: string;
  /** C for a shared library beside the addon. */
  readonly library?: string;
  readonly flags?: readonly string[];
  readonly index?: string;
  readonly options?: ProgramOptions;
}

/** Gives the folder. The addon is the package `fast`. */
export function writeAddon({ code, main = 'say(run())', library, flags = [], index }: AddonProject): string {
  const folder = writeProject({
    'main.cjs': `require('./say.cjs'); const run = require('fast'); ${main}`,
    'node_modules/fast/index.js': index ?? `module.exports = require('./fast.node');`,
  });
  const own = join(folder, 'node_modules/fast');
  mkdirSync(join(own, 'lib'));
  if (library !== undefined) compile(join(own, 'lib/libown.so'), library);
  const linking = library === undefined ? [] : [`-L${own}/lib`, '-lown', '-Wl,-rpath,$ORIGIN/lib'];
  compile(join(own, 'fast.node'), `${code}\n${TAIL}`, ...linking, ...flags);
  return folder;
}

export const addonProgram = (project: AddonProject): Promise<Program> =>
  program(join(writeAddon(project), 'main.cjs'), project.options);

export const outcomeOf = async (project: AddonProject, ...faults: readonly Fault[]): Promise<Outcome> =>
  runWith({ a: await addonProgram(project) }, faults);

export const saidBy = async (
  project: AddonProject,
  ...faults: readonly Fault[]
): Promise<readonly unknown[]> => valuesOf({ a: await addonProgram(project) }, faults);
