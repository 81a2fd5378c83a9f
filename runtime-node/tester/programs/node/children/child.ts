/** A child process: its standard streams, its signals and its end. `programs.ts` says what it runs. */

import { FileFailure } from '../../kernel/files/inode.js';
import { PipeEnd } from '../../kernel/pipes.js';
import { openFilesOf, STANDARD } from '../../node-internals/fs/open-files.js';
import type { Thrown } from '../error-event.js';
import { deliverSignal, STOPPING } from '../builtins/signals.js';
import type { ExitStatus } from '../ending.js';
import { Process, type Handle, type Kernel } from '../process.js';
import { tableOf, type Member } from './table.js';

/** The source of a new child's standard stream. A number is a descriptor of its parent. */
export type StreamSource = 'null' | PipeEnd | number;
/** A standard stream of a child. A `file` has the same descriptor among the child's open files. */
type Stream = 'null' | 'log' | 'file' | PipeEnd;

export interface Exit {
  readonly code: number;
  readonly signal: string | undefined;
}

export interface ChildOptions {
  readonly cwd: string;
  readonly streams: readonly StreamSource[];
  /** The IPC channel, for `process.send`. */
  readonly channel?: PipeEnd | undefined;
  readonly isDetached?: boolean;
  /** Called in the parent. */
  readonly onExit: (exit: Exit) => void;
}

interface Closable extends Handle {
  abandon?(): void;
  destroy?(): void;
  close?(): void;
}

export class Child extends Process implements Member {
  override readonly isChild = true;
  readonly group: number;
  readonly streams: readonly Stream[];
  /** The IPC channel. Its handle holds it once Node has started. */
  channel: PipeEnd | undefined;
  /** The command line, if the story mentions this child. */
  told: string | undefined;
  runsNode = false;
  isGone = false;
  isSuspended = false;
  #hasParentHeard = false;
  readonly #onExit: ChildOptions['onExit'];

  /** @throws FileFailure if the parent lacks a descriptor. */
  constructor(
    readonly parent: Process,
    kernel: Kernel,
    { cwd, streams, channel, isDetached = false, onExit }: ChildOptions,
  ) {
    // An uncaught error in a child without an IPC channel does not fail the run: such a child is a tool whose caller checks the
    // exit code.
    super(kernel, {
      maxSteps: parent.limits.maxSteps,
      eventUs: parent.limits.eventUs,
      mayThrow: channel === undefined || (tableOf(parent).main()?.limits.mayThrow ?? false),
    });
    for (const source of streams)
      if (typeof source === 'number' && source > 2) openFilesOf(parent).inode(source);
    const table = tableOf(this);
    while ([table.main(), ...table.all()].some((other) => other?.pid === this.pid)) this.pid += 1;
    this.cwd = cwd;
    this.group = isDetached ? this.pid : groupOf(parent);
    this.streams = streams.map((source, fd) => this.#inherit(source, fd));
    this.channel = channel?.retain();
    this.#onExit = onExit;
    table.children.add(this);
  }

  get isReaped(): boolean {
    return this.isGone && (this.#hasParentHeard || this.parent.end !== undefined);
  }

  /** Runs a task after a delay. The process stays alive until then. */
  after(ms: number, fire: () => void): void {
    const nowMs = Math.max(this.clock.loopMs, this.isLoaded ? 0 : this.parent.clock.loopMs);
    this.timers.set({ at: undefined, fire, hasRef: () => true }, nowMs + ms);
  }

  signal(name: string): void {
    if (this.isGone) return;
    if (name === 'SIGCONT') this.isSuspended = false;
    const isCaught = name !== 'SIGKILL' && this.emitter.listenerCount(name) > 0;
    if (STOPPING.test(name) && !isCaught) this.isSuspended = true;
    else deliverSignal(this, name);
  }

  override write(fd: number, data: Uint8Array): void {
    const stream = this.streams[fd];
    if (!this.mayWrite || stream === 'null') return;
    if (stream === 'file') return openFilesOf(this).writeAll(fd, data);
    const bytes = Buffer.from(data);
    if (stream instanceof PipeEnd && stream.peer.isClosed) throw new FileFailure('EPIPE');
    tableOf(this).inTime(this, () => {
      if (stream instanceof PipeEnd) stream.write(bytes.toString('latin1'));
      else this.kernel.notify({ type: 'Log', text: this.kernel.mapStack(bytes.toString().trimEnd()) });
    });
  }

  /** Like `write`, but ignores errors. */
  print(fd: number, text: string): void {
    try {
      if (text !== '') this.write(fd, Buffer.from(text));
    } catch (error) {
      if (!(error instanceof FileFailure)) throw error;
    }
  }

  override log(text: string): void {
    this.print(2, `${text.trimEnd()}\n`);
  }

  /** Output to a pipe keeps the simulated paths, because the program may send what it reads there. */
  protected override shown(text: string): string {
    return this.limits.mayThrow && this.streams[2] !== 'log' ? text : super.shown(text);
  }

  override read(into: Uint8Array): number {
    const [input] = this.streams;
    if (!(input instanceof PipeEnd)) return 0;
    if (input.unreadBytes === 0 && !input.hasEnded)
      this.refuse(
        'a read of descriptor 0 that must wait',
        'No other process can run meanwhile. Read process.stdin.',
      );
    return Buffer.from(input.read(into.length).data, 'latin1').copy(into);
  }

  override fail(property: string, detail: string, thrown?: Thrown): void {
    super.fail(property, `in the child process ${this.told ?? 'of a shell'}: ${detail}`, thrown);
  }

  /** A signal also kills a child that has already exited by its own clock, if its host's clock has not reached that exit yet. */
  override stop(how: string, isClean: boolean, status: ExitStatus = {}): void {
    const table = tableOf(this);
    const isKilled = status.signal !== undefined && table.running !== this;
    if (this.isGone || (this.end !== undefined && !isKilled)) return;
    this.end = undefined;
    super.stop(how, isClean, status);
    if (!isKilled) return table.inTime(this, () => this.#release(how, status));
    table.takeBack(this);
    this.#release(how, status);
  }

  protected override announceEnd(): void {
    for (const thread of this.threads) thread.stopWithCode(1);
  }

  /** Defers a task to the end of the child's turn. A child is disposed as soon as it ends, which can be in the middle of its turn. */
  override afterTurn(task: () => void): void {
    tableOf(this).afterTurn(this, task);
  }

  /** Closes all its resources, and notifies its parent. */
  #release(how: string, status: ExitStatus): void {
    this.isGone = true;
    this.dispose();
    for (const handle of [...this.handles] as Closable[])
      (handle.abandon ?? handle.destroy ?? handle.close)?.call(handle);
    for (const stream of [...this.streams, this.channel]) if (stream instanceof PipeEnd) stream.release();
    if (this.told !== undefined) this.kernel.notify({ type: 'ChildEnded', pid: this.pid, how });
    const { signal } = status;
    const code = signal === undefined ? Number(status.code ?? this.emitter.exitCode ?? 1) & 0xff : 0;
    this.#notifyParent({ code, signal });
  }

  #notifyParent(exit: Exit): void {
    const { parent } = this;
    const fire = (): void => {
      this.#hasParentHeard = true;
      this.#onExit(exit);
    };
    // A synchronous child, as of `spawnSync`, has its own kernel object. Its parent is blocked, so report the exit at once.
    if (parent.kernel !== this.kernel) return fire();
    // Delay the exit event, so that the parent first reads the data in the pipes.
    parent.timers.set({ at: undefined, fire, hasRef: () => false }, this.kernel.now.monotonic + 1);
    if (parent.end === undefined) deliverSignal(parent.mainThread, 'SIGCHLD');
  }

  #inherit(source: StreamSource, fd: number): Stream {
    if (typeof source !== 'number') return source === 'null' ? source : source.retain();
    const { parent } = this;
    const { mainThread } = parent;
    const standard = source > 2 ? STANDARD.indexOf(openFilesOf(parent).inode(source).id) : source;
    const stream: Stream =
      standard < 0
        ? 'file'
        : mainThread instanceof Child
          ? (mainThread.streams[standard] ?? 'null')
          : standard === 0
            ? 'null'
            : 'log';
    if (stream === 'file')
      openFilesOf(standard < 0 ? parent : mainThread).lend(
        standard < 0 ? source : standard,
        openFilesOf(this),
        fd,
      );
    return stream instanceof PipeEnd ? stream.retain() : stream;
  }
}

/** The process group of a process. The main process leads its own group. */
export function groupOf({ mainThread }: Process): number {
  return mainThread instanceof Child ? mainThread.group : mainThread.pid;
}
