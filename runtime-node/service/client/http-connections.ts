/**
 * A pool of keep-alive connections, each with one request at a time. It costs a third of the processor time of `node:http`, and
 * about as much as `undici`. The rules for overload were tuned on it. Add no feature of HTTP here: take `undici` instead.
 */

import { connect as connectPlain, isIP, type Socket } from 'node:net';
import {
  connect as connectTls,
  createSecureContext,
  type ConnectionOptions as NodeTlsOptions,
} from 'node:tls';

import { PROMPT_REFUSAL } from '../../adapter/support/prompt-refusal.js';
import { isPem, readCertificates, trustedPem } from '../../adapter/tls/pem-files.js';
import { problemWithToken } from '../../adapter/support/token-text.js';
import { AVOIDED_MS } from './healthy-node.js';
import { createAnswerReader, type AnswerReader, type HttpAnswer, type TakePiece } from './http-answer.js';

/** The certificates of a client for endpoints with `https:`. */
export interface TlsOptions {
  /** CA certificates, as PEM, to trust in addition to those of the system. */
  readonly ca?: string | readonly string[];
  /** Accepts any certificate. Use it only for tests. */
  readonly insecure?: boolean;
  /** A client certificate and its private key, as PEM. */
  readonly cert?: string;
  readonly key?: string;
}

export interface ConnectionOptions extends TlsOptions {
  /** The bearer token, which is sent with every request. */
  readonly token?: string | undefined;
}

/** @throws TypeError for a token that cannot be sent. */
export function headersOf(options: ConnectionOptions): Readonly<Record<string, string>> {
  // A token from a file ends with a line break. `trim` removes a byte order mark too.
  const token = options.token?.trim();
  if (token === undefined) return {};
  const problem = problemWithToken(token);
  if (problem !== undefined) throw new TypeError(`token: ${problem}`);
  return { authorization: `Bearer ${token}` };
}

const NOT_A_PATH = "Give the content of the file, not its path: readFileSync(path, 'utf8')";

/** @throws TypeError for a certificate that cannot be used. */
export function nodeTlsOf({ ca, insecure, cert, key }: TlsOptions): NodeTlsOptions {
  const trust = {
    rejectUnauthorized: insecure !== true,
    ...(ca === undefined ? {} : { ca: [ca].flat().flatMap(trusted) }),
  };
  if (cert === undefined && key === undefined) return trust;
  if (cert === undefined || key === undefined) throw new TypeError('tls: cert and key belong together');
  try {
    createSecureContext({ cert, key });
  } catch (error) {
    throw new TypeError(
      `tls: cert and key must be a certificate and its own private key, as PEM (${(error as Error).message}). ${NOT_A_PATH}`,
      { cause: error },
    );
  }
  return { ...trust, cert, key };
}

/** A damaged certificate is passed on unchanged; Node ignores it, and may use others in the same text. @throws TypeError */
function trusted(pem: string): readonly string[] {
  try {
    return readCertificates(Buffer.from(pem)).map(trustedPem);
  } catch (error) {
    if (pem.length > 0 && !isPem(Buffer.from(pem)))
      throw new TypeError(`tls.ca holds no certificate. ${NOT_A_PATH}`, { cause: error });
    return [pem];
  }
}

export type Outcome =
  | { readonly type: 'Answered'; readonly answer: HttpAnswer }
  /** No connection: nothing was sent. */
  | {
      readonly type: 'Unreachable';
      readonly reason: string;
      /** The server is reachable, but a retry cannot succeed, for example because of a TLS mismatch. */
      readonly isHopeless?: true;
    }
  /** The request was, or may have been, sent; no whole answer came. */
  | { readonly type: 'Lost'; readonly reason: string };

/** Callbacks for a response that is read as it arrives. */
export interface Streaming {
  /** Called once the request is written to an open connection. This may happen before `ask` returns. */
  sent(): void;
  readonly take: TakePiece;
}

export interface Connections {
  /** The headers of every request. */
  readonly headers: Readonly<Record<string, string>>;
  /**
   * Sends a whole request. `done` is called once, never before this returns.
   *
   * @returns a function that aborts the request; `done` then receives the given reason.
   */
  ask(
    url: URL,
    request: string,
    done: (outcome: Outcome) => void,
    streaming?: Streaming,
  ): (reason: string) => void;
  /** Whether a request to this origin would probably need no new connection. */
  hasIdle(origin: string): boolean;
  /** Whether the node at this origin has lately asked its clients to prefer another one. */
  isAvoided(origin: string): boolean;
  /** Aborts all requests in progress. The pool cannot be used afterwards. */
  destroy(): void;
}

interface Connection {
  readonly socket: Socket;
  readonly reader: AnswerReader;
  isOpen: boolean;
  /** The time until which the connection may be reused, by the monotonic clock. */
  keptUntil: number;
  /** The callback of the current request; undefined while the connection is idle. */
  done: ((outcome: Outcome) => void) | undefined;
  streaming: Streaming | undefined;
}

/** @throws TypeError for credentials that cannot be used. */
export function openConnections(options: ConnectionOptions = {}): Connections {
  const tls = nodeTlsOf(options);
  /** Idle connections by origin, the most recently used one last. */
  const idle = new Map<string, Connection[]>();
  const all = new Set<Connection>();
  const avoidedUntil = new Map<string, number>();

  function connectionTo(url: URL): Connection {
    const waiting = idle.get(url.origin);
    for (let kept = waiting?.pop(); kept !== undefined; kept = waiting?.pop()) {
      const { socket, keptUntil } = kept;
      const isUsable = socket.writable && !socket.readableEnded && keptUntil > performance.now();
      if (isUsable) {
        socket.ref();
        return kept;
      }
      socket.destroy();
    }
    return open(url);
  }

  function open(url: URL): Connection {
    const isTls = url.protocol === 'https:';
    const host = url.hostname.replace(/^\[(.*)\]$/, '$1');
    const place = { host, port: Number(url.port === '' ? (isTls ? 443 : 80) : url.port) };
    const name = isIP(host) === 0 ? { servername: host } : {};
    const socket = isTls
      ? connectTls({
          ...place,
          ...tls,
          ...name,
          ALPNProtocols: ['http/1.1'],
        })
      : connectPlain(place);
    const connection: Connection = {
      socket,
      reader: createAnswerReader(),
      isOpen: false,
      keptUntil: 0,
      done: undefined,
      streaming: undefined,
    };
    all.add(connection);
    socket.setNoDelay(true);
    socket.once(isTls ? 'secureConnect' : 'connect', () => {
      connection.isOpen = true;
      connection.streaming?.sent();
    });
    socket.on('data', (bytes) => {
      if (connection.done === undefined) socket.destroy();
      else take(connection, url.origin, connection.reader.push(bytes, connection.streaming?.take));
    });
    socket.on('end', () => {
      if (connection.done !== undefined) take(connection, url.origin, connection.reader.end());
    });
    socket.on('error', (error) => finish(connection, reasonOf(error), isAboutTls(error)));
    socket.on('close', () => {
      all.delete(connection);
      finish(connection, 'it closed the connection');
      const waiting = idle.get(url.origin);
      const at = waiting?.indexOf(connection) ?? -1;
      if (at >= 0) waiting?.splice(at, 1);
    });
    return connection;
  }

  function take(connection: Connection, origin: string, reading: ReturnType<AnswerReader['push']>): void {
    switch (reading.type) {
      case 'Incomplete':
        return;
      case 'Malformed':
        finish(connection, reading.reason);
        connection.socket.destroy();
        return;
      case 'Whole': {
        const { answer } = reading;
        const { done } = connection;
        connection.done = undefined;
        connection.streaming = undefined;
        if (answer.isAvoided === true) avoidedUntil.set(origin, performance.now() + AVOIDED_MS);
        if (answer.keepsMs > 0 && !connection.socket.destroyed) rest(connection, origin, answer.keepsMs);
        else connection.socket.destroy();
        done?.({ type: 'Answered', answer });
      }
    }
  }

  function rest(connection: Connection, origin: string, keepsMs: number): void {
    connection.keptUntil = performance.now() + keepsMs;
    // An idle connection must not keep the process alive.
    connection.socket.unref();
    const waiting = idle.get(origin);
    if (waiting === undefined) idle.set(origin, [connection]);
    else waiting.push(connection);
  }

  /** Fails the connection's current request, if there is one. */
  function finish(connection: Connection, reason: string, isHopeless = false): void {
    const { done, isOpen } = connection;
    connection.done = undefined;
    if (isOpen) done?.({ type: 'Lost', reason });
    else done?.({ type: 'Unreachable', reason, ...(isHopeless ? { isHopeless } : {}) });
  }

  return {
    headers: { ...headersOf(options), prefer: PROMPT_REFUSAL },
    ask(url, request, done, streaming) {
      const connection = connectionTo(url);
      connection.done = done;
      connection.streaming = streaming;
      connection.socket.write(request);
      if (connection.isOpen) streaming?.sent();
      return (reason) => {
        if (connection.done !== done) return;
        finish(connection, reason);
        connection.socket.destroy();
      };
    },
    hasIdle: (origin) => (idle.get(origin)?.length ?? 0) > 0,
    isAvoided: (origin) => avoidedUntil.size > 0 && (avoidedUntil.get(origin) ?? 0) > performance.now(),
    destroy() {
      for (const connection of all) {
        finish(connection, 'the client is closed');
        connection.socket.destroy();
      }
    },
  };
}

function codeOf(error: Error): string {
  return 'code' in error ? String(error.code) : '';
}

/** Whether the error is a rejected certificate, or TLS on only one side. */
function isAboutTls(error: Error): boolean {
  const code = codeOf(error);
  return UNTRUSTED.includes(code) || NO_TLS.includes(code) || /^(ERR_TLS_|CERT_)/.test(code);
}

/** When several addresses fail at once, Node's combined error has an empty message. */
export function reasonOf(error: Error): string {
  if (error instanceof AggregateError) return error.errors.map((part: Error) => part.message).join('; ');
  const code = codeOf(error);
  if (UNTRUSTED.includes(code)) {
    return `its certificate is of no authority that is trusted here (${error.message}); name the authority with tls.ca (--ca)`;
  }
  if (code === 'ERR_TLS_CERT_ALTNAME_INVALID')
    return `its certificate is not for this host (${error.message}); use a host that it names, or add this one with \`wavetank certs --hosts\` and give the nodes their new certificates`;
  // The server does not speak TLS, and misread the handshake.
  if (NO_TLS.includes(code)) return `the server does not speak TLS: is it http instead of https? (${code})`;
  return error.message;
}

const NO_TLS = ['EPROTO', 'ERR_SSL_WRONG_VERSION_NUMBER'];
/** Node's error codes for a certificate chain without a trusted root. */
const UNTRUSTED = [
  'DEPTH_ZERO_SELF_SIGNED_CERT',
  'SELF_SIGNED_CERT_IN_CHAIN',
  'UNABLE_TO_GET_ISSUER_CERT',
  'UNABLE_TO_GET_ISSUER_CERT_LOCALLY',
  'UNABLE_TO_VERIFY_LEAF_SIGNATURE',
  'CERT_SIGNATURE_FAILURE',
];
