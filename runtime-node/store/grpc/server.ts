/**
 * A node's gRPC server, on @grpc/grpc-js. It has no port of its own: the shared port hands it connections that speak HTTP/2.
 *
 * The outcome of an operation, and a failure inside the cluster, are messages with status OK. An unknown method is
 * UNIMPLEMENTED, and an unexpected error is UNKNOWN.
 */

import type { Duplex } from 'node:stream';

import { KeyValueCode } from '../../../core/operations/key-value-command.js';
import {
  Metadata,
  Server,
  ServerCredentials,
  status,
  type handleBidiStreamingCall,
  type handleServerStreamingCall,
  type handleUnaryCall,
  type ServerWritableStream,
  type UntypedServiceImplementation,
} from '../../adapter/libraries/grpc.js';
import type { PortLimits } from '../../service/http/client-port.js';
import type { Connections } from '../../service/http/connections.js';
import { NEEDS_ADMIN_KEY, type AdminGuard } from '../../service/security/admin-guard.js';
import { isAudited } from '../../service/security/permissions.js';
import type { Security } from '../../service/security/security.js';
import { ADMIN_KEY_HEADER } from '../../adapter/support/admin-key.js';
import { bytesIn } from '../../service/http/waiting-callers.js';
import { PROMPT_REFUSAL } from '../../adapter/support/prompt-refusal.js';
import type { Log } from '../../adapter/support/log.js';
import type { ApiBackend } from '../service/backend.js';
import { admitRead, doRange } from '../service/calls/range.js';
import { guardBackend } from '../service/guarded-backend.js';
import { readGrpcRange, type ParsedRange } from '../service/requests/range.js';
import { pageMessage } from './messages/data.js';
import { BATCH_STREAMS } from './batch-payloads.js';
import { serveBatchStream, withItemCodec, type BatchStream } from './batch-stream.js';
import type { DirectBackend } from './direct-path.js';
import { admitting, audited, callerOfCall, whenRevoked } from './grpc-guard.js';
import { healthService } from './health.js';
import { joiningWrites } from './joined-writes.js';
import { guardMessages } from './message-guard.js';
import { readMessage, type Message } from './messages/reader.js';
import { decodingWithin } from './message-size.js';
import { divertOtherStreams, type OtherStreams } from './other-streams.js';
import { reflectionServices } from './reflection.js';
import { definitionOf, loadSchema, SERVICE_FILES } from './schema.js';
import { serveWatchStream } from './watch-stream.js';
import { GRPC_METHODS } from '../endpoints/table.js';
import { statusOfError } from './error-status.js';

export interface GrpcService {
  /** Serves a connection whose other side speaks HTTP/2. */
  take(connection: Duplex): void;
  /** Stops accepting calls. Those in progress are answered, for a bounded time. */
  close(): void;
}

/**
 * The size limit of a gRPC message. It equals the limit of a value, so a message with a value of the full 64 MiB is refused, as
 * clients refuse it too.
 */
const MAX_MESSAGE_BYTES = 64 << 20;
/** The grace time for calls in progress when the node stops. */
const CLOSE_GRACE_MS = 3_000;
/** The default number of rows in one message of a streamed range. */
const STREAMED_ROWS = 100;

/** An answer with many rows may fill a message with keys and values except for this many bytes, which are left for the other fields. */
const MESSAGE_HEADROOM_BYTES = 8 << 20;

export function createGrpc(
  node: DirectBackend,
  log: Log,
  limits: PortLimits,
  others: OtherStreams,
  guard?: AdminGuard,
  security?: Security,
): GrpcService {
  const { keepAliveMs, maxRequestsPerConnection } = limits.settings;
  const backend = withSmallerAnswers(node);
  const gate = security?.gate;
  const bounding = joiningWrites(guardMessages(limits));
  const server = new Server({
    'grpc.keepalive_time_ms': keepAliveMs,
    'grpc.keepalive_timeout_ms': keepAliveMs,
    'grpc.max_concurrent_streams': maxRequestsPerConnection,
    interceptors: [
      gate === undefined ? bounding : admitting(gate, bounding),
      ...(node.tracing === undefined ? [] : [node.tracing.grpcInterceptor]),
    ],
    'grpc.max_receive_message_length': MAX_MESSAGE_BYTES,
    'grpc.max_send_message_length': MAX_MESSAGE_BYTES,
    'grpc.enable_channelz': 0,
  });
  // The direct path to worker threads is off with access control or tracing, because both need decoded requests.
  const direct = gate === undefined && node.tracing === undefined ? node.direct : undefined;
  const streams = new Set<BatchStream>();
  for (const file of SERVICE_FILES) {
    for (const service of loadSchema(file).services) {
      const definition = { ...definitionOf(service) };
      const handlers: UntypedServiceImplementation = {};
      for (const [name, method] of Object.entries(definition)) {
        const { path } = method;
        if (path in BATCH_STREAMS) definition[name] = withItemCodec(method, direct);
        const { requestDeserialize } = definition[name] ?? method;
        const type = service.lookupType(service.methods[name]?.requestType ?? '');
        definition[name] = {
          ...(definition[name] ?? method),
          requestDeserialize: decodingWithin(limits.parsing, type, requestDeserialize),
        };
        const row = GRPC_METHODS.get(path);
        const rule = row?.access;
        const isChecked = gate !== undefined && (rule === 'data' || rule === 'user');
        let handler = handlerOf({ backend, isChecked }, path, streams, log, limits);
        if (handler === undefined) continue;
        if (security !== undefined && isAudited(rule))
          handler = audited(handler as handleUnaryCall<Message, Message>, rule, security.audit);
        handlers[name] =
          guard !== undefined && row?.adminKey === true ? guarded(handler, path, guard) : handler;
      }
      server.addService(definition, handlers);
    }
  }
  for (const { definition, handlers } of reflectionServices()) server.addService(definition, handlers);
  const health = healthService(backend);
  server.addService(health.definition, health.handlers);
  divertOtherStreams(server, others);
  // If the connection uses TLS, it is already decrypted.
  const injector = server.createConnectionInjector(ServerCredentials.createInsecure());

  return {
    take: (connection) => injector.injectConnection(connection),
    close() {
      for (const stream of streams) stream.finish();
      health.finish();
      injector.drain(CLOSE_GRACE_MS);
    },
  };
}

/** Refuses a call without a valid admin key. The handler is treated as unary, because all methods that need the key are unary. */
function guarded(handler: Handler, operation: string, guard: AdminGuard): handleUnaryCall<Message, Message> {
  return (call, respond) => {
    const [key] = call.metadata.get(ADMIN_KEY_HEADER);
    if (guard({ operation, address: call.getPeer().replace(/:\d+$/, ''), key }))
      (handler as handleUnaryCall<Message, Message>)(call, respond);
    else respond({ code: status.UNAUTHENTICATED, details: NEEDS_ADMIN_KEY });
  };
}

function withSmallerAnswers(node: DirectBackend): DirectBackend {
  const { admission } = node;
  if (admission === undefined) return node;
  const maxResponseBytes = Math.min(admission.maxResponseBytes, MAX_MESSAGE_BYTES - MESSAGE_HEADROOM_BYTES);
  return { ...node, admission: { ...admission, maxResponseBytes } };
}

type Handler =
  | handleUnaryCall<Message, Message>
  | handleServerStreamingCall<Message, Message>
  | handleBidiStreamingCall<Message, Message>;

type BackendOf = (call: { readonly metadata: Metadata }) => ApiBackend;

/**
 * Returns undefined for a method that is not implemented; grpc-js then reports that.
 *
 * @param isChecked whether the answer depends on the permissions of its caller.
 */
function handlerOf(
  { backend, isChecked }: { readonly backend: DirectBackend; readonly isChecked: boolean },
  path: string,
  streams: Set<BatchStream>,
  log: Log,
  limits: PortLimits,
): Handler | undefined {
  const { connections, gate, whenCallersAreKnown } = limits;
  const backendOf: BackendOf = isChecked
    ? (call) => guardBackend(backend, callerOfCall(call))
    : () => backend;
  if (path === '/KeyValuer/GetByRangeStream') return rangeStream(backendOf, log, connections);
  const payloads = BATCH_STREAMS[path];
  if (payloads !== undefined || path === '/KeyValuer/Watch') {
    const serve: handleBidiStreamingCall<Message, Message> = (stream) => {
      const serving =
        payloads === undefined
          ? serveWatchStream(backendOf(stream), stream)
          : serveBatchStream(backendOf(stream), payloads, stream, log, limits);
      const ended = connections.began(stream.getPeer());
      streams.add(serving);
      if (isChecked) stream.once('close', whenRevoked(callerOfCall(stream), serving.finish));
      stream.once('close', () => {
        ended();
        streams.delete(serving);
      });
    };
    return serve;
  }
  const run = GRPC_METHODS.get(path)?.call;
  if (run === undefined) return undefined;
  const unary: handleUnaryCall<Message, Message> = (call, respond) => {
    const ended = connections.began(call.getPeer());
    const isWanted = (): boolean => !call.cancelled;
    const own = backendOf(call);
    whenCallersAreKnown(() => {
      if (call.cancelled) {
        gate.abandoned();
        return ended();
      }
      const start = (): Promise<Message> => run(own, call.request, isWanted);
      const isPrompt = call.metadata.get('prefer').some((value) => value.includes(PROMPT_REFUSAL));
      (isPrompt ? start() : gate.waiting.run({ start, isWanted, bytes: () => bytesIn(call.request) }))
        .then(
          (answer) => respond(null, answer, trailersOf(answer)),
          (error: unknown) => respond(statusOfError(path, error, log)),
        )
        .finally(ended);
    });
  };
  return unary;
}

function trailersOf({ retryAfterMs }: Message): Metadata | undefined {
  if (typeof retryAfterMs !== 'number') return undefined;
  const trailers = new Metadata();
  trailers.set('retry-after-ms', String(retryAfterMs));
  return trailers;
}

/** Streams a whole range, one message for each page. All pages show the moment of the first. */
function rangeStream(
  backendOf: BackendOf,
  log: Log,
  connections: Connections,
): handleServerStreamingCall<Message, Message> {
  return (stream) => {
    stream.once('close', connections.began(stream.getPeer()));
    // grpc-js takes the status from an `error` event. A destroyed stream would send none.
    streamPages(backendOf(stream), stream).catch((error: unknown) =>
      stream.emit('error', statusOfError('/KeyValuer/GetByRangeStream', error, log)),
    );
  };
}

async function streamPages(
  backend: DirectBackend,
  stream: ServerWritableStream<Message, Message>,
): Promise<void> {
  // A streamed range cannot be part of a transaction. Kahuna's API ignores `CoordinatorKey` here, so it is cleared; a request
  // with a transaction id is then refused.
  let asked: ParsedRange = readGrpcRange(readMessage({ ...stream.request, CoordinatorKey: '' }));
  if (stream.request.Prefix === '') return void stream.end();
  if (asked.type === 'Range' && asked.range.limit === Infinity)
    asked = { type: 'Range', range: { ...asked.range, limit: STREAMED_ROWS } };
  for (let isFirst = true; !stream.cancelled; isFirst = false) {
    const page = await (isFirst ? admitRead(doRange, backend, asked) : doRange(backend, asked));
    const isFull = !stream.write(pageMessage(page));
    if (page.code !== KeyValueCode.got || page.next === undefined) return void stream.end();
    asked = { type: 'Range', range: page.next };
    // Backpressure: send no faster than the caller reads.
    if (isFull) await drained(stream);
  }
}

function drained(stream: ServerWritableStream<Message, Message>): Promise<void> {
  return new Promise((resolve) => {
    const done = (): void => {
      stream.removeListener('drain', done);
      stream.removeListener('cancelled', done);
      stream.removeListener('close', done);
      resolve();
    };
    stream.on('drain', done).on('cancelled', done).on('close', done);
  });
}
