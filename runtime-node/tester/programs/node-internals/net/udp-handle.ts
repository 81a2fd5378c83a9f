/** A UDP socket. Each datagram is one message of the simulated network, so network faults lose, repeat and reorder it. */

import { isBroadcast, isLoopback, isMulticast, isTaken, type Binding } from '../../kernel/addresses.js';
import type { Receiver } from '../../kernel/network.js';
import { current } from '../../node/process.js';
import { bound, destination, kernelAddress, NetworkHandle, shown, status } from './handle.js';
import { bufferOf, textOf } from './stream-handle.js';

const MAX_BYTES = { ipv4: 65_507, ipv6: 65_527 };
/** Linux's buffer sizes. */
const BUFFER_BYTES = { usual: 212_992, leastToReceive: 2_304, leastToSend: 4_608 };
const FLAGS = { ipv6Only: 1, reuse: 4 | 256 };

export class UdpHandle extends NetworkHandle {
  declare onmessage: (bytesOrStatus: number, handle: UdpHandle, data?: Buffer, from?: object) => void;
  readonly resourceType = 'UDPWrap';
  readonly #process = current();
  readonly #network = this.#process.kernel.network;
  /** The multicast memberships: each is a group, or a group with one source. */
  readonly #groups = new Set<string>();
  readonly #bufferBytes = [BUFFER_BYTES.usual, BUFFER_BYTES.usual];
  #local: Receiver | undefined;
  #remote: Binding | undefined;
  #isIpv6 = false;
  #isReceiving = false;
  #mayBroadcast = false;
  #hearsItself = true;

  bind(address: string, port: number, flags: number): number {
    return this.#bind(address, port, flags);
  }

  bind6(address: string, port: number, flags: number): number {
    this.#isIpv6 = true;
    return this.#bind(address, port, flags);
  }

  connect(address: string, port: number): number {
    const to = destination(address, this.#isIpv6);
    const hosts = this.#hostsAt(to);
    if (typeof hosts === 'string') return status(hosts);
    this.#remote = { address: to, port };
    return 0;
  }

  connect6(address: string, port: number): number {
    return UdpHandle.prototype.connect.call(this, address, port);
  }

  disconnect(): number {
    this.#remote = undefined;
    return 0;
  }

  /** A result n above 0 means that n - 1 bytes were sent synchronously. */
  send(
    _request: unknown,
    parts: readonly Uint8Array[],
    _count: number,
    port: number,
    address: string,
  ): number {
    const to = this.#remote ?? { address: destination(address, this.#isIpv6), port };
    const data = parts.map((part) => textOf(part)).join('');
    const hosts = this.#hostsAt(to.address);
    if (data.length > MAX_BYTES[this.#isIpv6 ? 'ipv6' : 'ipv4']) return status('EMSGSIZE');
    if (typeof hosts === 'string') return status(hosts);
    const from = this.#sourceFor(to);
    if (this.#process.end === undefined)
      for (const host of hosts) this.#network.sendDatagram(host, from, to, data, this.#remote !== undefined);
    this.#network.flushLoopback();
    return data.length + 1;
  }

  send6(...args: Parameters<UdpHandle['send']>): number {
    return UdpHandle.prototype.send.apply(this, args);
  }

  recvStart(): void {
    this.#isReceiving = true;
  }

  recvStop(): void {
    this.#isReceiving = false;
  }

  hasRef(): boolean {
    return this.isReferenced;
  }

  close(): void {
    if (this.#local !== undefined) this.#network.receivers.delete(this.#local);
    this.#process.handles.delete(this);
  }

  getsockname(result: object): number {
    if (this.#local === undefined) return status('EBADF');
    Object.assign(
      result,
      shown(this.#remote === undefined ? this.#local : this.#sourceFor(this.#remote), this.#isIpv6),
    );
    return 0;
  }

  getpeername(result: object): number {
    if (this.#remote === undefined) return status('ENOTCONN');
    Object.assign(result, shown(this.#remote, this.#isIpv6));
    return 0;
  }

  /** Reads the size if `bytes` is 0. The size has no effect. */
  bufferSize(bytes: number, isToReceive: boolean, failure: object): number | undefined {
    if (this.#local === undefined) {
      const syscall = `uv_${isToReceive ? 'recv' : 'send'}_buffer_size`;
      return void Object.assign(failure, {
        errno: status('EBADF'),
        code: 'EBADF',
        message: 'bad file descriptor',
        syscall,
      });
    }
    const least = BUFFER_BYTES[isToReceive ? 'leastToReceive' : 'leastToSend'];
    if (bytes > 0)
      this.#bufferBytes[Number(isToReceive)] = Math.max(least, 2 * Math.min(bytes, BUFFER_BYTES.usual));
    return this.#bufferBytes[Number(isToReceive)];
  }

  getSendQueueSize(): number {
    return 0;
  }

  getSendQueueCount(): number {
    return 0;
  }

  setBroadcast(flag: number): number {
    this.#mayBroadcast = flag > 0 && this.#local !== undefined;
    return this.#checkOption(true);
  }

  setMulticastLoopback(flag: number): number {
    this.#hearsItself = flag > 0;
    return this.#checkOption(true);
  }

  setTTL(hops: number): number {
    return this.#checkOption(hops >= 1 && hops <= 255);
  }

  setMulticastTTL(hops: number): number {
    return this.#checkOption(hops >= -1 && hops <= 255);
  }

  setMulticastInterface(address: string): number {
    return this.#checkOption(kernelAddress(address, this.#isIpv6) !== '');
  }

  addMembership(group: string): number {
    if (!isMulticast(group)) return status('EINVAL');
    if (this.#groups.has(group)) return status('EADDRINUSE');
    this.#groups.add(group);
    return 0;
  }

  dropMembership(group: string): number {
    return this.#groups.delete(group) ? 0 : status('EADDRNOTAVAIL');
  }

  addSourceSpecificMembership(source: string, group: string): number {
    return this.addMembership(`${group} ${source}`);
  }

  dropSourceSpecificMembership(source: string, group: string): number {
    return this.dropMembership(`${group} ${source}`);
  }

  #checkOption(isValid: boolean): number {
    if (!isValid) return status('EINVAL');
    return this.#local === undefined ? status('EBADF') : 0;
  }

  #bind(given: string, port: number | string, flags: number): number {
    const network = this.#network;
    const address = kernelAddress(given, this.#isIpv6);
    if (address === '') return status('EINVAL');
    if (network.hostAt(address) !== network.node && !isMulticast(address)) return status('EADDRNOTAVAIL');
    const receive = bound((args: Parameters<Receiver['receive']>) => this.#receive(...args));
    const local: Receiver = {
      address,
      port: Number(port) || network.freePort(),
      isIpv6Only: (flags & FLAGS.ipv6Only) > 0,
      isShared: (flags & FLAGS.reuse) > 0,
      receive: (...args) => this.#process.post(() => receive(args)),
    };
    if (isTaken(local, network.receivers)) return status('EADDRINUSE');
    network.receivers.add((this.#local = local));
    this.#process.handles.add(this);
    return 0;
  }

  #receive(from: Binding, to: string, data: string | undefined): void {
    const { address, port } = this.#remote ?? from;
    if (!this.#isReceiving || address !== from.address || port !== from.port) return;
    if (isMulticast(to) && !this.#groups.has(to) && !this.#groups.has(`${to} ${address}`)) return;
    if (data !== undefined) this.onmessage(data.length, this, bufferOf(data), shown(from, this.#isIpv6));
    else if (this.#remote !== undefined) this.onmessage(status('ECONNREFUSED'), this);
  }

  #sourceFor(to: Binding): Binding {
    return {
      address: this.#network.sourceFor(this.#local?.address ?? '::', to.address),
      port: this.#local?.port ?? 0,
    };
  }

  /** The hosts that get a datagram to this address, or the code of an error. */
  #hostsAt(address: string): readonly number[] | string {
    const { names, node } = this.#network;
    const isInside = isLoopback(this.#sourceFor({ address, port: 0 }).address);
    const all = isInside ? [node] : names.map((_, place) => place + 1);
    if (address === '') return 'EINVAL';
    if (isBroadcast(address)) return this.#mayBroadcast ? all : 'EACCES';
    if (isMulticast(address)) return all.filter((host) => host !== node || this.#hearsItself);
    const host = this.#network.hostAt(address);
    if (host === undefined) return 'ENETUNREACH';
    return all.includes(host) ? [host] : 'EINVAL';
  }
}
