import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { textOfLines } from '../../../../runtime-node/tester/requests/format.js';
import { fillLinks, type Answer } from '../../../../runtime-node/tester/requests/links.js';
import { parseRequestFile } from '../../../../runtime-node/tester/requests/read.js';
import { convertFiles } from '../../../../runtime-node/tester/requests/sources/convert.js';
import { BadFile } from '../../../../runtime-node/tester/requests/text.js';
import { runs } from '../../../support/tiers.js';
import { writeProject, type Files } from '../programs/projects.js';
import { damaged } from './damage.js';

const json = (value: unknown): string => JSON.stringify(value, null, 1);
const pairs = (values: object) => Object.entries(values).map(([name, value]) => ({ name, value }));
const entry = (method: string, url: string, request = {}, response = {}) => ({
  startedDateTime: '2030-01-01T10:00:00.000+01:00',
  request: { method, url, ...request },
  response: { status: 200, ...response },
});
const HAR = json({
  log: {
    entries: [
      entry('GET', 'http://localhost:3000/app.js'),
      entry('POST', 'https://visits.example/count'),
      entry('OPTIONS', 'http://localhost:3000/login'),
      entry(
        'POST',
        'http://localhost:3000/login',
        {
          headers: pairs({ ':path': '/login' }),
          postData: { mimeType: 'application/x-www-form-urlencoded', params: pairs({ user: 'a b' }) },
        },
        {
          headers: pairs({ 'Set-Cookie': 'theme=dark\nsid=old-session; Path=/' }),
          content: { encoding: 'base64', text: btoa('{"order":{"id":3}}') },
        },
      ),
      entry('DELETE', 'http://127.0.0.1:3000/orders/3', { headers: pairs({ Cookie: 'sid=old-session' }) }),
    ],
  },
});
const script = (listen: string, code: string) => [{ listen, script: { exec: code.split('\n') } }];
const POSTMAN = json({
  info: { name: 'shop' },
  auth: { type: 'bearer', bearer: [{ key: 'token', value: '{{jwt}}' }] },
  variable: [{ key: 'base', value: 'http://other/wrong' }],
  item: [
    {
      item: [
        {
          request: {
            method: 'POST',
            url: '{{base}}/login',
            auth: { type: 'basic', basic: { username: 'a', password: 'b' } },
            body: { mode: 'raw', raw: '{"mail":"{{mail}}"} // ann', options: { raw: { language: 'json' } } },
          },
          event: [
            ...script('prerequest', 'pm.variables.set("mail", `u${Date.now()}@a.example`)'),
            ...script(
              'test',
              'const { token, order } = pm.response.json();\npm.test("a", () => { pm.environment.set("jwt", token); process.exit(1) });\npostman.setGlobalVariable("order", order["id"])',
            ),
          ],
        },
      ],
    },
    {
      request: {
        method: 'PUT',
        url: {
          host: ['{{base}}'],
          path: ['orders', ':id'],
          variable: [{ key: 'id', value: '{{order}}' }],
          query: [
            { key: 'a', value: '1' },
            { key: 'b', disabled: true },
          ],
        },
        body: { mode: 'formdata', formdata: [{ key: 'photo', type: 'file', src: '/a.png' }] },
      },
    },
  ],
});
const HTTP = `@base = http://localhost:3000/api

# @name login
POST {{base}}/login HTTP/1.1
Authorization: Basic a b
Content-Type: application/x-www-form-urlencoded

user=ann
&role={{role}}

> {% client.global.set("order", response.body.order.id); %}

### Change it
PUT {{base}}/orders/{{order}}
  ?a=1
Authorization: Bearer {{login.response.body.$.token}}

< ./order.json

# The end.
###
WEBSOCKET ws://localhost:3000/live
`;
const OPENAPI = `openapi: 3.1.0
servers: [{ url: 'https://{host}/api', variables: { host: { default: a.example } } }]
security: [{ jwt: [] }]
paths:
  /orders/{id}:
    parameters: [{ name: id, in: path, schema: { type: integer } }]
    delete: {}
    put:
      requestBody: { content: { application/json: { schema: { $ref: './order.yaml#/Order' } } } }
  /login:
    post:
      security: []
      requestBody: { content: { application/json: { example: { email: a@b.example }, schema: { $ref: 'http://localhost:1/a' } } } }
components: { securitySchemes: { jwt: { type: http, scheme: bearer } } }
`;
const SWAGGER = json({
  swagger: '2.0',
  basePath: '/v1',
  paths: {
    '/pets': {
      post: {
        parameters: [
          { name: 'pet', in: 'body', schema: { $ref: '#/definitions/Pet' } },
          { name: 'n', in: 'query', required: true, type: 'integer', minimum: 3 },
        ],
      },
    },
    '/photos': {
      post: {
        parameters: [{ name: 'photo', in: 'formData', type: 'file' }, { $ref: 'http://localhost:1/a' }],
      },
    },
  },
  definitions: {
    Pet: {
      properties: { name: { type: 'string', maxLength: 4 }, parent: { $ref: '#/definitions/Pet' } },
      required: ['name'],
    },
  },
});
const BESIDE = {
  'order.json': '{"id":{{order}}}',
  'http-client.env.json': '{"prod":{"role":"root"},"dev":{"role":"guest"}}',
  'order.yaml': `Order:
  allOf:
    - { required: [id, count], properties: { id: { readOnly: true }, count: { type: [integer, 'null'], exclusiveMinimum: 4 } } }
    - { required: [orderId, kind], properties: { orderId: { type: integer }, kind: { enum: [new] }, note: {} } }`,
};

/** Each request gets the same answer. */
async function sent(folder: string, names: readonly string[], variables = {}) {
  const { lines, notes } = await convertFiles(
    names.map((name) => join(folder, name)),
    { folder, variables },
  );
  const answers: Answer[] = [];
  const requests = parseRequestFile(textOfLines('a test', lines), 'f')
    .sequences.flatMap((sequence) => sequence.requests)
    .map((request) => {
      const filled = fillLinks(request, answers);
      answers.push({
        name: request.name,
        headers: { 'set-cookie': ['sid=new'] },
        text: '{"token":"T","order":{"id":9}}',
      });
      return { ...filled, route: request.route };
    });
  return { requests, notes: notes.join('\n') };
}

const convert = (files: Files, variables = {}) =>
  sent(writeProject({ ...BESIDE, ...files }), Object.keys(files), variables);

it('a HAR file gives the requests to the service, with links, and names the others', async () => {
  const { requests, notes } = await convert({ 'a.har': HAR });

  expect(requests).toMatchObject([
    { path: '/login', body: 'user=a+b' },
    { method: 'DELETE', path: '/orders/9', headers: { cookie: 'sid=new' } },
  ]);
  expect(notes).toMatch(/app\.js\n.*preflights.*\n.*visits\.example/);
});

it('a Postman collection gives its requests with what its scripts would set', async () => {
  const environment = json({
    values: [
      { key: 'base', value: 'http://localhost:3000/api' },
      { key: 'jwt', value: '' },
    ],
  });

  const { requests, notes } = await convert({ 'a.json': POSTMAN, 'environment.json': environment });

  expect(requests).toMatchObject([
    {
      path: '/api/login',
      headers: { authorization: 'Basic YTpi', 'content-type': 'application/json' },
      body: '{"mail":"u1@a.example"} ',
    },
    {
      path: '/api/orders/9?a=1',
      route: '/api/orders/:id',
      headers: { authorization: 'Bearer T', cookie: 'sid=new' },
      body: expect.stringContaining('name="photo"; filename='),
    },
  ]);
  expect(notes).toContain('no uploaded files');
});

it.each([HTTP, Buffer.from(`\ufeff${HTTP.replaceAll('\n', '\r\n')}`, 'utf16le')])(
  'a .http file of either tool gives its requests (%#)',
  async (text) => {
    const { requests, notes } = await convert({ 'a.http': text });

    expect(requests).toMatchObject([
      { path: '/api/login', headers: { authorization: 'Basic YTpi' }, body: 'user=ann&role=guest' },
      { path: '/api/orders/9?a=1', headers: { authorization: 'Bearer T' }, body: '{"id":9}' },
    ]);
    expect(notes).toContain('not a plain HTTP request: line 22');
  },
);

it('an OpenAPI document gives a login first and a deletion last', async () => {
  expect((await convert({ 'a.yaml': OPENAPI })).requests).toMatchObject([
    { path: '/api/login', body: '{"email":"ann@example.com"}' },
    {
      method: 'PUT',
      path: '/api/orders/9',
      headers: { authorization: 'Bearer T' },
      body: '{"count":5,"orderId":9,"kind":"new"}',
    },
    { method: 'PUT', body: '{"count":5,"orderId":9,"kind":"new","note":"some2-note"}' },
    { method: 'DELETE', route: '/api/orders/:id' },
  ]);
});

const TEXT = { type: 'string' };
const taking = (properties: object, more = {}) => ({
  post: {
    requestBody: {
      content: {
        'application/json': { schema: { required: ['name'], properties: { name: TEXT, ...properties } } },
      },
    },
    ...more,
  },
});
const documentOf = (paths: object, more = {}) => ({ 'a.json': json({ openapi: '3.0.0', paths, ...more }) });

it('each optional field of an OpenAPI body gets a request of its own, unless that could change the login', async () => {
  const { requests } = await convert(
    documentOf({
      '/signup': taking({ bio: TEXT }),
      '/links': taking({ homeUrl: TEXT, password: TEXT, reuse: { type: 'boolean', default: false } }),
      '/tags': taking({ name: { required: ['a'], properties: { a: TEXT, b: TEXT } } }),
    }),
  );

  expect(requests.map(({ path, body }) => `${path} ${body}`)).toEqual([
    '/signup {"name":"some-name"}',
    '/links {"name":"some-name"}',
    '/tags {"name":{"a":"some-a"}}',
    '/links {"name":"some2-name","homeUrl":"https://example.com/a"}',
    '/tags {"name":{"a":"some3-a","b":"some3-b"}}',
    '/links {"name":"some4-name","reuse":true}',
  ]);
});

it.each([
  [1, 11, /too many optional fields.*: f10 of POST \/a0/],
  [30, 200, /too many optional fields.*: f5 of POST \/a20/],
])('%i operations with many optional fields give %i requests, and a note', async (length, count, note) => {
  const fields = Object.fromEntries(Array.from({ length: 11 }, (_, at) => [`f${at}`, TEXT]));
  const paths = Object.fromEntries(Array.from({ length }, (_, at) => [`/a${at}`, taking(fields)]));

  const { requests, notes } = await convert(documentOf(paths));

  expect(requests).toHaveLength(count);
  expect(notes).toMatch(note);
});

it('a variable sets a key, a parameter or a field of an OpenAPI document, and an unused one gets a note', async () => {
  const parameters = [{ name: 'page', in: 'query', required: true, schema: TEXT }];
  const document = documentOf(
    { '/shops/{shop}': taking({ count: { type: 'integer' } }, { parameters, security: [{ key: [] }] }) },
    { components: { securitySchemes: { key: { type: 'apiKey', in: 'header', name: 'X-Key' } } } },
  );

  const variables = { apiKey: 'k{{1}}', shop: 'a b', page: '&', name: '7', count: '8', other: '' };
  const { requests, notes } = await convert(document, variables);

  expect(requests[1]).toMatchObject({
    path: '/shops/a%20b?page=%26',
    headers: { 'x-key': 'k{{1}}' },
    body: '{"name":"7","count":8}',
  });
  expect(notes).toBe('no request uses these names of --variable: other');
});

it('a request of Postman without a URL is left out with a note', async () => {
  const item = [{ name: 'New Request', request: { method: 'GET' } }, { request: '{{base}}/a' }];

  const { requests, notes } = await convert({ 'a.json': json({ item }) }, { base: 'http://localhost' });

  expect([requests.map(({ path }) => path), notes]).toEqual([
    ['/a'],
    'left out the requests without a URL: New Request',
  ]);
});

it('a Swagger document gives its requests, and no $ref is fetched', async () => {
  const { requests, notes } = await convert({ 'a.json': SWAGGER });

  expect(requests).toMatchObject([
    { path: '/v1/pets?n=3', body: '{"name":"some"}' },
    { headers: { 'content-type': expect.stringMatching(/^multipart/) } },
    { path: '/v1/pets?n=3', body: expect.stringContaining('"parent":{') },
  ]);
  expect(notes).toContain('Nothing is fetched: http://localhost:1/a');
});

it('a file cannot include one from outside the project', async () => {
  const outside = join(writeProject({ secret: 'private' }), 'secret');

  const { requests, notes } = await convert({ 'a.http': `POST /a\n\n< ${outside}` });

  expect(requests[0]?.body).toBe('A sample file.\n');
  expect(notes).toContain('outside the project');
});

it.each([
  ['a.har', '{"log":\n{"entries":[1,\n]}}', 'a.har:3: this is not valid JSON'],
  [
    'a.har',
    '{"log":{"entries":[\n{"request":\n{"method":"GET"}}]}}',
    'a.har:3: log.entries[0].request.url is missing',
  ],
  [
    'a.json',
    '{"item":[\n{"request":{"url":"/a",\n"header":7}}]}',
    'a.json:3: item[0].request.header is 7, but must be a list',
  ],
  ['a.json', '{"requests":[],"order":[]}', 'format 1. Export it as 2.1'],
  ['a.json', '// A comment.\n{}', 'a.json:1: this is not valid JSON'],
  ['a.js', 'module.exports = {};', 'this is a program, and --from runs none'],
  ['a.json', '{"values":[]}', 'this is an environment'],
  ['a.yaml', 'openapi: 3.0.0\npaths:\n  /a: [\n', 'a.yaml:4: this is not valid YAML'],
  ['a.yaml', "openapi: 3.0.0\npaths:\n  /a:\n    $ref: '#/b'", 'a.yaml:4: the $ref "#/b" leads to nothing'],
  ['a.yaml', "openapi: 3.0.0\npaths:\n  /a: { $ref: '#/paths/~1a' }", 'a.yaml:3: the $ref leads in a circle'],
  ['a.yaml', 'openapi: 3.0.0\npaths: &a { b: *a }', 'contains itself'],
  ['a.http', 'POST /a\nAccept: */*\nsome text', '"some text" is no header. Put an empty line'],
  ['a.http', '@a = {{a}}\nGET /{{a}}', 'a.http:2: the variables refer to each other in a circle'],
  ['a.http', Buffer.from('GET /a\n\ncaf\xe9', 'latin1'), 'a.http: it is no text in UTF-8'],
])('a bad %s gets its line and cause (%#)', async (name, text, message) => {
  await expect(convert({ [name]: text })).rejects.toThrow(message);
});

it.each(
  Object.entries({
    'a.har': HAR,
    'postman.json': POSTMAN,
    'a.http': HTTP,
    'a.yaml': OPENAPI,
    'swagger.json': SWAGGER,
  }),
)('a damaged %s gives a file that loads, or its cause', async (name, sample) => {
  const folder = writeProject(BESIDE);
  await fc.assert(
    fc.asyncProperty(damaged(sample), async (text) => {
      writeFileSync(join(folder, name), text);
      await sent(folder, [name]).catch((error: unknown) => {
        expect(error).toBeInstanceOf(BadFile);
        expect(String(error)).toContain(folder);
        expect(String(error)).not.toMatch(/Cannot read|is not a function|malformed/);
      });
    }),
    { numRuns: runs(300, 60) },
  );
});

it('a generated OpenAPI document gives requests with the token of the login, and no placeholders', async () => {
  const body = (properties: object) => ({ content: { 'application/json': { schema: { properties } } } });
  const any = { example: 'any' };
  const order = {
    parameters: [
      { name: 'Authorization', in: 'header' },
      { name: 'x-access-token', in: 'header' },
      { name: 'cookie', in: 'header', required: true },
    ],
    requestBody: body({ unitPrice: any, isGift: any, color: { ...any, type: 'string' } }),
  };
  const paths = { '/login': { post: { requestBody: body({}) } }, '/orders': { post: order } };

  const { requests, notes } = await convert({ 'a.json': json({ openapi: '3.0.0', paths }) });

  expect(requests[1]).toMatchObject({
    headers: { authorization: 'Bearer T', 'x-access-token': 'T', cookie: 'sid=new' },
    body: '{"unitPrice":1,"isGift":true,"color":"any"}',
  });
  expect(notes).toMatch(/names no field.*POST \/login\n.*guessed.*unitPrice of POST \/orders/);
});

it('a mistake in a .http file gives a note for its request, and the others stay', async () => {
  const { requests, notes } = await convert({
    'a.http': 'POST /a\n{"a":1}\n###\nPOST /b\nsome text\n###\nPOST /c\n\nGET /d',
  });

  expect(requests).toMatchObject([{ path: '/a', body: '{"a":1}' }, { path: '/c' }]);
  expect(notes).toMatch(/no empty line.*line 2\n.*is no header.*a.http:5\n.*another request.*line 7/);
});

const HTTPYAC =
  '# @name made\nPOST /a\n\n{"a":1}\n?? status == 200\n{{\n  test();\n}}\n###\nGET /b/{{made.order.id}}\n?? status == 200\n\nHTTP/1.1 200 OK\n\n{}';

it('the assertions, scripts and saved answers of httpyac are not sent', async () => {
  const { requests, notes } = await convert({ 'a.http': HTTPYAC });

  expect(requests).toMatchObject([{ body: '{"a":1}' }, { path: '/b/9', body: '' }]);
  expect(notes).toMatch(/httpyac: line 5, line 6, line 11, line 13$/);
});

it('no order of the lines of httpyac sends an assertion', async () => {
  const property = fc.asyncProperty(fc.shuffledSubarray(HTTPYAC.split('\n')), async (lines) => {
    const { requests } = await convert({ 'a.http': ['GET /', '###', ...lines].join('\n') });

    expect(json(requests)).not.toContain('??');
  });
  await fc.assert(property, { seed: 1, numRuns: 50 });
});

it('a CSRF token that no answer of a HAR file has gets a note', async () => {
  const headers = pairs({ 'x-csrf-token': 'old-token' });
  const entries = [
    entry('POST', 'http://localhost/a', { headers }, { content: { text: '{"csrf":"next-token"}' } }),
    entry('POST', 'http://localhost/b', { headers: pairs({ 'x-csrf-token': 'next-token' }) }),
  ];

  expect((await convert({ 'a.har': json({ log: { entries } }) })).notes).toMatch(/CSRF token.*: POST \/a$/);
});
