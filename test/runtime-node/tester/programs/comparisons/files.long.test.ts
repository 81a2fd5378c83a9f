/** The modules for files and paths. No case depends on rights, because the real process may run as root. */

import { compareWithNode } from './compare.js';

compareWithNode({
  'aborted write': `await tried(() => fsp.writeFile('a', 'x', { signal: AbortSignal.abort() })); say(fs.existsSync('a'));`,
  'buffer changed after the call': `// before Node 26. There, the real write races with the next statement, so its result differs from run to run.
    const bytes = Buffer.from('old'); const written = fsp.writeFile('a', bytes); bytes.write('new'); await written; say(fs.readFileSync('a', 'utf8'));`,
  'codes below a file': `fs.writeFileSync('f', ''); await tried(() => fsp.stat('f/a/b')); await tried(() => fsp.mkdir('f/a', { recursive: true })); await tried(() => fsp.readFile('f/', 'utf8'));`,
  'codes of missing files': `for (const name of ['readFile', 'stat', 'unlink', 'readdir', 'rmdir', 'access', 'truncate', 'realpath', 'rm']) await tried(() => fsp[name]('none'));
    await tried(() => fsp.writeFile('none/a', '')); await tried(() => fsp.rename('none', 'b'));`,
  'copy a folder': `fs.mkdirSync('a'); fs.writeFileSync('a/f', 'x'); await fsp.cp('a', 'b', { recursive: true }); say(fs.readdirSync('b'));`,
  'copy file': `fs.writeFileSync('a', 'x'); await fsp.copyFile('a', 'b'); await tried(() => fsp.copyFile('a', 'b', fs.constants.COPYFILE_EXCL)); say(fs.readFileSync('b', 'utf8'));`,
  'error fields': `await fsp.rename('none', 'b').catch(({ message, path, dest }) => say(message, path, dest));`,
  'exclusive create': `say((await Promise.allSettled([1, 2, 3].map(() => fsp.writeFile('lock', '', { flag: 'wx' })))).map(({ reason }) => why(reason)).sort());`,
  'file beside the program': `await tried(() => fs.readFileSync(new URL(import.meta.url)).length > 0);`,
  flags: `for (const flag of ['r', 'r+', 'w', 'w+', 'a', 'a+', 'ax']) { fs.writeFileSync('a', 'abc'); await tried(() => (fs.writeSync(fs.openSync('a', flag), 'X', 1), fs.readFileSync('a', 'utf8'))); }`,
  'folders have their own numbers': `fs.mkdirSync('a'); fs.mkdirSync('b'); say(fs.statSync('a').ino === fs.statSync('b').ino);`,
  'handle emits close': `const file = await fsp.open('a', 'w'); await tried(() => void file.on('close', () => say('close'))); await file.close();`,
  listing: `fs.mkdirSync('d/e', { recursive: true }); for (const name of ['d/b', 'd/a', 'd/e/c']) fs.writeFileSync(name, '');
    say(fs.readdirSync('d').sort(), fs.readdirSync('d', { recursive: true }).sort(), fs.readdirSync('d', { withFileTypes: true }).filter((e) => e.isFile()).length);`,
  'long name': `await tried(() => fsp.writeFile('a'.repeat(300), ''));`,
  mode: `fs.writeFileSync('a', '', { mode: 0o600 }); say((fs.statSync('a').mode & 0o777).toString(8));`,
  'native realpath': `say(typeof fs.realpath.native, typeof fs.realpathSync.native);`,
  'positions and holes': `const file = await fsp.open('a', 'w+'); await file.write('ab'); await file.write('z', 5); await file.write('c'); await file.truncate(7); say([...fs.readFileSync('a')]);
    say((await file.read(Buffer.alloc(9), 0, 9, 4)).bytesRead, (await file.readFile()).length);`,
  'read beyond the buffer': `fs.writeFileSync('a', 'abcdef'); await tried(() => fs.readSync(fs.openSync('a'), Buffer.alloc(2), 0, 6, 0));`,
  'rm of a folder': `fs.mkdirSync('d'); await tried(() => fsp.rm('d'));`,
  'source fails in the middle': `fs.writeFileSync('a', 'old'); await tried(() => fsp.writeFile('a', (async function* () { yield 'half'; throw new Error('cut'); })())); say(fs.readFileSync('a', 'utf8'));`,
  'stream with flush': `await once(fs.createWriteStream('a', { flush: true }).end('x'), 'close'); say(fs.readFileSync('a', 'utf8'));`,
  streams: `const out = fs.createWriteStream('a'); const list = seen(out, 'open ready finish close'); out.write('abc'); await event(out.end('def'), 'close');
    say(list, await all(fs.createReadStream('a', { start: 1, end: 3 }))); await tried(() => all(fs.createReadStream('none')));`,
  'sync and async append both arrive': `const first = fsp.appendFile('a', '1'); fs.appendFileSync('a', '2'); await first; say([...fs.readFileSync('a', 'utf8')].sort());`,
  'sync append overtakes': `// before Node 26. There, the real write races with the next statement, so its result differs from run to run.
    const first = fsp.appendFile('a', '1'); fs.appendFileSync('a', '2'); await first; say(fs.readFileSync('a', 'utf8'));`,
  'sync of file and folder': `const file = await fsp.open('a', 'w'); await file.writev([Buffer.from('a'), Buffer.from('b')]); await file.datasync(); await (await fsp.open('.')).sync(); say(fs.readFileSync('a', 'utf8'));`,
  'time of a folder': `// A lock that is a folder is stale by this time.
    fs.mkdirSync('lock'); say(Math.abs(Date.now() - fs.statSync('lock').mtimeMs) < 5_000);`,
  'unknown flag': `fs.writeFileSync('a', 'abc'); await tried(() => void fs.openSync('a', 'rw')); say(fs.readFileSync('a', 'utf8'));`,
  exports: `import path from 'node:path';
    for (const module of [fs, fsp, path, path.win32]) say(Object.entries(module).map(([key, value]) => key + typeof value).sort());`,
  'random calls with links, dots and slashes': `let seed = 7;
    const one = (...items) => items[(seed = (seed * 48271) % 2147483647) % items.length];
    const p = () => one('a', 'b', 'c', 'a', 'b', 'c', 'a/a', 'a/b', 'b/a', 'c/b', './a//b', 'a/', 'b/.', 'a/b/c', '');
    const top = process.cwd();
    const forms = {
      writeFile: () => [p(), 'text', { flag: one('w', 'wx', 'a', 'r+') }], readFile: () => [p(), one('utf8', 'hex')],
      mkdir: () => [p()], rmdir: () => [p()], unlink: () => [p()], rename: () => [p(), p()], link: () => [p(), p()],
      symlink: () => [p(), p()], readlink: () => [p()], readdir: () => [p()], stat: () => [p()], lstat: () => [p()],
      truncate: () => [p(), 2], copyFile: () => [p(), p(), one(0, 1)], access: () => [p(), one(0, 6)], chmod: () => [p(), 0o750],
      utimes: () => [p(), 1, 2], lutimes: () => [p(), 1, 2],
    };
    for (let i = 0; i < 5000; i += 1) {
      if (i % 100 === 0) process.chdir(fs.mkdtempSync(top + '/'));
      const name = one('mkdir', 'writeFile', ...Object.keys(forms)), args = forms[name]();
      try {
        const got = await one(fs[name + 'Sync'], fsp[name])(...args);
        say(name, args, got?.mode ? [got.mode, got.isDirectory() || [got.nlink, got.size]] : got);
      } catch (error) { say(name, args, error.message, Object.entries(error).sort()); }
    }`,
  'bad arguments': `fs.writeFileSync('f', 'abc');
    for (const name of Object.keys(fs).filter((name) => /Sync$/.test(name) && !/mkdtemp|glob|chown/.test(name)))
      for (const args of [[], [{}], [-1], [1.5], [9999], ['a\\0b'], [new URL('http://a/')], ['none', Symbol()], [9999, Buffer.alloc(1)], [9999, 1, 1]])
        try { fs[name](...args); say(name, args, 'works'); } catch (error) { say(name, args, why(error)); }
    for (const mode of [8, -1, NaN, 'r', null]) { await tried(() => fsp.access('f', mode)); await tried(() => fs.copyFileSync('f', 'g', mode)); }
    await tried(() => fs.readFile('f')); await tried(() => fs.close('x', () => {}));`,
  'recursive mkdir': `const short = (path) => path?.replace(process.cwd(), 'CWD');
    for (const make of [fs.mkdirSync, fsp.mkdir]) {
      process.chdir(fs.mkdtempSync('t')); fs.writeFileSync('f', ''); fs.symlinkSync('none', 'l');
      for (const path of ['a/b/c', 'a/b', './a/x/y/', process.cwd() + '/q/r', 'f', 'f/a/b', 'l', '', '.', 'm/../n'])
        await tried(async () => short(await make(path, { recursive: true, mode: 0o711 })));
      say(fs.statSync('a/b').mode);
    }`,
  'stats and times': `fs.writeFileSync('a', 'abc'); fs.utimesSync('a', 1.5, new Date(1700000000250));
    const [plain, big] = [fs.statSync('a'), await fsp.stat('a', { bigint: true })];
    say(Object.keys(plain), plain instanceof fs.Stats, plain.mtime instanceof Date, plain.atimeMs, plain.mtime, big.mtimeNs, big.size, big.isFile());
    for (const path of ['none', 'a/b']) for (const call of [fs.statSync, fs.lstatSync]) await tried(() => call(path, { throwIfNoEntry: false }));
    fs.mkdirSync('d'); fs.utimesSync('d', 5, 5); say(fs.statSync('d').mtimeMs); fs.writeFileSync('d/a', ''); say(fs.statSync('d').mtimeMs > 5000);
    fs.renameSync('a', 'b'); say(fs.statSync('b').ino === plain.ino, fs.statSync('b').mtimeMs);
    say(Object.entries(fs.statfsSync('.')).map(([key, value]) => key + typeof value), typeof (await fsp.statfs('.', { bigint: true })).bavail);
    process.umask(0o77); fs.writeFileSync('c', ''); say(fs.statSync('c').mode, process.umask('022'));`,
  'copies and removals of trees': `fs.mkdirSync('s/d', { recursive: true }); fs.writeFileSync('s/f', 'new', { mode: 0o600 }); fs.writeFileSync('s/d/g', ''); fs.symlinkSync('f', 's/l'); fs.utimesSync('s/f', 9, 9);
    for (const [cp, rm] of [[fs.cpSync, fs.rmSync], [fsp.cp, fsp.rm]]) {
      for (const options of [{}, { force: false }, { verbatimSymlinks: true }, { preserveTimestamps: true }, { filter: (path) => !path.endsWith('d') }]) {
        fs.mkdirSync('t'); fs.writeFileSync('t/f', 'old');
        await cp('s', 't', { recursive: true, ...options });
        say(fs.readdirSync('t', { recursive: true }).sort(), fs.readFileSync('t/f', 'utf8'), fs.statSync('t/f').mode, fs.statSync('t/f').mtimeMs === 9000, fs.readlinkSync('t/l').replace(process.cwd(), ''));
        await rm('t', { recursive: true });
      }
      for (const pair of ['s s', 's s/d/x', 's/f s/d', 's/d s/f', 'none x', 's/f u/v/w', 's/f u/v/w', 's/d u']) await tried(() => cp(...pair.split(' '), { recursive: true }));
      await tried(() => cp('s/d', 'u', { recursive: true, force: false, errorOnExist: true }));
      await tried(() => cp('s', 'x')); await tried(() => rm('s')); await tried(() => rm('none')); await tried(() => rm('none', { force: true }));
      fs.symlinkSync('s', 'k'); await rm('k', { recursive: true }); say(fs.existsSync('s/f'), fs.existsSync('k'));
    }`,
  'Dir and Dirent': `fs.mkdirSync('d/e', { recursive: true }); fs.writeFileSync('d/e/é', ''); fs.symlinkSync('none', 'd/l');
    const found = [];
    for await (const entry of await fsp.opendir('d', { recursive: true, bufferSize: 1 })) found.push([entry.name, entry.parentPath, entry.isSymbolicLink(), entry instanceof fs.Dirent]);
    say(found.sort(), fs.readdirSync('d/e', 'buffer'), fs.readdirSync(Buffer.from('d/e'), 'latin1'));
    const dir = fs.opendirSync('d/e'); say(dir.path, dir.readSync().name, await dir.read()); await dir.close(); await tried(() => dir.readSync());
    await tried(() => fs.opendirSync('none')); await tried(() => fsp.opendir('d/e/é'));`,
  glob: `// from Node 22
    fs.mkdirSync('d/e', { recursive: true }); for (const name of ['d/a.txt', 'd/e/b.txt', 'd/c.md']) fs.writeFileSync(name, '');
    say(fs.globSync('**/*.txt').sort(), (await Array.fromAsync(fsp.glob('*.{md,txt}', { cwd: 'd' }))).sort());`,
  'file handles': `const file = await fsp.open('a', 'w+'); await file.writeFile('one\\ntwo\\n'); await file.appendFile('ff', 'hex'); await file.chmod(0o640);
    say(await file.readv([Buffer.alloc(2), new Uint16Array(1)], 1), (await file.stat()).mode, (await file.read({ position: 2 })).bytesRead);
    for await (const line of file.readLines({ start: 0 })) say(line);
    await file.close(); await tried(() => file.stat());
    for (const options of [{}, { type: 'bytes' }]) { const other = await fsp.open('a'); say(await all(other.readableWebStream(options))); await other.close(); }
    const unread = await fsp.open('a'); unread.readableWebStream({ type: 'bytes' }); await unread.close();
    const gone = await fsp.open('a', 'r+'); fs.unlinkSync('a'); await gone.write('x'); say((await gone.stat()).nlink, await gone.readFile('latin1'));`,
  'callbacks and promisify': `import { promisify } from 'node:util';
    import { AsyncLocalStorage } from 'node:async_hooks';
    const store = new AsyncLocalStorage(), fd = fs.openSync('a', 'w+');
    for (const [name, ...args] of [['write', fd, 'abc'], ['read', fd, Buffer.alloc(2), 0, 2, 1n], ['writev', fd, [Buffer.from('d')]], ['fsync', fd], ['exists', 'a'], ['readFile', 'a'], ['access', 'a'], ['appendFile', 'a', 'x', { flush: true }]]) {
      await new Promise((done) => store.run(name, () => fs[name](...args, (...results) => done(say(store.getStore(), results)))));
      say(await promisify(fs[name])(...args));
    }`,
  'signals and large files': `await fsp.writeFile('a', Buffer.alloc(3 << 20, 'abc')); say((await fsp.readFile('a', 'utf8')).length, (await all(fs.createReadStream('a'))).length);
    const stop = new AbortController(), { signal } = stop;
    const calls = Promise.allSettled([fsp.readFile('a', { signal }), all(fs.createReadStream('a', { signal })), fsp.writeFile('b', 'x', { signal })]);
    stop.abort(); say((await calls).map(({ reason }) => why(reason)), fs.statSync('b').size);`,
  'blobs and devices': `fs.writeFileSync('a', 'abc'); const blob = await fs.openAsBlob('a', { type: 'text/plain' }); say(blob.size, blob.type, await blob.text());
    await tried(() => fs.openAsBlob('none'));
    fs.writeFileSync('/dev/null', 'x'); say(fs.readFileSync('/dev/null', 'utf8'), fs.readFileSync(0).length, fs.readSync(fs.openSync('/dev/urandom'), Buffer.alloc(9)));`,
  'patches reach the streams': `const { open } = fs; fs.open = (...args) => (say('opens', args[0]), open(...args)); await event(fs.createWriteStream('a').end(), 'close');`,
  watch: `fs.mkdirSync('d'); fs.writeFileSync('d/f', '');
    const list = [];
    const watchers = ['d', 'd/f'].map((path) => fs.watch(path, (...args) => list.push([path, ...args].join())));
    for (const [name, ...args] of [['appendFile', 'd/f', 'x'], ['writeFile', 'd/a', 'x'], ['writeFile', 'd/a', 'y'], ['chmod', 'd/f', 0o600], ['mkdir', 'd/e'], ['writeFile', 'd/e/deep', ''], ['rename', 'd/a', 'd/f'], ['appendFile', 'd/f', 'x'], ['unlink', 'd/f']]) {
      fs[name + 'Sync'](...args); await sleep(5); await sleep(20); say(name, list.splice(0).sort());
    }
    for (const watcher of watchers) { watcher.close(); await event(watcher, 'close'); }
    try { fs.watch('none'); } catch ({ message, code }) { say(message, code); }`,
  'recursive watch and its promises': `fs.mkdirSync('d/e', { recursive: true });
    for (const [recursive, path] of [[false, 'd/a'], [true, 'd/e/b']]) {
      const stop = new AbortController(); setTimeout(() => fs.writeFileSync(path, ''), 50);
      await tried(async () => { for await (const change of fsp.watch('d', { recursive, signal: stop.signal })) { say(change); stop.abort(); } });
    }`,
  watchFile: `// ends by itself
    const watcher = fs.watchFile('a', { interval: 10 }, (now, before) => say(now.size, before.size, now.isFile()));
    const put = (text) => (fs.writeFileSync('b', text), fs.renameSync('b', 'a'));
    for (const change of [() => {}, () => put('x'), () => put('xyz'), () => fs.unlinkSync('a')]) { change(); await event(watcher, 'change'); }
    fs.unwatchFile('a'); fs.watch('.', { persistent: false }); fs.watch('.').unref();`,
  'paths and the working directory': `import path from 'node:path'; import win32 from 'node:path/win32'; import { pathToFileURL } from 'node:url';
    const top = process.cwd(); fs.mkdirSync('d/e', { recursive: true }); fs.symlinkSync('d/e', 'l');
    say([fs.realpathSync('l'), fs.realpathSync.native('l/..'), await fsp.realpath('l')].map((each) => each.replace(top, '')));
    process.chdir('l');
    say([process.cwd(), path.resolve('a'), path.relative(top, 'a'), pathToFileURL('a b').href, win32.resolve('a').replaceAll('\\\\', '/')].map((each) => each.replace(top, '')));
    say(path.posix === path, path.win32 === win32, path.matchesGlob('a/b', 'a/*'));
    await tried(() => process.chdir('none')); await tried(() => process.chdir(1));`,
  'additions of Node 24': `// from Node 24
    const stream = new fs.Utf8Stream({ dest: 'd/log', mkdir: true, minLength: 4 }); stream.write('abc'); stream.write('def'); stream.end();
    await event(stream, 'close'); say(fs.readFileSync('d/log', 'utf8'));
    for (const make of [fs.mkdtempDisposableSync, fsp.mkdtempDisposable]) { const made = await make('t'); await made.remove(); say(fs.existsSync(made.path)); }`,
  'recursive listing with links': `for (const d of ['d/b/y', 'd/a/z', 'e']) fs.mkdirSync(d, { recursive: true });
    for (const f of ['d/z', 'd/a/1', 'd/a/z/3', 'e/x']) fs.writeFileSync(f, '');
    fs.symlinkSync('../e', 'd/l');
    say(fs.readdirSync('d', { recursive: true }).sort(), (await fsp.readdir('d', { recursive: true })).sort());
    say(fs.readdirSync('d', { recursive: true, withFileTypes: true }).map((e) => [e.parentPath, e.name, e.isFile()].join()).sort());
    await tried(() => fsp.readdir('none', { recursive: true }));`,
  'whole files of every size': `for (const size of [0, 5, 512 << 10, 600 << 10]) {
      await fsp.writeFile('a', Buffer.alloc(size, 1));
      say((await fsp.readFile('a')).length, await new Promise((done) => fs.readFile('a', (_, data) => done(data.length))));
    }
    for (const call of [() => fsp.readFile('.'), () => fsp.writeFile('.', 'x'), () => fsp.writeFile('a', 'x', { flag: 'r' })])
      await call().catch((e) => say(e.message));`,
  'copy to a new folder': `fs.mkdirSync('d/e', { recursive: true, mode: 0o750 }); fs.writeFileSync('d/e/f', 'x', { mode: 0o640 });
    fs.symlinkSync('e/f', 'd/l'); fs.utimesSync('d/e/f', 5, 5);
    await fsp.cp('d', 'c', { recursive: true, preserveTimestamps: true });
    say(['c', 'c/e', 'c/e/f'].map((p) => fs.statSync(p).mode), fs.statSync('c/e/f').mtimeMs, fs.readlinkSync('c/l').replace(process.cwd(), ''));`,
  'temporary files': `// from Node 26
    if (fs.mkstempSync) {
      const { path, fd } = fs.mkstempSync('a');
      say(path.length, fs.fstatSync(fd).mode, await (await fsp.mkstemp('b')).handle.close());
      await tried(() => fsp.mkstemp('none/a'));
    }`,
});
