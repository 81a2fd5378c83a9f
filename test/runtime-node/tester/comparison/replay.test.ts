import { expect, it } from 'vitest';
import { httpClients, redis } from '../../../../runtime-node/processes/index.js';
import { MAX_LOGIN_REQUESTS } from '../../../../runtime-node/tester/comparison/login.js';
import { adviceOfTours } from '../../../../runtime-node/tester/comparison/tour.js';
import { comparisonLines, gapsOfComparison } from '../../../../sim/sweep/comparison-summary.js';
import { useFolder } from '../programs/support.js';
import { ASK, compare, systemOf, type Service } from './support.js';

const folder = useFolder();
const hosts = { cache: await redis({ faults: [] }) };
const code = `${ASK}
  const write = () => ask('INCR', 'a');
  const routes = {
    '/a': write, '/b': write, '/api/c': write, '/idle': () => {}, '/page': (_, response) => response.writeHead(500),
    '/form': async (_, response) => (await write(), response.writeHead(302, { location: '/login?next=1' })),
    '/login': async (_, response) => (await ask('SET', 'session', 's1'), response.setHeader('set-cookie', 'sid=s1').write('{"token":"t1"}')),
    '/guarded': async ({ cookie, authorization }, response) =>
      cookie !== 'sid=s1' || authorization !== 't1' ? response.writeHead(401)
        : (await ask('GET', 'session')) === 's1' ? ask('SET', 'n', Number(await ask('GET', 'n')) + 1) : response.writeHead(403),
  };
  http.createServer(async (request, response) => {
    try { await (routes[request.url] ?? (() => response.writeHead(404)))(request.resume().headers, response); } catch { response.statusCode = 500; }
    response.end();
  }).listen(80);`;
const post = (path: string, more: object = {}) => ({
  method: 'POST',
  path,
  status: 200,
  wrote: true,
  ...more,
});
const login = { requests: [{ method: 'POST', path: '/login' }], headers: { authorization: '{{token}}' } };

async function replayed(lines: object[], clients: Service['clients'] = {}, seeds = 0) {
  const system = await systemOf(folder, {
    code,
    hosts,
    lines,
    clients: { compare: { trials: 1 }, ...clients },
  });
  const { report, keys } = await compare(system, { seeds, keepGoing: true });
  const { comparison } = report;
  return {
    ...comparison?.replay,
    report,
    keys,
    gaps: gapsOfComparison(comparison).join(),
    lines: comparisonLines(comparison).join('\n'),
  };
}

it('a request counts only with its recorded status, redirect and write', async () => {
  const result = await replayed([
    post('/a'),
    post('/b', { status: 201 }),
    post('/idle'),
    post('/idle', { wrote: false }),
    post('/form', { status: 302, redirect: '/orders/:id' }),
    post('/guarded', { refused: true }),
  ]);

  expect(result).toMatchObject({
    replayed: 1,
    writing: 4,
    gaps: expect.stringMatching(/^too few.*POST \/idle/),
  });
  expect(result.unlisted).toEqual({
    'POST /b': '200, but 201 in the recording',
    'POST /idle': '200 without a write, but it wrote in the recording',
    'POST /form': '302 to /login, but 302 to /orders/:id in the recording',
  });
});

it.each([
  [
    'no list is an empty one',
    ['/a', '/b'],
    undefined,
    /^some recorded routes do not replay/,
    /^(?!.*warning)/s,
  ],
  [
    'a list without it gives no verdict',
    ['/a', '/b'],
    {},
    /"POST \/guarded": "401, but 200/,
    /^(?!.*warning)/s,
  ],
  [
    'a list with it keeps the verdict',
    ['/a', '/b'],
    { 'POST /guarded': 'a', 'POST /a': 'b' },
    /^$/,
    /remove these.*: POST \/a$/,
  ],
  [
    'a list does not excuse half of the routes',
    ['/a'],
    { 'POST /guarded': 'a' },
    /^too few/,
    /POST \/guarded \(401\)/,
  ],
])('a route that does not replay: %s', async (_, working, notReplayed, gaps, lines) => {
  const result = await replayed(
    [...working, '/guarded'].map((path) => post(path)),
    notReplayed && { notReplayed },
  );

  expect([result.gaps, result.lines]).toEqual([expect.stringMatching(gaps), expect.stringMatching(lines)]);
});

it('a route must write all its recorded tables again, and any other lost write gives a warning', async () => {
  const result = await replayed([
    post('/a'),
    post('/a', { wrote: ['seats'] }),
    post('/b'),
    post('/b', { status: 201 }),
  ]);

  expect([result.replayed, result.unlisted]).toEqual([
    1,
    { 'POST /a': expect.stringContaining('without a write to seats') },
  ]);
  expect(result.lines).toContain(
    'only some of the recorded writes of these routes replay: POST /b (200, but 201',
  );
});

it('a prefix is put before the paths that lack it, route by route', async () => {
  const lines = ['/a', '/c', '/api/c'].map((path) => post(path));

  expect(await replayed(lines, { prefix: { '*': '/api', 'POST /a': '' } })).toMatchObject({
    replayed: 2,
    writing: 2,
  });
  await expect(replayed(lines, { prefix: { 'POST /x': '/api' } })).rejects.toThrow(
    'no recorded request has that route',
  );
});

it('`healthPath` replaces a recorded page that always fails', async () => {
  expect(await replayed([{ path: '/page' }, post('/a')], { healthPath: '/idle' })).toMatchObject({
    keys: [],
    replayed: 1,
  });
});

it.each<[string, object, Service['clients'], string[]]>([
  ['fails', {}, {}, ['no server error without a fault: POST /page']],
  ['passes if the recording has it', { status: 500 }, {}, []],
  ['passes if `notReplayed` lists its route', {}, { notReplayed: { 'POST /page': 'it needs S3' } }, []],
])('a recorded request that gets 500 without a fault %s', async (_, recorded, clients, failures) => {
  const lines = [post('/a'), post('/page', recorded)];

  expect((await replayed(lines, { ...clients, compare: false, serverErrors: 'fail' })).keys).toEqual(
    failures,
  );
});

it('a login serves the comparison and the seeds', async () => {
  const { keys, report } = await replayed(
    [post('/guarded', { headers: { authorization: 'mock' } })],
    { login },
    1,
  );

  expect(keys).toEqual(['race: POST /guarded']);
  expect([report.verdicts.valid, report.requests?.['recorded']?.misses?.['401']]).toEqual([1, undefined]);
});

it.each([
  [{ requests: [{ path: '/absent' }] }, '`login` fails: GET /absent gets 404'],
  [{ ...login, headers: { a: '{{jwt}}' } }, 'no answer of `login` has a value for {{jwt}}'],
])('a login that fails is named as the cause (%#)', async (given, text) => {
  expect((await replayed([post('/guarded')], { login: given })).lines).toContain(text);
});

it.each([
  [{ login: { path: '/login' } }, 'must be like { requests'],
  [{ login: { requests: [{ url: '/login' }] } }, 'login.requests[0]: a request has no field "url"'],
  [{ login: { requests: Array(MAX_LOGIN_REQUESTS + 1).fill({ path: '/' }) } }, 'at most'],
  [{ healthPath: 'up' }, "must be like '/health'"],
  [{ prefix: 'api/' }, "must be like '/api'"],
  [{ notReplayed: ['POST /a'] }, 'a reason for each route'],
])('a bad option is refused (%#)', async (options, text) => {
  await expect(replayed([post('/a')], options as never)).rejects.toThrow(text);
  expect(() => httpClients({ url: 'http://a', requests: { a: { path: '/' } }, ...options } as never)).toThrow(
    'Add `recorded`',
  );
});

it('a missing column names the command that renews the schema, and another error does not', () => {
  const warningsOf = (sqlState: string) => {
    const visit = { step: { recorded: post('/a') }, outcome: { answers: [], sqlState, sqlError: 'no' } };
    return adviceOfTours([{ visits: [visit], lacked: [], unmatched: {} } as never]).map(({ text }) => text);
  };

  expect([warningsOf('42703'), warningsOf('23505')]).toEqual([
    [expect.stringContaining('init --record')],
    [],
  ]);
});
