/** The routes of an `httpService`, such as `GET /charges/:id`. */

import { METHODS } from 'node:http';

export interface Route {
  /** Undefined if the route matches every method. */
  readonly method: string | undefined;
  /** The parts of the path between its slashes. */
  readonly parts: readonly string[];
  /** The route ends with `*`, so more parts may follow. */
  readonly isOpen: boolean;
}

/** Returns a description of the problem if the text is not a valid route. */
export function parseRoute(text: string): Route | string {
  const [, method, path] = /^\s*(?:([a-z-]+)\s+)?(\*|\/[^\s?#]*)\s*$/i.exec(text) ?? [];
  if (path === undefined)
    return 'a route is a method and a path, such as "POST /charges", without a host or a query';
  if (method !== undefined && !METHODS.includes(method.toUpperCase()))
    return `${method} is no method of HTTP. Leave it out to take every method`;
  const all = partsOf(path);
  const isOpen = all.at(-1) === '*';
  const parts = isOpen ? all.slice(0, -1) : all;
  if (parts.some((part) => /[*{}]|^:$/.test(part)))
    return 'write ":name" for one part of the path, and "*" as its last part for all the rest';
  return { method: method?.toUpperCase(), parts, isOpen };
}

/** The named parts of the path; undefined if the route does not match. */
export function matchRoute(route: Route, method: string, path: string): Record<string, string> | undefined {
  const given = partsOf(path);
  const { parts, isOpen } = route;
  if ((route.method ?? method) !== method || given.length < parts.length) return undefined;
  if (!isOpen && given.length > parts.length) return undefined;
  if (parts.some((part, i) => !part.startsWith(':') && decoded(part) !== decoded(given[i] ?? '')))
    return undefined;
  return Object.fromEntries(
    parts.flatMap((part, i) => (part.startsWith(':') ? [[part.slice(1), decoded(given[i] ?? '')]] : [])),
  );
}

/** Whether the first route matches every request that the second does. */
export function covers(first: Route, second: Route): boolean {
  const fits = (part: string, i: number): boolean => part.startsWith(':') || part === second.parts[i];
  const more = second.parts.length - first.parts.length;
  const hasLength = first.isOpen ? more >= 0 : more === 0 && !second.isOpen;
  return (first.method ?? second.method) === second.method && hasLength && first.parts.every(fits);
}

function partsOf(path: string): readonly string[] {
  return path.split('/').filter((part) => part !== '');
}

function decoded(part: string): string {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;
  }
}
