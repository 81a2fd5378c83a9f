/** The network of one host: its names, its listening ports and its connections. */

import type { HostFaultOf, HostRequest, Segment } from '../../../../sim/tester/processes/protocol.js';
import {
  addressOf,
  covers,
  isAny,
  isBroadcast,
  isIpv6,
  isLoopback,
  isMulticast,
  type Binding,
} from './addresses.js';
import type { Forwards } from '../forwarding.js';
import { invariant } from '../own-fault.js';
import type { Alarm } from './alarms.js';
import type { KernelBasics } from './basics.js';
import { Connection, type Wire } from './connection.js';
import { NetworkFaults } from './network-faults.js';

export { addressOf };

export interface Listener extends Binding {
  accept(connection: Connection): void;
}

/** A bound UDP socket. */
export interface Receiver extends Binding {
  /** @param data undefined when `from` has refused a datagram. */
  receive(from: Binding, toAddress: string, data: string | undefined): void;
}

const PORTS = { first: 32_768, count: 28_000 };

export class Network implements Wire {
  readonly listeners = new Set<Listener>();
  readonly receivers = new Set<Receiver>();
  readonly faults = new NetworkFaults();
  /** The number of active slow-reader faults. While it is above 0, the process reads nothing from its sockets. */
  slowReaders = 0;
  /** The callbacks that wake the open sockets when the process reads again. */
  readonly readers = new Set<() => void>();
  splitsWrites = false;
  /** Other hosts reach a listener on these ports at any of its addresses. */
  exposed: readonly number[] = [];
  forwards: Forwards = {};
  socketListener: Wire['socketListener'];
  causes: Wire['causes'];
  readonly #connections = new Map<number, Connection>();
  readonly #unflushed = new Set<Connection>();
  /** Segments to this host itself. Network faults do not affect them. */
  readonly #loopback: Segment[] = [];
  readonly #loopbackAlarm: Alarm = {
    at: undefined,
    fire: () => this.flushLoopback(),
  };
  #ports = 0;

  constructor(
    readonly kernel: KernelBasics,
    readonly node: number,
    readonly names: readonly string[],
    readonly send: (to: number, segment: Segment) => void,
  ) {}

  /** The number of the host with this address; undefined for none. */
  hostAt(address: string): number | undefined {
    if (isLoopback(address) || isAny(address)) return this.node;
    const place = this.names.findIndex((_, i) => address === addressOf(i + 1));
    return place < 0 ? undefined : place + 1;
  }

  /** Where a TCP connection to this address arrives. A listener of this host takes precedence over a forwarded port. */
  destinationOf(to: Binding): Binding {
    const other = isLoopback(to.address) ? this.forwards[to.port] : undefined;
    return other === undefined || [...this.listeners].some(({ port }) => port === to.port)
      ? to
      : { address: addressOf(this.names.indexOf(other.host) + 1), port: other.port };
  }

  /** The source address that a socket uses to reach the given address. */
  sourceFor(bound: string, to: string): string {
    if (!isAny(bound) && !isMulticast(bound)) return bound;
    return isIpv6(to) ? '::1' : isLoopback(to) ? '127.0.0.1' : addressOf(this.node);
  }

  freePort(): number {
    const port = PORTS.first + ((this.#ports += 1) % PORTS.count);
    return [...this.listeners, ...this.receivers].some((bound) => bound.port === port)
      ? this.freePort()
      : port;
  }

  connect(peer: number, from: Binding, to: Binding): Connection {
    const connection = this.#add(peer, this.#draw(), true, from, to);
    this.socketListener?.opens(connection);
    connection.open();
    return connection;
  }

  /** @param isConnected whether the sender gets an error if no socket is bound to the port. */
  sendDatagram(peer: number, from: Binding, to: Binding, data: string, isConnected: boolean): void {
    this.send(peer, {
      type: 'Datagram',
      connection: this.#draw(),
      token: Number(isConnected),
      toClient: false,
      fromPort: from.port,
      toPort: to.port,
      sequence: 0,
      ack: 0,
      data,
      addresses: [from.address, to.address],
    });
  }

  /** Begins or ends a fault. */
  applyFault(fault: HostFaultOf<'SlowReader' | 'BreakConnection' | 'FailLookups'>, isOver: boolean): void {
    if (fault.type === 'SlowReader') {
      this.slowReaders = Math.max(0, this.slowReaders + (isOver ? -1 : 1));
      for (const wake of this.readers) wake();
    } else if (isOver) this.faults.end(fault);
    else this.faults.begin(fault, this.#connections.values());
  }

  steer({ action, connection }: Extract<HostRequest, { readonly type: 'Steer' }>): void {
    for (const isClient of [true, false]) this.#connections.get(keyOf(connection, isClient))?.steer(action);
  }

  receive(from: number, segment: Segment): void {
    const { type, connection: id, token, toClient } = segment;
    if (this.slowReaders > 0 && (type === 'Data' || type === 'Datagram'))
      this.faults.faultEffects.push('SlowReader');
    if (type === 'Datagram') return this.#receiveDatagram(from, segment);
    const connection = this.#connections.get(keyOf(id, toClient));
    if (connection === undefined)
      return type === 'Connect' ? this.#answer(from, segment) : this.#refuse(from, segment);
    if (type === 'Connect') return;
    if (connection.token === 0 && type !== 'Accept' && type !== 'Reset') return;
    if (connection.token !== 0 && token !== connection.token) return this.#refuse(from, segment);
    const isAbort = type === 'Reset' && segment.sequence === 0;
    if (!toClient && !connection.isEstablished && !isAbort && !this.#establish(connection))
      return connection.reset();
    connection.receive(segment);
  }

  flush(): void {
    if (this.#unflushed.size === 0) return;
    for (const connection of this.#unflushed) connection.flush();
    this.#unflushed.clear();
  }

  /** Closes all sockets, because the process has ended. */
  closeAll(): void {
    this.listeners.clear();
    this.receivers.clear();
    this.readers.clear();
    this.faults.stalled.clear();
    for (const connection of this.#connections.values()) connection.close();
  }

  transmit(to: number, segment: Segment): void {
    this.send(to, segment);
  }

  /** Delivers a segment to this host itself, at the latest a millisecond later. */
  loopBack(segment: Segment): void {
    if (this.#loopback.push(segment) === 1)
      this.kernel.alarms.set(this.#loopbackAlarm, this.kernel.now.monotonic + 1);
  }

  /** Delivers loopback traffic at once: within a host, data has arrived when the sending call returns. */
  flushLoopback(): void {
    for (;;) {
      for (const connection of this.#unflushed)
        if (connection.ends.isLocal && this.#unflushed.delete(connection)) connection.flush();
      if (this.#loopback.length === 0) return this.kernel.alarms.clear(this.#loopbackAlarm);
      for (const segment of this.#loopback.splice(0)) this.receive(this.node, segment);
    }
  }

  flushLater(connection: Connection): void {
    this.#unflushed.add(connection);
  }

  forget({ ends }: Connection): void {
    this.#connections.delete(keyOf(ends.id, ends.isClient));
  }

  #endsOf(from: number, { addresses, fromPort, toPort }: Segment): [remote: Binding, local: Binding] {
    const [remote, local] = addresses ?? [addressOf(from), addressOf(this.node)];
    return [
      { address: remote, port: fromPort },
      { address: local, port: toPort },
    ];
  }

  #answer(from: number, segment: Segment): void {
    const [remote, local] = this.#endsOf(from, segment);
    if (this.#listenerFor(local) === undefined) return this.#refuse(from, segment);
    const connection = this.#add(from, segment.connection, false, local, remote);
    connection.token = this.#draw();
    connection.open();
    // Within a host, the server learns of a connection no later than the client.
    if (from === this.node) this.#establish(connection);
  }

  #establish(connection: Connection): boolean {
    const listener = this.#listenerFor({
      address: connection.ends.localAddress,
      port: connection.ends.localPort,
    });
    connection.isEstablished = listener !== undefined;
    listener?.accept(connection);
    return connection.isEstablished;
  }

  #receiveDatagram(from: number, segment: Segment): void {
    // A slow reader loses its datagrams, as if its buffer were full.
    if (this.slowReaders > 0) return;
    const [remote, local] = this.#endsOf(from, segment);
    const receivers = [...this.receivers].filter((bound) => covers(bound, local));
    const isForAll = isBroadcast(local.address) || isMulticast(local.address);
    for (const receiver of isForAll ? receivers : receivers.slice(-1))
      receiver.receive(remote, local.address, segment.toClient ? undefined : segment.data);
    if (receivers.length > 0 || isForAll || segment.token === 0) return;
    const back = {
      fromPort: local.port,
      toPort: remote.port,
      addresses: [local.address, remote.address],
    } as const;
    this.send(from, { ...segment, ...back, token: 0, toClient: true, data: '' });
  }

  #listenerFor(local: Binding): Listener | undefined {
    const isExposed = this.exposed.includes(local.port) && !isLoopback(local.address);
    return [...this.listeners].find((listener) =>
      isExposed ? listener.port === local.port : covers(listener, local),
    );
  }

  #add(peer: number, id: number, isClient: boolean, local: Binding, remote: Binding): Connection {
    const connection = new Connection(this, {
      peer,
      id,
      isClient,
      isLocal: peer === this.node,
      localAddress: local.address,
      localPort: local.port,
      remoteAddress: remote.address,
      remotePort: remote.port,
    });
    invariant(
      !this.#connections.has(keyOf(id, isClient)),
      () => `A host has two connections with the number ${id}`,
    );
    this.#connections.set(keyOf(id, isClient), connection);
    return connection;
  }

  #refuse(to: number, { type, connection, token, toClient, fromPort, toPort }: Segment): void {
    if (type === 'Reset' || type === 'Ack') return;
    this.send(to, {
      type: 'Reset',
      connection,
      token,
      toClient: !toClient,
      fromPort: toPort,
      toPort: fromPort,
      sequence: 0,
      ack: 0,
      data: '',
    });
  }

  #draw(): number {
    return 1 + Math.floor(this.kernel.random() * 2 ** 48);
  }
}

function keyOf(id: number, isClient: boolean): number {
  return isClient ? id : -id;
}
