/**
 * Counts the connections of clients, and chooses one to evict when the limit is reached.
 *
 * Connections that never sent anything are evicted first, then idle ones, the longest idle first. A connection with a request in
 * progress is never evicted, so long polls and waiting lock requests are safe.
 */

import type { Socket } from 'node:net';

export interface Connections {
  /** Registers a new connection. Returns false if the limit is reached; the caller must then refuse it. */
  admit(socket: Socket): boolean;
  /** Records that the client has sent data. From then on the connection counts as idle only between requests. */
  spoke(socket: Socket): void;
  /** Marks a request as in progress on the named connection, until the returned function is called. */
  began(name: string): () => void;
  /** The number of requests in progress on the named connection. */
  underWay(name: string): number;
  open(): number;
  /** The total numbers of evicted and of refused connections. */
  evicted(): number;
  refused(): number;
}

/** The fields that a TCP socket and the TLS socket on top of it have in common. */
export interface Peer {
  readonly remoteAddress?: string | undefined;
  readonly remotePort?: number | undefined;
}

interface Connection {
  readonly name: string;
  readonly socket: Socket;
  hasSpoken: boolean;
  underWay: number;
  idleSince: number;
}

export interface ConnectionOptions {
  readonly max: number;
  readonly keepAliveMs: number;
  /** Called when connections are evicted or refused because of the limit. */
  readonly onFull: () => void;
  readonly now?: () => number;
}

export function createConnections(options: ConnectionOptions): Connections {
  const { max, keepAliveMs, onFull, now = () => performance.now() } = options;
  const connections = new Map<string, Connection>();
  let evicted = 0;
  let refused = 0;

  /** The best candidate for eviction. */
  function mostIdle(): Connection | undefined {
    let found: Connection | undefined;
    for (const connection of connections.values()) {
      if (connection.underWay > 0) continue;
      if (found === undefined || isBefore(connection, found)) found = connection;
    }
    return found;
  }

  return {
    admit(socket) {
      const name = connectionName(socket);
      if (connections.size >= max) {
        onFull();
        const spared = mostIdle();
        if (spared === undefined) {
          refused += 1;
          return false;
        }
        evicted += 1;
        connections.delete(spared.name);
        spared.socket.destroy();
      }
      const connection: Connection = { name, socket, hasSpoken: false, underWay: 0, idleSince: now() };
      connections.set(name, connection);
      socket.setKeepAlive(true, keepAliveMs);
      socket.once('close', () => {
        if (connections.get(name) === connection) connections.delete(name);
      });
      return true;
    },
    spoke(socket) {
      const connection = connections.get(connectionName(socket));
      if (connection !== undefined) connection.hasSpoken = true;
    },
    began(name) {
      const connection = connections.get(name);
      if (connection === undefined) return () => undefined;
      connection.underWay += 1;
      return () => {
        connection.underWay -= 1;
        connection.idleSince = now();
      };
    },
    underWay: (name) => connections.get(name)?.underWay ?? 0,
    open: () => connections.size,
    evicted: () => evicted,
    refused: () => refused,
  };
}

/** Whether `a` is evicted before `b`. */
function isBefore(a: Connection, b: Connection): boolean {
  if (a.hasSpoken !== b.hasSpoken) return !a.hasSpoken;
  return a.idleSince < b.idleSince;
}

/** A name that is the same for a TCP socket, its TLS socket, and the peer as gRPC reports it. */
export function connectionName({ remoteAddress, remotePort }: Peer): string {
  return `${remoteAddress}:${remotePort}`;
}
