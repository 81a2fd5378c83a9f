import { compareWithNode } from './compare.js';

compareWithNode({
  'env holds strings': `
    process.env.A = 1; process.env.B = undefined; process.env.C = false; say([process.env.A, process.env.B, process.env.C]);`,
  'event loop delay': `
    import { monitorEventLoopDelay } from 'node:perf_hooks';
    const delays = monitorEventLoopDelay(); say(delays.enable(), delays.disable());`,
  'exit code and before exit': `
    // ends by itself
    // may fail
    process.once('beforeExit', () => setTimeout(() => { say('more'); process.exitCode = 3; }, 1));
    process.on('exit', (code) => say('exit', code));`,
  'exit skips catch and finally': `
    try { say('before'); process.exit(0); } catch { say('catch'); } finally { say('finally'); }`,
  'rejection handled in a tick': `
    process.on('unhandledRejection', () => say('unhandled'));
    await sleep(1); const promise = Promise.reject(1); process.nextTick(() => promise.catch(() => say('caught'))); await sleep(5);`,
  'rejection that is no error': `
    process.on('uncaughtException', (error, origin) => say(error?.code, origin));
    Promise.reject('text'); await sleep(20);`,
  'signal handler': `
    const got = event(process, 'SIGTERM'); process.kill(process.pid, 'SIGTERM'); say('sent'); say(await within(3_000, got));`,
  'signal without handler': `
    // may fail
    process.on('exit', () => say('exit')); say('before'); process.kill(process.pid, 'SIGTERM'); await sleep(2_000);`,
  'signals that are ignored': `
    for (const name of ['SIGWINCH', 'SIGCHLD', 'SIGPIPE']) { process.kill(process.pid, name); await sleep(10); say('alive after', name); }`,
  'throw in an abort listener': `
    process.on('uncaughtException', ({ message }) => say(message));
    const controller = new AbortController();
    controller.signal.addEventListener('abort', () => { throw new Error('from the listener'); });
    controller.abort(); await sleep(20);`,
  'warning event': `
    process.on('warning', ({ name, code }) => say(name, code)); process.emitWarning('x', { code: 'MINE' }); await sleep(10);`,
  'exit after an uncaught exception': `
    // may fail
    process.on('uncaughtExceptionMonitor', (error, origin) => say(error.message, origin));
    process.on('exit', (code) => say(code, process.exitCode)); setTimeout(() => { throw new Error('x'); }); await sleep(500);`,
  'a handler that throws': `
    // may fail
    process.on('uncaughtException', () => { say('handler'); throw new Error('y'); });
    process.on('exit', say); setTimeout(() => { throw new Error('x'); }); await sleep(500);`,
  'exit codes': `
    // may fail
    for (const code of ['x', 1.5, {}, '3', null]) await tried(() => ((process.exitCode = code), Number(process.exitCode ?? 0)));
    process.on('exit', (code) => { say(code); process.nextTick(say, 'tick'); process.exit(4); }).on('exit', () => say('second')); process.exit(2);`,
  'capture callback': `
    process.on('uncaughtException', () => say('listener'));
    process.setUncaughtExceptionCaptureCallback(({ message }) => say(message)); say(process.hasUncaughtExceptionCaptureCallback());
    await tried(() => process.setUncaughtExceptionCaptureCallback(() => {})); setTimeout(() => { throw new Error('x'); }); await sleep(30);`,
  'a rejection that is handled late': `
    process.on('unhandledRejection', (reason) => say(reason)).on('rejectionHandled', (which) => say(which === promise));
    const promise = Promise.reject('x'); await sleep(10); promise.catch(() => {}); await sleep(10);`,
  warnings: `
    import { deprecate } from 'node:util';
    process.on('warning', ({ name, code, detail }) => say(name, code, detail));
    process.emitWarning('a', 'Kind', 'C'); process.emitWarning(new RangeError('b')); process.emitWarning('c', { detail: 'd' });
    const old = deprecate(() => 1, 'old', 'D1'); old(); old(); deprecate(() => 1, 'old', 'D1')();
    const emitter = new events(); for (let i = 0; i < 12; i += 1) emitter.on('x', () => {});
    await tried(() => process.emitWarning(1)); await sleep(10);`,
  'signals to itself': `
    for (const signal of [0, 'NONE', 999]) await tried(() => process.kill(process.pid, signal));
    await tried(() => void process.on('SIGKILL', () => {}));
    process.on('SIGINT', say); process.kill(process.pid, 2); await sleep(50);`,
  variables: `
    fs.writeFileSync('settings', 'A=1\\nPORT=2\\nB="x y"'); process.loadEnvFile('settings'); say(process.env.A, process.env.B, process.env.PORT === '2');
    await tried(() => process.loadEnvFile('none')); Object.assign(process.env, { C: 3 }); delete process.env.A; say([{ ...process.env }.C, 'A' in process.env]);
    await tried(() => structuredClone(process.env).C);`,
  'shapes of answers': `
    import os from 'node:os'; import v8 from 'node:v8';
    for (const answer of [process.memoryUsage(), process.cpuUsage(), process.resourceUsage(), os.userInfo(), os.cpus()[0], os.networkInterfaces().lo[0],
      v8.getHeapStatistics(), v8.getHeapSpaceStatistics()[0], v8.getHeapCodeStatistics(), performance.eventLoopUtilization()])
      say(Object.entries(answer).map(([key, value]) => [key, typeof value]));
    say(String(process), process.stdout.isTTY, process.send, process.getBuiltinModule('none'), os.hostname + '' === os.hostname(), process.argv[0] === process.execPath);
    say(typeof navigator, process instanceof events, process.binding('constants').fs.O_RDWR, process.uptime() > 0);`,
  console: `
    process.stdout.write = (text) => say('out', text.replace(/[\\d.]+ms/, 'TIME')); process.stderr.write = (text) => say('err', text);
    console.group('g'); console.log('%d%%', 1, { a: [new Date(0)] }); console.groupEnd(); console.count(); console.count(); console.table([{ a: 1 }]);
    console.assert(false, 'x'); console.dir({ a: { b: 1 } }, { depth: 0 }); console.time(); console.timeEnd(); console.warn('w');`,
  'a pipe leaves the standard output open': `
    import { Readable } from 'node:stream';
    Readable.from(['a']).pipe(process.stdout); await sleep(20); say(process.stdout.writableEnded, await all(process.stdin));`,
  'marks and measures': `
    new PerformanceObserver((list) => say(list.getEntries().map(({ name }) => name))).observe({ entryTypes: ['measure', 'function'] });
    say(performance.mark('a', { startTime: 0.25, detail: [1] }), performance.mark('b', { startTime: 0.5 }) instanceof PerformanceEntry);
    await sleep(5);
    say(performance.measure('m', 'a', 'b'), performance.measure('n', { end: 'b', duration: 0.125 }), performance.timerify(function f(x) { return x; })(1));
    await tried(() => performance.measure('o', 'none')); performance.clearMarks('a'); say(performance.getEntriesByType('mark').length); await sleep(20);
    say(Math.abs(performance.timeOrigin + performance.now() - Date.now()) < 500);`,
  'the delay of the loop is a number': `
    import { monitorEventLoopDelay } from 'node:perf_hooks';
    const delays = monitorEventLoopDelay(); delays.enable(); await sleep(100); say(delays.mean > 1e6); delays.reset(); await sleep(100); say(delays.percentile(99) > 1e6);`,
  channels: `
    import channels from 'node:diagnostics_channel'; import { AsyncLocalStorage } from 'node:async_hooks';
    process.on('uncaughtException', ({ message }) => say(message));
    say(channels.hasSubscribers('a')); channels.subscribe('a', () => { throw new Error('x'); }); channels.subscribe('a', say); channels.channel('a').publish(1);
    const [tracing, store] = [channels.tracingChannel('t'), new AsyncLocalStorage()];
    tracing.start.bindStore(store, ({ n }) => n); tracing.subscribe({ start: say, end: say, asyncEnd: say });
    await tracing.tracePromise(async () => (await sleep(5), store.getStore()), { n: 3 });
    channels.subscribe('http.server.request.start', ({ request }) => say(request.url)); await web((_, res) => res.end()); await get();`,
  'context through hooks': `
    import { createHook, executionAsyncId, executionAsyncResource, AsyncResource } from 'node:async_hooks';
    const contexts = new Map();
    createHook({ init(id, type, trigger, resource) { contexts.set(id, contexts.get(executionAsyncId())); resource.mine = executionAsyncResource().mine; } }).enable();
    for (const name of ['a', 'b']) setImmediate(async () => {
      contexts.set(executionAsyncId(), (executionAsyncResource().mine = name)); await sleep(5);
      process.nextTick(() => say(contexts.get(executionAsyncId()), executionAsyncResource().mine));
    });
    await sleep(100); const resource = new AsyncResource('X'); say(resource.runInAsyncScope(executionAsyncId) === resource.asyncId());`,
  'a store that the entry file enters': `
    // CommonJS
    // ends by itself
    const store = new (require('node:async_hooks').AsyncLocalStorage)();
    setTimeout(() => say(store.getStore()), 5); store.enterWith(1); setTimeout(() => { throw new Error('x'); }, 5);
    process.on('uncaughtException', () => say('caught'));`,
  domains: `
    import domain from 'node:domain';
    const one = domain.create().on('error', (error) => say(error.message, error.domainThrown));
    one.run(() => setTimeout(() => { say(process.domain === one); throw new Error('timer'); })); await sleep(30);
    const emitter = new events(); one.add(emitter); emitter.emit('error', new Error('event')); one.intercept(say)(new Error('callback')); one.intercept(say)(null, 1);`,
  'times of events and files': `
    await sleep(1_100); const form = new FormData(); form.set('a', new Blob(['x']));
    for (const gap of [new Event('x').timeStamp - performance.now(), new File([], 'a').lastModified - Date.now(), form.get('a').lastModified - Date.now()]) say(Math.abs(gap) < 500);
    say(new File([], 'a', { lastModified: 5 }).lastModified, form.get('a') instanceof File, await all(new Blob(['a', 'b']).stream()), await all(new Blob([]).stream()));`,
  'a late line feed is a line of its own': `
    import { createInterface } from 'node:readline'; import { PassThrough } from 'node:stream';
    const input = new PassThrough(); createInterface({ input }).on('line', (line) => say([line]));
    input.write('a\\r'); input.write('\\nb\\r'); await sleep(300); input.end('\\nc'); await sleep(10);`,
  'settings start fresh': `
    import stream from 'node:stream'; import util from 'node:util';
    say(stream.getDefaultHighWaterMark(true)); stream.setDefaultHighWaterMark(true, 3); await sleep(5); say(new stream.Readable({ objectMode: true }).readableHighWaterMark);
    say(util.styleText('red', 'a'), util.styleText('red', 'a', { validateStream: false }), util.debuglog('x').enabled);`,
  'dates in time zones': `
    say(new Date().constructor === Date, Date.name, Date.length, Object.keys(Date), new (class extends Date {})(5).getTime(), Intl.DateTimeFormat() instanceof Intl.DateTimeFormat);
    for (process.env.TZ of ['UTC', 'Europe/Berlin', 'America/St_Johns', 'Australia/Lord_Howe']) {
      say(Intl.DateTimeFormat().resolvedOptions().timeZone);
      for (const given of [[2024, 2, 31, 2, 30], [2024, 9, 27, 2, 30], [99, 0], [NaN], ['2024-03-10'], ['2024-03-10T02:30'], ['2024-3-1'], ['2024-11-03 01:30:00.5'],
        ['2024-01-01T00:00+05:00'], ['2024-01-01T00:00:00.000Z'], ['March 7, 2021 3:04 PM'], ['1/2/2020'], ['1'], ['7 Aug 2021 10:00 EST'], ['7 Oct 2021 10:00 (GMT)'], [String(new Date(1e12))], ['x']]) {
        const date = new Date(...given);
        say(given, +date, String(date), date.toLocaleString(), date.getDay(), date.getHours(), date.getTimezoneOffset(), date.setHours(26, 1), date.setMonth(6), date.setFullYear(2001));
      }
    }`,
  'work in the listeners for the end': `
    // ends by itself
    let n = 0;
    process.on('beforeExit', (c) => {
      say('b', c);
      if (++n < 3) setImmediate(() => say('i'));
      else Promise.resolve().then(() => say('p'));
    });
    process.on('exit', () => {
      say('e');
      Promise.resolve().then(() => say('job'));
      process.nextTick(say, 'tick');
      setTimeout(say, 0, 't');
    });`,
  'a throw at the top of a module': `
    // ends by itself
    process.on('uncaughtException', (e, o) => say(e.message, o));
    process.on('unhandledRejection', () => say('rej'));
    setTimeout(say, 20, 'on');
    throw new Error('x');`,
  'handlers for errors see the stores': `
    import { AsyncLocalStorage as A } from 'async_hooks';
    const s = new A();
    process.on('unhandledRejection', () => say(s.getStore()));
    process.on('uncaughtException', () => say(s.getStore()));
    s.run(1, () => {
      Promise.reject(1);
      setTimeout(() => {
        throw 1;
      }, 5);
    });
    await sleep(30);
    say(s.run(2, () => A.snapshot())(() => s.getStore()));`,
  'a file has the time after a spin': `
    fs.writeFileSync('a', '1');
    const a = fs.statSync('a').mtimeMs;
    const t = Date.now();
    while (Date.now() < t + 50);
    fs.writeFileSync('a', '2');
    say(fs.statSync('a').mtimeMs > a);`,
  'a timer is no JSON': `
    await tried(() => typeof JSON.stringify({ t: setTimeout(() => {}, 10) }));`,
  'weak references': `
    await tried(() => new WeakRef(1));
    await tried(() => new FinalizationRegistry(() => {}).unregister({}));`,
  'a second signal finds no listener': `
    // may fail
    process.once('SIGTERM', () => {
      say('a');
      process.kill(process.pid, 'SIGTERM');
    });
    process.kill(process.pid);
    await sleep(500);`,
  'an await that never ends': `
    // from Node 22
    // may fail
    process.on('exit', (c) => say(c));
    await new Promise(() => {});`,
  'ticks and jobs of a module without await': `// ends by itself
    Promise.resolve().then(() => say('job')); process.nextTick(() => say('tick')); setImmediate(() => say('immediate'));`,
  Temporal: `// from Node 26
    process.env.TZ = 'Asia/Tokyo';
    const { Now, Instant } = Temporal;
    say(Math.abs(Now.instant().epochMilliseconds - Date.now()) < 20_000, Now.timeZoneId(), Now.zonedDateTimeISO().offset, Object.getOwnPropertyNames(Now).sort());
    say(Instant.fromEpochMilliseconds(0).toLocaleString(), Now.plainDateISO('UTC') instanceof Temporal.PlainDate);`,
  'session storage': `// from Node 26
    say(sessionStorage.length); sessionStorage.setItem('a', 1); sessionStorage.b = 2;
    say(sessionStorage.a, sessionStorage.getItem('b'), sessionStorage.getItem('c'), Object.keys(sessionStorage).sort(), sessionStorage instanceof Storage);
    sessionStorage.removeItem('a'); say(sessionStorage.key(0)); sessionStorage.clear(); say(sessionStorage.length);`,
  'added capture callbacks': `// from Node 26
    process.addUncaughtExceptionCaptureCallback((e) => (say('first', e), e === 1));
    process.addUncaughtExceptionCaptureCallback((e) => say('second', e));
    process.on('uncaughtException', (e) => say('event', e));
    say(process.hasUncaughtExceptionCaptureCallback());
    for (const n of [1, 2]) await new Promise((done) => setImmediate(() => { setImmediate(done); throw n; }));`,
});
