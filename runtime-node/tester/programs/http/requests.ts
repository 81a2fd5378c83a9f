/** Builds requests from the user's templates, and decodes answers for the properties. */

import { validateHeaderName, validateHeaderValue } from 'node:http';
import { inspect, types } from 'node:util';
import { sample } from 'fast-check';
import type { Arbitrary } from '../../../../core/machine/arbitrary.js';
import type { HttpExchange, HttpRequest } from '../../../../sim/tester/processes/clients.js';
import type { Order, Result } from './sender.js';

type Drawn<Value> = Value | Arbitrary<Value>;

/** A request. An arbitrary of fast-check can stand for any value in it, at any depth. */
interface Template {
  /** Default: `POST` with a body, and otherwise `GET`. */
  readonly method?: Drawn<string>;
  /** The path, including its query string. */
  readonly path: Drawn<string>;
  readonly headers?: Drawn<Readonly<Record<string, Drawn<string>>>>;
  /** Text and bytes are sent as they are, `URLSearchParams` as a form, and anything else as JSON. */
  readonly body?: unknown;
  /** The status of a success, or a list of them. Default: any status below 400 except redirects. */
  readonly status?: Drawn<number | readonly number[]>;
  /** Operations of the history with different keys are checked separately. */
  readonly key?: Drawn<string>;
}

/** The argument of a function that makes a request. */
export interface RequestContext {
  /** The number of the client, from 1. */
  readonly client: number;
  /** A text that no other call in the run gets. */
  readonly unique: string;
  readonly draw: <Value>(arbitrary: Arbitrary<Value>) => Value;
  /** The successful exchanges with this name, of all clients, oldest first. */
  readonly all: <Body = Readonly<Record<string, unknown>>>(name: string) => readonly HttpExchange<Body>[];
  /** Picks one of the exchanges that `all` returns. If there is none yet, the request that is being built is skipped. */
  readonly pick: <Body = Readonly<Record<string, unknown>>>(name: string) => HttpExchange<Body>;
  /** This client's newest successful exchange with this name. If there is none yet, the request that is being built is skipped. */
  readonly last: <Body = Readonly<Record<string, unknown>>>(name: string) => HttpExchange<Body>;
}

type Templates = Drawn<Template> | readonly Drawn<Template>[];

/** A request, a list that is sent in order, or a function that makes either. The function skips the request by returning nothing. */
export type RequestSource = Templates | ((context: RequestContext) => Templates | undefined);

export interface Prepared {
  readonly request: HttpRequest;
  readonly key: string;
  /** The statuses that the request declares as a success. */
  readonly expected: readonly number[] | undefined;
  readonly wire: Pick<Order, 'method' | 'path' | 'headers' | 'body'>;
  /** Receives the result. Set only for a recorded request, whose path already has its prefix. */
  readonly hear?: (result: Result) => void;
  /** For a recorded request. `isKnown` tells whether a server error of its route is no news. */
  readonly recorded?: { readonly route: string; readonly isKnown: (status: number | undefined) => boolean };
}

interface Circumstances extends Pick<RequestContext, 'client' | 'unique'> {
  /** Returns a new random integer each time. */
  readonly random: () => number;
  readonly successes: ReadonlyMap<string, readonly HttpExchange[]>;
}

const FIELDS = ['method', 'path', 'headers', 'body', 'status', 'key'];
const LEFT_OUT = new Error('there is no such exchange yet');
/** Races need requests for the same object, so half of the picks are among this many newest exchanges. */
const NEWEST = 2;

/**
 * Generates the requests of one named source. Undefined if they need an earlier answer that does not exist yet.
 *
 * @throws TypeError that says what is wrong with the request.
 */
export function drawRequests(
  name: string,
  source: RequestSource,
  circumstances: Circumstances,
): readonly Prepared[] | undefined {
  const context = contextOf(circumstances);
  try {
    const drawn = fill(typeof source === 'function' ? source(context) : source, context.draw);
    return [drawn ?? []].flat().map((each) => prepare(name, each));
  } catch (error) {
    if (error === LEFT_OUT) return undefined;
    throw error;
  }
}

function contextOf({ client, unique, random, successes }: Circumstances): RequestContext {
  function all<Body>(name: string): readonly HttpExchange<Body>[] {
    const found = successes.get(name);
    if (found !== undefined) return [...found] as HttpExchange<Body>[];
    throw new TypeError(`there is no request "${name}". There are: ${[...successes.keys()].join(', ')}`);
  }
  function needed<Value>(value: Value | undefined): Value {
    if (value === undefined) throw LEFT_OUT;
    return value;
  }
  return {
    client,
    unique,
    all,
    draw: (arbitrary) => sample(arbitrary, { seed: random(), numRuns: 1, examples: [] })[0] as never,
    pick<Body>(name: string) {
      const among = all<Body>(name).slice(random() % 2 === 0 ? 0 : -NEWEST);
      return needed(among[random() % among.length]);
    },
    last: <Body>(name: string) => needed(all<Body>(name).findLast((each) => each.client === client)),
  };
}

/**
 * Replaces each fast-check arbitrary in a value by a drawn value. It avoids `instanceof`, because a project can have its own
 * fast-check, and Jest has its own `Object`.
 */
function fill(value: unknown, draw: RequestContext['draw']): unknown {
  if (typeof value !== 'object' || value === null) return value;
  if ('generate' in value && typeof value.generate === 'function')
    return fill(draw(value as Arbitrary<unknown>), draw);
  if (Array.isArray(value)) return value.map((each) => fill(each, draw));
  if (Object.getPrototypeOf(Object.getPrototypeOf(value) ?? value) !== null) return value;
  return Object.fromEntries(Object.entries(value).map(([key, each]) => [key, fill(each, draw)]));
}

function prepare(name: string, drawn: unknown): Prepared {
  const {
    path,
    body,
    headers: givenHeaders,
    status,
    key = '',
    method: given = body === undefined ? 'GET' : 'POST',
  } = Object(drawn) as Partial<HttpRequest & { key: string; status: number | number[] }>;
  if (typeof path !== 'string' || !path.startsWith('/'))
    throw new TypeError(
      `a request needs a path that begins with "/", as in { path: '/items' }, but is ${inspect(drawn)}`,
    );
  const stray = Object.keys(drawn as object).find((field) => !FIELDS.includes(field));
  if (stray !== undefined)
    throw new TypeError(`a request has no field "${stray}". It has ${FIELDS.join(', ')}`);
  if (typeof given !== 'string' || !/^[a-z-]+$/i.test(given))
    throw new TypeError(`the method is ${inspect(given)}, but must be a word such as 'PUT'`);
  const expected = status === undefined ? undefined : [status].flat();
  if (
    expected?.length === 0 ||
    expected?.every((each) => Number.isInteger(each) && each >= 200 && each < 600) === false
  )
    throw new TypeError(
      `the status is ${inspect(status)}, but must be a number from 200 to 599, or a list of them`,
    );
  const method = given.toUpperCase();
  const headers = recordOf(givenHeaders);
  const [type, bytes] = encode(body);
  const sent: Record<string, string> =
    type === undefined ? {} : { 'content-type': type, 'content-length': String(bytes.length) };
  for (const [header, value] of Object.entries(headers ?? {})) {
    validateHeaderName(header);
    validateHeaderValue(header, value);
    sent[header.toLowerCase()] = String(value);
  }
  const escaped = path.replace(/[^!-~]+/g, (text) =>
    Buffer.from(text).toString('hex').toUpperCase().replace(/../g, '%$&'),
  );
  return {
    request: {
      name,
      method,
      path,
      ...(headers && { headers }),
      ...(body !== undefined && { body: type === FORM ? bytes.toString() : body }),
    },
    key: String(key),
    expected,
    wire: { method, path: escaped, headers: sent, body: bytes.toString('latin1') },
  };
}

/** `fetch` also takes `Headers`, a `Map` and a list of pairs. */
function recordOf(headers: unknown): HttpRequest['headers'] {
  if (headers === undefined || headers === null) return undefined;
  if (typeof headers !== 'object')
    throw new TypeError(
      `the headers are ${inspect(headers)}, but must be an object such as { accept: 'text/plain' }`,
    );
  if (!(Symbol.iterator in headers)) return headers as HttpRequest['headers'];
  const pairs = [...(headers as Iterable<unknown>)];
  if (pairs.every((pair) => Array.isArray(pair) && pair.length === 2))
    return Object.fromEntries(pairs as [string, string][]);
  throw new TypeError(
    `the headers are ${inspect(headers)}, but a list of them must have pairs of name and value`,
  );
}

const FORM = 'application/x-www-form-urlencoded';

function encode(body: unknown): readonly [type: string | undefined, bytes: Buffer] {
  if (body === undefined) return [undefined, Buffer.alloc(0)];
  if (typeof body === 'string') return ['text/plain; charset=utf-8', Buffer.from(body)];
  if (types.isUint8Array(body)) return ['application/octet-stream', Buffer.from(body)];
  if (body instanceof URLSearchParams) return [FORM, Buffer.from(body.toString())];
  if (typeof body === 'function' || Symbol.toStringTag in Object(body))
    throw new TypeError(
      `a body must be text, bytes, URLSearchParams or data for JSON, but is ${inspect(body, { depth: 0 })}`,
    );
  return ['application/json', Buffer.from(JSON.stringify(body))];
}

export function bodyOf({ headers, text }: Result): unknown {
  if (text === undefined || !/[/+]json\b/i.test(headers?.['content-type'] ?? '')) return text;
  try {
    return JSON.parse(text);
  } catch {
    // Invalid JSON is passed to the properties as text.
    return text;
  }
}
