/** Asks nodes how they are. */

import type { ServerStatus } from '../protocol/server-status.js';
import { exchange, openConnections, type ConnectionOptions, type Connections } from './http.js';
import { messageIn } from './rest-fields.js';
import { urlAt } from './base-url.js';

export type NodeReport =
  | { readonly endpoint: string; readonly type: 'Reached'; readonly status: ServerStatus }
  | { readonly endpoint: string; readonly type: 'Unreachable'; readonly reason: string };

/**
 * One report for each endpoint, in their order.
 *
 * @param tls how nodes behind `https:` are known, and the credentials.
 */
export async function askStatus(
  endpoints: readonly string[],
  timeoutMs: number,
  tls: ConnectionOptions = {},
): Promise<readonly NodeReport[]> {
  const connections = openConnections(tls);
  try {
    return await Promise.all(endpoints.map((endpoint) => askOne(endpoint, timeoutMs, connections)));
  } finally {
    connections.destroy();
  }
}

async function askOne(endpoint: string, timeoutMs: number, connections: Connections): Promise<NodeReport> {
  const got = await exchange({ method: 'GET', url: urlAt(endpoint, '/v1/status'), timeoutMs, connections });
  if (got.type !== 'Answered') return { endpoint, type: 'Unreachable', reason: got.reason };
  if (got.status !== 200) return { endpoint, type: 'Unreachable', reason: messageIn(got.body, got.status) };
  try {
    const status = JSON.parse(got.body) as ServerStatus;
    if (typeof status.node === 'number' && Array.isArray(status.groups))
      return { endpoint, type: 'Reached', status };
  } catch {
    // Said below.
  }
  return { endpoint, type: 'Unreachable', reason: 'what answers there is not a Wavetank node' };
}
