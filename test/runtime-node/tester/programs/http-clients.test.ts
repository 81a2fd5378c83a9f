import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { HttpClientsOptions } from '../../../../runtime-node/tester/programs/http/clients.js';
import {
  check,
  defineProcesses,
  httpClients,
  httpService,
  type HttpExchange,
  type HttpRequest,
  type ProcessesDefinition,
  type ProgramOptions,
} from '../../../../runtime-node/processes/index.js';
import { inOwnTask } from '../../../../runtime-node/adapter/support/own-task.js';
import { chooseProfile } from '../../../../sim/system/choose-profile.js';
import { linearizable } from '../../../../sim/system/linearizable.js';
import { runSystem } from '../../../../sim/system/run.js';
import { useFolder } from './support.js';

const folder = useFolder();
const GET = { url: 'http://server', requests: { get: { path: '/' } } };

interface Extras extends Pick<ProcessesDefinition<object, HttpRequest, never>, 'watch'> {
  readonly judge?: ReturnType<typeof linearizable<number, HttpRequest, object>>;
  readonly listen?: string;
  readonly server?: ProgramOptions;
}

/** The result of `handler` is sent as JSON. */
async function service(
  handler: string,
  options: Partial<HttpClientsOptions> = {},
  { listen = '80', server, ...checks }: Extras = {},
) {
  const text = `import { createServer } from 'node:http'; import fs from 'node:fs';
    let count = 0; const seen = new Map();
    createServer((request, response) => {
      const { url, method, headers } = request; let body = '';
      const handle = async () => { ${handler} };
      request.setEncoding('utf8').on('data', (piece) => (body += piece)).on('end', async () =>
        response.setHeader('content-type', 'application/json').end(JSON.stringify(await handle())));
    }).listen(${listen});`;
  const processes = {
    server: await folder.program(text, server),
    clients: httpClients({ ...GET, ...options }),
  };
  return defineProcesses({ name: 'service', processes, ...checks });
}

const calm = (system: Awaited<ReturnType<typeof service>>) =>
  inOwnTask(() => runSystem(system, chooseProfile(system, 'calm').storm(1)));

describe('a property sees the decoded body', () => {
  const JSON_TEXT = `'{"name":"é"}'`;
  const answering = async (bodies: Readonly<Record<string, readonly [string, string, string?]>>) => {
    const answers = Object.entries(bodies).map(
      ([name, [bytes, encoding, charset = 'utf-8']]) =>
        `'/${name}': [() => ${bytes}, { 'content-encoding': '${encoding}', 'content-type': 'application/json; charset=${charset}' }]`,
    );
    const server = await folder.program(`import { createServer } from 'node:http'; import z from 'node:zlib';
      const answers = { ${answers.join()} };
      createServer(({ url }, response) => response.writeHead(200, answers[url]?.[1]).end(answers[url]?.[0]())).listen(80);`);
    const final = Object.fromEntries(Object.keys(bodies).map((name) => [name, { path: `/${name}` }]));
    const seen: Record<string, unknown> = {};
    const { warnings } = await calm(
      defineProcesses({
        name: 'bodies',
        processes: { server, clients: httpClients({ ...GET, clients: 1, final }) },
        watch: () => ({ exchanged: ({ name, body }) => void (seen[name] = body) }),
      }),
    );
    return { warnings, bodies: Object.keys(bodies).map((name) => seen[name]) };
  };

  it('in each encoding and charset', async () => {
    const { bodies, warnings } = await answering({
      gzip: [`z.gzipSync(${JSON_TEXT})`, 'GZIP'],
      deflate: [`z.deflateSync(${JSON_TEXT})`, 'deflate'],
      raw: [`z.deflateRawSync(${JSON_TEXT})`, 'deflate'],
      both: [`z.brotliCompressSync(z.gzipSync(${JSON_TEXT}))`, 'gzip, br'],
      latin: [`Buffer.from(${JSON_TEXT}, 'latin1')`, 'identity', 'ISO-8859-1'],
      wide: [`Buffer.from('\\ufeff' + ${JSON_TEXT}, 'utf16le').swap16()`, '', 'utf-16'],
      marked: [`'\\ufeff' + ${JSON_TEXT}`, ''],
    });

    expect([bodies, warnings]).toEqual([Array.from({ length: 7 }, () => ({ name: 'é' })), undefined]);
  });

  it('or a warning says why not', async () => {
    const { warnings } = await answering({
      unknown: [JSON_TEXT, 'compress'],
      broken: [JSON_TEXT, 'gzip'],
      bomb: ['z.gzipSync(Buffer.alloc(5 << 20), { level: 1 })', 'gzip'],
    });

    expect(warnings?.join()).toMatch(
      /incorrect header.*more than 4194304 bytes.*content-encoding is compress/,
    );
  });

  it.each([
    ['{"a":1}', [expect.stringContaining('"get" is JSON, but its content-type is not')]],
    ['[info] ready', undefined],
  ])('or text, with a warning if that is JSON: %s', async (text, expected) => {
    const system = await service(
      `response.removeHeader('content-type'); response.end('${text}'); await new Promise(() => {});`,
    );

    expect((await calm(system)).warnings).toEqual(expected);
  });
});

async function exchangesOf(handler: string, options: Partial<HttpClientsOptions>) {
  const all: HttpExchange[] = [];
  const { failure } = await calm(
    await service(handler, options, { watch: () => ({ exchanged: (each) => void all.push(each) }) }),
  );
  expect(failure).toBeUndefined();
  return (name: string) => all.filter((each) => each.name === name);
}

describe('httpClients', () => {
  const judge = linearizable<number, HttpRequest, object>(0, (count) => [
    count + 1,
    { status: 200, body: count + 1 },
  ]);

  it('draws values, and uses tokens, cookies and created ids', async () => {
    const named = await exchangesOf(
      `if (url.endsWith('login')) response.setHeader('set-cookie', body + '; Path=/');
       return { id: (count += 1), url, method, body, cookie: headers.cookie, token: headers.token };`,
      {
        url: 'http://server/api/',
        setup: {
          login: ({ client }) => ({ path: '/login', body: new URLSearchParams({ user: String(client) }) }),
        },
        requests: {
          create: {
            method: fc.constant('put'),
            path: '/é x',
            body: { list: [fc.string({ unit: 'grapheme' })] },
          },
          read: ({ pick, last }) => ({
            path: `/${pick<{ id: number }>('create').body.id}`,
            headers: { token: last<{ body: string }>('login').body.body },
          }),
        },
        final: { all: ({ all }) => all('create').map(() => ({ path: '/' })) },
      },
    );

    expect(named('login')).toHaveLength(3);
    expect(new Set(named('create').map(({ request }) => JSON.stringify(request))).size).toBeGreaterThan(5);
    for (const { request, body } of named('create'))
      expect(body).toMatchObject({
        method: 'PUT',
        url: '/api/%C3%A9%20x',
        body: JSON.stringify(request.body),
      });
    expect(named('read').length).toBeGreaterThan(5);
    for (const { client, body } of named('read'))
      expect(body).toMatchObject({ cookie: `user=${client}`, token: `user=${client}` });
    expect(named('all')).toHaveLength(named('create').length);
  });

  it('keeps a bounded part of a body, and of the cookies', async () => {
    const named = await exchangesOf(
      `if (url === '/') return headers.cookie.split(';').length;
       response.setHeader('set-cookie', Array.from({ length: 70 }, (_, n) => 'c' + n + '=1')); return 'x'.repeat(5 << 20);`,
      { clients: 1, setup: { large: { path: '/large' } } },
    );

    expect([String(named('large')[0]?.body).length, named('get')[0]?.body]).toEqual([4 << 20, 50]);
  });

  it('finds a race of a millisecond, and shrinks it to a few requests', async () => {
    const system = await service(
      'const was = count; await sleep(1); return (count = was + 1);',
      {},
      { judge },
    );

    const told = String(await check(system, { seeds: 3, profile: 'calm', shrinkRuns: 60 }).catch(String));

    expect(told).toContain('breaks "linearizability"');
    expect(told.match(/client \d+ +GET/g)?.length).toBeLessThanOrEqual(4);
  });

  it('finds a retry that counts twice, and passes one with an idempotency key', async () => {
    const options: Partial<HttpClientsOptions> = {
      retries: 3,
      requests: { add: ({ unique }) => ({ path: '/', body: unique }) },
    };
    const sweep = async (handler: string): Promise<void> =>
      check(await service(handler, options, { judge, server: { faults: ['network'] } }), {
        seeds: 4,
        shrinkRuns: 1,
      });

    await expect(sweep('return (count += 1);')).rejects.toThrow('linearizability');
    await expect(
      sweep('if (!seen.has(body)) seen.set(body, (count += 1)); return seen.get(body);'),
    ).resolves.toBeUndefined();
  });

  it('finds without a property that a kill leaves a lock behind', async () => {
    const system = await service(
      `if (count++ === 0 && fs.existsSync('lock')) { console.log('it is locked'); process.exit(1); } fs.writeFileSync('lock', '');`,
      {},
      { server: { faults: ['kill'] } },
    );

    await expect(check(system, { seeds: 3, shrinkRuns: 3 })).rejects.toThrow(
      /"the service answers".*after the faults ended, GET.*log lines:\s+it is locked/s,
    );
  });

  it.each([
    ['3000', 'server listens on port 3000, not on 80'],
    ['80, "localhost"', 'only for localhost'],
    ['80).close(', 'listens on no port'],
  ])('says briefly what is wrong with listen(%s)', async (listen, remedy) => {
    const told = String(await check(await service('', {}, { listen })).catch(String));

    expect(told).toContain(remedy);
    expect(told.split('\n').length).toBeLessThan(25);
  });

  it('reaches an exposed port of localhost', async () => {
    const { verdict } = await calm(
      await service('', {}, { listen: '80, "localhost"', server: { expose: [80] } }),
    );

    expect(verdict).toBe('valid');
  });

  it('reaches another host through a forwarded port of localhost', async () => {
    const define = async (forward: Readonly<Record<number, string>>) =>
      defineProcesses({
        name: 'forwarded',
        processes: {
          users: httpService({ answers: { '/ann': {} }, faults: [] }),
          server: await folder.program(
            `import http from 'node:http';
            http.get('http://localhost:81/ann', () => http.createServer((_, response) => response.end()).listen(80));`,
            { forward },
          ),
          clients: httpClients(GET),
        },
      });

    expect((await calm(await define({ 81: 'users:80' }))).verdict).toBe('valid');
    await expect(define({ 81: 'user' })).rejects.toThrow(
      'names "user", but the other hosts are users, clients',
    );
    await expect(define({ 81: 'users:http' })).rejects.toThrow('must have a host for each port');
  });

  it('shows each log line to a property', async () => {
    const system = await service(
      `console.error('a\\nb');`,
      {},
      { watch: () => ({ logLine: ({ process, text }) => (text === 'b' ? `quiet: ${process}` : undefined) }) },
    );

    expect((await calm(system)).failure).toMatchObject({ property: 'quiet', detail: 'server' });
  });

  it('gives the same run in both engines', async () => {
    const system = await service('return body;', {
      retries: 1,
      requests: { put: { path: '/', body: fc.jsonValue() } },
    });

    const inThread = runSystem(system, system.storm(4));

    expect(inThread.answered).toBeGreaterThan(0);
    expect(await inOwnTask(() => runSystem(system, system.storm(4)))).toEqual(inThread);
  });

  it.each([
    [{ url: 'http://localhost:3000' }, 'write the key of the service in `processes`: server'],
    [{ url: 'server:3000' }, "must be like 'http://server:3000'"],
    [{ retry: 1 }, 'no option "retry"'],
    [{ clients: 0 }, 'from 1 to 64'],
    [{ serverErrors: 'warn' }, "must be 'fail' or 'allow'. Delete it"],
    [{ overlap: 'no' }, 'must be true or false'],
    [{ requests: { a: { path: '/', status: '200' } } }, 'a number from 200 to 599'],
    [{ faults: ['kill'] }, "must be ['network'] or []"],
    [{ requests: [] }, 'requests by name'],
    [{ requests: { a: { path: 'x' } } }, 'requests.a: a request needs a path'],
    [{ requests: { a: { path: '/', json: {} } } }, 'no field "json"'],
    [{ requests: { a: { path: '/', body: new Map() } } }, 'a body must be'],
  ])('refuses %j', async (options, message) => {
    await expect(service('', options as Partial<HttpClientsOptions>)).rejects.toThrow(message);
  });

  it('names a request that throws', async () => {
    const { failure } = await calm(
      await service('', { requests: { read: ({ pick }) => pick('typo').request } }),
    );

    expect(failure?.detail).toContain('the request "read" throws TypeError: there is no request "typo"');
  });
});
