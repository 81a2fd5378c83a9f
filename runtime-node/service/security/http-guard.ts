/** Access control and auditing for all routes of a fastify application. Without an access file, only the audited routes get a hook. */

import type { FastifyInstance, FastifyRequest, RouteOptions } from 'fastify';

import { isFromOtherSite } from '../http/foreign-pages.js';
import type { Actor, Audit } from './audit.js';
import type { Caller, Gate } from './gate.js';
import { AccessRefused } from '../../adapter/support/refusal.js';
import { isAudited, type Rule } from './permissions.js';

/**
 * These challenges make browsers ask for a name and a password. Each has its own header line, because Chromium reads only the
 * first challenge of a line.
 */
export const CHALLENGES: readonly string[] = [
  'Basic realm="Wavetank: any name, and a token as the password"',
  'Bearer realm="Wavetank"',
];

/** Must be called before the routes are added. @returns the caller of a request; undefined without a gate. */
export function guardRoutes(
  app: FastifyInstance,
  { gate, audit }: { readonly gate: Gate | undefined; readonly audit: Audit },
): (request: FastifyRequest) => Caller | undefined {
  const callers = new WeakMap<FastifyRequest, Caller>();
  const actorOf = (request: FastifyRequest): Actor =>
    callers.get(request)?.actor() ?? {
      user: null,
      credential: 'none',
      from: request.ip,
      operation: operationOf(request),
    };
  app.addHook('onRoute', (route) => auditRoute(route, audit, actorOf));
  if (gate === undefined) return () => undefined;

  // This hook runs before the body is read.
  app.addHook('onRequest', (request, _reply, done) => {
    const { headers, socket } = request;
    const { url, config } = request.routeOptions;
    // Only authenticated users learn that a route does not exist.
    const rule = url === undefined ? 'user' : ruleIn(config);
    const asking = { operation: operationOf(request), authorization: headers.authorization, socket };
    gate.admit(asking, rule, (caller) => {
      if (caller instanceof Error) return done(caller);
      if (borrowsCredentials(request))
        return done(caller.deny('a page of another site may not use the credentials of this browser'));
      callers.set(request, caller);
      done();
    });
  });
  app.addHook('onError', (_request, reply, error, done) => {
    if (error instanceof AccessRefused && error.status === 401) reply.header('www-authenticate', CHALLENGES);
    done();
  });
  return (request) => {
    const caller = callers.get(request);
    if (caller === undefined) throw new Error('a request has reached its route without passing the gate');
    return caller;
  };
}

function auditRoute(route: RouteOptions, audit: Audit, actorOf: (request: FastifyRequest) => Actor): void {
  const permission = ruleIn(route.config);
  if (!isAudited(permission)) return;
  const underWay = new WeakMap<FastifyRequest, ReturnType<Audit['requested']>>();
  route.preHandler = [
    ...[route.preHandler ?? []].flat(),
    (request, _reply, done): void => {
      const actor = { ...actorOf(request), operation: `${request.method} ${request.url}` };
      underWay.set(request, audit.requested(actor, permission, request.body));
      done();
    },
  ];
  route.onSend = [
    ...[route.onSend ?? []].flat(),
    (request, reply, payload, done): void => {
      underWay.get(request)?.(reply.statusCode, typeof payload === 'string' ? payload : '');
      done(null, payload);
    },
  ];
}

/** `addRoutes` puts the rule into the configuration of the route. */
function ruleIn(config: object | undefined): Rule | undefined {
  return (config as { readonly access?: Rule } | undefined)?.access;
}

function operationOf({ method, routeOptions }: FastifyRequest): string {
  return `${method} ${routeOptions.url ?? '(unknown route)'}`;
}

/** A browser adds its password or certificate to a form that any site submits, but never a bearer token. */
function borrowsCredentials(request: FastifyRequest): boolean {
  const { method, headers } = request;
  if (method === 'GET' || method === 'HEAD') return false;
  return isFromOtherSite(request) && !/^bearer /i.test(headers.authorization ?? '');
}
