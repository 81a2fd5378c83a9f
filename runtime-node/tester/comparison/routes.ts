/** Derives a route name, such as `GET /users/:id`, from a request. The comparison groups requests by that name. */

import type { RecordedRequest } from '../requests/format.js';

const LINK = /\{\{(?:"(?:[^"\\]|\\.)*"|[^{}"])*\}\}/g;
const ID = /^(?:.*\0.*|\d+|(?=.*\d)[\w-]{8,}|[\w-]{20,}|.{32,}|.*(?:@|%40).*)$/;
const GRAPHQL = /^\s*(?:(?:query|mutation)\b[^{]*)?\{\s*(?:\w+\s*:\s*)?(\w+)/;

/** A path without its query, and with `:id` for each part that looks like a value. */
export function withoutIds(path: string): string {
  const [plain = ''] = path.replace(LINK, '\0').split('?', 1);
  return plain
    .split('/')
    .map((part) => (ID.test(part) && !/^[a-z]+(?:[_-][a-z]+)*$/.test(part) ? ':id' : part))
    .join('/');
}

/** The route name of a request. All GraphQL requests share one path, so their names also include the first field of the query. */
export function routeOf({ method, path, route, body }: RecordedRequest): string {
  const query: unknown = Reflect.get(Object(body) as object, 'query');
  const field = typeof query === 'string' ? GRAPHQL.exec(query)?.[1] : undefined;
  return `${method} ${route ?? withoutIds(path)}${field === undefined ? '' : ` ${field}`}`;
}
