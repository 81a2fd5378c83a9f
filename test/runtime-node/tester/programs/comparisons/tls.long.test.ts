import { compareWithNode } from './compare.js';
import { PEMS } from './pems.js';

compareWithNode({
  handshake: `
    ${PEMS}
    const tls = await import('node:tls');
    await listening(tls.createServer({ ...pems, requestCert: true, ALPNProtocols: ['b', 'a'], SNICallback: (name, done) => setTimeout(done, 5, null, tls.createSecureContext(pems)) }, (s) => (s.write([s.servername, s.alpnProtocol, s.authorized, s.getPeerCertificate().subject.CN].join()), s.pipe(s))));
    const options = { ...pems, host: HOST, port: PORT, servername: 'localhost' };
    const c = tls.connect({ ...options, ALPNProtocols: ['a', 'b'] });
    const list = seen(c, 'connect secureConnect end close');
    c.end('!');
    await once(c, 'secureConnect');
    say(c.alpnProtocol, c.authorized, c.getProtocol(), c.getCipher(), c.getPeerCertificate().fingerprint256, c.getPeerX509Certificate().subject, c instanceof net.Socket);
    say(await all(c));
    await sleep(30);
    say(list);
    say((await event(tls.connect({ ...options, ALPNProtocols: ['c'] }), 'error')).code);`,
  'a client that begins with a write': `
    ${PEMS}
    const tls = await import('node:tls');
    await listening(tls.createServer(pems, (s) => s.once('data', (data) => s.end(data))));
    const raw = dial();
    await once(raw, 'connect');
    const c = new tls.TLSSocket(raw);
    c.write('hello');
    say(await all(c));`,
  'over a stream and a proxy': `
    ${PEMS}
    const tls = await import('node:tls');
    const { Duplex } = await import('node:stream');
    await listening(tls.createServer({ ...pems, ALPNProtocols: ['a'] }, (s) => s.write('first')));
    await listening(net.createServer((s) => s.pipe(dial()).pipe(s)), PORT + 1);
    const raw = dial();
    const stream = new Duplex({ read() {}, write: (d, _, done) => raw.write(d, done) });
    raw.on('data', (d) => stream.push(d));
    for (const socket of [stream, dial({ port: PORT + 1 })]) say(String(await within(3000, event(tls.connect({ ...pems, socket, servername: 'localhost' }), 'data'))));`,
  'own check of the server': `
    ${PEMS}
    const https = (await import('node:https')).default;
    await listening(https.createServer(pems, (req, res) => res.end(String(req.socket.encrypted))));
    const url = 'https://localhost:' + PORT;
    say((await event(https.get(url, { ...pems, agent: false, checkServerIdentity: (name) => new Error(name) }), 'error')).message);
    https.globalAgent = new https.Agent({ ...pems, keepAlive: true });
    for (const _ of [1, 2]) { const req = https.get(url); say(await all(await event(req, 'response')), req.reusedSocket); await sleep(10); }`,
  'peer leaves in the handshake': `
    ${PEMS}
    const tls = await import('node:tls'); await tcp((s) => s.resume().end()); say((await event(tls.connect(PORT, HOST), 'error')).message);
    const server = await listening(tls.createServer({ ...pems, handshakeTimeout: 50 }), PORT + 1);
    dial({ port: PORT + 1 });
    say((await event(server, 'tlsClientError')).code);`,
  'upgrade of a socket': `
    ${PEMS}
    const tls = await import('node:tls');
    await tcp((s) => s.once('data', () => { s.write('go'); const t = new tls.TLSSocket(s, { ...pems, isServer: true }); t.write('hello '); t.pipe(t); }));
    const socket = dial();
    socket.write('start');
    await once(socket, 'data');
    say(await all(tls.connect({ ...pems, socket, servername: 'localhost' }).end('a')));
    await sleep(20);
    say(socket.destroyed);`,
});
