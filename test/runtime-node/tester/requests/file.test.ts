import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { linkedRequests, type Exchange } from '../../../../runtime-node/tester/requests/exchanges.js';
import {
  MAX_BODY_BYTES,
  MAX_REQUESTS,
  textOfLines,
  type Line,
} from '../../../../runtime-node/tester/requests/format.js';
import { fillLinks, type Answer } from '../../../../runtime-node/tester/requests/links.js';
import { parseRequestFile, readRequestFile } from '../../../../runtime-node/tester/requests/read.js';
import { recordedEnv } from '../../../../runtime-node/tester/requests/recorded-env.js';
import { BadFile } from '../../../../runtime-node/tester/requests/text.js';
import { writeProject } from '../programs/projects.js';
import { damaged } from './damage.js';

const HEADER = '{"wavetank":"requests","version":1}';
const SAMPLE = `${HEADER}
# A comment.
{"tables":{"users":{"add":[{"id":1},{"id":1},{"id":2,"data":{"a":1}}]},"auth.keys":{}}}
{"name":"login","path":"/login","form":{"user":"a b"},"at":"2030-01-01T00:00:00Z"}
{"path":"/me/{{login.body.id|7}}","headers":{"X-Token":"{{token}}"}}
{"sequence":"second"}
{"tables":{"users":{"remove":[{"id":"1"}]}}}
{"path":"/files","parts":[{"name":"f","filename":"a.bin","base64":"AP8="}]}
`;

const requestsOf = (text: string) =>
  parseRequestFile(text, 'f').sequences.flatMap(({ requests }) => requests);
const written = (lines: readonly Line[]) => requestsOf(textOfLines('a test', lines));

it('each request has the tables of its own moment', () => {
  const [first, second, third] = requestsOf(SAMPLE);

  expect(first?.tables?.read()).toEqual([
    { schema: 'public', name: 'users', rows: [{ id: '1' }, { id: '1' }, { id: '2', data: '{"a":1}' }] },
    { schema: 'auth', name: 'keys', rows: [] },
  ]);
  expect(second).toEqual({
    line: 5,
    method: 'GET',
    path: expect.any(String),
    headers: { 'x-token': '{{token}}' },
  });
  expect(third?.tables?.read()[0]?.rows.map(({ id }) => id)).toEqual(['1', '2']);
});

it.each(['utf8', 'utf16le', 'utf16be'])('a file in %s with a byte order mark and CRLF loads', (encoding) => {
  const bytes = Buffer.from(
    `\ufeff${SAMPLE.replaceAll('\n', '\r\n')}`,
    encoding === 'utf8' ? 'utf8' : 'utf16le',
  );
  const folder = writeProject({ f: encoding === 'utf16be' ? bytes.swap16() : bytes });

  expect(readRequestFile(join(folder, 'f')).sequences.map(({ name }) => name)).toEqual([
    'requests',
    'second',
  ]);
});

it.each([
  ['{"path":"/a",}', 'each line must be one JSON object'],
  ['{"path":"/a","header":{}}', 'a request has no field "header". Did you mean "headers"'],
  ['{"path":"a"}', '"path" is "a", but must be a text that begins with "/"'],
  ['{"path":"/a","body":1,"form":{}}', 'a request has one body'],
  ['{"path":"/{{a b}}"}', '"{{a b}}" is no link'],
  ['{"path":"/{{login.body.id}}"}', 'a link names the request "login", but no earlier'],
  ['{"path":"/a","headers":{"a":"\\n"}}', 'the header "a" has a line break'],
  ['{"tables":{"t":{"remove":[{"id":1}]}}}', 'the table "t" has no row {"id":"1"} to remove'],
  ['{"tables":{"t":{"add":[{"id":9007199254740993}]}}}', 'the number in "id" is too large'],
  ['{"path":"/a","\u009b":1}', 'a request has no field "\\x9b"'],
])('the line %s is refused with its number', (line, cause) => {
  expect(() => requestsOf(`${HEADER}\n\n${line}`)).toThrow(`f:3: ${cause}`);
});

it('a file has a known version, and bounded requests', () => {
  expect(() => requestsOf('{"wavetank":"requests","version":4}')).toThrow('f:1: the version is 4');
  expect(() => requestsOf('{\n"log": {}\n}')).toThrow(/^f:1: the first line must be .*--from/);
  expect(() => requestsOf(HEADER)).toThrow('f: the file has no request');
  expect(() => written([{ path: '/', body: 'x'.repeat(MAX_BODY_BYTES + 1) }])).toThrow('larger than 1 MiB');
  expect(() => requestsOf(`${HEADER}\n{"path":"/","body":${'['.repeat(9_999)}${']'.repeat(9_999)}}`)).toThrow(
    'nested at most',
  );
  expect(() => requestsOf(HEADER + '\n{"path":"/"}'.repeat(MAX_REQUESTS + 1))).toThrow(
    `f:${MAX_REQUESTS + 2}: a file can have at most`,
  );
});

it('a damaged file loads and can be sent, or gets its cause', () => {
  fc.assert(
    fc.property(damaged(SAMPLE), (text) => {
      let requests: ReturnType<typeof requestsOf> = [];
      try {
        requests = requestsOf(text);
      } catch (error) {
        expect(error).toBeInstanceOf(BadFile);
        expect(String(error)).not.toMatch(/Cannot read|is not a function/);
      }
      for (const request of requests) expect(fillLinks(request, []).path).toMatch(/^\/[!-~]*$/);
    }),
    { numRuns: 300 },
  );
});

it('links take the newest value, keep its type, and are escaped for their place', () => {
  const answers: Answer[] = [
    { name: 'login', headers: { 'set-cookie': ['sid=1; Path=/', 'old=2'] }, text: '{"token":"a\\"b/c"}' },
    { headers: { location: 'http://server/orders/5', 'set-cookie': ['old='] }, text: '{"order":{"id":5}}' },
    { status: 409, text: '{"orderId":6}' },
  ];
  const headers = { cookie: '{{$cookies}}', 'content-type': 'application/json' };

  const json = fillLinks(
    { method: 'PUT', path: '/{{token}}', headers, body: { id: '{{orderId}}', other: '{{absent}}' } },
    answers,
  );
  const text = fillLinks(
    { method: 'PUT', path: '{{location}}/pay', headers, body: '["{{login.body.token}}",{{absent|7}}]' },
    answers,
  );

  expect(json).toMatchObject({
    path: '/a%22b%2Fc',
    headers: { cookie: 'sid=1' },
    body: '{"id":5,"other":"unknown"}',
    missing: ['absent'],
  });
  expect(text).toMatchObject({ path: '/orders/5/pay', body: '["a\\"b/c",7]' });
});

function exchange(method: string, path: string, body: unknown, answer: unknown, headers = {}): Exchange {
  const zipped = {
    status: 200,
    headers: { 'content-encoding': ['gzip'] },
    body: gzipSync(JSON.stringify(answer)),
  };
  return {
    method,
    path,
    headers: { 'content-type': 'application/json', ...headers },
    body: Buffer.from(JSON.stringify(body)),
    answer: zipped,
  };
}

it('an observed id is linked to the answer that made its kind of thing, and a chosen value is not', () => {
  const requests = written(
    linkedRequests([
      exchange('POST', '/users', { name: 'ann-example' }, { id: 1, name: 'ann-example', token: 'old-token' }),
      exchange('POST', '/teams', {}, { id: 1 }),
      exchange(
        'PUT',
        '/teams/1',
        { userId: 1, count: 1, name: 'ann-example' },
        {},
        { authorization: 'Bearer old-token' },
      ),
    ]),
  );
  const answers = ['{"id":8,"name":"other","token":"new-token"}', '{"id":9}'].map((text, place) => ({
    name: requests[place]?.name,
    text,
  }));

  expect(requests.slice(2).map((request) => fillLinks(request, answers))).toMatchObject([
    {
      path: '/teams/9',
      headers: { authorization: 'Bearer new-token' },
      body: '{"userId":8,"count":1,"name":"ann-example"}',
    },
  ]);
});

it('without answers, an observed request is sent with its own bytes', () => {
  const text = fc
    .array(fc.constantFrom('{', '}', '{{', '"', '\\', '|', ' ', 'é', '\u0085', '=', '&', 'a', 'long-value'))
    .map((all) => all.join(''));
  const body = fc.oneof(
    text.map((each) => Buffer.from(each)),
    text.map((each) => Buffer.from(JSON.stringify({ [each]: [each] }))),
    fc.uint8Array().map((each) => Buffer.from(each)),
  );
  fc.assert(
    fc.property(
      body,
      text,
      fc.constantFrom('application/json', 'text/plain', 'application/x-www-form-urlencoded'),
      (bytes, value, type) => {
        const first = exchange('POST', '/', {}, { id: 'long-value' });
        const [, request = expect.unreachable()] = written(
          linkedRequests([
            first,
            { method: 'POST', path: '/a', headers: { 'content-type': type, 'x-a': value }, body: bytes },
          ]),
        );

        expect(fillLinks(request, [])).toMatchObject({
          headers: { 'x-a': value },
          body: bytes.toString('latin1'),
        });
      },
    ),
    { numRuns: 200 },
  );
});

it('recordedEnv reads the private values from their file, and says which one is missing', () => {
  const text = (name: string) =>
    textOfLines('a test', [{ path: '/' }], { env: { A: '1' }, envFrom: { [name]: '.env.test' } });
  const folder = writeProject({
    good: text('PEPPER'),
    bad: text('NO_SUCH_PEPPER'),
    '.env.test': 'PEPPER=2\nOTHER=3',
  });

  expect(recordedEnv(join(folder, 'good'))).toEqual({ A: '1', PEPPER: '2' });
  expect(() => recordedEnv(join(folder, 'bad'))).toThrow(
    'bad:1: the tests took NO_SUCH_PEPPER from .env.test',
  );
});
