/** The network of one host: its names, its listening ports and its connections. Host n has the address 10.0.0.n. */

import type { Segment } from '../../../sim/processes/protocol.js';
import type { Alarm } from './alarms.js';
import type { KernelBasics } from './basics.js';
import { Connection, type Wire } from './connection.js';

export interface Listener {
  readonly isLoopbackOnly: boolean;
  accept(connection: Connection): void;
}

export const LOOPBACK_NAMES = /^(localhost|127\.\d+\.\d+\.\d+|::1)$/;
const OWN_NAMES = /^(0\.0\.0\.0|::|)$/;
const PORTS = { first: 32_768, count: 28_000 };

export class Network implements Wire {
  readonly listeners = new Map<number, Listener>();
  /** The bound UDP ports. */
  readonly receivers = new Map<number, (from: number, fromPort: number, data: string) => void>();
  /** While above 0, the process reads nothing from its sockets. */
  slowReaders = 0;
  /** Whether the data of this turn arrives in pieces. */
  splitsWrites = false;
  readonly #connections = new Map<number, Connection>();
  readonly #unflushed = new Set<Connection>();
  /** Segments to this host itself. No fault of the network meets them. */
  readonly #loopback: Segment[] = [];
  readonly #loopbackAlarm: Alarm = {
    at: undefined,
    fire: () => this.#loopback.splice(0).forEach((segment) => this.receive(this.node, segment)),
  };
  #ports = 0;

  constructor(
    readonly kernel: KernelBasics,
    readonly node: number,
    readonly names: readonly string[],
    readonly send: (to: number, segment: Segment) => void,
  ) {}

  /** The number of the host with this name or address; undefined for none. */
  resolve(name: string): number | undefined {
    if (LOOPBACK_NAMES.test(name) || OWN_NAMES.test(name)) return this.node;
    const place = this.names.findIndex(
      (known, i) => name.toLowerCase() === known || name === addressOf(i + 1),
    );
    return place < 0 ? undefined : place + 1;
  }

  freePort(): number {
    const port = PORTS.first + ((this.#ports += 1) % PORTS.count);
    return this.listeners.has(port) || this.receivers.has(port) ? this.freePort() : port;
  }

  connect(peer: number, remotePort: number): Connection {
    const ends = { peer, id: this.#draw(), isClient: true, localPort: this.freePort(), remotePort };
    return this.#open(new Connection(this, ends));
  }

  sendDatagram(peer: number, fromPort: number, toPort: number, data: string): void {
    const connection = this.#draw();
    this.send(peer, {
      type: 'Datagram',
      connection,
      token: 0,
      toClient: false,
      fromPort,
      toPort,
      sequence: 0,
      ack: 0,
      data,
    });
  }

  receive(from: number, segment: Segment): void {
    const { type, connection: id, token, toClient, fromPort, toPort } = segment;
    // A slow reader loses its datagrams, as if its buffer were full.
    if (type === 'Datagram')
      return this.slowReaders > 0 ? undefined : this.receivers.get(toPort)?.(from, fromPort, segment.data);
    const connection = this.#connections.get(keyOf(id, toClient));
    if (connection === undefined) {
      if (type !== 'Connect' || this.#listenerFor(from, toPort) === undefined)
        return this.#refuse(from, segment);
      const accepted = new Connection(this, {
        peer: from,
        id,
        isClient: false,
        localPort: toPort,
        remotePort: fromPort,
      });
      accepted.token = this.#draw();
      return void this.#open(accepted);
    }
    if (type === 'Connect') return;
    if (connection.token === 0 && type !== 'Accept' && type !== 'Reset') return;
    if (connection.token !== 0 && token !== connection.token) return this.#refuse(from, segment);
    if (!toClient && !connection.isEstablished && type !== 'Reset') {
      const listener = this.#listenerFor(from, toPort);
      if (listener === undefined) return connection.reset();
      connection.isEstablished = true;
      listener.accept(connection);
    }
    connection.receive(segment);
  }

  flush(): void {
    if (this.#unflushed.size === 0) return;
    for (const connection of this.#unflushed) connection.flush(this.splitsWrites);
    this.#unflushed.clear();
  }

  /** The process has ended. */
  closeAll(): void {
    this.listeners.clear();
    this.receivers.clear();
    for (const connection of this.#connections.values()) connection.close();
  }

  transmit(to: number, segment: Segment): void {
    this.send(to, segment);
  }

  /** Delivers a segment to this host itself, a millisecond later. */
  loopBack(segment: Segment): void {
    if (this.#loopback.push(segment) === 1)
      this.kernel.alarms.set(this.#loopbackAlarm, this.kernel.now.monotonic + 1);
  }

  flushLater(connection: Connection): void {
    this.#unflushed.add(connection);
  }

  forget({ ends }: Connection): void {
    this.#connections.delete(keyOf(ends.id, ends.isClient));
  }

  #listenerFor(from: number, port: number): Listener | undefined {
    const listener = this.listeners.get(port);
    return listener?.isLoopbackOnly === true && from !== this.node ? undefined : listener;
  }

  #open(connection: Connection): Connection {
    this.#connections.set(keyOf(connection.ends.id, connection.ends.isClient), connection);
    connection.open();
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

export function addressOf(node: number): string {
  return `10.0.0.${node}`;
}

function keyOf(id: number, isClient: boolean): number {
  return isClient ? id : -id;
}
