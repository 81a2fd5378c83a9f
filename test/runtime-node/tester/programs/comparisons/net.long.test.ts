import { compareWithNode } from './compare.js';

compareWithNode({
  'dns lookup event': `
    await tcp(); const client = dial({ host: 'localhost', family: 4 }); const list = seen(client, 'lookup connect ready');
    await event(client, 'ready'); say(list);`,
  'dns lookup forms': `
    import dns from 'node:dns';
    say(await dns.promises.lookup('localhost', 4), await dns.promises.lookup(HOST, { all: true }));
    await new Promise((done) => dns.lookup(HOST, (...results) => done(say(results))));`,
  'active resources': `
    const [c, s, server] = await pair();
    await sleep(20);
    say(process.getActiveResourcesInfo().filter((n) => /TCP/.test(n)).sort(), [c, s, server].map((x) => process._getActiveHandles().includes(x)));`,
  'address after a reset': `
    const [c, s] = await pair({ pauseOnConnect: true });
    c.resetAndDestroy();
    await sleep(50);
    say(s.remoteAddress);
    say(why(await new Promise((d) => s.write('a', d))));`,
  'address in use': `
    await tcp(); const { code, syscall } = await event(net.createServer().listen(PORT, HOST), 'error'); say(code, syscall);`,
  'addresses of both ends': `
    const [c, s, server] = await pair({}, { localAddress: HOST, localPort: PORT + 1 });
    say(server.address(), c.address(), s.remoteAddress, s.remotePort - PORT, s.localFamily, c.readyState, await new Promise((d) => server.getConnections((_, n) => d(n))));
    c.resetAndDestroy();`,
  'async local storage': `
    const store = new (await import('node:async_hooks')).AsyncLocalStorage();
    await store.run('server', () => web((req, res) => req.resume().on('end', () => res.end(String(store.getStore())))));
    for (const n of [1, 2]) await store.run(n, () => new Promise((d) => http.get(BASE, (res) => res.on('data', (t) => say(String(t), store.getStore())).on('end', () => d(say(store.getStore()))))));
    await store.run(3, () => new Promise((d) => dial().on('connect', function () { say(store.getStore()); this.destroy(); }).on('close', () => d(say(store.getStore())))));`,
  'back pressure and drain': `
    const [client, accepted] = await pair(); while (client.write(Buffer.alloc(8_192)));
    say(client.writableNeedDrain); accepted.resume(); await once(client, 'drain'); say(client.writableLength);`,
  'callback of a blocked write after a reset': `
    const [client, accepted] = await pair(); client.on('error', () => {});
    const called = new Promise((done) => client.write(Buffer.alloc(12 << 20), () => done('called')));
    await sleep(50); accepted.resetAndDestroy(); say(await within(1_000, called));`,
  'callback of a blocked write after destroy': `
    const [client] = await pair(); const called = new Promise((done) => client.write(Buffer.alloc(12 << 20), () => done('called')));
    await sleep(50); client.destroy(); say(await within(1_000, called));`,
  classes: `
    say(http.createServer() instanceof net.Server); await tried(() => typeof net.Socket()); await tried(() => typeof http.Server());`,
  'close twice': `
    const server = await tcp(); for (let i = 0; i < 2; i += 1) say(why(await new Promise((done) => server.close(done))));`,
  'connect again after close': `
    await tcp((s) => s.end('a')); const client = dial().on('data', (bytes) => say(\`\${bytes}\`)); await event(client, 'close');
    await event(client.connect(PORT, HOST), 'close');`,
  'connect with a signal': `
    await tcp(); const stop = new AbortController(); const client = dial({ signal: stop.signal }); await once(client, 'connect');
    stop.abort(); say(why(await event(client, 'error')));`,
  'destroy while connecting': `
    let n = 0;
    const list = [];
    await tcp((s) => { n += 1; seen(s.resume(), 'end error close', list); });
    const c = dial();
    await new Promise((d) => process.nextTick(() => process.nextTick(d)));
    c.destroy();
    await sleep(50);
    say(n, list);`,
  'destroy with unread data': `
    const [client, accepted] = await pair(); const list = seen(client.resume(), 'error close');
    client.write(Buffer.alloc(200_000)); await sleep(200); accepted.destroy(); await event(client, 'close'); say(list);`,
  'end delivers a large write': `
    const [client, accepted] = await pair(); client.end(Buffer.alloc(2 << 20, 'a')); say((await all(accepted)).length);`,
  'events of an echo': `
    await tcp((s) => s.pipe(s)); const client = dial(); const list = seen(client, 'connect ready data end close error');
    client.end('a'); await event(client, 'close'); say(list, client.bytesRead, client.bytesWritten);`,
  'half open server answers late': `
    await tcp((s) => s.resume().on('end', () => setTimeout(() => s.end('late'), 20)), { allowHalfOpen: true });
    say(await all(dial().end('a')));`,
  'idle timeout does not close': `
    const [client] = await pair(); await event(client.setTimeout(20), 'timeout'); say(client.destroyed, client.readyState);`,
  'ipv6 loopback': `
    const server = net.createServer((s) => s.end(s.remoteAddress + s.remoteFamily)).listen(PORT, '::1'); await once(server, 'listening');
    say(server.address(), await all(net.connect(PORT, '0:0::1'))); await tried(() => all(dial()));`,
  lines: `
    import { createInterface } from 'node:readline';
    const [client, accepted] = await pair(); client.end('a\\r\\nb\\nc'); for await (const line of createInterface({ input: accepted })) say(line);`,
  'listen with a signal': `
    const stop = new AbortController(); const server = net.createServer().listen({ port: PORT, host: HOST, signal: stop.signal });
    await once(server, 'listening'); stop.abort(); await sleep(30); say(server.listening);`,
  'loopback is faster than a timer': `
    const [c, s] = await pair(); s.pipe(s); c.write('a'); await event(c, 'data');
    say(await within(process.env.WAVETANK ? 40 : 30_000, (async () => { for (let i = 0; i < 30; i += 1) { c.write('a'); await event(c, 'data'); } return 'done'; })()));`,
  'max connections': `
    const [, , server] = await pair(); server.maxConnections = 1; const list = seen(server, 'connection drop');
    dial().on('error', () => {}); await until(() => list.length > 0); say(list);`,
  'megabyte before destroy': `
    await tcp((s) => { s.write(Buffer.alloc(1 << 20)); s.destroy(); }); say((await all(dial())).length);`,
  'old style inheritance': `
    const { inherits } = await import('node:util');
    function Own() { net.Server.call(this, (s) => s.end('a')); } inherits(Own, net.Server);
    function Client() { net.Socket.call(this); } inherits(Client, net.Socket);
    await listening(new Own()); say(await all(new Client().connect(PORT, HOST)), http.Server() instanceof net.Server);`,
  onread: `
    await tcp((s) => s.end('abc'));
    say(await within(1_000, new Promise((done) => dial({ onread: { buffer: Buffer.alloc(9), callback: (count) => done(count) } }))));`,
  'order of first events': `
    const list = [];
    const server = await tcp((s) => (list.push('connection'), s.end()));
    const c = dial().resume();
    seen(c, 'lookup connect ready end finish close', list);
    await event(c, 'close');
    say(list);`,
  'own lookup with two addresses': `
    const lookup = (name, options, done) => setTimeout(done, 1, null, [{ address: '::1', family: 6 }, { address: HOST, family: 4 }]);
    const error = await event(net.connect({ host: 'service', port: PORT, lookup }), 'error'); say(error.name, error.errors.map((e) => e.message));
    await tcp((s) => s.end('a')); const c = net.connect({ host: 'service', port: PORT, lookup }); say(await all(c), c.autoSelectFamilyAttemptedAddresses);`,
  'pause on connect and counters': `
    const [c, s] = await pair({ pauseOnConnect: true });
    c.write('é', 'utf16le');
    c.cork();
    c.write('6162', 'hex');
    c.write(new Uint8Array(2));
    c.end('é', 'latin1');
    await sleep(50);
    say(s.bytesRead, c.bytesWritten); say(Buffer.concat(await s.toArray()).toString('hex'), s.bytesRead);`,
  'pipeline when the peer resets': `
    import { pipeline } from 'node:stream/promises';
    const [client, accepted] = await pair(); setTimeout(() => accepted.resetAndDestroy(), 20);
    await tried(() => pipeline(client, fs.createWriteStream('a')));`,
  refused: `
    const client = dial(); const list = seen(client, 'connect end error close');
    const error = event(client, 'error'); say(await event(client, 'close'), list, (await error).message, (await error).errno);`,
  'remote address after close': `
    const [client, accepted] = await pair(); client.destroy(); await event(accepted.resume(), 'close'); say(accepted.remoteAddress);`,
  'settings start fresh': `
    const dns = (await import('node:dns')).default; const tls = (await import('node:tls')).default;
    say(net.getDefaultAutoSelectFamily(), net.getDefaultAutoSelectFamilyAttemptTimeout(), dns.getDefaultResultOrder(), http.globalAgent.maxSockets > 1, http.globalAgent.options, http.STATUS_CODES[499], http.METHODS.length, tls.DEFAULT_MIN_VERSION, dns.getServers().includes(HOST + ':' + PORT), http.maxHeaderSize, Headers.prototype.a);
    net.setDefaultAutoSelectFamily(false);
    net.setDefaultAutoSelectFamilyAttemptTimeout(20);
    dns.setDefaultResultOrder('ipv4first');
    http.globalAgent.maxSockets = 1;
    http.globalAgent.options.a = 1;
    http.STATUS_CODES[499] = 'Gone';
    tls.DEFAULT_MIN_VERSION = 'TLSv1.3';
    dns.setServers([HOST + ':' + PORT]);
    Headers.prototype.a = 1;
    http.METHODS.push('ASK');
    say(net.getDefaultAutoSelectFamily(), dns.promises.getDefaultResultOrder(), dns.promises.getServers(), dns.getServers());`,
  'timeout checks its value': `
    const [client] = await pair(); for (const ms of ['100', NaN, -1]) await tried(() => void client.setTimeout(ms));`,
  'two writes to a closed peer': `
    const [c, s] = await pair({}, { allowHalfOpen: true }); c.on('error', () => {}).resume(); s.destroy(); await sleep(30);
    for (let i = 0; i < 2; i += 1) say(why(await new Promise((d) => c.write('a', d)))), await sleep(30);`,
  'unix socket': `
    const server = net.createServer((s) => s.end('a')).listen('own.sock'); await once(server, 'listening'); say(await all(net.connect('own.sock')));`,
  'unix socket file': `
    const server = http.createServer((req, res) => res.end(String(req.socket.remoteAddress))).listen('a.sock'); await once(server, 'listening');
    say(server.address(), fs.statSync('a.sock').isSocket(), await all(await get({ socketPath: 'a.sock', agent: false })));
    say((await event(net.createServer().listen('a.sock'), 'error')).message); await new Promise((d) => server.close(d)); say(fs.existsSync('a.sock'));
    say((await event(net.connect('a.sock'), 'error')).message); fs.writeFileSync('a.sock', ''); say((await event(net.connect('a.sock'), 'error')).code);`,
  'unref lets the process end': `
    // ends by itself
    const [c, s, server] = await pair(); for (const each of [c, s, server]) each.unref(); process.on('exit', () => say('exit'));`,
  'waiting writes arrive as one chunk': `
    const [client, accepted] = await pair({ pauseOnConnect: true }, { noDelay: true });
    for (const part of 'abc') { client.write(part); await sleep(20); }
    say(\`\${await event(accepted.resume(), 'data')}\`);`,
  'write after own end': `
    const [client] = await pair(); const list = seen(client, 'error close'); client.end(); client.write('a'); await event(client, 'close'); say(list);`,
  'write before connect to a closed port': `
    const c = dial();
    const list = seen(c, 'error close');
    c.write('a', (e) => list.push(why(e)));
    c.end((e) => list.push(why(e)));
    await event(c, 'close');
    await sleep(5);
    say(list);`,
  'write in the turn of a reset': `
    const [c, s] = await pair();
    const list = seen(c, 'error end close');
    s.resetAndDestroy();
    c.write('a', (e) => list.push(why(e)));
    await sleep(30);
    say(list);`,
  'write just after the end event': `
    const [client, accepted] = await pair(); const list = seen(client, 'end error close'); accepted.end();
    await event(client.resume(), 'end'); client.write('a'); await sleep(200); say(list);`,
  'write to a destroyed peer': `
    const [client, accepted] = await pair({}, { allowHalfOpen: true }); const list = seen(client.resume(), 'end error close');
    accepted.destroy(); await event(client, 'end');
    for (let i = 0; i < 3; i += 1) { client.write('a'); await sleep(50); }
    say(list);`,
  'udp connected': `
    const dgram = await import('node:dgram');
    const a = dgram.createSocket('udp4').bind(PORT, HOST);
    await once(a, 'listening');
    const b = dgram.createSocket('udp4').bind(PORT + 1, HOST);
    await once(b, 'listening');
    await new Promise((d) => b.connect(PORT, HOST, d));
    b.send(['a', 'b']);
    say(await once(a, 'message'), b.remoteAddress());
    b.send('');
    say((await once(a, 'message'))[1].size);
    a.close();
    b.send('c');
    say((await event(b, 'error')).message);
    b.disconnect();
    await tried(() => b.remoteAddress());`,
  'udp options': `
    const dgram = await import('node:dgram'); const a = dgram.createSocket('udp6');
    for (const call of [() => a.address(), () => a.setBroadcast(true), () => a.getRecvBufferSize()]) await tried(call);
    await once(a.bind(PORT, '::1'), 'listening');
    for (const call of [() => a.address(), () => a.setTTL(0), () => a.setTTL(9), () => (a.setRecvBufferSize(10000), a.getRecvBufferSize()), () => a.getSendQueueSize()]) await tried(call);
    a.send('a', PORT, '::1');
    say((await once(a, 'message'))[1]);
    say((await event(dgram.createSocket('udp6').bind(PORT, '::1'), 'error')).message);
    a.close();
    await tried(() => a.close());`,
  'udp too large': `
    import dgram from 'node:dgram';
    const socket = dgram.createSocket('udp4').bind(PORT, HOST); await once(socket, 'listening');
    say(why(await new Promise((done) => socket.send(Buffer.alloc(70_000), PORT, HOST, done))));`,
  'pending input of an idle socket': `// from Node 22
    const [client, accepted] = await pair({ pauseOnConnect: true });
    say(accepted._handle.hasPendingRead?.());
    client.write('a'); await until(() => accepted._handle.hasPendingRead?.() !== false);
    say(accepted._handle.hasPendingRead?.());`,
});
