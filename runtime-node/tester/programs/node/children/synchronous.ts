/**
 * Runs a child to its end inside a call of its parent, as `spawnSync` does. The child and its own children get a clock that goes ahead of
 * the host's. Nothing else can happen meanwhile, so they cannot use the network. They cannot wait for promises either: V8 has one queue of
 * promise jobs, and the parent's are in it.
 */

import { inspect } from 'node:util';
import { promiseHooks } from 'node:v8';
import { PipeEnd } from '../../kernel/pipes.js';
import { current, currentIfAny, outside, type Kernel, type Process } from '../process.js';
import type { Exit, StreamSource } from './child.js';
import type { StartError } from './image.js';
import { startChild, type ChildCall } from './start-child.js';
import { ProcessTable, tableOf } from './table.js';

export interface SyncOptions {
  /** An object stands for a pipe, and has the input that the child reads from it. */
  readonly streams: readonly (StreamSource | { readonly input: string })[];
  readonly timeoutMs: number;
  readonly maxBytes: number;
  readonly killSignal: string;
}

export interface SyncResult {
  readonly pid: number;
  readonly exit: Exit;
  /** The output of each pipe except the standard input. */
  readonly output: readonly (string | undefined)[];
  readonly error: 'ETIMEDOUT' | 'ENOBUFS' | undefined;
}

const REMEDY =
  'Nothing else can run during a synchronous call. Use execFile, spawn or fork, or give a stand-in with the option `commands`.';

export function runSynchronously(
  parent: Process,
  call: ChildCall,
  options: SyncOptions,
): SyncResult | StartError {
  const startMs = parent.clock.loopMs;
  const { kernel, advance } = kernelAhead(parent.kernel, startMs);
  const outer = tableOf(parent);
  const table = new ProcessTable(kernel, outer.launcher, outer.main, outer);
  const pipes = options.streams.map((stream) => {
    if (typeof stream !== 'object' || stream instanceof PipeEnd) return undefined;
    const own = new PipeEnd().retain();
    own.write(stream.input);
    own.shutdown();
    return own;
  });
  const streams = options.streams.map((stream, fd) => pipes[fd]?.peer ?? (stream as StreamSource));
  const seen: { exit?: Exit; error?: SyncResult['error'] } = {};
  const child = startChild(parent, kernel, call, { streams, onExit: (exit) => (seen.exit = exit) });
  if (typeof child === 'string') return child;
  const isOpen = (pipe: PipeEnd | undefined, fd: number): boolean => fd > 0 && pipe?.hasEnded === false;
  const isOver = (): boolean => seen.exit !== undefined && (seen.error !== undefined || !pipes.some(isOpen));
  let deadlineMs = options.timeoutMs > 0 ? startMs + options.timeoutMs : Infinity;
  const refuse = (what: string): never =>
    parent.refuse(`a synchronous child that ${what} (${child.told})`, REMEDY);
  outer.inner = table;
  try {
    for (;;) {
      if (!outside(() => takeTurn(table))) refuse('uses promises');
      parent.step();
      const isFull = pipes.reduce((sum, pipe) => sum + (pipe?.unreadBytes ?? 0), 0) > options.maxBytes;
      if (seen.error === undefined && (isFull || (!isOver() && kernel.now.monotonic >= deadlineMs))) {
        seen.error = isFull ? 'ENOBUFS' : 'ETIMEDOUT';
        deadlineMs = Infinity;
        child.signal(options.killSignal);
      }
      if (isOver()) break;
      if (table.due() === Infinity && deadlineMs === Infinity) refuse('waits for input');
      advance(Math.min(table.due(), deadlineMs));
    }
    if (seen.error === undefined && [...table.children].some(({ isGone }) => !isGone))
      refuse('leaves a process behind');
  } finally {
    table.killAll();
    outer.inner = undefined;
  }
  parent.clock.spend(kernel.now.monotonic - startMs);
  const output = pipes.map((pipe, fd) => (fd === 0 ? undefined : pipe?.read(Infinity).data));
  return { pid: child.pid, exit: seen.exit as Exit, output, error: seen.error };
}

/** Returns false if a process needs a promise job, or has rejected a promise. */
function takeTurn(table: ProcessTable): boolean {
  const made: Promise<unknown>[] = [];
  const seen = { needsJob: false };
  const stop = promiseHooks.onInit((promise, awaited: unknown) => {
    if (currentIfAny() === undefined) return;
    seen.needsJob ||= awaited !== undefined;
    made.push(promise);
  }) as () => void;
  try {
    table.catchUp();
    for (const turn = table.run(() => undefined); turn.next().done !== true;);
  } finally {
    stop();
  }
  return (
    !seen.needsJob && !made.some((promise) => /^Promise \{\s*<rejected>/.test(inspect(promise, { depth: 0 })))
  );
}

function kernelAhead(
  host: Kernel,
  startMs: number,
): { readonly kernel: Kernel; readonly advance: (ms: number) => void } {
  const clocksAt = (monotonic: number): Kernel['now'] => ({
    monotonic,
    wall: host.now.wall - host.now.monotonic + monotonic,
  });
  let now = clocksAt(startMs);
  const { name, alarms, random, files, project } = host;
  const kernel: Kernel = {
    name,
    alarms,
    random,
    files,
    project,
    probe: (value) => host.probe(value),
    isSynchronous: true,
    get now() {
      return now;
    },
    get network(): never {
      return current().refuse('the network in a synchronous child', REMEDY);
    },
    block: (inode) => host.block(inode),
    notify: (notice) => host.notify(notice),
    mapStack: (text) => host.mapStack(text),
    killChildren: () => host.killChildren(),
  };
  return { kernel, advance: (ms) => void (now = clocksAt(Math.max(ms, now.monotonic + 1))) };
}
