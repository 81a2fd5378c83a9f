/** One node as a child process of `wavetank up`, and the filter for its log. */

import { fork, type ChildProcess } from 'node:child_process';
import { createInterface } from 'node:readline';
import { stripVTControlCharacters } from 'node:util';

import { waitsForFounders, type IdentityStatus } from '../../../core/actors/identity/status.js';
import { pc } from '../../adapter/support/colours.js';
import type { PlannedNode } from './up-plan.js';
import { startFlags } from './engine.js';

export interface ChildNode {
  readonly planned: PlannedNode;
  readonly process: ChildProcess;
  /** Resolves when the process has ended, with how it ended. */
  readonly ended: Promise<ChildEnd>;
}

export interface ChildEnd {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
}

/**
 * @param main the program that the child runs, with the arguments of the plan.
 * @param show receives a readable line of the child's log, and whether it matters also while the nodes start or stop.
 */
export function startChild(
  planned: PlannedNode,
  main: string,
  verbose: boolean,
  show: (line: string, isLasting: boolean) => void,
): ChildNode {
  const child = fork(main, planned.args, {
    stdio: ['ignore', 'inherit', 'pipe', 'ipc'],
    // The child gets its own process group, so that Ctrl-C reaches only `up`, which then stops each child once. If `up` dies, the
    // IPC channel closes, and the child stops by itself.
    detached: true,
    env: withoutServeSettings(process.env),
    execArgv: startFlags(),
  });
  if (child.stderr !== null) {
    createInterface({ input: child.stderr }).on('line', (line) => {
      const { level, message, event, ...fields } = parseLine(line);
      // Hide the advice on `--bootstrap-without`: `up` has started all nodes, and itself reports when one ends.
      const isNews = (level in COLOURS && !waitsForFounders(fields)) || QUIET_EVENTS.includes(event);
      const isOfUpgrade = UPGRADE_EVENTS.includes(event);
      if (verbose || isNews || isOfUpgrade)
        show(renderLine(planned.id, level, message), level === 'error' || level === 'fatal' || isOfUpgrade);
    });
  }
  const ended = new Promise<ChildEnd>((resolve) => {
    child.once('exit', (code, signal) => resolve({ code, signal }));
    child.once('error', () => resolve({ code: 1, signal: null }));
  });
  return { planned, process: child, ended };
}

/**
 * Removes the `WAVETANK_*` variables from a child's environment. They are meant for a single `serve`, and would override the
 * defaults that `up` relies on.
 */
function withoutServeSettings(env: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  return Object.fromEntries(Object.entries(env).filter(([name]) => !name.startsWith('WAVETANK_')));
}

const UPGRADE_EVENTS: readonly unknown[] = ['data-upgraded', 'upgrade-pending'];

const COLOURS: Readonly<Record<string, (text: string) => string>> = {
  warn: pc.yellow,
  error: pc.red,
  fatal: pc.red,
};
const QUIET_EVENTS: readonly unknown[] = ['leads', 'leads-no-more'];

function renderLine(id: number, level: string, message: string): string {
  // A message may quote untrusted input, so strip terminal control characters.
  const text = stripVTControlCharacters(message).replace(/\p{Cc}/gu, ' ');
  return `${pc.dim(`node ${id} |`)} ${COLOURS[level]?.(text) ?? text}`;
}

function parseLine(line: string): Partial<IdentityStatus> & {
  readonly level: string;
  readonly message: string;
  readonly event?: unknown;
} {
  try {
    const { level, msg, stack, ...fields } = JSON.parse(line) as Readonly<Record<string, unknown>>;
    if (typeof level === 'string' && typeof msg === 'string')
      return { ...fields, level, message: msg + placeIn(stack) };
  } catch {
    // The line is not from the log: it is an error of the command line or of Node itself, and is always shown.
  }
  return { level: 'error', message: line };
}

const OWN_CODE = /[/\\]dist[/\\](core|runtime-node)[/\\]|\bnode:/;

/** The first line of a stack that is in the user's code, such as a handler. */
function placeIn(stack: unknown): string {
  const lines = typeof stack === 'string' ? (stack.match(/^ +at .*:\d+\)?$/gm) ?? []) : [];
  const place = lines.find((line) => !OWN_CODE.test(line));
  return place === undefined ? '' : `, ${place.trim()}`;
}

export function describeEnd({ code, signal }: ChildEnd): string {
  if (signal !== null) return `was killed by ${signal}`;
  return code === 0 ? 'has stopped' : `ended with exit code ${code ?? 'unknown'}`;
}
