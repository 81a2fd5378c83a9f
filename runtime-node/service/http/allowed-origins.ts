/** Lets the pages of some origins call some routes (CORS). Permissions are checked as for any other client. */

import type { FastifyInstance } from 'fastify';

import { AVOID_HEADER } from '../../adapter/support/avoid-header.js';
import { StartRefused } from '../../adapter/support/start-refused.js';

const PREFLIGHT = {
  'access-control-allow-methods': 'GET, POST',
  'access-control-allow-headers': 'authorization, content-type, idempotency-key, last-event-id',
  'access-control-max-age': '600',
};

/** The origin as a browser sends it; undefined if the text is not an origin. */
export function originOf(text: string): string | undefined {
  const url = URL.canParse(text) ? new URL(text) : undefined;
  const isOrigin = url !== undefined && /^https?:$/.test(url.protocol) && url.href === `${url.origin}/`;
  return isOrigin && !url.hostname.includes('*') ? url.origin : undefined;
}

/** Must be called before the hooks that check credentials: a preflight request has none. @throws StartRefused */
export function allowOrigins(app: FastifyInstance, given: readonly string[], paths: RegExp): void {
  const wrong = given.find((text) => originOf(text) === undefined);
  if (wrong !== undefined)
    throw new StartRefused(
      `allowedOrigins has ${JSON.stringify(wrong)}: give origins such as https://app.example`,
    );
  if (given.length === 0) return;
  const origins = new Set(given.map(originOf));
  app.addHook('onRequest', ({ method, url, headers: { origin } }, reply, done) => {
    if (!paths.test(url)) return done();
    reply.header('vary', 'origin');
    if (origin === undefined || !origins.has(origin)) return done();
    reply.header('access-control-allow-origin', origin);
    reply.header('access-control-expose-headers', AVOID_HEADER);
    if (method === 'OPTIONS') void reply.code(204).headers(PREFLIGHT).send();
    else done();
  });
}
