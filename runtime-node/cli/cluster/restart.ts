/**
 * Lets `wavetank serve` go on in a new process after it had to stop the user's code. A cluster must survive that without a supervisor.
 *
 * The first process stays, because operators know its id. It runs the same command as a child, again after each further stop. It passes
 * signals and messages on, and ends as the child does. The child kills itself if its parent is gone.
 *
 * systemd signals every process of a unit, so the child may get one request twice. Only the parent can tell a second request from that.
 */

import { fork, type ChildProcess, type Serializable } from 'node:child_process';
import { isNotedCall } from '../../adapter/host/noted-calls.js';
import { PROCESS_TRUST } from '../../adapter/host/supervisor.js';
import { ExitCode } from '../shared/exit-codes.js';
import { endBy, STOP_SIGNALS } from '../shared/first-process.js';
import { expectSignalTwice } from '../shared/signals.js';

/** In a child it holds the calls that have hung, as JSON. Without them, a caller's retry would stop a lone node again. */
const HUNG_CALLS = '_WAVETANK_HUNG_CALLS';

/** How this process was started. The user's file may change each of these later. */
const FIRST_START = {
  cwd: process.cwd(),
  env: { ...process.env },
  execArgv: [...process.execArgv],
  argv: process.argv.slice(1),
};
let isChild = false;

/** Call it before the user's file is loaded. */
export function resumeAfterRestart(): void {
  const given = process.env[HUNG_CALLS];
  if (given === undefined || process.send === undefined) return;
  isChild = true;
  expectSignalTwice();
  Reflect.deleteProperty(process.env, HUNG_CALLS);
  for (const call of (JSON.parse(given) as unknown[]).filter(isNotedCall)) PROCESS_TRUST.hung.add(call);
  process.on('disconnect', () => process.kill(process.pid, 'SIGKILL'));
}

/** The node must be closed. */
export function restartInNewProcess(): void {
  const hungCalls = JSON.stringify(PROCESS_TRUST.hung.all());
  if (isChild) process.send?.({ hungCalls }, undefined, undefined, () => process.exit(ExitCode.fatal));
  else becomeParent(hungCalls);
}

function becomeParent(firstHungCalls: string): void {
  let stopRequests = 0;
  let child = start(firstHungCalls);

  function start(hungCalls: string): ChildProcess {
    const { argv, env, ...how } = FIRST_START;
    const [main = '', ...args] = argv;
    // The child gets its own process group, so that Ctrl-C reaches it only once.
    const started = fork(main, args, {
      ...how,
      detached: true,
      env: { ...env, [HUNG_CALLS]: hungCalls },
    });
    let next: string | undefined;
    started.on('message', (message) => {
      if (typeof message === 'object' && 'hungCalls' in message) next = String(message.hungCalls);
      else process.send?.(message, undefined, undefined, () => undefined);
    });
    started.on('error', (error) => {
      process.stderr.write(`error: cannot start the node again: ${error.message}\n`);
      process.exit(ExitCode.fatal);
    });
    // Unlike 'exit', this comes after the child's last message.
    started.on('close', (code, signal) => {
      if (next !== undefined && stopRequests === 0) child = start(next);
      else if (stopRequests > 1) process.exit(ExitCode.interrupted);
      else if (signal !== null) endBy(signal);
      else process.exit(next === undefined ? (code ?? ExitCode.fatal) : ExitCode.ok);
    });
    return started;
  }

  function passOn(signal: NodeJS.Signals): void {
    stopRequests += 1;
    child.kill(stopRequests === 1 ? signal : 'SIGKILL');
  }

  // The earlier listeners belong to the closed node, and would keep its state in memory.
  for (const event of [...STOP_SIGNALS, 'message', 'disconnect']) process.removeAllListeners(event);
  for (const signal of STOP_SIGNALS) process.on(signal, passOn);
  process.on('message', (message) => child.send(message as Serializable, () => undefined));
  process.on('disconnect', () => passOn('SIGINT'));
}
