/** `dgram.Socket`. A datagram is one message of the world, so the faults of the network lose, repeat and reorder it. */

import { EventEmitter } from 'node:events';
import { isIP } from 'node:net';
import { networkError } from '../kernel/basics.js';
import { addressOf, LOOPBACK_NAMES } from '../kernel/network.js';
import { current } from './process.js';

type Listener = (...args: unknown[]) => void;
type Part = string | NodeJS.ArrayBufferView;

const MAX_BYTES = 65_507;
const WITH_OTHER_PEERS = [
  'connect',
  'setBroadcast',
  'addMembership',
  'setMulticastTTL',
  'setMulticastLoopback',
];

function takeCallback(args: unknown[]): Listener | undefined {
  return typeof args.at(-1) === 'function' ? (args.pop() as Listener) : undefined;
}

function bytesOf(part: Part): Buffer {
  return typeof part === 'string'
    ? Buffer.from(part)
    : Buffer.from(part.buffer, part.byteOffset, part.byteLength);
}

export class DatagramSocket extends EventEmitter {
  readonly #process = current();
  #address: { address: string; family: string; port: number } | undefined;
  #isClosed = false;
  #hasRef = true;

  constructor(_type?: unknown, listener?: Listener) {
    super();
    if (listener !== undefined) this.on('message', listener);
    const remedy = 'Send each datagram to the name of a host.';
    for (const name of WITH_OTHER_PEERS)
      Object.assign(this, { [name]: () => current().refuse(`dgram.Socket.${name}`, remedy) });
  }

  bind(...args: unknown[]): this {
    this.#checkOpen();
    const listener = takeCallback(args);
    if (listener !== undefined) this.once('listening', listener);
    const { port: asked, address = '0.0.0.0' } = (
      typeof args[0] === 'object' && args[0] !== null ? args[0] : { port: args[0], address: args[1] }
    ) as { readonly port?: number | string; readonly address?: string };
    const process = this.#process;
    const { network } = process.kernel;
    const port = Number(asked ?? 0) || network.freePort();
    if (network.receivers.has(port)) {
      process.nextTick(() => this.emit('error', networkError('EADDRINUSE', 'bind', `${address}:${port}`)));
      return this;
    }
    this.#address = { address, family: 'IPv4', port };
    network.receivers.set(port, (from, fromPort, data) => {
      if (from !== network.node && LOOPBACK_NAMES.test(address)) return;
      const sender = from === network.node ? '127.0.0.1' : addressOf(from);
      const about = { address: sender, family: 'IPv4', port: fromPort, size: data.length };
      process.post(() => this.#isClosed || this.emit('message', Buffer.from(data, 'latin1'), about));
    });
    process.handles.add(this);
    process.nextTick(() => this.#isClosed || this.emit('listening'));
    return this;
  }

  send(message: Part | readonly Part[], ...args: unknown[]): void {
    this.#checkOpen();
    const done = takeCallback(args);
    const [offset = 0, length = Infinity] = (
      typeof args[1] === 'number' ? args.splice(0, 2) : []
    ) as number[];
    const [port, host = 'localhost'] = args as [number | string, string?];
    const bytes = Buffer.concat([message].flat().map(bytesOf)).subarray(offset, offset + length);
    if (this.#address === undefined) this.bind();
    const { network } = this.#process.kernel;
    const peer = network.resolve(host);
    const code = bytes.length > MAX_BYTES ? 'EMSGSIZE' : isIP(host) === 0 ? 'ENOTFOUND' : 'ENETUNREACH';
    if (peer === undefined || code === 'EMSGSIZE') {
      const error = networkError(code, code === 'ENOTFOUND' ? 'getaddrinfo' : 'send', host);
      return this.#process.soon(() => (done === undefined ? this.emit('error', error) : done(error)));
    }
    if (this.#process.end === undefined)
      network.sendDatagram(peer, this.address().port, Number(port), bytes.toString('latin1'));
    if (done !== undefined) this.#process.nextTick(() => done(null, bytes.length));
  }

  close(closed?: Listener): this {
    this.#checkOpen();
    this.#isClosed = true;
    if (closed !== undefined) this.once('close', closed);
    this.#process.kernel.network.receivers.delete(this.#address?.port ?? 0);
    this.#process.handles.delete(this);
    this.#process.nextTick(() => this.emit('close'));
    return this;
  }

  address(): { address: string; family: string; port: number } {
    if (this.#address === undefined) throw networkError('EBADF', 'getsockname');
    return this.#address;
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

  #checkOpen(): void {
    if (this.#isClosed)
      throw Object.assign(new Error('Not running'), { code: 'ERR_SOCKET_DGRAM_NOT_RUNNING' });
  }
}
