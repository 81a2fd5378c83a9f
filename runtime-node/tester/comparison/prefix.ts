/** The option `prefix` of `httpClients`: the start of the paths that the service has, and its tests had not. */

import { suggest } from '../../../sim/scenario/shape.js';
import type { RequestFile, RequestLine } from '../requests/format.js';
import { routeOf } from './routes.js';

/** One prefix, or one for each recorded route. `*` stands for all other routes. */
export type Prefix = string | Readonly<Record<string, string>>;

export const isPrefix = (value: unknown): boolean =>
  typeof value === 'string' && /^(?:\/[^\s/?#{}]+)*$/.test(value);

/** A path that has the prefix keeps its form. So does one that begins with a link, which the service has handed out. */
export function prefixed<Request extends Pick<RequestLine, 'path' | 'route'>>(
  request: Request,
  prefix: string,
): Request {
  const { path, route } = request;
  if (!path.startsWith('/') || `${path.replace(/\?.*/s, '')}/`.startsWith(`${prefix}/`)) return request;
  const joined = (rest: string): string => prefix + rest.replace(/^\/(?=\?|$)/, '');
  return { ...request, path: joined(path), ...(route !== undefined && { route: joined(route) }) };
}

/** @throws TypeError if a route of `prefix` is not in the file. */
export function withPrefix(file: RequestFile, prefix: Prefix = ''): RequestFile {
  const byRoute = typeof prefix === 'string' ? { '*': prefix } : prefix;
  const routes = [...new Set(file.sequences.flatMap(({ requests }) => requests.map(routeOf)))];
  const stray = Object.keys(byRoute).find((route) => route !== '*' && !routes.includes(route));
  if (stray !== undefined)
    throw new TypeError(
      `httpClients: prefix names "${stray}", but no recorded request has that route. ${suggest(stray, routes)}`,
    );
  return {
    ...file,
    sequences: file.sequences.map(({ name, requests }) => ({
      name,
      requests: requests.map((request) => prefixed(request, byRoute[routeOf(request)] ?? byRoute['*'] ?? '')),
    })),
  };
}
