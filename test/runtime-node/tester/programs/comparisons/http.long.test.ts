import { compareWithNode } from './compare.js';

compareWithNode({
  'agent false': `
    await web((req, res) => res.end(req.headers.connection)); say(await all(await get({ agent: false })));`,
  'bad request': `
    await web(() => {}); const client = dial(); client.write('what\\r\\n\\r\\n'); say((await all(client)).slice(0, 24));`,
  'client leaves': `
    const list = [];
    await web((req, res) => { seen(req, 'aborted error close', list); res.on('close', () => list.push('answer closed')); });
    const req = http.request(BASE, { method: 'POST' }).on('error', () => {});
    req.write('a');
    await sleep(60);
    req.destroy();
    await sleep(60);
    say(list);`,
  'client signal': `
    await web(() => {}); await tried(() => get({ signal: AbortSignal.timeout(30) }));`,
  'client timeout only emits': `
    await web(() => {}); const req = http.get(BASE, { timeout: 30 }); await event(req, 'timeout'); say(req.destroyed);`,
  'close and a silent connection': `
    const server = await web();
    const c = dial().resume();
    await once(server, 'connection');
    say(await within(100, new Promise((d) => server.close(d))));
    server.closeAllConnections();
    await sleep(30);
    say(c.destroyed);`,
  'close keeps a half sent request': `
    const server = await web((_, res) => res.end('a')); const client = dial().on('error', () => {}); const answer = all(client).catch(why);
    client.write('GET / HTTP/1.1\\r\\nhost: a\\r\\n'); await event(server, 'connection'); await sleep(200); server.close(); await sleep(30);
    client.write('connection: close\\r\\n\\r\\n'); say((await answer).slice(0, 15));`,
  'close lets a request finish': `
    const server = await web((_, res) => { server.close(); setTimeout(() => res.end('a'), 30); }); say(await all(await get()));`,
  'continue and trailers': `
    await web(async (req, res) => { res.write(await all(req)); res.addTrailers({ sum: '1' }); res.end(); });
    const req = http.request(BASE, { method: 'PUT', headers: { expect: '100-continue' } }); await once(req, 'continue');
    const [res] = await once(req.end('a'), 'response'); say(await all(res), res.trailers);`,
  'cut answer': `
    await canned('HTTP/1.1 200 OK\\r\\ncontent-length: 9\\r\\n\\r\\nabc'); const res = await get(); const list = seen(res.resume(), 'aborted end error close');
    await event(res, 'close'); say(list, res.complete);`,
  'date header': `
    await web((_, res) => res.end());
    for (const ms of [1100, 0]) { const { headers } = (await get()).resume(); say(Object.keys(headers), Math.abs(Date.now() - new Date(headers.date)) < 1900); await sleep(ms); }`,
  'handlers that throw': `
    process.on('uncaughtException', (e) => say('uncaught', e.message));
    await web((req, res) => { if (req.method === 'GET') { res.end('a'); throw new Error('handler'); } req.on('data', () => { res.end('b'); throw new Error('data'); }); });
    say(await all(await get({ agent: false })));
    const req = http.request(BASE, { method: 'POST', agent: false });
    req.flushHeaders();
    await sleep(30);
    req.end('x');
    say(await all(await event(req, 'response')));`,
  'hang up': `
    await web((req) => req.socket.destroy()); await get().catch(({ code, message }) => say(code, message));`,
  'headers timeout on a second request': `
    await web((_, res) => res.end(), { headersTimeout: 200, requestTimeout: 5000, connectionsCheckingInterval: 20 });
    const c = dial();
    c.write('GET / HTTP/1.1\\r\\nHost: a\\r\\n\\r\\n');
    await sleep(400);
    c.write('GET / HT');
    say((await within(2000, all(c))).match(/HTTP.{8}/g));
    say((await within(1000, all(dial()))).slice(0, 12));`,
  'headers too large': `
    await web((_, res) => res.end()); say((await get({ headers: { a: 'x'.repeat(20000) } })).statusCode);`,
  'keep alive reuses': `
    const server = await web((_, res) => res.end('a')); const list = seen(server, 'connection');
    for (let i = 0; i < 3; i += 1) { await all(await get()); await sleep(5); }
    say(list.length);`,
  'large upload to a slow handler': `
    await web(async (req, res) => { await sleep(50); let n = 0; for await (const p of req) n += p.length; res.end(String(n)); });
    say(await all(await get({ method: 'PUT' }, Buffer.alloc(9 << 20))));`,
  'late body listener': `
    await web(async (req, res) => { await sleep(30); res.end(await all(req)); }); say(await all(await get({ method: 'POST' }, 'abc')));`,
  'max sockets': `
    const server = await web((req, res) => setTimeout(() => res.end(req.url), 5)); const list = seen(server, 'connection');
    const agent = new http.Agent({ keepAlive: true, maxSockets: 1 });
    say(await Promise.all(['/a', '/b', '/c'].map(async (path) => all(await get({ agent, path })))), list.length);`,
  'order within one packet': `
    const list = [];
    await web((req, res) => { process.nextTick(() => list.push('tick ' + req.complete)); Promise.resolve().then(() => list.push('job ' + req.complete)); seen(req, 'data end close', list); seen(res, 'finish close', list); req.on('end', () => res.end()); });
    await all(await get({ method: 'POST' }, 'abc')); await sleep(20); say(list.splice(0)); await all(await get()); await sleep(20); say(list);`,
  'patched modules and channels': `
    const dns = (await import('node:dns')).default; const dc = await import('node:diagnostics_channel'); const list = [];
    for (const name of ['http.client.request.start', 'http.server.request.start', 'undici:request:create', 'undici:request:headers']) dc.subscribe(name, () => list.push(name));
    await web((_, res) => res.end('a')); const { lookup } = dns; dns.lookup = (name, ...rest) => (list.push(name), lookup(HOST, ...rest));
    http.globalAgent = new http.Agent();
    say((await get({ hostname: 'localhost' })).headers.connection);
    await fetch('http://localhost:' + PORT);
    say(list);`,
  pipelining: `
    await web((req, res) => setTimeout(() => res.end(req.url), req.url === '/a' ? 30 : 1));
    const c = dial();
    c.write('GET /a HTTP/1.1\\r\\nHost: a\\r\\n\\r\\nGET /b HTTP/1.1\\r\\nHost: a\\r\\nConnection: close\\r\\n\\r\\n');
    say((await all(c)).match(/\\n\\/./g));`,
  'post and answer': `
    await web(async (req, res) => res.writeHead(201, { 'x-a': ['1', '2'] }).end(await all(req)));
    const res = await get({ method: 'POST' }, 'hello'); say(res.statusCode, res.headers['x-a'], await all(res));`,
  refused: `
    await tried(get);`,
  'request timeout': `
    await web(() => {}, { requestTimeout: 100, headersTimeout: 100, connectionsCheckingInterval: 20 });
    const client = dial(); client.write('GET / HT'); say((await within(2_000, all(client))).slice(0, 16));`,
  'server closes idle connections': `
    await web((_, res) => res.end(), { keepAliveTimeout: 50 }); const client = dial().resume(); client.write('GET / HTTP/1.1\\r\\nhost: a\\r\\n\\r\\n');
    say(await within(4_000, event(client, 'close')));`,
  'server over a stream': `
    const { Duplex } = await import('node:stream'); const server = http.createServer((req, res) => res.end(req.url));
    say(await new Promise((d) => { const s = new Duplex({ read() {}, write: (t) => d(String(t).slice(-2)) }); server.emit('connection', s); s.push('GET /a HTTP/1.0\\r\\n\\r\\n'); }));`,
  'server without new': `
    // Old guides of socket.io and express begin so.
    await listening(http.Server((_, res) => res.end('a'))); say(await all(await get()));`,
  upgrade: `
    (await web(() => {})).on('upgrade', (_, s) => s.end('HTTP/1.1 101 OK\\r\\nconnection: upgrade\\r\\nupgrade: a\\r\\n\\r\\nrest'));
    const [, socket, head] = await once(http.get(BASE, { headers: { connection: 'upgrade', upgrade: 'a' } }), 'upgrade'); say(head + (await all(socket)));`,
});
