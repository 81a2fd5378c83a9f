/** The part of a TCP or Unix socket that reads, writes and listens, as libuv does it on Linux. */

import { isTaken, type Binding } from '../../kernel/addresses.js';
import type { Connection } from '../../kernel/connection.js';
import type { Listener } from '../../kernel/network.js';
import { OpenSocket } from '../../kernel/open-socket.js';
import type { Passed } from '../../kernel/pipes.js';
import { tableOf } from '../../node/children/table.js';
import { current } from '../../node/process.js';
import { bound, status, type Request } from './handle.js';
import { LATER, StreamHandle, type Done } from './stream-handle.js';

/** A plain socket's answer to a TLS greeting. */
export const NO_GREETING = 'plain';

export abstract class ConnectionHandle extends StreamHandle {
  declare onconnection: (result: number, accepted: ConnectionHandle) => void;
  /** Set by the TLS handle. */
  onGreeting: ((text: string) => void) | undefined;
  protected local: Binding | undefined;
  readonly #process = current();
  #socket = new OpenSocket(this.#process.kernel.network);
  /** The connections that the kernel has given to this listener, and that the process has not seen yet. */
  readonly #unaccepted = new Set<Connection>();
  #connection: Connection | undefined;
  #listener: Listener | undefined;
  #connecting: Done | undefined;
  /** The writes that the kernel has not taken yet. They are lost when the socket closes. An entry without data is a shutdown. */
  readonly #writes: { data: string | undefined; readonly done: Done }[] = [];
  #isReading = false;
  #hasInputEnded = false;
  #isShutDown = false;
  #isClosed = false;
  #isPosted = false;
  #poll = this.#process.bind(() => this.#update());

  /** Schedules a check of the connection for the next I/O phase. */
  readonly #wake = (): void => {
    if (this.#isPosted) return;
    this.#isPosted = true;
    this.#process.post(this.#poll);
  };

  /** The handle for a connection that this one has accepted. */
  protected abstract sibling(): ConnectionHandle;

  get connection(): Connection | undefined {
    return this.#connection;
  }

  get resourceType(): string {
    if (this.local?.port === 0) return 'PipeWrap';
    return this.#listener === undefined ? 'TCPSocketWrap' : 'TCPServerWrap';
  }

  get writeQueueSize(): number {
    return this.#writes.reduce((sum, { data = '' }) => sum + data.length, 0);
  }

  /** A socket that neither reads nor listens does not keep its process alive. An unfinished call does. */
  hasRef(): boolean {
    const isActive = (this.#isReading && !this.#hasInputEnded) || this.#listener !== undefined;
    return (this.isReferenced && isActive) || this.#connecting !== undefined || this.#writes.length > 0;
  }

  /** An HTTP agent calls these two methods when it reuses the socket for another request. */
  asyncReset(): void {
    this.#poll = this.#process.bind(() => this.#update());
  }

  getProviderType(): number {
    return 0;
  }

  listen(): number {
    const { listeners } = this.#process.kernel.network;
    if (this.#listener !== undefined) return 0;
    if (this.local === undefined) return status('EINVAL');
    if (this.#socket.listener === undefined && isTaken(this.local, listeners)) return status('EADDRINUSE');
    const accept = bound((connection: Connection) => {
      this.#unaccepted.delete(connection);
      if (this.#isClosed) return this.#socket.offer(connection);
      this.#process.payForEvent();
      const accepted = this.sibling();
      accepted.#attach(connection);
      this.onconnection(0, accepted);
      if (connection.greeting !== undefined) accepted.#wake();
    });
    this.#socket.listen(this.local, this.#wake, (connection) => {
      this.#unaccepted.add(connection);
      this.#process.post(() => accept(connection));
    });
    this.#listener = this.#socket.listener;
    this.#hold();
    return 0;
  }

  /** Packs the socket for a message to another process, which then holds it too. */
  pass(): Passed {
    const socket = this.#socket;
    const { local } = this;
    const underWay = (): void => undefined;
    this.#hold();
    socket.holders.add(underWay);
    return {
      drop: () => socket.release(underWay),
      open: () => {
        const handle = this.sibling();
        handle.#socket = socket;
        handle.local = local;
        handle.#hold();
        if (socket.connection !== undefined) handle.#attach(socket.connection);
        if (socket.connection?.greeting !== undefined) handle.#wake();
        socket.release(underWay);
        return handle;
      },
    };
  }

  /** Closes the handle after its process has ended, while the host keeps running. */
  abandon(): void {
    // Use the prototype's method: `cluster` replaces that of the handle, and no code of the process may run any more.
    ConnectionHandle.prototype.close.call(this);
    for (const connection of this.#unaccepted) this.#socket.offer(connection);
  }

  readStart(): number {
    if (this.#connection === undefined) return status('ENOTCONN');
    this.#isReading = true;
    const isGreeted = this.#connection.greeting !== undefined && this.#hasSiblings();
    if (this.#hasInput(this.#connection) || isGreeted) this.#wake();
    return 0;
  }

  readStop(): number {
    this.#isReading = false;
    return 0;
  }

  /** Whether data, the end of the input, or an error is waiting. An HTTP agent asks this before it reuses an idle socket. */
  hasPendingRead(): boolean {
    const { unread, hasEnded, error } = this.#connection ?? {};
    return unread !== undefined && (unread.length > 0 || hasEnded === true || error !== undefined);
  }

  send(data: string, done: Done): number {
    const connection = this.#connection;
    if (connection === undefined) return status('EBADF');
    if (connection.error !== undefined || this.#isShutDown) return status(connection.error ?? 'EPIPE');
    // A loop may catch the exception of `process.exit`, and go on writing.
    if (this.#process.end !== undefined) return LATER;
    const rest = this.#writes.length === 0 ? offer(connection, data) : data;
    this.#flush();
    if (rest === '' && this.#writes.length === 0) return 0;
    this.#writes.push({ data: rest, done });
    return LATER;
  }

  greet(text: string): void {
    if (this.#process.end === undefined && !this.#isShutDown) this.#connection?.greet(text);
    this.#flush();
  }

  shutdown(request: Request): number {
    if (this.#connection === undefined || this.#isShutDown) return status('ENOTCONN');
    this.#isShutDown = true;
    this.#writes.push({ data: undefined, done: bound((result) => request.oncomplete(result)) });
    this.#wake();
    return 0;
  }

  reset(closed?: () => void): number {
    if (this.#writes.some(({ data }) => data === undefined)) return status('EINVAL');
    this.#connection?.reset();
    this.close(closed);
    return 0;
  }

  close(closed?: () => void): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    const process = this.#process;
    process.kernel.network.readers.delete(this.#wake);
    process.handles.delete(this);
    this.#socket.release(this.#wake);
    this.#flush();
    this.#connection = undefined;
    // Reversed, because the loop runs close callbacks from last to first.
    process.postClose(process.bind(() => closed?.()));
    for (const done of [this.#connecting, ...this.#writes.splice(0).map((write) => write.done)].reverse())
      if (done !== undefined) process.postClose(() => done(status('ECANCELED')));
  }

  /** @param open returns the new connection, or the code of an error. */
  protected dial(request: Request, open: () => Connection | string): number {
    if (this.#connection !== undefined)
      return status(this.#connecting === undefined ? 'EISCONN' : 'EALREADY');
    if (this.#process.end !== undefined) return 0;
    const done = bound((result: number) =>
      request.oncomplete(result, this, request, result === 0, result === 0),
    );
    const connection = open();
    if (typeof connection === 'string') this.#process.soon(() => done(status(connection)));
    else {
      this.#connecting = done;
      this.#attach(connection);
      this.#flush();
    }
    return 0;
  }

  #flush(): void {
    if (this.#connection?.ends.isLocal === true) this.#process.kernel.network.flushLoopback();
  }

  #attach(connection: Connection): void {
    this.#connection = connection;
    this.local = { address: connection.ends.localAddress, port: connection.ends.localPort };
    this.#socket.attach(connection);
    this.#process.kernel.network.readers.add(this.#wake);
    this.#hold();
  }

  #hold(): void {
    this.#socket.holders.add(this.#wake);
    this.#process.handles.add(this);
  }

  /** Whether the host has several processes. */
  #hasSiblings(): boolean {
    return tableOf(this.#process).children.size > 0;
  }

  /** Makes one callback for each call, because Node runs promise jobs between two callbacks of a socket. */
  #update(): void {
    this.#isPosted = false;
    const connection = this.#connection;
    if (connection === undefined) return;
    const { error, greeting, isEstablished } = connection;
    const connecting = this.#connecting;
    if (connecting !== undefined) {
      if (!isEstablished && error === undefined) return;
      this.#connecting = undefined;
      if (greeting !== undefined) this.#wake();
      connecting(isEstablished || error === undefined ? 0 : status(error));
    } else if (greeting !== undefined && (this.onGreeting !== undefined || this.#declinesTls(connection))) {
      connection.greeting = undefined;
      this.#wake();
      if (this.onGreeting !== undefined) this.onGreeting(greeting);
      else this.greet(NO_GREETING);
    } else if (
      this.#hasInput(connection) &&
      (this.#writes[0]?.data !== undefined || this.#writes.length === 0)
    )
      this.#read(connection);
    else this.#writeMore(connection);
  }

  /**
   * Whether to tell a client that begins a TLS handshake that this socket is plain. A socket that nobody reads yet does not
   * answer, because it may be passed to a process that speaks TLS.
   */
  #declinesTls(connection: Connection): boolean {
    return !this.#hasInput(connection) && (this.#isReading || !this.#hasSiblings());
  }

  #hasInput({ unread, hasEnded, error }: Connection): boolean {
    const mayRead = this.#isReading && !this.#hasInputEnded && this.#process.kernel.network.slowReaders === 0;
    return mayRead && (unread.length > 0 || hasEnded || error !== undefined);
  }

  #read(connection: Connection): void {
    this.#process.payForEvent();
    const { unread, hasEnded, error = 'EOF' } = connection;
    this.#hasInputEnded = unread.length === 0;
    const input = this.#hasInputEnded
      ? status(hasEnded ? 'EOF' : error)
      : connection.read(this.userBuffer?.length);
    if (this.#hasInput(connection) || this.#writes.length > 0 || connection.greeting !== undefined)
      this.#wake();
    this.#flush();
    const { socketListener, causes } = connection.wire;
    causes?.reads(connection, connection.bytesRead);
    if (socketListener === undefined) this.emit(input);
    else socketListener.reads(connection, connection.bytesRead, () => this.emit(input));
  }

  #writeMore(connection: Connection): void {
    const [write] = this.#writes;
    const { error } = connection;
    if (write === undefined) return;
    if (write.data === undefined) connection.shutdown();
    else write.data = error === undefined ? offer(connection, write.data) : '';
    this.#flush();
    if (write.data) return;
    this.#writes.shift();
    this.#wake();
    write.done(error === undefined ? 0 : status(error));
  }
}

/** Writes as much as the kernel's buffer takes, and returns the rest. */
function offer(connection: Connection, data: string): string {
  const capacity = connection.capacity();
  if (capacity > 0 && data !== '') connection.write(data.slice(0, capacity));
  return data.slice(capacity);
}
