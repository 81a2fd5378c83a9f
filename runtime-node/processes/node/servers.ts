/** Servers that listen on the simulated network: those of `net` and `tls`, and Node's own HTTP server. TLS does not encrypt. */

import { EventEmitter } from 'node:events';
import http from 'node:http';
import { networkError } from '../kernel/basics.js';
import { addressOf, LOOPBACK_NAMES } from '../kernel/network.js';
import { current } from './process.js';
import { connect, optionsOf, Socket, type SocketOptions } from './socket.js';

type Listener = (...args: unknown[]) => void;
// A mixin needs this type of arguments.
// eslint-disable-next-line @typescript-eslint/no-explicit-any
type EmitterClass = new (...args: any[]) => EventEmitter;

interface Listening extends EventEmitter {
  readonly sockets: Set<Socket>;
  close(closed?: Listener): this;
}

/** Replaces all that a server does with real sockets. */
function listening(Base: EmitterClass): new (...args: unknown[]) => Listening {
  return class extends Base {
    readonly sockets = new Set<Socket>();
    declare allowHalfOpen?: boolean;
    #address: { address: string; family: string; port: number } | null = null;
    #hasRef = true;
    #isClosing = false;

    get listening(): boolean {
      return this.#address !== null;
    }

    listen(...args: unknown[]): this {
      const process = current();
      const { network } = process.kernel;
      const { host = '0.0.0.0', port: asked } = optionsOf(args);
      const port = Number(asked ?? 0) || network.freePort();
      if (typeof args.at(-1) === 'function') this.once('listening', args.at(-1) as Listener);
      if (network.listeners.has(port)) {
        process.nextTick(() => this.emit('error', networkError('EADDRINUSE', 'listen', `${host}:${port}`)));
        return this;
      }
      const isLoopbackOnly = LOOPBACK_NAMES.test(host);
      const address = isLoopbackOnly
        ? '127.0.0.1'
        : host === process.kernel.name
          ? addressOf(network.node)
          : host;
      this.#address = { address, family: address.includes(':') ? 'IPv6' : 'IPv4', port };
      network.listeners.set(port, {
        isLoopbackOnly,
        accept: (connection) =>
          process.post(() =>
            this.#accept(new Socket({ allowHalfOpen: this.allowHalfOpen === true }).attach(connection)),
          ),
      });
      process.handles.add(this);
      process.nextTick(() => this.listening && this.emit('listening'));
      return this;
    }

    #accept(socket: Socket): void {
      if (!this.listening) return void socket.resetAndDestroy();
      this.sockets.add(socket);
      socket.once('close', () => {
        this.sockets.delete(socket);
        this.#closeIfEmpty();
      });
      this.emit('connection', Object.assign(socket, { server: this }));
    }

    close(closed?: Listener): this {
      const notRunning = this.listening
        ? []
        : [Object.assign(new Error('Server is not running.'), { code: 'ERR_SERVER_NOT_RUNNING' })];
      if (closed !== undefined) this.once('close', () => closed(...notRunning));
      current().kernel.network.listeners.delete(this.#address?.port ?? 0);
      current().handles.delete(this);
      this.#address = null;
      this.#isClosing = true;
      this.#closeIfEmpty();
      return this;
    }

    #closeIfEmpty(): void {
      if (!this.#isClosing || this.sockets.size > 0) return;
      this.#isClosing = false;
      current().nextTick(() => this.emit('close'));
    }

    [Symbol.asyncDispose](): Promise<void> {
      return new Promise((resolve) => this.close(() => resolve()));
    }

    address(): object | null {
      return this.#address;
    }

    getConnections(done: Listener): this {
      current().nextTick(() => done(null, this.sockets.size));
      return this;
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
      return this.#hasRef;
    }
  };
}

export class Server extends listening(EventEmitter) {
  constructor(options?: SocketOptions | Listener, listener?: Listener, event = 'connection') {
    super();
    if (typeof options === 'object') Object.assign(this, { allowHalfOpen: options.allowHalfOpen });
    const handler = typeof options === 'function' ? options : listener;
    if (handler !== undefined) this.on(event, handler);
  }
}

/** Node would take the `Date` header from the real clock. */
class UndatedResponse extends http.ServerResponse {
  override sendDate = false;
}

/** What Node's HTTP code adds to a socket. */
export interface HttpSocket {
  readonly parser?: { readonly incoming?: unknown; close(): void } | null;
  readonly _httpMessage?: unknown;
}

export class HttpServer extends listening(http.Server) {
  constructor(options?: object | Listener, listener?: Listener) {
    super(
      {
        ServerResponse: UndatedResponse,
        highWaterMark: 64 << 10,
        ...(typeof options === 'object' && options),
      },
      typeof options === 'function' ? options : listener,
    );
    // Node's listener starts a real interval.
    this.removeAllListeners('listening');
  }

  override close(closed?: Listener): this {
    this.closeIdleConnections();
    return super.close(closed);
  }

  closeAllConnections(): void {
    for (const socket of this.sockets) if ((socket as HttpSocket).parser) socket.destroy();
  }

  closeIdleConnections(): void {
    for (const socket of this.sockets) {
      const { parser, _httpMessage: response } = socket as HttpSocket;
      if (parser && !response) socket.destroy();
    }
  }
}

const PLAIN_TLS = {
  encrypted: true,
  authorized: true,
  alpnProtocol: false,
  getPeerCertificate: () => ({}),
  getProtocol: () => 'TLSv1.3',
  getSession: () => undefined,
  isSessionReused: () => false,
};

export function connectSecurely(...args: unknown[]): Socket {
  const { socket: given } = optionsOf(args) as { readonly socket?: Socket };
  const socket = Object.assign(
    given ?? connect(...args.filter((arg) => typeof arg !== 'function')),
    PLAIN_TLS,
  );
  if (typeof args.at(-1) === 'function') socket.once('secureConnect', args.at(-1) as Listener);
  if (socket.connecting) socket.once('connect', () => socket.emit('secureConnect'));
  else current().nextTick(() => socket.emit('secureConnect'));
  return socket;
}

function secure(server: EventEmitter): void {
  server.prependListener('connection', (socket: Socket) =>
    server.emit('secureConnection', Object.assign(socket, PLAIN_TLS)),
  );
  Object.assign(server, { setSecureContext: () => undefined });
}

export class TlsServer extends Server {
  constructor(options?: SocketOptions | Listener, listener?: Listener) {
    super(options, listener, 'secureConnection');
    secure(this);
  }
}

export class HttpsServer extends HttpServer {
  constructor(options?: object | Listener, listener?: Listener) {
    super(options, listener);
    secure(this);
  }
}
