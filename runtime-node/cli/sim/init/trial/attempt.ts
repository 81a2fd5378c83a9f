/** One trial run without faults, in its own process. So `init` outlives a service that hangs or uses up the memory. */

import { fork } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import type { Guess } from '../guess.js';
import { NO_EVIDENCE, type Evidence } from './evidence.js';
import type { ReplayPlan } from './replay.js';

const LIMIT_MINUTES = 10;
const MAX_ERROR_CHARS = 600;

export function attempt(folder: string, guess: Guess, plan: ReplayPlan): Promise<Evidence> {
  const child = fork(fileURLToPath(new URL('./child.js', import.meta.url)), {
    cwd: folder,
    execArgv: [],
    stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
  });
  let errors = '';
  child.stderr
    ?.setEncoding('utf8')
    .on('data', (text: string) => (errors = (errors + text).slice(-MAX_ERROR_CHARS)));
  return new Promise((resolve) => {
    const giveUp = (why: string): void => resolve({ ...NO_EVIDENCE, obstacle: `${why}\n${errors}`.trim() });
    const limit = setTimeout(() => {
      giveUp(`the run was stopped after ${LIMIT_MINUTES} minutes`);
      child.kill('SIGKILL');
    }, LIMIT_MINUTES * 60_000);
    child.once('message', (evidence) => resolve(evidence as Evidence));
    child.on('error', ({ message }) => giveUp(`the simulator cannot be started: ${message}`));
    child.once('close', (code, signal) => {
      clearTimeout(limit);
      giveUp(`the simulator has ended with ${signal ?? `exit code ${code}`}`);
    });
    child.send([guess, plan]);
  });
}
