/** Known bugs that need split reads, broken connections or failed lookups. */

import { findRaces } from './find.js';

const roles = ['server', 'client'];

findRaces({
  'a character split over chunks': {
    roles,
    text: `if (ROLE === 'server') http.createServer((req, res) => {
        let body = '';
        (FIXED ? req.setEncoding('utf8') : req).on('data', (data) => (body += data));
        req.on('end', () => (res.end(), body.includes('\\ufffd') && broken('a damaged character')));
      }).listen(PORT);
      else for (; ; await sleep(1_000)) await fetch(BASE, { method: 'POST', body: 'x'.repeat(2_000) + 'é' }).catch(() => {});`,
  },
  'a chunk taken as a whole message': {
    roles,
    text: `if (ROLE === 'server') net.createServer((s) => {
        let rest = '';
        s.on('error', () => {}).on('data', (data) => {
          const lines = ((FIXED ? rest : '') + data).split('\\n');
          rest = lines.pop();
          if (!lines.every(isJson)) broken('half a message');
        });
      }).listen(PORT);
      else for (; ; await sleep(1_000)) net.connect(PORT, SERVER).on('error', () => {}).end(JSON.stringify({ text: 'x'.repeat(3_000) }) + '\\n');`,
  },
  'a failed lookup at the start is kept': {
    roles,
    text: `const { lookup } = await import('node:dns/promises');
      if (ROLE === 'client') while (!(await lookup(SERVER).catch(() => !FIXED && (broken('no address'), true)))) await sleep(500);`,
  },
  'a truncated body taken as whole': {
    roles,
    text: `if (ROLE === 'server') http.createServer((_, res) => res.end('x'.repeat(3_000))).listen(PORT);
      else for (; ; await sleep(1_000)) http.get(BASE, (res) => {
        let bytes = 0;
        res.on('data', ({ length }) => (bytes += length)).on('close', () => (!FIXED || res.complete) && bytes < 3_000 && broken('cut short'));
      }).on('error', () => {});`,
  },
  'an http2 stream that ends without trailers': {
    roles,
    text: `const http2 = await import('node:http2');
      if (ROLE === 'server') http2.createServer((req, res) => (res.addTrailers({ done: 1 }), req.pipe(res))).listen(PORT);
      else for (; ; await sleep(100))
        for (const c = http2.connect(BASE).on('error', () => {}); !c.closed && !c.destroyed; await sleep(1_500)) {
          let [bytes, isDone] = [0, !FIXED];
          const s = c.request({ ':method': 'PUT' }).end(Buffer.alloc(70_000)).on('error', () => {}).on('trailers', () => (isDone = true));
          s.on('data', ({ length }) => (bytes += length)).on('end', () => isDone && bytes !== 70_000 && broken('cut short'));
        }`,
  },
  'ignored backpressure': {
    roles,
    text: `if (ROLE === 'server') net.createServer((s) => s.on('error', () => {}).resume()).listen(PORT);
      else for (; ; await sleep(100))
        for (const s = net.connect(PORT, SERVER).on('error', () => {}); s.writable; await sleep(200)) {
          if (!FIXED || !s.writableNeedDrain) s.write(Buffer.alloc(60_000));
          if (s.writableLength > 200_000) broken('the queue grows');
        }`,
  },
  'no new attempt after a break in the handshake': {
    roles,
    text: `function open(isAgain) {
        let [isConnected, got] = [false, ''];
        const s = net.connect(PORT, SERVER, () => (isConnected = true)).on('error', () => {}).on('data', (data) => (got += data));
        const beat = setInterval(() => s.write('.'), 500);
        s.on('close', () => {
          clearInterval(beat);
          if (!FIXED && isAgain && isConnected && got !== '' && !got.includes('\\n')) broken('it stays offline');
          setTimeout(open, 100, got.includes('\\n'));
        });
      }
      if (ROLE === 'server') net.createServer((s) => s.on('error', () => {}).on('data', () => s.write('.')).write('welcome\\n')).listen(PORT);
      else open(false);`,
  },
});
