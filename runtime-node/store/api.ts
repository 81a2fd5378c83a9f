/**
 * A node's API for clients: REST on fastify and gRPC, on one port. `endpoints/table.ts` lists what it serves.
 *
 * The outcome of an operation is HTTP 200 with a `type`. Another status means that the request could not be read or routed, and
 * its body is `{error, message}`. Bodies are read and written by hand (`rest/fields.ts`, `rest/answers/`), because no schema
 * compiler follows the API's rules for the case of names, for numbers in strings and for null.
 */

import type { IncomingMessage, RequestListener, ServerResponse } from 'node:http';

import { fastify, type FastifyInstance, type FastifyRequest } from 'fastify';

import type { AnyEntity, HostedEntities } from '../../core/machine/entity.js';
import { acceptJsonBodies, declaredLength, type Bodies } from '../service/http/body.js';
import { openLimits } from '../service/http/client-port.js';
import type { Load } from '../service/http/delay-gate.js';
import { answerError } from '../service/http/errors.js';
import { createHostGate, refuseForeignPages } from '../service/http/foreign-pages.js';
import { dropLeftCallers } from '../service/http/left-callers.js';
import type { ClientLimits } from '../service/http/limits.js';
import { listenForClients, type Api } from '../service/http/listening.js';
import { NO_SCHEMAS } from '../service/http/no-schemas.js';
import { responseRowsWithin } from '../service/http/heap.js';
import { createReading } from '../service/http/reading.js';
import { restOnHttp2 } from '../service/http/rest-on-http2.js';
import { createSend } from '../service/http/send.js';
import { createSharedPort } from '../service/http/shared-port.js';
import { createAdminGuard } from '../service/security/admin-guard.js';
import { guardRoutes } from '../service/security/http-guard.js';
import type { Security } from '../service/security/security.js';
import { AVOID_HEADER } from '../adapter/support/avoid-header.js';
import type { Log } from '../adapter/support/log.js';
import { shareOf } from '../adapter/support/memory-budget.js';
import { memoryLimit } from '../adapter/support/memory-limit.js';
import { fixedTls } from '../adapter/tls/port-tls.js';
import type { TlsIdentity } from '../adapter/tls/server-certificate.js';
import type { GrpcService } from './grpc/server.js';
import type { ApiBackend } from './service/backend.js';
import { createAuthorizer } from './service/authorizer.js';
import { guardBackend, withoutCaller } from './service/guarded-backend.js';
import { takingTurns } from './service/large-writes.js';
import { addRoutes } from '../service/security/routes.js';
import { withCheckedFields } from './endpoints/endpoint.js';
import { ENDPOINTS } from './endpoints/table.js';
import { allowOrigins } from '../service/http/allowed-origins.js';

export interface ApiOptions {
  /** The certificate and key. If given, connections use TLS. */
  readonly tls?: TlsIdentity;
  /** Access control and the audit log. Its certificate takes precedence over `tls`. */
  readonly security?: Security;
  /** Requests that change the cluster, by REST or gRPC, need one of these keys. Without this option they need no key. */
  readonly adminApiKeys?: readonly string[] | undefined;
  /** Limits that override the defaults. */
  readonly limits?: Partial<ClientLimits>;
  /**
   * The memory limit from which the limits on requests are derived. It applies only if it is below the limits of the container
   * and the heap.
   */
  readonly memoryBytes?: number | undefined;
  /** What is left of a heap that fills up. Requests and reads take only a part of it. */
  readonly freeHeap?: () => number;
  /** @internal */
  readonly load?: Load;
  /** The entity types that the node hosts. */
  readonly entities?: readonly AnyEntity[];
  /** The entity types, and the time limit for their `authorize` functions. Default: `entities`, without a time limit. */
  readonly hosted?: HostedEntities | undefined;
  /** The origins of web pages that may use the routes for entities and watches (CORS). */
  readonly allowedOrigins?: readonly string[] | undefined;
  /** With `false`, gRPC is not loaded, and connections with HTTP/2 are closed. */
  readonly hasGrpc?: boolean | undefined;
}

const PAGE_PATHS = /^\/v1\/(entities\/|(entity-(events|ids)|kv\/watch)\?)/;

const NO_GRPC: GrpcService = { take: (connection) => connection.destroy(), close: () => undefined };

/** How often idle connections are closed while the API shuts down. */
const IDLE_CHECK_MS = 100;

export async function createApi(
  node: ApiBackend,
  log: Log,
  {
    tls,
    security,
    limits: asked = {},
    entities = [],
    hosted = { types: entities },
    adminApiKeys,
    memoryBytes,
    freeHeap,
    load,
    allowedOrigins = [],
    hasGrpc = true,
  }: ApiOptions = {},
): Promise<Api> {
  const guard = adminApiKeys && createAdminGuard(adminApiKeys, log, security?.audit);
  const limits = openLimits(asked, log, memoryBytes, freeHeap, load);
  const { turns, gate, settings } = limits;
  const reading = createReading(shareOf('rowsOfReads', memoryLimit(memoryBytes)), freeHeap);
  const { maxRequestsUnderWay, maxResponseBytes } = settings;
  const maxResponseRows = responseRowsWithin(memoryLimit(), asked);
  const large = takingTurns((call) => node.request(call));
  const backend: ApiBackend = {
    ...node,
    request: large.request,
    underWay: () => node.underWay() + large.waiting(),
    limits: settings,
    authorizer: createAuthorizer(hosted),
    admission: { turns, reading, gate, maxRequestsUnderWay, maxResponseBytes, maxResponseRows },
  };
  const open = security?.gate === undefined ? withoutCaller(backend) : backend;
  const serve: RequestListener = (request, response) => void app.server.emit('request', request, response);
  const rest = restOnHttp2(serve);
  const hostGate = security?.hostGate ?? createHostGate();
  const grpc = hasGrpc
    ? (await import('./grpc/server.js')).createGrpc(
        open,
        log,
        limits,
        { takeOther: rest, hostGate },
        guard,
        security,
      )
    : NO_GRPC;
  const sharedPort = createSharedPort(
    security?.tls ?? (tls && fixedTls(tls)),
    (connection) => grpc.take(connection),
    limits,
    true,
  );
  let isStopping = false;
  const isClosing = (): boolean => isStopping || backend.isLeaving();
  const app = fastify({
    logger: false,
    // On close, idle connections are closed and busy ones are answered first.
    forceCloseConnections: 'idle',
    return503OnClosing: false,
    routerOptions: { ignoreTrailingSlash: true },
    schemaController: NO_SCHEMAS,
    serverFactory: sharedPort.createServer,
  });
  backend.tracing?.traceRest(app);
  allowOrigins(app, allowedOrigins, PAGE_PATHS);
  refuseForeignPages(app, hostGate, security?.gate !== undefined);
  const callerOf = security === undefined ? (): undefined => undefined : guardRoutes(app, security);
  const backendOf = (request: FastifyRequest, operation?: string): ApiBackend => {
    const caller = callerOf(request);
    if (caller === undefined) return open;
    return guardBackend(backend, operation === undefined ? caller : caller.calling(operation));
  };
  const bodies = acceptJsonBodies(app, limits);
  greetLargeBodies(app, bodies);
  dropLeftCallers(app, limits);
  const send = createSend(limits.sending, settings.maxSendingBytes);
  app.setErrorHandler((error, request, reply) => answerError(error, request, reply, log));

  const metrics = (): string =>
    backend.metrics() +
    limits.metrics() +
    reading.metrics() +
    (backend.watches?.metrics() ?? '') +
    (backend.backups?.metrics() ?? '') +
    (security?.metrics() ?? '');
  // During shutdown, each answer announces that its connection will be closed. A connection that stayed open would delay the
  // shutdown for the whole keep-alive time.
  app.addHook('onSend', (request, reply, payload, done) => {
    bodies.answered(request.raw);
    if (isClosing()) reply.header('connection', 'close');
    if (backend.isAvoided?.() === true) reply.header(AVOID_HEADER, '1');
    done(null, payload);
  });
  const { sending } = limits;
  const context = {
    app,
    backend,
    backendOf,
    bodies,
    send,
    sending,
    isClosing,
    log,
    entities,
    metrics,
    security,
    callerOf,
  };
  addRoutes(app, withCheckedFields(ENDPOINTS), context, guard);
  await app.ready();
  return {
    serve,
    refusals: () => ({ ...gate.refusals(), ...security?.gate?.refusals() }),
    listen: (address) => listenForClients(app, address),
    async close() {
      isStopping = true;
      backend.watches?.close();
      grpc.close();
      sharedPort.close();
      // Answers that were already being sent did not announce the close, so their connections are closed here.
      const idle = setInterval(() => app.server.closeIdleConnections(), IDLE_CHECK_MS);
      await app.close();
      clearInterval(idle);
      limits.close();
    },
  };
}

/** Refuses a body that is too large before it is sent, if the client asks first with `Expect: 100-continue`. */
function greetLargeBodies(app: FastifyInstance, bodies: Bodies): void {
  app.server.on('checkContinue', (request: IncomingMessage, response: ServerResponse) => {
    const length = declaredLength(request) ?? 0;
    if (length <= bodies.limitOf(request.url ?? '').bytes) response.writeContinue();
    app.server.emit('request', request, response);
  });
}
