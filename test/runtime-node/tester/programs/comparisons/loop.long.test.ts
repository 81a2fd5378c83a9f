import { compareWithNode } from './compare.js';

compareWithNode({
  'async local storage': `
    import { AsyncLocalStorage } from 'node:async_hooks';
    const store = new AsyncLocalStorage();
    await web((_, res) => res.end('x'));
    await store.run(7, async () => {
      for (const wait of [(f) => setTimeout(f, 1), setImmediate, process.nextTick, (f) => fs.stat('.', f), (f) => http.get(BASE, f), (f) => fetch(BASE).then(f)])
        await new Promise((done) => wait(() => done(say(store.getStore()))));
    });`,
  'close after immediates': `
    const [client] = await pair();
    await sleep(20);
    client.destroy().on('close', () => say('close'));
    setImmediate(() => say('immediate'));
    await sleep(50);`,
  'hrtime values differ': `
    const stamps = new Set();
    for (let i = 0; i < 5; i += 1) { fs.writeFileSync('a', 'x'); stamps.add(process.hrtime.bigint()); }
    say(stamps.size);`,
  // Node 26 reads a path in one job of the pool, which may come first or not. With a handle, every Node takes several rounds.
  'immediate before readfile': `
    fs.writeFileSync('a', 'x');
    let early = 0;
    for (let i = 0; i < 20; i += 1) {
      await sleep(1);
      let hasRun = false;
      const read = fsp.open('a').then((file) => file.readFile().finally(() => file.close()));
      setImmediate(() => (hasRun = true));
      await read;
      if (!hasRun) early += 1;
    }
    say('readFile ended before an immediate:', early > 0);`,
  'jobs between immediates': `
    for (const n of [1, 2]) setImmediate(() => { say('immediate', n); setImmediate(() => say('inner', n)); process.nextTick(() => say('tick', n)); });
    for (let i = 0; i < 3; i += 1) await timersPromises.setImmediate();`,
  'jobs between timers': `
    for (const n of [1, 2]) setTimeout(() => { say('timer', n); Promise.resolve().then(() => say('promise', n)); process.nextTick(() => say('tick', n)); }, 5);
    await sleep(50);`,
  'slow hash ends after a short timer': `
    import { scrypt } from 'node:crypto';
    say(await Promise.race([new Promise((done) => scrypt('a', 'b', 64, { p: 8 }, () => done('hash'))), sleep(5, 'timer')]));`,
  'spin until the next millisecond': `
    // Generators of time-ordered ids do this.
    const first = Date.now();
    while (Date.now() === first);
    say('the clock moved');`,
  'tick and promise in a module': `
    process.nextTick(() => say('tick')); Promise.resolve().then(() => say('promise')); queueMicrotask(() => say('job'));
    await sleep(5);`,
  'tick and promise in commonjs': `
    // CommonJS
    // ends by itself
    Promise.resolve().then(() => say('promise')); process.nextTick(() => say('tick'));`,
  'arguments and this': `
    await new Promise((done) => { const timer = setTimeout(function (a, b) { done(say(this === timer, a, b)); }, 1, 'x', 2); });`,
  'clear by number': `
    clearTimeout(+setTimeout(() => say('wrong'), 5)); clearInterval(\`\${setInterval(() => say('wrong'), 5)}\`);
    await sleep(40);`,
  'cleartimeout leaves an immediate': `
    clearTimeout(setImmediate(() => say('it runs')));
    await timersPromises.setImmediate();`,
  'interval goes on after a throw': `
    process.on('uncaughtException', ({ message }) => say(message));
    let count = 0;
    await new Promise((done) => { const timer = setInterval(() => { if ((count += 1) < 3) throw new Error(\`n\${count}\`); clearInterval(timer); done(); }, 2); });`,
  'intl uses the same clock': `
    const format = new Intl.DateTimeFormat('en', { timeZone: 'UTC' });
    say(format.format() === format.format(new Date()));`,
  'overflow warns': `
    process.on('warning', ({ name }) => say(name));
    setTimeout(() => {}, 2 ** 31); await sleep(30);`,
  'promises abort': `
    await tried(() => sleep(5_000, 1, { signal: AbortSignal.timeout(5) }));
    await tried(() => sleep(1, 1, { signal: AbortSignal.abort() }));
    await tried(async () => { for await (const _ of timersPromises.setInterval(2, 0, { signal: AbortSignal.timeout(20) })); });`,
  'refresh after firing and clearing': `
    let count = 0; const timer = setTimeout(() => (count += 1), 2);
    await sleep(30); timer.refresh(); await sleep(30); say(count);
    clearTimeout(timer); timer.refresh(); await sleep(30); say(count);`,
  'signal any': `
    const signal = AbortSignal.any([new AbortController().signal, AbortSignal.timeout(5)]);
    await sleep(50); say(signal.aborted, signal.reason.name);`,
  'unref does not hold': `
    // ends by itself
    setTimeout(() => say('wrong'), 20_000).unref(); process.on('exit', (code) => say('exit', code));`,
  'unref immediate does not hold': `
    // ends by itself
    const again = () => setImmediate(again).unref();
    again(); process.on('exit', (code) => say('exit', code));`,
  'late timers fire list by list': `
    const spin = (ms) => { for (const end = performance.now() + ms; performance.now() < end; ); };
    await sleep(1);
    setTimeout(say, 100, 'first of 100'); setTimeout(say, 110, 'first of 110'); spin(50); setTimeout(say, 100, 'second of 100'); spin(150);
    await sleep(50);`,
  'an immediate comes before a timer that input has set': `
    for (let i = 0; i < 30; i += 1) { await fsp.stat('.'); say(await new Promise((done) => { setTimeout(done, 0, 'timer'); setImmediate(done, 'immediate'); })); }`,
  'a timer ends a chain of immediates': `
    let isOver = false; setTimeout(() => (isOver = true), 20);
    while (!isOver) await timersPromises.setImmediate();`,
  'a synchronous hash delays a timer': `
    import { pbkdf2Sync } from 'node:crypto';
    const [start, timer] = [Date.now(), sleep(1)];
    pbkdf2Sync('a', 'b', 300_000, 32, 'sha512'); await timer; say(Date.now() - start > 15);`,
  'a full pool delays other work': `
    import { pbkdf2, randomBytes } from 'node:crypto';
    const start = Date.now();
    for (let i = 0; i < 4; i += 1) pbkdf2('a', 'b', 150_000, 32, 'sha512', () => {});
    await new Promise((done) => randomBytes(1, done)); say(Date.now() - start > 10);`,
  'fields of timers': `
    const show = (t) => say(t.constructor.name, t._destroyed, t._idleTimeout, t._repeat, t.hasRef());
    const made = [setTimeout(() => {}, 2.5), setInterval(() => {}, '7'), setTimeout(() => {}).unref(), setImmediate(function () { show(this); })];
    made.forEach(show); await sleep(30); clearInterval(made[1]); made.forEach(show);`,
  'bad arguments of timers': `
    process.on('warning', ({ name }) => say(name));
    for (const call of [() => setTimeout('x'), () => setImmediate(), () => queueMicrotask(1), () => process.nextTick(), () => AbortSignal.timeout(-1),
      () => AbortSignal.timeout('1'), () => sleep(1, 1, null), () => sleep(1, 1, { signal: 1 }), () => sleep(1, 1, { ref: 1 }), () => sleep(-1), () => sleep(NaN), () => sleep('2'),
      () => process.hrtime(1), () => process.hrtime([1]), () => clearTimeout(null), () => clearImmediate()]) await tried(call);`,
  'a timer clears and refreshes others of its list': `
    const a = setTimeout(() => { say('a'); clearTimeout(b); c.refresh(); }, 20), b = setTimeout(say, 20, 'b'), c = setTimeout(say, 20, 'c');
    setTimeout(say, 20, 'd'); await sleep(200);`,
  'ticks and jobs go on after a throw': `
    process.on('uncaughtException', ({ message }) => say(message));
    setImmediate(() => { throw new Error('immediate'); }); setImmediate(say, 'next'); await sleep(30);
    queueMicrotask(() => { throw new Error('job'); }); queueMicrotask(() => say('next')); await sleep(30);
    process.nextTick(() => { throw new Error('tick'); }); process.nextTick(say, 'next'); await sleep(30);`,
  'debounce and throttle': `// from Node 24
    const { debounce, throttle } = (await import('node:util')).default;
    say(typeof debounce);
    if (debounce) {
      const [late, limited] = [debounce((n) => n, 20), throttle((n) => n, 1, 20)];
      say(await Promise.all([late(1), late(2)].map((p) => p.catch(why))), await Promise.all([limited(1), limited(2)]));
    }`,
});
