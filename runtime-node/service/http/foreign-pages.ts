/**
 * Keeps the pages of other web sites away from every port and page. A browser sends the requests of any site to any address,
 * including loopback. Two things give such a request away:
 *
 * - Its headers `Origin` and `Sec-Fetch-Site` name another site. Other clients send neither.
 * - After DNS rebinding, the site's own name leads to this computer. The request then has the same origin, and only `Host` differs.
 */

import type { X509Certificate } from 'node:crypto';
import type { IncomingHttpHeaders } from 'node:http';
import { isIP } from 'node:net';

import type { FastifyInstance } from 'fastify';

import { AccessRefused } from '../../adapter/support/refusal.js';
import { originOf } from './allowed-origins.js';

/** Says why a request is refused for the host name in its URL; undefined if it is not. */
export type HostGate = (host: string | undefined, headers: IncomingHttpHeaders) => string | undefined;

/** The names of a server, beside IP addresses and `localhost`, which cannot be rebound. */
export interface OwnNames {
  readonly names?: readonly string[];
  /** The current certificate of the port. Its names count too. */
  readonly certificate?: () => X509Certificate | undefined;
  /** Whether the request is served only for its credentials. Another site has none, so the request may use any name. */
  readonly needsCredentials?: (headers: IncomingHttpHeaders) => boolean;
  /** What the user can do beside using an IP address. */
  readonly remedy?: (name: string) => string;
}

interface PageRequest {
  readonly method?: string | undefined;
  readonly headers: IncomingHttpHeaders;
}

const MAX_NAME_LENGTH = 253;
const OTHER_SITE =
  'a page of another site may not use this node. --allow-origin lets a page use entities and watches';

export function createHostGate({
  names = [],
  certificate,
  needsCredentials,
  remedy,
}: OwnNames = {}): HostGate {
  const own = new Set(['localhost', ...names].map(plainName));
  /** Nearly all requests have the same header, so the last one that passed is not parsed again. */
  let passed: { readonly host: string; readonly certificate: X509Certificate | undefined } | undefined;
  return (host, headers) => {
    // A browser always names the host.
    if (host === undefined || host === '') return undefined;
    const current = certificate?.();
    if (host === passed?.host && current === passed.certificate) return undefined;
    if (needsCredentials?.(headers) === true) return undefined;
    const name = plainName(host.replace(/:\d+$/, ''));
    if (isIP(name) !== 0 || own.has(name) || (isHostName(name) && current?.checkHost(name) !== undefined)) {
      passed = { host, certificate: current };
      return undefined;
    }
    const shown = name.slice(0, MAX_NAME_LENGTH);
    const other = remedy === undefined ? '' : `, or ${remedy(isHostName(shown) ? shown : 'NAME')}`;
    return `${JSON.stringify(shown)} is not a host name of this server: use its IP address or localhost${other}`;
  };
}

/** Why a request for a page is refused; undefined if it is not. */
export function whyForeign(gate: HostGate, request: PageRequest): string | undefined {
  return gate(request.headers.host, request.headers) ?? (isFromOtherSite(request) ? OTHER_SITE : undefined);
}

/**
 * Must be called after `allowOrigins`.
 *
 * @param hasUsers whether the node has an access file. Permissions then decide what the page of another site may do.
 */
export function refuseForeignPages(app: FastifyInstance, gate: HostGate, hasUsers: boolean): void {
  app.addHook('onRequest', (request, reply, done) => {
    const { headers } = request;
    const isRefused =
      !hasUsers && isFromOtherSite(request) && !reply.hasHeader('access-control-allow-origin');
    const why = gate(headers.host, headers) ?? (isRefused ? OTHER_SITE : undefined);
    done(why === undefined ? undefined : new AccessRefused('permissionDenied', why));
  });
}

export function isFromOtherSite({ method, headers }: PageRequest): boolean {
  const { origin, host, 'sec-fetch-site': site } = headers;
  if (origin === undefined) {
    if (site !== 'cross-site' && site !== 'same-site') return false;
    // A site cannot read a page that it links to or frames.
    const destination = headers['sec-fetch-dest'];
    return method !== 'GET' || (destination !== 'document' && destination !== 'iframe');
  }
  if (originOf(origin) === undefined) return true;
  // Compare `Origin` with `Host` only if the browser does not report `same-origin`, because a proxy may have rewritten `Host`.
  return site !== 'same-origin' && new URL(origin).host !== host?.toLowerCase();
}

/** Whether this is a host name without a scheme, a port or a wildcard. */
export function isHostName(text: unknown): boolean {
  return typeof text === 'string' && text.length <= MAX_NAME_LENGTH && /^[\w-]+(\.[\w-]+)*\.?$/.test(text);
}

function plainName(name: string): string {
  return name
    .replace(/^\[(.*)\]$/, '$1')
    .replace(/\.$/, '')
    .toLowerCase();
}
