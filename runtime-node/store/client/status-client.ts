/** Fetches the status of nodes. */

import type { ServerStatus } from '../protocol/server-status.js';
import type { ConnectionOptions } from '../../service/client/http.js';
import { requestNode, type AdminResponse, type Judgement } from './admin-request.js';

export type NodeReport =
  | { readonly endpoint: string; readonly type: 'Reached'; readonly status: ServerStatus }
  | { readonly endpoint: string; readonly type: 'Unreachable'; readonly reason: string };

/**
 * One report for each endpoint, in their order.
 *
 * @param tls the TLS options for `https:` endpoints, and the credentials.
 */
export async function askStatus(
  endpoints: readonly string[],
  timeoutMs: number,
  tls: ConnectionOptions = {},
): Promise<readonly NodeReport[]> {
  return Promise.all(
    endpoints.map(async (endpoint): Promise<NodeReport> => {
      const result = await requestNode(
        endpoint,
        { timeoutMs, connections: tls },
        { method: 'GET', path: '/v1/status', judge },
      );
      return result.type === 'Answered'
        ? { endpoint, type: 'Reached', status: result.answer }
        : { endpoint, type: 'Unreachable', reason: result.reason };
    }),
  );
}

function judge({ status, fields }: AdminResponse): Judgement<ServerStatus> {
  if (status === 404)
    return {
      reason: 'this server has no status. For a machine of your own, ask /readyz',
    };
  if (status !== 200) return {};
  if (typeof fields?.['node'] === 'number' && Array.isArray(fields['groups']))
    return { answer: fields as unknown as ServerStatus };
  return { reason: 'the server is not a Wavetank node' };
}
