/**
 * Serves the live page, which shows a running node in a browser, and its data `live.json` and `history.json`. The page has its
 * own port, so that it can stay on loopback while the API is public. Its requests for the user's data, such as entities or reads,
 * go to the API's own routes, which check their permissions.
 */

import type { IncomingMessage, RequestListener, ServerResponse } from 'node:http';

import { openLimits } from '../http/client-port.js';
import { whyForeign } from '../http/foreign-pages.js';
import type { ClientLimits } from '../http/limits.js';
import { createSharedPort } from '../http/shared-port.js';
import { isLoopback } from '../security/exposure.js';
import { CHALLENGES } from '../security/http-guard.js';
import type { Security } from '../security/security.js';
import { formatAddress, type Address } from '../../adapter/support/address.js';
import { listen } from '../../adapter/support/listen.js';
import { SILENT_LOG } from '../../adapter/support/log.js';
import { BadRequest, problemJson } from '../../adapter/support/problem.js';
import { readPage } from '../http/page-file.js';
import type { Monitor } from './monitor.js';

/** Where a node serves its live page. */
export interface PageOptions {
  readonly address: Address;
  /** An HTML file to serve instead of the built page. */
  readonly file?: string;
}

export interface LiveServer {
  readonly url: string;
  close(): Promise<void>;
}

interface LiveNode {
  readonly monitor: Pick<Monitor, 'report' | 'history'>;
  /** Whether the page's port passes this request on to the API. */
  readonly isForApi: (method: string, url: string) => boolean;
  readonly api: RequestListener;
}

type Answer = readonly [status: number, type: string, body: string | Buffer];

/** The limit on connections to the page, so that they cannot use up the file descriptors that the API needs. */
const MAX_CONNECTIONS = 16;
const TOO_OPEN =
  'this page can be reached from more places than the API, so it shows none of your data: put --page on loopback, or use --access-file';
const JSON_TYPE = 'application/json';
const HEADERS = {
  'cache-control': 'no-store',
  'content-security-policy': "frame-ancestors 'none'",
  'cross-origin-resource-policy': 'same-origin',
  'x-content-type-options': 'nosniff',
};

/** @throws StartRefused */
export async function serveLivePage(
  { address, file }: PageOptions,
  {
    clientAddress,
    limits: asked,
  }: {
    readonly clientAddress: Address;
    readonly limits?: Partial<ClientLimits>;
  },
  { monitor, isForApi, api }: LiveNode,
  { tls, gate, hostGate }: Pick<Security, 'tls' | 'gate' | 'hostGate'>,
): Promise<LiveServer> {
  const html = Buffer.from(readPage('live', file));
  const showsData = mayShowData({ page: address, api: clientAddress }, gate !== undefined);

  function answer({ method = '', url = '' }: IncomingMessage, refusal?: BadRequest): Answer | 'by the API' {
    if (refusal !== undefined) return problem(refusal.status, refusal.message);
    if (isForApi(method, url)) return showsData ? 'by the API' : problem(403, TOO_OPEN);
    if (method !== 'GET' && method !== 'HEAD')
      return problem(405, 'use GET; the API is on the port for clients');
    const [path, query] = url.split('?');
    if (path === '/') return [200, 'text/html', html];
    if (path === '/history.json') {
      const afterMs = new URLSearchParams(query).get('afterMs') ?? '0';
      return /^\d{1,15}$/.test(afterMs)
        ? [200, JSON_TYPE, monitor.history.after(Number(afterMs))]
        : problem(400, 'afterMs must be the `uptimeMs` of a report');
    }
    if (path !== '/live.json')
      return problem(404, 'this port has only the page; the API is on the port for clients');
    const live = monitor.report();
    return live === undefined
      ? problem(503, 'this node is starting or stopping')
      : [200, JSON_TYPE, JSON.stringify(live)];
  }

  const limits = openLimits({ ...asked, maxConnections: MAX_CONNECTIONS }, SILENT_LOG);
  const sharedPort = createSharedPort(tls, (http2) => http2.destroy(), limits);
  const server = sharedPort.createServer((request, response) => {
    const { headers, socket } = request;
    const foreign = whyForeign(hostGate, request);
    if (foreign !== undefined) return respond(request, response, new BadRequest(foreign, 403));
    if (gate === undefined) return respond(request, response);
    const asking = { operation: 'the live page', authorization: headers.authorization, socket };
    gate.admit(asking, 'monitoring:read', (caller) =>
      respond(request, response, caller instanceof Error ? caller : undefined),
    );
  });

  function respond(request: IncomingMessage, response: ServerResponse, refusal?: BadRequest): void {
    const answered = answer(request, refusal);
    response.setTimeout(limits.settings.transferTimeoutMs);
    for (const [name, value] of Object.entries(HEADERS)) response.setHeader(name, value);
    if (answered === 'by the API') return api(request, response);
    const [status, type, body] = answered;
    if (status === 401) response.setHeader('www-authenticate', CHALLENGES);
    response.writeHead(status, { allow: 'GET, HEAD', 'content-type': `${type}; charset=utf-8` }).end(body);
  }

  const close = async (): Promise<void> => {
    server.close();
    server.closeAllConnections();
    sharedPort.close();
    limits.close();
  };
  try {
    const bound = await listen(server, address, 'the page', '--page HOST:PORT');
    return { url: `${tls === undefined ? 'http' : 'https'}://${formatAddress(bound)}/`, close };
  } catch (error) {
    await close();
    throw error;
  }
}

/** Without access control, the page must not expose the user's data to more computers than the API does. */
export function mayShowData({ page, api }: Record<'page' | 'api', Address>, hasUsers: boolean): boolean {
  return hasUsers || isLoopback(page) || page.host === api.host;
}

function problem(status: number, message: string): Answer {
  return [status, JSON_TYPE, problemJson(status, message)];
}
