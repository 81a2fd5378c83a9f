/** `Worker`. A thread is a `Process` with its own modules, globals and event loop, which takes its turn after its parent. */

import { EventEmitter } from 'node:events';
import { posix } from 'node:path';
import { PassThrough, Writable } from 'node:stream';
import { SHARE_ENV, Worker as RealWorker } from 'node:worker_threads';
import { loaders, type Loader } from '../../loader/loader.js';
import { codedError, pathOf } from '../../loader/names.js';
import type { ExitStatus } from '../ending.js';
import { current, Process, type Handle } from '../process.js';
import { refused, refusing, type Module } from '../refusing.js';
import { BroadcastChannel, claim, MessageChannel, MessagePort, pack, receiveMessageOnPort } from './ports.js';

interface WorkerOptions {
  readonly argv?: readonly unknown[];
  readonly env?: Readonly<Record<string, string>> | symbol;
  readonly eval?: boolean;
  readonly execArgv?: readonly string[];
  readonly name?: string;
  readonly resourceLimits?: object;
  readonly stdin?: boolean;
  readonly stdout?: boolean;
  readonly stderr?: boolean;
  readonly transferList?: readonly unknown[];
  readonly workerData?: unknown;
}

/** A real thread takes some milliseconds to start. */
const MAX_START_MS = 20;
const threadCount = (): { value: number } => ({ value: 0 });
const environmentData = (): Map<unknown, unknown> => new Map();

class Thread extends Process {
  /** The members of `worker_threads` in this thread. */
  members: Module = {};

  constructor(
    readonly parent: Process,
    readonly tell: (event: 'error' | 'exit', value: unknown) => void,
  ) {
    super(parent.kernel, parent.limits);
    this.mainThread = parent.mainThread;
    this.cwd = parent.cwd;
  }

  protected override die(error: unknown): void {
    this.tell('error', error);
    this.emitExit(1);
    this.stopWithCode(1);
  }

  override fail(property: string, detail: string): void {
    this.mainThread.fail(property, `in a worker thread: ${detail}`);
    this.stop('it has failed', true);
  }

  override write(fd: number, data: Uint8Array): void {
    if (!this.mainThread.isChild) super.write(fd, data);
    else if (this.mayWrite) this.mainThread.write(fd, data);
  }

  protected override announceEnd(_how: string, { code = 1 }: ExitStatus): void {
    for (const thread of this.threads) thread.stopWithCode(1);
    for (const handle of [...this.handles] as (Handle & { close?(): void; destroy?(): void })[]) {
      if (handle.destroy === undefined) handle.close?.();
      else handle.destroy();
    }
    this.tell('exit', code);
  }
}

export class Worker extends EventEmitter {
  threadId: number = (current().mainThread.local(threadCount).value += 1);
  readonly threadName: string;
  readonly resourceLimits: object;
  readonly stdin: Writable | null = null;
  readonly stdout: PassThrough = new PassThrough();
  readonly stderr: PassThrough = new PassThrough();
  readonly performance: object = { eventLoopUtilization: () => ({ idle: 0, active: 0, utilization: 0 }) };
  readonly #thread: Thread;
  readonly #port: MessagePort;
  readonly #handle: Handle = { hasRef: () => this.#isReferenced };
  #isReferenced = true;

  constructor(file: string | URL, options: WorkerOptions = {}) {
    super();
    const parent = current();
    const loader = loaders.get(parent) as Loader;
    const text = options.eval === true ? String(file) : undefined;
    const path = text === undefined ? entryOf(file, parent.cwd) : `${parent.cwd}/[worker eval]`;
    const { port1, port2 } = new MessageChannel();
    const given = pack(options.workerData, [port2, ...(options.transferList ?? [])]);
    const { env } = loader.builtin('process') as { readonly env: Record<string, string> };
    const invocation = {
      env: { ...(typeof options.env === 'object' ? options.env : env) },
      argv: options.argv?.map(String) ?? [],
      ...(options.execArgv !== undefined && { preload: preloadsIn(options.execArgv) }),
    };
    const thread = (this.#thread = new Thread(parent, (event, value) =>
      parent.post(() => this.#emitFromThread(event, value)),
    ));
    const { threadId, stdout, stderr } = this;
    const input = new PassThrough();
    const threadName = (this.threadName = options.name ?? '');
    const resourceLimits = (this.resourceLimits = { ...options.resourceLimits });
    if (options.stdin === true) this.stdin = pipeTo(thread, input);
    thread.members = {
      isMainThread: false,
      threadId,
      threadName,
      resourceLimits,
      parentPort: given.ports[0],
      workerData: given.data,
    };
    for (const [key, value] of structuredClone(parent.local(environmentData)))
      thread.local(environmentData).set(key, value);
    this.#port = port1.on('message', (value) => this.emit('message', value)).unref();
    parent.handles.add(this.#handle);
    parent.threads.add(thread);
    const process = {
      ...(options.env === SHARE_ENV && { env }),
      ...(options.stdin === true && { stdin: input }),
      ...(options.stdout === true && { stdout: pipeTo(parent, stdout) }),
      ...(options.stderr === true && { stderr: pipeTo(parent, stderr) }),
    };
    const fire = (): void => {
      claim(given);
      parent.post(() => this.emit('online'));
      loader.startThread(thread, { ...invocation, path, text, process });
    };
    thread.timers.set(
      { at: undefined, fire, hasRef: () => true },
      parent.clock.loopMs + Math.ceil(parent.kernel.random() * MAX_START_MS),
    );
  }

  postMessage(...args: Parameters<MessagePort['postMessage']>): void {
    this.#port.postMessage(...args);
  }

  terminate(): Promise<unknown> {
    if (this.threadId === -1) return Promise.resolve();
    this.ref();
    this.#thread.post(() => this.#thread.stopWithCode(1));
    return new Promise((resolve) => this.once('exit', resolve));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.terminate();
  }

  ref(): void {
    this.#isReferenced = true;
  }

  unref(): void {
    this.#isReferenced = false;
  }

  #emitFromThread(event: 'error' | 'exit', value: unknown): void {
    if (event === 'exit') {
      const { parent } = this.#thread;
      parent.handles.delete(this.#handle);
      parent.threads.delete(this.#thread);
      this.#thread.dispose();
      this.#port.close();
      this.stdout.end();
      this.stderr.end();
      this.threadId = -1;
    }
    this.emit(event, value);
  }
}

const MEASUREMENTS = 'getHeapSnapshot getHeapStatistics cpuUsage startCpuProfile startHeapProfile';
Object.assign(
  Worker.prototype,
  refused('worker_threads.Worker', MEASUREMENTS, 'It measures a real thread.', RealWorker.prototype),
);

function entryOf(file: string | URL, cwd: string): string {
  if (file instanceof URL) return pathOf(file);
  if (/^\.{0,2}\//.test(file)) return posix.resolve(cwd, file);
  throw codedError(
    'ERR_WORKER_PATH',
    `The worker script must be an absolute path or a relative path starting with './' or '../'. Received "${file}"`,
    TypeError,
  );
}

/** The files that `--require` and `--import` name among a worker's flags. Other flags are ignored. */
function preloadsIn(flags: readonly string[]): readonly string[] {
  const words = flags.flatMap((flag) => (flag.startsWith('--') ? flag.split(/=(.*)/, 2) : flag));
  return words.filter((_, at) => ['-r', '--require', '--import'].includes(words[at - 1] ?? '')).map(pathOf);
}

/** A stream that writes to `target` in the thread `reader`, where the listeners of `target` must run. */
function pipeTo(reader: Process, target: PassThrough): Writable {
  return new Writable({
    write: (chunk: Buffer, _encoding, done) => (reader.post(() => target.write(chunk)), done()),
    final: (done) => (reader.post(() => target.end()), done()),
  });
}

export function workerModule(process: Process): Module {
  const data = process.local(environmentData);
  return {
    ...refusing('worker_threads', /^(markAs.*|isMarkedAs.*|SHARE_ENV)$/),
    ...refused('worker_threads', 'moveMessagePortToContext postMessageToThread', 'Use a MessageChannel.'),
    ...('locks' in refusing('worker_threads') && {
      locks: refused('worker_threads.locks', 'request query', 'Use Atomics or messages.', {
        request: 0,
        query: 0,
      }),
    }),
    BroadcastChannel,
    MessageChannel,
    MessagePort,
    Worker,
    receiveMessageOnPort,
    getEnvironmentData: (key: unknown) => data.get(key),
    setEnvironmentData: (key: unknown, value: unknown) => void data.set(key, value),
    isMainThread: true,
    threadId: 0,
    threadName: '',
    parentPort: null,
    workerData: null,
    resourceLimits: {},
    ...(process instanceof Thread && process.members),
  };
}
