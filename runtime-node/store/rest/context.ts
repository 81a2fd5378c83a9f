/** The context that the server passes to the handlers of REST routes. */

import type { FastifyInstance, FastifyRequest, RouteHandlerMethod } from 'fastify';

import type { AnyEntity } from '../../../core/machine/entity.js';
import type { Bodies } from '../../service/http/body.js';
import type { Json } from '../../service/http/json-pieces.js';
import type { Send } from '../../service/http/send.js';
import type { Transfers } from '../../service/http/transfers.js';
import type { AccessContext } from '../../service/security/access-routes.js';
import type { Log } from '../../adapter/support/log.js';
import type { ApiBackend } from '../service/backend.js';
import type { IsWanted } from '../../service/http/is-wanted.js';
import type { RequestReader } from '../service/request-reader.js';

export interface RestContext extends AccessContext {
  readonly app: FastifyInstance;
  /** The raw backend, which checks no permissions. */
  readonly backend: ApiBackend;
  /**
   * The backend restricted to the caller's permissions. Routes for data must use this, and never `backend`.
   *
   * @param route the route of one call inside `POST /v1/calls`, for the audit log.
   */
  readonly backendOf: (request: FastifyRequest, route?: string) => ApiBackend;
  readonly bodies: Bodies;
  readonly send: Send;
  readonly sending: Transfers;
  /** Whether the node is stopping, so that each answer must close its connection. */
  readonly isClosing: () => boolean;
  readonly log: Log;
  readonly entities: readonly AnyEntity[];
  /** The metrics, in the text format of Prometheus. */
  readonly metrics: () => string;
}

export type RestHandler = (context: RestContext) => RouteHandlerMethod;

/** Reads a request for data, executes it, and gives its answer. @throws BadRequest */
export type JsonCall = (backend: ApiBackend, request: RequestReader, isWanted?: IsWanted) => Promise<Json>;
