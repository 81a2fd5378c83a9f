/** A program that the simulator can run on a host. */

import { existsSync } from 'node:fs';
import { realpath } from 'node:fs/promises';
import { inspect } from 'node:util';
import { NODE_PROGRAM_FAULTS } from '../../../sim/tester/processes/protocol.js';
import type { Monitor } from '../../../sim/tester/processes/run-state.js';
import type { ServiceFaultKind } from '../../../sim/scenario/fault.js';
import { reasonOf } from '../../adapter/support/reason.js';
import { localFilesOf } from '../../service/modules/local-imports.js';
import { decodeLeniently } from '../../adapter/support/decode-text.js';
import { IS_MAIN_REALM } from '../../adapter/support/realm.js';
import { checkImports } from './loader/check-imports.js';
import { codeAt, type Bundle } from './loader/code.js';
import { sourcesOf } from './loader/sources.js';
import { forwardsOf } from './forwarding.js';
import { loadingSettings, realPathOf, type ProgramOptions } from './loading-options.js';
import { isListOf, isRecordOf, type Rules } from './option-rules.js';
import { projectAt } from './project.js';
import type { ApiWords } from '../../../sim/tester/processes/api-words.js';
import { KNOWN_VALUES } from '../../adapter/support/private/known-values.js';

export type { ProgramOptions };

/** A built-in program that other programs use. @opaque */
export interface Service {
  readonly monitor?: Monitor;
  /** How reports show its calls. @internal */
  readonly api?: ApiWords;
  /** Set for the stand-in of an outside service. */
  readonly faults?: readonly ServiceFaultKind[];
  /** If false, most faults go to the other hosts. */
  readonly isUnderTest: boolean;
}

/** A program. Several hosts can run the same one. */
export interface Program {
  readonly bundle: Bundle;
  readonly options: ProgramOptions;
  /** Set for the nodes of `cluster`, and for `mailServer` and `httpService`. */
  readonly service?: Service | undefined;
  /** The same code with other options. `env`, `files`, `replace`, `stubs` and `commands` are added to the present ones. */
  with(options: ProgramOptions): Program;
}

/** The type of every `Program` except a database. */
export interface NodeProgram extends Program {
  readonly type: 'NodeProgram';
}

/**
 * Makes a program of a `.ts` or `.js` entry file. It loads its modules and packages as under Node or `tsx`.
 *
 * @param file a path from the working directory, or a URL such as `new URL('./worker.ts', import.meta.url)`.
 * @throws Error that says what is wrong with the file or the options.
 */
export async function program(file: string | URL, options: ProgramOptions = {}): Promise<Program> {
  const path = realPathOf(file);
  if (!existsSync(path))
    throw new Error(
      `there is no program at ${path}. For a file beside this one, write program(new URL('./NAME', import.meta.url))`,
    );
  const entry = await realpath(path);
  const explained = <Result>(load: () => Result): Result => {
    try {
      return load();
    } catch (error) {
      throw new Error(`cannot load the program ${path}: ${reasonOf(error)}`, { cause: error });
    }
  };
  const ownFiles = Object.fromEntries(
    explained(() => localFilesOf(entry)).map((own) => [own.path, own.bytes]),
  );
  for (const [own, bytes] of Object.entries(ownFiles))
    KNOWN_VALUES.publish(own, `${own}\n${decodeLeniently(bytes)}`);
  const made = programOf(codeAt(entry, { ownFiles }), options);
  // Skip the check if these options could supply modules, and under Jest, which has its own resolver.
  if (IS_MAIN_REALM && (options.replace ?? options.files ?? options.preload) === undefined)
    explained(() =>
      checkImports(sourcesOf(made.bundle, projectAt(made.bundle, loadingSettings(entry, options).place))),
    );
  return made;
}

const OPTIONS = [
  'env',
  'envFiles',
  'argv',
  'files',
  'exclude',
  'cwd',
  'preload',
  'replace',
  'stubs',
  'recordedStubs',
  'commands',
  'expose',
  'forward',
  'faults',
  'graceMs',
  'mayThrow',
  'maxSteps',
];

const MAX_GRACE_MS = 3_600_000;

const FORMS: Rules = {
  graceMs: [
    (ms) => Number.isInteger(ms) && Number(ms) >= 1 && Number(ms) <= MAX_GRACE_MS,
    `be a whole number of milliseconds from 1 to ${MAX_GRACE_MS}`,
  ],
  argv: [Array.isArray, `be a list, such as ['--port', '3000']`],
  recordedStubs: [
    isListOf((name) => typeof name === 'string' && /.#./.test(name)),
    `list files with their exports, such as ['./auth.js#verify']`,
  ],
  faults: [Array.isArray, `be a list, such as ['network', 'pause']`],
  env: [isRecordOf(() => true), `have variables by name, such as { PORT: '3000' }`],
  files: [
    isRecordOf((content) => typeof content === 'string' || ArrayBuffer.isView(content)),
    `have a text or bytes for each path, such as { 'state.json': '{}' }`,
  ],
};

function checkForms(options: ProgramOptions): void {
  for (const [name, [fits, wanted]] of Object.entries(FORMS)) {
    const value = options[name as keyof ProgramOptions] ?? undefined;
    if (value !== undefined && !fits(value))
      throw new TypeError(
        `${name} is ${inspect(value, { depth: 1, maxStringLength: 80 })}, but must ${wanted}`,
      );
  }
}

/** @throws TypeError that says what is wrong. */
export function checkProgramOptions(options: ProgramOptions): void {
  const option = Object.keys(options).find((name) => !OPTIONS.includes(name));
  if (option !== undefined)
    throw new TypeError(`a program has no option "${option}". It has ${OPTIONS.join(', ')}`);
  checkForms(options);
  const fault = options.faults?.find((name) => !NODE_PROGRAM_FAULTS.includes(name));
  if (fault !== undefined)
    throw new TypeError(`there is no fault "${fault}". There are: ${NODE_PROGRAM_FAULTS.join(', ')}`);
  const { expose = [] } = options;
  if (!Array.isArray(expose) || !expose.every(Number.isInteger))
    throw new TypeError(`expose is ${JSON.stringify(expose)}, but must list ports, such as [3000]`);
  forwardsOf(options.forward);
}

export function programOf(bundle: Bundle, options: ProgramOptions, service?: Service): NodeProgram {
  checkProgramOptions(options);
  loadingSettings(bundle.file, options);
  return {
    type: 'NodeProgram',
    bundle,
    options,
    service,
    with: (more) => {
      checkForms(more);
      return programOf(
        bundle,
        {
          ...options,
          ...more,
          env: { ...options.env, ...more.env },
          files: { ...options.files, ...more.files },
          replace: { ...options.replace, ...more.replace },
          stubs: { ...options.stubs, ...more.stubs },
          commands: { ...options.commands, ...more.commands },
        },
        service,
      );
    },
  };
}
