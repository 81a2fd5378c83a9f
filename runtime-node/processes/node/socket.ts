/** `net.Socket` on a simulated connection. */

import { isIP } from 'node:net';
import { Duplex } from 'node:stream';
import { networkError } from '../kernel/basics.js';
import type { Connection } from '../kernel/connection.js';
import { addressOf } from '../kernel/network.js';
import { current } from './process.js';
import { Timeout } from './timers.js';

export interface SocketOptions {
  readonly port?: number | string;
  readonly host?: string;
  readonly path?: string | null;
  readonly timeout?: number;
  readonly allowHalfOpen?: boolean;
  readonly keepAlive?: boolean;
  readonly keepAliveInitialDelay?: number;
  readonly signal?: AbortSignal;
}

type Done = (error?: Error | null) => void;

/** The default of Node differs between its versions. */
const HIGH_WATER_MARK = 64 << 10;
/** The default of Linux. */
const KEEP_ALIVE_MS = 7_200_000;

/** The options of `connect` and `listen`, from any of their forms. */
export function optionsOf(args: readonly unknown[]): SocketOptions {
  const [first, second] = args;
  const given = args.find((arg) => typeof arg === 'object' && arg !== null) as SocketOptions | undefined;
  const isPath = typeof first === 'string' && Number.isNaN(Number(first));
  const options: SocketOptions = {
    ...given,
    ...((typeof first === 'number' || typeof first === 'string') &&
      (isPath ? { path: first } : { port: first })),
    ...(typeof second === 'string' && { host: second }),
  };
  if (typeof options.path === 'string' && options.port === undefined)
    current().refuse(`the Unix socket ${options.path}`, 'Use a TCP port.');
  return options;
}

export class Socket extends Duplex {
  connecting = false;
  bytesRead = 0;
  bytesWritten = 0;
  timeout: number | undefined;
  localAddress: string | undefined;
  localPort: number | undefined;
  remoteAddress: string | undefined;
  remotePort: number | undefined;
  remoteFamily: string | undefined;
  readonly #process = current();
  #connection: Connection | undefined;
  #idleTimer: Timeout | undefined;
  #hasRef = true;
  #keepAliveMs = 0;
  #wantsData = true;
  #hasEnded = false;
  #isPosted = false;
  #poll = (): void => undefined;
  /** A write that waits for the connection, or for the reader. */
  #waiting: (() => void) | undefined;

  constructor({ allowHalfOpen = false, signal, keepAlive, keepAliveInitialDelay }: SocketOptions = {}) {
    super({ allowHalfOpen, highWaterMark: HIGH_WATER_MARK, emitClose: false, ...(signal && { signal }) });
    if (keepAlive === true) this.setKeepAlive(true, keepAliveInitialDelay);
  }

  get pending(): boolean {
    return this.#connection === undefined || this.connecting;
  }

  get readyState(): string {
    if (this.connecting) return 'opening';
    if (this.readable) return this.writable ? 'open' : 'readOnly';
    return this.writable ? 'writeOnly' : 'closed';
  }

  connect(...args: unknown[]): this {
    const { host = 'localhost', port, timeout } = optionsOf(args);
    const listener = args.at(-1);
    if (typeof listener === 'function') this.once('connect', listener as () => void);
    if (timeout !== undefined) this.setTimeout(timeout);
    // Node lets a closed socket connect again.
    if (this.destroyed) (this as unknown as { _undestroy(): void })._undestroy();
    this.connecting = this.#wantsData = true;
    this.#hasEnded = false;
    const { network } = this.#process.kernel;
    const peer = network.resolve(host);
    if (peer !== undefined) return this.attach(network.connect(peer, Number(port)));
    const error =
      isIP(host) === 0
        ? Object.assign(networkError('ENOTFOUND', 'getaddrinfo', host), { hostname: host })
        : networkError('ENETUNREACH', 'connect', `${host}:${port}`);
    this.#process.soon(() => this.destroy(error));
    return this;
  }

  attach(connection: Connection): this {
    const { peer, localPort, remotePort } = connection.ends;
    const { node } = this.#process.kernel.network;
    this.localAddress = peer === node ? '127.0.0.1' : addressOf(node);
    this.remoteAddress = peer === node ? '127.0.0.1' : addressOf(peer);
    this.localPort = localPort;
    this.remotePort = remotePort;
    this.remoteFamily = 'IPv4';
    this.#connection = connection;
    this.#poll = this.#process.bind(() => this.#update(connection));
    this.#process.handles.add(this);
    connection.onChange = () => this.wake();
    connection.keepAlive(this.#keepAliveMs);
    if (connection.isEstablished) this.wake();
    return this;
  }

  /** Looks at the connection in the next phase for input and output. */
  wake(): void {
    if (this.#isPosted) return;
    this.#isPosted = true;
    this.#process.post(this.#poll);
  }

  /** As in Node, promise jobs run between two events of a socket. So each call emits one. */
  #update(connection: Connection): void {
    this.#isPosted = false;
    if (connection !== this.#connection) return;
    const { error, unread } = connection;
    const mayRead = this.#process.kernel.network.slowReaders === 0;
    if (this.connecting && connection.isEstablished) {
      this.connecting = false;
      this.#idleTimer?.refresh();
      this.wake();
      this.#resumeWriting();
      this.emit('connect');
      this.emit('ready');
    } else if (this.connecting) {
      if (error !== undefined)
        this.destroy(networkError(error, 'connect', `${this.remoteAddress}:${this.remotePort}`));
    } else if (this.#waiting !== undefined && !connection.isFull()) {
      this.wake();
      this.#resumeWriting();
    } else if (mayRead && unread.length > 0 && this.#wantsData) {
      const data = connection.read() ?? '';
      if (unread.length > 0 || connection.hasEnded || error !== undefined) this.wake();
      this.bytesRead += data.length;
      this.#idleTimer?.refresh();
      this.#wantsData = this.push(Buffer.from(data, 'latin1'));
    } else if (error !== undefined && (this.#waiting !== undefined || (mayRead && error !== 'EPIPE'))) {
      this.destroy(networkError(error, this.#waiting === undefined ? 'read' : 'write'));
    } else if (mayRead && unread.length === 0 && connection.hasEnded && !this.#hasEnded) {
      this.#hasEnded = true;
      this.push(null);
      this.read(0);
    }
  }

  #resumeWriting(): void {
    const waiting = this.#waiting;
    this.#waiting = undefined;
    waiting?.();
  }

  override _read(): void {
    this.#wantsData = true;
    if ((this.#connection?.unread.length ?? 0) > 0) this.wake();
  }

  override _write(chunk: Buffer, _encoding: string, done: Done): void {
    this.#send(chunk.toString('latin1'), done);
  }

  override _writev(chunks: { chunk: Buffer }[], done: Done): void {
    this.#send(chunks.map(({ chunk }) => chunk.toString('latin1')).join(''), done);
  }

  #send(data: string, done: Done): void {
    const connection = this.#connection;
    if (this.connecting) return void (this.#waiting = () => this.#send(data, done));
    if (connection === undefined)
      return done(Object.assign(new Error('Socket is closed'), { code: 'ERR_SOCKET_CLOSED' }));
    if (connection.error !== undefined) return done(networkError(connection.error, 'write'));
    // A loop may catch what `process.exit` throws, and go on writing.
    if (this.#process.end !== undefined) return;
    connection.write(data);
    this.bytesWritten += data.length;
    this.#idleTimer?.refresh();
    if (connection.isFull()) this.#waiting = done;
    else done();
  }

  override _final(done: Done): void {
    if (this.connecting) return void (this.#waiting = () => this._final(done));
    this.#connection?.shutdown();
    done();
  }

  override _destroy(error: Error | null, done: Done): void {
    this.connecting = false;
    this.#idleTimer?.close();
    this.#connection?.close();
    this.#connection = this.#waiting = undefined;
    done(error);
    this.#process.post(
      this.#process.bind(() => {
        if (this.#connection === undefined) this.#process.handles.delete(this);
        this.emit('close', error !== null);
      }),
    );
  }

  resetAndDestroy(): this {
    this.#connection?.reset();
    return this.destroy();
  }

  destroySoon(): void {
    if (this.writable) this.end();
    if (this.writableFinished) this.destroy();
    else this.once('finish', () => this.destroy());
  }

  setTimeout(ms: number, listener?: () => void): this {
    this.#idleTimer?.close();
    this.timeout = ms;
    this.#idleTimer =
      ms > 0 && !this.destroyed ? new Timeout(() => this.emit('timeout'), ms).unref() : undefined;
    if (listener !== undefined) this[ms > 0 ? 'once' : 'removeListener']('timeout', listener);
    return this;
  }

  setKeepAlive(isOn = false, delayMs = 0): this {
    const ms = !isOn ? 0 : delayMs >= 1_000 ? delayMs : this.#keepAliveMs || KEEP_ALIVE_MS;
    if (ms !== this.#keepAliveMs) this.#connection?.keepAlive(ms);
    this.#keepAliveMs = ms;
    return this;
  }

  setNoDelay(): this {
    return this;
  }

  address(): object {
    return this.pending ? {} : { address: this.localAddress, family: 'IPv4', port: this.localPort };
  }

  ref(): this {
    this.#hasRef = true;
    return this;
  }

  unref(): this {
    this.#hasRef = false;
    return this;
  }

  hasRef(): boolean {
    return this.#hasRef && this.#connection !== undefined;
  }
}

export function connect(...args: unknown[]): Socket {
  return new Socket(optionsOf(args)).connect(...args);
}
