/**
 * The trial runs share one process, which reads and compiles the service once. It is not that of `init`, which so outlives a service
 * that hangs or uses up the memory.
 */

import { fork, type ChildProcess } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { KNOWN_VALUES, type Knowledge } from '../../../adapter/support/private/known-values.js';
import type { Guess } from '../guess.js';
import { NO_EVIDENCE, type Evidence } from './evidence.js';
import type { ReplayPlan } from './replay.js';

const LIMIT_MINUTES = 10;
const MAX_ERROR_CHARS = 600;

export class Attempts {
  #child: ChildProcess | undefined;

  constructor(readonly folder: string) {}

  run(guess: Guess, plan: ReplayPlan): Promise<Evidence> {
    if (this.#child?.connected !== true)
      this.#child = fork(fileURLToPath(new URL('./child.js', import.meta.url)), {
        cwd: this.folder,
        execArgv: [],
        stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
      });
    const child = this.#child;
    let errors = '';
    const hear = (text: string): void => void (errors = (errors + text).slice(-MAX_ERROR_CHARS));
    child.stderr?.setEncoding('utf8').on('data', hear);
    return new Promise((resolve) => {
      const finish = (evidence: Evidence): void => {
        clearTimeout(limit);
        for (const event of ['message', 'error', 'close']) child.removeAllListeners(event);
        child.stderr?.off('data', hear);
        resolve(evidence);
      };
      const giveUp = (why: string): void => {
        child.kill('SIGKILL');
        this.#child = undefined;
        finish({ ...NO_EVIDENCE, obstacle: `${why}\n${errors}`.trim() });
      };
      const limit = setTimeout(
        giveUp,
        LIMIT_MINUTES * 60_000,
        `the run was stopped after ${LIMIT_MINUTES} minutes`,
      );
      child.on('message', ([evidence, knowledge]: [Evidence, Knowledge]) => {
        KNOWN_VALUES.learn(knowledge);
        finish(evidence);
      });
      child.on('error', ({ message }) => giveUp(`the simulator cannot be started: ${message}`));
      child.on('close', (code, signal) =>
        giveUp(`the simulator has ended with ${signal ?? `exit code ${code}`}`),
      );
      child.send([guess, plan]);
    });
  }

  close(): void {
    if (this.#child?.connected === true) this.#child.disconnect();
  }
}
