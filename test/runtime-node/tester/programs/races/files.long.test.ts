/** Known races of files. */

import { findRaces } from './find.js';

findRaces({
  // Node's manual of fs gives no order to calls that do not wait for each other.
  'appends out of order': {
    text: `for (let round = 0; round < 50; round += 1) {
        fs.writeFileSync('log', '');
        const calls = [];
        for (const line of '0123456789') calls.push(FIXED ? await fsp.appendFile('log', line) : fsp.appendFile('log', line));
        await Promise.all(calls);
        if (fs.readFileSync('log', 'utf8') !== '0123456789') broken('the log is out of order');
        note({ type: 'saved' });
        await sleep(300);
      }`,
  },
  // Two calls both find the folder missing.
  'check then mkdir': {
    text: `const ensure = (path) => (FIXED ? fsp.mkdir(path, { recursive: true }) : fsp.stat(path).catch(() => fsp.mkdir(path)));
      for (let round = 0; round < 20; round += 1) {
        await Promise.all([ensure(\`d\${round}\`), ensure(\`d\${round}\`)]).catch(({ code }) => code === 'EEXIST' && broken('EEXIST'));
        await sleep(100);
      }`,
  },
  // Correct if a new process gets a new pid, as under systemd. In a container it is a bug.
  'correct pid file': {
    isCorrect: true,
    faults: ['kill'],
    text: `const isAlive = (pid) => { try { return process.kill(pid, 0); } catch { return false; } };
      if (fs.existsSync('pid') && isAlive(Number(fs.readFileSync('pid', 'utf8')))) broken('refuses to start: it runs already');
      fs.writeFileSync('next', \`\${process.pid}\`);
      fs.renameSync('next', 'pid');
      setInterval(() => note({ type: 'working' }), 200);`,
  },
  // The last line is written without waiting, and the process exits.
  'exit before the write': {
    text: `fs.writeFileSync('log', '');
      process.on('exit', () => fs.readFileSync('log', 'utf8') === 'last words' || broken('the last line is lost'));
      note({ type: 'working' });
      await sleep(1_000);
      const written = fsp.appendFile('log', 'last words');
      if (FIXED) await written;
      process.exit(1);`,
  },
  // The process dies between the truncation and the write.
  'kill while saving': {
    files: { 'state.json': '{}' },
    faults: ['kill'],
    text: `if (!isJson(fs.readFileSync('state.json', 'utf8'))) broken('the state is empty after a restart');
      for (let round = 0; ; round += 1) {
        note({ type: 'saving' });
        await fsp.writeFile(FIXED ? 'next' : 'state.json', JSON.stringify({ round }));
        if (FIXED) await fsp.rename('next', 'state.json');
        await sleep(100);
      }`,
  },
  // The same program as "kill while saving", under all faults.
  'power cut while saving': {
    files: { 'state.json': '{}' },
    text: `if (!isJson(fs.readFileSync('state.json', 'utf8'))) broken('the state is empty after a restart');
      for (let round = 0; ; round += 1) {
        note({ type: 'saving' });
        const text = JSON.stringify({ round });
        await (FIXED ? fsp.writeFile('next', text, { flush: true }).then(() => fsp.rename('next', 'state.json')) : fsp.writeFile('state.json', text)).catch(() => {});
        await sleep(100);
      }`,
  },
  // The file is synced and renamed, but its folder is not synced before the answer.
  'rename acknowledged without a sync': {
    roles: ['server', 'client'],
    files: { count: '0' },
    text: `if (ROLE === 'server') {
        let count = Number(fs.readFileSync('count', 'utf8'));
        let queue = Promise.resolve();
        const folder = await fsp.open('.');
        http.createServer((_, res) => (queue = queue.then(async () => {
          await fsp.writeFile('next', \`\${(count += 1)}\`, { flush: true });
          await fsp.rename('next', 'count');
          if (FIXED) await folder.sync();
          res.end(\`\${count}\`);
        }).catch(() => res.destroy()))).listen(PORT, SERVER);
      } else for (let last = 0; ; await sleep(200)) {
        const got = await fetch(BASE, { signal: AbortSignal.timeout(1_000) }).then((res) => res.json()).catch(() => undefined);
        if (got <= last) broken('a number was given twice');
        last = got ?? last;
      }`,
  },
  // The count that `write` returns is ignored.
  'short write on a full disk': {
    text: `const text = JSON.stringify({ pad: 'x'.repeat(20_000) });
      for (;;) {
        let file;
        try {
          file = await fsp.open('next', 'w');
          await (FIXED ? file.writeFile(text) : file.write(text));
          await file.sync();
          await fsp.rename('next', 'state.json');
          if (!isJson(fs.readFileSync('state.json', 'utf8'))) broken('half a file was published');
        } catch { /* the old state stays */ }
        await file?.close();
        await sleep(300);
      }`,
  },
  // Two saves overlap, and the file ends with the tail of the longer one.
  'two writes to one file': {
    text: `for (let round = 0; round < 100; round += 1) {
        const first = fsp.writeFile('state.json', JSON.stringify({ round, items: ['a', 'b', 'c'] }));
        if (FIXED) await first;
        const results = await Promise.allSettled([first, fsp.writeFile('state.json', JSON.stringify({ round }))]);
        if (results.every(({ reason }) => !reason) && !isJson(await fsp.readFile('state.json', 'utf8'))) broken('the file is no JSON');
        note({ type: 'saved' });
        await sleep(150);
      }`,
  },
  'a reader sees a truncated file': {
    text: `fs.writeFileSync('state', '{}');
      for (; ; await sleep(200)) {
        const saved = FIXED ? fsp.writeFile('next', '[1]').then(() => fsp.rename('next', 'state')) : fsp.writeFile('state', '[1]');
        const [text] = await Promise.all([fsp.readFile('state', 'utf8'), saved]);
        if (!isJson(text)) broken('half a file');
      }`,
  },
  'read, modify and write': {
    text: `const add = async () => fsp.writeFile('count', String(Number(await fsp.readFile('count')) + 1));
      for (; ; await sleep(200)) {
        fs.writeFileSync('count', '0');
        await (FIXED ? add().then(add) : Promise.all([add(), sleep(1).then(add)]));
        if (fs.readFileSync('count', 'utf8') !== '2') broken('a lost update');
      }`,
  },
  'two saves share a temporary name': {
    text: `const save = (name) => fsp.writeFile(name, '{}').then(() => fsp.rename(name, 'state')).catch(({ code }) => code === 'ENOENT' && broken(code));
      for (; ; await sleep(200)) await Promise.all([save('a'), save(FIXED ? 'b' : 'a')]);`,
  },
  'check, then take a lock file': {
    text: `const take = () => FIXED ? fsp.writeFile('lock', '', { flag: 'wx' }).then(() => 1, () => 0) : fsp.access('lock').then(() => 0, () => fsp.writeFile('lock', '').then(() => 1));
      for (; ; await sleep(200)) {
        fs.rmSync('lock', { force: true });
        if ((await Promise.all([take(), take()])).every(Boolean)) broken('two holders');
      }`,
  },
  'a kill leaves a lock file': {
    text: `if (FIXED) fs.rmSync('lock', { force: true });
      for (; ; await sleep(200)) {
        if (fs.existsSync('lock')) broken('locked for ever');
        fs.writeFileSync('lock', ''); fs.unlinkSync('lock');
      }`,
  },
  'a kill inside a synchronous save': {
    files: { state: '{}' },
    faults: ['kill'],
    text: `if (!isJson(fs.readFileSync('state', 'utf8'))) broken('empty');
      setInterval(() => FIXED ? (fs.writeFileSync('next', '{}'), fs.renameSync('next', 'state')) : fs.writeFileSync('state', '{}'), 500);`,
  },
  'a power cut between two renames': {
    files: { state: '{}' },
    faults: ['power cut'],
    text: `if (!fs.existsSync('state')) broken('no state');
      for (; ; await sleep(200)) {
        fs.writeFileSync('next', '{}', { flush: true });
        if (!FIXED) fs.renameSync('state', 'backup');
        fs.renameSync('next', 'state');
      }`,
  },
  'a torn log': {
    files: { log: '' },
    text: `const lines = fs.readFileSync('log', 'utf8').split('\\n'), rest = lines.pop();
      const torn = FIXED ? [...lines, ''].findIndex((line) => !isJson(line)) : lines.length;
      if (torn < lines.length - 1 || (!FIXED && rest !== '')) broken('a damaged record');
      fs.truncateSync('log', lines.slice(0, torn).reduce((size, line) => size + line.length + 1, 0));
      const log = await fsp.open('log', 'a');
      for (; ; await sleep(500)) await log.sync().then(() => log.appendFile(JSON.stringify('x'.repeat(5000)) + '\\n')).catch(() => process.exit(1));`,
  },
  'a mark overtakes its record': {
    faults: ['power cut'],
    text: `const file = await fsp.open('log', fs.constants.O_RDWR | fs.constants.O_CREAT);
      const { buffer } = await file.read(new Uint32Array(2048));
      if (buffer[1024] > buffer[0]) broken('a mark without its record');
      for (let n = buffer[0] + 1; ; n += 1, await sleep(200))
        for (const at of [0, 4096]) { await file.write(Uint32Array.of(n), 0, 4, at); if (FIXED || at > 0) await file.sync(); }`,
  },
  'a sleep in place of an await': {
    text: `for (let round = 0; ; round += 1, await sleep(200)) {
        const saved = fsp.writeFile('state', String(round));
        await (FIXED ? saved : sleep(20));
        if (!fs.existsSync('state') || fs.readFileSync('state', 'utf8') !== String(round)) broken('not saved yet');
      }`,
  },
  'a stream is used before it has finished': {
    text: `for (; ; await sleep(200)) {
        fs.writeFileSync('out', '');
        const stream = fs.createWriteStream('out').end('{}');
        if (FIXED) await new Promise((done) => stream.on('finish', done));
        if (!isJson(await fsp.readFile('out', 'utf8'))) broken('incomplete');
      }`,
  },
  'a watcher reads half a file': {
    text: `fs.mkdirSync('in', { recursive: true });
      fs.watch('in', (_, name) => isJson(fs.readFileSync('in/' + name, 'utf8')) || broken('incomplete'));
      for (; ; await sleep(200)) await (FIXED ? fsp.writeFile('next', '{}').then(() => fsp.rename('next', 'in/a')) : fsp.writeFile('in/a', '{}'));`,
  },
  'a failed write is ignored': {
    text: `for (; ; await sleep(200)) {
        const error = await new Promise((done) => fs.writeFile('next', '{"orders":[1,2,3]}', done));
        if (error && FIXED) continue;
        fs.renameSync('next', 'state');
        if (!isJson(fs.readFileSync('state', 'utf8'))) broken('half a file was published');
      }`,
  },
});
