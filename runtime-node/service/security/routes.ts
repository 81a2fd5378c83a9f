/** Routes as rows of a table. A row must say who may use it, and a route that was added in another way is refused. */

import type { FastifyInstance, RouteHandlerMethod, RouteShorthandOptions } from 'fastify';

import { answerNotFound } from '../http/errors.js';
import { ADMIN_KEY_HEADER } from '../../adapter/support/admin-key.js';
import { BadRequest } from '../../adapter/support/problem.js';
import { NEEDS_ADMIN_KEY, type AdminGuard } from './admin-guard.js';
import type { Rule } from './permissions.js';

export interface Protection {
  /** Applies on nodes with an access file. */
  readonly access: Rule;
  /** Whether a node that has admin keys requires one. */
  readonly adminKey: boolean;
}

export interface Route<Context> extends Protection {
  /** Called once for each server, with the row's method and path. */
  readonly rest: (context: Context, route: string) => RouteHandlerMethod;
  readonly options?: RouteShorthandOptions;
}

/** Rows by method and path, such as `GET /v1/backups/:id/chain`. */
export type RouteTable<Row> = Readonly<Record<`${'GET' | 'POST'} /${string}`, Row>>;

export function needs(access: Rule): Protection {
  return { access, adminKey: false };
}

export function needsWithAdminKey(access: Rule): Protection {
  return { access, adminKey: true };
}

/**
 * Registers the routes of a table. Requests for other routes get status 404 or 405.
 *
 * @param notFoundHint is added to the message for an unknown path.
 */
export function addRoutes<Context>(
  app: FastifyInstance,
  routes: RouteTable<Route<Context>>,
  context: Context,
  guard?: AdminGuard,
  notFoundHint?: string,
): void {
  const methods: Record<string, string> = {};
  for (const [name, { access, adminKey, rest, options }] of Object.entries(routes)) {
    const [method = '', url = ''] = name.split(' ');
    methods[url] = [method, methods[url] ?? []].flat().sort().join(', ');
    app.route({
      ...options,
      ...(adminKey && guard && { onRequest: requiringKey(guard, url) }),
      method,
      url,
      config: { ...options?.config, access },
      handler: rest(context, name),
    });
  }
  app.setNotFoundHandler((request, reply) => answerNotFound(request, reply, methods, notFoundHint));
}

/** The hook runs before the body is read. */
function requiringKey(guard: AdminGuard, operation: string): NonNullable<RouteShorthandOptions['onRequest']> {
  return ({ ip, headers }, _reply, done) => {
    const isAllowed = guard({ operation, address: ip, key: headers[ADMIN_KEY_HEADER] });
    done(isAllowed ? undefined : new BadRequest(NEEDS_ADMIN_KEY, 401));
  };
}
