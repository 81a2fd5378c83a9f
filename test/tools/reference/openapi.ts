/** The OpenAPI description of the REST API, from the table of endpoints and the types in `rest/`. */

import { packageVersion } from '../../../runtime-node/adapter/support/version.js';
import { accessText, documentedRoutes, INTRODUCTION, type DocumentedRoute } from './rest/documented.js';
import { describeRoutes, referenceTo, resolved, type Descriptions, type Schema } from './rest/schemas.js';

const JSON_TYPE = 'application/json';

export function openApiFile(): Promise<string> {
  const descriptions = describeRoutes();
  const routes = documentedRoutes(descriptions);
  const paths: Record<string, object> = {};
  for (const route of routes)
    paths[route.path] = {
      ...paths[route.path],
      [route.method.toLowerCase()]: operationOf(route, descriptions),
    };
  const document = {
    openapi: '3.1.0',
    info: { title: 'Wavetank', version: packageVersion(), description: INTRODUCTION.join('\n\n') },
    servers: [{ url: 'http://127.0.0.1:2070' }],
    tags: [...new Set(routes.map(({ group }) => group))].map((name) => ({ name })),
    paths,
    components: {
      schemas: descriptions.schemas,
      responses: {
        Problem: {
          description: 'The request was not understood, not allowed or not executed.',
          content: { [JSON_TYPE]: { schema: referenceTo('Problem') } },
        },
      },
      securitySchemes: {
        token: { type: 'http', scheme: 'bearer', description: 'For nodes with `--access-file`.' },
        adminKey: {
          type: 'apiKey',
          in: 'header',
          name: 'X-Kahuna-Admin-Key',
          description: 'For nodes with `--admin-api-key-file`.',
        },
      },
    },
  };
  return Promise.resolve(`${JSON.stringify(document, undefined, 1)}\n`);
}

function operationOf(route: DocumentedRoute, descriptions: Descriptions): object {
  const { method, path, endpoint, body, example, media = JSON_TYPE, answer = { type: 'string' } } = route;
  const [summary] = route.description.split(/(?<=\.) /);
  const parameters = parametersOf(route, descriptions);
  const response = (description: string, schema: Schema): object => ({
    description,
    content: { [media]: { schema } },
  });
  const failure = media === JSON_TYPE ? { anyOf: [answer, referenceTo('Problem')] } : answer;
  const adminKey = endpoint.adminKey ? [{ adminKey: [] }, { token: [], adminKey: [] }] : [];
  return {
    operationId: `${method.toLowerCase()}${path.replace(/^\/v1/, '')}`.replace(
      /\W+(\w?)/g,
      (_, first: string) => first.toUpperCase(),
    ),
    tags: [route.group],
    summary,
    description: `${route.description} Permission: ${accessText(endpoint)}.`,
    security: endpoint.access === 'open' ? [] : [{}, { token: [] }, ...adminKey],
    ...(parameters.length > 0 && { parameters }),
    ...(body && { requestBody: { required: true, content: { [JSON_TYPE]: { schema: body, example } } } }),
    responses: {
      200: response('The answer.', answer),
      ...Object.fromEntries(
        route.statuses.map((status) => [status, response('Not done; the body says why.', failure)]),
      ),
      default: { $ref: '#/components/responses/Problem' },
    },
  };
}

const IDEMPOTENCY_KEY = {
  name: 'Idempotency-Key',
  in: 'header',
  description:
    "A request that is repeated with this key takes effect once, and gets the first reply. A key lasts for the type's `idempotencyKeyMs`.",
  required: false,
  schema: { type: 'string' },
};

function parametersOf(
  { method, path, query = {} }: DocumentedRoute,
  descriptions: Descriptions,
): readonly object[] {
  const { properties = {}, required = [] } = resolved(descriptions, query);
  return [
    ...[...path.matchAll(/{(\w+)}/g)].map(([, name]) => ({
      name,
      in: 'path',
      required: true,
      schema: { type: 'string' },
    })),
    ...Object.entries(properties).map(([name, { description, ...schema }]) => ({
      name,
      in: 'query',
      description,
      required: required.includes(name),
      schema,
    })),
    ...(method === 'POST' && path.startsWith('/v1/entities/') ? [IDEMPOTENCY_KEY] : []),
  ];
}
