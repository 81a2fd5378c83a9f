/**
 * One simulated process and its event loop. The simulated modules are shared by all processes, and find the running process with
 * `current()`. That works because a process's turn leaves no promise job pending.
 */

import { exitedWith, type ExitStatus } from './ending.js';
import { emitterLineOf, unheardEventOf, type Thrown } from './error-event.js';
import { AsyncResource } from 'node:async_hooks';
import { EventEmitter } from 'node:events';
import { inspect } from 'node:util';
import type { Notice } from '../../../../sim/tester/processes/protocol.js';
import { createRandom, type KernelBasics } from '../kernel/basics.js';
import type { FileSystem } from '../kernel/file-system.js';
import type { Inode } from '../kernel/files/inode.js';
import type { Network } from '../kernel/network.js';
import { noticeOwnError } from '../own-fault.js';
import type { Project } from '../project.js';
import { Clock } from './loop/clock.js';
import { EventLoop, type Task } from './loop/event-loop.js';
import { Patches } from './patches.js';
import { refusalText } from './refusal-text.js';

/** The part of the host that a process uses. */
export interface Kernel extends KernelBasics {
  readonly name: string;
  readonly network: Network;
  readonly files: FileSystem;
  readonly project: Project;
  /** Reports a value to the run's checks, which get it at the end of the turn. */
  probe(value: unknown): void;
  /** Syncs a file. The process does nothing more until that is done. */
  block(inode: Inode): void;
  notify(notice: Notice): void;
  /** Maps the positions in a stack trace to those of the source files. */
  mapStack(text: string): string;
  /** Called when the main process ends. */
  killChildren(): void;
  /** Set for the kernel of processes that run inside a call such as `spawnSync`. */
  readonly isSynchronous?: boolean;
}

export interface Limits {
  /** The maximum number of loop iterations, async calls and ticks in one turn. */
  readonly maxSteps: number;
  readonly mayThrow: boolean;
  /** The processor time of a new connection, and of a read from a socket. If it is set, the event loop's monitors show busy time. */
  readonly eventUs?: number | undefined;
}

/** A timer, socket or server. The process stays alive while any handle is referenced. */
export interface Handle {
  hasRef(): boolean;
}

/** Thrown to unwind the program's stack when its process has ended. */
class Stop extends Error {}

let running: Process | undefined;

export function current(): Process {
  if (running !== undefined) return running;
  throw new Error('a simulated process was called from outside its turn');
}

export function currentIfAny(): Process | undefined {
  return running;
}

/** Does real work of the simulator during a turn, such as reading a file of the project. The call gets the real globals, and no guard stops it. */
export function outside<Result>(call: () => Result): Result {
  const was = running;
  running = undefined;
  was?.patches.undo(true);
  try {
    return call();
  } finally {
    was?.patches.apply();
    running = was;
  }
}

/** Like `outside` but much faster, for loading a file. The globals, static members and methods that the program has added stay in place. */
export function aside<Result>(call: () => Result): Result {
  const was = running;
  running = undefined;
  try {
    return was === undefined ? call() : was.patches.without(call);
  } finally {
    running = was;
  }
}

/** Node 20 evaluates an ES module inside the first round of its loop. Later versions do so before it, as all do with CommonJS. */
const LOADS_BEFORE_LOOP = parseInt(process.versions.node) > 20;

/** Node's exit code for a top-level await that never settles. */
const UNSETTLED_AWAIT = 13;

export class Process {
  /** The global `process`. */
  readonly emitter: EventEmitter & { exitCode?: number | string | undefined } = new EventEmitter();
  readonly clock: Clock;
  readonly loop: EventLoop;
  readonly timers: EventLoop['alarms'];
  readonly handles = new Set<Handle>();
  /** For each promise that is rejected without a handler, the task that reports it. */
  readonly #rejections = new Map<Promise<unknown>, Task>();
  /** Callbacks that release resources which the real process would otherwise keep. */
  readonly cleanups = new Set<Task>();
  readonly random: () => number;
  readonly startedAt: number;
  /** Each start gets a new pid, so a pid file of an earlier start names no living process. */
  pid: number;
  readonly isChild: boolean = false;
  /** How the process has ended; undefined while it runs. */
  end: { readonly how: string; readonly isClean: boolean; readonly status: ExitStatus } | undefined;
  /** Whether the entry file has been evaluated to its end. */
  isLoaded = false;
  usesAsyncContext = false;
  /** Gets an uncaught exception before the listeners do, and returns whether it has handled it. */
  capture: ((error: unknown) => boolean) | undefined;
  /** Further handlers, which run after `capture`, the newest first. */
  readonly addedCaptures: ((error: unknown) => unknown)[] = [];
  /** The members of the global object while this process runs. */
  globals: Record<string | symbol, unknown> | undefined;
  readonly patches: Patches = new Patches();
  isExiting = false;
  /** The worker threads that this process has started. */
  readonly threads = new Set<Process>();
  mainThread: Process = this;
  /** The working directory. */
  cwd: string;
  readonly #locals = new Map<(process: Process) => unknown, unknown>();
  readonly #ticks: Task[] = [];
  #steps = 0;
  #hasBegun = false;
  /** True during cleanup. Output is still accepted then, because Node's thread pool finishes its writes after an exit. */
  #isDisposing = false;

  constructor(
    readonly kernel: Kernel,
    readonly limits: Limits,
  ) {
    const seed = kernel.random() * 2 ** 32;
    this.random = createRandom(seed);
    this.pid = 100 + (seed >>> 11);
    this.clock = new Clock(kernel, ~seed);
    this.loop = new EventLoop(this.clock);
    this.timers = this.loop.alarms;
    this.cwd = kernel.project.cwd;
    this.startedAt = kernel.now.monotonic;
  }

  /** State that belongs to this process. `make` creates it at the first call, and is also its key. */
  local<Value>(make: (process: Process) => Value): Value {
    if (!this.#locals.has(make)) this.#locals.set(make, make(this));
    return this.#locals.get(make) as Value;
  }

  /** Keeps the cause and the stores of `AsyncLocalStorage` for a later call. */
  bind(task: Task, type?: string): Task {
    // A synchronous child has no network, and runs within one callback of its parent.
    const causes = this.kernel.isSynchronous === true ? undefined : this.kernel.network.causes;
    return this.bindStores(causes?.bind(task) ?? task, type);
  }

  /** Keeps only the stores. This is for a task that runs at once, or for a handle that serves many callers. */
  bindStores(task: Task, type = 'Simulated'): Task {
    if (!this.usesAsyncContext) return task;
    const resource = new AsyncResource(type);
    // Catch errors inside the async scope, so that listeners for `uncaughtException` see the `AsyncLocalStorage` stores too.
    return () => resource.runInAsyncScope(() => this.guarded(task));
  }

  nextTick(task: Task): void {
    if (!this.isExiting) this.#ticks.push(this.bindStores(task, 'TickObject'));
  }

  /** Runs a task in the next I/O phase. */
  post(task: Task): void {
    this.loop.polled.push(task);
  }

  /** Runs a task in the close phase, after the immediates. */
  postClose(task: Task): void {
    this.loop.closing.push(task);
  }

  /** Runs a task as the thread pool would, after about `costMs` of work. With no cost, it runs in this turn or a millisecond later. */
  soon(task: Task, costMs = 0): void {
    const busyMs = costMs === 0 ? 0 : costMs * (0.75 + this.kernel.random() / 2);
    this.loop.inPool(this.bind(task), busyMs, this.kernel.random() < 0.75 ? 0 : 1);
  }

  /** Spends the processor time of one event. What the process has written so far leaves before that. */
  payForEvent(): void {
    const { eventUs = 0 } = this.limits;
    if (eventUs === 0) return;
    this.kernel.network.flush();
    this.clock.spend(eventUs / 1_000);
  }

  /** Counts a step towards `maxSteps`. The loader puts this call into every loop. */
  readonly step = (): void => {
    if ((this.#steps += 1) > this.limits.maxSteps) this.#stopLoop();
  };

  /** Runs one turn: all callbacks of the event loop that are due. The caller runs all pending promise jobs at each `yield`. */
  *run(): Generator<void, void> {
    this.patches.apply();
    // eslint-disable-next-line @typescript-eslint/no-this-alias
    running = this;
    this.#steps = 0;
    try {
      for (const task of this.loop.callbacks()) yield* this.#task(task);
      if (this.#isIdle())
        yield* this.#task(() => this.emitter.emit('beforeExit', this.emitter.exitCode ?? 0));
      if (this.#isIdle()) yield* this.#task(() => this.#runOut());
      // Finish an exit only now, after the promise jobs of the `exit` listeners have run.
      if (this.isExiting) this.#finish();
    } catch (error) {
      // `Stop` can be thrown outside a task, if the event loop calls a program's polyfill, such as one of `Array.prototype.push`.
      if (!(error instanceof Stop)) throw error;
    } finally {
      running = undefined;
      this.patches.undo();
    }
    if (this.threads.size > 0)
      for (const thread of this.threads) if (this.end === undefined) yield* thread.run();
  }

  /** When the next turn is due. */
  due(): number {
    let at = this.loop.due();
    if (this.threads.size > 0) for (const thread of this.threads) at = Math.min(at, thread.due());
    return this.end === undefined ? at : Infinity;
  }

  /** Calls the program, and handles what it throws. */
  guarded(task: Task): void {
    if (this.end !== undefined) return;
    try {
      task();
    } catch (error) {
      this.uncaught(error, 'uncaughtException');
    }
  }

  /** @param origin the `origin` argument of the listeners. */
  uncaught(error: unknown, kind: 'uncaughtException' | 'unhandledRejection', origin = kind): void {
    if (this.end !== undefined) return;
    noticeOwnError(error);
    try {
      this.emitter.emit('uncaughtExceptionMonitor', error, origin);
      if ([this.capture, ...this.addedCaptures].some((capture) => capture?.(error) === true)) return;
      if (this.emitter.emit('uncaughtException', error, origin)) return;
    } catch (second) {
      // A handler of uncaught errors has thrown. Node then ends without the event `exit`.
      this.isExiting = true;
      error = second;
    }
    this.die(error, kind);
  }

  protected die(error: unknown, origin: string): void {
    const what = origin === 'uncaughtException' ? 'uncaught exception' : 'unhandled rejection';
    const shown = this.shown(inspect(error));
    const unheard = unheardEventOf(error);
    const detail = `${what}: ${shown}${emitterLineOf(unheard)}`;
    if (!this.limits.mayThrow)
      return this.fail('no program throws', detail, {
        ...(origin !== 'uncaughtException' && { isRejection: true }),
        ...(unheard && { unheard }),
      });
    this.log(detail);
    this.emitExit(1);
    this.stop(what, false);
  }

  /** Formats a text with a stack trace for the user. */
  protected shown(text: string): string {
    return this.kernel.mapStack(text);
  }

  rejected(reason: unknown, promise: Promise<unknown>): void {
    noticeOwnError(reason);
    const report = (): void => {
      if (!this.emitter.emit('unhandledRejection', reason, promise))
        this.uncaught(asError(reason), 'unhandledRejection');
    };
    this.#rejections.set(promise, this.bind(report));
  }

  /** Called when a promise that Node has reported as rejected gets a handler. */
  handled(promise: Promise<unknown>): void {
    if (!this.#rejections.delete(promise))
      this.#ticks.push(() => this.emitter.emit('rejectionHandled', promise));
  }

  exit(code: number): never {
    this.emitExit(code);
    this.#finish();
    throw new Stop();
  }

  #finish(): void {
    this.stopWithCode(Number(this.emitter.exitCode ?? 0) & 0xff);
  }

  stopWithCode(code: number): void {
    this.stop(exitedWith(code), code === 0, { code });
  }

  stopBySignal(signal: string): void {
    this.stop(signal, false, { signal });
  }

  /** Ends the process at once. Its promises never settle, and no `finally` has any effect. */
  stop(how: string, isClean: boolean, status: ExitStatus = {}): void {
    if (this.end !== undefined) return;
    this.announceEnd(how, status);
    this.end = { how, isClean, status };
    // Exceed the step limit, so that a loop that catches `Stop` gets it again at its next step.
    this.#steps = Infinity;
  }

  protected announceEnd(how: string, _status: ExitStatus): void {
    this.kernel.killChildren();
    this.kernel.network.closeAll();
    this.kernel.network.flush();
    this.kernel.notify({ type: 'Ended', how });
  }

  /** Fails the run because of a call that is not simulated, even if the program catches what is thrown. */
  refuse(call: string, remedy: string): never {
    this.fail('every call is simulated', refusalText(call, remedy, this.#place()));
    throw new Stop(`${call} is not simulated`);
  }

  fail(property: string, detail: string, thrown: Thrown = {}): void {
    this.notify({ type: 'Failed', property, detail, ...thrown });
    this.stop('it has failed', true);
  }

  notify(notice: Notice): void {
    if (this.end === undefined) this.kernel.notify(notice);
  }

  log(text: string): void {
    if (this.mayWrite) this.kernel.notify({ type: 'Log', text: this.kernel.mapStack(text.trimEnd()) });
  }

  /** Writes to the standard output (1) or error (2). @throws FileFailure */
  write(_fd: number, data: Uint8Array): void {
    this.log(Buffer.from(data).toString());
  }

  /** Reads from the standard input, and returns the number of bytes. */
  read(_into: Uint8Array): number {
    return 0;
  }

  protected get mayWrite(): boolean {
    return this.end === undefined || this.#isDisposing;
  }

  /** For a cleanup that frees native memory: runs `task` as soon as no native call of this process is on the stack. */
  afterTurn(task: Task): void {
    task();
  }

  dispose(): void {
    this.#isDisposing = true;
    for (const thread of this.threads) thread.dispose();
    for (const cleanup of this.cleanups) cleanup();
    this.cleanups.clear();
  }

  /** Runs a callback and its consequences in Node's order: ticks and promise jobs until none is left, and then the unhandled rejections. */
  *#task(task: Task): Generator<void, void> {
    if (this.end !== undefined) return;
    const ticks = this.#ticks;
    // A separate async resource keeps `enterWith` from leaking into the next task.
    this.guarded(this.bindStores(task));
    if (!this.#hasBegun) this.loop.isBeforeFirstRound = this.isLoaded || LOADS_BEFORE_LOOP;
    this.#hasBegun = true;
    do {
      for (let i = 0; i < ticks.length; i += 1) {
        if (i > 0) this.guarded(this.step);
        this.guarded(ticks[i] as Task);
      }
      ticks.length = 0;
      yield;
      if (ticks.length > 0) this.guarded(this.step);
      else if (this.#rejections.size > 0) this.#reportRejections();
    } while (ticks.length > 0);
  }

  #reportRejections(): void {
    for (const report of this.#rejections.values()) this.#ticks.push(report);
    this.#rejections.clear();
  }

  /** Emits `exit`. A listener may change the exit code. */
  protected emitExit(code: number): void {
    if (code !== 0 || this.emitter.exitCode !== undefined) this.emitter.exitCode = code;
    if (this.isExiting) return;
    this.isExiting = true;
    Object.assign(this.emitter, { _exiting: true });
    this.guarded(() => this.emitter.emit('exit', code));
  }

  #isIdle(): boolean {
    if (this.end !== undefined || this.loop.hasWork() || this.clock.isAhead) return false;
    for (const handle of this.handles) if (handle.hasRef()) return false;
    return !this.timers.list.some((timer) => timer.hasRef());
  }

  #runOut(): void {
    if (this.isLoaded) return this.emitExit(Number(this.emitter.exitCode ?? 0));
    const detail =
      'a top-level await waits for a promise that nothing can settle: no timer, socket or server is left';
    if (!this.limits.mayThrow) return this.fail('no program hangs', detail);
    this.log(detail);
    this.exit(Number(this.emitter.exitCode ?? UNSETTLED_AWAIT));
  }

  #stopLoop(): never {
    if (this.end === undefined) {
      // Lift the step limit, because writing the report may call the program's polyfills too.
      this.#steps = -Infinity;
      const detail =
        `an endless loop: more than ${this.limits.maxSteps} steps without waiting for a timer, a socket or a file. ` +
        'Nothing else runs meanwhile, so wait with a timer. If the work is that long, raise `maxSteps` of the program.';
      this.fail('no program hangs', `${detail}${this.#place()}`);
    }
    throw new Stop();
  }

  /** The frames of the program in the present stack. */
  #place(): string {
    const limit = Error.stackTraceLimit;
    Error.stackTraceLimit = 30;
    const { stack = '' } = new Error();
    Error.stackTraceLimit = limit;
    return this.kernel
      .mapStack(stack)
      .split('\n')
      .slice(1, 6)
      .map((line) => `\n${line}`)
      .join('');
  }
}

function asError(reason: unknown): unknown {
  if (typeof reason === 'object' && reason !== null && Object.hasOwn(reason, 'stack')) return reason;
  const error = new Error(
    `Nothing handles a promise that was rejected with the reason "${typeof reason === 'string' ? reason : inspect(reason)}".`,
  );
  return Object.assign(error, { name: 'UnhandledPromiseRejection', code: 'ERR_UNHANDLED_REJECTION' });
}
