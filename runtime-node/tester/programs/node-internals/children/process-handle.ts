/** Replaces libuv for Node's `child_process`: the bindings `process_wrap` and `spawn_sync`. */

import { constants } from 'node:os';
import { posix } from 'node:path';
import { PipeEnd } from '../../kernel/pipes.js';
import { USER_ID } from '../../node/builtins/machine.js';
import type { Child, Exit, StreamSource } from '../../node/children/child.js';
import { sendSignal } from '../../node/children/kill.js';
import { startChild, type ChildCall, type Connect } from '../../node/children/start-child.js';
import { runSynchronously } from '../../node/children/synchronous.js';
import { current, type Process } from '../../node/process.js';
import { bound, status } from '../net/handle.js';
import { bufferOf, textOf } from '../net/stream-handle.js';
import type { ChildPipe } from './pipe-handle.js';

interface Stdio {
  readonly type: 'ignore' | 'pipe' | 'overlapped' | 'inherit' | 'fd' | 'wrap';
  readonly fd?: number;
  readonly ipc?: boolean;
  readonly handle?: Partial<ChildPipe>;
  readonly input?: Uint8Array;
}

interface SpawnOptions {
  readonly file: string;
  readonly args?: readonly unknown[];
  readonly cwd?: string | null;
  readonly envPairs?: readonly string[];
  readonly stdio: readonly Stdio[];
  readonly detached?: boolean;
  readonly uid?: number | null;
  readonly gid?: number | null;
}

interface SyncOptions extends SpawnOptions {
  readonly timeout?: number | null;
  readonly maxBuffer?: number | null;
  readonly killSignal?: number;
}

export const PROCESS_FLAGS = {
  kProcessFlagDetached: 1,
  kProcessFlagWindowsHide: 0,
  kProcessFlagWindowsVerbatimArguments: 0,
};

export class ProcessHandle {
  declare onexit: (code: number, signal: string) => void;
  declare pid: number | undefined;
  readonly resourceType = 'ProcessWrap';
  readonly #process = current();
  #child: Child | undefined;
  #isReferenced = true;

  constructor(readonly connect: Connect) {}

  /** Newer versions of Node pass the options one by one. */
  spawn(...given: [SpawnOptions] | unknown[]): number {
    const [file, args, cwd, envPairs, stdio, flags, uid, gid] = given;
    const options = (
      typeof file === 'string'
        ? {
            file,
            args,
            cwd,
            envPairs,
            stdio,
            detached: flags === PROCESS_FLAGS.kProcessFlagDetached,
            uid,
            gid,
          }
        : file
    ) as SpawnOptions;
    const parent = this.#process;
    checkStdio(parent, options.stdio);
    const ends = options.stdio.map(({ type, handle, ipc }) => {
      if (type !== 'pipe' && type !== 'overlapped') return undefined;
      return handle?.attach?.(new PipeEnd(), ipc).end?.peer.retain();
    });
    const streams = options.stdio
      .slice(0, 3)
      .map((each, fd) => (each.ipc === true ? 'null' : (ends[fd] ?? sourceOf(parent, each))));
    const child = isOtherUser(options)
      ? 'EPERM'
      : startChild(parent, parent.kernel, callOf(parent, options, this.connect), {
          streams,
          channel: ends[options.stdio.findIndex(({ ipc }) => ipc === true)],
          isDetached: options.detached === true,
          onExit: bound(({ code, signal = '' }: Exit) => this.onexit(code, signal)),
        });
    for (const end of ends) end?.release();
    if (typeof child === 'string') return status(child);
    this.#child = child;
    this.pid = child.pid;
    parent.handles.add(this);
    return 0;
  }

  kill(number: number): number {
    const signal = signalOf(number);
    if (this.#child === undefined) return status('ESRCH');
    if (signal === undefined) return number === 0 ? 0 : status('EINVAL');
    sendSignal(this.#process, this.#child, signal);
    return 0;
  }

  hasRef(): boolean {
    return this.#isReferenced;
  }

  ref(): void {
    this.#isReferenced = true;
  }

  unref(): void {
    this.#isReferenced = false;
  }

  close(): void {
    this.#process.handles.delete(this);
  }
}

export function spawnSync(options: SyncOptions, connect: Connect): object {
  const parent = current();
  checkStdio(parent, options.stdio);
  const result = isOtherUser(options)
    ? 'EPERM'
    : runSynchronously(parent, callOf(parent, options, connect), {
        streams: options.stdio
          .slice(0, 3)
          .map((each) =>
            each.type === 'pipe' || each.type === 'overlapped'
              ? { input: textOf(each.input ?? '') }
              : sourceOf(parent, each),
          ),
        timeoutMs: options.timeout ?? 0,
        maxBytes: options.maxBuffer || Infinity,
        killSignal: signalOf(options.killSignal) ?? 'SIGTERM',
      });
  if (typeof result === 'string')
    return { error: status(result), status: null, signal: null, output: null, pid: 0 };
  const { error, exit, output, pid } = result;
  return {
    ...(error !== undefined && { error: status(error) }),
    status: exit.signal === undefined ? exit.code : null,
    signal: exit.signal ?? null,
    output: output.map((text) => (text === undefined ? null : bufferOf(text))),
    pid,
  };
}

function callOf(
  parent: Process,
  { file, args = [], cwd, envPairs = [] }: SpawnOptions,
  connect: Connect,
): ChildCall {
  const [argv0 = file, ...rest] = args.map(String);
  const env = Object.fromEntries(envPairs.map((pair) => pair.split(/=(.*)/s, 2) as [string, string]));
  return { file, argv0, args: rest, cwd: posix.resolve(parent.cwd, String(cwd ?? '')), env, connect };
}

function checkStdio(parent: Process, stdio: readonly Stdio[]): void {
  if (stdio.slice(3).some(({ type, ipc }) => type !== 'ignore' && ipc !== true))
    parent.refuse(
      'a fourth stream in the `stdio` of a child',
      "A child has descriptors 0 to 2, and 'ipc'. Use `send`, or a Unix socket.",
    );
}

function sourceOf(parent: Process, { type, fd, handle }: Stdio): StreamSource {
  if (type === 'ignore') return 'null';
  return (
    fd ??
    handle?.end ??
    parent.refuse('a socket as a standard stream of a child', 'Pass it with `send`, or pipe it.')
  );
}

function isOtherUser({ uid, gid }: SpawnOptions): boolean {
  return (uid ?? USER_ID) !== USER_ID || (gid ?? USER_ID) !== USER_ID;
}

/** Converts a signal's number back to its name. Node's code has used the numbers of the real system. */
function signalOf(number: number | undefined): string | undefined {
  return Object.entries(constants.signals).find(([, each]) => each === number)?.[0];
}
