/** The sockets between nodes: plain TCP, or TLS where nodes authenticate each other. */

import { connect, createServer, type LookupFunction, type Server, type Socket } from 'node:net';
import { connect as connectTls, createServer as createTlsServer, type TLSSocket } from 'node:tls';

import type { Address } from '../support/address.js';
import type { Handshake } from './node-auth.js';

const TCP = { noDelay: true, keepAlive: true };
const HANDSHAKE_TIMEOUT_MS = 3_000;
/** The maximum number of concurrent handshakes. Each further one closes the oldest, so that unknown clients cannot take all sockets. */
const MAX_HANDSHAKES = 64;

/** The TCP socket under a TLS socket. */
const carriers = new WeakMap<Socket, Socket>();

/** The ids in the certificate of the other side, where certificates name nodes. */
const provenNodes = new WeakMap<Socket, readonly number[]>();

function distrust(handshake: Handshake, socket: TLSSocket): string | undefined {
  if (handshake.nodesOf !== undefined) provenNodes.set(socket, handshake.nodesOf(socket));
  return handshake.distrust(socket);
}

/** The reason why the other side may not use this node id; undefined if it may. */
export function whyNotNode(socket: Socket, node: number): string | undefined {
  const proven = provenNodes.get(socket);
  if (proven === undefined || proven.includes(node)) return undefined;
  return `it says that it is node ${node}, but its certificate is that of node ${proven.join(', ')}`;
}

class Distrusted extends Error {}

/** Whether a dialled socket has failed in the authentication, and not on the network. */
export function isDistrust(error: NodeJS.ErrnoException): boolean {
  return error instanceof Distrusted || error.code?.startsWith('ERR_SSL_') === true;
}

/** Calls `ready` once the peer is trusted. Otherwise the socket ends with an error. */
export function dial(
  { host, port }: Address,
  handshake: Handshake | undefined,
  ready: () => void,
  lookup?: LookupFunction,
): Socket {
  const carrier = connect({ host, port, ...TCP, ...(lookup && { lookup }) });
  if (handshake === undefined) return carrier.once('connect', ready);
  const socket = connectTls({ ...handshake.client, socket: carrier }, () => {
    const why = distrust(handshake, socket);
    if (why === undefined) ready();
    else socket.destroy(new Distrusted(why));
  });
  carriers.set(socket, carrier);
  return socket;
}

/** Closes a dialled socket, and drops what the kernel has not sent yet. */
export function reset(socket: Socket): void {
  if (!socket.destroyed) (carriers.get(socket) ?? socket).resetAndDestroy();
}

const CLOSED_BY_PEER = ['ECONNRESET', 'EPIPE', 'ERR_SSL_UNEXPECTED_EOF_WHILE_READING'];

/** Creates a server that is not listening yet. Only trusted sockets reach `accepted`. */
export function createListener(
  handshake: Handshake | undefined,
  accepted: (socket: Socket) => void,
  refused: (host: string, why: string) => void,
): { readonly server: Server; endHandshakes(): void } {
  if (handshake === undefined) return { server: createServer(TCP, accepted), endHandshakes: () => undefined };
  const pending = new Map<string, Socket>();
  const nameOf = ({ remoteAddress, remotePort }: Socket): string => `${remoteAddress} ${remotePort}`;
  const refuse = (socket: Socket, why: string): void => {
    refused(socket.remoteAddress ?? 'an unknown address', why);
    socket.destroy();
  };
  const server = createTlsServer(
    { ...TCP, ...handshake.server, handshakeTimeout: HANDSHAKE_TIMEOUT_MS },
    (socket) => {
      pending.delete(nameOf(socket));
      const why = distrust(handshake, socket);
      if (why === undefined) accepted(socket);
      else refuse(socket, why);
    },
  );
  handshake.renew?.(server);
  server.on('tlsClientError', ({ code = '' }: NodeJS.ErrnoException, socket) => {
    // The other side has left, as a node does when it dials again. If it has a reason, that is in its own log.
    if (CLOSED_BY_PEER.includes(code)) socket.destroy();
    else if (code === 'ERR_TLS_HANDSHAKE_TIMEOUT')
      refuse(socket, `it did not finish the TLS handshake within ${HANDSHAKE_TIMEOUT_MS} ms`);
    else
      refuse(
        socket,
        `the TLS handshake failed (${code}). All nodes need --certs or --node-ca, or all the same --node-secret-file, or all --node-thumbprints`,
      );
  });
  server.on('connection', (carrier: Socket) => {
    const name = nameOf(carrier);
    pending.set(
      name,
      carrier.once('close', () => pending.delete(name)),
    );
    for (const old of [...pending.values()].slice(0, -MAX_HANDSHAKES)) old.destroy();
  });
  return { server, endHandshakes: () => pending.forEach((carrier) => carrier.destroy()) };
}
