/** Joins the descriptions of the routes with the table of endpoints. */

import { OPERATIONS } from '../../../../core/operations/operation-table.js';
import type { Endpoint } from '../../../../runtime-node/store/endpoints/endpoint.js';
import { ENDPOINTS } from '../../../../runtime-node/store/endpoints/table.js';
import type { Descriptions, RouteDescription } from './schemas.js';

export interface DocumentedRoute extends RouteDescription {
  readonly method: string;
  /** With parameters in braces. */
  readonly path: string;
  readonly endpoint: Endpoint;
}

export const INTRODUCTION = [
  'A request has a JSON body and the header `content-type: application/json`. Bytes are base64 with padding.',
  'A misspelt field gets status 400, and so does a condition or an option that the route does not take. Other unknown fields are ignored, because newer clients of Kahuna send some.',
  'The routes for keys, locks, sequences, holds and transactions ignore the case of names, and take numbers as strings too. ' +
    'They answer HTTP 200 with a result code in `type`, also for a refusal. A request that cannot be read or is not allowed gets another status, ' +
    'and the fields `error` and `message`.',
];

/** @throws Error unless exactly the routes of the table are described. */
export function documentedRoutes({ routes }: Descriptions): readonly DocumentedRoute[] {
  const missing = Object.keys(ENDPOINTS).filter((name) => !routes.some(({ route }) => route === name));
  if (missing.length > 0)
    throw new Error(`describe ${missing.join(', ')} in test/tools/reference/rest/routes.ts`);
  return routes.map((description) => {
    const endpoint = ENDPOINTS[description.route as keyof typeof ENDPOINTS];
    if (endpoint === undefined) throw new Error(`${description.route} is described, but it is no endpoint`);
    const [method = '', path = ''] = description.route.split(' ');
    return { ...description, method, path: path.replace('*', ':id').replace(/:(\w+)/g, '{$1}'), endpoint };
  });
}

/** The permission of an endpoint, in Markdown. */
export function accessText({
  access,
  adminKey,
  operation,
}: Pick<Endpoint, 'access' | 'adminKey' | 'operation'>): string {
  if (access === 'open') return 'none';
  if (access === 'user') return 'any user';
  if (access !== 'data') return `\`${access}\`${adminKey ? ' and the admin key' : ''}`;
  return operation === undefined
    ? 'checked for each name that the request uses'
    : `\`${OPERATIONS[operation].permission}\``;
}
