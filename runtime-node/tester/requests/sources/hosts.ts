/** Decides which host is the service under test, if an imported file has requests to several hosts. */

import type { Notes } from './document.js';

interface Addressed {
  readonly host: string;
  readonly method: string;
}

const LOCAL = /^(?:localhost|127\.0\.0\.1|0\.0\.0\.0|\[::1\])(?=:|$)/;

/**
 * Keeps only the requests to the service. Unless `chosen` names it, the service is the host with the most requests other than
 * GET. Such requests to localhost weigh far more, because a browser also posts to analytics services. A request without a host is
 * always kept.
 */
export function ofService<Request extends Addressed>(
  requests: readonly Request[],
  chosen: string | undefined,
  notes: Notes,
): readonly Request[] {
  const nameOf = (host: string): string => host.toLowerCase().replace(LOCAL, 'localhost');
  const scores = new Map<string, number>();
  for (const { host, method } of requests.filter((each) => each.host !== '')) {
    const weight = method === 'GET' ? 1e-6 : LOCAL.test(host) ? 1e6 : 1;
    scores.set(nameOf(host), (scores.get(nameOf(host)) ?? 0) + weight);
  }
  const service = nameOf(chosen ?? [...scores].sort(([, a], [, b]) => b - a)[0]?.[0] ?? '');
  return requests.filter(({ host }) => {
    if (host === '' || nameOf(host) === service) return true;
    notes.add(`took ${service} as the service (--host chooses another), and left out the requests to`, host);
    return false;
  });
}
