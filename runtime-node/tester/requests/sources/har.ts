/** Reads an HTTP Archive (HAR 1.2), as browsers and proxies export it. */

import { linkedRequests, type Exchange } from '../exchanges.js';
import { MAX_BODY_BYTES, type Part } from '../format.js';
import { fillLinks, withoutLinks } from '../links.js';
import type { Converted, Item, Notes } from './document.js';
import { ofService } from './hosts.js';
import { SAMPLE_FILE } from './samples.js';

const ASSET_TYPE = /^(?:image|font|audio|video)\/|css|javascript|wasm|font-|manifest/;
const ASSET_PATH = /\.(?:m?js|css|map|png|jpe?g|gif|svg|ico|webp|avif|woff2?|ttf|otf|eot|wasm)$/i;
/** A header or a field with a CSRF token that is no link, in the JSON of a request. */
const FIXED_TOKEN = /[cx]srf[\w-]{0,20}(?:":"|=)[^{"&]{8}/i;

export function readHar(document: Item, host: string | undefined, notes: Notes): Converted {
  const entries = document
    .at('log')
    .at('entries')
    .list()
    .flatMap((entry) => {
      const request = entry.at('request').required();
      const [method, address] = [
        request.at('method').required().text().toUpperCase(),
        request.at('url').required().text(),
      ];
      if (!URL.canParse(address)) request.at('url').fail('the url is not an absolute address');
      const url = new URL(address);
      const status = Number(entry.at('response').at('status').text());
      const isAsset =
        method === 'GET' &&
        (ASSET_PATH.test(url.pathname) ||
          ASSET_TYPE.test(entry.at('response').at('content').at('mimeType').text()));
      const isHttp = /^https?:$/.test(url.protocol) && status !== 101;
      if (isHttp && !isAsset && method !== 'OPTIONS' && method !== 'CONNECT')
        return {
          entry,
          method,
          url,
          status,
          host: url.host,
          atMs: Date.parse(entry.at('startedDateTime').text()),
        };
      notes.add(
        `left out ${!isHttp ? 'WebSockets, and addresses that are not HTTP' : isAsset ? 'scripts, styles, images and fonts' : 'preflights and tunnels'}`,
        isHttp ? url.pathname : url.protocol,
      );
      return [];
    });
  const kept = ofService(entries, host, notes)
    .toSorted((a, b) => a.atMs - b.atMs || 0)
    .flatMap(({ entry, method, url, status, atMs }) => {
      const label = `${method} ${url.pathname}`;
      const sent = sentOf(entry.at('request'), (note) => notes.add(note, label));
      if (sent.body.length > MAX_BODY_BYTES)
        return (
          notes.add(`left out requests with a body of more than ${MAX_BODY_BYTES >> 20} MiB`, label),
          []
        );
      const answer = status >= 100 && status < 600 ? answerOf(entry.at('response'), status) : undefined;
      if (answer?.body.length === 0 && Number(entry.at('response').at('content').at('size').text()) > 0)
        notes.add(
          'the file lacks these answers, so their ids and tokens cannot be linked. Export it with content',
          label,
        );
      return { entry, exchange: { method, path: url.pathname + url.search, ...sent, atMs, answer } };
    });
  const hasLogin = kept.some(
    ({ exchange: { headers } }) => 'cookie' in headers || 'authorization' in headers,
  );
  if (!hasLogin && kept.length > 0 && document.at('log').at('creator').at('name').text() === 'WebInspector')
    notes.add(
      'no request has a cookie or a token. If the service needs one, let the browser export with sensitive data',
      document.origin.file,
    );
  const lines = linkedRequests(kept.map(({ exchange }) => exchange));
  for (const { method, path, headers, body } of lines)
    if (FIXED_TOKEN.test(JSON.stringify([{ ...headers, cookie: '' }, body])))
      notes.add(
        'no earlier answer has the CSRF token of these requests, so they keep the old one. Export the visit from its first page on, with content',
        `${method} ${path}`,
      );
  return {
    requests: lines.map((line, place) => ({
      // A browser's export can lack the cookies, so the request gets those that the service sets.
      request: { ...line, headers: { cookie: '{{$cookies}}', ...line.headers } },
      fail: (kept[place]?.entry ?? document).fail,
    })),
  };
}

function headersOf(message: Item): ReadonlyMap<string, readonly string[]> {
  const headers = new Map<string, string[]>();
  for (const header of message.at('headers').list()) {
    const name = header.at('name').required().text().toLowerCase();
    // Some tools list the request line among the headers.
    if (name.includes(' /')) continue;
    // Firefox joins the values of one name with line breaks.
    headers.set(name, [...(headers.get(name) ?? []), ...header.at('value').text().split(/\r?\n/)]);
  }
  return headers;
}

function pairsOf(list: Item): readonly string[] {
  return list.list().map((each) => `${each.at('name').text()}=${each.at('value').text()}`);
}

function sentOf(request: Item, note: (text: string) => void): Pick<Exchange, 'headers' | 'body'> {
  const data = request.at('postData');
  const cookies = pairsOf(request.at('cookies'));
  const headers: Record<string, string> = {
    ...(data.at('mimeType').text() !== '' && { 'content-type': data.at('mimeType').text() }),
    ...(cookies.length > 0 && { cookie: cookies.join('; ') }),
    ...Object.fromEntries(
      [...headersOf(request)].map(([name, values]) => [name, values.join(name === 'cookie' ? '; ' : ', ')]),
    ),
  };
  const [text, params] = [data.at('text').text(), data.at('params').list()];
  const isMultipart = headers['content-type']?.startsWith('multipart/') === true;
  if (isMultipart && /filename="[^"]+"\r\n.*\r\n\r\n\r\n--/.test(text))
    note('the export has no content for the uploaded files of');
  if (text !== '' || params.length === 0) {
    if (text === '' && Number(headers['content-length'] ?? 0) > 0) note('the export has no body for');
    return { headers, body: Buffer.from(text, data.at('encoding').text() === 'base64' ? 'base64' : 'utf8') };
  }
  const parts = params.map((each): Part => {
    const [name, value, filename] = [
      each.at('name').text(),
      each.at('value').textOrJson(),
      each.at('fileName').text(),
    ];
    if (filename !== '' && value === '') note('the export has no content for the uploaded files of');
    return filename === ''
      ? { name, value }
      : {
          name,
          filename,
          type: each.at('contentType').text() || SAMPLE_FILE.type,
          value: value || SAMPLE_FILE.value,
        };
  });
  if (!isMultipart)
    return {
      headers,
      body: Buffer.from(
        new URLSearchParams(parts.map(({ name, value = '' }): [string, string] => [name, value])).toString(),
      ),
    };
  const filled = fillLinks(
    {
      method: 'POST',
      path: '/',
      parts: parts.map((part) => ({ ...part, value: withoutLinks(part.value ?? '') })),
    },
    [],
  );
  return { headers: { ...headers, ...filled.headers }, body: Buffer.from(filled.body, 'latin1') };
}

function answerOf(response: Item, status: number): NonNullable<Exchange['answer']> {
  const content = response.at('content');
  return {
    status,
    // The content of an archive is already decompressed.
    headers: {
      'set-cookie': pairsOf(response.at('cookies')),
      ...Object.fromEntries(headersOf(response)),
      'content-encoding': ['identity'],
    },
    body: Buffer.from(
      content.at('text').text(),
      content.at('encoding').text() === 'base64' ? 'base64' : 'utf8',
    ),
  };
}
