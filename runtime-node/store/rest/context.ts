/** What the handlers of REST routes get from their server. */

import type { FastifyInstance, FastifyRequest, RouteHandlerMethod } from 'fastify';

import type { AnyEntity } from '../../../core/machine/entity.js';
import type { Bodies } from '../../http/body.js';
import type { Send } from '../../http/send.js';
import type { Transfers } from '../../http/transfers.js';
import type { AccessContext } from '../../security/access-routes.js';
import type { ApiBackend } from '../service/backend.js';

export interface RestContext extends AccessContext {
  readonly app: FastifyInstance;
  /** Checks no permissions. */
  readonly backend: ApiBackend;
  /** The node as the caller may use it. Routes for data must use this, and never `backend`. */
  readonly backendOf: (request: FastifyRequest) => ApiBackend;
  readonly bodies: Bodies;
  readonly send: Send;
  readonly sending: Transfers;
  readonly entities: readonly AnyEntity[];
  /** In the text format of Prometheus. */
  readonly metrics: () => string;
}

export type RestHandler = (context: RestContext) => RouteHandlerMethod;
