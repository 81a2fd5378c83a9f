/** The handle for a standard stream or the IPC channel of a child, at either end. */

import type { Passed, PipeEnd } from '../../kernel/pipes.js';
import type { Child } from '../../node/children/child.js';
import { tableOf } from '../../node/children/table.js';
import { current } from '../../node/process.js';
import { ConnectionHandle } from '../net/connection-handle.js';
import { bound, status, type Request } from '../net/handle.js';
import { PipeHandle } from '../net/socket-handle.js';
import { LATER, StreamHandle, type Done } from '../net/stream-handle.js';

/** Linux's default buffer size. A writer blocks while the reader is this many bytes behind. */
const BUFFER_BYTES = 212_992;

export class ChildPipe extends StreamHandle {
  readonly resourceType = 'PipeWrap';
  /** Node's code reads a socket that has arrived with the data from this field. */
  pendingHandle: object | null = null;
  end: PipeEnd | undefined;
  readonly #process = current();
  /** The callbacks of the writes that wait for the reader, and of a shutdown that is queued behind them. */
  readonly #waiting: Done[] = [];
  #isChannel = false;
  #isReading = false;
  #hasInputEnded = false;
  #isPosted = false;
  #passing: unknown;
  readonly #poll = this.#process.bindStores(() => this.#update());

  /**
   * Makes Unix socket handles count as instances too. Node uses `instanceof` on this class to decide whether it can pass one on.
   */
  static override [Symbol.hasInstance](value: unknown): boolean {
    return value instanceof PipeHandle || (Object(value) === value && #process in (value as object));
  }

  attach(end: PipeEnd, isChannel = false): this {
    this.end = end.retain();
    this.#isChannel = isChannel;
    end.watchers.add(this.#wake);
    this.#process.handles.add(this);
    return this;
  }

  /** In a child, Node opens the channel by its number. */
  open(): void {
    const child = this.#process as Child;
    const channel = child.channel as PipeEnd;
    this.attach(channel, true);
    child.channel = undefined;
    channel.release();
  }

  get writeQueueSize(): number {
    return Math.max(0, (this.end?.peer.unreadBytes ?? 0) - BUFFER_BYTES);
  }

  hasRef(): boolean {
    return (this.isReferenced && this.#isReading && !this.#hasInputEnded) || this.#waiting.length > 0;
  }

  override writeBuffer(
    ...args: Parameters<StreamHandle['writeBuffer']>
  ): ReturnType<StreamHandle['writeBuffer']> {
    this.#passing = (args as unknown[])[2];
    return super.writeBuffer(...args);
  }

  override writeUtf8String(
    ...args: Parameters<StreamHandle['writeUtf8String']>
  ): ReturnType<StreamHandle['writeUtf8String']> {
    this.#passing = (args as unknown[])[2];
    return super.writeUtf8String(...args);
  }

  send(data: string, done: Done): number {
    const { end } = this;
    const process = this.#process;
    const passing = this.#isChannel ? this.#passing : undefined;
    this.#passing = undefined;
    if (end === undefined) return status('EBADF');
    if (process.end !== undefined) return LATER;
    // A closed IPC channel gives no EPIPE. It is reported by `disconnect`, and Node's `cluster` expects no error before that.
    if (end.peer.isClosed && !this.#isChannel) return status('EPIPE');
    const passed = this.#passed(passing);
    const isLate = this.#waiting.length > 0 || end.peer.unreadBytes + data.length > BUFFER_BYTES;
    // A message that carries a socket is sent even if its sender is killed first. Otherwise nothing would ever release the
    // socket.
    tableOf(process).inTime(process, () => end.write(data, passed), passed === undefined);
    if (!isLate) return 0;
    this.#waiting.push(done);
    this.#wake();
    return LATER;
  }

  shutdown(request: Request): number {
    const { end } = this;
    if (end === undefined) return status('ENOTCONN');
    tableOf(this.#process).inTime(this.#process, () => end.shutdown());
    const done = bound((result: number) => request.oncomplete(result));
    this.#waiting.push(() => done(0));
    this.#wake();
    return 0;
  }

  readStart(): number {
    this.#isReading = true;
    this.#wake();
    return 0;
  }

  readStop(): number {
    this.#isReading = false;
    return 0;
  }

  close(closed?: () => void): void {
    const { end } = this;
    const process = this.#process;
    this.end = undefined;
    end?.watchers.delete(this.#wake);
    process.handles.delete(this);
    tableOf(process).inTime(process, () => end?.release(), false);
    // Reversed, because the loop runs close callbacks from last to first.
    process.postClose(process.bind(() => closed?.()));
    for (const done of this.#waiting.splice(0).reverse()) process.postClose(() => done(status('ECANCELED')));
  }

  #passed(handle: unknown): Passed | undefined {
    if (handle === undefined || handle === null) return undefined;
    if (handle instanceof ConnectionHandle) return handle.pass();
    return this.#process.refuse(
      'passing a UDP socket or a standard stream to another process',
      'Only TCP and Unix sockets can be passed. In a cluster, bind a UDP socket with `exclusive: true`.',
    );
  }

  readonly #wake = (): void => {
    if (this.#isPosted || !(this.#hasInput() || this.#mayFinishWrite())) return;
    this.#isPosted = true;
    this.#process.post(this.#poll);
  };

  #hasInput(): boolean {
    const { end } = this;
    return (
      end !== undefined && this.#isReading && !this.#hasInputEnded && (end.unreadBytes > 0 || end.hasEnded)
    );
  }

  #mayFinishWrite(): boolean {
    return this.#waiting.length > 0 && this.writeQueueSize === 0;
  }

  /** Makes one callback for each call, because Node runs promise jobs between two callbacks. */
  #update(): void {
    const { end } = this;
    this.#isPosted = false;
    if (end === undefined) return;
    if (this.#mayFinishWrite()) {
      const done = this.#waiting.shift();
      this.#wake();
      return done?.(end.peer.isClosed && !this.#isChannel ? status('EPIPE') : 0);
    }
    if (!this.#hasInput()) return;
    this.#hasInputEnded = end.unreadBytes === 0;
    if (this.#hasInputEnded) return this.emit(status('EOF'));
    const { data, passed } = end.read();
    this.pendingHandle = passed?.open() ?? null;
    tableOf(this.#process).noteActivity(this.#process, 'gets a message');
    this.#wake();
    this.emit(data);
  }
}
