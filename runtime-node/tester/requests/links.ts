/**
 * Links put values of earlier answers into a request. A link is `{{…}}` with alternatives, separated by `|`. The first that has a value wins:
 *
 * - `login.body.user.token`, `login.headers.location`, `login.cookies.sid`: a value in the answer to the request named `login`;
 * - `page.body._csrf`, `page.headers.location.2`, `page.cookies.sid.decoded`: a part of such a value (`embedded-values.ts`);
 * - `articleSlug`: the newest value whose field has this name, or whose last two fields have it (`article.slug`);
 * - `$cookies`: all cookies that the earlier answers have set;
 * - `"text"` or `7`: this value. So `{{"{{"}}` stands for two braces.
 */

import { cookieOf, keepCookies } from '../programs/http/answers.js';
import { embeddedValues } from './embedded-values.js';
import type { Part, RequestLine } from './format.js';
import { isRecord, shown } from './text.js';

/** The answer to an earlier request of the same sequence. */
export interface Answer {
  /** The `name` of the request that got this answer. */
  readonly name?: string | undefined;
  readonly status?: number | undefined;
  /** The headers of the answer, with names in lower case. */
  readonly headers?: Readonly<Record<string, string | readonly string[] | undefined>> | undefined;
  readonly text?: string | undefined;
}

/** A request as it is sent. */
interface FilledRequest {
  readonly method: string;
  /** The path, URL-encoded. */
  readonly path: string;
  /** The headers, including `content-type` and `content-length` if there is a body. */
  readonly headers: Readonly<Record<string, string>>;
  /** The body in Latin-1, with one character for each byte. */
  readonly body: string;
  /** The links without any value. The request has the word `unknown` in their place. */
  readonly missing: readonly string[];
}

export type Value = string | number | boolean;
type Request = Pick<RequestLine, 'path' | 'headers' | 'body' | 'form' | 'parts' | 'base64'> & {
  readonly method: string;
};

export const REQUEST_NAME = /^[A-Za-z_][\w-]*$/;
const LITERAL = String.raw`"(?:[ !#-[\]-\u{10ffff}]|\\["\\/bfnrt]|\\u[\da-fA-F]{4})*"|-?(?:0|[1-9]\d*)(?:\.\d+)?`;
const ALTERNATIVE = String.raw`${LITERAL}|\$cookies|[A-Za-z_][\w-]*(?:\.(?:body|headers|cookies)(?:\.[^\s.|{}"]+)*)?`;
const ALTERNATIVES = new RegExp(ALTERNATIVE, 'gu');
/** Matches `{{`. If the capture group does not match, the braces do not begin a link. */
const LINK = new RegExp(String.raw`\{\{(?!\{)(?:((?:${ALTERNATIVE})(?:\|(?:${ALTERNATIVE}))*)\}\})?`, 'gu');
const MAX_VALUES = 2_000;
const FORM = 'application/x-www-form-urlencoded';
const BOUNDARY = 'wavetank-part-5f3a9c1e7b';

const valuesByAnswer = new WeakMap<Answer, ReadonlyMap<string, Value>>();

/**
 * Replaces the links (`{{…}}`) of a request with values from `answers`, the earlier answers of its sequence, oldest first.
 * Without answers, a recorded request gets its recorded values, which match its recorded `tables`.
 *
 * @throws Error for a malformed link. A request from `readRequestFile` has none.
 */
export function fillLinks(request: Request, answers: readonly Answer[]): FilledRequest {
  const missing = new Set<string>();
  const sent = encode(request, (link) => {
    for (const alternative of link.match(ALTERNATIVES) ?? []) {
      const value = find(alternative, answers);
      if (value !== undefined) return value;
    }
    missing.add(link);
    return 'unknown';
  });
  return { ...sent, missing: [...missing] };
}

/** The names of requests that the links refer to. @throws Error for a malformed link. */
export function namesInLinks(request: Request): readonly string[] {
  const names: string[] = [];
  encode(request, (link) => {
    for (const alternative of link.match(ALTERNATIVES) ?? [])
      names.push(...(/^[A-Za-z_][\w-]*(?=\.)/.exec(alternative) ?? []));
    return '';
  });
  return names;
}

export { withoutLinks } from '../../adapter/support/private/without-links.js';

/** The values of an answer by their place, such as `body.user.id`, `headers.location` and `cookies.sid`. */
export function valuesOf(answer: Answer): ReadonlyMap<string, Value> {
  const known = valuesByAnswer.get(answer);
  if (known !== undefined) return known;
  const values = new Map<string, Value>();
  for (const [name, value = []] of Object.entries(answer.headers ?? {}))
    if (name !== 'set-cookie') values.set(`headers.${name}`, [value].flat().join(', '));
    else
      for (const [cookie, content] of [value].flat().map(cookieOf))
        if (cookie !== '') values.set(`cookies.${cookie}`, content);
  // The walk is breadth first, so that `MAX_VALUES` drops the most deeply nested values.
  const queue: [string, unknown][] = [['body', parsed(answer.text)]];
  for (const [place, value] of queue) {
    if (typeof value === 'string' || typeof value === 'number' || typeof value === 'boolean')
      values.set(place, value);
    else if (typeof value === 'object' && value !== null)
      for (const [field, each] of Object.entries(value).slice(0, Math.max(0, MAX_VALUES - queue.length)))
        queue.push([`${place}.${field}`, each]);
  }
  valuesByAnswer.set(answer, values);
  return values;
}

/** The data of a JSON text. Any other text stays as it is. */
export function parsed(text: string | undefined): unknown {
  try {
    return JSON.parse(text ?? '');
  } catch {
    return text;
  }
}

function find(alternative: string, answers: readonly Answer[]): Value | undefined {
  if (/^["\d-]/.test(alternative)) return JSON.parse(alternative) as Value;
  if (alternative === '$cookies') return cookiesOf(answers);
  const [name = '', ...fields] = alternative.split('.');
  for (const answer of answers.toReversed()) {
    if (fields.length > 0 ? answer.name !== name : (answer.status ?? 200) >= 400) continue;
    const value =
      fields.length > 0 ? valueAt(fields.join('.'), valuesOf(answer)) : named(name, valuesOf(answer));
    if (value !== undefined) return value;
  }
  return undefined;
}

function valueAt(place: string, values: ReadonlyMap<string, Value>): Value | undefined {
  return values.get(place) ?? embeddedValues(values).get(place);
}

/** Finds the least nested value with this name. Case, punctuation, list indexes and a plural do not matter. */
function named(name: string, values: ReadonlyMap<string, Value>): Value | undefined {
  const plain = (text: string): string => text.toLowerCase().replace(/[^a-z\d]/g, '');
  const wanted = plain(name);
  const inOrder = [...values].sort(([a], [b]) => Number(b.startsWith('body')) - Number(a.startsWith('body')));
  return inOrder.find(([place, value]) => {
    const [last = '', owner = ''] = place
      .split('.')
      .slice(1)
      .filter((field) => !/^\d+$/.test(field))
      .map(plain)
      .reverse();
    return value !== '' && [last, owner + last, owner.replace(/s$/, '') + last].includes(wanted);
  })?.[1];
}

function cookiesOf(answers: readonly Answer[]): string {
  const jar = new Map<string, string>();
  for (const { headers } of answers) keepCookies(jar, [headers?.['set-cookie'] ?? []].flat());
  return [...jar.values()].join('; ');
}

function encode(request: Request, valueOf: (link: string) => Value): Omit<FilledRequest, 'missing'> {
  const fill = (text: string, escape: (value: string, at: number) => string = String): string =>
    text.replace(LINK, (_, link: string | undefined, at: number) => {
      if (link !== undefined) return escape(String(valueOf(link)), at);
      throw new Error(
        `${shown(text.slice(at))} is no link. Write one like {{login.body.token}} or {{token}}, or {{"{{"}} for two braces`,
      );
    });
  const fillJson = (value: unknown): unknown => {
    if (Array.isArray(value)) return value.map(fillJson);
    if (isRecord(value))
      return Object.fromEntries(Object.entries(value).map(([name, each]) => [name, fillJson(each)]));
    if (typeof value !== 'string') return value;
    // If the whole string is one link, the value keeps its JSON type: a number stays a number.
    const [first] = value.matchAll(LINK);
    return first?.[0] === value && first[1] !== undefined ? valueOf(first[1]) : fill(value);
  };
  const headers = new Map(
    Object.entries(request.headers ?? {})
      .map(([name, value]) => [name, fill(value).replace(/[^\t -~\x80-\xff]+/g, percent)] as const)
      .filter(
        ([name, value]) =>
          !/^(?:content-length|transfer-encoding)$/.test(name) && (name !== 'cookie' || value !== ''),
      ),
  );
  const { body, form, parts, base64 } = request;
  const given = headers.get('content-type') ?? '';
  let content: readonly [type: string, bytes: Buffer] | undefined;
  if (base64 !== undefined) content = ['application/octet-stream', Buffer.from(base64, 'base64')];
  else if (form !== undefined) {
    const pairs = Object.entries(form).map(([name, value]): [string, string] => [name, fill(value)]);
    content = [FORM, Buffer.from(new URLSearchParams(pairs).toString())];
  } else if (parts !== undefined) {
    headers.delete('content-type');
    content = [`multipart/form-data; boundary=${BOUNDARY}`, multipart(parts, fill)];
  } else if (typeof body === 'string') {
    const escape = /[/+]json\b/i.test(given)
      ? (value: string) => JSON.stringify(value).slice(1, -1)
      : given.startsWith(FORM)
        ? component
        : String;
    content = ['text/plain; charset=utf-8', Buffer.from(fill(body, escape))];
  } else if (body !== undefined) content = ['application/json', Buffer.from(JSON.stringify(fillJson(body)))];
  if (content !== undefined)
    headers
      .set('content-type', headers.get('content-type') ?? content[0])
      .set('content-length', String(content[1].length));
  // A link at the start of the path holds a whole path or URL, such as a `location` header. So it is not escaped, and only loses
  // its origin.
  const path = fill(request.path, (value, at) =>
    at === 0 ? value.replace(/^https?:\/\/[^/]*/, '') : component(value),
  );
  return {
    method: request.method,
    path: path.replace(/^(?!\/)/, '/').replace(/[^!-~]+/g, percent),
    headers: Object.fromEntries(headers),
    body: content?.[1].toString('latin1') ?? '',
  };
}

function component(value: string): string {
  return value.replace(/[^\w.!~*'(){}-]+/g, percent);
}

function percent(text: string): string {
  return Buffer.from(text).toString('hex').toUpperCase().replace(/../g, '%$&');
}

function multipart(parts: readonly Part[], fill: (text: string) => string): Buffer {
  const quoted = (text: string): string => `"${text.replace(/["\r\n]/g, percent)}"`;
  const pieces = parts.flatMap(({ name, value = '', base64, filename, type }) => [
    `--${BOUNDARY}\r\nContent-Disposition: form-data; name=${quoted(name)}`,
    filename === undefined ? '' : `; filename=${quoted(filename)}`,
    type === undefined ? '' : `\r\nContent-Type: ${type}`,
    '\r\n\r\n',
    base64 === undefined ? fill(value) : Buffer.from(base64, 'base64'),
    '\r\n',
  ]);
  return Buffer.concat(
    [...pieces, `--${BOUNDARY}--\r\n`].map((piece) =>
      typeof piece === 'string' ? Buffer.from(piece) : piece,
    ),
  );
}
