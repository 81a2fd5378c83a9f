import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { note, record } from '../../../../runtime-node/facts/index.js';
import { defineProcesses, program } from '../../../../runtime-node/processes/index.js';
import { runWith, useFolder, valuesOf } from './support.js';

const folder = useFolder();
const target = { node: 1 };

const ORDER = `
import { EventEmitter, once } from 'node:events';
import { PassThrough, Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
const order = [];
const say = (word) => () => void order.push(word);
process.nextTick(say('first tick'));
Promise.resolve().then(say('first job'));
process.on('unhandledRejection', say('rejection'));
process.on('exit', () => report(order));
setTimeout(() => {
  setImmediate(() => (order.push('immediate'), process.nextTick(say('tick in immediate'))));
  setImmediate(say('second immediate'));
  Promise.resolve().then(() => (order.push('job'), process.nextTick(say('tick in job'))));
  queueMicrotask(say('microtask'));
  process.nextTick(() => (order.push('tick'), queueMicrotask(say('job in tick')), process.nextTick(say('tick in tick'))));
  Promise.reject(new Error('lost'));
  Promise.resolve().then(() => {
    const late = Promise.reject(new Error('handled in time'));
    process.nextTick(() => late.catch(say('caught')));
  });
  const emitter = new EventEmitter();
  once(emitter, 'x').then(say('once'));
  emitter.on('x', say('listener')).emit('x');
  const stream = new PassThrough();
  for (const event of ['data', 'end', 'finish', 'close']) stream.on(event, say(event));
  pipeline(Readable.from(['a', 'b']), stream).then(say('pipeline'));
}, 1);`;

describe('a simulated process', () => {
  it('runs callbacks in the order of real Node', async () => {
    const file = join(folder.path, 'order.mjs');
    writeFileSync(file, `const report = (order) => console.log(JSON.stringify(order)); ${ORDER}`);
    const real: unknown = JSON.parse(execFileSync(process.execPath, [file], { encoding: 'utf8' }));

    const a = await folder.program(`const report = (value) => note({ value }); ${ORDER}`);

    expect(await valuesOf({ a })).toEqual([real]);
  });

  it('has timers of every kind in virtual time', async () => {
    const a = await folder.program(`import { setInterval as every } from 'node:timers/promises';
      const start = new Date();
      const mark = (what) => note({ value: [what, ...[Date.now() - start, performance.now()].map((ms) => 10 * Math.round(ms / 10))] });
      clearTimeout(Number(setTimeout(mark, 5, 'cleared')));
      const refreshed = setTimeout(mark, 100, 'refreshed');
      setTimeout(() => refreshed.refresh(), 50);
      AbortSignal.any([AbortSignal.timeout(200)]).onabort = () => mark('aborted');
      setTimeout(mark, 9000, 'without a reference').unref();
      let count = 0;
      for await (const _ of every(1000)) if ((count += 1) === 3) break;
      mark('interval');`);

    expect(await valuesOf({ a })).toEqual([
      ['refreshed', 150, 150],
      ['aborted', 200, 200],
      ['interval', 3000, 3000],
    ]);
  });

  it('draws its random numbers from the seed', async () => {
    const a = await folder.program(`import { randomBytes, randomInt } from 'node:crypto';
      for (const value of [Math.random(), crypto.randomUUID(), randomBytes(8).toString('hex'), randomInt(2 ** 40)]) note({ value });`);

    const [first, again, other] = [
      await valuesOf({ a }),
      await valuesOf({ a }),
      await valuesOf({ a }, [], 2),
    ];

    expect(again).toEqual(first);
    expect(other.filter((value) => first.includes(value))).toEqual([]);
  });

  it('gets its own env, argv and import.meta', async () => {
    const file = folder.write(
      `note({ value: [process.env, process.argv.slice(2), import.meta.filename === process.argv[1]] });`,
    );
    const a = (await program(file, { env: { A: '1' } })).with({ env: { B: '2' }, argv: ['--fast'] });

    expect(await valuesOf({ a })).toEqual([
      [
        { WAVETANK: '1', HOSTNAME: 'a', PATH: '/usr/local/bin:/usr/bin:/bin', A: '1', B: '2' },
        ['--fast'],
        true,
      ],
    ]);
  });

  it('loads packages through createRequire, and misses one only when it is asked for', async () => {
    const a = await folder.program(`import { createRequire } from 'node:module';
      const require = createRequire(import.meta.url);
      const optional = () => require('no-such-package');
      note({ value: require('ws/package.json').name });
      try { optional(); } catch ({ code }) { note({ value: code }); }`);

    expect(await valuesOf({ a })).toEqual(['ws', 'MODULE_NOT_FOUND']);
  });

  it('has an empty standard input, and streams of zlib', async () => {
    const a =
      await folder.program(`import zlib from 'node:zlib'; import { text } from 'node:stream/consumers';
      note({ value: await text(process.stdin) });
      note({ value: await text(zlib.createGzip().end('packed').pipe(zlib.createGunzip())) });
      note({ value: await text(zlib.createGunzip().end('not packed')).catch(({ code }) => code) });`);

    expect(await valuesOf({ a })).toEqual(['', 'packed', 'Z_DATA_ERROR']);
  });

  it('parses its own arguments', async () => {
    const a = await folder.program(
      `import { parseArgs } from 'node:util'; note({ value: { ...parseArgs({ strict: false }).values } });`,
    );

    expect(await valuesOf({ a: a.with({ argv: ['--fast'] }) })).toEqual([{ fast: true }]);
  });

  it('carries AsyncLocalStorage across timers, ticks and promises', async () => {
    const a = await folder.program(`import { AsyncLocalStorage } from 'node:async_hooks';
      const storage = new AsyncLocalStorage();
      const tell = () => note({ value: storage.getStore() ?? 'none' });
      for (const name of ['x', 'y']) storage.run(name, () => setTimeout(() => process.nextTick(() => sleep(5).then(tell)), 5));
      setTimeout(() => storage.enterWith('entered'), 20);
      setTimeout(tell, 20);`);

    expect(await valuesOf({ a })).toEqual(['x', 'y', 'none']);
  });

  it.each([undefined, 'SIGKILL'] as const)(
    'starts with new module state after a crash with signal %s, and runs no finally',
    async (signal) => {
      const a = await folder.program(`globalThis.starts = (globalThis.starts ?? 0) + 1;
      note({ value: globalThis.starts });
      try { await sleep(3000); } finally { note({ value: 'finally' }); }`);

      expect(
        await valuesOf({ a }, [
          { atMs: 1000, untilMs: 2000, target, ...(signal ? { type: 'Signal', signal } : { type: 'Crash' }) },
        ]),
      ).toEqual([1, 1, 'finally']);
    },
  );

  it('can handle SIGTERM', async () => {
    const a = await folder.program(`note({ value: 'start' });
      const timer = setInterval(() => {}, 5000);
      process.on('SIGTERM', async () => { await sleep(100); note({ value: 'clean' }); clearInterval(timer); });`);

    const { facts } = await runWith({ a }, [
      { type: 'Signal', signal: 'SIGTERM', atMs: 1000, untilMs: 2000, target },
    ]);

    expect(facts.map(({ value, atMs }) => [value, atMs])).toEqual([
      ['start', 0],
      ['clean', 1100],
      ['start', 2000],
    ]);
  });

  it('is started again after an exit with an error, and not after code 0', async () => {
    const text = `note({ value: 'start' }); await sleep(10_000); try { process.exit(Number(process.argv[2])); } finally { note({ value: 'after' }); }`;
    const exits = await folder.program(text);

    expect(await valuesOf({ a: exits.with({ argv: ['0'] }) })).toEqual(['start']);
    expect(await valuesOf({ a: exits.with({ argv: ['1'] }) })).toEqual(['start', 'start', 'start']);
  });

  it.each([
    ['throw new Error("boom")', 'uncaught exception'],
    ['setTimeout(() => { throw new Error("boom"); }, 1)', 'uncaught exception'],
    ['Promise.reject(new Error("boom"))', 'unhandled rejection'],
  ])('fails the run with the source line of %s', async (text, what) => {
    const a = await folder.program(`await sleep(15_000);\n\n${text}`);

    expect((await runWith({ a })).failure?.detail).toMatch(
      new RegExp(`^a: ${what}: Error: boom\\n +at .*program-\\d+\\.ts:3:`),
    );
    expect((await runWith({ a: a.with({ mayThrow: true }) })).verdict).toBe('valid');
  });

  it('fails the run when a top-level await can never end', async () => {
    const { failure } = await runWith({ a: await folder.program('await new Promise(() => {});') });

    expect(failure?.property).toBe('no program hangs');
  });
});

describe('outside the simulator', () => {
  it('facts do nothing', async () => {
    note({ type: 'done' });

    expect(await record('read', () => 7)).toBe(7);
  });

  it('bad input gets a cause and a remedy', async () => {
    const good = await folder.program('');

    await expect(program(join(folder.path, 'absent.ts'))).rejects.toThrow(
      /there is no program at .*absent.ts/,
    );
    await expect(folder.program(`import 'no-such-package';`)).rejects.toThrow(
      /cannot load .*Cannot find package 'no-such-package'/s,
    );
    expect(() => good.with({ faults: ['fire' as 'kill'] })).toThrow(/no fault "fire". There are: network/);
    expect(() => defineProcesses({ name: 'x', processes: { 'My Host': good } })).toThrow(
      /cannot name a host/,
    );
    expect(() => defineProcesses({ name: 'x', processes: { a: Promise.resolve(good) as never } })).toThrow(
      /await program/,
    );
  });
});
