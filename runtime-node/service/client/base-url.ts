/** Builds URLs from the base URL of a node. Behind a proxy, the base URL may have a path, such as `https://gateway/staging/`. */

/** @param path begins with a slash. */
export function urlAt(base: string, path: string): URL {
  const url = new URL(path, base);
  // Most base URLs have no path, and then one parse is enough.
  if (/^[^/]*\/\/[^/]*\/?$/.test(base)) return url;
  url.pathname = pathOf(new URL(base)) + url.pathname;
  return url;
}

/** The URL without credentials, query string and trailing slash. */
export function baseOf(url: URL): string {
  return url.origin + pathOf(url);
}

function pathOf({ pathname }: URL): string {
  return pathname.replace(/\/+$/, '');
}

/** @throws TypeError for no endpoint, or one that is no URL. */
export function checkEndpoints(endpoints: readonly string[]): void {
  if (endpoints.length === 0) throw new TypeError('endpoints: at least one base URL is needed');
  for (const endpoint of endpoints) checkEndpoint(endpoint);
}

function checkEndpoint(endpoint: string): void {
  const isKnown = URL.canParse(endpoint) && /^https?:$/.test(new URL(endpoint).protocol);
  if (isKnown) return;
  throw new TypeError(`endpoints: ${JSON.stringify(endpoint)} is no base URL such as http://127.0.0.1:2070`);
}
