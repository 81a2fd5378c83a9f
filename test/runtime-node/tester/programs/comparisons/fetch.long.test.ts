import { compareWithNode } from './compare.js';

compareWithNode({
  'abort at once sends nothing': `
    const paths = []; await web((req, res) => (paths.push(req.url), res.end())); await (await fetch(\`\${BASE}/first\`)).text(); await sleep(50);
    const stop = new AbortController(); fetch(\`\${BASE}/second\`, { method: 'POST', body: 'a', signal: stop.signal }).catch(() => {}); stop.abort();
    await sleep(200); say(paths);`,
  'abort before the body is read': `
    await web((_, res) => res.end('a')); const stop = new AbortController(); const res = await fetch(BASE, { signal: stop.signal });
    await sleep(50); stop.abort(); say(await res.text().catch(() => 'fails'));`,
  'blob upload': `
    await web(async (req, res) => res.end(\`\${(await all(req)).includes('content')}\`));
    const form = new FormData(); form.set('a', new Blob(['content']), 'a.txt');
    for (const body of [new Blob(['content']), form]) say(await (await fetch(BASE, { method: 'POST', body })).text());`,
  'body read twice': `
    await web((_, res) => res.end('a')); const res = await fetch(BASE); await res.text(); await tried(() => res.text()); say(res.bodyUsed);`,
  clone: `
    await web((_, res) => res.end('a')); const res = await fetch(BASE); const copy = res.clone(); say(await res.text(), await copy.text(), copy.url);`,
  'clone after reading': `
    await web((_, res) => res.end('a')); const res = await fetch(BASE); await res.text(); await tried(() => res.clone().status);`,
  'data url': `
    await tried(async () => (await fetch('data:text/plain,a')).text());`,
  'default headers': `
    await web(({ headers }, res) => res.end(Object.keys(headers).sort().join())); say(await (await fetch(BASE)).text());`,
  'encodings and integrity': `
    const zlib = await import('node:zlib');
    await web((req, res) => res.setHeader('content-encoding', req.url.slice(1)).end(zlib[req.url === '/br' ? 'brotliCompressSync' : 'deflateSync']('a')));
    for (const path of ['/br', '/deflate', '/gzip']) await tried(async () => (await fetch(BASE + path)).text());
    await tried(() => fetch(BASE + '/br', { integrity: 'sha256-AAAA' }));
    say(await (await fetch(URL.createObjectURL(new Blob(['b'])))).text());`,
  'form with a file': `
    await web(async (req, res) => res.setHeader('content-type', req.headers['content-type']).end(await all(req)));
    const body = new FormData();
    body.set('a', new File(['b'], 'c.txt'));
    body.set('d', new Blob(['e']));
    const form = await (await fetch(BASE, { method: 'POST', body })).formData();
    for (const f of [...form.values(), body.get('d')]) say(f instanceof File, f.name, await f.text(), Math.abs(f.lastModified - Date.now()) < 5000);`,
  'forwarded transfer encoding': `
    // A proxy passes on the headers that it got.
    await web((_, res) => res.end());
    await tried(async () => (await fetch(BASE, { method: 'POST', body: 'a', headers: { 'transfer-encoding': 'chunked' } })).status);`,
  gzip: `
    import { gzipSync } from 'node:zlib';
    await web((_, res) => res.setHeader('content-encoding', 'gzip').end(gzipSync('hello'))); say(await (await fetch(BASE)).text());`,
  'idle connection lets the process end': `
    // ends by itself
    (await web((req, res) => (req.socket.unref(), res.end('a')))).unref();
    say(await (await fetch(BASE)).text());
    const at = Date.now();
    process.on('exit', () => say(Date.now() - at < 2000));`,
  json: `
    await web(async (req, res) => res.setHeader('set-cookie', ['a=1', 'b=2']).end(await all(req)));
    const res = await fetch(BASE, { method: 'POST', body: '{"a":"é"}' }); say(res.ok, res.statusText, res.headers.getSetCookie(), await res.json());`,
  'large answer read late': `
    await web((_, res) => res.end('a'.repeat(1 << 20)));
    const res = await fetch(BASE);
    await sleep(50);
    say((await res.text()).length, (await (await fetch(BASE)).text()).length);`,
  'no content': `
    await web((_, res) => res.writeHead(204).end()); const res = await fetch(BASE); say(res.body, await res.text());`,
  'obeys a long keep alive hint': `
    const list = seen(await web((_, res) => res.end('a'), { keepAliveTimeout: 72_000 }), 'connection');
    await (await fetch(BASE)).text(); await sleep(4_500); await (await fetch(BASE)).text(); say(list.length);`,
  'other side closed': `
    await web((req) => req.socket.destroy()); await tried(() => fetch(BASE));`,
  'own dispatcher': `
    await web((_, res) => res.end()); let calls = 0;
    await fetch(BASE, { dispatcher: { dispatch() { calls += 1; throw new Error('no'); } } }).catch(() => {}); say(calls);`,
  pool: `
    const ports = new Set();
    await web((req, res) => (ports.add(req.socket.remotePort), res.end('a')));
    for (let i = 0; i < 6; i += 1) await (await fetch(BASE)).text();
    say(ports.size);
    await sleep(20);
    await Promise.all([1, 2, 3, 4].map(() => fetch(BASE)));
    say(ports.size);`,
  'redirect drops credentials': `
    await web((_, res) => res.writeHead(307, { location: \`http://\${HOST}:\${PORT + 1}/\` }).end());
    await listening(http.createServer(({ headers }, res) => res.end(\`\${headers.authorization} \${headers.cookie}\`)), PORT + 1);
    say(await (await fetch(BASE, { headers: { authorization: 'a', cookie: 'b' } })).text());`,
  'redirect modes': `
    let count = 0; await web((_, res) => ((count += 1), res.writeHead(302, { location: '/' }).end()));
    for (const redirect of ['manual', 'error', 'follow']) await tried(async () => (await fetch(BASE, { redirect })).status);
    say(count);`,
  refused: `
    await tried(() => fetch(BASE));`,
  reset: `
    await web((req) => req.socket.resetAndDestroy()); await tried(() => fetch(BASE));`,
  'streamed answer': `
    let answer; await web((_, res) => (answer = res).write('a')); const reader = (await fetch(BASE)).body.getReader();
    say((await reader.read()).value.length);
    answer.write('bc');
    say((await reader.read()).value.length);
    void reader.cancel();
    await event(answer, 'close');`,
  'streamed request': `
    let source;
    const server = await web(() => {});
    const body = new ReadableStream({ start: (controller) => (source = controller) });
    source.enqueue(Buffer.from('a'));
    fetch(BASE, { method: 'POST', body, duplex: 'half' }).catch(() => {});
    say(await within(3_000, event(server, 'request').then(() => 'the request has begun')));`,
  'timeout while the request streams': `
    await web(() => {}); const asked = fetch(BASE, { method: 'POST', body: new ReadableStream(), duplex: 'half', signal: AbortSignal.timeout(50) });
    say(await within(3_000, asked.catch(why)));`,
  'timeouts of a dispatcher': `
    await web((req, res) => req.url === '/body' && res.write('a')); new Headers(); const key = Symbol.for('undici.globalDispatcher.' + (parseInt(process.versions.undici) < 8 ? 1 : 2));
    say(typeof globalThis[Symbol.for('undici.globalDispatcher.1')].dispatch);
    globalThis[key] = new globalThis[key].constructor({ headersTimeout: 100, bodyTimeout: 100 });
    say(await Promise.all([fetch(BASE).catch(why), fetch(BASE + '/body').then((r) => r.text()).catch(why)]));`,
  'url with a password': `
    await web((_, res) => res.end()); await tried(async () => (await fetch(\`http://a:b@\${HOST}:\${PORT}/\`)).status);`,
  'websocket binary': `
    import { WebSocketServer } from 'ws';
    new WebSocketServer({ server: await web() }).on('connection', (s) => s.send(Buffer.from('ab')));
    const [{ data }] = await once(new WebSocket(\`ws://\${HOST}:\${PORT}\`), 'message'); say(data.constructor.name, await data.text());`,
  'websocket compression and protocol': `
    const { WebSocketServer } = await import('ws');
    new WebSocketServer({ server: await web(), perMessageDeflate: { threshold: 0 } }).on('connection', (s) => s.on('message', (d) => s.send(String(d))));
    const s = new WebSocket(BASE.replace('http', 'ws'), ['a']);
    await once(s, 'open');
    s.send('x'.repeat(70000));
    const [e] = await once(s, 'message');
    say(s.protocol, s.extensions, e.data.length, e instanceof MessageEvent);`,
  'websocket cut': `
    import { WebSocketServer } from 'ws';
    new WebSocketServer({ server: await web() }).on('connection', (s) => s.on('message', () => s.terminate()));
    const socket = new WebSocket(\`ws://\${HOST}:\${PORT}\`); socket.onopen = () => socket.send('a');
    const [{ code, wasClean }] = await once(socket, 'close'); say(code, wasClean);`,
  'websocket echo and close': `
    import { WebSocketServer } from 'ws';
    new WebSocketServer({ server: await web() }).on('connection', (s) => s.on('message', (m) => { s.send(\`\${m}\`); s.close(4000, 'bye'); }));
    const socket = new WebSocket(\`ws://\${HOST}:\${PORT}\`); socket.onopen = () => socket.send('a'); socket.onmessage = ({ data }) => say(data);
    const [{ code, reason }] = await once(socket, 'close'); say(code, reason);`,
  'websocket package with ping': `
    import { WebSocket as Client, WebSocketServer } from 'ws';
    new WebSocketServer({ server: await web() });
    const socket = new Client(\`ws://\${HOST}:\${PORT}\`);
    await once(socket, 'open');
    socket.ping('a');
    say(\`\${await event(socket, 'pong')}\`);`,
  'websocket refused': `
    const socket = new WebSocket(\`ws://\${HOST}:\${PORT}\`); const list = [];
    for (const type of ['error', 'close']) socket.addEventListener(type, () => list.push(type));
    await until(() => list.length > 0); await sleep(300); say(list);`,
});
