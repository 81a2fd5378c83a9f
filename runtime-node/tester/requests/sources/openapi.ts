/**
 * Makes a request for each operation of an OpenAPI document, from 2.0 to 3.1. An id or a token is taken from the field of that
 * name in an earlier answer.
 */

import type { Part, RequestLine } from '../format.js';
import { withoutLinks } from '../links.js';
import { isRecord } from '../text.js';
import type { Converted, Item, Notes } from './document.js';
import { withGivenValues } from './given-values.js';
import { addedFields, withField, type FieldPath } from './optional-fields.js';
import type { Follow } from './references.js';
import { credentialFor, SAMPLE_FILE } from './samples.js';
import { FILE, fromExample, linkTo, sampleOf, type SampleOptions } from './schema-sample.js';
import type { Variables } from './variables.js';

type Body = Pick<RequestLine, 'body' | 'form' | 'parts'> & { readonly type?: string };

interface Operation {
  readonly pattern: string;
  readonly method: string;
  readonly item: Item;
  readonly parameters: readonly Item[];
  readonly prefix: string;
  /**
   * Set if this entry repeats an operation with one optional field added. `mark` is a number that goes into its sample strings,
   * to make them unique.
   */
  readonly extra?: { readonly field: FieldPath; readonly mark: number };
}

const METHODS = /^(?:get|post|put|patch|delete|head|options|trace)$/;
const FORM = 'application/x-www-form-urlencoded';
/** Bounds for the result of `rankOf`. A rank up to `login` is a sign-up or a login. A rank of `last` or more is a deletion or a logout. */
const RANK = { login: 1, last: 500 };
/**
 * Limits on the repeats for optional fields. `requests` is the most that the comparison sends of one sequence; `optionalFields`
 * is per operation.
 */
const MOST = { requests: 200, optionalFields: 10 };
const TOKEN = '{{accessToken|token|jwt}}';
/** Generators list these as parameters, often as optional ones, in place of a security scheme. */
const LOGIN_HEADER = /^(?:authorization|(?:x-)?(?:access-|auth-)?token)$/i;

export function readOpenApi(document: Item, follow: Follow, variables: Variables): Converted {
  const { notes } = variables;
  const version = document.at(document.at('openapi').exists ? 'openapi' : 'swagger');
  if (!/^[23](?:\.|$)/.test(version.text()))
    version.fail(`the version is ${version.text()}, but must be from 2.0 to 3.1`);
  const operations = document
    .at('paths')
    .fields()
    .flatMap(([pattern, given]) => {
      if (pattern.startsWith('x-')) return [];
      if (!pattern.startsWith('/')) given.fail(`the path "${pattern}" must begin with "/"`);
      const path = follow(given);
      return path.fields().flatMap(([method, item]): Operation[] => {
        if (!METHODS.test(method)) return [];
        const parameters = [path, item].flatMap((each) => each.at('parameters').list().map(follow));
        return [
          {
            pattern,
            method: method.toUpperCase(),
            item,
            parameters,
            prefix: prefixOf([item, path, document]),
          },
        ];
      });
    });
  for (const [name] of document.at('webhooks').fields())
    notes.add('left out the webhooks, which the service sends', name);
  const sorted = operations.toSorted((a, b) => rankOf(a) - rankOf(b));
  const extras = withOptionalFields(sorted, follow, notes);
  const isLast = (operation: Operation): boolean => rankOf(operation) >= RANK.last;
  const makers = new Map<string, string>();
  return {
    requests: [...sorted.filter((each) => !isLast(each)), ...extras, ...sorted.filter(isLast)].map(
      (operation, place) => {
        const request = { name: `r${place + 1}`, ...requestOf(operation, makers, document, follow, notes) };
        if (operation.method === 'POST' && operation.extra === undefined)
          makers.set((operation.prefix + operation.pattern).replace(/\/?$/, '/'), request.name);
        return { request: withGivenValues(request, variables), fail: operation.item.fail };
      },
    ),
  };
}

/** Repeats an operation for each optional field of its body. A sign-up or login is not repeated, because later requests would take its token. */
function withOptionalFields(all: readonly Operation[], follow: Follow, notes: Notes): readonly Operation[] {
  const fields = all
    .filter((each) => each.method !== 'GET' && rankOf(each) > RANK.login && rankOf(each) < RANK.last)
    .flatMap((operation) => {
      const { schema, plain } = contentOf(operation, follow);
      const full = schema?.exists === true ? sampleOf(schema, '', follow, { isFull: true }) : undefined;
      return addedFields(plain({}), full).map((field, turn) => ({ operation, field, turn }));
    })
    .sort((a, b) => a.turn - b.turn);
  const kept = fields
    .filter(({ turn }) => turn < MOST.optionalFields)
    .slice(0, Math.max(0, MOST.requests - all.length));
  for (const { operation, field } of fields.slice(kept.length))
    notes.add(
      'there are too many optional fields, so no request has these',
      `${field.join('.')} of ${operation.method} ${operation.pattern}`,
    );
  return kept.map(({ operation, field }, place) => ({ ...operation, extra: { field, mark: place + 2 } }));
}

function prefixOf(levels: readonly Item[]): string {
  const servers = levels.map((level) => level.at('servers').list()).find((list) => list.length > 0) ?? [];
  const server = servers.find((each) => /localhost|127\.0\.0\.1/.test(each.at('url').text())) ?? servers[0];
  const url = server
    ?.at('url')
    .text()
    .replace(/\{([^{}]*)\}/g, (_, name: string) => server.at('variables').at(name).at('default').text());
  return (url ?? levels.at(-1)?.at('basePath').text() ?? '')
    .replace(/^(?:\w*:)?\/\/[^/]*|^[^/]*/, '')
    .replace(/\/$/, '');
}

/**
 * The sort key of an operation. Sign-up and login come first, then other POSTs, reads and updates. Deletions follow, the deepest
 * path first, and logout is last.
 */
function rankOf({ pattern, method, item }: Operation): number {
  const words = `${pattern} ${item.at('operationId').text()}`;
  const ids = pattern.split('{').length - 1;
  if (/sign.?out|log.?out|revoke/i.test(words)) return 1_000;
  if (
    method === 'POST' &&
    ids === 0 &&
    (/sign.?up|regist/i.test(words) || /\/(?:users?|accounts?)\/?$/.test(pattern))
  )
    return 0;
  if (
    method === 'POST' &&
    ids === 0 &&
    (/log.?in|sign.?in|authenticate/i.test(words) || /\/(?:sessions?|tokens?|auth)\/?$/.test(pattern))
  )
    return RANK.login;
  if (method === 'DELETE' || /delete|remove|leave|cancel/i.test(pattern))
    return 900 - pattern.split('/').length - (/user|account|\/me\b/.test(pattern) ? -50 : 0);
  const needs = Number(/[a-z](?:Id|_id)"/.test(JSON.stringify(item.at('requestBody').value ?? '')));
  return method === 'POST' ? 10 + 2 * ids + needs : method === 'GET' ? 100 + ids : 200 + ids;
}

/** @param makers maps the path of a collection, with a final slash, to the name of the earlier request that posts to it. */
function requestOf(
  operation: Operation,
  makers: ReadonlyMap<string, string>,
  document: Item,
  follow: Follow,
  notes: Notes,
): RequestLine {
  const { pattern, method, item, parameters, prefix } = operation;
  // An operation's parameter overrides a parameter of the same name that is declared for the whole path.
  const within = (place: string): ReadonlyMap<string, Item> =>
    new Map(
      parameters
        .filter((each) => each.at('in').text() === place)
        .map((each) => [each.at('name').required().text(), each]),
    );
  const valueOf = (parameter: Item, name: string): unknown =>
    exampleOf(parameter, name, follow) ??
    sampleOf(parameter.at('schema').exists ? parameter.at('schema') : parameter, name, follow);
  const required = (place: string): [string, string][] =>
    [...within(place)]
      .filter(([, each]) => each.at('required').value === true)
      .map(([name, each]) => [name, textOf(valueOf(each, name))]);
  const path = (prefix + pattern).split(/\{([^{}]+)\}/).map((piece, place, pieces) => {
    if (place % 2 === 0) return withoutLinks(piece);
    const owner =
      /([\w-]+)\/$/
        .exec(pieces[place - 1] ?? '')?.[1]
        ?.replace(/ies$/, 'y')
        .replace(/s$/, '') ?? '';
    const parameter = within('path').get(piece);
    const sample = parameter === undefined ? 1 : valueOf(parameter, '');
    const isChoice =
      parameter !== undefined &&
      (follow(parameter.at('schema')).at('enum').exists || parameter.at('enum').exists);
    if (isChoice) return textOf(sample);
    const link = linkTo([owner + piece, piece], credentialFor(piece) ?? sample);
    // Prefers the `id` in the answer of the POST to this collection, because the newest `id` in any answer may belong to another
    // collection.
    const maker = makers.get(
      pieces
        .slice(0, place)
        .map((each, at) => (at % 2 === 0 ? each : `{${each}}`))
        .join(''),
    );
    return maker === undefined || !/id$/i.test(piece) ? link : link.replace('{{', `{{${maker}.body.id|`);
  });
  const auth = authOf(item.at('security').exists ? item : document, document, follow);
  const query = [...required('query'), ...auth.query].map(
    ([name, value]) =>
      `${encodeURIComponent(name.toWellFormed())}=${value.includes('{{') ? value : encodeURIComponent(value.toWellFormed())}`,
  );
  const fields = Object.fromEntries(
    [...within('formData')].map(([name, each]) => [name, valueOf(each, name)]),
  );
  const consumes = (item.at('consumes').exists ? item : document)
    .at('consumes')
    .list()
    .map((each) => each.text());
  const { type, ...body } =
    within('body').size === 0 && Object.keys(fields).length > 0
      ? encoded(
          Object.values(fields).includes(FILE) || consumes[0]?.startsWith('multipart/') === true
            ? 'multipart/form-data'
            : FORM,
          fields,
        )
      : bodyOf(operation, follow, notes);
  const logins = [...within('header')].flatMap(([name, each]): [string, string][] => {
    if (!LOGIN_HEADER.test(name)) return [];
    const example = valueOf(each, '');
    return [[name, loginHeader(name, textOf(example))]];
  });
  return {
    method,
    path: path.join('') + (query.length === 0 ? '' : `?${query.join('&')}`),
    route: (prefix + pattern).replace(/\{([^{}]+)\}/g, ':$1'),
    headers: {
      cookie: '{{$cookies}}',
      ...Object.fromEntries(
        [
          ...required('header').filter(([name, value]) => !isMadeUp(name, value)),
          ...logins,
          ...auth.headers,
        ].map(([name, value]) => [name.toLowerCase(), value]),
      ),
      ...(type !== undefined && { 'content-type': type }),
    },
    ...body,
  };
}

/** The token of the login, with the scheme of the sample. Without a login, the header has the sample's token. */
function loginHeader(name: string, sample: string): string {
  const [, scheme, token = ''] = /^(\w+ )?(.*)$/s.exec(sample) ?? [];
  if (/^basic /i.test(sample)) return sample;
  return (
    (scheme ?? (/^authorization$/i.test(name) ? 'Bearer ' : '')) +
    linkTo(['accessToken', 'token', 'jwt'], token)
  );
}

/** Whether a sample is no valid value of a standard header, which the request has anyway or does not need. */
function isMadeUp(header: string, sample: string): boolean {
  return /^(?:accept|content-type|cookie)$/i.test(header) && !/[/=]/.test(sample);
}

function exampleOf(owner: Item, name: string, follow: Follow): unknown {
  const first = isRecord(owner.at('examples').value) ? owner.at('examples').fields()[0]?.[1] : undefined;
  const example =
    owner.at('example').value ?? (isRecord(first?.value) ? follow(first).at('value').value : undefined);
  return fromExample(example, name);
}

function authOf(
  owner: Item,
  document: Item,
  follow: Follow,
): Readonly<Record<'headers' | 'query', readonly [string, string][]>> {
  const auth = { headers: [] as [string, string][], query: [] as [string, string][] };
  const schemes = document.at('swagger').exists
    ? document.at('securityDefinitions')
    : document.at('components').at('securitySchemes');
  for (const [name] of owner
    .at('security')
    .list()
    .find((each) => each.fields().length > 0)
    ?.fields() ?? []) {
    const scheme = follow(schemes.at(name));
    const [type, place, field] = [scheme.at('type').text(), scheme.at('in').text(), scheme.at('name').text()];
    if (/^basic$/i.test(type === 'http' ? scheme.at('scheme').text() : type))
      auth.headers.push([
        'authorization',
        `Basic ${btoa(`${credentialFor('username')}:${credentialFor('password')}`)}`,
      ]);
    else if (type !== 'apiKey') auth.headers.push(['authorization', `Bearer ${TOKEN}`]);
    // For an API key in `Authorization`, OpenAPI has no field for the prefix (`Bearer` or `Token`). So it is guessed from the
    // scheme's name and description.
    else if (/^authorization$/i.test(field))
      auth.headers.push([
        field,
        `${/^token$/i.test(name) && !/bearer/i.test(scheme.at('description').text()) ? 'Token' : 'Bearer'} ${TOKEN}`,
      ]);
    else if (place !== 'cookie')
      auth[place === 'query' ? 'query' : 'headers'].push([field, '{{apiKey|key|token}}']);
  }
  return auth;
}

/**
 * The media type and the schema of an operation's request body, if it has one. `plain` returns the document's example of the
 * body, or else a generated sample.
 */
function contentOf(
  { item, parameters }: Operation,
  follow: Follow,
): { readonly type?: string; readonly schema?: Item; readonly plain: (options: SampleOptions) => unknown } {
  const whole = parameters.findLast((each) => each.at('in').text() === 'body');
  const all = follow(item.at('requestBody')).at('content').fields();
  const [type, media] =
    (whole && (['application/json', whole] as const)) ??
    all.find(([name]) => /json|\*\/\*/.test(name)) ??
    all.find(([name]) => name.includes('form')) ??
    all[0] ??
    [];
  if (type === undefined || media === undefined) return { plain: () => undefined };
  const schema = media.at('schema');
  return {
    type,
    schema,
    plain: (options) =>
      exampleOf(media, '', follow) ?? (schema.exists ? sampleOf(schema, '', follow, options) : {}),
  };
}

function bodyOf(operation: Operation, follow: Follow, notes: Notes): Body {
  const { type, schema, plain } = contentOf(operation, follow);
  if (type === undefined || schema === undefined) return {};
  const { field, mark } = operation.extra ?? {};
  const label = `${operation.method} ${operation.pattern}`;
  const onGuess = (name: string): void =>
    notes.add(
      'these fields have no type and an example such as "any", so their values are guessed (--variable sets one)',
      `${name} of ${label}`,
    );
  const value =
    field === undefined || mark === undefined
      ? plain({ onGuess })
      : withField(plain({ mark }), sampleOf(schema, '', follow, { mark, isFull: true }), field);
  if (isRecord(value) && Object.keys(value).length === 0)
    notes.add(
      'the document names no field of these bodies, so they are empty. Add the fields to their lines',
      label,
    );
  if (/json|form|\*\/\*/.test(type)) return encoded(type.includes('*') ? 'application/json' : type, value);
  notes.add('these requests take neither JSON nor a form, and get a sample text', label);
  return { type, body: typeof value === 'string' && value !== FILE ? value : SAMPLE_FILE.value };
}

function encoded(type: string, value: unknown): Body {
  const fields = Object.entries(isRecord(value) ? value : {});
  if (type.startsWith(FORM))
    return { form: Object.fromEntries(fields.map(([name, each]) => [name, textOf(each)])) };
  if (type.startsWith('multipart/'))
    return {
      parts: fields.map(([name, each]): Part => ({
        name,
        ...([each].flat()[0] === FILE ? SAMPLE_FILE : { value: textOf(each) }),
      })),
    };
  return { type, body: typeof value === 'string' && !/^\s*[{[]/.test(value) ? JSON.stringify(value) : value };
}

function textOf(value: unknown): string {
  if (Array.isArray(value)) return value.map(textOf).join(',');
  return typeof value === 'string'
    ? value
    : JSON.stringify(value ?? '', (_, each: unknown) =>
        typeof each === 'string' && each.includes('{{') ? '1' : each,
      );
}
