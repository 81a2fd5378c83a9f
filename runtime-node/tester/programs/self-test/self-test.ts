/** The self-test. On a version of Node that our CI has not tested, `checks.ts` is simulated once before any program of the user. */

import { extname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Watcher } from '../../../../sim/tester/processes/watcher.js';
import type { ProcessSystem } from '../../../../sim/tester/processes/system.js';
import { chooseProfile } from '../../../../sim/system/choose-profile.js';
import { runSystem } from '../../../../sim/system/run.js';
import { codeAt } from '../loader/code.js';
import { IS_TESTED_NODE } from '../node-internals/tested-versions.js';
import { ownFault } from '../own-fault.js';
import { programOf, type Program } from '../program.js';
import { hasPassed, keyOfSelfTest, rememberPass } from './passes.js';

/** The type of `defineProcesses`. It is passed in, because its file imports this one. */
type Define = (definition: {
  readonly name: string;
  readonly processes: Readonly<Record<string, Program>>;
  readonly watch: () => Watcher;
}) => ProcessSystem;

const HERE = fileURLToPath(import.meta.url);

let isBegun = IS_TESTED_NODE;
let failure: { readonly what: string; readonly cause: unknown } | undefined;

/** Runs the self-test at most once per thread. A pass is also cached on disk. @throws Error at every call if the test has failed. */
export function demandWorkingNode(define: Define): void {
  if (!isBegun) {
    isBegun = true;
    const key = keyOfSelfTest();
    if (!hasPassed(key)) {
      failure = runSelfTest(define);
      if (failure === undefined) rememberPass(key);
    }
  }
  if (failure !== undefined) ownFault(failure.what, failure.cause);
}

/** Returns undefined if the self-test passes. */
export function runSelfTest(define: Define): typeof failure {
  let check = 'the start of a program';
  let isOver = false;
  const failed = (cause: unknown): typeof failure => ({ what: `Its self-test fails at "${check}"`, cause });
  try {
    const checks = programOf(codeAt(join(HERE, '..', `checks${extname(HERE)}`)), {});
    const system = define({
      name: 'self-test',
      processes: { server: checks, client: checks },
      watch: () => ({
        logLine: ({ process, text }) => void (process === 'client' && (check = text)),
        ended: (process) => void (isOver ||= process === 'client'),
        unfinished: () => (isOver ? undefined : 'the check never ends'),
      }),
    });
    const report = runSystem(system, chooseProfile(system, 'calm').storm(1));
    return report.verdict === 'valid' ? undefined : failed(report.failure?.detail ?? report.excuse);
  } catch (error) {
    return failed(error);
  }
}
