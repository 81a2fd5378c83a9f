/** Turns the calls of a test run into the answers of outside services. */

import { withoutIds } from '../../comparison/routes.js';
import { problemWithAnswer } from '../../programs/outside/answers.js';
import { parseRoute } from '../../programs/outside/routes.js';
import { decoded } from '../exchanges.js';
import { MAX_DEPTH, type OutsideLine } from '../format.js';
import { parsed } from '../links.js';
import { isWithinDepth } from '../read.js';
import { listed } from '../text.js';
import { FIRST_FREE_PORT, LOCAL_HOST, type CallEvent, type Event, type Variables } from './events.js';

export interface Outside {
  readonly lines: readonly OutsideLine[];
  /** The answers to the calls of one request that differ from those lines. */
  readonly answersTo: (calls: readonly CallEvent[]) => readonly OutsideLine[];
  /** The environment variables that held the addresses of mock servers, with the simulated hosts' addresses as their new values. */
  readonly addresses: Variables;
  /** The servers on this computer that the tests have called, but that were not recorded. */
  readonly unrecorded: readonly string[];
  readonly notes: readonly string[];
}

export const MAX_ANSWERS = { hosts: 20, perRoute: 20 };
const KEPT_HEADERS = ['content-type', 'location'];

/** @param servicePorts the ports on which the service itself has listened. */
export function outsideOf(
  threads: readonly (readonly Event[])[],
  servicePorts: ReadonlySet<number | undefined>,
): Outside {
  const events = threads.flat();
  const resolved = new Set(events.flatMap((event) => (event.type === 'lookup' ? event.host : [])));
  const recordedPorts = new Set(
    events.flatMap((event) => (event.type === 'request' ? (event.port ?? []) : [])),
  );
  // A job calls its mock while no request is open. But a server of which nothing else is known may be the service itself.
  const knownPorts = new Set([
    ...recordedPorts,
    ...events.flatMap((event) =>
      event.type === 'call' && event.isInside && LOCAL_HOST.test(new URL(event.url).hostname)
        ? portOf(event.url)
        : [],
    ),
  ]);
  const [unrecorded, lost] = [new Set<string>(), new Set<string>()];
  const addresses: Record<string, string> = {};
  const lines = new Map<CallEvent, OutsideLine>();
  let variables: Variables = {};

  /**
   * The simulated host for a mock server on this local port. Undefined if no variable holds the address and the port is not a
   * fixed one, so that the simulated service could not find it.
   */
  function localPlace(port: number): Pick<OutsideLine, 'outside' | 'port'> | undefined {
    const address = new RegExp(String.raw`^https?://(?:localhost|127\.0\.0\.1|\[::1\]):${port}(?=/|$)`);
    const found = Object.entries(variables).filter(([, value]) => address.test(value));
    if (found[0] === undefined) return port < FIRST_FREE_PORT ? { outside: `localhost-${port}` } : undefined;
    const words = found[0][0].toLowerCase().match(/[a-z][a-z\d]*/g) ?? [];
    const outside = [...words.filter((word) => !/^(?:ur[li]|base|endpoint|api)$/.test(word)), 'api'].join(
      '-',
    );
    for (const [name, value] of found) addresses[name] = value.replace(address, `http://${outside}`);
    return { outside };
  }

  for (const event of events) {
    if (event.type === 'variables') variables = event.values;
    if (event.type !== 'call') continue;
    const { host, hostname, port: given } = new URL(event.url);
    const [port, isLocal] = [portOf(event.url), LOCAL_HOST.test(hostname)];
    if (isLocal && !event.isInside && !recordedPorts.has(port)) unrecorded.add(host);
    if (isLocal && (!knownPorts.has(port) || servicePorts.has(port))) continue;
    const isMocked = /^[a-z][a-z\d.-]*$/.test(hostname) && !resolved.has(hostname);
    const answer = answerOf(event);
    const place =
      answer &&
      (isLocal
        ? localPlace(port)
        : isMocked
          ? { outside: hostname, ...(given !== '' && { port }) }
          : undefined);
    if (answer !== undefined && place !== undefined) lines.set(event, { ...place, ...answer });
    else if (answer !== undefined) lost.add(isLocal ? 'a mock server whose address is in no variable' : host);
  }
  const hosts = [...new Set([...lines.values()].map(({ outside }) => outside))].sort();
  const others = [...lost, ...hosts.splice(MAX_ANSWERS.hosts)];
  const chosen = (all: readonly OutsideLine[]): readonly OutsideLine[] =>
    hosts.flatMap((host) => routesOf(all.filter(({ outside }) => outside === host)));
  const usual = chosen([...lines.values()]);
  const usualTexts = new Set(usual.map((line) => JSON.stringify(line)));
  return {
    lines: usual,
    answersTo(calls) {
      const own = chosen(calls.flatMap((call) => lines.get(call) ?? []));
      const unusual = own
        .filter((line) => !usualTexts.has(JSON.stringify(line)))
        .map(({ route }) => withoutIds(route));
      // A route with an id would hide the usual answers for single ids.
      return own.filter(({ route }) => unusual.includes(withoutIds(route)));
    },
    addresses,
    unrecorded: [...unrecorded].sort(),
    notes:
      others.length === 0
        ? []
        : [
            `the answers of these servers are not recorded. If the service needs one, give it an httpService: ${listed(others)}`,
          ],
  };
}

function portOf(url: string): number {
  const { port, protocol } = new URL(url);
  return Number(port || (protocol === 'https:' ? 443 : 80));
}

function answerOf({ method, url, answer }: CallEvent): Omit<OutsideLine, 'outside' | 'port'> | undefined {
  if (answer === undefined) return undefined;
  const path = new URL(url).pathname
    .replace(/\/+/g, '/')
    .replace(/(?<=.)\/$/, '')
    .replace(/\*|(?<=\/):/g, (mark) => (mark === '*' ? '%2A' : '%3A'));
  const text = decoded({ ...answer, body: Buffer.from(answer.base64, 'base64') }) ?? '';
  const data = parsed(text);
  // JSON is stored as data only if serializing it gives the same text. Otherwise it stays text, because it may have numbers that
  // JavaScript rounds.
  const isData =
    typeof data === 'object' &&
    data !== null &&
    isWithinDepth(data, MAX_DEPTH) &&
    JSON.stringify(data) === text;
  const headers = KEPT_HEADERS.flatMap((name) => {
    const [value = ''] = answer.headers[name] ?? [];
    return value === '' || (isData && value.startsWith('application/json')) ? [] : [[name, value] as const];
  });
  const kept = {
    status: answer.status,
    ...(headers.length > 0 && { headers: Object.fromEntries(headers) }),
    ...(text !== '' && { body: isData ? data : text }),
  };
  const route = `${method} ${path}`;
  return typeof parseRoute(route) === 'string' || problemWithAnswer(kept) !== undefined
    ? undefined
    : { route, ...kept };
}

/**
 * Chooses the answer for each path of an outside service. Tests also make their mocks fail, so the first successful answer is
 * preferred. It also serves requests to the same route with other ids.
 */
function routesOf(all: readonly OutsideLine[]): readonly OutsideLine[] {
  const hasFailed = ({ status = 200 }: OutsideLine): number => Number(status >= 400);
  const groups = new Map<string, Map<string, OutsideLine>>();
  for (const line of all.toSorted((a, b) => hasFailed(a) - hasFailed(b))) {
    const group = groups.get(withoutIds(line.route)) ?? new Map<string, OutsideLine>();
    groups.set(withoutIds(line.route), group);
    if (!group.has(line.route) && group.size < MAX_ANSWERS.perRoute) group.set(line.route, line);
  }
  const ids = ({ route }: OutsideLine): number => route.split('/:').length;
  return [...groups]
    .flatMap(([route, group]) => {
      const [first, ...others] = [...group.values()] as [OutsideLine, ...OutsideLine[]];
      return [...others, { ...first, route }];
    })
    .sort((a, b) => ids(a) - ids(b));
}
