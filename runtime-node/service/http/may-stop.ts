/** The handler of `GET /v1/cluster/may-stop`. */

import type { RouteHandlerMethod } from 'fastify';

import type { MayStopAnswer } from '../../adapter/support/member-answers.js';
import { sendJson } from './send.js';

/**
 * The route needs no credentials, so its cost is bounded: only one check of the cluster runs at a time. Callers that arrive
 * meanwhile share the next check, so each answer is newer than its request.
 */
export function mayStopHandler(check: () => Promise<MayStopAnswer>): RouteHandlerMethod {
  let running: Promise<unknown> = Promise.resolve();
  let next: Promise<MayStopAnswer> | undefined;
  return async (_request, reply) => {
    next ??= running.then(() => {
      next = undefined;
      return check();
    });
    running = next.catch(() => undefined);
    const answer = await next;
    reply.code(answer.mayStop ? 200 : 503).header('cache-control', 'no-store');
    return sendJson(reply, JSON.stringify(answer));
  };
}
