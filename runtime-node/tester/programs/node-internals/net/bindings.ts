/** The `internalBinding` of Node's network code. Only the constants and pure functions of a real binding are passed on. */

import { outside } from '../../node/process.js';
import type { Module } from '../../node/refusing.js';
import { sinceStart } from '../../node/timers.js';
import { imitation } from '../imitation.js';
import { internals } from '../internals.js';
import { ConnectionList, parserClass } from './http-parser.js';
import { FilePipe, FileSource } from './http2/file-pipe.js';
import { setCallbackFunctions } from './http2/native.js';
import { Http2Session } from './http2/session.js';
import { Http2Stream } from './http2/stream.js';
import { getaddrinfo, getnameinfo, NameChannel } from './names.js';
import { PipeHandle, TcpHandle } from './socket-handle.js';
import { JsStreamHandle, STREAM_STATE } from './stream-handle.js';
import { SecureContext, TlsHandle } from './tls-handle.js';
import { UdpHandle } from './udp-handle.js';

const PURE_BINDINGS = ['constants', 'uv', 'symbols'];
const PURE_FUNCTIONS =
  /^(canonicalizeIP|convertIpv6StringToBuffer|strerror|get(Bundled)?RootCertificates|getSSLCiphers|getCertificateCompressionAlgorithms|mask|markPromiseAsHandled|nghttp2ErrorString|packSettings|refreshDefaultSettings)$/;

/** An empty request class; Node's code puts its callback and its arguments on the instances. */
const request = (): unknown => function Request(): void {};
const none = (): never[] => [];

const SIMULATED: Readonly<Record<string, (real: Module) => Module>> = {
  stream_wrap: () => ({ ...STREAM_STATE, WriteWrap: request(), ShutdownWrap: request() }),
  tcp_wrap: () => ({ TCP: TcpHandle, TCPConnectWrap: request() }),
  pipe_wrap: () => ({ Pipe: PipeHandle, PipeConnectWrap: request() }),
  udp_wrap: () => ({ UDP: UdpHandle, SendWrap: request() }),
  js_stream: () => ({ JSStream: JsStreamHandle }),
  tls_wrap: () => ({
    TLSWrap: TlsHandle,
    wrap: (...args: ConstructorParameters<typeof TlsHandle>) => new TlsHandle(...args),
  }),
  crypto: () => ({
    SecureContext,
    'getExtraCACertificates?': none,
    'getSystemCACertificates?': none,
    'getUserRootCertificates?': none,
    'resetRootCertStore?': none,
    'startLoadingCertificatesOffThread?': none,
  }),
  cares_wrap: () => ({
    getaddrinfo,
    getnameinfo,
    ChannelWrap: NameChannel,
    GetAddrInfoReqWrap: request(),
    GetNameInfoReqWrap: request(),
    QueryReqWrap: request(),
  }),
  http_parser: (real) => ({ HTTPParser: parserClass(real), ConnectionsList: ConnectionList }),
  http2: () => ({ setCallbackFunctions, Http2Session, Http2Stream }),
  fs: () => ({ FileHandle: FileSource }),
  stream_pipe: () => ({ StreamPipe: FilePipe }),
  timers: () => ({ getLibuvNow: () => Math.floor(sinceStart()) }),
  trace_events: () => ({
    'getCategoryEnabledBuffer?': () => [0],
    isTraceCategoryEnabled: () => false,
    trace: none,
  }),
};

const bindings = new Map<string, Module>();

export function bindingOf(name: string): Module {
  const binding = bindings.get(name) ?? outside(() => createBinding(name));
  bindings.set(name, binding);
  return binding;
}

function createBinding(name: string): Module {
  const real = internals().internalBinding(name);
  return PURE_BINDINGS.includes(name)
    ? real
    : imitation(name, real, SIMULATED[name]?.(real) ?? {}, PURE_FUNCTIONS);
}
