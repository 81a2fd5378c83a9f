/**
 * Runs a user's system for `wavetank view` in a process of its own. Node cannot unload a module, so that process is replaced when
 * the page opens something after a change of the code.
 */

import { fork, type ChildProcess } from 'node:child_process';
import type { Reply } from './driver.js';
import type { Order, Outcome } from './system-child.js';
import type { ViewedCode } from './system-sessions.js';

export interface SystemProcess {
  readonly hasSource: boolean;
  /** Answers an encoded `PageRequest` of a browser's tab with a `Reply`, as JSON. */
  ask(tab: string, question: string): Promise<string>;
}

/** @throws Error that says why the system does not load. */
export async function startSystemProcess(code: ViewedCode): Promise<SystemProcess> {
  let child: ChildProcess | undefined;

  async function load(): Promise<Outcome> {
    child?.kill();
    const started = fork(new URL('system-child.js', import.meta.url), { serialization: 'advanced' });
    child = started;
    const outcome = await exchange(started, { type: 'Load', code });
    if (outcome.type === 'Loaded') return outcome;
    started.kill();
    child = undefined;
    return outcome;
  }

  async function answer(order: Order): Promise<string> {
    const send = async (): Promise<Outcome> =>
      child?.connected === true ? exchange(child, order) : { type: 'Outdated' };
    let outcome = await send();
    if (outcome.type === 'Outdated') outcome = await load();
    else if (outcome.type === 'Failed') return refusal(outcome.reason);
    if (outcome.type === 'Failed')
      return refusal(`Your code does not load: ${outcome.reason}\nFix it, and load the page again.`);
    if (outcome.type === 'Loaded') outcome = await send();
    if (outcome.type === 'Answered') return outcome.json;
    return refusal(
      outcome.type === 'Failed'
        ? outcome.reason
        : 'Your code has changed while it was loaded. Load the page again.',
    );
  }

  const first = await load();
  if (first.type === 'Failed') throw new Error(first.reason);
  // The process takes one order at a time.
  let last: Promise<unknown> = Promise.resolve();
  return {
    hasSource: first.type === 'Loaded' && first.hasSource,
    ask(tab, question) {
      const reply = last.then(() => answer({ type: 'Ask', tab, question }));
      last = reply;
      return reply;
    },
  };
}

function exchange(child: ChildProcess, order: Order): Promise<Outcome> {
  return new Promise((resolve) => {
    const end = (outcome: Outcome): void => {
      child.off('message', end).off('exit', fail).off('error', fail);
      resolve(outcome);
    };
    const fail = (): void =>
      end({
        type: 'Failed',
        reason: 'the process of your system has ended. The terminal of "wavetank view" may say why',
      });
    child.on('message', end).on('exit', fail).on('error', fail).send(order);
  });
}

function refusal(error: string): string {
  return JSON.stringify({ error } satisfies Reply);
}
