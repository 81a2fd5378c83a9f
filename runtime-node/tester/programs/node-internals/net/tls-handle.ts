/**
 * TLS without encryption, because OpenSSL draws its own random numbers. The handshake takes one round trip. It carries the server's name, the
 * protocols of ALPN and the certificates beside the data, so either end may also be a plain socket. Every certificate is trusted.
 */

import { createHash, X509Certificate } from 'node:crypto';
import { current } from '../../node/process.js';
import { Timeout } from '../../node/timers.js';
import { ConnectionHandle, NO_GREETING } from './connection-handle.js';
import { status, type Request } from './handle.js';
import { memberOf } from '../imitation.js';
import { internals } from '../internals.js';
import { bufferOf, LATER, StreamHandle, textOf, type Done, type Input } from './stream-handle.js';

interface Greeting {
  readonly servername?: string | undefined;
  /** The ALPN protocols that the client offers, or the one that the server has chosen. Empty if the server supports none of them. */
  readonly protocols?: readonly string[] | undefined;
  readonly certificate?: string | undefined;
}

/**
 * A TLS server sends this to a client that stays silent, to ask whether its socket is plain. A plain client, or one behind a
 * proxy, may be waiting for the server to speak first.
 */
const QUESTION = 'plain?';
const SILENCE_MS = 1_000;

/** The certificates that handshakes have given to programs. They are valid for every name. */
export const presented = new WeakSet<object>();

/** Adds methods with fixed results. A key is a space-separated list of names. */
function answering(prototype: object, answers: Readonly<Record<string, () => unknown>>): void {
  for (const [names, answer] of Object.entries(answers))
    for (const name of names.split(/\s+/)) Reflect.set(prototype, name, answer);
}

export class SecureContext {
  certificate: string | undefined;
  #ticketKeys = '\0'.repeat(48);

  setCert(certificate: string | Uint8Array): void {
    this.certificate ??= textOf(certificate);
  }

  getCertificate(): Buffer | null {
    return parse(this.certificate)?.raw ?? null;
  }

  setTicketKeys(keys: Uint8Array): void {
    this.#ticketKeys = textOf(keys);
  }

  getTicketKeys(): Buffer {
    return bufferOf(this.#ticketKeys);
  }
}

answering(SecureContext.prototype, {
  [`init close addCACert addCRL addRootCerts loadPKCS12 getMinProto getMaxProto setMinProto setMaxProto setAllowPartialTrustChain setCipherSuites
    useOwnCA setCertificateCompression setCiphers setClientCertEngine setDHParam setECDHCurve setEngineKey setKey setOptions setSessionIdContext setSessionTimeout setSigalgs`]:
    () => undefined,
});

export class TlsHandle extends StreamHandle {
  declare onhandshakedone: () => void;
  declare onerror: (error: Error) => void;
  declare oncertcb: (hello: { servername: string }) => void;
  declare ALPNCallback?: (offered: Buffer) => number | undefined;
  declare sni_context?: SecureContext;
  readonly #below: StreamHandle;
  readonly #isServer: boolean;
  readonly #certificate: string | undefined;
  readonly #silence: Timeout | undefined;
  #phase: 'new' | 'greeted' | 'secure' | 'closed' = 'new';
  #peer: Greeting = {};
  #servername: string | undefined;
  #protocols: readonly string[] | undefined;
  #protocol: string | undefined;
  #hasStarted = false;
  #asksForContext = false;
  #wantsCertificate = false;
  /** Writes and input that wait for the handshake. */
  readonly #waiting: (() => void)[] = [];

  constructor(below: StreamHandle, context: SecureContext, isServer: boolean) {
    super();
    this.#below = below;
    this.#isServer = isServer;
    this.#certificate = context.certificate;
    below.consumer = (input) => this.#take(input);
    if (below instanceof ConnectionHandle) below.onGreeting = (text) => this.#takeGreeting(text);
    if (isServer)
      this.#silence = new Timeout(
        () => this.#greet(QUESTION) || this.#answerGreeting(SILENT),
        SILENCE_MS,
      ).unref();
  }

  start(): void {
    if (this.#hasStarted) return;
    this.#hasStarted = true;
    if (
      !this.#greet({
        servername: this.#servername,
        protocols: this.#protocols,
        certificate: this.#certificate,
      })
    )
      current().post(current().bind(() => this.#answerGreeting({})));
  }

  /** Called when the server has chosen its secure context. */
  certCbDone(): void {
    const offered = this.#peer.protocols;
    const chooses = offered !== undefined && (this.ALPNCallback ?? this.#protocols) !== undefined;
    const protocols = chooses ? this.#choose(offered) : undefined;
    if (this.#peer !== SILENT && this.#peer !== SILENT_HTTP2)
      this.#greet({ protocols, certificate: this.#ownCertificate() });
    this.#finish(protocols);
  }

  send(data: string, done: Done): number {
    if (this.#phase === 'secure' && this.#waiting.length === 0) return this.#below.send(data, done);
    // A client that was made with `new TLSSocket` begins its handshake at its first write.
    if (!this.#isServer) this.start();
    this.#waiting.push(() => {
      const result = this.#phase === 'secure' ? this.#below.send(data, done) : status('ECANCELED');
      if (result !== LATER) done(result);
    });
    return LATER;
  }

  shutdown(request: Request): number {
    return this.#below.shutdown(request);
  }

  readStart(): number {
    return this.#below.readStart();
  }

  readStop(): number {
    return this.#below.readStop();
  }

  /** Takes the data that the plain socket had already read. */
  receive(data: Uint8Array): void {
    this.#take(textOf(data));
  }

  destroySSL(): void {
    this.#silence?.close();
    this.#phase = 'closed';
    this.#release();
  }

  setVerifyMode(wantsCertificate: boolean): void {
    this.#wantsCertificate = wantsCertificate;
  }

  enableCertCb(): void {
    this.#asksForContext = true;
  }

  setKeyCert(context: SecureContext): void {
    this.sni_context = context;
  }

  setServername(name: string): void {
    this.#servername = name;
  }

  getServername(): string | false {
    return this.#servername ?? this.#peer.servername ?? false;
  }

  setALPNProtocols(list: Uint8Array): void {
    this.#protocols = list.length === 0 ? undefined : protocolsIn(textOf(list));
  }

  getALPNNegotiatedProtocol(): string | false {
    return this.#protocol ?? false;
  }

  getCertificate(): object {
    return legacyOf(this.#ownCertificate());
  }

  getPeerCertificate(): object {
    return legacyOf(this.#peerCertificate());
  }

  hasPeerCertificate(): boolean {
    return this.#wantsCertificate;
  }

  getX509Certificate(): unknown {
    return nativeOf(this.#ownCertificate());
  }

  getPeerX509Certificate(): unknown {
    return nativeOf(this.#peerCertificate());
  }

  getEphemeralKeyInfo(): object | null {
    return this.#isServer ? null : { type: 'ECDH', name: 'X25519', size: 253 };
  }

  exportKeyingMaterial(outputLength: number, label: string, context?: Uint8Array): Buffer {
    return createHash('shake256', { outputLength })
      .update(label)
      .update(context ?? '')
      .digest();
  }

  #ownCertificate(): string | undefined {
    return this.sni_context?.certificate ?? this.#certificate;
  }

  #peerCertificate(): string | undefined {
    return this.#wantsCertificate ? this.#peer.certificate : undefined;
  }

  /** Sends a greeting. Returns false if the underlying stream is not a socket. */
  #greet(greeting: Greeting | typeof QUESTION): boolean {
    if (!(this.#below instanceof ConnectionHandle)) return false;
    this.#below.greet(greeting === QUESTION ? greeting : JSON.stringify(greeting));
    return true;
  }

  #takeGreeting(text: string): void {
    if (text === QUESTION) return;
    if (text === NO_GREETING) return this.#answerGreeting(SILENT);
    // The client has begun TLS after all: its socket was still plain when the server asked.
    if (this.#isServer && this.#peer === SILENT) this.#greet({ certificate: this.#ownCertificate() });
    this.#answerGreeting(JSON.parse(text) as Greeting);
  }

  #answerGreeting(greeting: Greeting): void {
    this.#silence?.close();
    if (this.#phase !== 'new') return;
    this.#phase = 'greeted';
    this.#peer = greeting;
    if (!this.#isServer) this.#finish(greeting.protocols);
    else if (this.#asksForContext) this.oncertcb({ servername: greeting.servername ?? '' });
    else this.certCbDone();
  }

  #choose(offered: readonly string[]): readonly string[] {
    if (this.ALPNCallback === undefined)
      return (this.#protocols ?? []).filter((name) => offered.includes(name)).slice(0, 1);
    const list = offered.map((name) => String.fromCharCode(name.length) + name).join('');
    return protocolsIn(list.slice(this.ALPNCallback(bufferOf(list)) ?? list.length)).slice(0, 1);
  }

  #finish(protocols: readonly string[] | undefined): void {
    if (this.#phase === 'closed') return;
    if (protocols?.length === 0) {
      const code = `ERR_SSL_${this.#isServer ? '' : 'TLSV1_ALERT_'}NO_APPLICATION_PROTOCOL`;
      return this.onerror(Object.assign(new Error('no application protocol'), { code }));
    }
    this.#protocol = protocols?.[0];
    this.#phase = 'secure';
    this.onhandshakedone();
    this.#release();
  }

  #release(): void {
    while (this.#waiting.length > 0) this.#waiting.shift()?.();
  }

  #take(input: Input): void {
    if (this.#phase === 'secure' || typeof input === 'number') return this.emit(input);
    this.#waiting.push(() => this.#phase === 'secure' && this.emit(input));
    this.#answerGreeting(input.startsWith('PRI') ? SILENT_HTTP2 : SILENT);
  }
}

/** Placeholder greetings for a peer with a plain socket, which sends data without a handshake. */
const SILENT: Greeting = {};
const SILENT_HTTP2: Greeting = { protocols: ['h2'] };

answering(TlsHandle.prototype, {
  [`enableALPNCb enableKeylogCallback enableSessionCallbacks enableTrace getSession getTLSTicket setSession verifyError
    writesIssuedByPrevListenerDone`]: () => undefined,
  'getFinished getPeerFinished': () => bufferOf('\0'.repeat(48)),
  getProtocol: () => 'TLSv1.3',
  getCipher: () => ({
    name: 'TLS_AES_256_GCM_SHA384',
    standardName: 'TLS_AES_256_GCM_SHA384',
    version: 'TLSv1.3',
  }),
  getSharedSigalgs: () => [],
  isSessionReused: () => false,
  setMaxSendFragment: () => 1,
  renegotiate: () =>
    current().refuse('tls.TLSSocket.renegotiate', 'TLS 1.3 has no renegotiation. Open a new connection.'),
  enablePskCallback: () =>
    current().refuse('the option `pskCallback` of tls', 'Leave it out: the simulated TLS needs no keys.'),
  requestOCSP: () =>
    current().refuse('the option `requestOCSP` of tls', 'Leave it out: every certificate is trusted.'),
});

/** Parses an ALPN list, in which each name follows a byte with its length. */
function protocolsIn(list: string): string[] {
  const end = 1 + list.charCodeAt(0);
  return list === '' ? [] : [list.slice(1, end), ...protocolsIn(list.slice(end))];
}

/** Returns undefined for a missing or invalid certificate, because the stand-in for a service needs no real one. */
function parse(certificate: string | undefined): X509Certificate | undefined {
  try {
    return certificate === undefined ? undefined : new X509Certificate(bufferOf(certificate));
  } catch {
    return undefined;
  }
}

function legacyOf(certificate: string | undefined): object {
  const legacy = (nativeOf(certificate) as { toLegacy(): object } | undefined)?.toLegacy() ?? {};
  presented.add(legacy);
  return legacy;
}

function nativeOf(certificate: string | undefined): unknown {
  const parseX509 = memberOf('crypto', internals().internalBinding('crypto'), 'parseX509') as (
    bytes: Buffer,
  ) => unknown;
  const raw = parse(certificate)?.raw;
  return raw && parseX509(raw);
}
