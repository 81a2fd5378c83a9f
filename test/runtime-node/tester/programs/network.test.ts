import { describe, expect, it } from 'vitest';
import { check, defineProcesses } from '../../../../runtime-node/processes/index.js';
import { runs } from '../../../support/tiers.js';
import { runWith, useFolder, valuesOf } from './support.js';

const folder = useFolder();
const target = { node: 1 };

const ECHO = `import net from 'node:net'; net.createServer((socket) => socket.on('error', () => {}).pipe(socket)).listen(7);`;

describe('TCP', () => {
  it('delivers every byte once and in order until the connection breaks', async () => {
    const faults = ['network', 'pause', 'slow reader'] as const;
    const server = await folder.program(ECHO, { faults });
    const client = await folder.program(
      `import net from 'node:net'; import { randomBytes } from 'node:crypto';
      for (let round = 0; round < 5; ) {
        const socket = net.connect(7, 'server');
        const got = [];
        const closed = new Promise((done) => socket.on('data', (data) => got.push(data)).on('error', () => {}).on('close', done));
        const parts = Array.from({ length: 10 }, (_, i) => randomBytes(i === 5 && round === 0 ? 70_000 : 1 + i));
        for (const part of parts) { socket.write(part); await sleep(Math.random() * 400); }
        socket.end();
        await closed;
        const [sent, echoed] = [Buffer.concat(parts), Buffer.concat(got)];
        if (!sent.subarray(0, echoed.length).equals(echoed)) note({ isSame: false });
        else if (echoed.length === sent.length) (round += 1), note({ isSame: true });
      }`,
      { faults },
    );
    const system = defineProcesses<{ isSame: boolean }>({
      name: 'echo',
      processes: { server, client },
      watch() {
        let rounds = 0;
        return {
          note: ({ isSame }) => (isSame ? void (rounds += 1) : 'the echo is the same: it is not'),
          unfinished: () => (rounds < 5 ? `${rounds} rounds are done` : undefined),
        };
      },
    });

    await expect(check(system, { seeds: Math.min(40, runs(40)) })).resolves.toBeUndefined();
  });

  it('gives the errors of Node for a closed port, an unknown name and a port in use', async () => {
    const server = await folder.program(
      `import net from 'node:net'; net.createServer().listen(8, 'localhost');`,
    );
    const client =
      await folder.program(`import net from 'node:net'; import { once } from 'node:events'; import { lookup } from 'node:dns/promises';
      const tell = async (emitter) => note({ value: (await once(emitter, 'error'))[0].code });
      await tell(net.connect(7, 'server'));
      await tell(net.connect(8, 'server'));
      net.createServer().listen(9);
      await tell(net.createServer().listen(9));
      note({ value: await lookup('server') });
      note({ value: await (await import('node:util')).promisify((await import('node:dns')).lookup)('server') });`);

    expect(await valuesOf({ server, client })).toEqual([
      'ECONNREFUSED',
      'ECONNREFUSED',
      'EADDRINUSE',
      { address: '10.0.0.1', family: 4 },
      { address: '10.0.0.1', family: 4 },
    ]);
  });

  it('tells the peer of kill -9 at once, and of a power cut only when it sends', async () => {
    const server = await folder.program(ECHO);
    const client = await folder.program(`import net from 'node:net';
      const socket = net.connect(7, 'server').resume().on('error', () => {}).on('close', () => note({}));
      setTimeout(() => socket.write('x'), 5000);`);
    const crash = { type: 'Crash', atMs: 1000, untilMs: 2000, target } as const;

    const killed = await runWith({ server, client }, [{ ...crash, type: 'Signal', signal: 'SIGKILL' }]);
    const cut = await runWith({ server, client }, [crash]);

    expect([killed, cut].map(({ facts }) => facts.map(({ atMs }) => Math.floor(atMs / 1000)))).toEqual([
      [1],
      [5],
    ]);
  });

  it('makes a writer wait for a slow reader', async () => {
    const server = await folder.program(
      `import net from 'node:net'; net.createServer((socket) => socket.resume()).listen(7);`,
    );
    const client = await folder.program(`import net from 'node:net';
      await sleep(100);
      net.connect(7, 'server').write(Buffer.alloc(1 << 20), () => note({}));`);

    const fast = await runWith({ server, client });
    const slow = await runWith({ server, client }, [{ type: 'SlowReader', atMs: 50, untilMs: 4000, target }]);

    expect([fast, slow].map(({ facts }) => facts.map(({ atMs }) => Math.floor(atMs / 1000)))).toEqual([
      [0],
      [4],
    ]);
  });
});

describe('UDP', () => {
  it('passes datagrams on, and loses those that are sent during a partition', async () => {
    const server = await folder.program(`import dgram from 'node:dgram';
      const socket = dgram.createSocket('udp4', (data, { port, address }) => socket.send(['re ', data], port, address)).bind(7);
      dgram.createSocket('udp4').bind({ port: 7 }).on('error', ({ code }) => note({ value: code }));`);
    const client = await folder.program(`import dgram from 'node:dgram';
      const socket = dgram.createSocket('udp4', (data) => note({ value: String(data) }));
      for (const i of [0, 1, 2]) { await sleep(1000); socket.send('abc', i, 1, 7, 'server'); }
      await sleep(1000);
      socket.send(Buffer.alloc(70_000), 7, 'server', ({ code }) => socket.close(() => note({ value: code })));`);

    expect(
      await valuesOf({ server, client }, [{ type: 'Isolate', atMs: 1500, untilMs: 2500, target }]),
    ).toEqual(['EADDRINUSE', 're a', 're c', 'EMSGSIZE']);
  });
});

describe('names and groups', () => {
  it('answers a Resolver with the addresses of hosts, and no other records', async () => {
    const a = await folder.program(`import dns from 'node:dns/promises';
      const resolver = new dns.Resolver();
      const tell = async (asked) => note({ value: await asked.catch(({ code }) => code) });
      const cancelled = tell(resolver.resolve4('a'));
      resolver.cancel();
      await cancelled;
      await tell(resolver.resolve4('A.', { ttl: true }));
      await tell(dns.resolveSrv('a'));
      await tell(dns.resolveTxt('b'));
      await tell(dns.reverse('10.0.0.1'));
      await tell(dns.lookupService('10.0.0.1', 80));`);

    expect(await valuesOf({ a })).toEqual([
      'ECANCELLED',
      [{ address: '10.0.0.1', ttl: 30 }],
      'ENODATA',
      'ENOTFOUND',
      ['a'],
      { hostname: 'a', service: 'http' },
    ]);
  });

  it('gives a broadcast to all hosts, and a multicast to the members of its group', async () => {
    const a = await folder.program(`import dgram from 'node:dgram'; import { hostname } from 'node:os';
      const socket = dgram.createSocket('udp4', (data) => note({ value: data + ' at ' + hostname() })).bind(7);
      await sleep(100);
      if (hostname() === 'b') socket.addMembership('239.1.1.1');
      else {
        await sleep(100);
        await new Promise((done) => socket.send('x', 7, '10.0.0.255', ({ code }) => done(note({ value: code }))));
        socket.setBroadcast(true);
        socket.send('all', 7, '10.0.0.255');
        socket.send('group', 7, '239.1.1.1');
      }`);

    expect(new Set(await valuesOf({ a, b: a }))).toEqual(
      new Set(['EACCES', 'all at a', 'all at b', 'group at b']),
    );
  });

  it('leaves the file of a Unix socket behind when its process is killed', async () => {
    const a = await folder.program(`import net from 'node:net';
      net.createServer().listen('/tmp/a.sock', () => note({ value: 'listens' })).on('error', ({ code }) => note({ value: code }));`);

    expect(
      await valuesOf({ a }, [{ type: 'Signal', signal: 'SIGKILL', atMs: 100, untilMs: 200, target }]),
    ).toEqual(['listens', 'EADDRINUSE']);
  });
});

it.each([
  ['the option `fd` of a socket', `net.createServer().listen({ fd: 99 })`],
  ['the option `pskCallback` of tls', `tls.connect({ port: 1, pskCallback() {} })`],
  ['dns.setServers with a simulated host', `dns.setServers(['127.0.0.1']); dns.resolve4('a', () => {})`],
])('refuses %s', async (name, text) => {
  const a = await folder.program(
    `import dns from 'node:dns'; import net from 'node:net'; import tls from 'node:tls'; ${text}`,
  );

  expect((await runWith({ a })).failure?.detail).toContain(`${name} is not simulated`);
});

describe('HTTP', () => {
  it('lets a plain server stand in for one with TLS, and an EventSource connect again', async () => {
    const server = await folder.program(`import http from 'node:http';
      http.createServer(({ headers }, response) => response.setHeader('content-type', 'text/event-stream').end('id: 7\\ndata: after ' + headers['last-event-id'] + '\\n\\n')).listen(443);`);
    const client = await folder.program(`const source = new EventSource('https://server');
      source.onmessage = ({ data }) => (note({ value: data }), data === 'after 7' && source.close());
      await sleep(10_000);`);

    expect(await valuesOf({ server, client })).toEqual(['after undefined', 'after 7']);
  });

  it('keeps at most 1,000 unused parsers', async () => {
    const a = await folder.program(`import { parsers } from '_http_common';
      note({ value: Array.from({ length: 1_010 }, () => parsers.alloc()).filter((parser) => parsers.free(parser)).length });`);

    expect(await valuesOf({ a })).toEqual([1_000]);
  });

  it('runs fastify, and answers fetch and http.get', async () => {
    const server = await folder.program(`import fastify from 'fastify'; import { gzipSync } from 'node:zlib';
      const app = fastify();
      app.post('/double', async ({ body }) => ({ result: 2 * body.n }));
      app.get('/old', (_, reply) => reply.redirect('/packed'));
      app.get('/packed', (_, reply) => reply.header('content-encoding', 'gzip').send(gzipSync('unpacked')));
      app.get('/never', () => new Promise(() => {}));
      await app.listen({ port: 80, host: '0.0.0.0' });`);
    const client = await folder.program(`import http from 'node:http';
      await sleep(100);
      const post = { method: 'POST', headers: { 'content-type': 'application/json' }, body: '{"n":21}' };
      note({ value: await (await fetch('http://server/double', post)).json() });
      note({ value: await new Response((await fetch(new Request('http://server/double', post))).body).text() });
      note({ value: await (await fetch('http://server/old')).text() });
      note({ value: await fetch('http://server/never', { signal: AbortSignal.timeout(500) }).catch((error) => error.name) });
      http.get('http://server/absent', (answer) => note({ value: answer.resume().statusCode }));`);

    expect(await valuesOf({ server, client })).toEqual([
      { result: 42 },
      '{"result":42}',
      'unpacked',
      'TimeoutError',
      404,
    ]);
  });

  it('passes TLS through, on loopback too, and lets a server close', async () => {
    const a = await folder.program(`import https from 'node:https';
      const server = https.createServer({}, (request, response) => response.end(String(request.socket.encrypted))).listen(443);
      note({ value: await (await fetch('https://localhost/')).text() });
      server.close(() => note({ value: 'closed' }));
      process.on('exit', () => note({ value: 'exit' }));`);

    expect(await valuesOf({ a })).toEqual(['true', 'closed', 'exit']);
  });

  it('gives the events of the global WebSocket as an EventTarget does', async () => {
    const a = await folder.program(`import { WebSocketServer } from 'ws'; import { once } from 'node:events';
      new WebSocketServer({ port: 80 }).on('connection', (peer) => (peer.send('hello'), peer.close(4000, 'bye')));
      const socket = new WebSocket('ws://a');
      const [[{ data }], [{ code, reason }]] = await Promise.all([once(socket, 'message'), once(socket, 'close')]);
      note({ value: [data, code, reason, socket.readyState === WebSocket.CLOSED] });`);

    expect(await valuesOf({ a })).toEqual([['hello', 4000, 'bye', true]]);
  });

  it('connects the global WebSocket to a server of the ws package', async () => {
    const server = await folder.program(`import { WebSocketServer } from 'ws';
      new WebSocketServer({ port: 80 }).on('connection', (socket) => socket.on('message', (data) => socket.send('re: ' + data)));`);
    const client = await folder.program(`const socket = new WebSocket('ws://server');
      socket.onopen = () => socket.send('hello');
      socket.onmessage = ({ data }) => (note({ value: data }), socket.close(1000));
      socket.onclose = ({ code }) => note({ value: code });`);

    expect(await valuesOf({ server, client })).toEqual(['re: hello', 1000]);
  });
});
