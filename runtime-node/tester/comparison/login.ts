/** The option `login` of `httpClients`: a real login for recorded requests whose tests had a mock. */

import { reasonOf } from '../../adapter/support/reason.js';
import type { RecordedRequest } from '../requests/format.js';
import { fillLinks, valuesOf, type Answer } from '../requests/links.js';
import { requestOf } from '../requests/read.js';
import { isRecord, listed, shown } from '../requests/text.js';

export type Headers = Readonly<Record<string, string>>;

export interface Login {
  readonly requests: readonly Omit<RecordedRequest, 'line'>[];
  /** With links to the answers of `requests`. */
  readonly headers: Headers;
}

export const MAX_LOGIN_REQUESTS = 10;
const WITHOUT_USER = 'If its user is not in the recorded tables, run `wavetank init --record --table NAME`';
const UNAUTHORIZED = 401;
const EXAMPLE =
  "{ requests: [{ path: '/login', body: { user: 'ann' } }], headers: { authorization: 'Bearer {{token}}' } }";

/** @throws TypeError that says what is wrong. */
export function readLogin(given: unknown): Login {
  const { requests = [], headers, ...strays } = isRecord(given) ? given : {};
  if (
    !Array.isArray(requests) ||
    !requests.every(isRecord) ||
    Object.keys(strays).length > 0 ||
    (requests.length === 0 && headers === undefined)
  )
    throw new TypeError(
      `httpClients: login is ${typeof given === 'function' ? 'a function' : shown(given)}, but must be like ${EXAMPLE}`,
    );
  if (requests.length > MAX_LOGIN_REQUESTS)
    throw new TypeError(`httpClients: login can have at most ${MAX_LOGIN_REQUESTS} requests`);
  const names = new Set<string>();
  const read = (place: string, fields: Readonly<Record<string, unknown>>): Login['requests'][number] => {
    try {
      const request = requestOf(fields, names);
      names.add(request.name ?? '');
      return { ...request, headers: { cookie: '{{$cookies}}', ...request.headers } };
    } catch (error) {
      throw new TypeError(`httpClients: ${place}: ${reasonOf(error)}`, { cause: error });
    }
  };
  return {
    requests: requests.map((fields, place) => read(`login.requests[${place}]`, fields)),
    headers: read('login', { path: '/', headers: headers ?? {} }).headers,
  };
}

/** The headers that the answers of a login give, or else why it has failed. An earlier request may be refused, as a second sign-up is. */
export function headersAfter(login: Login, answers: readonly Answer[]): Headers | string {
  const { headers, missing } = fillLinks({ method: 'GET', path: '/', headers: login.headers }, answers);
  const statuses = login.requests.map(
    ({ method, path }, place) => `${method} ${path} gets ${answers[place]?.status ?? 'no answer'}`,
  );
  if (answers.length > 0 && (answers.at(-1)?.status ?? Infinity) >= 400)
    return `\`login\` fails: ${statuses.join(', ')}. ${WITHOUT_USER}`;
  const fields = [...valuesOf(answers.at(-1) ?? {}).keys()].filter((place) => place.startsWith('body.'));
  if (missing.length > 0)
    return `no answer of \`login\` has a value for {{${missing[0]}}}. The last has ${listed(fields) || 'no JSON'}`;
  return Object.keys(headers).length > 0
    ? headers
    : `\`login\` sets no cookie: ${statuses.join(', ')}. Check its password, or give it \`headers\``;
}

/** A request that was recorded as unauthorized stays so. */
export function loggedIn(own: Headers, status: number | undefined, login: Headers = {}): Headers {
  return status === UNAUTHORIZED ? own : { ...own, ...login };
}
