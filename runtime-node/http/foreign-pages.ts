/**
 * Keeps web pages away from a port that asks for no credentials. A browser sends the forms and simple requests of any site to any
 * address, including loopback, but its headers name their origin. Other clients send none of these headers.
 */

import type { IncomingHttpHeaders } from 'node:http';
import { isIP } from 'node:net';

import type { FastifyInstance } from 'fastify';

import { AccessRefused } from '../support/refusal.js';
import { originOf } from './allowed-origins.js';

/**
 * Must be called after `allowOrigins`.
 *
 * @param names the host names that the operator gave for this node.
 */
export function refuseForeignPages(app: FastifyInstance, names: readonly string[]): void {
  app.addHook('onRequest', ({ method, headers }, reply, done) => {
    if (!isForeign(method, headers, names) || reply.hasHeader('access-control-allow-origin')) return done();
    const why =
      'a page of another site may not use this node. --allow-origin lets a page use entities and watches';
    done(new AccessRefused('permissionDenied', why));
  });
}

function isForeign(method: string, headers: IncomingHttpHeaders, names: readonly string[]): boolean {
  const { origin, host, 'sec-fetch-site': site } = headers;
  if (origin === undefined) {
    const followsLink = method === 'GET' && headers['sec-fetch-dest'] === 'document';
    return (site === 'cross-site' || site === 'same-site') && !followsLink;
  }
  if (originOf(origin) === undefined) return true;
  const page = new URL(origin);
  // Compare `Origin` with `Host` only if the browser does not report `same-origin`, because a proxy may have rewritten `Host`.
  if (site !== 'same-origin' && page.host !== host?.toLowerCase()) return true;
  return page.protocol === 'http:' && !isOwnName(page.hostname, names);
}

/** With DNS rebinding, a site points its own name at this computer. IP addresses and `localhost` cannot be rebound. */
export function isOwnName(hostname: string, names: readonly string[]): boolean {
  const name = hostname.replace(/^\[(.*)\]$/, '$1').toLowerCase();
  return isIP(name) !== 0 || ['localhost', ...names].some((known) => known.toLowerCase() === name);
}
