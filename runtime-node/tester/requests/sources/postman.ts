/** Reads a Postman collection of the formats 2.0 and 2.1, in the order of its folders. */

import { reasonOf } from '../../../adapter/support/reason.js';
import type { Part, RequestLine } from '../format.js';
import { BadFile, isRecord } from '../text.js';
import type { Converted, Item } from './document.js';
import { ofService } from './hosts.js';
import { SAMPLE_FILE } from './samples.js';
import { readScript } from './scripts.js';
import type { Variables } from './variables.js';

type Body = Pick<RequestLine, 'body' | 'form' | 'parts'> & { readonly type?: string };
type Pair = readonly [name: string, value: string];

const LANGUAGES: Readonly<Record<string, string>> = {
  json: 'application/json',
  xml: 'application/xml',
  html: 'text/html',
  javascript: 'application/javascript',
};

export function readPostman(collection: Item, host: string | undefined, variables: Variables): Converted {
  const requests: (Converted['requests'][number] & { readonly host: string; readonly method: string })[] = [];
  const visit = (item: Item, outer: readonly Item[]): void => {
    const levels = [...outer, item];
    for (const [name, value] of pairsOf(item.at('variable'))) variables.defined.set(name, value);
    if (!item.at('request').exists)
      return item
        .at('item')
        .list()
        .forEach((each) => visit(each, levels));
    const given = item.at('request');
    // Postman exports a newly created request without a URL.
    if (isRecord(given.value) && (given.at('url').value ?? '') === '')
      return variables.notes.add('left out the requests without a URL', item.at('name').text() || 'no name');
    try {
      const { host: own, ...request } = requestOf(item, levels, `r${requests.length + 1}`, variables);
      requests.push({ request, host: own, method: request.method, fail: item.fail });
    } catch (error) {
      if (error instanceof BadFile) throw error;
      item.fail(reasonOf(error));
    }
  };
  visit(collection, []);
  return { requests: ofService(requests, host, variables.notes) };
}

/** The entries that are switched on, of headers, a query, a form, variables or an environment. */
export function pairsOf(list: Item): readonly Pair[] {
  return enabled(list).map((each) => [
    each.at('key').text() || each.at('id').text(),
    each.at('value').textOrJson(),
  ]);
}

function enabled(list: Item): readonly Item[] {
  return list
    .list()
    .filter(
      (each) =>
        each.at('disabled').value !== true &&
        each.at('enabled').value !== false &&
        (each.at('key').text() || each.at('id').text()) !== '',
    );
}

function requestOf(
  item: Item,
  levels: readonly Item[],
  name: string,
  variables: Variables,
): RequestLine & { readonly host: string; readonly method: string } {
  const label = item.at('name').text() || name;
  const scripts = (listen: string, answer?: string): void => {
    for (const event of levels.flatMap((level) =>
      isRecord(level.at('event').value) ? [level.at('event')] : level.at('event').list(),
    ))
      if (event.at('listen').text() === listen && event.at('disabled').value !== true) {
        const code = event.at('script').at('exec');
        readScript(
          Array.isArray(code.value)
            ? code
                .list()
                .map((line) => line.text())
                .join('\n')
            : code.text(),
          answer,
          label,
          variables,
        );
      }
  };
  scripts('prerequest');
  const given = item.at('request');
  // A request can be just its URL.
  const [request, url] = typeof given.value === 'string' ? [item.at(''), given] : [given, given.at('url')];
  const header = request.at('header');
  const own =
    typeof header.value === 'string'
      ? [...header.value.matchAll(/^([\w-]+): *(.*)/gm)].map(([, key = '', value = '']): Pair => [key, value])
      : pairsOf(header);
  const auth = authOf([...levels, request], label, variables);
  const method = request.at('method').text().toUpperCase() || 'GET';
  const sendsBody =
    !/^(?:GET|HEAD)$/.test(method) ||
    item.at('protocolProfileBehavior').at('disableBodyPruning').value === true;
  const { type, ...body } = sendsBody ? bodyOf(request.at('body'), label, variables) : {};
  const headers = Object.fromEntries<string>([
    ['cookie', '{{$cookies}}'],
    ...(type === undefined ? [] : [['content-type', type] as const]),
    ...[...own, ...auth.headers].map(([key, value]): Pair => [
      variables.plain(key).trim().toLowerCase(),
      variables.expand(value).trim(),
    ]),
  ]);
  const address = variables.address(urlOf(url, auth.query));
  scripts('test', name);
  return { name, method, ...address, headers, ...body };
}

function urlOf(url: Item, more: readonly Pair[]): string {
  const withQuery = (start: string, pairs: readonly Pair[]): string =>
    pairs.length === 0
      ? start
      : `${start}${start.includes('?') ? '&' : '?'}${pairs.map((pair) => pair.join('=')).join('&')}`;
  if (!isRecord(url.value)) return withQuery(url.text(), more);
  const joined = (part: Item, mark: string): string =>
    Array.isArray(part.value)
      ? part
          .list()
          .map((each) => (isRecord(each.value) ? each.at('value') : each).text())
          .join(mark)
      : part.text();
  const [host, port, raw] = [joined(url.at('host'), '.'), url.at('port').text(), url.at('raw').text()];
  const start =
    host === '' && raw !== ''
      ? raw.replace(url.at('query').exists ? /\?.*/s : /$/, '')
      : `${host}${port && `:${port}`}/${joined(url.at('path'), '/').replace(/^\//, '')}`;
  const values = new Map(pairsOf(url.at('variable')));
  const filled = start.replace(/(?<=\/):([\w-]+)/g, (_, name: string) =>
    /^(?:<.*>)?$/.test(values.get(name) ?? '') ? `{{${name}}}` : (values.get(name) ?? ''),
  );
  return withQuery(filled, [...pairsOf(url.at('query')), ...more]);
}

/**
 * The headers and query parameters of a request's authorization. The innermost `auth` setting applies: of the request, its
 * folders or the collection.
 */
function authOf(
  levels: readonly Item[],
  label: string,
  variables: Variables,
): Readonly<Record<'headers' | 'query', readonly Pair[]>> {
  const auth = levels
    .map((level) => level.at('auth'))
    .findLast((each) => each.exists && each.at('type').text() !== 'inherit');
  const type = auth?.at('type').text() ?? 'noauth';
  if (auth === undefined || type === 'noauth') return { headers: [], query: [] };
  const fields = auth.at(type);
  // The format 2.1 has a list, and 2.0 an object.
  const field = (name: string): string =>
    Array.isArray(fields.value) ? (new Map(pairsOf(fields)).get(name) ?? '') : fields.at(name).text();
  if (type === 'apikey') {
    const pair: Pair = [field('key') || 'x-api-key', field('value')];
    return field('in') === 'query' ? { headers: [], query: [pair] } : { headers: [pair], query: [] };
  }
  if (type === 'basic')
    return {
      headers: [
        [
          'authorization',
          `Basic ${Buffer.from(variables.plain(`${field('username')}:${field('password')}`)).toString('base64')}`,
        ],
      ],
      query: [],
    };
  if (type === 'bearer' || type === 'oauth2')
    return {
      headers: [['authorization', `Bearer ${field('token') || field('accessToken') || '{{token}}'}`]],
      query: [],
    };
  variables.notes.add(`the authorization "${type}" is not supported, so these requests have none`, label);
  return { headers: [], query: [] };
}

function bodyOf(body: Item, label: string, variables: Variables): Body {
  const mode = body.at('disabled').value === true ? '' : body.at('mode').text();
  const sampleFile = (): typeof SAMPLE_FILE => (
    variables.notes.add('an export has no uploaded files, so these requests send a sample', label),
    SAMPLE_FILE
  );
  switch (mode) {
    case '':
    case 'none':
      return {};
    case 'raw': {
      const type = LANGUAGES[body.at('options').at('raw').at('language').text()];
      const raw = body.at('raw').text();
      // Postman removes the comments of JSON.
      const text =
        type === LANGUAGES['json'] ? raw.replace(/("(?:[^"\\\n]|\\.)*")|\/\/.*|\/\*[^]*?\*\//g, '$1') : raw;
      return text === '' ? {} : { body: variables.expand(text), ...(typeof type === 'string' && { type }) };
    }
    case 'urlencoded': {
      const encoded = (text: string): string =>
        text
          .split(/(\{\{[^{}]*\}\})/)
          .map((piece, place) => (place % 2 === 0 ? encodeURIComponent(piece.toWellFormed()) : piece))
          .join('');
      const pairs = pairsOf(body.at(mode));
      if (new Map(pairs).size === pairs.length)
        return {
          form: Object.fromEntries(
            pairs.map(([name, value]) => [variables.plain(name), variables.expand(value)]),
          ),
        };
      return {
        body: variables.expand(pairs.map((pair) => pair.map(encoded).join('=')).join('&')),
        type: 'application/x-www-form-urlencoded',
      };
    }
    case 'formdata':
      return {
        parts: enabled(body.at(mode)).map((each): Part => ({
          name: variables.plain(each.at('key').text()),
          ...(each.at('type').text() === 'file'
            ? sampleFile()
            : { value: variables.expand(each.at('value').text()) }),
        })),
      };
    case 'graphql': {
      const given = body.at(mode).at('variables');
      const values = (isRecord(given.value) ? JSON.stringify(given.value) : given.text().trim()) || '{}';
      return {
        body: variables.expand(
          `{"query":${JSON.stringify(body.at(mode).at('query').text())},"variables":${values} }`,
        ),
        type: 'application/json',
      };
    }
    case 'file':
      return { body: sampleFile().value };
    default:
      return body
        .at('mode')
        .fail(`the mode of the body is "${mode}", but must be raw, urlencoded, formdata, graphql or file`);
  }
}
