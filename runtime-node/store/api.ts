/**
 * The face of a node to its clients: JSON over HTTP/1.1 as the REST specification says, on fastify, and gRPC over HTTP/2,
 * on one port (`http/shared-port.ts`).
 *
 * Business outcomes are HTTP 200 with a `type`; other statuses mean that the request itself could not be read or
 * routed, and their body is `{error, message}`. Bodies are read and answers are written by hand (`fields.ts`,
 * `answers/`): the rules for case, numbers in strings and null are not those of any schema compiler.
 */

import type { IncomingMessage, ServerResponse } from 'node:http';

import { fastify, type FastifyInstance, type FastifyReply, type FastifyRequest } from 'fastify';

import type { AnyEntity } from '../../core/machine/entity.js';
import { acceptJsonBodies, declaredLength, type Bodies } from '../http/body.js';
import { openLimits } from '../http/client-port.js';
import { answerError, answerNotFound, WANTS_JSON } from '../http/errors.js';
import type { LargeStrings } from '../http/large-strings.js';
import type { ClientLimits } from '../http/limits.js';
import { listenForClients, type Api } from '../http/listening.js';
import { restOnHttp2 } from '../http/rest-on-http2.js';
import { createSend, sendJson, type Send } from '../http/send.js';
import { createSharedPort } from '../http/shared-port.js';
import { ACCESS_METHODS, addAccessRoutes } from '../security/access-routes.js';
import { createAdminGuard, isAdminRoute, NEEDS_ADMIN_KEY, type AdminGuard } from '../security/admin-guard.js';
import { guardRoutes } from '../security/http-guard.js';
import type { Security } from '../security/security.js';
import { ADMIN_KEY_HEADER } from '../support/admin-key.js';
import { METRICS_TYPE } from '../support/exposition.js';
import type { Log } from '../support/log.js';
import { BadRequest } from '../support/problem.js';
import { fixedTls } from '../tls/port-tls.js';
import type { TlsIdentity } from '../tls/server-certificate.js';
import { createGrpc } from './grpc/server.js';
import { addBackupRoutes, BACKUP_METHODS } from './rest/backups.js';
import { addDashboardRoutes, DASHBOARD_METHODS } from './rest/dashboard.js';
import { addEntityRoutes } from './rest/entities.js';
import { readBody } from './rest/fields.js';
import { addPartitioningRoutes, PARTITIONING_ROUTES } from './rest/partitioning.js';
import { REST_LOOKS, REST_ROUTES, type RestRoute } from './rest/rest.js';
import { addRetentionRoutes, RETENTION_METHODS } from './rest/retention.js';
import { addWatchRoute, WATCH_PATH } from './rest/watch-route.js';
import type { ApiBackend } from './service/backend.js';
import { addClusterRoutes, CLUSTER_METHODS } from './service/cluster.js';
import { guardBackend } from './service/guarded-backend.js';
import { takingTurns } from './service/large-writes.js';
import { routingMap } from './service/routing.js';

export interface ApiOptions {
  /** With it, connections are encrypted. */
  readonly tls?: TlsIdentity;
  /** Access control and the audit log. Its certificate counts before `tls`. */
  readonly security?: Security;
  /** Changes of the cluster by REST and gRPC need one of these keys. Without the option anybody may make them. */
  readonly adminApiKeys?: readonly string[] | undefined;
  /** Beside the defaults. */
  readonly limits?: Partial<ClientLimits>;
  /** The memory that requests must fit into, if that is less than the container and the heap have. */
  readonly memoryBytes?: number | undefined;
  /** Those that the node hosts. */
  readonly entities?: readonly AnyEntity[];
}

/** The method of each path, for the answer to another one. */
const METHODS: Readonly<Record<string, string>> = {
  ...DASHBOARD_METHODS,
  '/metrics': 'GET',
  '/livez': 'GET',
  '/readyz': 'GET',
  '/v1/status': 'GET',
  '/v1/cluster/health': 'GET',
  '/v1/cluster/routing': 'GET',
  [WATCH_PATH]: 'GET, POST',
  ...CLUSTER_METHODS,
  ...Object.fromEntries(Object.entries(PARTITIONING_ROUTES).map(([path, { method }]) => [path, method])),
  ...BACKUP_METHODS,
  ...RETENTION_METHODS,
  ...ACCESS_METHODS,
  ...Object.fromEntries(Object.keys(REST_LOOKS).map((path) => [path, 'GET'])),
  ...Object.fromEntries(Object.keys(REST_ROUTES).map((path) => [path, 'POST'])),
};

/** How soon a connection is closed that has become idle while the API closes. */
const IDLE_CHECK_MS = 100;

export async function createApi(
  node: ApiBackend,
  log: Log,
  { tls, security, limits: asked = {}, entities = [], adminApiKeys, memoryBytes }: ApiOptions = {},
): Promise<Api> {
  const guard = adminApiKeys && createAdminGuard(adminApiKeys, log, security?.audit);
  const limits = openLimits(asked, log, memoryBytes);
  const { turns, settings } = limits;
  const { maxRequestsUnderWay, maxResponseBytes } = settings;
  const large = takingTurns((call) => node.request(call));
  const backend: ApiBackend = {
    ...node,
    request: large.request,
    underWay: () => node.underWay() + large.waiting(),
    limits: settings,
    admission: { turns, maxRequestsUnderWay, maxResponseBytes },
  };
  const rest = restOnHttp2((request, response) => app.server.emit('request', request, response));
  const grpc = createGrpc(backend, log, limits, rest, guard, security);
  const sharedPort = createSharedPort(
    security?.tls ?? (tls && fixedTls(tls)),
    (connection) => grpc.take(connection),
    limits,
    true,
  );
  let isClosing = false;
  const app = fastify({
    logger: false,
    // On close, idle connections are closed and busy ones are answered first.
    forceCloseConnections: 'idle',
    return503OnClosing: false,
    routerOptions: { ignoreTrailingSlash: true },
    serverFactory: sharedPort.createServer,
  });
  backend.tracing?.traceRest(app);
  const callerOf = security === undefined ? (): undefined => undefined : guardRoutes(app, security);
  /** Routes for data must use this one, and never `backend`. */
  const backendOf = (request: FastifyRequest): ApiBackend => {
    const caller = callerOf(request);
    return caller === undefined ? backend : guardBackend(backend, caller);
  };
  if (guard !== undefined) guardAdminRoutes(app, guard);
  const bodies = acceptJsonBodies(app, limits);
  greetLargeBodies(app, bodies);
  const send = createSend(limits.sending, settings.maxSendingBytes);
  app.setErrorHandler((error, request, reply) => answerError(error, request, reply, log));
  app.setNotFoundHandler((request, reply) => answerNotFound(request, reply, METHODS));

  const metrics = (): string =>
    backend.metrics() +
    limits.metrics() +
    (backend.watches?.metrics() ?? '') +
    (backend.backups?.metrics() ?? '') +
    (security?.metrics() ?? '');
  addDashboardRoutes(app, backend, metrics);
  app.get('/metrics', (_request, reply) => reply.type(METRICS_TYPE).send(metrics()));
  // For probes: a node that does not live is to be started again; one that is not ready only gets no requests meanwhile.
  app.get('/livez', (_request, reply) => sendWords(reply, 'ok'));
  app.get('/readyz', (_request, reply) => {
    const why = backend.whyNotReady();
    return why === undefined
      ? sendWords(reply, 'ok')
      : sendWords(reply.code(503), `this node is not ready: ${why}`);
  });
  app.get('/v1/status', (_request, reply) => sendJson(reply, JSON.stringify(backend.status())));
  app.get('/v1/cluster/health', (_request, reply) => {
    const health = backend.health();
    // A node exits at a fatal fault, so it never has one to report. All its partitions share one disk.
    const faults = {
      fatalFault: null,
      storageFault: health.storageFault ?? null,
      partitionStorageFaults: [],
    };
    return sendJson(reply.code(health.ready ? 200 : 503), JSON.stringify({ ...health, ...faults }));
  });
  app.get('/v1/cluster/routing', ({ query }, reply) =>
    sendJson(reply, JSON.stringify(routingMap(backend, readBody(JSON.stringify(query))))),
  );
  addClusterRoutes(app, backend, sendJson);
  addPartitioningRoutes(app, backend, sendJson);
  addBackupRoutes(app, sendJson, backend);
  addRetentionRoutes(app, () => backend.retention?.(), sendJson);
  addAccessRoutes(app, security, callerOf);
  addEntityRoutes(app, backendOf, entities, send);
  addWatchRoute(app, backendOf, bodies, limits.sending);
  // Clients that keep connections learn in time that this one will be closed. It is said when the answer goes out: a connection
  // that is kept although nobody serves it any more would hold up the close for as long as connections are kept.
  app.addHook('onSend', (request, reply, payload, done) => {
    bodies.answered(request.raw);
    if (isClosing || backend.isLeaving()) reply.header('connection', 'close');
    done(null, payload);
  });
  for (const [path, route] of Object.entries(REST_ROUTES)) {
    // Returns nothing: a returned reply is awaited, which costs a twentieth of the whole request.
    app.post(path, (request, reply) => {
      answer(backendOf(request), route, request, reply, send, bodies.largeStringsOf(request.raw));
    });
  }
  for (const [path, look] of Object.entries(REST_LOOKS)) {
    app.get(path, async (request, reply) => sendJson(reply, await look(backendOf(request))));
  }
  await app.ready();
  return {
    listen: (address) => listenForClients(app, address),
    async close() {
      isClosing = true;
      backend.watches?.close();
      grpc.close();
      sharedPort.close();
      // An answer that was already on its way has not said that its connection will be closed.
      const idle = setInterval(() => app.server.closeIdleConnections(), IDLE_CHECK_MS);
      await app.close();
      clearInterval(idle);
      limits.close();
    },
  };
}

/** Before the body is read. */
function guardAdminRoutes(app: FastifyInstance, guard: AdminGuard): void {
  app.addHook('onRequest', ({ method, routeOptions: { url = '' }, ip, headers }, _reply, done) => {
    const isAllowed =
      !isAdminRoute(method, url) || guard({ operation: url, address: ip, key: headers[ADMIN_KEY_HEADER] });
    done(isAllowed ? undefined : new BadRequest(NEEDS_ADMIN_KEY, 401));
  });
}

function sendWords(reply: FastifyReply, words: string): FastifyReply {
  return reply.type('text/plain; charset=utf-8').header('cache-control', 'no-store').send(`${words}\n`);
}

/** A client that asks first whether it may send a large body is told no before it does. */
function greetLargeBodies(app: FastifyInstance, bodies: Bodies): void {
  app.server.on('checkContinue', (request: IncomingMessage, response: ServerResponse) => {
    const length = declaredLength(request) ?? 0;
    if (length <= bodies.limitOf(request.url ?? '').bytes) response.writeContinue();
    app.server.emit('request', request, response);
  });
}

function answer(
  backend: ApiBackend,
  route: RestRoute,
  request: FastifyRequest,
  reply: FastifyReply,
  send: Send,
  strings: LargeStrings,
): void {
  if (typeof request.body !== 'string') throw new BadRequest(WANTS_JSON, 415);
  route(backend, readBody(request.body, strings), () => !reply.raw.destroyed).then(
    (json) => send(reply, json),
    (error: unknown) => reply.send(error),
  );
}
