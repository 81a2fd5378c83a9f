/** Known races of sockets and timers. */

import { findRaces } from './find.js';

findRaces({
  // Node's fetch does not keep a connection whose server announces one second.
  'correct fetch with a short keep alive': {
    isCorrect: true,
    roles: ['server', 'client'],
    faults: ['network', 'pause'],
    text: `if (ROLE === 'server') http.createServer({ keepAliveTimeout: 1_000 }, (_, res) => res.end()).listen(PORT, SERVER);
      else for (; ; await sleep(1_500)) await fetch(BASE).catch(({ cause }) => /ECONNRESET|UND_ERR_SOCKET/.test(cause.code) && broken(cause.code));`,
  },
  // The server announces 72 s of keep-alive, and something on the way forgets connections after 5 s.
  'fetch behind a balancer': {
    roles: ['server', 'client'],
    faults: ['network', 'slow reader', 'clock'],
    text: `if (ROLE === 'server')
        http.createServer({ keepAliveTimeout: 72_000 }, ({ socket }, res) => {
          if (performance.now() - socket.usedAt > 5_000) return socket.resetAndDestroy();
          socket.usedAt = performance.now();
          (FIXED ? res.setHeader('connection', 'close') : res).end();
        }).listen(PORT, SERVER);
      else for (; ; await sleep(6_000)) await fetch(BASE).catch(({ cause }) => cause.code === 'ECONNRESET' && broken(cause.code));`,
  },
  // The server closes an idle connection while the next request is on its way.
  'keep alive reset': {
    roles: ['server', 'client'],
    faults: ['network', 'pause', 'slow reader', 'clock'],
    text: `if (ROLE === 'server')
        http.createServer({ keepAliveTimeout: 0 }, ({ socket }, res) => {
          clearTimeout(socket.idle);
          socket.idle = setTimeout(() => socket.destroy(), 1_000);
          res.end();
        }).listen(PORT, SERVER);
      else for (const agent = new http.Agent({ keepAlive: !FIXED }); ; await sleep(900))
        await new Promise((done) => http.get(BASE, { agent }, (res) => res.resume().on('end', done)).on('error', ({ code }) => done(code === 'ECONNRESET' && broken(code))));`,
  },
  // An idle socket is destroyed, but leaves the pool only at its close event.
  'pool gives a destroyed socket': {
    roles: ['server', 'client'],
    text: `let pooled;
      if (ROLE === 'server') net.createServer((s) => s.on('error', () => {}).resume()).listen(PORT, SERVER);
      else for (; ; await sleep(520)) {
        if (pooled?.isExpired) broken('the pool gave a destroyed socket');
        const socket = (pooled = net.connect(PORT, SERVER).on('error', () => {}));
        const leave = () => pooled === socket && (pooled = undefined);
        socket.on('close', leave).write('a');
        setTimeout(() => { socket.isExpired = true; socket.destroy(); if (FIXED) leave(); }, 500);
      }`,
  },
  // After a pause, timers run before an answer that arrived long ago.
  'timeout and answer both call back': {
    roles: ['server', 'client'],
    text: `if (ROLE === 'server') http.createServer((_, res) => setTimeout(() => res.end(), 200)).listen(PORT, SERVER);
      else for (; ; await sleep(100))
        await new Promise((done) => {
          let calls = 0;
          const callback = () => ((calls += 1) === 1 ? done() : FIXED || broken('called back twice'));
          const timer = setTimeout(callback, 1_000);
          fetch(BASE).then(() => (clearTimeout(timer), callback()), () => {});
        });`,
  },
  // A timer may fire up to a millisecond before its time, so a job that checks the clock is skipped.
  'timer fires early': {
    text: `for (let round = 0; round < 500; round += 1) {
        const due = performance.now() + 10;
        do await sleep(10); while (FIXED && performance.now() < due);
        if (performance.now() < due) broken('the job was skipped');
      }`,
  },
  'one read has two messages': {
    roles: ['server', 'client'],
    text: `if (ROLE === 'server') net.createServer((socket) => {
        let rest = '';
        socket.on('error', () => {}).on('data', (part) => {
          const lines = (rest + part).split('\\n');
          rest = lines.pop();
          if (lines.length > 0 && !(FIXED ? lines : [lines.join('')]).every(isJson)) broken('joined');
        });
      }).listen(PORT);
      else for (; ; await sleep(100)) for (const socket = net.connect(PORT, SERVER).on('error', () => {}); socket.writable; await sleep(200)) socket.write('{}\\n');`,
  },
  'a read ends inside a character': {
    roles: ['server', 'client'],
    text: `if (ROLE === 'server') net.createServer((socket) => {
        let text = '';
        (FIXED ? socket.setEncoding('utf8') : socket).on('error', () => {}).on('data', (part) => /\\ufffd.*\\n/.test((text += part)) && broken('split'));
      }).listen(PORT);
      else for (; ; await sleep(200)) net.connect(PORT, SERVER).on('error', () => {}).end('€'.repeat(2000) + '\\n');`,
  },
  'a cut answer is taken for a whole one': {
    roles: ['server', 'client'],
    text: `if (ROLE === 'server') http.createServer((_, res) => res.end(JSON.stringify('x'.repeat(5000)))).listen(PORT);
      else for (; ; await sleep(300)) http.get(BASE, (res) => {
        let text = '';
        res.on('data', (part) => (text += part)).on(FIXED ? 'end' : 'close', () => isJson(text) || broken('cut'));
      }).on('error', () => {});`,
  },
  'timers of different lengths are taken to keep their order': {
    text: `for (; ; await sleep(100)) {
        note({ type: 'waiting' });
        let isReady = false;
        const ready = sleep(10).then(() => sleep(10)).then(() => (isReady = true));
        await (FIXED ? ready : sleep(22));
        if (!isReady) broken('too early');
      }`,
  },
});
