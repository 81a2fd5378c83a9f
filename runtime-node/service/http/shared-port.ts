/**
 * The single port for clients, whether they speak HTTP/1.1 (REST) or HTTP/2 (gRPC).
 *
 * Without TLS, the first bytes decide: HTTP/2 with prior knowledge begins with "PRI", which is not an HTTP/1.1 method. With TLS,
 * ALPN decides. A client that offers both gets HTTP/2 if that also serves REST, because a proxy offers both and sends gRPC over
 * whichever was agreed.
 */

import {
  createServer,
  maxHeaderSize,
  type RequestListener,
  type Server,
  type ServerResponse,
} from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import type { TLSSocket } from 'node:tls';

import { adaptBacklog, resizeBacklog } from './backlog.js';
import type { PortLimits } from './client-port.js';
import { connectionName } from './connections.js';
import { awaitingCallers } from './left-callers.js';
import { contextOptionsOf, renewOn, type PortTls } from '../../adapter/tls/port-tls.js';
import { noteAccepted } from '../../adapter/support/accepting.js';
import { problemJson } from '../../adapter/support/problem.js';
import { MAX_TOKEN_LENGTH } from '../../adapter/support/token-text.js';

export interface SharedPort {
  /** Creates the port's server. It passes HTTP/1.1 requests to `handler`, and hands HTTP/2 connections off. */
  readonly createServer: (handler: RequestListener) => Server;
  /** Closes the connections that have not sent anything yet. */
  close(): void;
}

const HTTP_2_PREFACE = Buffer.from('PRI');
const PROBE = /^(GET |HEAD)/;
/** The type of the record with which TLS begins. */
const TLS_HANDSHAKE = 22;
const USE_HTTPS = refusal(
  400,
  'Bad Request',
  'this port speaks TLS alone: ask it with https instead of http',
);
const NO_CAPACITY = refusal(
  503,
  'Service Unavailable',
  'this node has as many connections as it can have (maxConnections, ulimit -n), and none is idle: retry it later',
);
/** How long a refused connection may stay open. */
const REFUSAL_MS = 1_000;
/** A connection that sends nothing for this long is closed. */
const SILENCE_MS = 60_000;
/**
 * How long a connection is kept after an answer. It is longer than clients keep theirs, because a request that arrives during the
 * close is lost, and the client cannot know whether it was executed.
 */
const KEEP_ALIVE_MS = 130_000;
/** The options of the HTTP/1.1 server. The header limit leaves room for the longest access token and the other headers. */
const HTTP_1 = {
  keepAliveTimeout: KEEP_ALIVE_MS,
  maxHeaderSize: Math.max(maxHeaderSize, MAX_TOKEN_LENGTH + 8_192),
};

/** @param takeHttp2 serves an HTTP/2 connection, which is already decrypted if it uses TLS. */
export function createSharedPort(
  tls: PortTls | undefined,
  takeHttp2: (connection: Duplex) => void,
  { connections, settings, gate }: PortLimits,
  prefersHttp2 = false,
): SharedPort {
  const silent = new Set<Socket>();
  let listening: Server | undefined;
  const backlog = adaptBacklog((length) => resizeBacklog(listening, length));
  const afterReading = awaitingCallers({ isLate: () => gate.acceptsLate() });

  /** Clients that retry on new connections leave most of them again. Parsing those would keep a node from ever catching up. */
  const unlessLeft: Begin = (socket, first, begin) => {
    // A probe may end its side of the connection, and still read the answer.
    if (PROBE.test(first.toString('latin1', 0, 4))) return begin();
    afterReading(() => {
      const hasLeft = socket.readableEnded || socket.destroyed;
      backlog.note(hasLeft);
      if (!hasLeft) return begin();
      gate.abandoned();
      socket.destroy();
    });
  };

  /** Serves a connection once it sends data, unless the connection limit is reached. */
  function admit(socket: Socket, decide: Decide): void {
    if (!backlog.isShort()) noteAccepted();
    if (!connections.admit(socket)) return refuse(socket, NO_CAPACITY);
    lookAtFirst(socket, silent, unlessLeft, (bytes) => {
      const take = decide(bytes);
      if (take !== undefined) connections.spoke(socket);
      return take;
    });
  }

  /** Counts the requests of each connection, so that none is closed while it waits for an answer. */
  function counting(handler: RequestListener): RequestListener {
    return (request, response) => {
      const name = connectionName(request.socket);
      if (connections.underWay(name) >= settings.maxRequestsPerConnection) return refuseRequest(response);
      response.once('close', connections.began(name));
      handler(request, response);
    };
  }

  function createPlain(handler: RequestListener): Server {
    const server = createServer(HTTP_1, counting(handler));
    const takeHttp1 = replaceListener(server, 'connection', (socket) => {
      admit(socket, (bytes) => {
        const compared = Math.min(bytes.length, HTTP_2_PREFACE.length);
        const mayBeHttp2 = bytes.subarray(0, compared).equals(HTTP_2_PREFACE.subarray(0, compared));
        if (mayBeHttp2 && compared < HTTP_2_PREFACE.length) return undefined;
        return mayBeHttp2 ? takeHttp2 : takeHttp1;
      });
    });
    return server;
  }

  function createEncrypted(own: PortTls, handler: RequestListener): Server {
    const protocols = { ALPNProtocols: prefersHttp2 ? ['h2', 'http/1.1'] : ['http/1.1', 'h2'] };
    // A bad client certificate is refused with its request, because a response can give the reason and a TLS alert cannot.
    const clients = { requestCert: own.current().authorities.length > 0, rejectUnauthorized: false };
    const server = createTlsServer(
      { ...contextOptionsOf(own.current()), ...protocols, ...clients, ...HTTP_1 },
      counting(handler),
    );
    renewOn(server, own);
    const takeHttp1 = replaceListener(server, 'secureConnection', (socket) => {
      if ((socket as TLSSocket).alpnProtocol === 'h2') takeHttp2(socket);
      else takeHttp1(socket);
    });
    const takeTls = replaceListener(server, 'connection', (socket) => {
      admit(socket, (bytes) =>
        bytes[0] === TLS_HANDSHAKE ? takeTls : (cleartext) => refuse(cleartext, USE_HTTPS),
      );
    });
    return server;
  }

  return {
    createServer: (handler) =>
      (listening = tls === undefined ? createPlain(handler) : createEncrypted(tls, handler)),
    close() {
      backlog.close();
      for (const socket of silent) socket.destroy();
    },
  };
}

/** Answers before it closes the connection: a silent close would look like a lost answer. */
function refuse(socket: Socket, answer: string): void {
  socket.on('error', ignore);
  socket.setTimeout(REFUSAL_MS, () => socket.destroy());
  // Closing with unread data resets the connection, and the client would lose the answer.
  socket.resume();
  socket.end(answer);
}

/** A raw HTTP response, for a connection that no server has taken over yet. */
function refusal(status: number, name: string, message: string): string {
  const body = problemJson(status, message);
  return (
    `HTTP/1.1 ${status} ${name}\r\ncontent-type: application/json; charset=utf-8\r\nconnection: close\r\n` +
    `content-length: ${Buffer.byteLength(body)}\r\n\r\n${body}`
  );
}

function refuseRequest(response: ServerResponse): void {
  const message =
    'too many requests are under way on this connection (maxRequestsPerConnection): wait for answers before you send more';
  response
    .writeHead(429, { 'content-type': 'application/json; charset=utf-8' })
    .end(problemJson(429, message));
}

/** Receives all bytes so far, and returns the handler for the connection; undefined if it needs more bytes. */
type Decide = (bytes: Buffer) => ((socket: Socket) => void) | undefined;

/** Calls `begin` if the connection is to be served. */
type Begin = (socket: Socket, first: Buffer, begin: () => void) => void;

/** Waits for the client's first bytes, and passes them to `decide`. */
function lookAtFirst(socket: Socket, silent: Set<Socket>, begin: Begin, decide: Decide): void {
  silent.add(socket);
  const drop = (): void => void socket.destroy();
  const timer = setTimeout(drop, SILENCE_MS);
  const decided = (): void => {
    silent.delete(socket);
    clearTimeout(timer);
    socket.removeListener('readable', look);
    socket.removeListener('end', drop);
    socket.removeListener('close', decided);
    socket.removeListener('error', ignore);
  };
  let seen: Buffer = Buffer.alloc(0);
  let take: ReturnType<Decide>;
  const look = (): void => {
    const bytes = socket.read() as Buffer | null;
    if (bytes === null) return;
    seen = seen.length === 0 ? bytes : Buffer.concat([seen, bytes]);
    if (take !== undefined || (take = decide(seen)) === undefined) return;
    begin(socket, seen, () => {
      decided();
      socket.unshift(seen);
      take?.(socket);
    });
  };
  socket.on('readable', look);
  socket.on('end', drop);
  socket.on('close', decided);
  socket.on('error', ignore);
}

/** @returns the server's original handling of a connection, as a function. */
function replaceListener(
  server: Server,
  event: 'connection' | 'secureConnection',
  take: (socket: Socket) => void,
): (socket: Socket) => void {
  const own = server.listeners(event);
  server.removeAllListeners(event);
  server.on(event, take);
  return (socket) => {
    for (const listener of own) listener.call(server, socket);
  };
}

/** An error on a connection that has not sent anything needs no report. */
function ignore(): void {}
