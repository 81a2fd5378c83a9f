import { compareWithNode } from './compare.js';
import { PEMS } from './pems.js';

const SESSION = `const http2 = await import('node:http2');
  const session = async (handler, options) => {
    const server = await listening(http2.createServer(options).on('stream', handler));
    return [http2.connect(BASE), server];
  };`;

compareWithNode({
  'exchange with trailers': `
    ${SESSION}
    const list = [];
    const [c] = await session((s, headers, flags) => { say(headers, flags, headers[http2.sensitiveHeaders]); seen(s, 'end finish wantTrailers close', list); s.additionalHeaders({ ':status': 102 }); s.respond({ a: ['1', '2'] }, { waitForTrailers: true, sendDate: false }); s.on('wantTrailers', () => s.sendTrailers({ b: 'x'.repeat(300) })).pipe(s); });
    const s = c.request({ ':method': 'POST', key: 'a', [http2.sensitiveHeaders]: ['key'] }).end('abc');
    for (const name of ['headers', 'response', 'trailers']) s.on(name, (h, flags) => say(name, h, flags));
    const own = seen(s, 'ready finish data end close');
    await once(s, 'close');
    await sleep(20);
    say(own, list, s.rstCode, s.id);`,
  'flow control': `
    ${SESSION}
    let isDone = false;
    const [c] = await session((s) => s.end(Buffer.alloc(1 << 20), () => (isDone = true)));
    const s = c.request();
    await sleep(100);
    say(isDone);
    say((await all(s)).length);
    await sleep(20);
    say(isDone);`,
  'a stream that is read slowly': `
    ${SESSION}
    let isDone = false;
    const [c] = await session((s) => s.end(Buffer.alloc(32 << 20), () => (isDone = true)));
    const s = c.request();
    await once(s, 'readable');
    say(s.read(1).length);
    await sleep(100);
    say(isDone, s.readableLength < 16 << 20);
    s.destroy();`,
  'graceful close': `
    // ends by itself
    ${SESSION}
    const [c, server] = await session((s) => { s.session.close(); server.close(); setTimeout(() => s.end('late'), 30); });
    const list = seen(c, 'error close');
    c.once('goaway', (...args) => say(args));
    say(await all(c.request()));
    process.on('exit', () => say(list));`,
  'limit of streams': `
    ${SESSION}
    let [open, most] = [0, 0];
    const [c] = await session((s) => { most = Math.max(most, (open += 1)); setTimeout(() => ((open -= 1), s.end('a')), 20); }, { settings: { maxConcurrentStreams: 2 } });
    for (const _ of [1, 2]) say(await Promise.all([1, 2, 3, 4].map(() => all(c.request()).catch((e) => e.message))), most);`,
  'lost connection': `
    ${SESSION}
    let socket;
    const [, server] = await session((s, { how }) => { s.on('error', () => {}).write('a'); setTimeout(() => (how === 'session' ? s.session.destroy(new Error()) : socket[how]()), 60); });
    await sleep(30);
    server.on('connection', (s) => (socket = s));
    for (const how of ['destroy', 'resetAndDestroy', 'session']) { const c = http2.connect(BASE); const list = seen(c, 'goaway error close'); const s = c.request({ how }); const own = seen(s, 'data aborted end error close'); await event(c, 'close'); await sleep(20); say(list, own, s.rstCode); }`,
  'push and files': `
    ${SESSION}
    fs.writeFileSync('a.txt', 'abc'.repeat(50000));
    const [c] = await session((s) => { s.session.altsvc('h2=":1"', s.id); s.pushStream({ ':path': '/b' }, (_, p) => p.respondWithFD(fs.openSync('a.txt'), {}, { offset: 1, length: 4 })); s.respondWithFile('a.txt'); });
    c.on('altsvc', say);
    const s = c.request();
    const [p, headers] = await once(c, 'stream');
    const list = seen(p, 'push');
    const [whole, pushed] = await Promise.all([all(s), all(p)]);
    say(headers[':path'], whole.length, pushed, p.id, list);`,
  resets: `
    ${SESSION}
    const list = [];
    const [c] = await session((s, { how }) => { seen(s, 'aborted error close', list); if (how === 'destroy') s.destroy(new Error()); if (how === 'refuse') s.close(7); if (how === 'cancel') s.write('a'); if (how === 'early') s.end('a'); });
    for (const how of ['destroy', 'refuse', 'cancel', 'early']) { const s = c.request({ how }, { endStream: how !== 'early' }); const own = seen(s, 'response data aborted end error close'); if (how === 'cancel') s.on('data', () => s.close(8)); await event(s, 'close'); await sleep(30); say(how, own, s.rstCode, list.splice(0)); }`,
  'secure with fallback': `
    ${SESSION}
    ${PEMS}
    const https = await import('node:https');
    await listening(http2.createSecureServer({ ...pems, allowHTTP1: true, origins: ['https://b'] }, async (req, res) => res.end(req.httpVersion + (await all(req)))));
    const url = 'https://localhost:' + PORT;
    const c = http2.connect(url, pems);
    say(await all(c.request({ ':method': 'PUT' }).end('a')), await all(c.request({ ':method': 'HEAD' })), c.alpnProtocol, c.originSet, await all(await event(https.get(url, pems), 'response')));`,
  'settings and ping': `
    ${SESSION}
    const [c] = await session(() => {}, { settings: { maxConcurrentStreams: 2, enableConnectProtocol: true } });
    await once(c, 'localSettings');
    say(c.remoteSettings, c.localSettings, c.state, http2.getDefaultSettings());
    say(await new Promise((d) => c.settings({ initialWindowSize: 9 }, (_, s) => d(s))), await new Promise((d) => c.ping(Buffer.from('12345678'), (_, ms, p) => d(String(p)))));
    c.setLocalWindowSize(1 << 20);
    say(c.state.localWindowSize);`,
  'too many headers': `
    ${SESSION}
    const [c] = await session((s) => s.end());
    for (const headers of [{ a: Array(200).fill('b') }, { a: 'b'.repeat(90000) }]) say(await all(c.request(headers)).catch((e) => e.message));`,
  'wrong peer': `
    ${SESSION}
    await web(); const c = http2.connect(BASE); c.request().on('error', () => {}); say((await event(c, 'error')).message);
    const server = await listening(http2.createServer(), PORT + 1);
    const failed = event(server, 'sessionError');
    await tried(() => get({ port: PORT + 1 }));
    say((await failed).message);`,
});
