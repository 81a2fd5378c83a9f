/**
 * The connections of clients: how many there are, and which one goes when there is no room for another.
 *
 * Those that never said anything go first, then those that wait for no answer, the longest idle before the others. A connection on
 * which a request is under way is never closed for another one's sake: long polls and waiting lock requests are safe.
 */

import type { Socket } from 'node:net';

export interface Connections {
  /** Takes a new connection; false when there is no room, and the caller has to refuse it. */
  admit(socket: Socket): boolean;
  /** Something was said on it; from then on it counts as idle only between requests. */
  spoke(socket: Socket): void;
  /** A request on the connection with this name is under way until the function that it returns is called. */
  began(name: string): () => void;
  /** Requests under way on it. */
  underWay(name: string): number;
  open(): number;
  /** Closed for others, and refused, so far. */
  evicted(): number;
  refused(): number;
}

/** What a socket, encrypted or not, and what lies in it have in common. */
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
  /** Called when connections are closed or refused for want of room. */
  readonly onFull: () => void;
  readonly now?: () => number;
}

export function createConnections(options: ConnectionOptions): Connections {
  const { max, keepAliveMs, onFull, now = () => performance.now() } = options;
  const connections = new Map<string, Connection>();
  let evicted = 0;
  let refused = 0;

  /** The connection that can best be spared. */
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

/** Whether `a` goes before `b`. */
function isBefore(a: Connection, b: Connection): boolean {
  if (a.hasSpoken !== b.hasSpoken) return !a.hasSpoken;
  return a.idleSince < b.idleSince;
}

/** The same for a connection, what is decrypted of it, and the peer that gRPC names. */
export function connectionName({ remoteAddress, remotePort }: Peer): string {
  return `${remoteAddress}:${remotePort}`;
}
