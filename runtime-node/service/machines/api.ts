/** The HTTP routes of a user's machine: requests, probes and metrics. */

import type { IncomingMessage } from 'node:http';
import { fastify, type FastifyRequest } from 'fastify';
import { writeValue } from '../../../core/data/tagged-json.js';
import { RequestFailed } from '../../../core/machine/bad-requests.js';
import type { Caller } from '../../../core/machine/caller.js';
import { NOTHING } from '../../../core/machine/refusals.js';
import { HostStopped, type Host } from '../../adapter/host/host.js';
import { acceptJsonBodies, DATA_ROUTE } from '../http/body.js';
import { openLimits } from '../http/client-port.js';
import { dataIn } from '../http/data-body.js';
import { answerError } from '../http/errors.js';
import { refuseForeignPages } from '../http/foreign-pages.js';
import { dropLeftCallers } from '../http/left-callers.js';
import type { ClientLimits } from '../http/limits.js';
import { listenForClients, type Api } from '../http/listening.js';
import { NO_SCHEMAS } from '../http/no-schemas.js';
import { createSend } from '../http/send.js';
import { createSharedPort } from '../http/shared-port.js';
import type { Traffic } from '../live/traffic.js';
import { ACCESS_ROUTES, type AccessContext } from '../security/access-routes.js';
import { createAdminGuard } from '../security/admin-guard.js';
import { guardRoutes } from '../security/http-guard.js';
import { addRoutes, needs, type Route, type RouteTable } from '../security/routes.js';
import type { Security } from '../security/security.js';
import { gauge, METRICS_TYPE, renderMetrics, type MetricFamily } from '../../adapter/support/exposition.js';
import { createDurations } from '../../adapter/support/histogram.js';
import { AVOID_HEADER } from '../../adapter/support/avoid-header.js';
import type { Log } from '../../adapter/support/log.js';
import { BadRequest, Overloaded } from '../../adapter/support/problem.js';
import { AccessRefused } from '../../adapter/support/refusal.js';
import { processFamilies } from '../../adapter/support/process-metrics.js';
import { nodeId, type NodeId } from '../../../core/machine/units.js';
import { withRefusal } from '../../adapter/transport/refusal.js';
import { readyFamily } from '../../adapter/host/common-metrics.js';

export interface MachineContext extends AccessContext {
  readonly ask: (request: unknown) => Promise<unknown>;
  readonly state: () => unknown;
  /** What `wavetank status` shows of the process. */
  readonly about: () => object;
  /** Whether this node has a working connection to that one. */
  readonly isLinked: (node: number) => boolean;
}

/** Backups are a part of the store, so `serve` brings them. */
export interface MachineBackups {
  readonly routes: RouteTable<Route<unknown>>;
  metrics(): string;
  readonly close: () => Promise<void>;
}

/** How one kind of machine appears over HTTP. */
export interface MachineRoutes {
  problemWith(request: unknown): string | undefined;
  withCaller?(request: unknown, caller: Caller): unknown;
  /** The commands in a request; 0 for one that mostly waits. Default: 1. */
  workIn?(request: unknown): number;
  /** Adds the header `Idempotency-Key`. */
  withKey?(request: unknown, header: string): unknown;
  /** How long the request may wait on purpose, beyond `requestTimeoutMs`. */
  waitMsOf?(request: unknown): number;
  statusOf?(answer: unknown): number;
  /** The name under which the live page counts a valid request. */
  operationOf(request: unknown): string;
  /** For each of the `count` parts of a request: its code if it was not served, and otherwise undefined. */
  failuresIn(answer: unknown, count: number): readonly (string | undefined)[];
  /** Whether a valid request changes nothing and does not wait. The live page may send only those. */
  isRead?(request: unknown): boolean;
  whyNotReady?(state: unknown): string | undefined;
  /** Whether clients should prefer another node. */
  isAvoided?(state: unknown): boolean;
  /** Whether another node has no idle time. */
  isPeerBusy?(state: unknown): boolean;
  /** Why the node takes no request now. */
  whyBusy?(): string | undefined;
  metrics?(state: unknown): readonly MetricFamily[];
  readonly routes?: RouteTable<Route<MachineContext>>;
}

export interface MachineApiOptions {
  readonly node: number;
  readonly adminApiKeys?: readonly string[] | undefined;
  readonly limits?: Partial<ClientLimits>;
  readonly security: Security;
  readonly host: Host<unknown, unknown, unknown>;
  readonly own: MachineRoutes;
  readonly about: MachineContext['about'];
  readonly backups: MachineBackups | undefined;
  readonly transport: {
    tried(): Promise<void>;
    whyRefused(): string | undefined;
    helloOf(peer: NodeId): object | undefined;
  };
  /** The routes and metrics that every kind of machine has from its host. */
  readonly common: { readonly routes: RouteTable<Route<MachineContext>>; metrics(): readonly MetricFamily[] };
  readonly requestTimeoutMs: number;
  readonly traffic: Traffic | undefined;
  readonly log: Log;
}

const NOT_THE_STORE =
  'this node runs a replicated service or your own machine, and not the store. Send its requests to POST /v1/ask';

const ONLY_READS = 'the live page takes only reads; send other requests to the port for clients';
/** By HTTP status, the code of a request without an answer of the machine. */
const CODES: Readonly<Record<number, string>> = {
  400: 'invalidInput',
  403: 'permissionDenied',
  421: 'misdirected',
  422: 'handlerFailed',
  429: 'heapFull',
  503: 'unavailable',
};

export async function createMachineApi(options: MachineApiOptions): Promise<Api> {
  const { host, log, requestTimeoutMs, security, own, common, transport, adminApiKeys, about, backups } =
    options;
  const guard = adminApiKeys && createAdminGuard(adminApiKeys, log, security.audit);
  const limits = openLimits(options.limits ?? {}, log, undefined, undefined, {
    isPeerBusy: () => own.isPeerBusy?.(host.state()) === true,
  });
  const { settings, gate } = limits;
  const sharedPort = createSharedPort(security.tls, (connection) => connection.destroy(), limits);
  const app = fastify({
    logger: false,
    forceCloseConnections: true,
    schemaController: NO_SCHEMAS,
    serverFactory: sharedPort.createServer,
  });
  refuseForeignPages(app, security.hostGate, security.gate !== undefined);
  const callerOf = guardRoutes(app, security);
  const bodies = acceptJsonBodies(app, limits);
  const send = createSend(limits.sending, settings.maxSendingBytes);
  const durations = createDurations();
  const statuses = new Map<number, number>();
  const ofPage = new WeakSet<IncomingMessage>();

  dropLeftCallers(app, limits);

  /** @param work that of a client's request. The operator's requests have none, and go first. */
  async function ask(request: unknown, work?: number): Promise<unknown> {
    const refused = gate.refusal(host.waiting(), work === undefined);
    if (refused !== undefined) throw new Overloaded(refused, 429);
    const timeout = new AbortController();
    const timer = setTimeout(
      () => {
        timeout.abort(
          new BadRequest(`the machine gave no answer within ${requestTimeoutMs} ms (requestTimeoutMs)`, 503),
        );
      },
      requestTimeoutMs + (own.waitMsOf?.(request) ?? 0),
    );
    const startedAt = gate.begin(work ?? 0);
    try {
      const answer = await host.request(request, timeout.signal);
      if (answer instanceof RequestFailed)
        throw new BadRequest(`the machine threw ${answer.message}; nothing was done`, 422);
      return answer;
    } catch (error) {
      throw error instanceof HostStopped ? new BadRequest(error.message, 503) : error;
    } finally {
      clearTimeout(timer);
      gate.end(startedAt, work ?? 0);
    }
  }

  /** Checks the request of a client, and gives it to the machine. Each is counted, however it ends. */
  async function askForClient(request: FastifyRequest): Promise<unknown> {
    const startedAt = performance.now();
    let [operation, parts] = ['any', 1];
    const count = (failures: readonly (string | undefined)[]): void => {
      const tookMs = performance.now() - startedAt;
      durations.add(tookMs, failures.includes(undefined));
      for (const failure of failures) options.traffic?.add(operation, '', tookMs, failure);
    };
    try {
      const data = dataIn(request);
      const problem = own.problemWith(data);
      if (problem !== undefined) throw new BadRequest(problem);
      if (ofPage.has(request.raw) && own.isRead?.(data) !== true) throw new BadRequest(ONLY_READS, 403);
      const work = own.workIn?.(data) ?? 1;
      [operation, parts] = [own.operationOf(data), Math.max(1, work)];
      const busy = own.whyBusy?.();
      if (busy !== undefined) throw new BadRequest(`${NOTHING.executed}: ${busy}`, 429);
      const user = callerOf(request)?.user();
      const caller = user && { user: user.name, ...(user.claims && { claims: user.claims }) };
      const key = request.headers['idempotency-key'];
      const keyed = key === undefined ? data : (own.withKey?.(data, String(key)) ?? data);
      const answer = await ask((caller && own.withCaller?.(keyed, caller)) ?? keyed, work);
      count(own.failuresIn(answer, parts));
      return answer;
    } catch (error) {
      const code = (error instanceof BadRequest ? CODES[error.status] : undefined) ?? 'errored';
      // The two gates count their own refusals.
      if (!(error instanceof Overloaded || error instanceof AccessRefused))
        count(Array.from({ length: parts }, () => code));
      throw error;
    }
  }

  async function whyNoRequests(): Promise<string | undefined> {
    if (own.whyNotReady === undefined) await transport.tried();
    return whyNotReadyNow(own, host.state(), transport.whyRefused());
  }

  async function metrics(): Promise<string> {
    const samples = [...statuses].map(([code, value]) => ({ labels: { code }, value }));
    return renderMetrics([
      readyFamily((await whyNoRequests()) === undefined),
      {
        name: 'wavetank_requests_total',
        help: 'Requests that this node has answered, by HTTP status.',
        type: 'counter',
        samples,
      },
      {
        name: 'wavetank_request_duration_seconds',
        help: 'How long the requests of clients took. The result is `served` or `failed`.',
        type: 'histogram',
        samples: durations.samples({}),
      },
      gauge('wavetank_requests_under_way', 'Requests that the machine has not answered yet.', host.waiting()),
      ...(own.metrics?.(host.state()) ?? []),
      ...common.metrics(),
      ...processFamilies(),
    ]);
  }

  app.setErrorHandler((error, request, reply) => answerError(error, request, reply, log));
  app.addHook('onSend', (request, reply, payload, done) => {
    const { statusCode } = reply;
    bodies.answered(request.raw);
    if (own.isAvoided?.(host.state()) === true) reply.header(AVOID_HEADER, '1');
    if (request.method === 'POST') statuses.set(statusCode, (statuses.get(statusCode) ?? 0) + 1);
    done(null, payload);
  });
  const routes: RouteTable<Route<MachineContext>> = {
    ...ACCESS_ROUTES,
    ...common.routes,
    ...own.routes,
    ...backups?.routes,
    'POST /v1/ask': {
      ...needs('machine:ask'),
      options: DATA_ROUTE,
      rest: () => async (request, reply) => {
        const answer = await askForClient(request);
        return send(reply.code(own.statusOf?.(answer) ?? 200), writeValue(answer, 'answer'));
      },
    },
    'GET /metrics': {
      ...needs('monitoring:read'),
      rest: () => async (_request, reply) =>
        reply
          .type(METRICS_TYPE)
          .send((await metrics()) + limits.metrics() + security.metrics() + (backups?.metrics() ?? '')),
    },
    'GET /v1/node-id': { ...needs('open'), rest: () => () => `${options.node}\n` },
    'GET /livez': { ...needs('open'), rest: () => () => 'ok\n' },
    'GET /readyz': {
      ...needs('open'),
      rest: () => async (_request, reply) => {
        const reason = await whyNoRequests();
        return reply.code(reason === undefined ? 200 : 503).send(`${reason ?? 'ok'}\n`);
      },
    },
  };
  const isLinked = (node: number): boolean => transport.helloOf(nodeId(node)) !== undefined;
  addRoutes(
    app,
    routes,
    { security, callerOf, ask, about, isLinked, state: () => host.state() },
    guard,
    NOT_THE_STORE,
  );
  await app.ready();
  return {
    serve(request, response) {
      ofPage.add(request);
      app.server.emit('request', request, response);
    },
    refusals: () => ({ ...gate.refusals(), ...security.gate?.refusals() }),
    listen: (address) => listenForClients(app, address),
    async close() {
      sharedPort.close();
      await app.close();
      limits.close();
    },
  };
}

/** The transport counts all peers. So a machine that knows its voters decides by itself, and the peers' refusal only explains. */
export function whyNotReadyNow(
  own: MachineRoutes,
  state: unknown,
  refusal: string | undefined,
): string | undefined {
  return (
    own.whyBusy?.() ??
    (own.whyNotReady === undefined ? refusal : withRefusal(own.whyNotReady(state), refusal))
  );
}
